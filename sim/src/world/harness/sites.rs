//! Runs with sites: their links stay as they are, so they have their own bounds and their own end.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use reknit::internals::protocol::link::{LinkFrame, close_frame};

use super::Harness;
use crate::check::links::LinkWork;
use crate::check::promises::APART;
use crate::check::{Finding, Phase, Site};
use crate::links::FrameCopy;
use crate::scenario::sites::SiteLink;
use crate::scenario::{PlacementStep, Step, Timed};
use crate::world::cables::{Cable, ends};

/// The time after a fault or a start in which a member may still count as down, and in which a crash must be noticed.
const UNREST: Duration = Duration::from_secs(90);
/// A metered link is probed this much later.
const METERED_UNREST: Duration = Duration::from_secs(120);
/// Every node takes a link with this round trip for far.
const LONG_ROUND_TRIP: Duration = Duration::from_millis(300);

impl Harness {
    pub(crate) fn has_sites(&self) -> bool {
        self.scenario.sites.are_used()
    }

    /// Sends a frame between sites. A cut in either direction ends a connection. A restored copy answers at the address of a node that is off.
    pub(super) fn carry(&mut self, at: Duration, from: usize, to: usize, frame: Bytes) -> Option<FrameCopy> {
        let address = |node: usize| &self.nodes[node].config.advertise_address;
        let strangers = (0..self.nodes.len())
            .filter(|node| self.nodes[*node].copy.is_some() && address(*node) == address(to));
        let answers = std::iter::once(to).chain(strangers).find(|node| self.is_on(*node)).unwrap_or(to);
        let is_cut = self.links.is_cut(from, to) || self.links.is_cut(to, from) || !self.is_on(answers);
        if !self.is_on(to) {
            self.close_connections(to);
        }
        let is_connected = |(it, cable): (&[usize; 2], &super::super::cables::Cable)| {
            it.contains(&from) && *it != ends(from, to) && cable.is_open()
        };
        let has_connection = self.cables.iter().any(is_connected);
        let cable = self.cables.get_mut(&ends(from, to))?;
        self.links.counts.sent += 1;
        if LinkFrame::of(&frame) == Some(LinkFrame::Close) {
            cable.close();
            return None;
        }
        if let Some(at) = cable.take_hang_up(at, from) {
            return Some(FrameCopy { at, frame: close_frame(), is_damaged: false });
        }
        let arrival = cable.carry(at, from, frame.len(), is_cut, || {
            self.identities.shake_hands(at, &self.nodes, from, answers, has_connection)
        });
        for node in std::mem::take(&mut self.identities.joined) {
            let others =
                self.cables.iter_mut().filter(|(it, _)| it.contains(&node) && **it != ends(from, to));
            others.for_each(|(_, cable)| cable.close());
        }
        let copy = FrameCopy { at: arrival?, frame, is_damaged: false };
        if answers != to {
            let text = format!("connected to {}, a node of another cluster", self.nodes[answers].name);
            self.report(at, Site::Message, Some(from), Finding::new(APART, text));
        }
        for node in [from, to] {
            self.identities.stay_connected(at, node, self.nodes[node].started_at);
        }
        Some(copy)
    }

    pub(super) fn close_connections(&mut self, node: usize) {
        self.cables.iter_mut().filter(|(ends, _)| ends.contains(&node)).for_each(|(_, cable)| cable.close());
    }

    /// The time that the links between sites may need for all data of the run.
    pub(super) fn link_time(&self) -> Duration {
        match self.has_sites() {
            true => LinkWork::of(&self.scenario).time_max(&self.scenario.sites.links),
            false => Duration::ZERO,
        }
    }

    pub(super) fn unrest(&self) -> Duration {
        if self.scenario.sites.metered.is_empty() { UNREST } else { UNREST + METERED_UNREST }
    }

    /// The time for something that takes `fast` on a fast network. Sites that are all close get no more.
    pub(super) fn detection_time(&self, fast: Duration) -> Duration {
        let sites = &self.scenario.sites;
        let is_near =
            |link: &SiteLink| link.is_mutual && link.round_trip.as_millis() < 10 && link.kbit >= 100_000;
        if sites.metered.is_empty() && sites.links.iter().all(is_near) { fast } else { self.unrest() }
    }

    pub(super) fn is_hub(&self, node: usize) -> bool {
        let links = |node: usize| self.cables.keys().filter(|ends| ends.contains(&node)).count();
        let is_dialled = |link: &SiteLink| !link.is_mutual && link.ends[1] == self.nodes[node].name;
        self.scenario.sites.links.iter().any(is_dialled)
            || (0..self.nodes.len())
                .any(|other| self.nodes[other].copy.is_none() && links(other) < links(node))
    }

    /// Whether a node's links are always online.
    pub(super) fn is_steady(&self, node: usize) -> bool {
        let name = &self.nodes[node].name;
        let mut own = self.scenario.sites.links.iter().filter(|link| link.ends[0] == *name);
        own.all(|link| link.online.is_none())
    }

    /// Splits the nodes into groups that are connected by links which are always online.
    pub(super) fn steady_groups(&self) -> Vec<Vec<usize>> {
        let (links, all) = (&self.scenario.sites.links, 0..self.nodes.len());
        if links.iter().all(|link| link.online.is_none()) {
            return vec![all.collect()];
        }
        let mut groups = Vec::from_iter(all.map(|node| vec![node]));
        for link in links.iter().filter(|link| link.online.is_none()) {
            let ends = link.ends.each_ref().map(|name| self.number(name));
            let joined = groups.extract_if(.., |group| ends.iter().any(|end| group.contains(end)));
            let joined = joined.flatten().collect();
            groups.push(joined);
        }
        groups
    }

    /// Whether a node of a steady group dials one outside. Such a link is often offline.
    pub(super) fn dials_out(&self, node: usize, group: &[usize]) -> bool {
        let mut own = self.scenario.sites.links.iter().filter(|link| link.ends[0] == self.nodes[node].name);
        own.any(|link| !group.contains(&self.number(&link.ends[1])))
    }

    /// Whether two sites have reached each other for a while. This also judges the time between the faults.
    pub(super) fn are_in_touch(&self, at: Duration, nodes: [usize; 2]) -> bool {
        self.are_in_touch_despite(at, nodes, |_| false)
    }

    /// Whether a node cannot reach a metered site before that dials. Such a site does not dial while it counts on a relay.
    pub(super) fn awaits_call(&self, node: usize, site: usize) -> bool {
        let name = &self.nodes[site].name;
        let is_closed =
            |cable: &Cable| !cable.is_open() && !cable.link.is_mutual && cable.link.ends[0] == *name;
        self.scenario.sites.metered.contains(name)
            && self.cables.get(&ends(node, site)).is_some_and(is_closed)
    }

    /// Like [`Harness::are_in_touch`], if some steps count as no faults.
    pub(super) fn are_in_touch_despite(
        &self,
        at: Duration,
        nodes: [usize; 2],
        is_harmless: fn(&Step) -> bool,
    ) -> bool {
        let is_load = |step: &Step| step.is_of_client() && !matches!(step, Step::Call { .. });
        let faults = self
            .scenario
            .timeline
            .iter()
            .filter(|timed| timed.at <= at && !is_load(&timed.step) && !is_harmless(&timed.step));
        let starts = self.nodes.iter().map(|node| node.started_at);
        let last = faults
            .map(|timed| timed.at)
            .chain(starts)
            .chain(self.membership.calm_since)
            .max()
            .unwrap_or_default();
        let works = |one: usize, other: usize| {
            let is_up = |node: usize| self.is_on(node) && !self.nodes[node].is_paused;
            let is_cut = self.links.is_cut(one, other) || self.links.is_cut(other, one);
            self.cables.get(&ends(one, other)).is_some_and(|it| it.link.online.is_none())
                && is_up(one)
                && is_up(other)
                && !is_cut
        };
        let [one, other] = nodes;
        last + self.unrest() <= at
            && (works(one, other) || (0..self.nodes.len()).any(|hub| works(one, hub) && works(hub, other)))
    }

    /// Judges the queues of a node, as its status shows them.
    pub(super) fn judge_queues(
        &mut self,
        at: Duration,
        node: usize,
        status: &reknit::internals::model::Status,
    ) {
        let work = std::cell::LazyCell::new(|| LinkWork::of(&self.scenario));
        let found = status.peers.iter().find_map(|peer| {
            let queued = peer.link.as_ref().filter(|link| link.via.is_none() && link.backlog > 0)?.backlog;
            let other = self.nodes.iter().position(|it| it.settings.id == peer.id)?;
            work.judge_queue(&self.cables.get(&ends(node, other))?.link, queued)
        });
        found.into_iter().for_each(|finding| self.report(at, Site::Reply, Some(node), finding));
    }

    pub(super) fn judge_thrift(&mut self, at: Duration) {
        let work = LinkWork::of(&self.scenario);
        let found =
            self.cables.values().find_map(|it| work.judge_bytes(&self.scenario, &it.link, at, it.bytes));
        let found = found.or_else(|| {
            self.lines_between_zones().values().find_map(|links| work.judge_zones(&self.scenario, links, at))
        });
        found.into_iter().for_each(|finding| self.report(at, Site::Phase(Phase::Quiet), None, finding));
    }

    /// The long links that lead from one zone to another, with their bytes. A node without a zone is one of its own, and so is a node
    /// that has changed its labels, or lacks a link to a mate.
    fn lines_between_zones(&self) -> BTreeMap<[&str; 2], Vec<(&SiteLink, u64)>> {
        let is_late_label = |timed: &Timed| {
            !timed.at.is_zero() && matches!(timed.step, Step::Placement(PlacementStep::Labels(..)))
        };
        let are_fixed = !self.scenario.timeline.iter().any(is_late_label);
        let zone = |node: usize| {
            let own = self.nodes[node].settings.zone.as_deref();
            let mut mates = (0..self.nodes.len())
                .filter(|it| *it != node && self.nodes[*it].settings.zone.as_deref() == own);
            let is_linked =
                |mate| self.cables.get(&ends(node, mate)).is_some_and(|it| it.link.online.is_none());
            own.filter(|_| are_fixed && mates.all(is_linked)).unwrap_or(&self.nodes[node].name)
        };
        let mut lines: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (ends, cable) in self.cables.iter().filter(|(_, it)| it.link.round_trip >= LONG_ROUND_TRIP) {
            let mut zones = ends.map(zone);
            zones.sort_unstable();
            if zones[0] != zones[1] {
                lines.entry(zones).or_default().push((&cable.link, cable.bytes));
            }
        }
        lines
    }
}
