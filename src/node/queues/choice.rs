//! Gives the [ranking](crate::model::ranking) its facts, for Sentinel and for keepers alike.

use crate::model::keeper::{KeeperReply, KeeperRole};
use crate::model::offer::{OfferTable, RedisOffer};
use crate::model::ranking::{Burden, Contender, ranked};
use crate::model::{KeeperStatus, Member, MemberState, Mode, NodeId, Now, Reply, RequestId};
use crate::node::Node;
use crate::protocol::link::{Linking, can_be_dialled};
use crate::protocol::replication::hubs::hub_of;
use crate::protocol::wire::message::OfferNote;
use crate::storage::Storage;

/// On a near link, a replica that lacks at most this many versions has them in a moment.
const BEHIND_MAX: u64 = 16_384;

impl<S: Storage> Node<S> {
    pub(in crate::node) fn on_offer(&mut self, id: RequestId, own: Option<RedisOffer>) {
        self.follow_burden();
        let table = self.queues.offers.renew(&mut self.cx, own, 2 * self.settings.timing.suspect_timeout);
        let table = OfferTable { intake: self.intake(), mode: self.write_mode(), ..table };
        self.cx.out.reply(id, Reply::Offers(Box::new(table)));
    }

    pub(super) fn on_offer_note(&mut self, from: &NodeId, note: OfferNote, burden: Burden) {
        self.follow_burden();
        self.queues.offers.on_note(&mut self.cx, from, note, burden);
    }

    pub(crate) fn refresh_offers(&mut self, now: Now) {
        self.cx.now = now;
        self.follow_burden();
        self.queues.offers.refresh(&mut self.cx);
    }

    pub(in crate::node) fn follow_burden(&mut self) {
        let (me, links, peers) = (self.cx.membership.me(), self.links(), self.cx.membership.counted());
        let relayed = peers.iter().filter(|peer| links.is_far(peer) && !links.was_neighbour(peer)).count();
        // Nodes that found a cluster together are equals, whichever ends its search first.
        let is_copy = self.state().may_lack_keys() && !self.seeks_cluster();
        let burdens = [
            (me.mode != Mode::Normal || is_copy, Burden::Unfit),
            (self.settings.linking == Linking::Metered, Burden::Metered),
            (!can_be_dialled(&me.address), Burden::NoAddress),
            (2 * relayed >= peers.len().max(1), Burden::BehindHub),
            (self.queues.syncs.is_slow(), Burden::SlowDisk),
        ];
        let worst = burdens.into_iter().find(|(applies, _)| *applies);
        self.queues.offers.set_burden(worst.map_or(Burden::None, |(_, burden)| burden));
    }

    /// The reachable members that hold some keys, the keeper first. `None` stands for this node.
    pub(crate) fn holders(&self, holds: impl Fn(&Member) -> bool) -> Vec<Option<NodeId>> {
        self.contenders(holds).iter().map(|it| (it.id != self.id()).then(|| it.id.clone())).collect()
    }

    /// A node with complete `replicas` offers no keeper while bulk data lies between the two. A call would hold its keys for long.
    pub(crate) fn offer_holders(
        &self,
        mut holders: Vec<Option<NodeId>>,
        replicas: &[&Self],
        role: KeeperRole,
    ) -> Reply {
        let is_near =
            |holder: &Option<NodeId>| holder.as_ref().is_none_or(|id| !self.links().is_far_for_keepers(id));
        if role == KeeperRole::Conditions && holders.iter().any(is_near) {
            holders.retain(is_near);
        }
        let mut all = replicas.iter().copied().chain([self]);
        let is_complete = holders.contains(&None) && all.clone().all(|it| !it.state().may_lack_keys());
        if let Some(Some(keeper)) = holders.first().filter(|_| is_complete) {
            let behind_max = if self.links().is_far(keeper) { 0 } else { BEHIND_MAX };
            let is_behind = |it: &Self| {
                let source = hub_of(&it.cx, keeper).unwrap_or(keeper);
                it.replication.pulls().is_busy_with(source)
                    && it.handshakes.apart(source, it.cx.replica.seen()).1 > behind_max
            };
            if self.links().has_bulk(keeper) || all.any(is_behind) {
                holders.clear();
            }
        }
        Reply::Keeper(KeeperReply::Holders(holders))
    }

    /// Whether this node has told its peers that Sentinel clients belong here.
    pub(crate) fn is_named(&self) -> bool {
        let me = self.cx.membership.me();
        self.queues.offers.contender(me, me).term.is_some()
    }

    pub(in crate::node) fn keeper_status(&self) -> Option<KeeperStatus> {
        KeeperStatus::of(&self.contenders(|_| true))
    }

    pub(in crate::node) fn slow_disks(&self) -> Vec<NodeId> {
        let is_slow = |it: &Contender<'_>| {
            it.burden == Burden::SlowDisk || it.id == self.id() && self.queues.syncs.is_slow()
        };
        self.contenders(|_| true).into_iter().filter(is_slow).map(|it| it.id.clone()).collect()
    }

    fn contenders(&self, holds: impl Fn(&Member) -> bool) -> Vec<Contender<'_>> {
        let (membership, me) = (&self.cx.membership, self.cx.membership.me());
        let peers = membership.others().filter(|it| {
            it.state <= MemberState::Suspect
                && it.mode != Mode::Draining
                && membership.takes_data_from(&it.id)
        });
        ranked(
            peers.chain([me]).filter(|it| holds(it)).map(|it| self.queues.offers.contender(me, it)).collect(),
        )
    }
}
