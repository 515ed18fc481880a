//! Turns Redis commands and their replies into reads and writes of keys and elements.

use std::time::Duration;

use bytes::Bytes;

use crate::history::{Change, Found, Lifetime, Outcome, Reply};
use crate::keys::{Keys, Kind, Moment, Read, Seen, Target, Write};

/// Commands that change nothing, and whose replies the judge leaves to other checks.
const IGNORED: [&str; 24] = [
    "DBSIZE",
    "ECHO",
    "EXISTS",
    "EXPIRETIME",
    "HEXISTS",
    "HKEYS",
    "HSTRLEN",
    "HVALS",
    "INFO",
    "KEYS",
    "LINDEX",
    "MGET",
    "PEXPIRETIME",
    "PING",
    "PTTL",
    "SCAN",
    "SENTINEL",
    "STRLEN",
    "TTL",
    "TYPE",
    "UNWATCH",
    "WAIT",
    "WATCH",
    "XRANGE",
];
/// The beginnings of commands that can change keys which they do not name.
const UNBOUNDED: [&str; 5] = ["EVAL", "FCALL", "FLUSH", "SELECT", "SWAPDB"];

/// One command of a connection.
struct Command<'a> {
    keys: &'a mut Keys,
    at: Moment,
    key: &'a Bytes,
    /// `None` if it is unknown whether the command has run.
    reply: Option<&'a Reply>,
    /// The number of nodes that have its writes, by a later `WAIT`.
    copies: usize,
}

/// Adds the commands of one connection.
pub(crate) fn add(keys: &mut Keys, at: Moment, commands: &[Vec<Bytes>], replies: &[Reply]) {
    let names: Vec<String> = commands.iter().map(|words| text(&words[0]).to_uppercase()).collect();
    let uses_queue =
        |name: &String| kind_of(name).is_some_and(|kind| kind >= Kind::SortedSet) || name == "SPOP";
    let has_condition = names.iter().any(|name| ["GETSET", "MULTI"].contains(&name.as_str()))
        || commands.iter().flatten().any(|word| word == "NX");
    let at = Moment { is_routed: at.is_routed || has_condition || names.iter().any(uses_queue), ..at };
    let last_wait = names.iter().rposition(|name| name == "WAIT");
    let mut step = 0;
    for (position, reply) in executed(&names, replies) {
        let name = names[position].as_str();
        if UNBOUNDED.iter().any(|start| name.starts_with(start)) {
            return note_unknown(&mut keys.unknown_since, at);
        }
        let [_, key, arguments @ ..] = &commands[position][..] else { continue };
        let copies = match last_wait.filter(|wait| *wait > position).and_then(|wait| replies.get(wait)) {
            Some(Reply::Integer(others)) => 1 + usize::try_from(*others).unwrap_or(0),
            _ => 1,
        };
        let mut command = Command { keys, at: Moment { step, ..at }, key, reply, copies };
        if !IGNORED.contains(&name) && (!is_plain_path(key) || command.add(name, arguments).is_none()) {
            for word in &commands[position][1..] {
                note_unknown(&mut command.keys.key(word).unknown_since, at);
            }
        }
        step = command.at.step;
    }
}

/// Whether a key has the same name in listings and in the HTTP API. Other keys get a mark there.
fn is_plain_path(key: &[u8]) -> bool {
    !key.contains(&0) && key.split(|byte| *byte == b'/').all(|part| !matches!(part, b"" | b"." | b".."))
}

fn note_unknown(since: &mut Option<Duration>, at: Moment) {
    *since = Some(since.map_or(at.began, |earlier| earlier.min(at.began)));
}

/// The positions of the commands that may have run, each with its reply. That of a queued command is part of the reply to `EXEC`.
fn executed<'a>(names: &[String], replies: &'a [Reply]) -> Vec<(usize, Option<&'a Reply>)> {
    let mut executed = Vec::new();
    let mut queued: Option<Vec<usize>> = None;
    for (position, name) in names.iter().enumerate() {
        let reply = replies.get(position);
        match (name.as_str(), &mut queued) {
            ("MULTI", _) => queued = Some(Vec::new()),
            ("DISCARD", _) => queued = None,
            ("EXEC", _) => {
                let queued = queued.take().unwrap_or_default().into_iter();
                match reply {
                    Some(Reply::Null) => {}
                    Some(Reply::Items(items)) => executed.extend(queued.zip(items.iter().map(Some))),
                    _ => executed.extend(queued.map(|position| (position, None))),
                }
            }
            (_, Some(queued)) => queued.push(position),
            (_, None) => executed.push((position, reply)),
        }
    }
    executed
}

fn kind_of(name: &str) -> Option<Kind> {
    match name {
        "SADD" | "SREM" | "SPOP" | "SMEMBERS" | "SCARD" | "SISMEMBER" => Some(Kind::Set),
        "RPUSH" | "RPOP" | "BLPOP" | "BRPOP" | "BLMOVE" => Some(Kind::List),
        _ if name.starts_with('H') => Some(Kind::Hash),
        _ if name.starts_with('Z') => Some(Kind::SortedSet),
        _ if name.starts_with('L') => Some(Kind::List),
        _ if name.starts_with('X') => Some(Kind::Stream),
        _ => None,
    }
}

impl Command<'_> {
    /// Returns `None` if the effect of the command is unknown.
    fn add(&mut self, name: &str, arguments: &[Bytes]) -> Option<()> {
        let kind = kind_of(name);
        if let Some(Reply::Error(error)) = self.reply {
            if error.starts_with("WRONGTYPE") {
                // The error of a move may be about its other key.
                if !name.ends_with("MOVE") && (kind.is_some() || name == "GET") {
                    self.read(Seen::WrongType(kind));
                }
                return Some(());
            }
            self.reply = None;
        }
        match kind {
            None => self.add_of_string(name, arguments),
            Some(Kind::List) => self.add_of_list(name, arguments),
            Some(kind) => self.add_of_elements(kind, name, arguments),
        }
    }

    fn add_of_string(&mut self, name: &str, arguments: &[Bytes]) -> Option<()> {
        match (name, arguments) {
            ("GET", []) => self.read_string(),
            ("SET", [_, option]) if option == "NX" && self.reply == Some(&Reply::Null) => {}
            ("SET", [value, option]) if option == "NX" => {
                let write = self.next_write(Change::Put(value.clone(), Lifetime::Forever));
                self.keys.add_write(self.key, Target::Key, Write { creates: true, ..write });
            }
            ("SET", [value]) => self.write(Target::Key, Change::Put(value.clone(), Lifetime::Forever)),
            ("SET", [value, unit, amount]) => {
                self.write(Target::Key, Change::Put(value.clone(), lifetime(&text(unit), amount)?))
            }
            ("GETSET", [value]) => {
                self.read_string();
                self.write(Target::Key, Change::Put(value.clone(), Lifetime::Forever));
            }
            ("DEL" | "UNLINK", others) => {
                for key in [self.key].into_iter().chain(others) {
                    let write = Write { ends_expired: true, ..self.next_write(Change::Delete) };
                    self.keys.add_write(key, Target::Key, write);
                }
            }
            ("INCR" | "DECR" | "INCRBY" | "DECRBY", [] | [_]) => {
                let amount = arguments.first().map_or(Some(1), |amount| number(amount))?;
                let amount = if name.starts_with("DECR") { amount.checked_neg()? } else { amount };
                self.write(Target::Key, Change::Add(amount, Lifetime::Keep));
                self.read_string();
            }
            ("EXPIRE" | "PEXPIRE", [time]) if number(time)? <= 0 => self.write(Target::Key, Change::Delete),
            ("EXPIRE" | "PEXPIRE" | "PERSIST", _) if self.reply == Some(&Reply::Integer(0)) => {}
            ("EXPIRE", [seconds]) => self.write(Target::Key, Change::Expire(lifetime("EX", seconds)?)),
            ("PEXPIRE", [millis]) => self.write(Target::Key, Change::Expire(lifetime("PX", millis)?)),
            ("PERSIST", []) => self.write(Target::Key, Change::Expire(Lifetime::Forever)),
            _ => return None,
        }
        Some(())
    }

    fn add_of_elements(&mut self, kind: Kind, name: &str, arguments: &[Bytes]) -> Option<()> {
        match (name, arguments) {
            ("HSET", pairs) => {
                pairs.as_chunks().0.iter().for_each(|[field, value]| self.put(kind, field, value))
            }
            ("SADD", members) => members.iter().for_each(|member| self.put(kind, member, &Bytes::new())),
            ("ZADD", pairs) => {
                for [score, member] in pairs.as_chunks().0 {
                    self.put(kind, member, &number(score)?.to_string().into());
                }
            }
            ("XADD", [id, ..]) if id == "*" => {
                let name = format!("{}.{}", self.at.operation, self.at.step);
                self.put(kind, &name.into(), &Bytes::new());
                if let Some(Reply::Text(id)) = self.reply {
                    self.keys.key(self.key).numbers.push((self.at, id.clone()));
                }
            }
            ("HDEL" | "SREM" | "ZREM", names) => {
                names.iter().for_each(|name| self.write(Target::Element(kind, name.clone()), Change::Delete));
            }
            ("HINCRBY", [name, amount]) | ("ZINCRBY", [amount, name]) => {
                self.write(Target::Element(kind, name.clone()), Change::Add(number(amount)?, Lifetime::Keep));
                self.read_element(kind, name);
            }
            ("HGET" | "ZSCORE", [name]) => self.read_element(kind, name),
            ("HLEN" | "SCARD" | "ZCARD" | "XLEN", []) => self.read_count(kind),
            ("HGETALL", []) => self.read_elements(kind, 2),
            ("SMEMBERS", []) => self.read_elements(kind, 1),
            ("ZRANGE", [from, to, option]) if from == "0" && to == "-1" && option == "WITHSCORES" => {
                self.read_elements(kind, 2);
            }
            ("ZRANGE" | "SISMEMBER", _) => {}
            ("ZPOPMIN" | "ZPOPMAX", []) => match self.reply.map(texts).as_deref() {
                Some([name, score]) => self.take(kind, name, score),
                Some([]) => {}
                _ => self.trim(kind),
            },
            ("XTRIM" | "XDEL" | "SPOP" | "ZREMRANGEBYSCORE" | "ZREMRANGEBYRANK", _) => self.trim(kind),
            _ => return None,
        }
        Some(())
    }

    fn add_of_list(&mut self, name: &str, arguments: &[Bytes]) -> Option<()> {
        let list = Kind::List;
        match (name, arguments) {
            ("LPUSH" | "RPUSH", items) => {
                for item in items {
                    let write = self.next_write(Change::Put(Bytes::new(), Lifetime::Forever));
                    let write = Write { is_append: name == "RPUSH", ..write };
                    self.keys.add_write(self.key, Target::Element(list, item.clone()), write);
                }
            }
            ("LINSERT", _) if matches!(self.reply, Some(Reply::Integer(..=0))) => {}
            ("LINSERT", [_, _, item]) => self.put(list, item, &Bytes::new()),
            ("LPOP" | "RPOP", []) | ("BLPOP" | "BRPOP", [_]) => match self.reply.map(texts).as_deref() {
                Some([.., item]) => self.take(list, item, &Bytes::new()),
                Some([]) => {}
                None => self.trim(list),
            },
            ("LMOVE" | "BLMOVE", [destination, ..]) => {
                for item in &texts(self.reply?) {
                    self.take(list, item, &Bytes::new());
                    let write = self.next_write(Change::Put(Bytes::new(), Lifetime::Forever));
                    self.keys.add_write(destination, Target::Element(list, item.clone()), write);
                }
            }
            ("LTRIM" | "LREM", _) => self.trim(list),
            ("LLEN", []) => self.read_count(list),
            ("LRANGE", [from, to]) if from == "0" && to == "-1" => self.read_elements(list, 1),
            ("LRANGE", _) => {}
            _ => return None,
        }
        Some(())
    }

    fn next_moment(&mut self) -> Moment {
        self.at.step += 1;
        self.at
    }

    fn next_write(&mut self, change: Change) -> Write {
        let stored = Outcome::Stored { stamp: None, copies: self.copies, is_majority: false };
        let outcome = if self.reply.is_some() { stored } else { Outcome::Unknown };
        let at = self.next_moment();
        Write { is_observed: true, ..Write::new(at, change, outcome) }
    }

    fn write(&mut self, target: Target, change: Change) {
        let write = self.next_write(change);
        self.keys.add_write(self.key, target, write);
    }

    fn put(&mut self, kind: Kind, name: &Bytes, value: &Bytes) {
        self.write(Target::Element(kind, name.clone()), Change::Put(value.clone(), Lifetime::Forever));
    }

    /// A pop has read an element and removed it.
    fn take(&mut self, kind: Kind, name: &Bytes, value: &Bytes) {
        self.read(Seen::Element(kind, name.clone(), Some(value.clone())));
        self.write(Target::Element(kind, name.clone()), Change::Delete);
    }

    fn trim(&mut self, kind: Kind) {
        self.write(Target::Elements(kind), Change::Delete);
    }

    fn read(&mut self, seen: Seen) {
        let at = self.next_moment();
        self.keys.key(self.key).reads.push(Read { at, is_majority: false, seen });
    }

    fn read_string(&mut self) {
        if let Some(reply) = self.reply {
            self.read(Seen::String(Found::Values(texts(reply))));
        }
    }

    fn read_element(&mut self, kind: Kind, name: &Bytes) {
        if let Some(reply) = self.reply {
            self.read(Seen::Element(kind, name.clone(), texts(reply).pop()));
        }
    }

    fn read_count(&mut self, kind: Kind) {
        if let Some(Reply::Integer(count)) = self.reply {
            self.read(Seen::Count(kind, usize::try_from(*count).unwrap_or(usize::MAX)));
        }
    }

    /// Reads a reply with `width` words for each element.
    fn read_elements(&mut self, kind: Kind, width: usize) {
        if let Some(words) = self.reply.map(texts) {
            let element = |words: &[Bytes]| (words[0].clone(), words.get(1).cloned().unwrap_or_default());
            self.read(Seen::Elements(kind, words.chunks(width).map(element).collect()));
        }
    }
}

/// The strings and numbers in a reply.
fn texts(reply: &Reply) -> Vec<Bytes> {
    match reply {
        Reply::Text(text) => vec![text.clone()],
        Reply::Integer(number) => vec![number.to_string().into()],
        Reply::Items(items) => items.iter().flat_map(texts).collect(),
        Reply::Null | Reply::Error(_) => Vec::new(),
    }
}

fn text(word: &[u8]) -> String {
    String::from_utf8_lossy(word).into_owned()
}

/// The integer that a value spells.
pub(crate) fn number(word: &[u8]) -> Option<i64> {
    std::str::from_utf8(word).ok()?.parse().ok()
}

fn lifetime(unit: &str, amount: &[u8]) -> Option<Lifetime> {
    let amount = u64::try_from(number(amount)?).ok().filter(|amount| *amount > 0)?;
    match unit {
        "EX" => Some(Lifetime::For(Duration::from_secs(amount))),
        "PX" => Some(Lifetime::For(Duration::from_millis(amount))),
        _ => None,
    }
}
