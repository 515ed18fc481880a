//! Procedures: code that reads keys inside a turn of the node, and decides on one request. Nothing happens between its
//! reads and that request, so a busy key needs no retries.

use std::fmt;
use std::ops::Bound;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use bytes::Bytes;

use super::keeper::KeeperRole;
use super::key::Key;
use super::member::NodeId;
use super::turn_budget::TurnBudget;
use super::version::Version;
use super::write_clock::WriteClock;

/// The part of a record that a reader needs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RecordPart {
    Whole,
    /// A large value may stay empty.
    Head,
}

/// The rows of a node, with the changes of its current turn.
pub(crate) trait TurnReader {
    /// The hybrid time, in milliseconds. Deadlines are checked against it, and times to live count from it.
    fn millis(&self) -> u64;

    /// The same time, with that of the peers.
    fn write_clock(&self) -> WriteClock;

    /// The budget of the turn. The rows that this reader returns are counted already.
    fn budget(&self) -> Option<&Arc<TurnBudget>>;

    /// The stored versions of a key. `None` if only another node can tell.
    fn versions(&mut self, key: &Key, part: RecordPart) -> Option<Vec<Version>>;

    /// Whether the node refuses all writes of a key now, for example because it is read-only.
    fn refuses_writes(&self, key: &Key) -> bool;

    /// The first rows of a range, at least one if there is one. A corrupt row has no versions, and a collection is its head. `None` if this node does
    /// not have all keys. Unless `with_dead`, deleted and expired keys may be left out.
    fn rows(
        &mut self,
        from: Bound<Bytes>,
        to: Bound<Bytes>,
        with_dead: bool,
    ) -> Option<Vec<(Key, Option<Vec<Version>>)>>;

    /// Whether this node serves a key, and no earlier request about its collection waits.
    fn serves(&self, key: &Key) -> bool;

    /// Whether the replica of a key may lack rows, and reaches no peer that has them.
    fn is_cut_off(&self, key: &Key) -> bool;

    /// Whether this node is the keeper of a key. For the row of an element: whether the writes before it have arrived.
    fn keeps(&self, key: &Key) -> bool;

    /// One of these keys for which another node has to decide a condition on all of them. `None` if this node may.
    fn undecided<'k>(&self, keys: &'k [Key], role: KeeperRole) -> Option<&'k Key>;

    /// Whether no other node can give out numbers from this key meanwhile, not even one that is down or cut off.
    fn numbers_alone(&self, key: &Key) -> bool;

    /// Whether this node holds a key but is not its keeper, and a command for the keeper would have to wait for a far line.
    fn is_far_from_keeper(&self, key: &Key) -> bool;

    /// Whether an answer to this node would wait behind bulk data.
    fn has_bulk_for(&self, caller: &NodeId) -> bool;

    /// A row of the replica that serves a key. A table has its number. After an error of the disk, the turn is void.
    fn get(&self, key: &Key, table: u8, row: &[u8]) -> Option<Vec<u8>>;

    /// Like [`TurnReader::get`], for the first or last rows of a range.
    fn scan(
        &self,
        key: &Key,
        table: u8,
        range: (Bound<&[u8]>, Bound<&[u8]>),
        limit: usize,
        reverse: bool,
    ) -> Vec<(Vec<u8>, Vec<u8>)>;

    /// A range with more elements is hidden at once, and gets its tombstones later.
    fn removals_max(&self) -> u64;

    /// A number for this node, and one for this process.
    fn writer_numbers(&self) -> (u64, u64);
}

type PlanFunction<R> = dyn Fn(&mut dyn TurnReader) -> Option<R> + Send + Sync;

/// Plans a request of the type `R`. It never leaves its process. Only its clones are equal to it.
pub struct Procedure<R> {
    plan: Arc<PlanFunction<R>>,
    /// The size of its arguments.
    bytes: usize,
    /// Equal for the procedures that must keep their order. Any other request may overtake them.
    pipeline: Option<usize>,
}

// Requests and messages have these traits, and a procedure may be part of either. A panic in it ends the node's turn.
impl<R> UnwindSafe for Procedure<R> {}
impl<R> RefUnwindSafe for Procedure<R> {}

impl<R> Procedure<R> {
    pub(crate) fn new(
        bytes: usize,
        plan: impl Fn(&mut dyn TurnReader) -> Option<R> + Send + Sync + 'static,
    ) -> Procedure<R> {
        Procedure { plan: Arc::new(plan), bytes, pipeline: None }
    }

    /// Makes it part of a pipeline. No other pipeline may have this number while the procedure lives.
    pub(crate) fn in_pipeline(self, pipeline: usize) -> Procedure<R> {
        Procedure { pipeline: Some(pipeline), ..self }
    }

    pub(crate) fn pipeline(&self) -> Option<usize> {
        self.pipeline
    }

    /// The same procedure, which also shows `observe` each request that it plans. The simulator judges writes by them.
    #[doc(hidden)]
    pub fn inspect(self, observe: impl Fn(&R) + Send + Sync + 'static) -> Procedure<R>
    where
        R: 'static,
    {
        let plan = self.plan;
        Procedure { plan: Arc::new(move |reader| plan(reader).inspect(&observe)), ..self }
    }

    /// The same procedure, which first shows `observe` the hybrid time of each run.
    #[doc(hidden)]
    pub fn timed(self, observe: impl Fn(u64) + Send + Sync + 'static) -> Procedure<R>
    where
        R: 'static,
    {
        let plan = self.plan;
        let timed = move |reader: &mut dyn TurnReader| {
            observe(reader.millis());
            plan(reader)
        };
        Procedure { plan: Arc::new(timed), ..self }
    }

    /// The request to carry out next, if there is one.
    pub(crate) fn plan(&self, reader: &mut dyn TurnReader) -> Option<R> {
        (self.plan)(reader)
    }

    pub(crate) fn size(&self) -> usize {
        self.bytes
    }
}

impl<R> Clone for Procedure<R> {
    fn clone(&self) -> Procedure<R> {
        Procedure { plan: Arc::clone(&self.plan), ..*self }
    }
}

impl<R> PartialEq for Procedure<R> {
    fn eq(&self, other: &Procedure<R>) -> bool {
        Arc::ptr_eq(&self.plan, &other.plan)
    }
}

impl<R> Eq for Procedure<R> {}

impl<R> fmt::Debug for Procedure<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Procedure({} bytes)", self.bytes)
    }
}
