//! NAMED: without faults, the Sentinels of a zone name the same node, and one that runs.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::Mode;

use crate::check::promises::NAMED;
use crate::check::{Finding, Phase, Site};
use crate::world::Harness;

impl Harness {
    pub(in crate::world::harness) fn judge_sentinels(&mut self, at: Duration, phase: Phase) {
        let mut nodes = self.judged_nodes();
        if !nodes.iter().all(|node| self.is_steady(*node)) {
            return;
        }
        nodes.retain(|node| self.nodes[*node].config.redis_port.is_some());
        // An absent partition, a full disk or a member of an early release can leave no node ready.
        let must_name = !self.oracle.has_rules()
            && self.scenario.config.disk_size.is_none()
            && nodes
                .iter()
                .map(|node| &self.nodes[*node])
                .any(|it| it.settings.mode == Mode::Normal && !it.is_bootstrapping);
        let mut zones = BTreeMap::new();
        for node in nodes {
            let named =
                self.calls.processes.get(&node).and_then(|process| process.services.redis().named_node());
            let zone = self.nodes[node].config.labels.get("zone").cloned();
            let (first, other) = zones.entry(zone).or_insert((node, named.clone()));
            let text = match &named {
                None if must_name => "names no node to Sentinel clients".to_owned(),
                Some(id) if !self.is_on(self.number(id.as_str())) => {
                    format!("sends Sentinel clients to {id}, which is off")
                }
                _ if named != *other => {
                    format!("sends Sentinel clients to another node than {} does", self.nodes[*first].name)
                }
                _ => continue,
            };
            self.report(at, Site::Phase(phase), Some(node), Finding::new(NAMED, text));
        }
    }
}
