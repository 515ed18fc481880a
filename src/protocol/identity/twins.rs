//! Tells two running nodes with the same id and the same address apart. Sites that only dial out have no address of their own.
//!
//! A new process takes over the connection of its id, because it is mostly a restart. If the process that it has replaced connects
//! again, both are running. The earlier one then keeps the id for as long as it is connected.

use std::collections::BTreeMap;

use crate::model::NodeId;

/// Maximum number of processes that are remembered for one id.
const PROCESSES_MAX: usize = 8;
/// Maximum number of ids. Beyond it, all are forgotten, and twins take each other's place once more.
const IDS_MAX: usize = 4096;

/// The random numbers of the processes that have connected under each id, in the order of their first connections.
#[derive(Debug, Default)]
pub(crate) struct KnownProcesses(BTreeMap<NodeId, Vec<u128>>);

impl KnownProcesses {
    /// Whether a process may connect. `connected` is the one that has a connection with the same id and address now.
    pub fn admits(&mut self, id: &NodeId, process: u128, connected: Option<u128>) -> bool {
        if self.0.len() >= IDS_MAX && !self.0.contains_key(id) {
            self.0.clear();
        }
        let known = self.0.entry(id.clone()).or_default();
        let place_of = |process: u128| known.iter().position(|it| *it == process);
        let Some(place) = place_of(process) else {
            known.push(process);
            known.drain(..known.len().saturating_sub(PROCESSES_MAX));
            return true;
        };
        connected.and_then(place_of).is_none_or(|holder| place <= holder)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_takes_over_at_once_and_a_twin_only_while_the_first_node_is_away() {
        let id = NodeId::new("raspberrypi").unwrap();
        let [first, twin, restarted] = [30, 20, 10];
        let mut known = KnownProcesses::default();
        assert!(known.admits(&id, first, None));
        assert!(known.admits(&id, twin, Some(first)), "it looks like a restart");
        assert!(known.admits(&id, first, Some(twin)));

        assert!(!known.admits(&id, twin, Some(first)));
        assert!(known.admits(&id, first, Some(first)), "a new connection of the same process");
        assert!(known.admits(&id, twin, None));
        assert!(known.admits(&id, restarted, Some(first)));
    }
}
