//! Finds the node that holds a collection or hands out a queue, and calls it.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use serde::de::DeserializeOwned;

use super::collection_call::{CollectionAnswer, CollectionCall};
use super::error::{Cause, Detour, StoreError, StoreErrorKind};
use super::holds::HoldWait;
use super::remote_call::{Holder, RemoteCall};
use super::state::Store;
use crate::model::keeper::{KeeperReply, KeeperRequest, KeeperRole};
use crate::model::key_scope::KeyScope;
use crate::model::{Instant, Key, Mode, NodeId, Refusal, Reply, Request};

/// Maximum time for which a client waits until some node takes its call.
const SEARCH_TIME_MAX: Duration = Duration::from_secs(30);
/// Maximum time for which a call or its answer waits for the tombstones of a removal.
const REMOVAL_WAIT_MAX: Duration = Duration::from_secs(30);
/// The same while no reachable node holds the keys. Their partition may be moving.
const UNSERVED_TIME_MAX: Duration = Duration::from_secs(3);
/// Pause before the holders are asked again.
const SEARCH_PAUSE: Duration = Duration::from_millis(20);

/// Goes through the holders of some keys, until one takes a call.
pub(crate) struct HolderSearch<'a> {
    store: &'a Store,
    keys: Vec<Key>,
    writes: bool,
    role: KeeperRole,
    began: Option<Instant>,
    left: VecDeque<Holder>,
    is_alone: bool,
}

impl<'a> HolderSearch<'a> {
    pub fn new(store: &'a Store, keys: Vec<Key>, writes: bool, role: KeeperRole) -> HolderSearch<'a> {
        HolderSearch { store, keys, writes, role, began: None, left: VecDeque::new(), is_alone: false }
    }

    pub async fn next(&mut self) -> Result<Holder, StoreError> {
        loop {
            if let Some(holder) = self.left.pop_front() {
                return Ok(holder);
            }
            if self.began.is_some() {
                self.store.sleep(SEARCH_PAUSE).await;
            }
            let now = self.store.uptime();
            let waited = now.since(*self.began.get_or_insert(now));
            if waited >= SEARCH_TIME_MAX {
                let text = "no node that holds these keys was ready within 30 s; nothing was changed";
                return Err(StoreError::new(Cause::Refused(Refusal::Mode(Mode::Syncing)), text));
            }
            match self
                .store
                .ask_keeper(KeeperRequest::Holders(self.keys.clone(), self.writes, self.role))
                .await
            {
                Ok(Reply::Keeper(KeeperReply::Holders(all))) => {
                    (self.is_alone, self.left) = (all == [None], all.into())
                }
                Ok(other) => return Err(StoreError::unexpected(&other)),
                Err(error) => match error.cause() {
                    Cause::Refused(Refusal::Unserved { .. }) if waited < UNSERVED_TIME_MAX => {}
                    _ => return Err(error),
                },
            }
        }
    }

    /// Begins with the first holder again.
    pub fn restart(&mut self) {
        self.left.clear();
    }

    /// Returns the error of a call, unless the next holder may be asked. A write that may have happened is never repeated.
    pub fn go_on(&mut self, error: StoreError) -> Result<(), StoreError> {
        if let Some(key) = error.needs_keeper().filter(|key| !self.keys.contains(key)) {
            self.keys.push(key.clone());
            self.restart();
            return Ok(());
        }
        if matches!(error.detour(), Some(Detour::Backlog)) {
            self.restart();
            return Ok(());
        }
        let can_repeat = error.is_declined() || !self.writes && error.kind() == StoreErrorKind::Unconfirmed;
        if can_repeat && !self.is_alone { Ok(()) } else { Err(error) }
    }
}

impl StoreError {
    /// Whether a transaction has changed nothing, and its caller goes on in another way. Later ones of its order wait for that.
    pub(crate) fn is_put_off(&self) -> bool {
        self.detour().is_some()
    }

    /// Whether nothing was changed, and another node may carry out the call.
    pub(crate) fn is_declined(&self) -> bool {
        matches!(self.cause(), Cause::Refused(Refusal::Mode(_) | Refusal::DiskFull | Refusal::NotServing(_)))
    }
}

impl Store {
    /// Carries out a call on this node, or on one that holds the key.
    pub(crate) async fn call_collection(
        &self,
        key: &Key,
        call: CollectionCall,
    ) -> Result<CollectionAnswer, StoreError> {
        match self.call_here(key, call.clone()).await {
            Err(error) if error.needs_keeper().is_some() => {
                let remote = |_: &Holder| RemoteCall::Collection(key.clone(), call.clone());
                Ok(Box::pin(self.call_holder(key, call.writes(), remote)).await?.1)
            }
            result => result,
        }
    }

    /// Gives a call to the first holder of a key that takes it.
    pub(super) async fn call_holder<T: DeserializeOwned>(
        &self,
        key: &Key,
        writes: bool,
        call: impl Fn(&Holder) -> RemoteCall,
    ) -> Result<(Holder, T), StoreError> {
        let mut search = HolderSearch::new(self, vec![key.clone()], writes, KeeperRole::Queues);
        loop {
            let holder = search.next().await?;
            let answer = self.call_at(&holder, call(&holder));
            let answer = if writes && holder.is_some() {
                let hold =
                    self.0.holds.hold(KeyScope::of([key.clone()]), holder.clone(), HoldWait::UntilAnswer);
                self.await_away(hold.await, answer).await
            } else {
                answer.await
            };
            match answer {
                Ok(answer) => return Ok((holder, answer)),
                Err(error) => search.go_on(error)?,
            }
        }
    }

    /// Sends an encoded call to another node, and returns the encoded answer. That node first gets the tombstones of all
    /// removals under the call's keys.
    pub(super) async fn send_call(
        &self,
        to: &NodeId,
        call: Bytes,
        scope: KeyScope,
    ) -> Result<Bytes, StoreError> {
        self.0.has_called.store(true, std::sync::atomic::Ordering::Relaxed);
        let call = KeeperRequest::Call(to.clone(), call);
        match self.after_removals(scope, Instant::default(), call).await?.ok_or_else(still_removing)? {
            Reply::Keeper(KeeperReply::NotRun) => Err(StoreError::filling()),
            Reply::Keeper(KeeperReply::Answer(answer)) => Ok(answer),
            Reply::Keeper(KeeperReply::Later) => Err(Detour::Backlog.into()),
            other => Err(StoreError::unexpected(&other)),
        }
    }

    /// Repeats a request while the node puts it off.
    pub(super) async fn ask_until_due(&self, request: KeeperRequest) -> Result<Reply, StoreError> {
        let mut pause = Duration::from_millis(1);
        loop {
            match self.ask_keeper(request.clone()).await? {
                Reply::Keeper(KeeperReply::Later) => self.sleep(pause).await,
                reply => return Ok(reply),
            }
            pause = (pause * 2).min(SEARCH_PAUSE * 5);
        }
    }

    /// Waits until all removals of this node have their tombstones. A reader of plain rows would find their elements.
    pub(crate) async fn finish_removals(&self) -> Result<(), StoreError> {
        let began = self.uptime();
        while self.snapshot(crate::collections::has_removals)? {
            if self.uptime().since(began) >= REMOVAL_WAIT_MAX {
                return Err(still_removing());
            }
            self.sleep(SEARCH_PAUSE).await;
        }
        Ok(())
    }

    /// Asks the node once the removals under some keys that have begun since a time have their tombstones. `None` if that takes too long.
    pub(super) async fn after_removals(
        &self,
        scope: KeyScope,
        since: Instant,
        request: KeeperRequest,
    ) -> Result<Option<Reply>, StoreError> {
        let (began, mut pause) = (self.uptime(), Duration::from_millis(1));
        let request = KeeperRequest::AfterRemovals(scope, since, Box::new(request));
        while self.uptime().since(began) < REMOVAL_WAIT_MAX {
            match self.ask_keeper(request.clone()).await? {
                Reply::Keeper(KeeperReply::Removing) => self.sleep(pause).await,
                reply => return Ok(Some(reply)),
            }
            pause = (pause * 2).min(SEARCH_PAUSE);
        }
        Ok(None)
    }

    /// Waits for room in the mailbox, and then for the reply. The node has its own time limits for these requests.
    pub(super) async fn ask_keeper(&self, request: KeeperRequest) -> Result<Reply, StoreError> {
        loop {
            match self.send(Request::Keeper(request.clone())) {
                Err(error) if matches!(error.cause(), Cause::Busy(_)) => self.sleep(SEARCH_PAUSE).await,
                reply => {
                    return self
                        .finish_with(reply?, Duration::ZERO, |_| async { drop(self.closed().await) })
                        .await;
                }
            }
        }
    }
}

fn still_removing() -> StoreError {
    let text = "this node is still writing the tombstones of a large removal; nothing was changed";
    StoreError::new(Cause::Refused(Refusal::Mode(Mode::Syncing)), text)
}
