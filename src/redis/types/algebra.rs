//! Unions, intersections and differences of sets and sorted sets.

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;

use super::elements::{GatheredBytes, member_order, scored_reply, store};
use crate::model::Key;
use crate::model::collection::CollectionKind::{self, Set, SortedSet};
use crate::model::steps::TRANSACTION_STEPS_MAX;
use crate::redis::arguments::{CommandArguments, NO_KEYS, SYNTAX_ERROR, float};
use crate::redis::call::CommandCall;
use crate::redis::reply::{RedisReply, ReplyError, ReplyResult, count};
use crate::store::{Element, ElementOrder, ElementRange, KeyTransaction, score_rank};

/// Number of members that are read before they are looked up in the other inputs. The largest ones fit into one read.
const PAGE_LEN: u64 = 30;

struct Operand {
    key: Key,
    kind: CollectionKind,
    len: u64,
    weight: f64,
}

/// A command of this file, with its arguments.
struct Combination {
    command: &'static str,
    operands: Vec<Operand>,
    aggregate: fn(f64, f64) -> f64,
    with_scores: bool,
    /// The count at which `SINTERCARD` stops, unless it is 0.
    limit: u64,
}

/// `SUNION`, `SINTER`, `SDIFF`, their forms with `STORE`, `SINTERCARD`, and the same for sorted sets.
pub(in crate::redis) fn combine(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (command, kind) = (arguments.command, arguments.kind());
    let target = command.ends_with("store").then(|| call.key(arguments.bytes()?)).transpose()?;
    let combination = Combination::read(call, arguments)?;
    if command.ends_with("card") {
        let mut found = 0;
        combination.run(call.transaction, |_, _| {
            found += 1;
            Ok(found != combination.limit)
        })?;
        return Ok(count(found));
    }
    if target.is_some() {
        call.transaction.expect_changes(combination.len_min())?;
    }
    let (mut members, mut gathered) = (BTreeMap::new(), GatheredBytes::default());
    combination.run(call.transaction, |name, score| {
        if let Some(old) = members.get_mut(&name) {
            *old = (combination.aggregate)(*old, score);
        } else {
            gathered.add(name.len())?;
            members.insert(name, score);
        }
        Ok(target.is_none() || members.len() <= TRANSACTION_STEPS_MAX)
    })?;
    if let Some(target) = target {
        return store(call, &target, kind, members);
    }
    let mut members = Vec::from_iter(members);
    if kind == Set {
        members.sort_by_cached_key(|(name, _)| member_order(name));
        return Ok(RedisReply::Set(members.into_iter().map(|(name, _)| RedisReply::Bulk(name)).collect()));
    }
    members.sort_by_key(|(_, score)| score_rank(*score));
    Ok(scored_reply(call.protocol, members.into_iter(), combination.with_scores))
}

impl Combination {
    fn read(
        call: &mut CommandCall<'_, '_>,
        arguments: &mut CommandArguments<'_>,
    ) -> Result<Combination, ReplyError> {
        let (command, kind) = (arguments.command, arguments.kind());
        let keys = call.keys(operand_names(arguments)?)?;
        let mut all =
            Combination { command, operands: Vec::new(), aggregate: sum, with_scores: false, limit: 0 };
        if kind == Set {
            all.read_options(arguments)?;
        }
        for key in keys {
            let is_set =
                kind == Set || call.transaction.describe(&key)?.is_some_and(|head| head.kind == Some(Set));
            let kind = if is_set { Set } else { SortedSet };
            let len = call.transaction.collection(&key, kind)?.len();
            call.count_lookup(len > 0);
            all.operands.push(Operand { key, kind, len, weight: 1.0 });
        }
        all.read_options(arguments)?;
        if !command.contains("diff") {
            all.operands.sort_by_key(|operand| operand.len);
        }
        Ok(all)
    }

    fn read_options(&mut self, arguments: &mut CommandArguments<'_>) -> Result<(), ReplyError> {
        let counts = self.command.ends_with("card");
        let weighs = !counts && !self.command.contains("diff");
        while let Some(option) = arguments.option() {
            match option.as_str() {
                "WEIGHTS" if weighs && arguments.len() >= self.operands.len() => {
                    for operand in &mut self.operands {
                        operand.weight =
                            float(arguments.bytes()?).ok_or("ERR weight value is not a float")?;
                    }
                }
                "AGGREGATE" if weighs => {
                    self.aggregate = match arguments.option().as_deref() {
                        Some("SUM") => sum,
                        Some("MIN") => f64::min,
                        Some("MAX") => f64::max,
                        _ => return Err(SYNTAX_ERROR.into()),
                    }
                }
                "WITHSCORES" if !counts && !self.command.ends_with("store") => self.with_scores = true,
                "LIMIT" if counts => self.limit = arguments.at_least(0, "ERR LIMIT can't be negative")?,
                _ => return Err(SYNTAX_ERROR.into()),
            }
        }
        Ok(())
    }

    /// The least number of members in the result.
    fn len_min(&self) -> u64 {
        let lens = self.operands.iter().map(|operand| operand.len);
        match self.command {
            command if command.contains("union") => lens.max(),
            command if command.contains("diff") => lens.reduce(u64::saturating_sub),
            _ => None,
        }
        .unwrap_or(0)
    }

    /// Shows `visit` the members of the result until it returns `false`. A union shows a member once for each input.
    fn run(
        &self,
        transaction: &mut KeyTransaction<'_>,
        mut visit: impl FnMut(Bytes, f64) -> Result<bool, ReplyError>,
    ) -> Result<(), ReplyError> {
        let (read, others) =
            self.operands.split_at(if self.command.contains("union") { self.operands.len() } else { 1 });
        for operand in read {
            let mut range = ElementRange { limit: PAGE_LEN, ..ElementRange::all(ElementOrder::Scan) };
            for _ in 0..operand.len.div_ceil(PAGE_LEN) {
                for member in transaction.collection(&operand.key, operand.kind)?.range(&range)? {
                    (range.ranks, range.names.0) =
                        (member.rank..=u64::MAX, Bound::Excluded(member.name.clone()));
                    if let Some(score) = self.score(transaction, &member, operand, others)?
                        && !visit(member.name, score)?
                    {
                        return Ok(());
                    }
                }
            }
        }
        Ok(())
    }

    /// The score of a member of `source`, unless one of the other inputs rules it out.
    fn score(
        &self,
        transaction: &mut KeyTransaction<'_>,
        member: &Element,
        source: &Operand,
        others: &[Operand],
    ) -> Result<Option<f64>, ReplyError> {
        let mut total = sum(0.0, source.weight * if source.kind == Set { 1.0 } else { member.score() });
        for other in others {
            let mut collection = transaction.collection(&other.key, other.kind)?;
            let score = match other.kind {
                Set => collection.get(&member.name)?.map(|_| 1.0),
                _ => collection.score(&member.name)?,
            };
            if score.is_some() == self.command.contains("diff") {
                return Ok(None);
            }
            total = score.map_or(total, |score| (self.aggregate)(total, score * other.weight));
        }
        Ok(Some(total))
    }
}

fn operand_names<'a>(arguments: &mut CommandArguments<'a>) -> Result<&'a [Bytes], ReplyError> {
    match arguments.command {
        "sintercard" => {
            let keys = arguments.at_least(1, NO_KEYS)?;
            arguments.take(keys).map_err(|_| "ERR Number of keys can't be greater than number of args".into())
        }
        _ if arguments.kind() == Set => Ok(arguments.rest()),
        command => match arguments.number()? {
            ..=0 => Err(ReplyError(format!("ERR at least 1 input key is needed for '{command}' command"))),
            keys => arguments.take(keys.unsigned_abs()),
        },
    }
}

/// As in Redis, a result that is no number counts as 0.
fn sum(one: f64, other: f64) -> f64 {
    Some(one + other).filter(|sum| !sum.is_nan()).unwrap_or(0.0)
}
