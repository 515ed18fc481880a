//! The recent writes with an `Idempotency-Key`, and their answers. No limit lets the table forget a write early, because
//! its repeat would then be executed again.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::problem::{Code, Problem};
use crate::driver::Clock;
use crate::model::Instant;

/// Maximum number of remembered writes. Further ones are refused.
const WRITES_MAX: usize = 500_000;
/// Maximum size of all remembered answers, in bytes. The oldest ones are dropped, but their writes stay known.
pub(super) const ANSWERS_BYTES_MAX: usize = 64 << 20;
/// Time after its end for which a write is remembered.
pub(super) const REMEMBERED_FOR: Duration = Duration::from_secs(600);

/// A digest of a token's name and an `Idempotency-Key`.
pub(super) type WriteName = [u8; 16];

/// A write with an `Idempotency-Key`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct KeyedWrite {
    pub name: WriteName,
    /// A digest of the request.
    pub fingerprint: [u8; 16],
}

/// The outcome of a write.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum WriteEnd {
    /// It may have changed keys, and has no answer for a repeat.
    Unknown,
    /// It has changed nothing.
    Refused,
    /// It has succeeded with this encoded response.
    Answered(Bytes),
}

/// The state of a write that has arrived.
pub(super) enum WriteStart<'a> {
    /// The write is new: execute it.
    New(RunningWrite<'a>),
    /// The write was executed before, with this answer.
    Answered(Bytes),
}

/// A write that is being executed. The table gets its `end` when it is dropped, also after a panic.
pub(super) struct RunningWrite<'a> {
    table: &'a AnswerTable,
    clock: &'a dyn Clock,
    write: KeyedWrite,
    pub end: WriteEnd,
}

#[derive(Default)]
pub(super) struct AnswerTable(Mutex<RememberedWrites>);

#[derive(Default)]
struct RememberedWrites {
    by_name: BTreeMap<WriteName, RememberedWrite>,
    /// The writes that have ended, with the times at which they are forgotten; the earliest first.
    ended: VecDeque<(Instant, WriteName)>,
    /// This many of the first ones have no answer any more.
    without_answer: usize,
    /// Size of all answers.
    bytes: usize,
}

struct RememberedWrite {
    fingerprint: [u8; 16],
    is_running: bool,
    answer: Option<Bytes>,
}

impl AnswerTable {
    /// Looks a write up, and remembers it if it is new.
    ///
    /// # Errors
    /// The name belongs to another request, the write is still running, its answer is lost, or the table is full.
    pub fn start<'a>(&'a self, write: KeyedWrite, clock: &'a dyn Clock) -> Result<WriteStart<'a>, Problem> {
        let mut writes = self.lock();
        writes.forget(clock.now().mono);
        if let Some(first) = writes.by_name.get(&write.name) {
            return first.answer_to(write).map(WriteStart::Answered);
        }
        if writes.by_name.len() >= WRITES_MAX {
            let detail = format!(
                "this node remembers {WRITES_MAX} writes with an Idempotency-Key already; nothing was changed"
            );
            return Err(Problem::new(Code::Busy, detail).with_limit(WRITES_MAX as u64));
        }
        let running = RememberedWrite { fingerprint: write.fingerprint, is_running: true, answer: None };
        writes.by_name.insert(write.name, running);
        Ok(WriteStart::New(RunningWrite { table: self, clock, write, end: WriteEnd::Unknown }))
    }

    /// Remembers the end of a write until this time, which must not be before that of earlier calls.
    pub fn end(&self, write: KeyedWrite, end: WriteEnd, until: Instant) {
        let mut writes = self.lock();
        let answer = match end {
            WriteEnd::Refused => return drop(writes.by_name.remove(&write.name)),
            WriteEnd::Unknown => None,
            WriteEnd::Answered(answer) => Some(answer),
        };
        writes.bytes += answer.as_ref().map_or(0, Bytes::len);
        let ended = RememberedWrite { fingerprint: write.fingerprint, is_running: false, answer };
        writes.by_name.insert(write.name, ended);
        writes.ended.push_back((until, write.name));
        writes.drop_oldest_answers();
    }

    fn lock(&self) -> MutexGuard<'_, RememberedWrites> {
        self.0.lock().expect("nothing panics while holding it")
    }
}

impl RememberedWrites {
    fn forget(&mut self, now: Instant) {
        while let Some((_, name)) = self.ended.pop_front_if(|(until, _)| *until < now) {
            let answer = self.by_name.remove(&name).and_then(|write| write.answer);
            self.bytes -= answer.map_or(0, |answer| answer.len());
            self.without_answer = self.without_answer.saturating_sub(1);
        }
    }

    fn drop_oldest_answers(&mut self) {
        while self.bytes > ANSWERS_BYTES_MAX
            && let Some((_, name)) = self.ended.get(self.without_answer)
        {
            let answer = self.by_name.get_mut(name).and_then(|write| write.answer.take());
            self.bytes -= answer.map_or(0, |answer| answer.len());
            self.without_answer += 1;
        }
    }
}

impl RememberedWrite {
    fn answer_to(&self, repeat: KeyedWrite) -> Result<Bytes, Problem> {
        if self.fingerprint != repeat.fingerprint {
            let detail = "this Idempotency-Key was already used for a different request";
            return Err(Problem::new(Code::IdempotencyKeyReused, detail));
        }
        if self.is_running {
            return Err(Problem::new(
                Code::Busy,
                "the write with this Idempotency-Key is still being executed",
            ));
        }
        let detail = "the first request with this Idempotency-Key may have been executed, so this one was not; \
                      read its keys, and use a new Idempotency-Key to write again";
        self.answer.clone().ok_or_else(|| Problem::new(Code::AnswerLost, detail))
    }
}

impl Drop for RunningWrite<'_> {
    fn drop(&mut self) {
        let end = std::mem::replace(&mut self.end, WriteEnd::Unknown);
        self.table.end(self.write, end, self.clock.now().mono + REMEMBERED_FOR);
    }
}

#[cfg(test)]
#[path = "answer_table_tests.rs"]
mod tests;
