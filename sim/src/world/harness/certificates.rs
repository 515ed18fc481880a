//! Reloads the certificates of nodes, and checks that these accept their peers again.

use std::time::Duration;

use reknit::internals::protocol::link::Notary;

use super::Harness;
use super::notary::{Introductions, SimCertificates};
use crate::check::promises::TOGETHER;
use crate::check::{Finding, Site};
use crate::scenario::{ProcessStep, Step};

/// Maximum time for which a node refuses all packets of a member, beyond ten of the longest round trips.
const REFUSING_MAX: Duration = Duration::from_secs(10);

impl Harness {
    /// The notary of a process that starts now. Nodes have certificates in the runs that reload them.
    pub(crate) fn notary(&mut self, node: usize) -> Option<Box<dyn Notary>> {
        self.scenario.timeline.iter().find(|timed| is_reload(&timed.step))?;
        self.nodes[node].certificates = SimCertificates::default();
        Some(Box::new(self.nodes[node].certificates.clone()))
    }

    pub(super) fn reload_certificates(&mut self, node: usize) {
        *self.nodes[node].certificates.lock() = Introductions::default();
        self.cables
            .iter_mut()
            .filter(|(ends, _)| ends.contains(&node))
            .for_each(|(_, cable)| cable.hang_up());
    }

    /// A node has refused a packet. Returns whether its seal was the reason.
    pub(crate) fn seal_refused(&mut self, at: Duration, node: usize) -> bool {
        let mut state = self.nodes[node].certificates.lock();
        let Some(sender) = state.refused.take() else { return false };
        // A request for an introduction can be lost, and is only repeated with the next packet.
        let (since, count) = state.refused_since.entry(sender.clone()).or_insert((at, 0));
        *count += 1;
        let time = if *count > 2 { at - *since } else { Duration::ZERO };
        drop(state);
        let round_trip = self.cables.values().map(|cable| cable.link.round_trip).max().unwrap_or_default();
        if time > REFUSING_MAX + round_trip * 10
            && self.are_in_touch_despite(at, [node, self.number(sender.as_str())], is_reload)
        {
            let text = format!("has refused the relayed packets of {sender} for {} s", time.as_secs());
            self.report(at, Site::Message, Some(node), Finding::new(TOGETHER, text));
        }
        true
    }
}

fn is_reload(step: &Step) -> bool {
    matches!(step, Step::Process(_, ProcessStep::Reload))
}
