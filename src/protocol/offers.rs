//! Exchanges [offers](crate::model::offer) with all reachable members. Only the latest offer of a member counts.
//!
//! There is no timer. A node with a Redis port renews its offer several times a second, and repeats unconfirmed notes then.
//!
//! The failure detector slows down on the small side of a partition, because the fault may be its own. So a node also asks the
//! member that it names every second, and all others if that one is late. Without a majority, it gives up the silent ones.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::model::offer::{OfferTable, PeerOffer, RedisOffer};
use crate::model::ranking::{Burden, Contender};
use crate::model::{Instant, Intake, Member, Mode, NodeId};
use crate::protocol::context::Context;
use crate::protocol::questions::Asking;
use crate::protocol::wire::message::{Message, OfferNote};

/// Time after which a member is asked again, and any note replaces its last one. A restored disk repeats boot counts.
const NOTE_AGE_MAX: Duration = Duration::from_secs(30);
/// Time after which a watched member is asked again.
const WATCH_INTERVAL: Duration = Duration::from_secs(1);
/// A far member is asked again after this many pings.
const FAR_PINGS: u32 = 8;
/// Number of unanswered notes from which a member is late. Time alone would also count a pause of this process.
const LATE_NOTES: u32 = 5;

/// This node's offer, and at most one of each member.
#[derive(Debug, Default)]
pub(crate) struct OfferExchange {
    own: Option<RedisOffer>,
    burden: Burden,
    number: u64,
    renewed_at: Option<Instant>,
    /// The latest note of each peer, with its last confirmation, the time of its arrival, and its burden.
    heard: BTreeMap<NodeId, (OfferNote, Instant, Burden)>,
    /// The notes that a peer has not answered, and the time of the first.
    unanswered: BTreeMap<NodeId, (Asking, Instant)>,
}

impl OfferExchange {
    /// Sets this node's offer, and sends it to the members that may lack it. A late member is silent after `patience`.
    pub fn renew<S>(
        &mut self,
        cx: &mut Context<S>,
        own: Option<RedisOffer>,
        patience: Duration,
    ) -> OfferTable {
        self.number += u64::from(self.own != own);
        (self.own, self.renewed_at) = (own, Some(cx.now.mono));
        let (me, mut reachable) = (cx.membership.me().clone(), cx.membership.data_peers());
        self.unanswered.retain(|id, _| reachable.contains(id));
        self.heard.retain(|id, (note, ..)| cx.membership.boot_count(id) <= Some(note.boot_count));
        self.ask(cx, &reachable);
        let answers = |id: &NodeId| {
            self.unanswered.get(id).is_none_or(|(notes, at)| {
                notes.unanswered() < LATE_NOTES || cx.now.mono.since(*at) < patience
            })
        };
        if 2 * (1 + reachable.iter().filter(|id| answers(id)).count()) <= cx.membership.count() {
            reachable.retain(answers);
        }
        self.heard.retain(|id, _| reachable.contains(id));
        let mode = |id: &NodeId| cx.membership.member(id).map(|member| member.mode);
        let has_peer_with_room = self.heard.iter().any(|(id, (note, ..))| {
            mode(id) == Some(Mode::Normal)
                && note.offer.as_ref().is_some_and(|it| it.is_ready && it.has_address())
        });
        let known = |id: NodeId| {
            // A node that stops announces its mode, but renews its offer no more. A full one shows as read-only.
            let takes_writes = matches!(mode(&id), Some(Mode::Normal | Mode::ReadOnly));
            let offer = match self.heard.get(&id).map(|(note, ..)| note.offer.clone()) {
                Some(Some(offer)) => {
                    PeerOffer::Made(RedisOffer { is_ready: offer.is_ready && takes_writes, ..offer })
                }
                Some(None) => PeerOffer::NoPort,
                None if reachable.contains(&id) => PeerOffer::Unheard,
                None => PeerOffer::Away,
            };
            (id, offer)
        };
        let peers = cx.membership.counted().into_iter().map(known).collect();
        let burdens = self
            .heard
            .iter()
            .map(|(id, it)| (id.clone(), it.2))
            .chain([(me.id.clone(), self.burden)])
            .collect();
        OfferTable { intake: Intake::Everything, mode: me.mode, has_peer_with_room, me, peers, burdens }
    }

    pub fn set_burden(&mut self, burden: Burden) {
        self.number += u64::from(std::mem::replace(&mut self.burden, burden) != burden);
    }

    /// A node without a Redis port asks for offers only while it looks for keepers.
    pub fn refresh<S>(&mut self, cx: &mut Context<S>) {
        if self.own.is_none() && self.renewed_at.is_none_or(|at| cx.now.mono.since(at) >= WATCH_INTERVAL) {
            self.renew(cx, None, Duration::MAX);
        }
    }

    /// A member with all that its running process has told.
    pub fn contender<'a>(&'a self, me: &Member, member: &'a Member) -> Contender<'a> {
        let (burden, offer) = match self.heard.get(&member.id) {
            _ if member.id == me.id => (self.burden, self.own.as_ref()),
            Some((note, _, burden)) if note.boot_count >= member.boot_count => (*burden, note.offer.as_ref()),
            _ => (Burden::None, None),
        };
        Contender::new(&member.id, if member.mode == Mode::Normal { burden } else { Burden::Unfit }, offer)
    }

    /// Answers a note, and keeps it unless a later one has overtaken it.
    pub fn on_note<S>(&mut self, cx: &mut Context<S>, from: &NodeId, mut note: OfferNote, burden: Burden) {
        self.unanswered.remove(from);
        if note.confirms.is_none() {
            self.send(cx, from, Some(note.number));
        }
        if let Some((last, at, _)) = self.heard.get(from)
            && cx.now.mono.since(*at) < NOTE_AGE_MAX
        {
            if (note.boot_count, note.number) < (last.boot_count, last.number) {
                return;
            }
            note.confirms = note.confirms.or(last.confirms.filter(|_| note.boot_count == last.boot_count));
        }
        if self.heard.insert(from.clone(), (note, cx.now.mono, burden)).is_none() {
            self.heard.retain(|id, _| cx.membership.takes_data_from(id));
        }
    }

    fn ask<S>(&mut self, cx: &mut Context<S>, reachable: &[NodeId]) {
        let named = self.own.as_ref().and_then(|own| own.names.as_ref());
        let is_any_late = self.unanswered.values().any(|(notes, _)| notes.unanswered() >= LATE_NOTES);
        for id in reachable {
            let is_watched = is_any_late || named.is_none_or(|named| named == id);
            let age_max = if is_watched { WATCH_INTERVAL } else { NOTE_AGE_MAX };
            // The link layer watches a far member, and delivers each note.
            let age_max = cx.out.links.ping_interval(id).map_or(age_max, |interval| interval * FAR_PINGS);
            let is_current = |(note, at, _): &(OfferNote, Instant, Burden)| {
                note.confirms == Some(self.number) && cx.now.mono.since(*at) < age_max
            };
            if self.unanswered.contains_key(id) || !self.heard.get(id).is_some_and(is_current) {
                let (notes, _) =
                    self.unanswered.entry(id.clone()).or_insert((Asking::default(), cx.now.mono));
                if notes.attempt(cx.now.mono, &cx.out.links, id, Duration::ZERO) {
                    self.send(cx, id, None);
                }
            }
        }
    }

    fn send<S>(&self, cx: &mut Context<S>, to: &NodeId, confirms: Option<u64>) {
        let boot_count = cx.membership.me().boot_count;
        let note = OfferNote { boot_count, number: self.number, offer: self.own.clone(), confirms };
        cx.out.send(to, Message::RankedOffer(Box::new(note), self.burden));
    }
}
