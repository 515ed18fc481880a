//! Handles the requests of clients and operators.

use std::time::Duration;

use bytes::Bytes;

use crate::model::{
    Ack, Condition, DotSet, Entry, Intake, Key, LimitUse, MemberState, Mode, NamedRefusal, Now, PartitionId,
    PeerStatus, RecordQuery, Refusal, Reply, Request, RequestId, Status, Timing, Version,
};
use crate::protocol::anti_entropy::fingerprint::FingerprintKey;
use crate::protocol::changes::StepBounds;
use crate::protocol::conflict::siblings::Saw;
use crate::protocol::conflict::{admission, history, view};
use crate::protocol::membership::Copies;
use crate::protocol::replica::{Change, ClientWrite, WriteLinks};
use crate::protocol::replication::hubs::hub_of;
use crate::protocol::replication::{acks, read_repair};
use crate::storage::rows::Record;
use crate::storage::{Storage, StorageError};

use super::ack_wait::{AckOptions, AckWait, LOCAL, WriteBasis};
use super::procedure::ProcedureRows;
use super::sync::MajorityWrite;
use super::{Level, Node, scan};

/// Maximum number of origins in `seen`. Old origins are normally retired long before `seen` reaches it, but not while
/// a member is down. A process that would need one more origin refuses writes until that member returns or is
/// removed.
pub const ORIGINS_MAX: usize = 1 << 15;

impl<S: Storage> Node<S> {
    pub(super) fn on_request(&mut self, id: RequestId, request: Request) -> Result<(), StorageError> {
        let request = match request {
            Request::Procedure(procedure) => self.plan(self.write_clock(self.cx.now), &procedure)?.0,
            request => Some(request),
        };
        match request.as_ref().and_then(|request| self.refuses_for_rules(request)) {
            Some(refusal) => self.cx.out.reply(id, Reply::Refused(refusal)),
            None => match request {
                Some(request) if self.must_listen_for(&request) => self.hold_while_listening(id, request),
                Some(request) => self.carry_out(id, request)?,
                None => self.cx.out.reply(id, Reply::Done),
            },
        }
        Ok(())
    }

    fn drain(&mut self, id: RequestId) {
        self.cx.membership.update_me(self.cx.now, |me| me.mode = Mode::Draining);
        self.cx.out.event(Level::Info, "draining", "refusing further writes".into());
        self.cx.out.reply(id, Reply::Done);
    }

    fn carry_out(&mut self, id: RequestId, request: Request) -> Result<(), StorageError> {
        match request {
            Request::Put { .. }
            | Request::Patch { .. }
            | Request::Delete { .. }
            | Request::Add { .. }
            | Request::AddDecimal { .. }
            | Request::Expire { .. }
            | Request::Get { .. }
            | Request::Read { .. }
            | Request::Atomic { .. } => self.enter_gate(id, request)?,
            Request::Sync { peer, prefix, dry_run } => self.begin_sync(id, peer, prefix, dry_run),
            Request::Members => self.cx.out.reply(id, Reply::Members(self.cx.membership.view(self.cx.now))),
            Request::Status => {
                let status = self.status()?;
                self.cx.out.reply(id, Reply::Status(Box::new(status)));
            }
            Request::Join { address } => {
                self.cx.membership.join(self.cx.now, address);
                self.cx.out.reply(id, Reply::Done);
            }
            Request::SeedFound { seed, id: node } => {
                self.cx.membership.on_seed_found(seed, node);
                self.cx.out.reply(id, Reply::Done);
            }
            Request::Leave { force } => self.begin_leaving(id, force),
            Request::Stay => self.stay(id),
            Request::Remove { id: member, force } => self.on_remove(id, &member, force),
            Request::Revoke { id: member, until, force } => self.on_revoke(id, &member, until, force),
            Request::Drain => self.drain(id),
            Request::Explain { key } => {
                self.cx.out.reply(id, Reply::Explained(self.cx.replica.decisions(&key)))
            }
            Request::SetMode { mode } => {
                let reply = self.set_mode(mode);
                self.cx.out.reply(id, reply);
            }
            Request::Rekey { secret } => self.on_rekey(id, &secret)?,
            Request::SetCertified { issued } => self.on_certified(id, issued),
            Request::SetRepairs { count } => self.on_repairs(id, count),
            Request::Retime { timing } => {
                self.retime(*timing);
                self.cx.out.reply(id, Reply::Done);
            }
            Request::Import { entries } => self.on_import(id, &entries)?,
            Request::List { query, .. } | Request::ListLive { query, .. } => self.on_list(id, &query)?,
            Request::HistoryPiece { key, after, has_values } => {
                self.cx.out.reply(id, scan::history_piece(&self.cx.store, key, after, has_values)?);
            }
            Request::Changes { after, keys_max, bytes_max, .. } => {
                let bounds = StepBounds { keys_max: keys_max as usize, bytes_max: bytes_max as usize };
                self.on_changes(id, &after, bounds)?;
            }
            Request::Count { .. } => {
                self.cx.out.reply(id, Reply::Count(crate::collections::stored_count(&self.cx.store)?));
            }
            Request::Procedure(_) => self.on_request(id, request)?,
            Request::Broadcast(notices) => self.broadcast(id, notices),
            Request::Listen => self.listen(id),
            Request::Copies { through } => self.await_copies(id, through, 0, Duration::ZERO),
            Request::AwaitCopies { through, wanted, patience } => {
                self.await_copies(id, through, wanted, patience)
            }
            Request::AwaitLastWrite { wanted, patience } => self.await_copies(id, None, wanted, patience),
            Request::Offer(own) => self.on_offer(id, own.map(|own| *own)),
            Request::Keeper(request) => self.on_keeper_request(id, request)?,
            Request::RecentWrites { since } => self.on_recent_writes(id, since),
            Request::CountCopies { writes } => {
                let copies = self.count_copies(writes.iter().map(|(_, write)| *write));
                self.cx.out.reply(id, Reply::Count(copies));
            }
            Request::CountLive { .. } | Request::GetAfter { .. } | Request::AwaitChanges { .. } => {
                let refusal = Refusal::Policy("this request needs placement rules".into());
                self.cx.out.reply(id, Reply::Refused(refusal));
            }
            // The cursors of a node without partitions are short.
            Request::Cursor { .. } => self.cx.out.reply(id, Reply::Cursor(None)),
            Request::KeepCursor { .. } => self.cx.out.reply(id, Reply::CursorKept(None)),
            Request::Partitions { .. } => self.cx.out.reply(id, Reply::Partitions(Vec::new())),
            Request::PlacementProblems => self.cx.out.reply(id, Reply::PlacementProblems(Vec::new())),
        }
        Ok(())
    }

    /// Carries out a request about one key that has passed the gate with this record.
    pub(super) fn on_key_request(
        &mut self,
        id: RequestId,
        request: Request,
        record: &Record,
    ) -> Result<(), StorageError> {
        if let Some(row) = request.row_to_mend() {
            let reply = self.mend_index(row, record)?;
            self.cx.out.reply(id, reply);
            return Ok(());
        }
        if let Request::Get { key } | Request::Read { key, .. } = &request
            && let Some(refusal) = self.collection_sight(key, record)?.refusal(NamedRefusal::WrongType)
        {
            self.cx.out.reply(id, Reply::Refused(refusal));
            return Ok(());
        }
        match request {
            Request::Delete { key, .. } if key.is_head() => {
                let reply = self.delete_head(&key)?;
                self.cx.out.reply(id, reply);
            }
            Request::Read { key, asked, timeout } if self.copies(asked).nodes > 1 => {
                self.begin_read(id, key, asked, timeout)?
            }
            Request::Get { key } | Request::Read { key, .. } => {
                self.cx.out.reply(id, self.read(&key, record))
            }
            Request::Put { key, value, content_type, ttl, condition, ack, timeout } => {
                assert!(value.len() <= Version::VALUE_BYTES_MAX, "the API checks sizes");
                let change = Change::Value { value, content_type, ttl };
                self.on_write(id, key, record, &condition, change, AckOptions { ack, timeout })?;
            }
            Request::Patch { key, offset, value, content_type, condition, ack, timeout } => {
                let end = offset.checked_add(value.len() as u64);
                assert!(
                    end.is_some_and(|end| end <= Version::VALUE_BYTES_MAX as u64),
                    "the API checks sizes"
                );
                let change = Change::Patch { offset, value, content_type };
                self.on_write(id, key, record, &condition, change, AckOptions { ack, timeout })?;
            }
            Request::Delete { key, condition, ack, timeout } => {
                let wanted = AckOptions { ack, timeout };
                self.on_write(id, key, record, &condition, Change::Tombstone, wanted)?;
            }
            Request::Add { key, delta, lifetime, condition } => {
                self.on_write(id, key, record, &condition, Change::Add { delta, lifetime }, LOCAL)?;
            }
            Request::AddDecimal { key, delta, lifetime, condition } => {
                self.on_write(id, key, record, &condition, Change::AddDecimal { delta, lifetime }, LOCAL)?;
            }
            Request::Expire { key, lifetime, condition } => {
                self.on_write(id, key, record, &condition, Change::Expire(lifetime), LOCAL)?;
            }
            _ => unreachable!("other requests are about no single key"),
        }
        Ok(())
    }

    fn on_rekey(&mut self, id: RequestId, secret: &[u8]) -> Result<(), StorageError> {
        let key = FingerprintKey::new(secret).under(&self.settings.policies);
        self.cx.replica.rekey(&self.cx.store, key)?;
        self.cx.out.reply(id, Reply::Done);
        Ok(())
    }

    fn on_list(&mut self, id: RequestId, query: &RecordQuery) -> Result<(), StorageError> {
        let (records, is_complete) = scan::records(&self.cx.store, query)?;
        self.cx.out.reply(id, Reply::Records { records, is_complete, unserved: Vec::new() });
        Ok(())
    }

    fn on_changes(
        &mut self,
        id: RequestId,
        after: &[(PartitionId, Bytes)],
        bounds: StepBounds,
    ) -> Result<(), StorageError> {
        self.save_dots()?;
        let changes =
            after.iter().map(|(partition, after)| scan::changes(&self.cx.store, *partition, after, bounds));
        let changes = changes.collect::<Result<_, _>>()?;
        self.cx.out.reply(id, Reply::Changes(changes));
        Ok(())
    }

    /// Changes the mode on an operator's request. A draining node stays in that mode. A node that refuses writes
    /// only because it copies data takes them from then on.
    fn set_mode(&mut self, mode: Mode) -> Reply {
        let present = self.cx.membership.me().mode;
        let is_operators = matches!(mode, Mode::Normal | Mode::ReadOnly);
        if !is_operators || !present.may_become(mode) {
            return Reply::Refused(Refusal::Mode(present));
        }
        if (present, mode) == (Mode::Syncing, Mode::Normal) && !self.settings.is_partition {
            self.take_writes_early();
        }
        self.settings.mode = mode;
        self.announce_mode();
        if mode != present {
            self.cx.out.event(
                Level::Info,
                "mode-changed",
                format!("from {present:?} to {mode:?}").to_lowercase(),
            );
        }
        Reply::Done
    }

    fn retime(&mut self, timing: Timing) {
        self.cx.membership.set_timing(self.cx.now, timing.clone(), &mut self.cx.rng);
        self.replication.set_timing(self.cx.now, timing.clone());
        self.handshakes.set_timing(timing.clone());
        self.sync.set_timing(self.cx.now, timing.clone());
        self.conflicts.set_timing(&timing);
        self.settings.timing = timing;
        self.plan_scrub();
        self.cx.out.event(Level::Info, "timers-changed", "the new intervals apply from now on".into());
    }

    fn on_write(
        &mut self,
        id: RequestId,
        key: Key,
        current: &Record,
        condition: &Condition,
        change: Change,
        wanted: AckOptions,
    ) -> Result<(), StorageError> {
        let needed = self.copies(wanted.ack);
        if let Some(refusal) = self.refuses_under_majority(&key, &change, false) {
            self.cx.out.reply(id, Reply::Refused(refusal));
            return Ok(());
        }
        if let Some((needed, timeout)) = self.reservation_for(&key, condition, &wanted) {
            let condition = condition.clone();
            let ends_at = self.cx.now.mono + timeout;
            return self.begin_reserved_write(id, MajorityWrite { key, condition, change, needed, ends_at });
        }
        let is_majority =
            wanted.ack != Ack::Local && usize::from(needed.nodes) * 2 > self.cx.membership.count();
        let is_majority_edit = is_majority && self.cx.replica.policy(&key).is_history();
        if is_majority_edit && needed.nodes > 1 {
            let growth = self.growth(&key, current, condition, &change)?;
            if let Some(refusal) = self.refuses(needed).or(self.refuses_growth(growth)) {
                self.cx.out.reply(id, Reply::Refused(refusal));
                return Ok(());
            }
            let ends_at = self.cx.now.mono + wanted.timeout;
            self.begin_majority_write(
                id,
                MajorityWrite { key, condition: condition.clone(), change, needed, ends_at },
            )?;
            return Ok(());
        }
        let basis = if is_majority_edit { WriteBasis::Majority } else { WriteBasis::OwnRow };
        self.store_write(
            id,
            key,
            current,
            condition,
            change,
            AckWait { needed, timeout: wanted.timeout, basis },
        )
    }

    /// Stores a write unless it is refused, and answers its client once it has its copies.
    pub(super) fn store_write(
        &mut self,
        id: RequestId,
        key: Key,
        current: &Record,
        condition: &Condition,
        change: Change,
        AckWait { needed, timeout, basis }: AckWait,
    ) -> Result<(), StorageError> {
        let change = match self.check_write(&key, current, condition, change, needed)? {
            Ok(change) => change,
            Err(refusal) => {
                self.cx.out.reply(id, Reply::Refused(refusal));
                return Ok(());
            }
        };
        let returns_value = change.needs_old_value();
        let links = WriteLinks { is_majority_edit: basis == WriteBasis::Majority, ..WriteLinks::default() };
        let entry = self.write(key, current, condition, change, links)?;
        match basis {
            _ if returns_value => self.cx.out.reply(id, Reply::Value(Some(entry.version.clone()))),
            WriteBasis::TooFewRows => {
                let refusal = Refusal::AckTimeout { id: entry.version.id(), acked: 1, asked: needed.nodes };
                self.cx.out.reply(id, Reply::Refused(refusal));
            }
            WriteBasis::Majority => {
                // A copy of a patch shows nothing without the edits below it.
                let below = history::basis(current.versions(), &entry.version);
                self.confirm(id, &entry, needed, timeout, below);
            }
            WriteBasis::OwnRow => self.confirm(id, &entry, needed, timeout, DotSet::default()),
        }
        self.replication.push(entry);
        Ok(())
    }

    /// Returns the change, unless the state of this node or of the key forbids it.
    pub(super) fn check_write(
        &mut self,
        key: &Key,
        current: &Record,
        condition: &Condition,
        change: Change,
        needed: Copies,
    ) -> Result<Result<Change, Refusal>, StorageError> {
        let growth = self.growth(key, current, condition, &change)?;
        let refusal = self.refuses(needed).or(self.refuses_growth(growth));
        Ok(match refusal.or(self.collection_refuses(key, current, condition, &change)?) {
            Some(refusal) => Err(refusal),
            None => self.admit_write(key, current, condition, change),
        })
    }

    /// Returns the change, unless the key's value or its policy forbids it.
    pub(super) fn admit_write(
        &self,
        key: &Key,
        current: &Record,
        condition: &Condition,
        change: Change,
    ) -> Result<Change, Refusal> {
        let (policy, state) =
            (self.cx.replica.policy(key), self.cx.replica.state_for_write(self.cx.now, current.versions()));
        if admission::copies_into_cell(policy, &change)
            && self.deletes.resync().holds_back(policy, key, state.versions, state.known.collected)
        {
            return Err(Refusal::Mode(Mode::Syncing));
        }
        admission::refuse(policy, state, condition, &change).map_or(Ok(change), Err)
    }

    /// Stores a change that has been admitted.
    pub(super) fn write(
        &mut self,
        key: Key,
        current: &Record,
        condition: &Condition,
        change: Change,
        links: WriteLinks,
    ) -> Result<Entry, StorageError> {
        if matches!(change, Change::Value { .. } | Change::Tombstone) {
            self.clear_collection(&key)?;
        }
        let (saw, policy) = (Saw::of(condition, &change), self.cx.replica.policy(&key));
        if admission::copies_into_cell(policy, &change) {
            self.deletes.on_copied(policy, &key, current.versions());
        }
        let author_joined = self.author_joined();
        let (level, cx) = (self.cluster_level(), &mut self.cx);
        let change = match change {
            Change::Expire(lifetime) => {
                admission::rewrite(policy, cx.replica.state_for_write(cx.now, current.versions()), lifetime)
            }
            _ => None,
        }
        .unwrap_or(change);
        let write = ClientWrite { key, current, change, saw: &saw, author_joined };
        let entry = cx.replica.write_at(level, cx.now, &mut cx.store, &mut cx.rng, write, links)?;
        if let Some((name, text)) = admission::near_limit(policy, current.versions(), &entry.version) {
            cx.out.event(Level::Warn, name, format!("{}: {text}", entry.key));
        }
        Ok(entry)
    }

    /// The reason why this node takes no write, if there is one.
    pub(super) fn refuses(&self, needed: Copies) -> Option<Refusal> {
        if self.intake() == Intake::Nothing {
            return Some(Refusal::DiskFull);
        }
        if let Some(reason) = self.cx.membership.refused() {
            return Some(Refusal::NotMember(reason.to_owned()));
        }
        let mode = self.write_mode();
        if mode != Mode::Normal {
            return Some(Refusal::Mode(mode));
        }
        let members = u16::try_from(self.cx.membership.count()).unwrap_or(u16::MAX);
        let asked = needed.nodes;
        if asked > members && !needed.is_majority {
            return Some(Refusal::AckAboveMembers { asked, members });
        }
        if asked > 1 && !self.replication.acks().has_space() {
            return Some(Refusal::TooManyPending { limit: crate::protocol::replication::acks::PENDING_MAX });
        }
        let origins = self.cx.replica.seen().origin_count();
        if self.cx.replica.origin().is_none() && origins >= ORIGINS_MAX {
            return Some(Refusal::TooManyOrigins { limit: ORIGINS_MAX });
        }
        None
    }

    pub(super) fn copies(&self, ack: Ack) -> Copies {
        let nodes = match ack {
            Ack::Local => 1,
            Ack::Nodes(nodes) => nodes,
            // A node that has not met its cluster cannot know how many members there are. It waits for one of them.
            Ack::Majority if self.is_alone_without_cluster() => 2,
            Ack::Majority => u16::try_from(self.cx.membership.count() / 2 + 1).unwrap_or(u16::MAX),
        };
        Copies { nodes, is_majority: ack == Ack::Majority }
    }

    pub(super) fn read(&self, key: &Key, record: &Record) -> Reply {
        view::reply(self.cx.replica.policy(key), self.cx.replica.key_state(self.cx.now, record.versions()))
    }

    /// The limits whose use grows with the age or the load of a cluster.
    fn limits(&self) -> Vec<LimitUse> {
        let others = self.cx.membership.count() - 1;
        vec![
            LimitUse { name: "members", used: others, max: self.settings.bounds.members },
            LimitUse { name: "origins", used: self.cx.replica.seen().origin_count(), max: ORIGINS_MAX },
            LimitUse {
                name: "waiting_writes",
                used: self.replication.acks().count(),
                max: acks::PENDING_MAX,
            },
            LimitUse { name: "quorum_reads", used: self.sync.reads().count(), max: read_repair::READS_MAX },
        ]
    }

    fn status(&mut self) -> Result<Status, StorageError> {
        self.follow_burden();
        let view = self.cx.membership.view(Now::default());
        let others = view.iter().map(|view| &view.member).filter(|member| member.id != self.settings.id);
        let peers = others.filter(|member| member.state <= MemberState::Down).map(|member| {
            // The hub knows how far the members behind it are.
            let source = hub_of(&self.cx, &member.id).unwrap_or(&member.id);
            let distance = self.distance_to(&self.cx.store, self.cx.now, &member.id)?;
            let (in_session, last) = self.sync.sessions().status(&member.id);
            Ok(PeerStatus {
                id: member.id.clone(),
                stream: self.replication.pulls().status(source).0,
                in_step: distance.in_step,
                seen_hash: self.replication.pulls().digest(&member.id),
                lag: distance.lag,
                lag_age: distance.lag_age,
                behind: distance.behind,
                divergent_ms: millis(distance.divergent),
                in_session,
                link: self.links().status(&member.id).cloned(),
                last_session: last
                    .map(|ended| (millis(self.cx.now.mono.since(ended.at)), ended.report.clone())),
            })
        });
        let peers = peers.collect::<Result<_, StorageError>>()?;
        let troubles = self.troubles()?;
        let seen = self.cx.replica.seen();
        let mut status = Status {
            orphaned_keys: Vec::new(),
            quarantined: Vec::new(),
            me: self.cx.membership.me().clone(),
            unserved: Vec::new(),
            troubles,
            rule_wait: self.rule_wait(),
            is_caught_up: self.is_caught_up(self.cx.now.mono) && !self.is_changing_rules(),
            disk_full: self.intake() != Intake::Everything,
            disk_low: self.space.room() == crate::storage::DiskRoom::Low,
            slow_disks: self.slow_disks(),
            keeper: self.keeper_status(),
            limits: self.limits(),
            refused: self.cx.membership.refused().map(str::to_owned),
            member_count: self.cx.membership.count(),
            alive_count: self.cx.membership.alive_count(),
            origins: seen.origin_count(),
            dots_seen: seen.count(),
            high_water: self.cx.replica.clock().high_water(),
            peers,
            unsent: Vec::new(),
            counters: self.cx.out.counters(),
            seen_hash: self.cx.replica.seen_digest(),
        };
        status.add_unsent(crate::model::PartitionId::UNPLACED, self.unsent());
        scan::add_damaged_keys(&mut status, &self.cx.store)?;
        Ok(status)
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
