//! Everything that has happened to each key at each node, with whole versions. Questions about a run read it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::internals::explain::{FactsOfKey, KnownCast, RowFacts, TrueWrite, write_id};
use reknit::internals::model::{
    Decision, Dot, Entry, Key, Origin, PartitionId, Placement, Policy, Stamp, Version, WallTime,
};
use xxhash_rust::xxh3::xxh3_64;

use crate::check::Dump;
use crate::check::version_names::seconds;
use crate::clocks::START_MILLIS;

/// Maximum number of changes and arrivals. A question about a later moment is refused.
const ENTRIES_MAX: usize = 2_000_000;

/// The changes of rows and the arrivals of versions in one run.
#[derive(Clone, Debug)]
pub(crate) struct KeyLog {
    names: Vec<String>,
    versions: Vec<Version>,
    numbers: BTreeMap<(Stamp, Dot, u64), usize>,
    /// By key and node.
    rows: BTreeMap<Key, BTreeMap<usize, RowLog>>,
    /// By node, the keys that it has now.
    keys: Vec<BTreeSet<Key>>,
    polls: BTreeMap<Key, Vec<Decision>>,
    /// By node, the changes of its placement rules and of the partitions that it holds.
    partitions: Vec<Vec<(Duration, Placement, BTreeSet<PartitionId>)>>,
    /// By node, the lead of its clock now, in milliseconds.
    leads: Vec<i64>,
    /// By node, the times at which it has stored a timestamp that was ahead of its clock, with that version.
    pulls: Vec<Vec<(Duration, usize)>>,
    pub drift_max: Duration,
    /// Whether the nodes are real processes, which are only looked at from time to time.
    is_sampled: bool,
    pub cast: KnownCast,
    entries: usize,
    /// The time at which the log was full.
    pub ends_at: Option<Duration>,
    /// The rows that have changed or met a version since somebody last took them.
    pub touched: BTreeSet<(Key, usize)>,
}

/// One row at one node. Versions are numbers in [`KeyLog::versions`].
#[derive(Clone, Debug, Default)]
pub(crate) struct RowLog {
    pub changes: Vec<(Duration, Vec<usize>)>,
    pub arrivals: Vec<VersionArrival>,
}

/// The first time that a message has brought a version which its receiver did not hold.
#[derive(Clone, Debug)]
pub(crate) struct VersionArrival {
    pub at: Duration,
    pub from: usize,
    pub kind: &'static str,
    pub version: usize,
}

impl Default for KeyLog {
    fn default() -> KeyLog {
        KeyLog::new(&[])
    }
}

impl KeyLog {
    pub fn new(names: &[String]) -> KeyLog {
        let mut cast = KnownCast::new(|millis| match millis.checked_sub(START_MILLIS) {
            Some(since) => seconds(since),
            None => format!("-{}", seconds(START_MILLIS - millis)),
        });
        (cast.names, cast.knows_past_values) = (names.iter().cloned().collect(), true);
        let (versions, numbers, rows, polls, touched) = Default::default();
        let count = names.len();
        let (keys, partitions, leads) =
            (vec![BTreeSet::new(); count], vec![Vec::new(); count], vec![0; count]);
        KeyLog {
            names: names.to_vec(),
            versions,
            numbers,
            rows,
            keys,
            polls,
            partitions,
            leads,
            pulls: vec![Vec::new(); count],
            drift_max: Duration::ZERO,
            is_sampled: false,
            cast,
            entries: 0,
            ends_at: None,
            touched,
        }
    }

    pub fn introduced(&mut self, node: usize, joined: WallTime, origin: Option<Origin>) {
        self.is_sampled = true;
        self.cast.add_member(&self.names[node], joined, origin);
    }

    /// The first node that has or sends a version has written it, unless the nodes are only sampled.
    fn number(&mut self, at: Duration, node: usize, version: &Version) -> usize {
        let next = self.versions.len();
        let number =
            *self.numbers.entry((version.stamp, version.dot, xxh3_64(&version.value))).or_insert(next);
        if number == next {
            self.versions.push(version.clone());
            let author =
                self.names.iter().position(|name| self.is_sampled && *name == self.cast.author(version));
            let (at, node) = author.map_or((at, node), |author| {
                let millis = version.stamp.millis.saturating_add_signed(-self.leads[author]);
                let by_stamp = Duration::from_millis(millis.saturating_sub(START_MILLIS));
                // The removal of an element keeps the timestamp of the write.
                (if version.tombstone { at } else { at.min(by_stamp) }, author)
            });
            let author =
                self.cast.origins.entry(version.dot.origin).or_insert_with(|| self.names[node].clone());
            if version.votes == 0 {
                self.cast.joined.entry(version.author_joined).or_default().insert(author.clone());
            }
            self.written(at, node, write_id(version));
        }
        number
    }

    /// A client has asked for a write at this time, or it has just become durable.
    pub fn written(&mut self, at: Duration, node: usize, dot: Dot) {
        let millis = START_MILLIS + at.as_millis() as u64;
        let write =
            self.cast.writes.entry(dot).or_insert(TrueWrite { millis, clock_error: self.leads[node] });
        write.millis = write.millis.min(millis);
    }

    pub fn set_lead(&mut self, node: usize, millis: i64) {
        self.leads[node] = millis;
    }

    fn has_room(&mut self, at: Duration) -> bool {
        self.entries += 1;
        self.ends_at = self.ends_at.or((self.entries > ENTRIES_MAX).then_some(at));
        self.ends_at.is_none()
    }

    pub fn stored(&mut self, at: Duration, node: usize, key: &Key, versions: &[Version]) {
        let last = self.row(key, node).and_then(|row| row.changes.last()).map_or(&[][..], |(_, held)| held);
        if last.iter().map(|number| &self.versions[*number]).eq(versions) || !self.has_room(at) {
            return;
        }
        let numbers = Vec::from_iter(versions.iter().map(|version| self.number(at, node, version)));
        let wall = wall_millis(at, self.leads[node]);
        for number in &numbers {
            let time = self.pull(node, at, wall).map_or(wall, |version| version.stamp.millis);
            if (time + 1..=wall + self.drift_max.as_millis() as u64)
                .contains(&self.versions[*number].stamp.millis)
            {
                self.pulls[node].push((at, *number));
            }
        }
        self.rows.entry(key.clone()).or_default().entry(node).or_default().changes.push((at, numbers));
        match versions.is_empty() {
            true => self.keys[node].remove(key),
            false => self.keys[node].insert(key.clone()),
        };
        self.touched.insert((key.clone(), node));
    }

    /// All records of a node, as after a crash or a change of its disk.
    pub fn dumped(&mut self, at: Duration, node: usize, records: &Dump) {
        for key in Vec::from_iter(self.keys[node].iter().filter(|key| !records.contains_key(key)).cloned()) {
            self.stored(at, node, &key, &[]);
        }
        records.iter().for_each(|(key, versions)| self.stored(at, node, key, versions));
    }

    pub fn arrived(
        &mut self,
        at: Duration,
        node: usize,
        from: usize,
        kind: &'static str,
        Entry { key, version }: &Entry,
    ) {
        let version = self.number(at, from, version);
        let held = self.row(key, node).and_then(|row| row.changes.last());
        if !held.is_some_and(|(_, held)| held.contains(&version)) && self.has_room(at) {
            let row = self.rows.entry(key.clone()).or_default().entry(node).or_default();
            row.arrivals.push(VersionArrival { at, from, kind, version });
            self.touched.insert((key.clone(), node));
        }
    }

    pub fn counted(&mut self, key: &Key, poll: &Decision) {
        let polls = self.polls.entry(key.clone()).or_default();
        if !polls.contains(poll) {
            polls.insert(0, poll.clone());
        }
    }

    pub fn holds_partitions(
        &mut self,
        at: Duration,
        node: usize,
        rules: &Placement,
        held: &BTreeSet<PartitionId>,
    ) {
        if self.partitions[node].last().is_none_or(|(_, old_rules, old)| (old_rules, old) != (rules, held)) {
            self.partitions[node].push((at, rules.clone(), held.clone()));
        }
    }

    /// Whether a node has a replica of the partition of a key.
    pub fn is_holder(&self, key: &Key, node: usize, at: Duration) -> bool {
        self.partitions[node].iter().rfind(|(since, ..)| *since <= at).is_none_or(|(_, rules, held)| {
            let partition = rules.partition_of(key.as_bytes());
            partition == PartitionId::UNPLACED || held.contains(&partition)
        })
    }

    pub fn version(&self, number: usize) -> &Version {
        &self.versions[number]
    }

    pub fn row(&self, key: &Key, node: usize) -> Option<&RowLog> {
        self.rows.get(key)?.get(&node)
    }

    /// The row of a key and those of its collection, each by node.
    pub fn family<'a>(
        &'a self,
        key: &'a Key,
    ) -> impl Iterator<Item = (&'a Key, &'a BTreeMap<usize, RowLog>)> {
        self.rows
            .range(key.clone()..)
            .take_while(move |(row, _)| *row == key || row.owner().as_ref() == Some(key))
    }

    /// All keys as clients know them.
    pub fn subjects(&self) -> BTreeSet<Key> {
        self.rows.keys().map(|row| row.owner().unwrap_or_else(|| row.clone())).collect()
    }

    /// The versions of one row that a node holds or has met at a moment.
    pub fn row_facts(&self, key: &Key, node: usize, at: Duration) -> RowFacts {
        let Some(row) = self.row(key, node) else { return RowFacts::default() };
        let changes = &row.changes[..row.changes.partition_point(|(since, _)| *since <= at)];
        let held = changes.last().map_or(&[][..], |(_, held)| held);
        // A version that the node has neither stored nor outdone was refused, as by a full disk.
        let latest =
            changes.iter().flat_map(|(_, held)| held).map(|number| self.version(*number).stamp).max();
        let arrived = row.arrivals.iter().take_while(|it| it.at <= at).map(|it| &it.version);
        let arrived = arrived.filter(|number| Some(self.version(**number).stamp) <= latest);
        let mut met = BTreeSet::from_iter(changes.iter().flat_map(|(_, held)| held).chain(arrived));
        met.retain(|number| !held.contains(number));
        // Only a node that has the result knows the outcome of a poll.
        let is_settled = |poll: &&Decision| {
            held.iter().any(|number| self.versions[*number].votes >= poll.winner.votes.max(1))
        };
        RowFacts {
            held: held.iter().map(|number| self.versions[*number].clone()).collect(),
            met: met.into_iter().map(|number| self.versions[*number].clone()).collect(),
            polls: self.polls.get(key).into_iter().flatten().filter(is_settled).cloned().collect(),
        }
    }

    /// The same for a whole key. `lead` is that of the node's clock.
    pub fn facts(&self, key: &Key, policy: Policy, node: usize, at: Duration, lead: i64) -> FactsOfKey {
        let rows = self.family(key).map(|(row, _)| (row.clone(), self.row_facts(row, node, at))).collect();
        let wall = wall_millis(at, lead);
        let millis = self.pull(node, at, wall).map_or(wall, |version| version.stamp.millis);
        FactsOfKey { key: key.clone(), policy, millis, rows }
    }

    /// The version whose timestamp is the time of a node, because it is ahead of the `wall` clock by less than `max_clock_drift`.
    pub fn pull(&self, node: usize, at: Duration, wall: u64) -> Option<&Version> {
        let pulls = &self.pulls[node][..self.pulls[node].partition_point(|(since, _)| *since <= at)];
        let is_near =
            |it: &&Version| (wall + 1..=wall + self.drift_max.as_millis() as u64).contains(&it.stamp.millis);
        pulls.last().map(|(_, number)| self.version(*number)).filter(is_near)
    }
}

pub(super) fn wall_millis(at: Duration, lead: i64) -> u64 {
    (START_MILLIS + at.as_millis() as u64).saturating_add_signed(lead)
}
