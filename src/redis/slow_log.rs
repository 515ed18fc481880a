//! `SLOWLOG`: the latest commands that ran for long. The time for the disk and for other nodes does not count.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::arguments::{CommandArguments, number};
use super::clients::ClientRecord;
use super::reply::{RedisReply, ReplyResult, count, ok, text};
use crate::model::WallTime;

/// These limits are the defaults of Redis.
const SLOW_FROM: Duration = Duration::from_millis(10);
const ENTRIES_MAX: usize = 128;
const WORDS_MAX: usize = 32;
const WORD_BYTES_MAX: usize = 128;

/// A slow command with the beginnings of its words. This is a wire format.
#[derive(Serialize, Deserialize)]
pub(super) struct SlowCommand(Duration, Vec<Bytes>);

#[derive(Default)]
pub(super) struct SlowLog {
    next_id: u64,
    /// The latest first.
    entries: VecDeque<RedisReply>,
}

impl SlowCommand {
    /// `None` if the command was fast.
    pub fn of(time: Duration, words: &[Bytes]) -> Option<Box<SlowCommand>> {
        let short = |(place, word): (usize, &Bytes)| match word.len().saturating_sub(WORD_BYTES_MAX) {
            _ if place + 1 == WORDS_MAX && words.len() > WORDS_MAX => {
                format!("... ({} more arguments)", words.len() - place).into()
            }
            0 => Bytes::copy_from_slice(word),
            more => [&word[..WORD_BYTES_MAX], format!("... ({more} more bytes)").as_bytes()].concat().into(),
        };
        (time >= SLOW_FROM).then(|| {
            Box::new(SlowCommand(time, words.iter().enumerate().take(WORDS_MAX).map(short).collect()))
        })
    }
}

impl SlowLog {
    pub fn add(&mut self, now: WallTime, SlowCommand(time, words): SlowCommand, client: &ClientRecord) {
        let words = RedisReply::Array(words.into_iter().map(RedisReply::Bulk).collect());
        let (address, name) = (text(&client.address), RedisReply::Bulk(client.name.clone()));
        let entry =
            vec![count(self.next_id), count(now.0 / 1000), count(time.as_micros()), words, address, name];
        self.entries.push_front(RedisReply::Array(entry));
        self.entries.truncate(ENTRIES_MAX);
        self.next_id += 1;
    }

    pub fn command(&mut self, arguments: &mut CommandArguments<'_>) -> ReplyResult {
        let subcommand = arguments.option().unwrap_or_default();
        match (subcommand.as_str(), arguments.rest()) {
            ("GET", limit @ ([] | [_])) => {
                let limit =
                    limit.first().map_or(Some(10), |word| number(word).ok().filter(|limit| *limit >= -1));
                let limit = limit.ok_or("ERR count should be greater than or equal to -1")?;
                Ok(RedisReply::Array(
                    self.entries.iter().take(limit.try_into().unwrap_or(ENTRIES_MAX)).cloned().collect(),
                ))
            }
            ("LEN", []) => Ok(count(self.entries.len())),
            ("RESET", []) => {
                self.entries.clear();
                Ok(ok())
            }
            _ => Err(arguments.unknown_subcommand(&subcommand)),
        }
    }
}
