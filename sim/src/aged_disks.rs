//! Disks that begin a run as if the cluster had existed for years.
//!
//! Everything that was written is garbage-collected, and all members agree about it. So the disks are in a valid
//! state although they hold no versions.

use std::time::Duration;

use rand::RngExt;
use reknit::internals::model::{
    Address, Member, MemberState, Mode, NodeId, Origin, ProtocolRange, Retired, Stamp, WallTime,
};
use reknit::internals::storage::rows::{self, CHUNKS, Identity, MemberRow};
use reknit::internals::storage::{Batch, Table};

use crate::clocks::START_MILLIS;
use crate::random;

/// Number of retired origins whose ranges are still on the disk.
const RETIRED_RANGES: u32 = 32;
/// Number of origins that are not retired yet.
const OPEN_ORIGINS: u32 = 3;
/// Number of members that have left or were forgotten.
const DEPARTED: u64 = 12;
/// End of the change log.
const LOG_END: u64 = 1 << 40;
const DAY: Duration = Duration::from_secs(24 * 3600);
/// The GC watermarks lie within this many milliseconds after this time yesterday.
const WATERMARK_SPAN: u64 = 3_600_000;
/// All deletes that the nodes have garbage-collected are earlier than this.
pub(crate) const COLLECTED_UNTIL: WallTime = WallTime(START_MILLIS - DAY.as_secs() * 1000 + WATERMARK_SPAN);

/// The rows of one node's disk after this many process starts of the cluster. `number` is the node's place in the cluster.
pub fn rows(seed: u64, past_starts: u32, name: &str, number: usize) -> Batch {
    // All nodes draw the same numbers: they have seen the same writes.
    let mut rng = random::stream(seed, "aged disks");
    let mut batch = Batch::default();
    let retired = Retired { below: past_starts + 1, digest: rng.random() };
    for table in [Table::Seen, Table::Collected] {
        rows::put_retired(&mut batch, table, retired);
    }
    let first = past_starts.saturating_sub(RETIRED_RANGES) + 1;
    for generation in first..=past_starts + OPEN_ORIGINS {
        let (origin, last) = (Origin::new(generation, rng.random()), rng.random_range(3..1 << 40));
        // Write 2 is missing on all nodes: its writer crashed before another node received it.
        let ranges = [(1, 1), (3, last)];
        rows::put_runs(&mut batch, Table::Seen, origin, &ranges);
        if generation > past_starts {
            rows::put_runs(&mut batch, Table::Collected, origin, &ranges);
        }
    }
    let days_ago = |days: u64| START_MILLIS - days * u64::try_from(DAY.as_millis()).expect("a day is short");
    for chunk in 0..CHUNKS {
        let stamp =
            Stamp { millis: days_ago(1) + rng.random_range(0..WATERMARK_SPAN), counter: rng.random() };
        rows::put_gc_watermark(&mut batch, chunk, stamp);
    }
    for (number, id) in (0..).zip(departed(past_starts)) {
        rows::put_member(&mut batch, &departed_member(id, number, WallTime(days_ago(100 + number))));
    }
    batch.put(Table::Meta, "log-end", LOG_END.to_be_bytes());
    let joined = WallTime(days_ago(1_000) + number as u64);
    let high_water = Stamp { millis: days_ago(0) - 60_000, counter: 0 };
    let id = NodeId::new(name).expect("the parser checks names");
    rows::put_identity(
        &mut batch,
        &Identity { id, boot_count: u64::from(past_starts), joined, high_water, quorum: Default::default() },
    );
    batch
}

/// The members that have left or were forgotten before the run.
pub fn departed(past_starts: u32) -> impl Iterator<Item = NodeId> {
    let count = if past_starts > 0 { DEPARTED } else { 0 };
    (0..count).map(|number| NodeId::new(&format!("departed-{number}")).expect("a valid name"))
}

fn departed_member(id: NodeId, number: u64, joined: WallTime) -> MemberRow {
    let member = Member {
        address: Address::new(&format!("{id}:7000")).expect("a valid address"),
        id,
        boot_count: 1 + number,
        incarnation: 2,
        state: if number.is_multiple_of(2) { MemberState::Left } else { MemberState::Forgotten },
        joined,
        mode: Mode::Normal,
        down_ms: 0,
        quorum: Default::default(),
        origin: None,
        policies: 0,
        protocol: ProtocolRange { min: 1, max: 1 },
        placement: None,
    };
    MemberRow { member, last_seen: joined, away: Duration::ZERO }
}

#[cfg(test)]
#[path = "aged_disks_tests.rs"]
mod tests;
