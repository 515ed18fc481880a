//! The types of data, and the moves with which clients use each. [`editor`](super::editor) explains their variables.

use reknit::internals::model::collection::CollectionKind;
use reknit::internals::model::{Key, Policy};

use crate::check::cells;
use crate::referee::collections::{keys_of, kind_of};
use crate::scenario::calls::{CallKind, without_scripts};
use crate::scenario::{Scenario, Step};

/// The moves of clients on one type of data.
#[derive(Debug, PartialEq)]
pub(super) struct DataType {
    /// The key of a story that has none yet.
    pub key: &'static str,
    /// The policy of that key, unless it is the default.
    pub policy: Option<&'static str>,
    /// The four writes of which pairs are made. The first creates the key, and the second deletes it.
    pub writes: [&'static str; 4],
    /// Further writes, for variations.
    pub rare_writes: &'static [&'static str],
    /// The first reads the whole value.
    pub reads: &'static [&'static str],
    /// The row that `corrupt` damages; empty for a random one.
    pub row: &'static str,
}

/// A key of a story, and its type.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Subject {
    pub key: String,
    pub data: &'static DataType,
}

const VALUE_READS: &[&str] = &[
    "get $n $k",
    "read $n $k",
    "get $n $k read=majority",
    "watch $n \"\"",
    "watch $n \"\" limit=1",
    "list $n \"\"",
    "list $n \"\" limit=1 reverse",
];

pub(super) const STRING: DataType = DataType {
    key: "k",
    policy: None,
    writes: ["put $n $k $v", "delete $n $k", "put $n $k $v ttl=1s", "apply $n put $k $v if=absent"],
    rare_writes: &[
        "put $n $k $v ack=majority, after 200ms get $o $k read=majority",
        "delete $n $k ack=majority",
        "put $n $k $v, put $o $k $v",
        "put $n $k $v size=5000 ttl=2s",
        "read $n $k, after 50ms apply $n put $k $v if=read",
        "redis $n DEL $k",
        "purge $n $k",
        "export $n $k, after 500ms import $o",
    ],
    reads: VALUE_READS,
    row: "$k",
};

const CELL: DataType = DataType {
    key: "cell/k",
    policy: None,
    writes: ["put $n $k $u", "delete $n $k", "add $n $k $i", "expire $n $k 1s"],
    rare_writes: &[
        "add $n $k $i, add $o $k $i",
        "add $n $k $i ttl=2s",
        "expire $n $k 24h",
        "expire $n $k never",
        "put $n $k $u ttl=1s",
        "redis $n DEL $k",
    ],
    reads: VALUE_READS,
    row: "$k",
};

const COUNTER: DataType = DataType {
    key: "c/k",
    policy: Some("counter"),
    writes: ["put $n $k +$i", "delete $n $k", "put $n $k +$i, put $o $k +$i", "redis $n DEL $k"],
    rare_writes: &[],
    reads: VALUE_READS,
    row: "$k",
};

const SIBLINGS: DataType = DataType {
    key: "s/k",
    policy: Some("siblings"),
    writes: [
        "put $n $k $v",
        "delete $n $k",
        "put $n $k $v ttl=1s",
        "get $n $k, after 100ms put $n $k $v saw=last",
    ],
    rare_writes: &[
        "get $n $k, after 100ms delete $n $k saw=last",
        "get $n $k, after 100ms put $o $k $v saw=last ttl=2s",
        "put $n $k $v, put $o $k $v",
        "put $n $k $v ack=majority",
        "export $n $k, after 500ms import $o",
    ],
    reads: VALUE_READS,
    row: "$k",
};

const HISTORY: DataType = DataType {
    key: "h/k",
    policy: Some("history"),
    writes: ["put $n $k $v", "delete $n $k", "put $n $k $v offset=1", "put $n $k $v ack=majority"],
    rare_writes: &[
        "delete $n $k ack=majority",
        "delete $n $k ack=majority, delete $o $k ack=majority",
        "put $n $k $v ack=majority, after 200ms get $o $k read=majority",
        "put $n $k $v, put $o $k $v",
        "apply $n put $k $v if=absent",
    ],
    reads: VALUE_READS,
    row: "$k",
};

const HASH: DataType = DataType {
    key: "k",
    policy: None,
    writes: [
        "redis $n HSET $k x $v y $v",
        "redis $n DEL $k",
        "redis $n PEXPIRE $k 1000",
        "redis $n HINCRBY $k cell $i",
    ],
    rare_writes: &[
        "redis $n HDEL $k x",
        "redis $n HSET $k z $v",
        "redis $n EXPIRE $k 90000",
        "redis $n PERSIST $k",
        "redis $n SET $k $v",
        "redis $n MULTI and DEL $k and HSET $k x $v and EXEC",
    ],
    reads: &["redis $n HGETALL $k", "redis $n HLEN $k", "redis $n PEXPIRETIME $k", "redis $n EXISTS $k"],
    row: "$k%00%01hx",
};

const LIST: DataType = DataType {
    key: "k",
    policy: None,
    writes: ["redis $n RPUSH $k $v $v", "redis $n DEL $k", "redis $n PEXPIRE $k 1000", "redis $n LPOP $k"],
    rare_writes: &[
        "redis $n LPOP $k, redis $o LPOP $k",
        "redis $n BLPOP $k 1",
        "redis $n LPUSH $k $v",
        "redis $n RPUSH $k $v, redis $o RPUSH $k $v",
        "redis $n RPUSH $k $v, after 10ms redis $o RPOP $k",
        "redis $n PERSIST $k",
    ],
    reads: &["redis $n LRANGE $k 0 -1", "redis $n LLEN $k"],
    row: "",
};

const SET: DataType = DataType {
    key: "k",
    policy: None,
    writes: ["redis $n SADD $k x $v", "redis $n DEL $k", "redis $n PEXPIRE $k 1000", "redis $n SREM $k x"],
    rare_writes: &["redis $n SPOP $k", "redis $n PERSIST $k"],
    reads: &["redis $n SMEMBERS $k", "redis $n SCARD $k"],
    row: "",
};

const SORTED_SET: DataType = DataType {
    key: "k",
    policy: None,
    writes: [
        "redis $n ZADD $k $u $v $u x",
        "redis $n DEL $k",
        "redis $n PEXPIRE $k 1000",
        "redis $n ZPOPMIN $k",
    ],
    rare_writes: &["redis $n ZINCRBY $k $i cell", "redis $n ZREM $k x", "redis $n PERSIST $k"],
    reads: &["redis $n ZRANGE $k 0 -1 WITHSCORES", "redis $n ZCARD $k"],
    row: "",
};

const STREAM: DataType = DataType {
    key: "k",
    policy: None,
    writes: [
        "redis $n XADD $k * f $v",
        "redis $n DEL $k",
        "redis $n PEXPIRE $k 1000",
        "redis $n XTRIM $k MAXLEN 1",
    ],
    rare_writes: &[],
    reads: &["redis $n XLEN $k"],
    row: "",
};

/// The types of which pairs are made. The other collections store their elements as a hash or a list does.
pub(super) const PAIRED: [&DataType; 7] = [&STRING, &CELL, &COUNTER, &SIBLINGS, &HISTORY, &HASH, &LIST];
/// The types that a plain value can become.
pub(super) const REPLACEMENTS: [&DataType; 8] =
    [&CELL, &CELL, &COUNTER, &HASH, &HASH, &LIST, &SET, &SORTED_SET];

/// The keys that the requests of a story name, once for each request. Keys that would need quotes are left out.
pub(super) fn subjects(story: &Scenario) -> Vec<Subject> {
    let of_step = |step: &Step| match step {
        Step::Put { key, .. } | Step::Delete { key, .. } | Step::Change { key, .. } => value(story, key),
        Step::Call { call, .. } => match &call.kind {
            CallKind::Redis(commands) => without_scripts(commands).iter().find_map(|words| collection(words)),
            kind => value(story, kind.key()?),
        },
        _ => None,
    };
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "/_-:".contains(c);
    let all = story.timeline.iter().filter_map(|timed| of_step(&timed.step));
    all.filter(|subject| !subject.key.is_empty() && subject.key.chars().all(is_plain)).collect()
}

fn value(story: &Scenario, key: &[u8]) -> Option<Subject> {
    let stored = Key::new(key.to_vec()).ok()?;
    let data = match story.config.policies.of(&stored) {
        // A node rightly refuses to start if a key that becomes a counter is no number.
        _ if story.last_policies().of(&stored) == Policy::Counter => &COUNTER,
        Policy::Lww if key.starts_with(cells::PREFIX.as_bytes()) => &CELL,
        Policy::Lww => &STRING,
        Policy::Counter => &COUNTER,
        Policy::Siblings => &SIBLINGS,
        Policy::History(_) => &HISTORY,
    };
    Some(Subject { key: String::from_utf8(key.to_vec()).ok()?, data })
}

fn collection(command: &[String]) -> Option<Subject> {
    let data = match kind_of(&command[0])? {
        CollectionKind::Hash => &HASH,
        CollectionKind::Set => &SET,
        CollectionKind::SortedSet => &SORTED_SET,
        CollectionKind::List => &LIST,
        CollectionKind::Stream => &STREAM,
    };
    Some(Subject { key: keys_of(command).first()?.clone(), data })
}
