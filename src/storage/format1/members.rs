//! Reads the identity and the member table of format 1.
//!
//! Format 1 counts majorities among all members. So every member that has its data belongs to the quorum.

use std::time::Duration;

use crate::model::{
    Address, Member, MemberState, Mode, NodeId, Origin, ProtocolRange, QuorumState, Stamp, WallTime,
};
use crate::storage::rows::cursor::Cursor;
use crate::storage::rows::{Identity, MemberRow};

/// First byte of an identity.
const IDENTITY: u8 = 1;
/// First byte of a member.
const MEMBER: u8 = 2;

const STATES: [MemberState; 5] =
    [MemberState::Alive, MemberState::Suspect, MemberState::Down, MemberState::Left, MemberState::Forgotten];
const MODES: [Mode; 4] = [Mode::Normal, Mode::ReadOnly, Mode::Draining, Mode::Syncing];

/// Decodes the identity of a disk. `is_filling` tells whether its bootstrap is incomplete.
pub(super) fn identity(row: &[u8], is_filling: bool) -> Option<Identity> {
    let mut at = Cursor { bytes: row, at: 0 };
    at.u8().filter(|format| *format == IDENTITY)?;
    let (boot_count, joined) = (at.u64()?, WallTime(at.u64()?));
    let high_water = Stamp { millis: at.u64()?, counter: at.u16()? };
    let id = NodeId::new(std::str::from_utf8(&row[at.at..]).ok()?).ok()?;
    Some(Identity { id, boot_count, joined, high_water, quorum: quorum(!is_filling) })
}

/// Decodes a row of the member table.
pub(super) fn member(id: &[u8], row: &[u8]) -> Option<MemberRow> {
    let mut at = Cursor { bytes: row, at: 0 };
    at.u8().filter(|format| *format == MEMBER)?;
    let (boot_count, incarnation) = (at.u64()?, at.u32()?);
    let (state, mode) = (*STATES.get(usize::from(at.u8()?))?, *MODES.get(usize::from(at.u8()?))?);
    let (last_seen, away, policies) = (WallTime(at.u64()?), Duration::from_secs(at.u64()?), at.u64()?);
    let protocol = ProtocolRange { min: at.u16()?, max: at.u16()? };
    let (joined, has_origin, origin) = (WallTime(at.u64()?), at.u8()? != 0, Origin(at.u64()?));
    let member = Member {
        id: NodeId::new(std::str::from_utf8(id).ok()?).ok()?,
        address: Address::new(std::str::from_utf8(&row[at.at..]).ok()?).ok()?,
        boot_count,
        incarnation,
        state,
        joined,
        mode,
        down_ms: 0,
        origin: has_origin.then_some(origin),
        quorum: quorum(state <= MemberState::Down && mode != Mode::Syncing),
        policies,
        protocol,
        placement: None,
    };
    Some(MemberRow { member, last_seen, away })
}

/// All members must choose the same number, because they compare their quorums.
fn quorum(has_data: bool) -> QuorumState {
    if has_data { QuorumState::Counted(0) } else { QuorumState::Outside }
}
