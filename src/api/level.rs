//! The cluster level as operators see it.

use schemars::JsonSchema;
use serde::Serialize;

use crate::model::{ClusterLevel, Member, MemberView, NodeId};

/// The cluster level decides which messages and kinds of data the members use.
#[derive(Clone, PartialEq, Eq, Debug, JsonSchema, Serialize)]
#[schemars(rename = "ClusterLevel")]
pub(super) struct LevelDocument {
    /// The level that this node has stored.
    pub(super) current: u16,
    /// The highest level that this release supports.
    supported: u16,
    /// The level at which `max_cluster_level` holds this node, if it does.
    held_at: Option<u16>,
    /// The members that keep the cluster from the next level. They run an earlier release, are held, are syncing or do not answer.
    #[schemars(with = "Vec<String>")]
    lagging: Vec<NodeId>,
}

impl LevelDocument {
    /// The level as the node with the record `me` sees it.
    pub(super) fn of(me: &Member, members: &[MemberView]) -> LevelDocument {
        let (current, supported) = (me.protocol.min, ClusterLevel::LATEST.number());
        let next = ClusterLevel::new(current + 1);
        let lagging = members.iter().filter(|view| next.is_some_and(|next| next.waits_for(&view.member)));
        LevelDocument {
            current,
            supported,
            held_at: Some(me.protocol.max).filter(|max| *max < supported),
            lagging: lagging.map(|view| view.member.id.clone()).collect(),
        }
    }

    /// The reason why something that needs this level is refused, if it is.
    pub(super) fn refuse(&self, what: &str, needed: ClusterLevel) -> Option<String> {
        let names: Vec<&str> = self.lagging.iter().map(NodeId::as_str).collect();
        let way_out = match names.is_empty() {
            true => "it rises once the members have met".to_owned(),
            false => format!("it waits for {}: see `reknit status`", names.join(", ")),
        };
        let current = self.current;
        (current < needed.number())
            .then(|| format!("{what} needs cluster level {needed}, but the level is {current}; {way_out}"))
    }
}
