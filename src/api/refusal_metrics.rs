//! The metric of the members and seed nodes with which this node has no connection because of a refusal.

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use super::health::Examination;
use super::state::ApiState;
use crate::model::{RefusalReason, RefusedConnection, TroubleKind};

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RefusalLabels {
    cause: &'static str,
    /// The name of a member, or the address of a seed node that is none.
    member: String,
}

/// One series for each refusal that the verdict names. `found` is `None` if the node has not replied.
pub(super) fn refusal_registry(state: &ApiState, found: Option<&Examination>) -> Registry {
    let mut registry = Registry::with_prefix("reknit");
    let (Some(found), Some(peers)) = (found, &state.peers) else { return registry };
    let refusals: Family<RefusalLabels, Gauge> = Family::default();
    // The series of this node itself are always there, so that a query can tell a sound node from a missing metric.
    for reason in RefusalReason::ALL.iter().filter(|reason| reason.is_notable()) {
        let labels = RefusalLabels { cause: reason.code(), member: found.status.me.id.to_string() };
        refusals.get_or_create(&labels).set(0);
    }
    let note = |member: String, refusal: RefusedConnection| {
        refusals.get_or_create(&RefusalLabels { cause: refusal.reason.code(), member }).set(1);
    };
    for trouble in &found.status.troubles {
        if let TroubleKind::Refused(refusal) = trouble.kind {
            note(trouble.member.to_string(), refusal);
        }
    }
    for seed in state.unreachable_seeds(&found.members) {
        if let Some(refusal) = peers.refusal_at(&seed.address) {
            note(seed.address.to_string(), refusal);
        }
    }
    let help = "1 while this node and a member or seed node refuse their connections for this cause";
    registry.register("peer_refused", help, refusals);
    registry
}
