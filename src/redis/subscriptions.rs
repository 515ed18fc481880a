//! The subscriptions of one client.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;

use super::arguments::CommandArguments;
use super::channels::Inbox;
use super::glob::{Glob, check_length};
use super::key_events;
use super::reply::{RedisReply, ReplyError, count, text};
use super::rights::ClientRights;
use super::shared::RedisShared;

/// Maximum number of channels of one client.
const CHANNELS_MAX: usize = 65_536;
/// Maximum number of patterns of one client. Each message is compared with all patterns.
const PATTERNS_MAX: usize = 1024;

pub(super) struct Subscriptions {
    shared: Arc<RedisShared>,
    client: u64,
    pub inbox: Arc<Inbox>,
    channels: BTreeSet<Bytes>,
    patterns: BTreeSet<Bytes>,
}

impl Subscriptions {
    pub fn new(shared: &Arc<RedisShared>, client: u64, rights: ClientRights) -> Subscriptions {
        let inbox = Arc::new(shared.channels.lock().new_inbox(rights));
        Subscriptions {
            shared: Arc::clone(shared),
            client,
            inbox,
            channels: BTreeSet::new(),
            patterns: BTreeSet::new(),
        }
    }

    pub fn len(&self) -> usize {
        self.channels.len() + self.patterns.len()
    }

    pub fn channel_count(&self) -> usize {
        self.channels.len()
    }

    pub fn pattern_count(&self) -> usize {
        self.patterns.len()
    }

    /// Runs `SUBSCRIBE` or `PSUBSCRIBE`. Returns a reply for each name. Notifications begin with the next change.
    pub async fn add(&mut self, arguments: &mut CommandArguments<'_>) -> Result<Vec<RedisReply>, ReplyError> {
        let (names, is_pattern) = (arguments.rest(), arguments.command.starts_with('p'));
        let (what, limit) = if is_pattern { ("pattern", PATTERNS_MAX) } else { ("channel", CHANNELS_MAX) };
        if self.names(is_pattern).len() + names.len() > limit {
            return Err(ReplyError(format!("ERR a client can subscribe to at most {limit} {what}s")));
        }
        names.iter().try_for_each(|name| check_length(what, name))?;
        let shared = Arc::clone(&self.shared);
        let patterns = names.iter().map(|name| is_pattern.then(|| Glob::new(name)).transpose());
        let patterns = patterns.collect::<Result<Vec<_>, _>>()?;
        let wants_key_events = |(name, pattern): (&Bytes, &Option<Glob>)| {
            shared.channels.lock().is_for_key_events(name, pattern.as_ref())
        };
        let _running = match names.iter().zip(&patterns).any(wants_key_events) {
            true => Some(key_events::start(&shared).await?),
            false => None,
        };
        let mut replies = Vec::new();
        for (name, pattern) in names.iter().zip(patterns) {
            // A copy does not keep the whole buffer of the connection.
            let name = Bytes::copy_from_slice(name);
            shared.channels.lock().subscribe(name.clone(), pattern, self.client, &self.inbox);
            self.names(is_pattern).insert(name.clone());
            replies.push(self.reply(arguments.command, RedisReply::Bulk(name)));
        }
        Ok(replies)
    }

    /// Runs `UNSUBSCRIBE` or `PUNSUBSCRIBE`. Returns a reply for each name.
    pub fn remove(&mut self, arguments: &mut CommandArguments<'_>) -> Vec<RedisReply> {
        let is_pattern = arguments.command.starts_with('p');
        let names = match arguments.rest() {
            [] => Vec::from_iter(self.names(is_pattern).iter().cloned()),
            names => names.to_vec(),
        };
        if names.is_empty() {
            return vec![self.reply(arguments.command, RedisReply::Null)];
        }
        let remove = |name: Bytes| {
            self.shared.channels.lock().unsubscribe(&name, is_pattern, self.client);
            self.names(is_pattern).remove(&name);
            self.reply(arguments.command, RedisReply::Bulk(name))
        };
        names.into_iter().map(remove).collect()
    }

    fn names(&mut self, is_pattern: bool) -> &mut BTreeSet<Bytes> {
        if is_pattern { &mut self.patterns } else { &mut self.channels }
    }

    fn reply(&self, command: &str, name: RedisReply) -> RedisReply {
        RedisReply::Push(vec![text(command), name, count(self.len())])
    }
}

impl Drop for Subscriptions {
    fn drop(&mut self) {
        let mut all = self.shared.channels.lock();
        self.channels.iter().for_each(|name| all.unsubscribe(name, false, self.client));
        self.patterns.iter().for_each(|name| all.unsubscribe(name, true, self.client));
    }
}
