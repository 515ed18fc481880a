//! The number of copies in the answer to a write.

use crate::cluster::Cluster;
use crate::history::{Action, Operation, Outcome};
use crate::names::Rule;
use crate::violation::Violation;

/// An answer counts only nodes that the write can have reached, and whose word can have come back.
pub(crate) fn judge(cluster: &Cluster<'_>, operation: &Operation) -> Option<Violation> {
    let Operation { node, began, ended, action } = operation;
    let Action::Write { key, outcome: Outcome::Stored { copies: copies @ 2.., .. }, .. } = action else {
        return None;
    };
    let can_confirm = |peer: &usize| {
        let arrival = cluster.network.earliest(*node, *began, *peer);
        arrival <= *ended && cluster.network.earliest(*peer, arrival, *node) <= *ended
    };
    let reached = (0..cluster.nodes.len()).filter(can_confirm).count();
    (*copies > reached).then(|| Violation {
        rule: Rule::Durable,
        at: *ended,
        node: *node,
        key: Some(key.clone()),
        text: format!(
            "a write was acknowledged on {copies} nodes, although only {reached} can have confirmed it"
        ),
    })
}
