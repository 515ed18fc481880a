//! The cluster level as clients meet it. A new cluster reaches the highest level a moment after its members have met. Requests
//! that need this level wait for that moment, so that a program can start together with its nodes.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::error::StoreError;
use super::first_contact::FIRST_CONTACT_TIME_MAX;
use super::state::Store;
use crate::model::steps::StepAction;
use crate::model::{ClusterLevel, Feature, Key, Member, MemberState, Request};
use crate::storage::format;

/// The highest level that any request about strings needs.
const CLIENT_LEVEL: ClusterLevel = Feature::Cells.level();
/// Maximum time for which a request waits. A seed node that does not answer delays the rise by 15 s.
const WAIT_MAX: Duration = Duration::from_secs(20);
/// Interval between two looks at the members.
const INTERVAL: Duration = Duration::from_millis(20);
/// Time without a look after one that has found a member with a lower limit.
const HELD_PAUSE: Duration = Duration::from_millis(250);
/// Time without a look after a request has waited in vain.
const FAILED_PAUSE: Duration = Duration::from_secs(300);

/// Whether a node is about to reach a level.
enum LevelOutlook {
    Rising,
    /// A member is an earlier release, or has a `max_cluster_level`.
    Held,
    /// A member does not answer, or this node has met none.
    Unknown,
}

impl Store {
    /// The cluster level that this node has stored, up to [`CLIENT_LEVEL`].
    pub(crate) fn level(&self) -> Result<ClusterLevel, StoreError> {
        self.level_up_to(CLIENT_LEVEL)
    }

    fn level_up_to(&self, wanted: ClusterLevel) -> Result<ClusterLevel, StoreError> {
        let events = self.0.notifier.node_events();
        if self.0.level.known_after(events) >= wanted.number() {
            return Ok(wanted);
        }
        let level = self.snapshot(|disk| Ok(format::of(disk)?.level()))?;
        self.0.level.note(events, level.number());
        Ok(level.min(wanted))
    }

    /// Whether this node has not reached the level of a feature yet. An error is left to the request itself.
    pub(crate) fn lacks(&self, feature: Feature) -> bool {
        self.level_up_to(feature.level()).is_ok_and(|level| !level.has(feature))
    }

    pub(crate) fn has_low_level(&self) -> bool {
        self.lacks(Feature::Cells)
    }

    pub(crate) async fn await_level(&self) {
        self.await_feature(Feature::Cells).await;
    }

    /// Waits while this node is about to reach the level of a feature, for at most [`WAIT_MAX`].
    pub(crate) async fn await_feature(&self, feature: Feature) {
        let watch = &self.0.level;
        let age = || self.uptime().since(watch.started);
        let pause =
            |time: Duration| watch.next_look.store((age() + time).as_millis() as u64, Ordering::Relaxed);
        let began = age();
        while self.lacks(feature) && age().as_millis() as u64 >= watch.next_look.load(Ordering::Relaxed) {
            match self.level_outlook(feature.level(), age()).await {
                Ok(LevelOutlook::Rising) if age() - began < WAIT_MAX => self.sleep(INTERVAL).await,
                Ok(LevelOutlook::Rising) => return pause(FAILED_PAUSE),
                Ok(LevelOutlook::Held) => return pause(HELD_PAUSE),
                Ok(LevelOutlook::Unknown) | Err(_) => return,
            }
        }
    }

    /// Whether this node has a low level only because it has not met its cluster, or that is still raising the level. An eviction
    /// would then be a plain delete, and beat the writes that it has not seen.
    pub(super) async fn awaits_cells(&self) -> Result<bool, StoreError> {
        if !self.has_low_level() {
            return Ok(false);
        }
        let outlook = self.level_outlook(CLIENT_LEVEL, Duration::ZERO).await?;
        Ok(matches!(outlook, LevelOutlook::Rising))
    }

    /// Whether a lower level would refuse a write, or carry it out in another way.
    pub(super) fn needs_level(&self, request: &Request) -> bool {
        let needs_cell = |key| !self.policy(key).keeps_concurrent();
        let counts_in_cell = match request {
            Request::Add { key, .. } => needs_cell(key),
            Request::Atomic { steps } => {
                steps.iter().any(|step| matches!(step.action, StepAction::Add(_)) && needs_cell(&step.key))
            }
            _ => false,
        };
        counts_in_cell || request.form().needs == Some(Feature::Cells) || request.keys().any(Key::is_marked)
    }

    async fn level_outlook(&self, wanted: ClusterLevel, age: Duration) -> Result<LevelOutlook, StoreError> {
        let table = self.member_table().await?;
        let members =
            table.iter().map(|view| &view.member).filter(|member| member.state <= MemberState::Down);
        let members: Vec<&Member> = members.collect();
        let latest = wanted.number();
        let is_silent = |member: &&Member| member.state != MemberState::Alive && member.protocol.min < latest;
        Ok(if members.iter().any(|member| member.protocol.max < latest) {
            LevelOutlook::Held
        } else if members.iter().any(is_silent) || members.len() < 2 && age >= FIRST_CONTACT_TIME_MAX {
            LevelOutlook::Unknown
        } else {
            LevelOutlook::Rising
        })
    }
}
