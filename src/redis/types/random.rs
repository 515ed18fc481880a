//! Commands that pick elements at random.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::elements::{GatheredBytes, bulk_or_null, pairs_reply, scored, scored_reply, sort_elements};
use crate::model::collection::CollectionKind::{Hash, Set, SortedSet};
use crate::redis::arguments::{CommandArguments, NOT_POSITIVE, SYNTAX_ERROR};
use crate::redis::call::CommandCall;
use crate::redis::reply::{RedisReply, ReplyError, ReplyResult};
use crate::store::{Collection, Element, ElementOrder, ElementRange};

/// Maximum number of picks of one command.
const PICKS_MAX: u64 = 1 << 20;
/// A pick in a large collection takes one of this many elements after a random hash. That evens out the gaps between
/// the hashes.
const NEIGHBOURS: u64 = 16;
/// A seek takes about as long as passing this many entries.
const SEEK_ENTRIES: u64 = 128;
/// Maximum number of entries that a command passes in place of seeks. They count toward the limit of its reads.
const PASSED_MAX: u64 = 1 << 23;
/// The ranks of [`ElementOrder::Scan`] are below this.
const RANKS_END: u64 = 1 << 53;

/// `HRANDFIELD`, `SRANDMEMBER` and `ZRANDMEMBER`. A negative count allows repetitions.
pub(in crate::redis) fn pick(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, kind) = (arguments.bytes()?, arguments.kind());
    if kind == Set && arguments.len() > 1 {
        return Err(SYNTAX_ERROR.into());
    }
    let wanted = (arguments.len() > 0).then(|| arguments.negatable()).transpose()?;
    let with_values = arguments.flag(if kind == Hash { "WITHVALUES" } else { "WITHSCORES" });
    arguments.end()?;
    let number = wanted.unwrap_or(1);
    if with_values && number.abs() > i64::MAX / 2 {
        return Err("ERR value is out of range".into());
    }
    // Repetitions take time and memory without any read.
    call.transaction
        .count_effort(number.min(0).unsigned_abs().min(PICKS_MAX) as usize * size_of::<Element>())?;
    let mut picks = RandomPicks::new(call, number > 0);
    let mut elements = picks.draw(&mut call.read(name, kind)?, number.unsigned_abs())?.into_iter();
    Ok(match kind {
        _ if wanted.is_none() => bulk_or_null(elements.next().map(|element| element.name)),
        SortedSet => scored_reply(call.protocol, elements.map(scored), with_values),
        _ if with_values => {
            pairs_reply(call.protocol, elements.map(|field| [field.name, field.value].map(RedisReply::Bulk)))
        }
        _ => RedisReply::Array(elements.map(|element| RedisReply::Bulk(element.name)).collect()),
    })
}

/// `SPOP`.
pub(in crate::redis) fn pop(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let name = arguments.bytes()?;
    let wanted = (arguments.len() == 1).then(|| arguments.at_least(0, NOT_POSITIVE)).transpose()?;
    arguments.end()?;
    let (mut picks, mut set) = (RandomPicks::new(call, true), call.open(name, Set)?);
    set.expect_changes(wanted.unwrap_or(1).min(set.len()))?;
    let mut members = picks.draw(&mut set, wanted.unwrap_or(1))?;
    sort_elements(Set, &mut members);
    members.iter().try_for_each(|member| set.remove(&member.name).map(drop))?;
    let mut names = members.into_iter().map(|member| RedisReply::Bulk(member.name));
    Ok(if wanted.is_some() {
        RedisReply::Set(names.collect())
    } else {
        names.next().unwrap_or(RedisReply::Null)
    })
}

struct RandomPicks {
    rng: ChaCha8Rng,
    are_distinct: bool,
    gathered: GatheredBytes,
}

impl RandomPicks {
    fn new(call: &CommandCall<'_, '_>, are_distinct: bool) -> RandomPicks {
        let rng = ChaCha8Rng::seed_from_u64(call.shared.draw());
        RandomPicks { rng, are_distinct, gathered: GatheredBytes::default() }
    }

    fn draw(&mut self, from: &mut Collection<'_, '_>, wanted: u64) -> Result<Vec<Element>, ReplyError> {
        let len = from.len();
        match if self.are_distinct || len == 0 { wanted.min(len) } else { wanted } {
            0 => Ok(Vec::new()),
            wanted if wanted > PICKS_MAX => {
                Err(ReplyError(format!("ERR value is out of range: the limit is {PICKS_MAX} picks")))
            }
            wanted if len <= (wanted * SEEK_ENTRIES).min(PASSED_MAX) => self.by_index(from, wanted as usize),
            wanted => self.by_hash(from, wanted as usize),
        }
    }

    /// Draws indexes, and finds their elements in one pass. All elements are exactly as likely.
    fn by_index(&mut self, from: &mut Collection<'_, '_>, wanted: usize) -> Result<Vec<Element>, ReplyError> {
        // The places in the reply for each index.
        let (len, mut places) = (from.len(), BTreeMap::<u64, Vec<usize>>::new());
        for place in 0..wanted {
            // Floyd's algorithm for a sample without repetitions.
            let last = len - if self.are_distinct { (wanted - place) as u64 } else { 1 };
            let index = self.rng.random_range(0..=last);
            let is_taken = self.are_distinct && places.contains_key(&index);
            places.entry(if is_taken { last } else { index }).or_default().push(place);
        }
        let (indexes, mut places): (Vec<_>, VecDeque<_>) = places.into_iter().unzip();
        let (mut picked, mut fits) = (vec![None; wanted], Ok(()));
        from.walk_indexes(ElementOrder::Scan, &indexes, |element| {
            fits = places.pop_front().into_iter().flatten().try_for_each(|place| {
                picked[place] = Some(element.clone());
                self.gathered.add(element.name.len() + element.value.len())
            });
            fits.is_ok()
        })?;
        fits?;
        Ok(picked.into_iter().flatten().collect())
    }

    /// Seeks for each pick. Names whose hashes lie close together can make it fall back to indexes.
    fn by_hash(&mut self, from: &mut Collection<'_, '_>, wanted: usize) -> Result<Vec<Element>, ReplyError> {
        let (mut picked, mut names) = (Vec::new(), BTreeSet::new());
        for _ in 0..wanted * 4 {
            let (rank, skip) = (self.rng.random_range(0..RANKS_END), self.rng.random_range(0..NEIGHBOURS));
            let one = || ElementRange { limit: 1, ..ElementRange::all(ElementOrder::Scan) };
            let mut found = from.range(&ElementRange { ranks: rank..=u64::MAX, skip, ..one() })?;
            if found.is_empty() {
                // The first element follows the last.
                let passed = from.count(&ElementRange { ranks: rank..=u64::MAX, limit: skip, ..one() })?;
                found = from.range(&ElementRange { skip: skip - passed, ..one() })?;
            }
            if let Some(element) =
                found.pop().filter(|new| !self.are_distinct || names.insert(new.name.clone()))
            {
                self.gathered.add(element.name.len() + element.value.len())?;
                picked.push(element);
            }
            if picked.len() == wanted {
                return Ok(picked);
            }
        }
        self.by_index(from, wanted)
    }
}
