//! Dot sets: version vectors that may have holes. Per origin, a set holds ranges of sequence numbers.
//!
//! For every dot in its set `seen`, a node durably holds that version or one that beats it, or has garbage-collected
//! it. The set is exact: a node never assumes that it has seen a dot because it has seen later ones.
//!
//! Each process start adds an origin. To keep the sets small, old origins are *retired* once all members have seen
//! the same dots of them. One generation number and one digest then replace all of their ranges.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize, Serializer};
use smallvec::SmallVec;
use xxhash_rust::xxh3::xxh3_64;

use super::dot::{Dot, Origin};

/// An exact set of dots. Equal sets are equal values and have equal digests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "EncodedDots")]
pub struct DotSet {
    retired: Retired,
    /// Inclusive ranges in ascending order, with a gap between any two. A list is never empty.
    origins: BTreeMap<Origin, Runs>,
}

/// Most origins have one range, which needs no allocation.
type Runs = SmallVec<(u64, u64), 1>;

type EncodedDots = (Retired, Vec<(Origin, Vec<(u64, u64)>)>);

/// The retired origins of a set. The set contains all dots of these origins that any member ever wrote.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
pub struct Retired {
    /// All generations below this one are retired; 0 if none is.
    pub below: u32,
    /// Sum of the hashes of the retired origins' ranges. It is equal on all nodes that retired the same dots.
    pub digest: u64,
}

/// The decoded ranges are not a canonical [`DotSet`]: out of order, touching, empty, or beyond
/// [`Dot::SEQ_MAX`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a canonical list of runs")]
pub struct BadRuns;

impl DotSet {
    /// Whether `dot` is in the set.
    pub fn contains(&self, dot: Dot) -> bool {
        if self.is_retired(dot.origin) {
            return true;
        }
        let Some(runs) = self.origins.get(&dot.origin) else { return false };
        let after = runs.partition_point(|&(first, _)| first <= dot.seq);
        after > 0 && dot.seq <= runs[after - 1].1
    }

    /// Adds a dot. Returns whether it was new.
    pub fn insert(&mut self, dot: Dot) -> bool {
        if self.contains(dot) {
            return false;
        }
        self.insert_run(dot.origin, dot.seq, dot.seq);
        true
    }

    /// Adds a dot, unless its origin would then have more than `ranges_max` ranges. Returns whether the set contains
    /// the dot afterwards.
    pub fn insert_within(&mut self, dot: Dot, ranges_max: usize) -> bool {
        if self.contains(dot) {
            return true;
        }
        let runs = self.runs(dot.origin);
        let touches = |&(first, last): &(u64, u64)| dot.seq + 1 == first || last + 1 == dot.seq;
        if runs.len() >= ranges_max && !runs.iter().any(touches) {
            return false;
        }
        self.insert(dot)
    }

    /// Adds the numbers `first..=last` of `origin`.
    pub fn insert_run(&mut self, origin: Origin, first: u64, last: u64) {
        assert!(0 < first && first <= last, "runs count from 1 and are not empty");
        if self.is_retired(origin) {
            return;
        }
        let runs = self.origins.entry(origin).or_default();
        // Merge every range that touches first-1 ..= last+1.
        let from = runs.partition_point(|&(_, end)| end.saturating_add(1) < first);
        let to = runs.partition_point(|&(start, _)| start <= last.saturating_add(1));
        if from < to {
            runs[from] = (first.min(runs[from].0), last.max(runs[to - 1].1));
            runs.drain(from + 1..to);
        } else {
            runs.insert(from, (first, last));
        }
    }

    /// Adds every dot of `other`.
    pub fn union(&mut self, other: &DotSet) {
        if self.is_empty() {
            return self.clone_from(other);
        }
        self.adopt(other.retired);
        for (origin, runs) in &other.origins {
            for &(first, last) in runs {
                self.insert_run(*origin, first, last);
            }
        }
    }

    /// The dots of this set that `other` lacks. If `other` lacks any retired dot of this set, the result contains all
    /// retired dots of this set.
    pub fn minus(&self, other: &DotSet) -> DotSet {
        let mut out = DotSet::default();
        if !other.includes_retired(self.retired) {
            out.retired = self.retired;
        }
        for (origin, runs) in self.origins.iter().filter(|(origin, _)| !other.is_retired(**origin)) {
            let left = subtract(runs, other.runs(*origin));
            if !left.is_empty() {
                out.origins.insert(*origin, left);
            }
        }
        out
    }

    /// Whether every dot of `other` is in this set.
    pub fn includes(&self, other: &DotSet) -> bool {
        let is_here = |(origin, runs): (&Origin, &Runs)| {
            self.is_retired(*origin) || subtract(runs, self.runs(*origin)).is_empty()
        };
        self.includes_retired(other.retired) && other.origins.iter().all(is_here)
    }

    /// The dots that are in both sets.
    pub fn intersection(&self, other: &DotSet) -> DotSet {
        if self == other {
            return self.clone();
        }
        let (few, many) = if self.retired <= other.retired { (self, other) } else { (other, self) };
        let mut out = DotSet { retired: few.retired, origins: BTreeMap::new() };
        for (origin, runs) in &few.origins {
            let both = match many.is_retired(*origin) {
                true => runs.clone(),
                false => subtract(runs, &subtract(runs, many.runs(*origin))),
            };
            if !both.is_empty() {
                out.origins.insert(*origin, both);
            }
        }
        out
    }

    /// Removes one dot, unless its origin is retired.
    pub fn remove(&mut self, dot: Dot) {
        let Some(runs) = self.origins.get_mut(&dot.origin) else { return };
        *runs = subtract(runs, &[(dot.seq, dot.seq)]);
        if runs.is_empty() {
            self.origins.remove(&dot.origin);
        }
    }

    /// The retired origins.
    pub fn retired(&self) -> Retired {
        self.retired
    }

    /// The value that [`DotSet::retired`] would have if all origins below this generation were retired. `None` if
    /// this generation is retired already.
    pub fn retired_below(&self, below: u32) -> Option<Retired> {
        let old = self.origins.iter().take_while(|(origin, _)| origin.generation() < below);
        let digest =
            old.fold(self.retired.digest, |sum, (origin, runs)| sum.wrapping_add(hash(*origin, runs)));
        (self.retired.below <= below).then_some(Retired { below, digest })
    }

    /// Whether the set contains all of these retired dots. It does if it has retired them too, or if retiring them
    /// would give the same digest.
    pub fn includes_retired(&self, retired: Retired) -> bool {
        retired <= self.retired || self.retired_below(retired.below) == Some(retired)
    }

    /// Adds these retired dots. Their origins have no ranges of their own any more.
    pub fn adopt(&mut self, retired: Retired) {
        if self.retired < retired {
            self.retired = retired;
            self.origins = self.origins.split_off(&Origin::new(retired.below, 0));
        }
    }

    /// Ends the retirement of all origins from generation `below` on, and restores their ranges from `ranges`. If
    /// `ranges` is incomplete, the digest no longer equals that of other nodes.
    pub fn restore(&mut self, below: u32, ranges: &DotSet) {
        let back: Vec<_> = ranges
            .origins
            .iter()
            .filter(|(origin, _)| origin.generation() >= below && self.is_retired(**origin))
            .collect();
        let digest = back
            .iter()
            .fold(self.retired.digest, |sum, (origin, runs)| sum.wrapping_sub(hash(**origin, runs)));
        self.retired = Retired { below, digest: if below == 0 { 0 } else { digest } };
        self.origins.extend(back.into_iter().map(|(origin, runs)| (*origin, runs.clone())));
    }

    /// The last generation in the set; 0 if there is none.
    pub fn last_generation(&self) -> u32 {
        let last = self.origins.last_key_value().map_or(0, |(origin, _)| origin.generation());
        last.max(self.retired.below.saturating_sub(1))
    }

    fn is_retired(&self, origin: Origin) -> bool {
        origin.generation() < self.retired.below
    }

    /// The subset of all retired dots, and of the dots of those other origins for which `wanted` returns `true`.
    pub fn of_origins(&self, wanted: impl Fn(Origin) -> bool) -> DotSet {
        let origins = self.origins.iter().filter(|(origin, _)| wanted(**origin));
        let origins = origins.map(|(origin, runs)| (*origin, runs.clone())).collect();
        DotSet { retired: self.retired, origins }
    }

    /// The number of ranges in the set.
    pub fn run_count(&self) -> usize {
        self.origins.values().map(Runs::len).sum()
    }

    /// The subset of origins whose last byte is `bucket`, without the retired ones.
    pub fn bucket(&self, bucket: u8) -> DotSet {
        let is_in = |origin: Origin| origin.0.to_be_bytes()[7] == bucket;
        DotSet { retired: Retired::default(), ..self.of_origins(is_in) }
    }

    /// Whether the set is empty.
    pub fn is_empty(&self) -> bool {
        self.origins.is_empty() && self.retired == Retired::default()
    }

    /// The number of dots in the set, without those of retired origins.
    pub fn count(&self) -> u64 {
        self.origins
            .values()
            .flatten()
            .fold(0, |sum: u64, (first, last)| sum.saturating_add(last - first + 1))
    }

    /// The number of origins in the set, without the retired ones.
    pub fn origin_count(&self) -> usize {
        self.origins.len()
    }

    /// The ranges of one origin.
    pub fn runs(&self, origin: Origin) -> &[(u64, u64)] {
        self.origins.get(&origin).map_or(&[], Runs::as_slice)
    }

    /// The first dot of an origin that is missing, unless the set has all of them.
    pub(crate) fn first_gap(&self, origin: Origin) -> Option<Dot> {
        let seq = self.runs(origin).first().filter(|run| run.0 == 1).map_or(1, |run| run.1 + 1);
        Some(Dot { origin, seq }).filter(|gap| !self.contains(*gap))
    }

    /// Whether the set has this dot and all earlier ones of its origin.
    pub(crate) fn has_up_to(&self, dot: Dot) -> bool {
        self.first_gap(dot.origin).is_none_or(|gap| gap.seq > dot.seq)
    }

    /// All ranges in dot order: origin, first sequence number, last sequence number.
    pub fn iter(&self) -> impl Iterator<Item = (Origin, u64, u64)> + '_ {
        self.origins
            .iter()
            .flat_map(|(origin, runs)| runs.iter().map(|&(first, last)| (*origin, first, last)))
    }

    /// All origins in order.
    pub fn origins(&self) -> impl Iterator<Item = Origin> + '_ {
        self.origins.keys().copied()
    }

    /// The highest sequence number of `origin` in the set, or 0.
    pub fn last(&self, origin: Origin) -> u64 {
        self.runs(origin).last().map_or(0, |&(_, last)| last)
    }

    /// Whether `origin` has a gap below its highest sequence number.
    pub fn has_hole(&self, origin: Origin) -> bool {
        let runs = self.runs(origin);
        runs.len() > 1 || runs.first().is_some_and(|&(first, _)| first > 1)
    }

    /// A 64-bit hash of the dots in the set. It does not depend on which of the origins are retired.
    pub fn digest(&self) -> u64 {
        self.origins
            .iter()
            .fold(self.retired.digest, |sum, (origin, runs)| sum.wrapping_add(hash(*origin, runs)))
    }
}

/// The hash of one origin's ranges.
fn hash(origin: Origin, runs: &[(u64, u64)]) -> u64 {
    if let [(first, last)] = runs {
        return xxh3_64([origin.0, *first, *last].map(u64::to_be_bytes).as_flattened());
    }
    let mut hasher = xxhash_rust::xxh3::Xxh3Default::new();
    hasher.update(&origin.0.to_be_bytes());
    for (first, last) in runs {
        hasher.update(&first.to_be_bytes());
        hasher.update(&last.to_be_bytes());
    }
    hasher.digest()
}

fn subtract(runs: &[(u64, u64)], holes: &[(u64, u64)]) -> Runs {
    let mut out = Runs::new();
    if runs == holes {
        return out;
    }
    let mut holes = holes.iter().copied().peekable();
    for &(first, last) in runs {
        let mut from = first;
        while holes.next_if(|&(_, hole_last)| hole_last < from).is_some() {}
        loop {
            match holes.peek() {
                Some(&(hole_first, hole_last)) if hole_first <= last => {
                    if from < hole_first {
                        out.push((from, hole_first - 1));
                    }
                    from = hole_last.saturating_add(1);
                    if hole_last > last {
                        // This hole continues in the next range.
                        break;
                    }
                    holes.next();
                }
                _ => {
                    if from <= last {
                        out.push((from, last));
                    }
                    break;
                }
            }
        }
    }
    out
}

impl TryFrom<EncodedDots> for DotSet {
    type Error = BadRuns;

    fn try_from((retired, origins): EncodedDots) -> Result<DotSet, BadRuns> {
        let is_valid = retired.below > 0 || retired.digest == 0;
        let is_ordered = origins.windows(2).all(|pair| pair[0].0 < pair[1].0);
        let is_apart = origins.first().is_none_or(|(origin, _)| origin.generation() >= retired.below);
        if !is_valid || !is_ordered || !is_apart {
            return Err(BadRuns);
        }
        for (_, runs) in &origins {
            let mut free_from = 1;
            for &(first, last) in runs {
                if first < free_from || last < first {
                    return Err(BadRuns);
                }
                free_from = last.saturating_add(2);
            }
            if runs.is_empty() || free_from > Dot::SEQ_MAX + 2 {
                return Err(BadRuns);
            }
        }
        let origins = origins.into_iter().map(|(origin, runs)| (origin, Runs::from(runs.as_slice())));
        Ok(DotSet { retired, origins: origins.collect() })
    }
}

impl From<DotSet> for EncodedDots {
    fn from(set: DotSet) -> Self {
        (set.retired, set.origins.into_iter().map(|(origin, runs)| (origin, runs.into_vec())).collect())
    }
}

impl Serialize for DotSet {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let origins: Vec<_> = self.origins.iter().map(|(origin, runs)| (origin, runs.as_slice())).collect();
        (self.retired, origins).serialize(serializer)
    }
}

impl FromIterator<Dot> for DotSet {
    fn from_iter<T: IntoIterator<Item = Dot>>(dots: T) -> DotSet {
        let mut set = DotSet::default();
        for dot in dots {
            set.insert(dot);
        }
        set
    }
}

#[cfg(test)]
#[path = "dots_tests.rs"]
mod tests;
