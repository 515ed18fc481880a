//! Gives up silent neighbours, chooses the path to each node, and tells the neighbours.

use super::*;
use crate::protocol::link::packet::close_frame;
use crate::protocol::link::pipe::CONTROL;
use crate::protocol::link::remote::LANE_BYTES_MAX;
use crate::protocol::link::routes::{self, CHANGES_MAX, RELAYS_MAX, Reach, RouteTable};

/// The time for which the connection of a lost neighbour may recover. A new one then takes its place.
const CLOSE_AFTER: Duration = Duration::from_secs(5);
/// The time without a path after which a forwarded request must not arrive any more. Its client has been told of a failure.
const REQUEST_AGE_MAX: Duration = Duration::from_secs(5);
/// The time without a path after which a node is forgotten, with its pipe.
const ABSENCE_MAX: Duration = Duration::from_secs(24 * 3600);
/// The number of attempts after which a node that never was a neighbour is dialled only with a message.
const EAGER_DIALS: u32 = 5;
/// A turn that is later than this shows that the process was stopped.
const LATE_MAX: Duration = Duration::from_millis(500);

impl Switch {
    /// Drops all that a pipe holds.
    pub(super) fn replace_pipe(&mut self, id: &NodeId) {
        let Some(remote) = self.remotes.get_mut(id) else { return };
        self.pipes += 1;
        (remote.talk, remote.probes, self.has_new_routes) = (Conversation::new(self.pipes), 0, true);
    }

    /// The connection to a node has ended. A far one gets the time to open the next.
    pub(super) fn on_closed(&mut self, now: Instant, id: &NodeId) {
        let Some(remote) = self.remotes.get_mut(id) else { return };
        (remote.close_at, remote.needs_probe) = (None, true);
        let is_measured = remote.talk.pipe.pace.round_trip().is_some();
        if remote.is_neighbour() && !(is_measured && remote.is_far(self.is_metered)) {
            remote.set_path(now, None, self.is_metered);
            self.has_new_routes = true;
            self.dial(now, id);
        }
    }

    pub(super) fn follow_paths(&mut self, now: Instant) {
        let was_stopped = self.wakeup.is_some_and(|at| now.since(at) > LATE_MAX);
        let mut outdated = Vec::new();
        for (id, remote) in &mut self.remotes {
            if was_stopped {
                remote.waits_since = remote.waits_since.and(Some(now));
            }
            if remote.lost_at(self.is_metered, self.stall).is_some_and(|at| at <= now) {
                remote.set_path(now, None, self.is_metered);
                (remote.close_at, self.has_new_routes) = (Some(now + CLOSE_AFTER), true);
            }
            if remote.close_at.take_if(|at| *at <= now).is_some() {
                self.frames.extend(remote.address.clone().map(|address| (address, close_frame())));
            }
            let (talk, is_lost) = (&remote.talk, remote.path.is_none());
            let has_request = talk.request_end > talk.pipe.lanes[DATA].confirmed;
            let is_replaced =
                remote.is_bare && talk.pipe.backlog() > 0 && now.since(remote.heard_at) > REQUEST_AGE_MAX;
            let has_no_room = talk.pipe.lanes[CONTROL].unsent() > 2 * LANE_BYTES_MAX;
            if is_lost && (has_request && now.since(remote.path_at) > REQUEST_AGE_MAX || is_replaced)
                || has_no_room
            {
                outdated.push(id.clone());
            }
        }
        outdated.iter().for_each(|id| self.replace_pipe(id));
        // Messages to a relayed node are rare, so they cannot be what makes this node try the direct way.
        let is_due = |it: &Remote| {
            it.path.is_some()
                && it.dial_at <= now
                && !it.is_neighbour()
                && (it.was_far.is_some() || it.dials < EAGER_DIALS)
        };
        let due: Vec<NodeId> = self
            .remotes
            .iter()
            .filter(|(_, it)| !self.is_metered && it.address.is_some() && is_due(it))
            .map(|(id, _)| id.clone())
            .collect();
        due.iter().for_each(|id| self.dial(now, id));
        self.remotes.retain(|_, it| it.path.is_some() || now.since(it.path_at) < ABSENCE_MAX);
        if std::mem::take(&mut self.has_new_routes) {
            self.choose_paths(now);
            self.tell_routes(now);
        }
    }

    /// Prefers few relays, then one that is not metered, then the present one, then a near one.
    fn choose_paths(&mut self, now: Instant) {
        let mut best = BTreeMap::new();
        for (relay, neighbour) in self.remotes.iter().filter(|(_, it)| it.is_neighbour()) {
            for (id, reach) in neighbour.talk.routes.iter() {
                let is_other = match self.remotes.get(id).and_then(|it| it.path.as_ref()) {
                    Some(Path::Direct) => continue,
                    Some(Path::Via(present, _)) => present != relay,
                    None => true,
                };
                let cost = (reach.relays, neighbour.is_metered, is_other, neighbour.talk.pipe.pace.usual);
                if best.get(id).is_none_or(|(least, _, _)| cost < *least) {
                    best.insert(id.clone(), (cost, relay.clone(), *reach));
                }
            }
        }
        for (id, (_, _, reach)) in &best {
            self.remote(id).into_iter().for_each(|remote| remote.is_metered = reach.is_metered);
        }
        for (id, remote) in self.remotes.iter_mut().filter(|(_, it)| !it.is_neighbour()) {
            let path = best.remove(id).map(|(_, relay, reach)| Path::Via(relay, reach.relays + 1));
            if path != remote.path {
                remote.set_path(now, path, self.is_metered);
            }
        }
    }

    fn tell_routes(&mut self, now: Instant) {
        let reach = |(id, it): (&NodeId, &Remote)| {
            let relays = if let Path::Via(_, relays) = it.path.as_ref()? { *relays } else { 0 };
            (relays < RELAYS_MAX).then(|| (id.clone(), Reach { relays, is_metered: it.is_metered }))
        };
        let own: RouteTable = self.remotes.iter().filter_map(reach).collect();
        for (neighbour, remote) in self.remotes.iter_mut().filter(|(_, it)| it.is_neighbour()) {
            let (talk, mut table) = (&mut remote.talk, own.clone());
            // A detour is of no use to a node with its own link, and may lead through that node.
            table.retain(|id, reach| {
                id != neighbour && (reach.relays == 0 || !routes::has_neighbour(&talk.routes, id))
            });
            for changes in routes::changes(&talk.told, &table).chunks(CHANGES_MAX) {
                talk.pipe.push(now, CONTROL, &LinkFrame::Routes.around(&changes));
            }
            talk.told = table;
        }
    }
}
