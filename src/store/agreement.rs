//! Whether this node has the `policies` and `placement` of its cluster.
//!
//! Nodes with different settings exchange no data. The node that differs may therefore lack any key, and must not call one absent.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwapOption;

use super::error::StoreError;
use super::state::Store;
use crate::model::{Instant, Member, MemberState, QuorumState, Refusal, WallTime};
use crate::storage::rows::{self, Identity};

/// Time for which reads rely on the last look at the member table.
const LOOK_AGE_MAX: Duration = Duration::from_millis(100);

/// The time of the last look at the member table, and the difference that it found.
pub(super) type LastLook = ArcSwapOption<(Instant, Option<String>)>;

/// The settings that all members must share, as their records show them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct SharedSettings {
    /// Digest of the policies and the partitions.
    digest: u64,
    /// Digest of the partitions; `None` without placement rules.
    placement: Option<u64>,
}

impl SharedSettings {
    pub(crate) fn of(member: &Member) -> SharedSettings {
        SharedSettings {
            digest: member.policies,
            placement: member.placement.as_ref().map(|it| it.partitions),
        }
    }

    /// What a node with these settings has in contrast to `other`, such as "other `policies`".
    pub(crate) fn difference(self, other: SharedSettings) -> Option<&'static str> {
        let policies = |settings: SharedSettings| settings.digest ^ settings.placement.unwrap_or(0);
        (self.digest != other.digest).then(|| match (self.placement, policies(self) == policies(other)) {
            _ if self.placement == other.placement => "other `policies`",
            (None, true) => "no `placement` rules",
            (None, false) => "no `placement` rules, and other `policies`",
            (Some(_), true) => "other `placement` rules",
            (Some(_), false) => "other `placement` rules and `policies`",
        })
    }
}

/// The claim of some members that their settings are those of the cluster. The greatest one holds. New nodes with other
/// settings never enter the quorum, so any number of them cannot outvote the nodes with the data.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
struct Claim {
    counted: usize,
    members: usize,
    oldest: Option<Reverse<WallTime>>,
}

impl Claim {
    fn add(&mut self, quorum: QuorumState, joined: WallTime) {
        self.counted += usize::from(matches!(quorum, QuorumState::Counted(_)));
        self.members += 1;
        self.oldest = self.oldest.max(Some(Reverse(joined)));
    }
}

impl Store {
    /// Fails if this node may lack any key, because its settings differ from those of its cluster.
    pub(super) fn check_settings(&self) -> Result<(), StoreError> {
        let now = self.0.clock.now().mono;
        let difference = match &*self.0.last_look.load() {
            Some(look) if now.since(look.0) < LOOK_AGE_MAX => look.1.clone(),
            _ => self.differing_settings()?,
        };
        difference.map_or(Ok(()), |text| Err(Refusal::NotMember(text).into()))
    }

    /// Names the setting in which this node differs from its cluster, if there is one.
    pub(crate) fn differing_settings(&self) -> Result<Option<String>, StoreError> {
        let (identity, members) = self.snapshot(|disk| Ok((rows::identity(disk)?, rows::members(disk)?)))?;
        let members: Vec<Member> = members.into_iter().map(|row| row.member).collect();
        let placement = self.is_partitioned().then(|| self.0.placement.digest());
        let own = SharedSettings { digest: self.0.policies.digest() ^ placement.unwrap_or(0), placement };
        let difference = identity.and_then(|identity| difference(own, &identity, &members));
        self.0.last_look.store(Some(Arc::new((self.0.clock.now().mono, difference.clone()))));
        Ok(difference)
    }
}

fn difference(own: SharedSettings, me: &Identity, members: &[Member]) -> Option<String> {
    let others = members.iter().filter(|member| member.state <= MemberState::Down && member.id != me.id);
    let mut claims: BTreeMap<u64, Claim> = BTreeMap::new();
    claims.entry(own.digest).or_default().add(me.quorum, me.joined);
    others
        .clone()
        .for_each(|member| claims.entry(member.policies).or_default().add(member.quorum, member.joined));
    let (digest, _) = claims.into_iter().max_by_key(|(_, claim)| *claim)?;
    let model = others.filter(|member| member.policies == digest).min_by_key(|member| member.state)?;
    let difference = own.difference(SharedSettings::of(model))?;
    Some(format!(
        "unlike its cluster, this node has {difference}, so it gets no data and may lack any key; restart it with the \
         settings of {}",
        model.id
    ))
}

#[cfg(test)]
#[path = "agreement_tests.rs"]
mod tests;
