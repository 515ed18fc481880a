//! Chooses the peers from which streams start, and the time.

use super::*;

impl Pulls {
    /// Plans the regular checks of `sync_interval` and `catchup_interval`.
    pub(super) fn plan_checks(&mut self, now: Now, sources: &[NodeId], rng: &mut impl Rng) {
        if self.next_sync.is_some_and(|at| at <= now.mono) {
            self.next_sync = Some(now.mono + self.timing.sync_interval);
            if !sources.is_empty() {
                let peer = sources[rng.random_range(0..sources.len())].clone();
                let pull = self.by_peer.entry(peer).or_insert_with(PullStream::new);
                pull.hole = None;
                pull.look_at.get_or_insert(now.mono);
            }
        }
        if self.next_catchup.is_some_and(|at| at <= now.mono) {
            self.next_catchup = Some(now.mono + self.timing.catchup_interval);
            // A peer without a digest was read when its handshake opened. In a large cluster, its first ping takes minutes.
            let differs =
                |pull: &&mut PullStream| pull.digest.is_some() && !pull.in_step && !pull.is_running();
            for pull in self.by_peer.values_mut().filter(differs) {
                pull.look_at.get_or_insert(now.mono);
            }
        }
    }

    /// Reads the log of a peer when no hub stands for it any more. Its last pushes may have ended at that hub, and its next
    /// digest can take minutes (regression `write_for_a_dead_gateway_of_a_metered_shop`).
    pub(super) fn follow_hubs(&mut self, cx: &Context<impl Storage>, sources: &[NodeId]) {
        for (peer, pull) in &mut self.by_peer {
            if sources.binary_search(peer).is_err() {
                pull.was_behind_hub = pull.was_behind_hub || hub_of(cx, peer).is_some();
            } else if pull.was_behind_hub {
                pull.was_behind_hub = false;
                (pull.digest, pull.hole, pull.look_at) = (None, None, Some(cx.now.mono));
            }
        }
    }

    pub(super) fn start_due(&mut self, cx: &mut Context<impl Storage>, sources: &[NodeId]) {
        let since = self.filling.map_or(0, |filling| filling.since);
        let own = cx.replica.seen_digest();
        let mut room_at = self.room_at();
        let awaited = self.interrupted_sources(cx);
        let (is_limited, silence_max) = (self.bootstrap_streams == BootstrapStreams::One, self.silence_max());
        let mut peers: Vec<(&NodeId, &mut PullStream)> = self.by_peer.iter_mut().collect();
        if is_limited && !peers.is_empty() {
            // New nodes would all ask the same one.
            let first = cx.rng.random_range(0..peers.len());
            peers.rotate_left(first);
        }
        for (peer, pull) in peers {
            if pull.is_running() || pull.due().is_none_or(|at| at > cx.now.mono) {
                continue;
            }
            if !awaited.is_empty() && !awaited.contains(peer) {
                pull.look_at = Some(cx.now.mono + GAP_PATIENCE);
                pull.retry_at = None;
                continue;
            }
            if !sources.contains(peer) {
                // `on_met` plans a new check when the next handshake opens. Nothing does when a peer behind a hub
                // gets its own link, and readiness then waits for its log.
                let is_awaited = !pull.was_level && hub_of(cx, peer).is_some();
                pull.look_at =
                    is_awaited.then(|| cx.now.mono + GAP_PATIENCE + cx.now.mono.since(self.started) / 2);
                // Nor does anything when a bootstrap ends that has preferred another source.
                if !pull.was_level
                    && self.bootstrap_streams != BootstrapStreams::Several
                    && cx.membership.data_peers().contains(peer)
                {
                    pull.look_at.get_or_insert(cx.now.mono + self.timing.catchup_interval);
                }
                pull.retry_at = None;
                continue;
            }
            if pull.question.is_some() {
                // Equal dot sets say nothing about versions outside them.
                (pull.hole, pull.digest) = (None, None);
            }
            let hole = pull.hole.take();
            let is_filled = hole.is_some_and(|origin| !cx.replica.seen().has_hole(origin));
            // A digest may be from before this node's start. An incomplete replica needs the word of the peer, too.
            let needs_answer = !pull.was_level || cx.replica.state().may_lack_keys();
            if (is_filled || pull.digest == Some(own)) && !needs_answer {
                pull.look_at = None;
                pull.retry_at = None;
                continue;
            }
            if room_at.is_none_or(|at| at > cx.now.mono) {
                pull.hole = hole;
                continue;
            }
            // Start no other stream for now, because this one may deliver everything that is missing.
            room_at = None;
            pull.start(cx.now, &mut cx.rng, silence_max);
            pull.ask(cx, peer, self.credit, since, self.is_skimming);
            cx.out.count("pulls", 1);
        }
    }

    /// The peers with which a node that has just started can continue a pass in key order. With any other, it would begin again.
    fn interrupted_sources(&self, cx: &Context<impl Storage>) -> Vec<NodeId> {
        let is_early = cx.now.mono < self.started + self.timing.silence_max;
        let is_unasked = |peer: &&NodeId| self.by_peer.get(*peer).is_none_or(|pull| pull.asked_at.is_none());
        cx.replica.key_marks.unfinished().filter(|peer| is_early && is_unasked(peer)).cloned().collect()
    }

    /// The peers from which streams may start.
    pub(super) fn sources(&self, cx: &Context<impl Storage>, handshakes: &Handshakes) -> Vec<NodeId> {
        let mut sources = cx.membership.data_peers();
        sources.retain(|peer| hub_of(cx, peer).is_none_or(|hub| self.reads_past(hub, peer, cx, handshakes)));
        if self.bootstrap_streams != BootstrapStreams::Several {
            let quorum = cx.membership.quorum();
            let is_complete = |peer: &NodeId| {
                quorum.others().any(|(id, is_counted)| is_counted && id == peer)
                    && self.end_of_log(peer).is_none()
            };
            if sources.iter().any(is_complete) {
                sources.retain(is_complete);
            }
        }
        sources.retain(|peer| handshakes.is_open(peer));
        sources
    }

    /// Whether this node needs the log of a peer behind a hub: for its handoff, or for a copy that the hub cannot end.
    pub(super) fn reads_past(
        &self,
        hub: &NodeId,
        peer: &NodeId,
        cx: &Context<impl Storage>,
        handshakes: &Handshakes,
    ) -> bool {
        let Some(pull) = self.by_peer.get(peer) else { return false };
        let has_news =
            || handshakes.apart(peer, cx.replica.seen()).1 > 0 || pull.digest.is_some() && !pull.in_step;
        // A hub that lacks data will fetch these news itself.
        let is_stuck = |told: Testimony| {
            told.is_damaged || !told.vouches() && (told.state == Completeness::Complete || !has_news())
        };
        let told = self.by_peer.get(hub).and_then(|hub| hub.read);
        // The shops of a new cluster need each other's word, and an empty hub has nothing that would cross a link twice.
        let is_hub_empty = told.is_some_and(|told| told.state == Completeness::Empty);
        let has_waited = self.lacks_since.is_some_and(|at| is_hub_empty || at + HUB_PATIENCE <= cx.now.mono);
        pull.question.is_some() || has_waited && told.is_some_and(is_stuck)
    }
}
