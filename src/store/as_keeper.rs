//! Makes this node the keeper for work that needs one.

use std::time::Duration;

use super::error::{Cause, Detour, StoreError};
use super::state::Store;
use crate::driver::PendingReply;
use crate::model::keeper::{ClaimState, KeeperReply, KeeperRequest, KeeperRole};
use crate::model::key_scope::KeyScope;
use crate::model::procedure::Procedure;
use crate::model::{Ack, Key, Reply, Request};

/// The pauses between the looks at a claim, in milliseconds. The caller then asks again, unless its client has gone.
const CLAIM_PAUSES: [u64; 8] = [0, 1, 2, 4, 8, 16, 32, 64];

impl Store {
    /// Repeats an attempt, and claims each key for which it needs the keeper. `None` while this node waits for other replicas.
    pub(crate) async fn as_keeper<T, F>(&self, attempt: impl Fn() -> F) -> Result<Option<T>, StoreError>
    where
        F: Future<Output = Result<T, StoreError>>,
    {
        let mut needed = Vec::new();
        let mut claimed = Vec::new();
        let mut role = KeeperRole::Conditions;
        let mut state = ClaimState::Held;
        let mut declined = None;
        for pause in CLAIM_PAUSES {
            if state == ClaimState::Held {
                let error = match attempt().await {
                    Ok(result) => return Ok(Some(result)),
                    Err(error) => error,
                };
                let Some(Detour::Keeper(key, used, wanted)) = error.detour() else { return Err(error) };
                needed.push(key.clone());
                role = *wanted;
                claimed = match role {
                    KeeperRole::Queues => needed.clone(),
                    KeeperRole::Conditions => used.keys.iter().chain([key]).cloned().collect(),
                };
                declined = Some(error);
            }
            self.sleep(Duration::from_millis(pause)).await;
            state = match self.ask_keeper(KeeperRequest::Claim(claimed.clone(), role)).await? {
                Reply::Keeper(KeeperReply::Claim(state)) => state,
                other => return Err(StoreError::unexpected(&other)),
            };
            if state == ClaimState::Unfit {
                break;
            }
        }
        declined.filter(|_| gives_up(state, &needed)).map_or(Ok(None), Err)
    }

    /// Carries out the conditional write of another node's client. It waits for no hold, or two nodes could wait for each other.
    pub(super) async fn write_for_peer(&self, request: &Request) -> Result<Option<Reply>, StoreError> {
        if !self.goes_to_keeper(request) {
            return Err(StoreError::new(Cause::Argument, "a keeper takes only writes with a condition"));
        }
        self.check_limits(request)?;
        let _permit = self.reserve(1).await;
        self.as_keeper(|| async { self.decided(request, self.send(self.if_keeper(request))?).await }).await
    }

    /// Waits for the reply to [`Store::if_keeper`].
    pub(super) async fn decided(&self, request: &Request, reply: PendingReply) -> Result<Reply, StoreError> {
        match self.finish(reply, request.form().timeout).await? {
            Reply::Done => {
                let scope = KeyScope::of(request.keys().cloned());
                let key = scope.keys.first().expect("a conditional write has a key").clone();
                Err(Detour::Keeper(key, scope, self.role_for(request)).into())
            }
            reply => Ok(reply),
        }
    }

    /// A request that is carried out only if the node is the keeper of its keys then. Otherwise its reply is [`Reply::Done`].
    pub(super) fn if_keeper(&self, request: &Request) -> Request {
        let (keys, role) = (Vec::from_iter(request.keys().cloned()), self.role_for(request));
        let request = request.clone();
        Request::Procedure(Procedure::new(request.size(), move |reader| {
            reader.undecided(&keys, role).is_none().then(|| request.clone())
        }))
    }

    /// A write that waits for a majority gains nothing from a near keeper.
    pub(super) fn role_for(&self, request: &Request) -> KeeperRole {
        let is_for_majority = request.form().ack == Ack::Majority || self.needs_majority(request);
        if is_for_majority { KeeperRole::Queues } else { KeeperRole::Conditions }
    }
}

/// Whether a keeper that has carried out nothing sends its caller to another holder. Otherwise the caller asks it again.
///
/// A claim is unfit if the replica takes no writes, may lack keys, or is still catching up with a rival keeper. `needed` has the key
/// at which each try failed, in order.
fn gives_up(claim: ClaimState, needed: &[Key]) -> bool {
    // A keeper that holds its claim, and fails last at the key where it failed first, lacks rows that another holder may have.
    let has_failed_each_time = needed.len() == CLAIM_PAUSES.len();
    let is_stuck = has_failed_each_time && needed.first() == needed.last();
    claim == ClaimState::Unfit || is_stuck
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_keeper_gives_up_if_it_is_unfit_or_fails_at_one_key_first_and_last() {
        use crate::model::keeper::ClaimState::{Held, Pending, Unfit};
        for (claim, needed, expected) in [
            (Unfit, "a", true),
            (Pending, "a", false),
            (Held, "aaaaaaa", false),
            (Held, "aaaaaaaa", true),
            (Held, "abbbbbba", true),
            (Held, "abcdefgh", false),
        ] {
            let keys = Vec::from_iter(needed.bytes().map(|name| crate::model::Key::new(vec![name]).unwrap()));
            assert_eq!(super::gives_up(claim, &keys), expected, "{claim:?} after {needed}");
        }
    }
}
