//! Whether this node has the `policies` and `placement` of its cluster.
//!
//! Nodes with different settings exchange no data. The node that differs may therefore lack any key, and must not call one absent.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::error::StoreError;
use super::settings_look::{SettingsDifference, SettingsLook};
use super::state::Store;
use crate::model::{Member, MemberState, QuorumState, Refusal, WallTime};
use crate::storage::rows::{self, Identity};

/// Time for which reads rely on the last look at the member table.
const LOOK_AGE_MAX: Duration = Duration::from_millis(100);

/// Time for which a node stays ready during a change of the placement rules. A rolling restart waits for each node to be ready.
const CHANGE_TIME_MAX: Duration = Duration::from_secs(900);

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
        SharedSettings { digest: member.policies, placement: member.partitions().map(|it| it.partitions) }
    }

    fn policies(self) -> u64 {
        self.digest ^ self.placement.unwrap_or(0)
    }

    /// What a node with these settings has in contrast to `other`, such as "other `policies`".
    pub(crate) fn difference(self, other: SharedSettings) -> Option<&'static str> {
        (self.digest != other.digest).then(|| match (self.placement, self.policies() == other.policies()) {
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
struct SettingsClaim {
    counted: usize,
    members: usize,
    oldest: Option<Reverse<WallTime>>,
}

impl SettingsClaim {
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
        let last = self.0.last_look.load();
        let last = last.as_ref().filter(|look| now.since(look.at) < LOOK_AGE_MAX);
        if last.is_some_and(|look| look.found.is_none()) {
            return Ok(());
        }
        match &last.cloned().map_or_else(|| self.look_at_settings(), Ok)?.found {
            Some((difference, _)) => Err(Refusal::NotMember(difference.text.clone()).into()),
            None => Ok(()),
        }
    }

    /// Names the setting in which this node differs from its cluster, if there is one.
    pub(crate) fn differing_settings(&self) -> Result<Option<String>, StoreError> {
        Ok(self.look_at_settings()?.found.as_ref().map(|(difference, _)| difference.text.clone()))
    }

    /// Like [`Store::differing_settings`], but allows some time for a change of the placement rules.
    pub(crate) fn wrong_settings(&self) -> Result<Option<String>, StoreError> {
        let look = self.look_at_settings()?;
        let Some((difference, since)) = &look.found else { return Ok(None) };
        let is_changing = difference.is_change_of_rules && look.at.since(*since) < CHANGE_TIME_MAX;
        Ok((!is_changing).then(|| difference.text.clone()))
    }

    fn look_at_settings(&self) -> Result<Arc<SettingsLook>, StoreError> {
        let (identity, members) = self.snapshot(|disk| Ok((rows::identity(disk)?, rows::members(disk)?)))?;
        let members: Vec<Member> = members.into_iter().map(|row| row.member).collect();
        let placement = self.is_partitioned().then(|| self.0.placement.digest());
        let own = SharedSettings { digest: self.0.policies.digest() ^ placement.unwrap_or(0), placement };
        let difference = identity.and_then(|identity| difference(own, &identity, &members));
        let at = self.0.clock.now().mono;
        let since =
            self.0.last_look.load_full().and_then(|last| last.found.as_ref().map(|(_, since)| *since));
        let look = Arc::new(SettingsLook { at, found: difference.map(|found| (found, since.unwrap_or(at))) });
        self.0.last_look.store(Some(Arc::clone(&look)));
        Ok(look)
    }
}

fn difference(own: SharedSettings, me: &Identity, members: &[Member]) -> Option<SettingsDifference> {
    let others = members.iter().filter(|member| member.state <= MemberState::Down && member.id != me.id);
    let mut claims: BTreeMap<u64, SettingsClaim> = BTreeMap::new();
    claims.entry(own.digest).or_default().add(me.quorum, me.joined);
    let awaits_own = |member: &Member| member.next_rules() == Some(own.digest);
    for member in others.clone() {
        // A member that waits for these rules takes them as soon as it hears of a member of the quorum that has them.
        let follows = awaits_own(member) && matches!(me.quorum, QuorumState::Counted(_));
        claims
            .entry(if follows { own.digest } else { member.policies })
            .or_default()
            .add(member.quorum, member.joined);
    }
    let (digest, _) = claims.into_iter().max_by_key(|(_, claim)| *claim)?;
    let is_awaited = others.clone().any(awaits_own);
    let model = others.filter(|member| member.policies == digest).min_by_key(|member| member.state)?;
    let theirs = SharedSettings::of(model);
    let remedy = remedy(own, model, is_awaited && !matches!(me.quorum, QuorumState::Counted(_)));
    let text = format!(
        "unlike its cluster, this node has {}, so it gets no data and may lack any key; {remedy}",
        own.difference(theirs)?
    );
    let is_change_of_rules = own.policies() == theirs.policies()
        && [me.quorum, model.quorum].iter().all(|quorum| matches!(quorum, QuorumState::Counted(_)))
        && me.boot_count.max(model.boot_count) > 1;
    Some(SettingsDifference { text, is_change_of_rules })
}

/// How a node gets to the settings of its cluster, which `model` has. `is_early` means that the node is new, and that its own
/// settings are those for which the cluster waits.
fn remedy(own: SharedSettings, model: &Member, is_early: bool) -> String {
    let id = &model.id;
    // A disk cannot return to fewer rules or partitions. The digests do not tell whether the cluster has fewer.
    let has_other_partitions =
        own.placement.is_some() && own.placement != SharedSettings::of(model).placement;
    match (is_early, has_other_partitions) {
        (true, true) => format!(
            "the cluster still waits for these rules, so restart the members that `reknit status` at {id} names with them; \
             or start this node with the former rules and an empty `data_dir`, which loses the writes that only it has"
        ),
        (true, false) => {
            "the cluster still waits for these rules, so restart this node with the former ones, and then with these".into()
        }
        (false, true) => format!(
            "restart it with the settings of {id}; if it refuses them because its disk has further rules or partitions, give \
             these to all members, or start it with an empty `data_dir`, which loses the writes that only it has"
        ),
        (false, false) => format!("restart it with the settings of {id}"),
    }
}

#[cfg(test)]
#[path = "agreement_tests.rs"]
mod tests;
