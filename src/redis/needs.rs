//! Decides which commands can work on a part of a collection.

use bytes::Bytes;

use super::arguments::float;
use super::catalogue::CommandSpec;
use crate::store::ElementNeed;

/// The elements that a command with these words depends on.
pub(super) fn of(spec: &CommandSpec, words: &[Bytes]) -> ElementNeed {
    match spec.name {
        "hset" | "hmset" | "sadd" | "lpush" | "rpush" => ElementNeed::None,
        // Options stand before the first score.
        "zadd" if words.get(2).is_some_and(|word| float(word).is_some()) => ElementNeed::None,
        "xadd" if !words.iter().any(|word| word.eq_ignore_ascii_case(b"NOMKSTREAM")) => ElementNeed::None,
        "hget" | "hmget" | "hexists" | "hstrlen" | "hsetnx" | "hincrby" | "hincrbyfloat" | "hdel"
        | "sismember" | "smismember" | "srem" | "zscore" | "zmscore" | "zadd" | "zincrby" | "zrem"
        | "lpushx" | "rpushx" | "exists" | "del" | "unlink" | "expire" | "pexpire" | "expireat"
        | "pexpireat" => ElementNeed::Named,
        _ => ElementNeed::All,
    }
}
