//! The member table on disk.

use std::ops::Bound;
use std::time::Duration;

use super::cursor::Cursor;
use super::damaged;
use crate::model::{
    Address, Labels, Member, MemberPlacement, MemberState, Mode, NodeId, Origin, ProtocolRange, QuorumState,
    WallTime,
};
use crate::storage::{Batch, Read, StorageError, Table};

/// A member as stored on disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberRow {
    /// The record that members exchange.
    pub member: Member,
    /// The time of the last message from the member. It may be outdated, because the row is not written after
    /// each message.
    pub last_seen: WallTime,
    /// How long the member has been down while this node was running. Time in which this node reached no majority
    /// counts, too.
    pub away: Duration,
}

/// Adds a member to `batch`.
pub fn put_member(batch: &mut Batch, row: &MemberRow) {
    let member = &row.member;
    let mut value = vec![FORMAT_MEMBER];
    value.extend_from_slice(&member.boot_count.to_be_bytes());
    value.extend_from_slice(&member.incarnation.to_be_bytes());
    value.push(match member.state {
        MemberState::Alive => 0,
        MemberState::Suspect => 1,
        MemberState::Down => 2,
        MemberState::Left => 3,
        MemberState::Forgotten => 4,
    });
    value.push(match member.mode {
        Mode::Normal => 0,
        Mode::ReadOnly => 1,
        Mode::Draining => 2,
        Mode::Syncing => 3,
    });
    value.extend_from_slice(&row.last_seen.0.to_be_bytes());
    value.extend_from_slice(&row.away.as_secs().to_be_bytes());
    value.extend_from_slice(&member.down_ms.to_be_bytes());
    put_quorum_state(&mut value, member.quorum);
    value.extend_from_slice(&member.policies.to_be_bytes());
    value.extend_from_slice(&member.protocol.min.to_be_bytes());
    value.extend_from_slice(&member.protocol.max.to_be_bytes());
    value.extend_from_slice(&member.joined.0.to_be_bytes());
    value.push(u8::from(member.origin.is_some()));
    value.extend_from_slice(&member.origin.map_or(0, |origin| origin.0).to_be_bytes());
    put_placement(&mut value, member.placement.as_deref());
    value.extend_from_slice(member.address.as_str().as_bytes());
    batch.put(Table::Members, member.id.as_str(), value);
}

const FORMAT_MEMBER: u8 = 5;

/// Appends the placement of a member: whether it has one, the digest of the partitions, the capacity, and three texts with
/// their lengths: the names and the values of the labels, and the replica states.
fn put_placement(value: &mut Vec<u8>, placement: Option<&MemberPlacement>) {
    value.push(u8::from(placement.is_some()));
    let Some(MemberPlacement { partitions, labels, capacity, replicas }) = placement else { return };
    value.extend_from_slice(&partitions.to_be_bytes());
    value.push(*capacity);
    let names = labels.keys().map(String::as_str).collect::<Vec<_>>().join("\n");
    let texts = labels.values().map(String::as_str).collect::<Vec<_>>().join("\n");
    for part in [names.as_bytes(), texts.as_bytes(), replicas] {
        let len = u16::try_from(part.len()).expect("labels and replica states are short");
        value.extend_from_slice(&len.to_be_bytes());
        value.extend_from_slice(part);
    }
}

fn placement(at: &mut Cursor<'_>) -> Option<Option<Box<MemberPlacement>>> {
    if at.u8()? == 0 {
        return Some(None);
    }
    let (partitions, capacity) = (at.u64()?, at.u8()?);
    let mut part = || {
        let len = at.u16()?;
        at.take(len.into())
    };
    let (names, texts, replicas) = (part()?, part()?, part()?.to_vec());
    let lines = |text| Some(std::str::from_utf8(text).ok()?.split('\n').map(str::to_owned));
    let labels = match names.is_empty() {
        true => Labels::new(),
        false => lines(names)?.zip(lines(texts)?).collect(),
    };
    Some(Some(Box::new(MemberPlacement { partitions, labels, capacity, replicas })))
}

/// Appends a quorum state.
pub(super) fn put_quorum_state(value: &mut Vec<u8>, state: QuorumState) {
    let (kind, number) = match state {
        QuorumState::Outside => (0, 0),
        QuorumState::Joining(number) => (1, number),
        QuorumState::Counted(number) => (2, number),
    };
    value.push(kind);
    value.extend_from_slice(&u64::to_be_bytes(number));
}

pub(super) fn quorum_state(at: &mut Cursor<'_>) -> Option<QuorumState> {
    let (kind, number) = (at.u8()?, at.u64()?);
    match kind {
        0 => Some(QuorumState::Outside),
        1 => Some(QuorumState::Joining(number)),
        2 => Some(QuorumState::Counted(number)),
        _ => None,
    }
}

/// Removes a member.
pub fn remove_member(batch: &mut Batch, id: &NodeId) {
    batch.remove(Table::Members, id.as_str());
}

/// Returns all members.
///
/// # Errors
/// Fails if the disk is broken or a row is invalid.
pub fn members(store: &(impl Read + ?Sized)) -> Result<Vec<MemberRow>, StorageError> {
    let rows = store.scan(Table::Members, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false)?;
    rows.iter()
        .map(|(id, value)| decode_member(id, value).ok_or_else(|| damaged("member", "not a member row")))
        .collect()
}

pub(super) fn decode_member(id: &[u8], value: &[u8]) -> Option<MemberRow> {
    let mut at = Cursor { bytes: value, at: 0 };
    if at.u8()? != FORMAT_MEMBER {
        return None;
    }
    let id = NodeId::new(std::str::from_utf8(id).ok()?).ok()?;
    let boot_count = at.u64()?;
    let incarnation = u32::from_be_bytes(at.take(4)?.try_into().ok()?);
    let state = match at.u8()? {
        0 => MemberState::Alive,
        1 => MemberState::Suspect,
        2 => MemberState::Down,
        3 => MemberState::Left,
        4 => MemberState::Forgotten,
        _ => return None,
    };
    let mode = match at.u8()? {
        0 => Mode::Normal,
        1 => Mode::ReadOnly,
        2 => Mode::Draining,
        3 => Mode::Syncing,
        _ => return None,
    };
    let last_seen = WallTime(at.u64()?);
    let away = Duration::from_secs(at.u64()?);
    let down_ms = at.u64()?;
    let quorum = quorum_state(&mut at)?;
    let policies = at.u64()?;
    let mut version = || Some(u16::from_be_bytes(at.take(2)?.try_into().ok()?));
    let protocol = ProtocolRange { min: version()?, max: version()? };
    let joined = WallTime(at.u64()?);
    let has_origin = at.u8()? != 0;
    let origin = at.u64()?;
    let origin = has_origin.then_some(Origin(origin));
    let placement = placement(&mut at)?;
    let address = Address::new(std::str::from_utf8(&value[at.at..]).ok()?).ok()?;
    let member = Member {
        id,
        address,
        boot_count,
        incarnation,
        state,
        joined,
        mode,
        down_ms,
        quorum,
        origin,
        policies,
        protocol,
        placement,
    };
    Some(MemberRow { member, last_seen, away })
}
