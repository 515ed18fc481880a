//! One Redis server, for the commands that random runs and scenarios use.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use reknit::internals::model::collection::CollectionKind::{self, Hash, List, Set, SortedSet, Stream};
use reknit::internals::redis::RedisReply::{self, Array, Bulk, Integer, Map, Null, Status};

use super::content::{KeyContent, ModelElement};
use super::shared_list::SharedList;

const WRONG_TYPE: &str = "WRONGTYPE Operation against a key holding the wrong kind of value";
/// Stands for the id of a new entry of a stream, which its node chooses.
pub(super) const ANY_ID: &str = "<id>";

/// The keys of a call at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ModelRedis {
    pub keys: BTreeMap<String, KeyContent>,
    pub now: u64,
    /// The elements that pops have taken.
    pub popped: Vec<ModelElement>,
    /// The place of the member that `SPOP` takes. Its node chooses it.
    pub drawn: usize,
}

/// Stands for the script that numbers a job.
pub(super) const NUMBER: &str = "NUMBER";

/// The type of the collection that a command is about.
pub(crate) fn kind_of(command: &str) -> Option<CollectionKind> {
    Some(match command.to_uppercase().as_bytes() {
        b"HELLO" | b"LCS" | b"LASTSAVE" | b"LOLWUT" => return None,
        [b'H', ..] => Hash,
        b"SADD" | b"SREM" | b"SPOP" | b"SMEMBERS" | b"SCARD" => Set,
        [b'Z', ..] | [b'B', b'Z', ..] => SortedSet,
        [b'L', ..] | [b'R', b'P', ..] | [b'B', b'L' | b'R', ..] => List,
        [b'X', ..] => Stream,
        _ => return None,
    })
}

/// The keys that a command names.
pub(crate) fn keys_of(words: &[String]) -> &[String] {
    let end = match words[0].as_str() {
        "DEL" | "EXISTS" => words.len(),
        "LMOVE" => 3,
        _ => 2,
    };
    words.get(1..end).unwrap_or_default()
}

/// A reply without the place that Lua adds to the error of a script.
pub(super) fn without_place(reply: &str) -> &str {
    reply.split_once(" script: ").map_or(reply, |(error, _)| error)
}

impl ModelRedis {
    /// Runs one command or one transaction. Returns `None` for anything that the model does not know.
    pub fn run(&mut self, commands: &[Vec<String>]) -> Option<RedisReply> {
        match commands {
            [only] => self.command(only),
            [first, queued @ .., last] if first[0] == "MULTI" && last[0] == "EXEC" => {
                queued.iter().map(|words| self.command(words)).collect::<Option<_>>().map(Array)
            }
            _ => None,
        }
    }

    fn command(&mut self, words: &[String]) -> Option<RedisReply> {
        let all: Vec<&str> = words.iter().map(String::as_str).collect();
        let [name, key, rest @ ..] = &all[..] else { return None };
        if matches!(*name, "DEL" | "EXISTS") {
            let each = words[1..].iter().map(|key| self.of_any_type(name, key, &[]));
            return Some(count(each.filter(|reply| *reply == Some(Integer(1))).count()));
        }
        let Some(kind) = kind_of(name) else { return self.of_any_type(name, key, rest) };
        let is_wrong = |key: &String| ![kind.name(), "none"].contains(&self.keys[key].type_name());
        if self.keys.get(*key)?.type_name() != "none" && keys_of(words).iter().any(is_wrong) {
            return Some(RedisReply::Error(WRONG_TYPE.to_owned()));
        }
        let content = self.keys.get_mut(*key)?;
        read(content, kind, name, rest)
            .or_else(|| write(content, kind, name, rest))
            .or_else(|| self.pop(kind, name, key, rest))
    }

    fn of_any_type(&mut self, name: &str, key: &str, rest: &[&str]) -> Option<RedisReply> {
        let (content, now) = (self.keys.get_mut(key)?, self.now);
        let exists = content.type_name() != "none";
        let is_string = content.string.is_some();
        let deadline = content.string.as_mut().map_or(&mut content.deadline, |(_, deadline)| deadline);
        Some(match (name, rest) {
            ("TYPE", []) => Status(content.type_name().into()),
            ("GET", []) => match &content.string {
                Some((value, _)) => Bulk(value.clone()),
                None if exists => RedisReply::Error(WRONG_TYPE.to_owned()),
                None => Null,
            },
            ("GETSET", [value]) if !exists || is_string => {
                let new = KeyContent { string: Some((bytes(value), None)), ..KeyContent::default() };
                std::mem::replace(content, new).string.map_or(Null, |(old, _)| Bulk(old))
            }
            ("EXISTS", []) => Integer(exists.into()),
            ("PEXPIRETIME", []) if exists => Integer(deadline.map_or(-1, |at| at as i64)),
            ("PEXPIRETIME", []) => Integer(-2),
            ("PERSIST", []) => Integer((exists && deadline.take().is_some()).into()),
            ("EXPIRE" | "PEXPIRE", [time]) => {
                let time = u64::from(time.parse::<std::num::NonZeroU32>().ok()?.get());
                if exists {
                    *deadline = Some(now + time * if name == "EXPIRE" { 1000 } else { 1 });
                }
                Integer(exists.into())
            }
            ("SETRANGE", [offset, value]) if !exists => {
                let string = [&vec![0; offset.parse::<u16>().ok()?.into()], value.as_bytes()].concat();
                let length = count(string.len());
                *content = KeyContent { string: Some((string.into(), None)), ..KeyContent::default() };
                length
            }
            ("DEL", []) => {
                *content = KeyContent::default();
                Integer(exists.into())
            }
            (NUMBER, []) if !exists || is_string => {
                let (old, deadline) = content.string.take().unwrap_or((bytes("0"), None));
                let sum = str::from_utf8(&old).ok()?.parse::<i64>().ok()?.checked_add(1)?;
                content.string = Some((bytes(&sum.to_string()), deadline));
                Integer(sum)
            }
            ("SET", [_, "NX", ..]) if exists => Null,
            ("SET", [value, "NX", options @ ..]) => {
                return self.of_any_type(name, key, &[&[*value], options].concat());
            }
            ("SET", [value] | [value, "PX", _]) => {
                let time = rest.get(2).map(|time| time.parse::<u32>()).transpose().ok()?;
                let string = Some((bytes(value), time.map(|time| now + u64::from(time))));
                *content = KeyContent { string, ..KeyContent::default() };
                Status("OK".into())
            }
            _ => return None,
        })
    }

    fn pop(&mut self, kind: CollectionKind, name: &str, key: &str, rest: &[&str]) -> Option<RedisReply> {
        let elements = self.keys.get(key)?.of(kind);
        let place = match (name, rest) {
            ("LPOP" | "ZPOPMIN", []) | ("BLPOP", [_]) | ("LMOVE", [_, "LEFT", "RIGHT"]) => 0,
            ("SPOP", []) => self.drawn,
            ("RPOP" | "ZPOPMAX", []) => elements.len().saturating_sub(1),
            _ => return None,
        };
        let Some(taken) = elements.get(place).cloned() else {
            return Some(if kind == SortedSet { Array(Vec::new()) } else { Null });
        };
        if name == "LMOVE" {
            self.keys
                .get_mut(rest[0])?
                .filled(kind)
                .push(ModelElement::new(Bytes::new(), taken.value.clone()));
        }
        self.keys.get_mut(key)?.remove_places(kind, place..place + 1);
        self.popped.push(taken.clone());
        Some(match name {
            "BLPOP" => Array(vec![Bulk(bytes(key)), Bulk(taken.value)]),
            "ZPOPMIN" | "ZPOPMAX" => Array(vec![Bulk(taken.name), Bulk(taken.value)]),
            "SPOP" => Bulk(taken.name),
            _ => Bulk(taken.value),
        })
    }
}

fn read(content: &KeyContent, kind: CollectionKind, name: &str, rest: &[&str]) -> Option<RedisReply> {
    let elements = content.of(kind);
    let (names, values) =
        (elements.iter().map(|it| Bulk(it.name.clone())), elements.iter().map(|it| Bulk(it.value.clone())));
    Some(match (name, rest) {
        ("HLEN" | "SCARD" | "ZCARD" | "LLEN" | "XLEN", []) => count(elements.len()),
        ("HGET" | "ZSCORE", [member]) => {
            content.find(kind, member.as_bytes()).map_or(Null, |(_, it)| Bulk(it.value.clone()))
        }
        ("HGETALL", []) | ("ZRANGE", ["0", "-1", "WITHSCORES"]) => {
            Map(names.zip(values).flat_map(<[_; 2]>::from).collect())
        }
        ("SMEMBERS", []) => Array(names.collect()),
        ("LRANGE", [first, last]) => {
            let span = indexes(elements.len(), first, last)?;
            Array(span.filter_map(|place| elements.get(place)).map(|it| Bulk(it.value.clone())).collect())
        }
        ("ZRANGE", [first, last]) => {
            let span = indexes(elements.len(), first, last)?;
            Array(span.filter_map(|place| elements.get(place)).map(|it| Bulk(it.name.clone())).collect())
        }
        ("ZRANK", [member]) => content.find(kind, member.as_bytes()).map_or(Null, |(place, _)| count(place)),
        ("ZCOUNT", [min, max]) => count(scores(elements, min, max)?.len()),
        _ => return None,
    })
}

fn write(content: &mut KeyContent, kind: CollectionKind, name: &str, rest: &[&str]) -> Option<RedisReply> {
    let pairs = rest.as_chunks::<2>().0.iter();
    Some(match (name, rest) {
        ("HSET", _) => count(pairs.filter(|pair| content.put(kind, bytes(pair[0]), bytes(pair[1]))).count()),
        ("ZADD", _) if pairs.clone().all(|pair| pair[0].parse::<i64>().is_ok()) => {
            count(pairs.filter(|pair| content.put(kind, bytes(pair[1]), bytes(pair[0]))).count())
        }
        ("SADD", _) => {
            count(rest.iter().filter(|member| content.put(kind, bytes(member), Bytes::new())).count())
        }
        ("HDEL" | "SREM" | "ZREM", _) => {
            count(rest.iter().filter(|member| content.remove(kind, &bytes(member))).count())
        }
        ("HINCRBY", [member, amount]) | ("ZINCRBY", [amount, member]) => {
            let old = content.find(kind, member.as_bytes());
            let old = old.map_or(Some(0), |(_, old)| crate::referee::meaning::number(&old.value))?;
            let sum = old.checked_add(amount.parse().ok()?)?;
            content.put(kind, bytes(member), sum.to_string().into());
            if kind == Hash { Integer(sum) } else { Bulk(sum.to_string().into()) }
        }
        ("LPUSH" | "RPUSH", _) => {
            let items = content.filled(kind);
            for value in rest {
                items.insert(
                    if name == "LPUSH" { 0 } else { items.len() },
                    ModelElement::new(Bytes::new(), bytes(value)),
                );
            }
            count(items.len())
        }
        ("LINSERT", [side @ ("BEFORE" | "AFTER"), pivot, value]) => {
            let items = &mut content.elements[kind as usize];
            let Some(at) = items.iter().position(|it| it.value == *pivot) else {
                return Some(Integer(if items.is_empty() { 0 } else { -1 }));
            };
            items.insert(at + usize::from(*side == "AFTER"), ModelElement::new(Bytes::new(), bytes(value)));
            count(items.len())
        }
        ("XADD", ["*", _, _]) => {
            content.filled(kind).push(ModelElement::default());
            Bulk(ANY_ID.into())
        }
        ("XTRIM", ["MAXLEN", length]) => {
            let entries = content.of(kind).len();
            // A stream outlasts its last entry.
            content.has_stream_mark |= entries > 0;
            count(content.remove_places(kind, 0..entries.saturating_sub(length.parse().ok()?)))
        }
        ("LTRIM", [first, last]) => {
            let items = content.of(kind).len();
            let kept = indexes(items, first, last)?;
            content.remove_places(kind, kept.end..items);
            content.remove_places(kind, 0..kept.start);
            Status("OK".into())
        }
        ("ZREMRANGEBYRANK", [first, last]) => {
            count(content.remove_places(kind, indexes(content.of(kind).len(), first, last)?))
        }
        ("ZREMRANGEBYSCORE", [min, max]) => {
            count(content.remove_places(kind, scores(content.of(kind), min, max)?))
        }
        _ => return None,
    })
}

/// The indexes from `first` to `last`. Negative ones count from the end.
fn indexes(len: usize, first: &str, last: &str) -> Option<Range<usize>> {
    let place = |word: &str| word.parse::<isize>().ok().map(|at| if at < 0 { at + len as isize } else { at });
    let (start, end) = (place(first)?.max(0), (place(last)? + 1).min(len as isize));
    Some(if start < end { start as usize..end as usize } else { 0..0 })
}

/// The indexes of the members with scores from `min` to `max`.
fn scores(members: &SharedList<ModelElement>, min: &str, max: &str) -> Option<Range<usize>> {
    let (min, max): (f64, f64) = (min.parse().ok()?, max.parse().ok()?);
    let start = members.partition_point(|it| it.score() < min);
    Some(start..members.partition_point(|it| it.score() <= max).max(start))
}

fn bytes(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

fn count(number: usize) -> RedisReply {
    Integer(number as i64)
}
