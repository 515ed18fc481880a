//! Requests wait at the [gate](crate::protocol::gate) while the node asks its peers for rows that it does not know.
//!
//! Later requests about the same keys wait behind them, so a client's pipeline keeps its order. A request about the key
//! of a collection is also about its rows: it waits behind the requests for them, and for the repair of those that are lost.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::model::steps::AtomicStep;
use crate::model::{Ack, Instant, Key, Mode, NodeId, Refusal, Reply, Request, RequestId, Version};
use crate::node::Node;
use crate::node::collections::CollectionSight;
use crate::node::steps::StepReplicas;
use crate::node::timers::NodeTimer;
use crate::protocol::conflict::view;
use crate::protocol::gate::{Doubt, LAG_WAIT_MAX, RowUse, doubt_about};
use crate::protocol::questions;
use crate::protocol::replication::read_repair::{READ_PATIENCE, READS_MAX, RowAnswer, RowPurpose};
use crate::storage::rows::{self, Record};
use crate::storage::{Storage, StorageError};

/// Maximum number of peers that are asked for one row.
const ASKED_MAX: usize = 4;
/// Maximum number of lost rows of collections that one request asks for. The search after damage brings the others.
const LOST_ROWS_MAX: usize = 16;

/// The requests that wait. There are at most [`READS_MAX`].
#[derive(Debug, Default)]
pub(super) struct Gate {
    /// In the order of their arrival.
    waiting: Vec<WaitingRequest>,
    keys: BTreeSet<Key>,
}

#[derive(Debug)]
struct WaitingRequest {
    id: RequestId,
    request: Request,
    /// Each key with its use, and with the number of its question.
    rows: Vec<(Key, RowUse, Option<u64>)>,
    ends_at: Instant,
    /// Whether it waits only because the replica is behind.
    only_lags: bool,
    /// The end of its wait for the peers that are ahead.
    lags_until: Instant,
}

impl Gate {
    /// Whether a request about this key would overtake one that waits.
    fn holds(&self, key: &Key) -> bool {
        self.keys.contains(key) || self.holds_rows_of(key)
    }

    fn holds_rows_of(&self, owner: &Key) -> bool {
        if self.keys.is_empty() {
            return false;
        }
        self.keys.range(owner.head()..).next().is_some_and(|row| row.owner().as_ref() == Some(owner))
    }
}

impl<S: Storage> Node<S> {
    /// Carries out a request about one key or atomic steps, or lets it wait.
    pub(in crate::node) fn enter_gate(
        &mut self,
        id: RequestId,
        request: Request,
    ) -> Result<(), StorageError> {
        let policies = &self.settings.policies;
        let (mut uses, writes): (Vec<(&Key, RowUse)>, bool) = match (RowUse::of(&request, policies), &request)
        {
            (Some((key, usage)), _) => {
                let record = self.recent_record(key)?;
                let must_wait = self.sync.gate.holds(key) || self.is_searching(key);
                if !must_wait && self.doubt(key, usage, &record)?.is_none() {
                    return self.on_key_request(id, request, &record);
                }
                (vec![(key, usage)], usage != RowUse::Reads)
            }
            (None, Request::Atomic { steps }) => {
                let uses =
                    steps.iter().map(|step| (&step.key, RowUse::of_step(step, policies.of(&step.key))));
                (uses.collect(), steps.iter().any(AtomicStep::is_write))
            }
            _ => unreachable!("other requests name no keys"),
        };
        let (mut doubts, mut only_lags) = (Vec::new(), true);
        for (key, usage) in &uses {
            let doubt = if *usage == RowUse::Ignores { None } else { self.examine(key, *usage)? };
            only_lags &= doubt.is_none_or(|(doubt, _)| doubt == Doubt::Behind);
            doubts.push(doubt.is_some());
        }
        // The gate only fetches these. If they stay lost, the part *collections* decides whether the request needs them.
        let lost_rows = uses.iter().flat_map(|(key, _)| self.lost_rows(key));
        let lost_rows: Vec<Key> = lost_rows.take(LOST_ROWS_MAX).cloned().collect();
        for row in &lost_rows {
            uses.push((row, RowUse::Ignores));
            doubts.push(true);
            only_lags = false;
        }
        let is_full = self.sync.gate.waiting.len() >= READS_MAX;
        if (!doubts.contains(&true) || only_lags && is_full)
            && uses.iter().all(|(key, _)| !self.sync.gate.holds(key))
        {
            return self.pass_gate(id, request);
        }
        let is_full = is_full.then_some(Refusal::TooManyPending { limit: READS_MAX });
        if let Some(refusal) = self.refuses(self.copies(Ack::Local)).filter(|_| writes).or(is_full) {
            self.cx.out.reply(id, Reply::Refused(refusal));
            return Ok(());
        }
        self.sync.gate.keys.extend(uses.iter().map(|(key, _)| (*key).clone()));
        let row = |((key, usage), is_unknown): ((&Key, RowUse), bool)| {
            (key.clone(), usage, is_unknown.then(|| self.fetch(key)).flatten())
        };
        let rows = uses.into_iter().zip(doubts).map(row).collect();
        let now = self.cx.now.mono;
        let ends_at = match request {
            Request::Read { timeout, .. } => now + timeout,
            Request::Get { .. } => now + READ_PATIENCE,
            _ => questions::deadline(now, self.links(), self.settings.timing.silence_max),
        };
        let lags_until = now + LAG_WAIT_MAX.min(ends_at.since(now) / 2);
        self.sync.gate.waiting.push(WaitingRequest { id, request, rows, ends_at, only_lags, lags_until });
        self.timers[NodeTimer::Gate] = Some(self.cx.now.mono);
        Ok(())
    }

    /// Whether a procedure has to fetch this key with a request, whatever its record shows.
    pub(crate) fn holds_back(&self, key: &Key) -> bool {
        self.sync.gate.holds(key) || self.cx.replica.damaged().contains_key(key) || self.is_searching(key)
    }

    /// Whether a request about a row of this owner waits. A procedure would overtake it.
    pub(crate) fn holds_back_rows(&self, owner: &Key) -> bool {
        self.sync.gate.holds_rows_of(owner)
    }

    /// The gate for a step that cannot wait, because its transaction spans several replicas.
    pub(crate) fn refusal_of(&mut self, step: &AtomicStep) -> Result<Option<Refusal>, StorageError> {
        if self.sync.gate.holds(&step.key) {
            return Ok(Some(Refusal::Mode(Mode::Syncing)));
        }
        self.refusal(&step.key, RowUse::of_step(step, self.cx.replica.policy(&step.key)), false)
    }

    fn doubt(&self, key: &Key, usage: RowUse, record: &Record) -> Result<Option<Doubt>, StorageError> {
        let replica = &self.cx.replica;
        match usage {
            RowUse::Ignores => Ok(None),
            // The transaction has computed its reply already, and its steps would remove the increments that arrive meanwhile.
            _ if key.element().is_some() && record.is_sound() && replica.is_whole() => Ok(None),
            RowUse::Reads | RowUse::Builds
                if record.is_sound() && replica.is_whole() && self.replication.is_behind() =>
            {
                let shown =
                    view::shown(replica.policy(key), record.versions(), self.read_millis(self.cx.now));
                Ok(shown.is_none().then_some(Doubt::Behind))
            }
            _ if record.is_sound() && replica.is_whole() => Ok(None),
            RowUse::Replaces | RowUse::Builds if replica.damaged().contains_key(key) => {
                Ok(Some(Doubt::Corrupt))
            }
            _ => doubt_about(&self.cx.store, key, replica.policy(key), record),
        }
    }

    /// Moves a corrupt record to quarantine. Returns the doubt about the key, and whether it has versions that give an answer.
    fn examine(&mut self, key: &Key, usage: RowUse) -> Result<Option<(Doubt, bool)>, StorageError> {
        let record = self.salvaged_recent(key)?;
        let replica = &self.cx.replica;
        let may_be_collection = |doubt| {
            doubt == Doubt::NotCopied
                && !replica.policy(key).keeps_concurrent()
                && record
                    .versions()
                    .iter()
                    .all(|it| replica.is_over(self.cx.now, it) && Some(it.dot.origin) != replica.origin())
        };
        let Some(doubt) = self.doubt(key, usage, &record)? else { return Ok(None) };
        // After damage, a version may be older than one that this node had, unless it has been written since.
        let is_own = |version: &Version| Some(version.dot.origin) == replica.origin();
        let is_renewed = !replica.policy(key).keeps_concurrent() && record.versions().iter().all(is_own);
        let is_outdated =
            doubt == Doubt::NotCopied && !is_renewed && rows::rebuilt::is_outdated(&self.cx.store)?;
        Ok(Some((doubt, !record.versions().is_empty() && !may_be_collection(doubt) && !is_outdated)))
    }

    /// The reason to refuse a request once the peers have had their turn.
    fn refusal(
        &mut self,
        key: &Key,
        usage: RowUse,
        is_vouched: bool,
    ) -> Result<Option<Refusal>, StorageError> {
        let Some((doubt, has_versions)) = self.examine(key, usage)? else { return Ok(None) };
        let is_searched = self.cx.replica.damaged().contains_key(key);
        Ok(match (doubt, usage) {
            (Doubt::Behind, _) => None,
            // Versions that this node has never seen are concurrent, and a site that is cut off must stay writable.
            (Doubt::NotCopied, _) if is_vouched || has_versions || usage == RowUse::Replaces => None,
            (Doubt::NotCopied, _) => Some(Refusal::Mode(Mode::Syncing)),
            (Doubt::Corrupt, RowUse::Reads) if self.may_be_outdated(key)? => Some(Refusal::Corrupt),
            (Doubt::Corrupt, _) if is_vouched && has_versions => None,
            // Any later write beats a plain value.
            (Doubt::Corrupt, RowUse::Replaces)
                if !self.cx.replica.policy(key).keeps_concurrent()
                    && rows::was_plain(&self.cx.store, key)? =>
            {
                None
            }
            // No member has the lost versions. The key must not stay unusable.
            (Doubt::Corrupt, _) if !is_searched && (has_versions || usage == RowUse::Replaces) => None,
            (Doubt::Corrupt, _) => Some(Refusal::Corrupt),
        })
    }

    fn fetch(&mut self, key: &Key) -> Option<u64> {
        if !self.sync.reads.has_space() {
            return None;
        }
        let (counted, mut peers) = (self.counted_peers(), self.cx.membership.reachable());
        peers.retain(|peer| self.handshakes.is_open(peer));
        let sources = self.unheard_sources(|_| false);
        peers.sort_by_key(|peer| {
            (
                !sources.contains(peer),
                counted.binary_search(peer).is_err(),
                self.replication.pulls().digest(peer).is_none(),
            )
        });
        peers.truncate(ASKED_MAX);
        Some(self.sync.reads.open(&mut self.cx, key.clone(), RowPurpose::Gate, peers, Vec::new()))
    }

    /// A peer has answered a fetch, and its versions are merged.
    pub(super) fn on_fetched(
        &mut self,
        poll: u64,
        from: &NodeId,
        answer: RowAnswer,
    ) -> Result<(), StorageError> {
        let fetch = self.sync.reads.get(poll).filter(|question| matches!(question.purpose, RowPurpose::Gate));
        let Some(key) = fetch.map(|fetch| fetch.key.clone()) else { return Ok(()) };
        let doubt = self.examine(&key, RowUse::Builds)?;
        let fetch = self.sync.reads.get_mut(poll).expect("just found");
        fetch.peers.on_answer(from, answer);
        if doubt.is_none_or(|(doubt, _)| doubt != Doubt::Corrupt && self.confirms_absence(poll)) {
            self.sync.reads.get_mut(poll).expect("just found").peers.stop_waiting();
        }
        self.timers[NodeTimer::Gate] = Some(self.cx.now.mono);
        Ok(())
    }

    /// Whether a key is absent if the answers to a fetch lack it: one is from a complete replica, and no peer that is ahead is missing.
    fn confirms_absence(&self, poll: u64) -> bool {
        self.sync.reads.get(poll).is_some_and(|fetch| {
            fetch.is_vouched() && self.unheard_sources(|peer| fetch.has_copy_of(peer)).is_empty()
        })
    }

    /// Whether a key is still absent here, although a peer that is ahead has answered with a collection. Its rows come only with the
    /// catch-up, and any answer without them would be wrong.
    fn lacks_collection(&mut self, key: &Key, usage: RowUse, poll: u64) -> Result<bool, StorageError> {
        let Some(fetch) = self.sync.reads.get(poll) else { return Ok(false) };
        let has_more = |peer: &NodeId| fetch.peers.answers.contains_key(peer) && !fetch.has_copy_of(peer);
        if !self.unheard_sources(|_| false).iter().any(has_more) {
            return Ok(false);
        }
        let record = self.salvaged_recent(key)?;
        Ok(self.doubt(key, usage, &record)? == Some(Doubt::Behind)
            && self.collection_sight(key, &record)? == CollectionSight::Absent)
    }

    /// Asks the peers that are ahead, and returns whether a fetch has to wait for one.
    fn awaits_sources(&mut self, poll: u64, only_lags: bool) -> bool {
        let Some(fetch) = self.sync.reads.get(poll).filter(|_| self.replication.is_behind()) else {
            return false;
        };
        // No answer has the rows of a collection. A complete replica waits for its catch-up instead, and a copy refuses.
        let is_settled = |peer: &NodeId| match only_lags {
            true => fetch.has_copy_of(peer),
            false => fetch.peers.answers.contains_key(peer),
        };
        let sources = self.unheard_sources(is_settled);
        for peer in sources.iter().take(ASKED_MAX) {
            self.sync.reads.ask_also(&mut self.cx, poll, peer);
        }
        !sources.is_empty() || self.expects_sources()
    }

    /// The time until which a request waits for answers, if it still needs one.
    fn end_of_wait(&mut self, waiting: &WaitingRequest) -> Option<Instant> {
        let now = self.cx.now.mono;
        let mut end = None;
        for poll in waiting.rows.iter().filter_map(|(.., poll)| *poll) {
            if now < waiting.lags_until && self.awaits_sources(poll, waiting.only_lags) {
                end = Some(waiting.lags_until);
            }
            let is_asking = self.sync.reads.get(poll).is_some_and(|fetch| fetch.peers.awaits_any());
            if now < waiting.ends_at && is_asking && !waiting.only_lags {
                end = end.or(Some(waiting.ends_at));
            }
        }
        end
    }

    /// Carries out or refuses the requests whose wait is over.
    pub(in crate::node) fn open_gate(&mut self) -> Result<(), StorageError> {
        if !self.is_due(NodeTimer::Gate) {
            return Ok(());
        }
        (self.sync.gate.keys, self.timers[NodeTimer::Gate]) = Default::default();
        for mut waiting in std::mem::take(&mut self.sync.gate.waiting) {
            let until = self.end_of_wait(&waiting);
            let (gate, next) = (&mut self.sync.gate, &mut self.timers[NodeTimer::Gate]);
            if until.is_some() || waiting.rows.iter().any(|(key, ..)| gate.holds(key)) {
                *next = next.iter().copied().chain(until).min();
                gate.keys.extend(waiting.rows.iter().map(|(key, ..)| key.clone()));
                gate.waiting.push(waiting);
                continue;
            }
            let mut refusal = None;
            for (key, usage, poll) in &waiting.rows {
                let is_vouched = poll.is_some_and(|poll| self.confirms_absence(poll));
                if let Some(poll) = poll {
                    if self.lacks_collection(key, *usage, *poll)? {
                        refusal = refusal.or(Some(Refusal::Mode(Mode::Syncing)));
                    }
                    self.sync.reads.close(*poll);
                }
                refusal = refusal.or(self.refusal(key, *usage, is_vouched)?);
            }
            if let Request::Read { timeout, .. } = &mut waiting.request {
                *timeout = waiting.ends_at.since(self.cx.now.mono).max(Duration::from_millis(1));
            }
            match refusal {
                Some(refusal) => self.cx.out.reply(waiting.id, Reply::Refused(refusal)),
                None => self.pass_gate(waiting.id, waiting.request)?,
            }
        }
        Ok(())
    }

    fn pass_gate(&mut self, id: RequestId, request: Request) -> Result<(), StorageError> {
        if let Request::Atomic { steps } = request {
            let reply = self.run_steps(self.cx.now, steps)?;
            self.cx.out.reply(id, reply);
            return Ok(());
        }
        let (key, _) = RowUse::of(&request, &self.settings.policies).expect("it has entered the gate");
        let record = self.recent_record(key)?;
        self.on_key_request(id, request, &record)
    }

    pub(in crate::node) fn assert_gate(&self) {
        let Gate { waiting, keys } = &self.sync.gate;
        assert_eq!(
            waiting.is_empty(),
            self.timers[NodeTimer::Gate].is_none(),
            "exactly waiting requests have a timer"
        );
        for (key, _, poll) in waiting.iter().flat_map(|request| &request.rows) {
            assert!(keys.contains(key), "later requests could overtake one for {key}");
            assert!(
                poll.is_none_or(|poll| self.sync.reads.get(poll).is_some()),
                "the question for {key} is closed"
            );
        }
    }
}
