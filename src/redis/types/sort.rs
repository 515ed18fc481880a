//! `SORT` and `SORT_RO`. Texts compare by their bytes, as in the locale `C`.

use bytes::Bytes;

use super::elements::{GatheredBytes, bulk_or_null, from_nearer_end, in_order, store};
use crate::model::Key;
use crate::model::collection::CollectionKind::{Hash, List, Set, SortedSet};
use crate::redis::arguments::{CommandArguments, SYNTAX_ERROR, lenient_float};
use crate::redis::call::CommandCall;
use crate::redis::reply::{RedisReply, ReplyError, ReplyResult};
use crate::store::{Element, ElementOrder, ElementRange, score_rank};

#[derive(Default)]
struct SortOptions<'a> {
    is_descending: bool,
    is_alphabetic: bool,
    /// Whether a pattern of `BY` has no `*`.
    keeps_order: bool,
    skip: u64,
    limit: Option<u64>,
    by: Option<&'a Bytes>,
    gets: Vec<&'a Bytes>,
    /// The argument of `STORE`, and the number of words after it.
    target: Option<(&'a Bytes, usize)>,
}

pub(in crate::redis) fn sort(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (key, options) = (call.key(arguments.bytes()?)?, SortOptions::read(arguments)?);
    let target = options.target.map(|(name, _)| call.key(name)).transpose()?;
    let (mut values, mut gathered) = (Vec::new(), GatheredBytes::default());
    for item in options.sorted(call, &key)? {
        for pattern in &options.gets {
            values.push(look_up(call, pattern, &item, &mut gathered)?);
        }
        values.extend(options.gets.is_empty().then_some(Some(item)));
    }
    match target {
        Some(key) => {
            store(call, &key, List, values.into_iter().map(|value| (value.unwrap_or_default(), 0.0)))
        }
        None => Ok(RedisReply::Array(values.into_iter().map(bulk_or_null).collect())),
    }
}

/// The place of the key that a request of `SORT` writes.
pub(in crate::redis) fn target_place(request: &[Bytes]) -> Option<usize> {
    let mut arguments = CommandArguments::new("sort", request);
    let (_, after) = arguments.bytes().and_then(|_| SortOptions::read(&mut arguments)).ok()?.target?;
    Some(request.len() - 1 - after)
}

impl<'a> SortOptions<'a> {
    fn read(arguments: &mut CommandArguments<'a>) -> Result<SortOptions<'a>, ReplyError> {
        let mut options = SortOptions::default();
        while let Some(option) = arguments.option() {
            match option.as_str() {
                "ASC" | "DESC" => options.is_descending = option == "DESC",
                "ALPHA" => options.is_alphabetic = true,
                "LIMIT" if arguments.len() >= 2 => {
                    options.skip = arguments.number()?.try_into().unwrap_or(0);
                    options.limit = arguments.number()?.try_into().ok();
                }
                "STORE" if arguments.command == "sort" => {
                    options.target = Some((arguments.bytes()?, arguments.len()))
                }
                "BY" => options.keeps_order |= !options.by.insert(arguments.bytes()?).contains(&b'*'),
                "GET" => options.gets.push(arguments.bytes()?),
                _ => return Err(SYNTAX_ERROR.into()),
            }
        }
        Ok(options)
    }

    /// The items within `LIMIT`, in order.
    fn sorted(&self, call: &mut CommandCall<'_, '_>, key: &Key) -> Result<Vec<Bytes>, ReplyError> {
        let kind = call.look_up_head(key)?.and_then(|head| head.kind);
        let kind = kind.filter(|kind| matches!(kind, Set | SortedSet)).unwrap_or(List);
        let item = |element: Element| if kind == List { element.value } else { element.name };
        let mut source = call.transaction.collection(key, kind)?;
        let len = source.len();
        let (start, end) = (self.skip.min(len), (self.skip + self.limit.unwrap_or(len)).min(len));
        if self.target.is_some() {
            source.expect_changes((end - start) * self.gets.len().max(1) as u64)?;
        }
        if self.keeps_order && kind != Set {
            let range = from_nearer_end(len, start..end, self.is_descending);
            return Ok(in_order(&mut source, &range, self.is_descending)?.into_iter().map(item).collect());
        }
        source.expect_sorted()?;
        let order = if kind == Set { ElementOrder::Scan } else { ElementOrder::Sorted };
        let (mut weighed, mut gathered) = (Vec::new(), GatheredBytes::default());
        for item in source.range(&ElementRange::all(order))?.into_iter().map(item) {
            let weight = match self.by.filter(|_| !self.keeps_order) {
                Some(pattern) => look_up(call, pattern, &item, &mut gathered)?,
                None => Some(item.clone()),
            };
            weighed.push(if self.is_alphabetic || self.keeps_order {
                ((0, weight), item)
            } else {
                let score = lenient_float(&weight.unwrap_or_default());
                let score = score.ok_or("ERR One or more scores can't be converted into double")?;
                ((score_rank(score), Some(item.clone())), item)
            });
        }
        weighed.sort_by(|(a, _), (b, _)| if self.is_descending { b.cmp(a) } else { a.cmp(b) });
        Ok(weighed.into_iter().take(end as usize).skip(start as usize).map(|(_, item)| item).collect())
    }
}

/// The value that `#`, `name*` or `name*->field` stands for. The client needs the right to each such key.
fn look_up(
    call: &mut CommandCall<'_, '_>,
    pattern: &[u8],
    item: &Bytes,
    gathered: &mut GatheredBytes,
) -> Result<Option<Bytes>, ReplyError> {
    let mut value = (pattern == b"#").then(|| item.clone());
    if let Some(star) = pattern.iter().position(|byte| *byte == b'*') {
        let rest = &pattern[star + 1..];
        let arrow = rest.windows(3).position(|window| window.starts_with(b"->"));
        let key =
            call.key(&[&pattern[..star], item, &rest[..arrow.unwrap_or(rest.len())]].concat().into())?;
        value = match (call.transaction.describe(&key)?.map(|head| head.kind), arrow) {
            (Some(None), None) => call.transaction.get(&key)?.map(|value| value.bytes),
            (Some(Some(Hash)), Some(arrow)) => {
                call.transaction.collection(&key, Hash)?.get(&rest[arrow + 2..])?
            }
            _ => None,
        };
    }
    gathered.add(value.as_ref().map_or(0, Bytes::len))?;
    Ok(value)
}
