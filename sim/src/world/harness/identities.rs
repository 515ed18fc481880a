//! The cluster to which each node belongs, in runs with connections. The product's own rules decide each handshake. Checks TOGETHER.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::internals::node::Event;
use reknit::internals::protocol::identity::{Belonging, Caller, Comparison, OwnPlace, SETTLE_TIME};
use reknit::internals::storage::Read;

use super::Harness;
use super::nodes::SimNode;
use crate::check::membership::{StoredMembers, stored_members};
use crate::check::promises::TOGETHER;
use crate::check::{Finding, Phase, Site};
use crate::random;
use crate::world::order::Order;

/// All tables are by node.
#[derive(Debug, Default)]
pub(super) struct Identities {
    on_disk: BTreeMap<usize, Belonging>,
    /// The content of the last snapshot. A backup has none.
    saved: BTreeMap<usize, Option<Belonging>>,
    members: BTreeMap<usize, StoredMembers>,
    /// The nodes whose entry in `members` is up to date.
    current: BTreeSet<usize>,
    /// The next time at which a connected node settles.
    settles_at: BTreeMap<usize, Duration>,
    /// The nodes that have just joined another cluster, and close their other connections.
    pub joined: Vec<usize>,
}

impl Identities {
    /// Lets the files beside the data follow an order for the disk.
    pub fn follow(&mut self, order: &Order) {
        let (node, content) = match *order {
            Order::Backup(node) => return drop(self.saved.insert(node, None)),
            Order::Snapshot(node) => return drop(self.saved.insert(node, self.on_disk.get(&node).cloned())),
            Order::Wipe(node) => (node, None),
            Order::Restore(node) if self.saved.contains_key(&node) => (node, self.saved[&node].clone()),
            Order::Clone { from, to } => (to, self.on_disk.get(&from).cloned()),
            _ => return,
        };
        self.on_disk.remove(&node);
        self.on_disk.extend(content.map(|content| (node, content)));
    }

    pub fn start(&mut self, seed: u64, number: usize, node: &SimNode) {
        let own = OwnPlace::new(&node.settings.id, &node.settings.address, &node.settings.seeds);
        let belonging = match self.on_disk.remove(&number) {
            Some(stored) => stored.restarted(own),
            None => {
                Belonging::found(own, random::bytes(seed, &format!("cluster/{}/{}", node.name, node.starts)))
            }
        };
        self.on_disk.insert(number, belonging);
        self.current.remove(&number);
        self.settles_at.remove(&number);
    }

    /// Whether two running nodes accept a connection that `from` opens.
    pub fn shake_hands(
        &mut self,
        at: Duration,
        nodes: &[SimNode],
        from: usize,
        to: usize,
        has_connection: bool,
    ) -> bool {
        let [address, dialled] = [from, to].map(|node| &nodes[node].config.advertise_address);
        if let (Some(table), Some(own)) = (self.members.get(&from), self.on_disk.get_mut(&from)) {
            own.follow_members(|name| table.others.contains_key(name));
        }
        let known = self.members.get(&from).and_then(|table| table.others.get(&nodes[to].settings.id));
        let own = &self.on_disk[&from];
        let is_stranger = self.knows_nobody(from) && !has_connection
            || self.members.contains_key(&from) && own.is_stranger_to(dialled);
        let shown = if is_stranger { own.shown_by_stranger_to(dialled) } else { own.shown_to(dialled) };
        let expects = own.expected_at(dialled, known);
        let caller = Caller { cluster: &shown, address, expects: expects.as_ref() };
        let answer = self.on_disk[&to].answer(&caller, at - nodes[to].started_at);
        if matches!(answer, Comparison::Different | Comparison::NotJoined) {
            // A record can enter the table without an event.
            self.current.remove(&from);
            return false;
        }
        self.of(to).connected(answer, &shown, &[address]);
        let theirs = self.on_disk[&to].cluster().clone();
        let comparison = shown.compare(&theirs, true);
        self.of(from).connected(comparison, &theirs, &[dialled]);
        self.of(from).dialled(comparison, dialled, &nodes[to].settings.id);
        self.joined.extend(
            [(to, answer), (from, comparison)]
                .into_iter()
                .filter(|(_, it)| *it == Comparison::Join)
                .map(|(node, _)| node),
        );
        true
    }

    /// Whether the stored table of a node had no other member at the last look.
    fn knows_nobody(&self, node: usize) -> bool {
        self.members.get(&node).is_some_and(|table| table.others.is_empty())
    }

    /// A connection of a node carries a frame.
    pub fn stay_connected(&mut self, at: Duration, node: usize, started_at: Duration) {
        let next = started_at + SETTLE_TIME * ((at - started_at).div_duration_f64(SETTLE_TIME) as u32 + 1);
        if self.settles_at.insert(node, next).is_some_and(|due| due <= at) {
            self.of(node).settle();
        }
    }

    fn of(&mut self, node: usize) -> &mut Belonging {
        self.on_disk.get_mut(&node).expect("a running node has an identity")
    }
}

impl Harness {
    /// Whether the world must call [`Harness::members_read`] after the turn of a node.
    pub(crate) fn wants_members(&self, node: usize) -> bool {
        self.has_sites() && !self.identities.current.contains(&node)
    }

    pub(crate) fn members_read(
        &mut self,
        node: usize,
        disk: &dyn Read,
    ) -> Result<(), reknit::internals::storage::StorageError> {
        self.identities.members.insert(node, stored_members(disk)?);
        self.identities.current.insert(node);
        Ok(())
    }

    /// No two simulated nodes have one name. Without connections, a late frame of an earlier process can suggest that, and so
    /// can a disk that has forgotten a move.
    pub(super) fn judge_names(&mut self, at: Duration, node: usize, event: &Event) {
        if event.name.starts_with("member-") {
            self.identities.current.remove(&node);
        }
        let refused = self.member_in(event).unwrap_or(node);
        if event.name == "name-conflict" && self.has_sites() && !self.nodes[refused].was_disk_replaced {
            self.report(
                at,
                Site::Log,
                Some(node),
                Finding::new(TOGETHER, format!("took a member for a duplicate: {}", event.text)),
            );
        }
    }

    pub(super) fn judge_identities(&mut self, at: Duration, phase: Phase) {
        let id = |node: usize| self.identities.on_disk[&node].cluster().id;
        if self.has_sites()
            && let Some(pair) = self.judged_nodes().windows(2).find(|pair| id(pair[0]) != id(pair[1]))
        {
            let text = format!(
                "{} and {} belong to different clusters",
                self.nodes[pair[0]].name, self.nodes[pair[1]].name
            );
            self.report(at, Site::Phase(phase), None, Finding::new(TOGETHER, text));
        }
    }
}
