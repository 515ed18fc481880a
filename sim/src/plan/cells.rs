//! Clients that use a few keys again and again, as rate limiters, counters and session stores do.
//!
//! Their operations come in bursts with long pauses between them. Some nodes have then garbage-collected a key, and others have not.

use std::time::Duration;

use reknit::internals::model::Lifetime;

use super::RUN_TIME;
use super::draws::Draws;
use crate::check::cells::{BITS, LONG, PREFIX};
use crate::scenario::{Scenario, Step, Timed, WriteOptions};

/// Maximum number of bursts of one key.
const BURSTS_MAX: u64 = 6;
/// Maximum number of operations in one burst.
const BURST_MAX: u64 = 4;
/// Maximum number of these operations in one run.
pub const CELL_OPERATIONS_MAX: u64 = KeyUse::ALL.len() as u64 * BURSTS_MAX * BURST_MAX;
/// Time of the first operation. A new cluster has reached its level by then.
const FIRST: Duration = Duration::from_secs(1);

/// The way in which clients use a key.
#[derive(Clone, Copy, Debug)]
enum KeyUse {
    /// Increments and short deadlines.
    Limit,
    /// The same, until a long deadline renews the key.
    Renewed,
    /// Increments, puts and deletes.
    Reset,
    /// Puts, deletes and deadlines.
    Session,
    /// All operations.
    Mixed,
}

impl KeyUse {
    const ALL: [KeyUse; 5] = [KeyUse::Limit, KeyUse::Renewed, KeyUse::Reset, KeyUse::Session, KeyUse::Mixed];
}

/// Draws these operations for half of the runs.
pub(super) fn draw(seed: u64, scenario: &Scenario) -> Vec<Timed> {
    let mut rng = Draws::of(seed, "cells");
    let mut steps = Vec::new();
    if !rng.chance(50) {
        return steps;
    }
    for usage in KeyUse::ALL {
        // Keys in the folder `c` may have the policy `counter`.
        let key = format!("{PREFIX}{}{usage:?}", rng.pick(&["", "", "c/"])).to_lowercase().into_bytes();
        let (renewal, mut number) = (rng.between(FIRST, RUN_TIME), 0);
        for _ in 0..rng.number(1, BURSTS_MAX) {
            let mut at = rng.between(FIRST, RUN_TIME);
            for _ in 0..rng.number(1, BURST_MAX) {
                at = RUN_TIME.min(at + rng.log_between(Duration::from_millis(1), Duration::from_secs(1)));
                let is_renewed = matches!(usage, KeyUse::Renewed) && at >= renewal;
                let ttl = if is_renewed {
                    LONG * 24
                } else {
                    rng.log_between(Duration::from_millis(100), RUN_TIME / 2)
                };
                let node = rng.pick(&scenario.nodes).clone();
                steps.push(Timed { at, step: step(&mut rng, usage, node, key.clone(), ttl, number) });
                number += 1;
            }
        }
    }
    steps
}

/// The operation with this number, which no other operation of its key has.
fn step(rng: &mut Draws, usage: KeyUse, node: String, key: Vec<u8>, ttl: Duration, number: u32) -> Step {
    let verbs: &[&str] = match usage {
        KeyUse::Limit | KeyUse::Renewed => &["add", "add", "add ttl", "expire"],
        KeyUse::Reset => &["add", "add", "add", "put", "delete"],
        KeyUse::Session => &["put ttl", "put", "expire", "expire", "persist", "delete"],
        KeyUse::Mixed => &["add", "add", "add ttl", "put ttl", "put", "expire", "persist", "delete"],
    };
    let (bit, value) = (Some(1 << number), (i64::from(number + 1) << BITS).to_string());
    let (delta, lifetime) = match *rng.pick(verbs) {
        "add" => (bit, Lifetime::Keep),
        "add ttl" => (bit, Lifetime::For(ttl)),
        "expire" => (None, Lifetime::For(ttl)),
        "persist" => (None, Lifetime::Forever),
        "delete" => return Step::Delete { node, key, options: WriteOptions::default() },
        put => {
            let options = WriteOptions { ttl: (put != "put").then_some(ttl), ..WriteOptions::default() };
            return Step::Put { node, key, value, options };
        }
    };
    Step::Change { node, key, delta, lifetime }
}
