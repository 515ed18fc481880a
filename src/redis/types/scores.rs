//! Commands that write the scores of a sorted set.

use bytes::Bytes;

use super::elements::score_reply;
use crate::model::collection::CollectionKind::SortedSet;
use crate::redis::arguments::{CommandArguments, SYNTAX_ERROR, float};
use crate::redis::call::CommandCall;
use crate::redis::reply::{RedisReply, ReplyError, ReplyResult, count};

/// The options of `ZADD`.
#[derive(Default)]
struct ScoreOptions {
    if_absent: bool,
    if_present: bool,
    if_greater: bool,
    if_less: bool,
    counts_changes: bool,
    increments: bool,
}

/// `ZADD` and `ZINCRBY`.
pub(in crate::redis) fn add(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, options) = (arguments.bytes()?, ScoreOptions::read(arguments));
    let (pairs @ [_, ..], []) = arguments.rest().as_chunks::<2>() else { return Err(SYNTAX_ERROR.into()) };
    options.check(pairs.len())?;
    let scores: Option<Vec<f64>> = pairs.iter().map(|[score, _]| float(score)).collect();
    let scores = scores.ok_or("ERR value is not a valid float")?;
    let (mut set, mut counted) = (call.open(name, SortedSet)?, 0);
    for ([_, member], score) in pairs.iter().zip(scores) {
        let old = set.score(member)?;
        if !options.apply(old, score)? {
            continue;
        }
        if options.increments {
            return Ok(score_reply(set.add_score(member, score)?));
        }
        counted += u64::from(set.put_score(member, score)? || options.counts_changes && old != Some(score));
    }
    Ok(if options.increments { RedisReply::Null } else { count(counted) })
}

/// Whether a request of `ZADD` returns a stored score.
pub(in crate::redis) fn increments(request: &[Bytes]) -> bool {
    let mut arguments = CommandArguments::new("zadd", request);
    arguments.bytes().is_ok() && ScoreOptions::read(&mut arguments).increments
}

impl ScoreOptions {
    fn read(arguments: &mut CommandArguments<'_>) -> ScoreOptions {
        let mut options =
            ScoreOptions { increments: arguments.command == "zincrby", ..ScoreOptions::default() };
        let mut flags = [
            ("NX", &mut options.if_absent),
            ("XX", &mut options.if_present),
            ("GT", &mut options.if_greater),
            ("LT", &mut options.if_less),
            ("CH", &mut options.counts_changes),
            ("INCR", &mut options.increments),
        ];
        while let Some((_, flag)) = flags.iter_mut().find(|(name, _)| arguments.flag(name)) {
            **flag = true;
        }
        options
    }

    fn check(&self, pairs: usize) -> Result<(), &'static str> {
        if self.if_absent && self.if_present {
            Err("ERR XX and NX options at the same time are not compatible")
        } else if u8::from(self.if_absent) + u8::from(self.if_greater) + u8::from(self.if_less) > 1 {
            Err("ERR GT, LT, and/or NX options at the same time are not compatible")
        } else if self.increments && pairs > 1 {
            Err("ERR INCR option supports a single increment-element pair")
        } else {
            Ok(())
        }
    }

    /// Whether a member with the old score is written.
    fn apply(&self, old: Option<f64>, given: f64) -> Result<bool, ReplyError> {
        let Some(old) = old else { return Ok(!self.if_present) };
        let new = if self.increments { old + given } else { given };
        if new.is_nan() && !self.if_absent {
            return Err("ERR resulting score is not a number (NaN)".into());
        }
        Ok(!self.if_absent && (!self.if_greater || new > old) && (!self.if_less || new < old))
    }
}
