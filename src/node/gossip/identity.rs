//! The identity of a node: on its disk, and in its own member record.

use std::ops::Bound::Unbounded;

use crate::model::placement::ZONE;
use crate::model::{Feature, Member, MemberPlacement, MemberState, Now, QuorumState, Stamp};
use crate::node::{Level, Node, Settings};
use crate::protocol::membership::OLD_NAMES_MAX;
use crate::protocol::outbox::Outbox;
use crate::storage::format::Format;
use crate::storage::rows::Identity;
use crate::storage::rows::age::{self, AuthorAge};
use crate::storage::rows::own_place::PlaceRow;
use crate::storage::rows::walk::{RecordNeed, RecordWalk};
use crate::storage::{Batch, Storage, StorageError, format, rows};

/// Increases the stored boot count. It must be durable before the node sends anything.
pub(in crate::node) fn start_run(
    store: &mut impl Storage,
    settings: &Settings,
    format: Format,
    now: Now,
    out: &mut Outbox,
) -> Result<Identity, StorageError> {
    let id = settings.id.clone();
    let mut batch = Batch::default();
    let identity = match rows::identity(store)? {
        None => {
            Identity { high_water: restored_clock(store, settings, now), ..Identity::first(id, now.wall) }
        }
        Some(found) if found.id == id => Identity { boot_count: found.boot_count + 1, ..found },
        Some(found) => {
            // The data directory was copied, or the node was renamed. The versions stay valid, but the node
            // needs an identity of its own.
            let text = format!("the data directory belonged to node {}; node {id} uses it now", found.id);
            out.event(Level::Warn, "data-of-another-node", text);
            let mut names = rows::old_names(store)?;
            names.retain(|name| *name != id && *name != found.id);
            names.push(found.id.clone());
            names.drain(..names.len().saturating_sub(OLD_NAMES_MAX));
            rows::put_old_names(&mut batch, &names);
            if settings.placement != 0 && !settings.is_partition && format.level().has(Feature::KeptPlaces) {
                let place = PlaceRow::PlacedAs.load(store)?.unwrap_or_else(|| found.id.clone());
                PlaceRow::PlacedAs.put(&mut batch, Some(&place).filter(|place| **place != id));
            }
            let before = rows::members(store)?.into_iter().find(|row| row.member.id == id);
            rows::remove_member(&mut batch, &id);
            let (boot_count, joined) =
                before.map_or((0, now.wall), |row| (row.member.boot_count, row.member.joined));
            Identity {
                boot_count: found.boot_count.max(boot_count) + 1,
                joined,
                id,
                quorum: QuorumState::Outside,
                ..found
            }
        }
    };
    if rows::identity(store)?.is_none_or(|found| found.id != identity.id) && identity.joined == now.wall {
        age::put(&mut batch, AuthorAge { first_start: now.wall, after: None, has_left: false });
    }
    if !settings.is_partition && settings.level_max < format.level() {
        let (level, held) = (format.level(), settings.level_max);
        let text = format!(
            "`max_cluster_level` is {held}, but this node has reached level {level}, and a level never falls"
        );
        out.event(Level::Warn, "level-not-held", text);
    }
    if !settings.is_partition {
        format::put(&mut batch, format);
        rows::policies::put(&mut batch, &settings.policies, &identity);
        let next = settings.next_rules.as_ref().map(|next| next.rules.digest());
        if rows::next_rules::load(store)? != next {
            rows::next_rules::put(&mut batch, next);
        }
    }
    rows::put_identity_in(&mut batch, &identity, format);
    store.apply(batch)?;
    Ok(identity)
}

/// A restored backup has versions, but no hybrid clock. The clock begins at the latest one that is ahead of the wall clock,
/// within the allowed drift. Later reads report the rows that this cannot read.
fn restored_clock(store: &impl Storage, settings: &Settings, now: Now) -> Stamp {
    let ahead = now.wall.0..=now.wall.after(settings.clock_drift_max).0;
    let mut latest = Stamp::default();
    for (_, record) in RecordWalk::new(store, (Unbounded, Unbounded), false, RecordNeed::HEADS, 16).flatten()
    {
        let stamps = record.versions().iter().map(|version| version.stamp);
        latest = stamps.filter(|stamp| ahead.contains(&stamp.millis)).fold(latest, Stamp::max);
    }
    latest
}

pub(in crate::node) fn first_record(settings: &Settings, identity: &Identity, format: Format) -> Member {
    Member {
        id: settings.id.clone(),
        address: settings.address.clone(),
        boot_count: identity.boot_count,
        incarnation: 0,
        state: MemberState::Alive,
        joined: identity.joined,
        mode: settings.mode,
        down_ms: 0,
        quorum: identity.quorum,
        origin: None,
        policies: settings.data_digest(),
        protocol: settings.levels(format.level()),
        placement: labels_without_partitions(settings).map(Box::new),
    }
}

/// The labels that peers need of a node without placement rules. A node with rules tells all its labels with its replicas.
fn labels_without_partitions(settings: &Settings) -> Option<MemberPlacement> {
    let mut record = MemberPlacement::default();
    record.labels.extend(settings.zone.clone().map(|zone| (ZONE.to_owned(), zone)));
    record.set_next_rules(settings.announced_rules());
    (settings.placement == 0 && !settings.is_partition && !record.labels.is_empty()).then_some(record)
}

impl<S: Storage> Node<S> {
    pub(in crate::node) fn save_identity(&mut self, batch: &mut Batch) {
        let me = self.cx.membership.me();
        let identity = Identity {
            id: me.id.clone(),
            boot_count: me.boot_count,
            joined: me.joined,
            high_water: self.cx.replica.clock().high_water(),
            quorum: me.quorum,
        };
        // Each handshake advances the clock. Saving only that would use up the reserve of a full disk.
        let can_wait = !self.space.is_enough()
            && batch.is_empty()
            && identity == Identity { high_water: identity.high_water, ..self.gossip.saved.clone() };
        if identity != self.gossip.saved && !can_wait {
            rows::put_identity_in(batch, &identity, self.gossip.format);
            // The stored policies name their run by these two fields, which peers can correct.
            let saved = &self.gossip.saved;
            let is_renamed = identity.boot_count != saved.boot_count || identity.joined != saved.joined;
            if is_renamed && !self.settings.is_partition {
                rows::policies::put(batch, &self.settings.policies, &identity);
            }
            self.gossip.saved = identity;
        }
    }

    /// Tells the other members the origin of this node's writes.
    pub(in crate::node) fn announce_origin(&mut self) {
        let cx = &mut self.cx;
        let origin = cx.replica.origin();
        if cx.membership.me().origin != origin {
            cx.membership.update_me(cx.now, |me| me.origin = origin);
        }
    }
}
