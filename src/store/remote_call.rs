//! The contents of calls between nodes, and their service. All types here are wire formats.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

use super::collection_call::CollectionCall;
use super::error::{Cause, Detour, StoreError};
use super::holds::HoldWait;
use super::state::Store;
use super::transaction::{KeyMark, RemoteCaller};
use crate::driver::NoAnswer;
use crate::model::keeper::{KeeperReply, KeeperRequest};
use crate::model::key_scope::KeyScope;
use crate::model::{Key, NodeId, Refusal, Reply, Request, Vacant};
use crate::protocol::wire::codec;

/// Pause after the node could not be asked for calls.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Time in which the other nodes learn that this one stops.
const LAST_CALLS_TIME: Duration = Duration::from_millis(500);

/// A node that holds some keys. `None` stands for this one.
pub(crate) type Holder = Option<NodeId>;

/// A call. Its answer is a `Result` with a [`RemoteError`].
#[derive(Serialize, Deserialize)]
pub(super) enum RemoteCall<J = ()> {
    Collection(Key, CollectionCall),
    /// Returns the marks of keys.
    Mark(Vec<Key>),
    /// Tells whether all keys still have these marks.
    Check(Vec<(Key, KeyMark)>),
    /// See [`Store::look_here`].
    Look(Key, Option<KeyMark>),
    /// Nodes below cluster level 9 sent jobs without their keys.
    Jobs(Vacant),
    /// The commands of a protocol, with the only keys that they may use.
    HeldJobs(J, KeyScope),
    /// A write with a condition. Its answer has no reply while the keeper waits for its claim.
    Write(Request),
}

impl<J> RemoteCall<J> {
    /// The keys whose elements it may read or remove.
    fn scope(&self) -> KeyScope {
        match self {
            RemoteCall::Collection(key, _) => KeyScope::of([key.clone()]),
            RemoteCall::Mark(keys) => KeyScope::of(keys.iter().cloned()),
            RemoteCall::Write(request) => KeyScope::of(request.keys().cloned()),
            RemoteCall::Check(_) | RemoteCall::Look(..) => KeyScope::default(),
            RemoteCall::Jobs(vacant) => match *vacant {},
            RemoteCall::HeldJobs(_, scope) => scope.clone(),
        }
    }
}

/// A [`StoreError`] of another node, with its text.
#[derive(Serialize, Deserialize)]
pub(crate) struct RemoteError(RemoteCause, String);

#[derive(Serialize, Deserialize)]
enum RemoteCause {
    Refused(Refusal),
    NeedsKeeper(Key),
    TooLarge(usize),
    Busy(usize),
    /// A place in [`PLAIN_CAUSES`].
    Plain(usize),
    /// Only in the answer to [`RemoteCall::HeldJobs`], like the next one.
    Unheld(KeyScope),
    UnknownScript,
}

const PLAIN_CAUSES: [Cause; 9] = [
    Cause::Argument,
    Cause::Cursor,
    Cause::Siblings,
    Cause::Stopped,
    Cause::Timeout,
    Cause::Storage,
    Cause::Unauthorized,
    Cause::Forbidden,
    Cause::Internal,
];

impl RemoteError {
    pub fn of(error: StoreError) -> RemoteError {
        let cause = match (error.detour(), error.cause()) {
            (Some(Detour::Keeper(key, ..)), _) => RemoteCause::NeedsKeeper(key.clone()),
            (Some(Detour::Unheld(keys)), _) => RemoteCause::Unheld(keys.clone()),
            (Some(Detour::UnknownScript), _) => RemoteCause::UnknownScript,
            (_, Cause::Refused(refusal)) => RemoteCause::Refused(refusal.clone()),
            (_, Cause::TooLarge(limit)) => RemoteCause::TooLarge(*limit),
            (_, Cause::Busy(limit)) => RemoteCause::Busy(*limit),
            (_, other) => RemoteCause::Plain(PLAIN_CAUSES.iter().position(|it| it == other).unwrap_or(0)),
        };
        RemoteError(cause, error.to_string())
    }

    pub fn into_error(self) -> StoreError {
        let cause = match self.0 {
            RemoteCause::NeedsKeeper(key) => return StoreError::lacking(&key),
            RemoteCause::Unheld(keys) => return Detour::Unheld(keys).into(),
            RemoteCause::UnknownScript => return Detour::UnknownScript.into(),
            RemoteCause::Refused(refusal) => Cause::Refused(refusal),
            RemoteCause::TooLarge(limit) => Cause::TooLarge(limit),
            RemoteCause::Busy(limit) => Cause::Busy(limit),
            RemoteCause::Plain(place) => PLAIN_CAUSES.get(place).cloned().unwrap_or(Cause::Internal),
        };
        StoreError::new(cause, self.1)
    }
}

impl Store {
    /// Gives the commands of a protocol to the function that another node has passed to [`Store::serve_calls`].
    ///
    /// This node's other commands on these keys wait until it has the writes, even if the future is dropped. `uses_strings` tells
    /// whether the jobs may share a key with plain requests, which a third node may serve.
    pub(crate) async fn call_jobs<T: DeserializeOwned>(
        &self,
        to: &NodeId,
        jobs: impl Serialize,
        scope: &KeyScope,
        uses_strings: bool,
    ) -> Result<T, StoreError> {
        self.call_holding(to, RemoteCall::HeldJobs(jobs, scope.clone()), scope, uses_strings).await
    }

    /// Like [`Store::call_jobs`], for any call that writes.
    pub(super) async fn call_holding<T: DeserializeOwned>(
        &self,
        to: &NodeId,
        call: RemoteCall<impl Serialize>,
        scope: &KeyScope,
        uses_strings: bool,
    ) -> Result<T, StoreError> {
        let call = codec::encode_call(&call);
        let hold = self.0.holds.hold(scope.clone(), Some(to.clone()), HoldWait::UntilAnswer).await;
        let mut servers = BTreeSet::new();
        if uses_strings
            && self.is_partitioned()
            && let Reply::Keeper(KeeperReply::Holders(all)) =
                self.ask_until_due(KeeperRequest::Servers(scope.clone())).await?
        {
            servers.extend(all.into_iter().flatten().filter(|server| server != to));
        }
        let (store, to, (sender, answer)) = (self.clone(), to.clone(), oneshot::channel());
        let scope = scope.clone();
        self.spawn(async move {
            let calls = async {
                let answer = store.send_call(&to, call, scope).await;
                for server in servers.iter().filter(|_| answer.is_ok()) {
                    // Any call waits for the writes that the answer has named. A node that fails gets no further requests.
                    let call = codec::encode_call(&RemoteCall::<()>::Mark(Vec::new()));
                    let _ = store.send_call(server, call, KeyScope::default()).await;
                }
                answer
            };
            drop(sender.send(store.await_away(hold, calls).await));
        });
        decode_answer(&answer.await.map_err(|_| NoAnswer::Stopped)??)
    }

    pub(super) async fn call_at<T: DeserializeOwned>(
        &self,
        holder: &Holder,
        call: RemoteCall,
    ) -> Result<T, StoreError> {
        decode_answer(&match holder {
            Some(node) => self.send_call(node, codec::encode_call(&call), call.scope()).await?,
            None => self.answer(call, |(), _| std::future::ready(Ok(()))).await,
        })
    }

    /// Answers the calls of other nodes, each in a task of its own, until the store is closed.
    pub(crate) async fn serve_calls<J, T, F>(
        &self,
        run_jobs: impl FnOnce(J, RemoteCaller) -> F + Clone + Send + 'static,
    ) where
        J: DeserializeOwned + Send,
        T: Serialize,
        F: Future<Output = Result<T, StoreError>> + Send,
    {
        while !self.is_closed() {
            let Ok(Reply::Keeper(KeeperReply::Calls(calls))) = self.ask_keeper(KeeperRequest::Listen).await
            else {
                self.sleep(RETRY_PAUSE).await;
                continue;
            };
            self.0.has_called.store(true, Ordering::Relaxed);
            for (id, call) in calls {
                let (store, run_jobs) = (self.clone(), run_jobs.clone());
                let caller = id.0.clone();
                let run_jobs = move |jobs, held| run_jobs(jobs, RemoteCaller { id: caller, held });
                self.spawn(async move {
                    let began = store.uptime();
                    let (scope, answer) = match decode::<RemoteCall<J>>(&call) {
                        Ok(call) => (call.scope(), store.answer(call, run_jobs).await),
                        Err(error) => (KeyScope::default(), encode_answer::<()>(Err(error))),
                    };
                    // The caller's node shows a removal once it has the tombstones. It notices by itself that this node has stopped.
                    let answer = KeeperRequest::Answer(id, answer);
                    if let Ok(None) = store.after_removals(scope, began, answer.clone()).await {
                        let _ = store.ask_keeper(answer).await;
                    }
                });
            }
        }
    }

    /// Lets a draining node answer the calls that are on their way. Their outcome would otherwise be unknown.
    /// Then waits until the next keeper knows which items are gone.
    pub(crate) async fn finish_calls(&self) {
        if self.0.has_called.load(Ordering::Relaxed) {
            self.sleep(LAST_CALLS_TIME).await;
        }
        self.hand_over().await;
    }

    /// Waits until the nodes that could take over from this one have the writes that they need for it.
    pub(crate) async fn hand_over(&self) {
        // An error means that the node has stopped already.
        let _ = self.ask_until_due(KeeperRequest::HandOver).await;
    }

    async fn answer<J, T: Serialize, F>(
        &self,
        call: RemoteCall<J>,
        run_jobs: impl FnOnce(J, KeyScope) -> F,
    ) -> Bytes
    where
        F: Future<Output = Result<T, StoreError>>,
    {
        match call {
            RemoteCall::Collection(key, call) => encode_answer(self.call_here(&key, call).await),
            RemoteCall::Mark(keys) => encode_answer(self.marks_here(keys).await),
            RemoteCall::Check(marks) => encode_answer(self.are_unchanged(marks).await),
            RemoteCall::Look(key, known) => encode_answer(self.look_here(&key, known).await),
            RemoteCall::Write(request) => encode_answer(self.write_for_peer(&request).await),
            RemoteCall::HeldJobs(jobs, held) => encode_answer(run_jobs(jobs, held).await),
        }
    }
}

fn encode_answer<T: Serialize>(answer: Result<T, StoreError>) -> Bytes {
    match answer {
        // Only an empty answer overtakes the backlog.
        Err(error) if matches!(error.detour(), Some(Detour::Backlog)) => Bytes::new(),
        answer => codec::encode_call(&answer.map_err(RemoteError::of)),
    }
}

fn decode_answer<T: DeserializeOwned>(answer: &[u8]) -> Result<T, StoreError> {
    decode::<Result<T, RemoteError>>(answer)?.map_err(RemoteError::into_error)
}

fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, StoreError> {
    codec::decode_call(bytes)
        .map_err(|error| StoreError::new(Cause::Internal, format!("a call between nodes failed: {error}")))
}
