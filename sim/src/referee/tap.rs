//! Notes the inputs and the writes of a turn, and shows them to the referee once they are durable.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use reknit::internals::model::{
    DotSet, Key, MemberState, Now, PartitionId, Placement, Request, Version, WallTime,
};
use reknit::internals::node::{Input, Output};
use reknit::internals::protocol::Message;
use reknit::internals::protocol::wire::message::StepEnd;
use reknit::internals::storage::partition::{PartitionReader, place, stored_partitions};
use reknit::internals::storage::{Batch, Read, Storage, StorageError, Table, rows};

use super::collections::DiskView;
use super::sightings::Sightings;
use super::state::{Referee, RequestName, SharedReferee};
use super::work::TurnWork;
use crate::check::dump::dump;
use crate::oracle::forwarding::as_asked;

/// A process without a turn for this long was paused.
const TURN_GAP_MAX: Duration = Duration::from_secs(3);

/// The records of removals begin with this.
const REMOVALS: &[u8] = b"/r";

/// Watches one process.
#[derive(Clone)]
pub(crate) struct TurnTap {
    referee: SharedReferee,
    node: usize,
    rules: Placement,
    pub turn_rows: Option<u32>,
    /// Set if somebody may ask about the run.
    pub sightings: Option<Sightings>,
    has_collections: bool,
    notes: Arc<Mutex<Vec<TurnNote>>>,
}

enum TurnNote {
    /// A message has arrived, with the dots that its handshakes name for each replica.
    Heard(Vec<(PartitionId, DotSet)>),
    Asked(RequestName, Request),
    Stored(Key, Vec<Version>),
    /// The records of removals have changed, and cover these rows.
    Hidden(Vec<(Key, Vec<Version>)>),
    /// The node begins to read for a client or a peer. A procedure tells its hybrid time.
    Began(Option<u64>),
    /// An input has ended.
    Ended(DiskView),
}

impl TurnTap {
    pub fn new(referee: SharedReferee, node: usize, rules: Placement) -> TurnTap {
        let has_collections = referee.lock().calls.are_used;
        TurnTap {
            referee,
            node,
            has_collections,
            rules,
            turn_rows: None,
            sightings: None,
            notes: Arc::default(),
        }
    }

    /// The process has opened its disk.
    pub fn opened(&self, disk: &impl Read) -> Result<(), StorageError> {
        self.referee.lock().started(self.node, self.rules.clone(), &dump(disk)?);
        self.referee.lock().hiding(self.node, removed_rows(disk)?, true);
        self.sightings.iter().for_each(Sightings::restarted);
        Ok(())
    }

    pub fn report(&self, finding: crate::check::Finding) {
        self.referee.lock().findings.push((self.node, finding));
    }

    pub fn worked(&self, work: TurnWork) {
        self.referee.lock().work.insert(self.node, work);
    }

    pub fn found_disk_full(&self) {
        self.referee.lock().full_disks.insert(self.node);
    }

    /// Notes an input, and returns it.
    pub fn input(&self, input: Input) -> Input {
        self.sightings.iter().for_each(|sightings| sightings.heard(&input));
        if self.has_collections && reads_rows(&input) {
            self.notes().push(TurnNote::Began(None));
        }
        match input {
            Input::Request { id, request: Request::Procedure(procedure) } => {
                let tap = self.clone();
                let note = move |plan: &Request| {
                    tap.notes().push(TurnNote::Asked(RequestName::Client(id.0), plan.clone()))
                };
                let tap = self.clone();
                let procedure = procedure.timed(move |millis| {
                    tap.notes().extend(tap.has_collections.then_some(TurnNote::Began(Some(millis))))
                });
                return Input::Request { id, request: Request::Procedure(procedure.inspect(note)) };
            }
            Input::Request { id, ref request } => {
                self.notes().push(TurnNote::Asked(RequestName::Client(id.0), request.clone()))
            }
            Input::Message { message: Message::ForwardedRequest(ref sent), .. } => {
                self.notes().push(TurnNote::Asked(RequestName::Forwarded(sent.number), as_asked(sent)));
            }
            Input::Message { ref message, .. } => {
                let mut handshakes = Vec::new();
                add_handshakes(PartitionId::UNPLACED, message, &mut handshakes);
                self.notes().push(TurnNote::Heard(handshakes));
            }
            Input::Tick => {}
        }
        input
    }

    /// An input has ended, for which the node has read so many rows.
    pub fn handled(&self, now: Now, disk: &dyn Read, rows_read: usize) -> Result<(), StorageError> {
        let is_at_work = |note: &TurnNote| matches!(note, TurnNote::Began(_) | TurnNote::Stored(..));
        if self.has_collections
            && self.notes().iter().rev().take_while(|it| !matches!(it, TurnNote::Ended(_))).any(is_at_work)
        {
            let view = DiskView { rows_read, ..DiskView::read(disk, now.wall)? };
            self.notes().push(TurnNote::Ended(view));
        }
        Ok(())
    }

    /// Applies a batch, and notes the rows that it changes.
    pub fn apply(&self, store: &mut (impl Storage + ?Sized), batch: Batch) -> Result<(), StorageError> {
        let keys: Vec<Key> =
            batch.iter().filter_map(|change| self.key_in(change.table, change.key)).collect();
        self.referee.lock().rows_written += batch.iter().count();
        let in_partition = |key: &[u8]| {
            key.get(8..).is_some_and(|row| {
                row.starts_with(&[Table::Versions as u8]) && row[1..].starts_with(REMOVALS)
            })
        };
        let begins_removal = batch.iter().any(|change| match change.table {
            Table::Versions => change.key.starts_with(REMOVALS),
            Table::Partitions => in_partition(change.key),
            _ => false,
        });
        store.apply(batch)?;
        if begins_removal {
            self.notes().push(TurnNote::Hidden(removed_rows(store)?));
        }
        for key in keys {
            let replica = PartitionReader::new(store, self.rules.partition_of(key.as_bytes()));
            let record = match rows::record(&replica, &key)? {
                // The node writes on without noticing damage among the old edits of a history.
                rows::Record::Corrupt => rows::recent(&replica, &key)?,
                record => record,
            };
            let row = record.row().unwrap_or_default().versions;
            self.notes().push(TurnNote::Stored(key, row));
        }
        Ok(())
    }

    /// Whether the policy of a key keeps concurrent versions.
    pub fn keeps_versions(&self, key: &Key) -> bool {
        self.referee.lock().policies.of(key).keeps_concurrent()
    }

    /// The key whose record has this place.
    fn key_in(&self, table: Table, row: &[u8]) -> Option<Key> {
        let key = match table {
            Table::Records => row,
            Table::Partitions => {
                let key = row.get(place(PartitionId::UNPLACED, Table::Records, &[]).len()..)?;
                Some(key).filter(|key| place(self.rules.partition_of(key), Table::Records, key) == row)?
            }
            _ => return None,
        };
        Key::try_from(bytes::Bytes::copy_from_slice(key)).ok()
    }

    /// A turn is durable.
    pub fn flushed(&self, now: Now, disk: &impl Read, outputs: &[Output]) {
        let (notes, mut referee) = (std::mem::take(&mut *self.notes()), self.referee.lock());
        self.turn_began(&mut referee, now, &notes);
        self.sightings.iter().for_each(|sightings| sightings.flushed(outputs));
        referee.losses.count_members(|| count_members(disk));
        let mut changed = Vec::new();
        let mut notes = notes.into_iter();
        while let Some(note) = notes.next() {
            match note {
                TurnNote::Began(millis) => {
                    if let Some(TurnNote::Ended(view)) =
                        notes.as_slice().iter().find(|it| matches!(it, TurnNote::Ended(_)))
                    {
                        let view = DiskView { is_for_request: millis.is_none(), ..view.clone() };
                        referee.work_began(self.node, millis.unwrap_or(view.millis), &view);
                    }
                }
                TurnNote::Ended(_) => referee.work_ended(self.node),
                TurnNote::Hidden(rows) => referee.hiding(self.node, rows, false),
                TurnNote::Heard(handshakes) => {
                    let process = referee.processes.entry(self.node).or_default();
                    for (replica, seen) in &handshakes {
                        process.told.entry(*replica).or_default().union(seen);
                    }
                }
                TurnNote::Asked(name, request) => referee.asked(self.node, now, name, request),
                TurnNote::Stored(key, row) => {
                    self.row_stored(&mut referee, &key, &row);
                    changed.push(key);
                }
            }
        }
        referee.judge_lost_values(self.node);
        referee.judge_evicted_elements(self.node, &changed);
        // A node cannot know of damage before it reads the record. That may have been later in this turn.
        let is_unnoticed = |key: &Key| {
            let replica = PartitionReader::new(disk, self.rules.partition_of(key.as_bytes()));
            changed.contains(key)
                || matches!(replica.get(Table::Records, key.as_bytes()), Ok(Some(_)))
                    && rows::record(&replica, key).is_ok_and(|record| !record.is_sound())
        };
        for output in outputs {
            match output {
                Output::Reply { id, reply } => referee.answered(self.node, RequestName::Client(id.0), reply),
                Output::Send { message, .. } => {
                    self.sent(&mut referee, disk, PartitionId::UNPLACED, message, &is_unnoticed)
                }
                Output::Event(_) | Output::Stop => {}
            }
        }
    }

    fn row_stored(&self, referee: &mut Referee, key: &Key, row: &[Version]) {
        if self.has_collections {
            referee.storing(self.node, key, row);
        }
        referee.judge_mistimed_write(self.node, key, row);
        referee.judge_loss(self.node, key, row);
        referee.judge_past_values(self.node, key, row);
        referee.stored(self.node, key, row);
        self.sightings.iter().for_each(|sightings| sightings.stored(key, row));
    }

    /// Notes the clocks of a turn, and what its inputs tell about the process.
    fn turn_began(&self, referee: &mut Referee, now: Now, notes: &[TurnNote]) {
        let is_first = referee.processes.entry(self.node).or_default().clock.0 == WallTime(0);
        referee.losses.turn_began(self.node, now.wall, is_first);
        let (shown, start) = &mut referee.processes.entry(self.node).or_default().clock;
        *shown = now.wall.max(*shown);
        start.0 = start.0.max(now.wall.0.saturating_sub(now.mono.0.as_millis() as u64));
        // After a step back, a node goes by the time that its clock would have reached.
        let reached = if now.wall < *shown { start.after(now.mono.0) } else { now.wall };
        referee.latest = referee.latest.max(reached);
        let process = referee.processes.entry(self.node).or_default();
        let was_paused = std::mem::replace(&mut process.last_turn, now.mono) + TURN_GAP_MAX < now.mono;
        if was_paused || notes.iter().any(|note| matches!(note, TurnNote::Heard(_))) {
            process.alone_since = now.mono;
        }
        process.open.values_mut().for_each(|open| open.wall = open.wall.min(now.wall));
    }

    fn sent(
        &self,
        referee: &mut Referee,
        disk: &impl Read,
        replica: PartitionId,
        message: &Message,
        is_unnoticed: &dyn Fn(&Key) -> bool,
    ) {
        match message {
            Message::Bundle(all) => {
                all.iter().for_each(|one| self.sent(referee, disk, replica, one, is_unnoticed))
            }
            Message::Partition(inner) => {
                self.sent(referee, disk, inner.partition, &inner.message, is_unnoticed)
            }
            Message::Data(inner) | Message::TestifiedData(inner, _) => {
                self.sent(referee, disk, replica, &inner.data, is_unnoticed)
            }
            Message::StepEnd(StepEnd { seen: Some(seen), .. }) if !seen.is_empty() => {
                let cuts = || rows::dot_set(&PartitionReader::new(disk, replica), Table::Collected);
                referee.vouched(self.node, replica, seen, is_unnoticed, |dot| {
                    cuts().is_ok_and(|it| it.contains(dot))
                });
            }
            // The receiver's reply is judged, and REPLY checks that the client gets it.
            Message::ForwardedRequest(sent) => {
                let asked = as_asked(sent);
                let process = referee.processes.entry(self.node).or_default();
                let (sent, kept): (BTreeMap<_, _>, _) = std::mem::take(&mut process.open)
                    .into_iter()
                    .partition(|(_, open)| open.request == asked);
                process.open = kept;
                process.forwarded.extend(sent);
            }
            Message::ForwardedReply(sent) => {
                referee.answered(self.node, RequestName::Forwarded(sent.number), &sent.reply)
            }
            _ => {}
        }
    }

    fn notes(&self) -> MutexGuard<'_, Vec<TurnNote>> {
        self.notes.lock().expect("no panic with the lock held")
    }
}

/// The rows of all replicas on a disk that are removed, and have no tombstone yet.
fn removed_rows(disk: &(impl Read + ?Sized)) -> Result<Vec<(Key, Vec<Version>)>, StorageError> {
    let mut removed = Vec::new();
    for partition in stored_partitions(disk)?.into_iter().chain([PartitionId::UNPLACED]) {
        removed.extend(reknit::internals::collections::removed_rows(&PartitionReader::new(disk, partition))?);
    }
    Ok(removed)
}

/// The number of members that a disk names, with its own node. `None` if it fails.
fn count_members(disk: &impl Read) -> Option<usize> {
    rows::identity(disk).ok()??;
    Some(1 + rows::members(disk).ok()?.iter().filter(|row| row.member.state <= MemberState::Down).count())
}

/// Adds the dots that the handshakes in a message name.
fn add_handshakes(replica: PartitionId, message: &Message, handshakes: &mut Vec<(PartitionId, DotSet)>) {
    match message {
        Message::Bundle(all) => all.iter().for_each(|one| add_handshakes(replica, one, handshakes)),
        Message::Partition(inner) => add_handshakes(inner.partition, &inner.message, handshakes),
        Message::Data(inner) | Message::TestifiedData(inner, _) => {
            add_handshakes(replica, &inner.data, handshakes);
        }
        Message::Handshake(handshake) | Message::LeveledHandshake(handshake, _) => {
            handshakes.push((replica, handshake.seen.told().clone()));
        }
        _ => {}
    }
}

/// Whether an input asks for rows, other than by a procedure.
fn reads_rows(input: &Input) -> bool {
    match input {
        Input::Request { request, .. } => !matches!(request, Request::Procedure(_) | Request::Keeper(_)),
        Input::Message { message, .. } => asks_for_rows(message),
        Input::Tick => false,
    }
}

fn asks_for_rows(message: &Message) -> bool {
    match message {
        Message::Bundle(all) => all.iter().any(asks_for_rows),
        Message::Partition(inner) => asks_for_rows(&inner.message),
        Message::Data(inner) | Message::TestifiedData(inner, _) => asks_for_rows(&inner.data),
        _ => matches!(
            message,
            Message::ForwardedRequest(_)
                | Message::ReadRequest(_)
                | Message::SparingReadRequest(..)
                | Message::Reserve(..)
        ),
    }
}
