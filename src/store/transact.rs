//! Runs the code of a transaction in the cheapest place that gives a true answer.
//!
//! | code | runs |
//! |---|---|
//! | only reads | on one durable snapshot |
//! | needs no old value | in its caller, which sends the writes to the node |
//! | reads and writes | inside the node's turn, where nothing can come between its reads and its writes |
//!
//! Keys of other nodes are fetched first. Their tags become conditions of the writes, and the code runs again if one fails.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use super::error::{Cause, Detour, StoreError};
use super::holds::{AwayKeys, KeyHold};
use super::read::READ_PATIENCE;
use super::requests::{ATTEMPTS_MAX, contended};
use super::span::KeySpan;
use super::state::Store;
use super::transaction::{
    FetchedKey, FetchedKeys, KeyMark, KeyTransaction, TransactionEnd, TransactionSource,
};
use super::turn_taking::TurnTakingReader;
use crate::driver::PendingReply;
use crate::model::procedure::{Procedure, TurnReader};
use crate::model::{Key, Reply, Request, Version};
use crate::storage::Read;

/// Maximum size of the values that a transaction fetches from other nodes.
const FETCHED_BYTES_MAX: usize = 64 << 20;
/// Pause before a transaction runs again because another node's client was faster.
const RETRY_PAUSE: Duration = Duration::from_millis(1);

/// Keeps transactions in order that were sent without waiting for each other. Once one of them may have to run again, the
/// node skips the later ones.
#[derive(Clone, Default)]
pub(crate) struct TransactionOrder(Arc<AtomicBool>);

/// A transaction that the node has received.
pub(crate) struct PendingTransaction<T> {
    work: Arc<TransactionWork<T>>,
    reply: Result<PendingReply, StoreError>,
}

struct TransactionWork<T> {
    code: Box<dyn Fn(&mut KeyTransaction<'_>) -> T + Send + Sync>,
    bytes: usize,
    state: Mutex<WorkState<T>>,
}

struct WorkState<T> {
    fetched: FetchedKeys,
    /// The last run; `None` if the node has skipped it.
    ended: Option<(T, TransactionEnd)>,
    /// The key under `majority_prefixes` that it has written.
    majority_key: Option<Key>,
}

impl Store {
    /// The state of a key, for [`KeyTransaction::is_unchanged`].
    pub(crate) async fn mark(&self, key: &Key) -> Result<KeyMark, StoreError> {
        let mark = self.view(|transaction| transaction.watch(key)).await??;
        // A turn may know the row of a key that a snapshot has to fetch.
        if mark.has_row() { Ok(mark) } else { Ok(mark.with_row(self.row(key).await?.versions())) }
    }

    /// Runs code that only reads. It sees the keys of this node at one moment.
    pub(crate) async fn view<T>(&self, code: impl Fn(&mut KeyTransaction<'_>) -> T) -> Result<T, StoreError> {
        let (mut fetched, mut hold) = (FetchedKeys::new(), None);
        for _ in 0..ATTEMPTS_MAX {
            let Some((result, end)) = self.run_on_snapshot(&fetched, &code)? else { continue };
            match end {
                TransactionEnd::Missing(keys) => Box::pin(self.fetch(keys, &mut fetched)).await?,
                TransactionEnd::Failed(error) => {
                    Box::pin(self.outwait(error, &mut hold)).await?;
                    fetched.clear();
                }
                TransactionEnd::Planned(_) => return Ok(result),
            }
        }
        Err(contended())
    }

    /// `None` if a transaction has left or returned just then. The snapshot may have a part of its writes.
    fn run_on_snapshot<T>(
        &self,
        fetched: &FetchedKeys,
        code: &impl Fn(&mut KeyTransaction<'_>) -> T,
    ) -> Result<Option<(T, TransactionEnd)>, StoreError> {
        let away = self.0.holds.away();
        self.snapshot(|disk| {
            let disk: &dyn Read = &TurnTakingReader::new(disk, &self.0.wide_turn);
            let is_steady = Arc::ptr_eq(&away, &self.0.holds.away());
            Ok(is_steady.then(|| self.run_code(TransactionSource::Disk { disk }, fetched, &away, code)))
        })
    }

    /// Takes the keys of a run that has met a transaction which is away. Returns any other error.
    async fn outwait(&self, error: StoreError, hold: &mut Option<KeyHold>) -> Result<(), StoreError> {
        let Some(Detour::Held(scope, wait)) = error.detour() else { return Err(error) };
        *hold = None;
        *hold = Some(self.hold_here(scope.clone(), *wait).await);
        Ok(())
    }

    /// Ends a hold once the node has run all transactions of this order that it has been given.
    pub(crate) fn release_in_turn(&self, order: &TransactionOrder, hold: KeyHold) {
        let (pipeline, held) = (order.pipeline(), Mutex::new(Some((hold, order.clone()))));
        let release = Procedure::new(0, move |_| {
            drop(held.lock().ok()?.take());
            None
        });
        drop(self.send(Request::Procedure(release.in_pipeline(pipeline))));
    }

    /// Runs code without any keys. Returns its result and the request for [`Store::start`], unless it needs the node's turn.
    pub(crate) fn plan_blind<T>(
        &self,
        code: impl Fn(&mut KeyTransaction<'_>) -> T,
    ) -> Option<(T, Option<Request>)> {
        match self.run_code(TransactionSource::Blind, &FetchedKeys::new(), &[], &code) {
            (result, TransactionEnd::Planned(request)) => Some((result, request)),
            (_, TransactionEnd::Missing(_) | TransactionEnd::Failed(_)) => None,
        }
    }

    /// Gives code to the node, which runs it in this order. It can run several times, so it must have no other effects.
    /// `bytes` is the size of its arguments.
    pub(crate) fn begin<T: Send + 'static>(
        &self,
        order: &TransactionOrder,
        bytes: usize,
        code: impl Fn(&mut KeyTransaction<'_>) -> T + Send + Sync + 'static,
    ) -> PendingTransaction<T> {
        let state = Mutex::new(WorkState { fetched: FetchedKeys::new(), ended: None, majority_key: None });
        let work = Arc::new(TransactionWork { code: Box::new(code), bytes, state });
        PendingTransaction { reply: self.send_work(&work, order.clone()), work }
    }

    /// Waits until the writes of a transaction are durable, and returns the result of its code.
    pub(crate) async fn commit<T: Send + 'static>(
        &self,
        mut pending: PendingTransaction<T>,
    ) -> Result<T, StoreError> {
        let (work, mut hold) = (Arc::clone(&pending.work), None);
        for _ in 0..ATTEMPTS_MAX {
            match self.try_commit(pending).await {
                Ok(result) => return Ok(result),
                Err(error) => Box::pin(self.outwait(error, &mut hold)).await?,
            }
            let reply = self.send_work(&work, TransactionOrder::default());
            pending = PendingTransaction { reply, work: Arc::clone(&work) };
        }
        Err(contended())
    }

    /// Like [`Store::commit`], but leaves [`Detour::Held`] to the caller.
    pub(crate) async fn try_commit<T: Send + 'static>(
        &self,
        pending: PendingTransaction<T>,
    ) -> Result<T, StoreError> {
        let PendingTransaction { work, mut reply } = pending;
        let mut turn = None;
        for _ in 0..ATTEMPTS_MAX {
            let answer = self.finish_steps(reply?).await;
            let (ended, mut fetched, majority_key) = {
                let mut state = work.state();
                (state.ended.take(), std::mem::take(&mut state.fetched), state.majority_key.take())
            };
            let keys = match (ended, answer) {
                (_, Err(error)) if !error.is_condition_failed() => return Err(error),
                (Some((_, TransactionEnd::Failed(error))), _) => return Err(error),
                (Some((result, TransactionEnd::Planned(_))), Ok(_)) => return Ok(result),
                (Some((_, TransactionEnd::Planned(_))), Err(_)) => {
                    self.sleep(RETRY_PAUSE).await;
                    std::mem::take(&mut fetched).into_keys().collect()
                }
                (Some((_, TransactionEnd::Missing(keys))), _) => keys,
                (None, _) => Default::default(),
            };
            if let (None, Some(key)) = (&turn, keys.first().or(majority_key.as_ref())) {
                // Clients of this node take turns at a busy key, so that they do not make each other fail.
                turn = Some(self.key_turn(key).await);
            }
            Box::pin(self.fetch(keys, &mut fetched)).await?;
            work.state().fetched = fetched;
            reply = self.send_work(&work, TransactionOrder::default());
        }
        Err(contended())
    }

    /// Like [`Store::finish`], but a refused step is an error, too.
    pub(crate) async fn finish_steps(&self, reply: PendingReply) -> Result<Reply, StoreError> {
        match self.finish(reply, Duration::ZERO).await? {
            Reply::StepRefused { refusal, .. } => Err(refusal.into()),
            reply => Ok(reply),
        }
    }

    fn send_work<T: Send + 'static>(
        &self,
        work: &Arc<TransactionWork<T>>,
        order: TransactionOrder,
    ) -> Result<PendingReply, StoreError> {
        let (store, work, bytes, pipeline) = (self.clone(), Arc::clone(work), work.bytes, order.pipeline());
        let plan = move |reader: &mut dyn TurnReader| {
            if order.0.load(Ordering::Relaxed) {
                return None;
            }
            let (fetched, began) = (std::mem::take(&mut work.state().fetched), store.uptime());
            let (result, mut end) =
                store.run_code(TransactionSource::Turn(reader), &fetched, &store.0.holds.away(), &work.code);
            if let Some(budget) = reader.budget() {
                budget.spend_time(store.uptime().since(began));
            }
            let request = if let TransactionEnd::Planned(request) = &mut end { request.take() } else { None };
            // Steps on several keys may be forwarded, and find other values there.
            let may_conflict = store.is_partitioned()
                && matches!(&request, Some(Request::Atomic { steps }) if steps.iter().any(|step| step.key != steps[0].key));
            let majority_key =
                request.as_ref().filter(|it| store.needs_majority(it)).and_then(Request::key).cloned();
            let halts = may_conflict
                || majority_key.is_some()
                || matches!(end, TransactionEnd::Missing(_))
                || matches!(&end, TransactionEnd::Failed(error) if error.is_put_off());
            *work.state() = WorkState { fetched, ended: Some((result, end)), majority_key };
            order.0.store(halts, Ordering::Release);
            request
        };
        self.send(Request::Procedure(Procedure::new(bytes, plan).in_pipeline(pipeline)))
    }

    fn run_code<'a, T>(
        &'a self,
        source: TransactionSource<'a>,
        fetched: &'a FetchedKeys,
        away: &'a [AwayKeys],
        code: &impl Fn(&mut KeyTransaction<'_>) -> T,
    ) -> (T, TransactionEnd) {
        let mut transaction = KeyTransaction::new(self, source, fetched, away);
        (code(&mut transaction), transaction.end())
    }

    /// Whether the holder of a key has rows of a collection. Another node may have renewed expired elements.
    async fn may_have_elements(&self, key: &Key) -> bool {
        let (partitions, query) = (
            vec![self.0.placement.partition_of(key.as_bytes())],
            KeySpan::prefix(key.head().as_bytes()).query(1),
        );
        let reply = self.ask(Request::List { partitions, query, is_partial: false }, Duration::ZERO).await;
        !matches!(reply, Ok(Reply::Records { records, .. }) if records.is_empty())
    }

    async fn fetch(
        &self,
        keys: impl IntoIterator<Item = Key>,
        fetched: &mut FetchedKeys,
    ) -> Result<(), StoreError> {
        let mut bytes: usize = fetched.values().flat_map(|key| &key.values).map(Version::size).sum();
        for key in keys {
            if key.row_part().is_some() {
                self.ask(Request::mending(key), READ_PATIENCE).await?;
                continue;
            }
            if let Some(known) = fetched.get_mut(&key) {
                // A needless delete does no harm.
                known.needs_delete = Some(
                    self.row(&key).await.ok().is_none_or(|row| row.needs_delete())
                        || self.may_have_elements(&key).await,
                );
                continue;
            }
            let (values, is_corrupt) = match self.read_now(&key, None).await {
                Ok(found) => (found.versions, false),
                Err(error) if error.is_corrupt() => (Vec::new(), true),
                Err(error) if error.is_wrong_type() => return Err(StoreError::lacking(&key)),
                Err(error) => return Err(error),
            };
            bytes += values.iter().map(Version::size).sum::<usize>();
            if bytes > FETCHED_BYTES_MAX {
                let text = "these keys have more than 64 MiB on other nodes; name fewer keys";
                return Err(StoreError::new(Cause::TooLarge(FETCHED_BYTES_MAX), text));
            }
            fetched.insert(key, FetchedKey { values, needs_delete: None, is_corrupt });
        }
        Ok(())
    }
}

impl TransactionOrder {
    /// A number that no other order has while this one lives.
    fn pipeline(&self) -> usize {
        Arc::as_ptr(&self.0).addr()
    }

    /// Whether the node has skipped one of these transactions, or will.
    pub fn has_skipped<T>(&self, pending: &PendingTransaction<T>) -> bool {
        self.0.load(Ordering::Acquire) && pending.work.state().ended.is_none()
    }
}

impl<T> TransactionWork<T> {
    fn state(&self) -> MutexGuard<'_, WorkState<T>> {
        self.state.lock().expect("nothing panics while holding it")
    }
}
