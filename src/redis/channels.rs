//! The subscriptions of this node's clients. Each subscriber has its own queue: it gets every message, or is disconnected.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;
use tokio::sync::Notify;

use super::glob::Glob;
use super::reply::{RedisReply, text};
use super::rights::ClientRights;
use crate::model::notice::TopicQuery;

/// Maximum size of the messages that wait for one subscriber.
const INBOX_BYTES_MAX: usize = 32 << 20;
/// The channels of notifications about keys begin with this.
const KEY_EVENTS: &[u8] = b"__key";

/// Whether a pattern spells out a part of the channels of notifications. It gets all that match, whatever the setting is.
fn names_key_events(pattern: &[u8]) -> bool {
    pattern.windows(2).any(|pair| pair == b"__") || pattern.ends_with(b":expired")
}

/// The messages that wait for a subscriber.
pub(super) struct Inbox {
    state: Mutex<InboxState>,
    filled: Notify,
}

struct InboxState {
    rights: ClientRights,
    messages: Vec<RedisReply>,
    bytes: usize,
    /// The reason why a message is missing. No later one is added.
    lost: Option<&'static str>,
}

impl Inbox {
    pub fn new(rights: ClientRights) -> Inbox {
        let state = InboxState { rights, messages: Vec::new(), bytes: 0, lost: None };
        Inbox { state: Mutex::new(state), filled: Notify::new() }
    }

    pub fn set_rights(&self, rights: ClientRights) {
        self.state().rights = rights;
    }

    /// Waits until there may be messages.
    pub async fn filled(&self) {
        self.filled.notified().await;
    }

    /// The size of the waiting messages.
    pub fn bytes(&self) -> usize {
        self.state().bytes.min(INBOX_BYTES_MAX)
    }

    /// The number of the waiting messages, and their size.
    pub fn waiting(&self) -> (usize, usize) {
        let state = self.state();
        (state.messages.len(), state.bytes.min(INBOX_BYTES_MAX))
    }

    /// The waiting messages, and the reason why the client must be disconnected after them.
    pub fn take(&self) -> (Vec<RedisReply>, Option<&'static str>) {
        let mut state = self.state();
        state.bytes = 0;
        (std::mem::take(&mut state.messages), state.lost)
    }

    fn may_read(&self, subject: &[u8]) -> bool {
        self.state().rights.allow_keys(subject).is_ok()
    }

    fn add(&self, message: RedisReply) {
        let mut state = self.state();
        state.bytes += message.size();
        if state.bytes > INBOX_BYTES_MAX {
            state.lost.get_or_insert("ERR this client reads its messages too slowly; subscribe again");
        }
        if state.lost.is_none() {
            state.messages.push(message);
        }
        self.filled.notify_one();
    }

    fn lose(&self) {
        self.state().lost.get_or_insert("ERR some messages did not reach this node; subscribe again");
        self.filled.notify_one();
    }

    fn state(&self) -> MutexGuard<'_, InboxState> {
        self.state.lock().expect("nothing panics while holding it")
    }
}

/// The subscribers of a channel or a pattern, by their id.
type Subscribers = BTreeMap<u64, Arc<Inbox>>;

#[derive(Default)]
pub(super) struct Channels {
    channels: BTreeMap<Bytes, Subscribers>,
    patterns: BTreeMap<Bytes, (Glob, Subscribers)>,
    /// The letters with which a client has set `notify-keyspace-events`.
    pub asked_events: Vec<u8>,
}

impl Channels {
    /// Whether a channel or a pattern gets notifications about keys. Until a client asks for them, a pattern such as `*` belongs to
    /// a program that expects only its own messages.
    pub fn is_for_key_events(&self, name: &[u8], pattern: Option<&Glob>) -> bool {
        let Some(pattern) = pattern else { return name.starts_with(KEY_EVENTS) };
        let start = pattern.prefix();
        let may_match = KEY_EVENTS.starts_with(&start) || start.starts_with(KEY_EVENTS);
        may_match && (names_key_events(name) || !self.asked_events.is_empty())
    }

    /// Whether the setting has the letters for an event, and for this kind of channel.
    fn was_asked_for(&self, channel: &[u8], event: &str) -> bool {
        let class = match event {
            "set" => b'$',
            "expired" => b'x',
            "del" | "expire" | "persist" => b'g',
            "rpush" => b'l',
            "xadd" | "xdel" => b't',
            // The events of hashes, lists, sets and sorted sets begin with the letter of their class.
            _ => event.as_bytes()[0],
        };
        let has = |letter: u8| self.asked_events.contains(&letter);
        has(if channel.starts_with(b"__keyspace") { b'K' } else { b'E' }) && (has(class) || has(b'A'))
    }

    /// Adds a subscription to a channel, or to a pattern.
    pub fn subscribe(&mut self, name: Bytes, pattern: Option<Glob>, client: u64, inbox: &Arc<Inbox>) {
        let subscribers = match pattern {
            None => self.channels.entry(name).or_default(),
            Some(pattern) => &mut self.patterns.entry(name).or_insert((pattern, Subscribers::new())).1,
        };
        subscribers.insert(client, Arc::clone(inbox));
    }

    pub fn unsubscribe(&mut self, name: &Bytes, is_pattern: bool, client: u64) {
        let is_last =
            |subscribers: &mut Subscribers| subscribers.remove(&client).is_some() && subscribers.is_empty();
        if is_pattern && self.patterns.get_mut(name).is_some_and(|(_, subscribers)| is_last(subscribers)) {
            self.patterns.remove(name);
        } else if !is_pattern && self.channels.get_mut(name).is_some_and(is_last) {
            self.channels.remove(name);
        }
    }

    /// The number of subscriptions that receive the messages of a channel.
    pub fn count(&self, channel: &Bytes) -> usize {
        self.receivers(channel).filter(|(_, inbox)| inbox.may_read(channel)).count()
    }

    pub fn publish(&self, channel: &Bytes, message: &Bytes) {
        for (pattern, inbox) in self.receivers(channel).filter(|(_, inbox)| inbox.may_read(channel)) {
            inbox.add(push(pattern, channel, message));
        }
    }

    /// Publishes an event of the server, whatever prefix a token has.
    pub fn announce(&self, channel: &Bytes, message: &Bytes, to_patterns: bool) {
        for (pattern, inbox) in
            self.receivers(channel).filter(|(pattern, _)| to_patterns || pattern.is_none())
        {
            inbox.add(push(pattern, channel, message));
        }
    }

    /// Publishes a notification to the clients that may read its key.
    pub fn notify(&self, channel: &Bytes, message: &Bytes, key: &[u8], event: &str) {
        for (pattern, inbox) in self.receivers(channel) {
            let is_wanted = |pattern: &Bytes| names_key_events(pattern) || self.was_asked_for(channel, event);
            if pattern.is_none_or(is_wanted) && inbox.may_read(key) {
                inbox.add(push(pattern, channel, message));
            }
        }
    }

    /// Disconnects the subscribers of a channel.
    pub fn lose(&self, channel: &Bytes) {
        self.receivers(channel).for_each(|(_, inbox)| inbox.lose());
    }

    /// Disconnects all subscribers of notifications about keys, or all of other messages.
    pub fn lose_all(&self, of_key_events: bool) {
        let lost = self.all().filter(|(name, pattern, _)| match of_key_events {
            true => self.is_for_key_events(name, *pattern),
            false => !name.starts_with(KEY_EVENTS),
        });
        lost.flat_map(|(.., subscribers)| subscribers.values()).for_each(|inbox| inbox.lose());
    }

    pub fn wants_key_events(&self) -> bool {
        let channel = self.channels.range(Bytes::from_static(KEY_EVENTS)..).next();
        channel.is_some_and(|(name, _)| self.is_for_key_events(name, None))
            || self.patterns.iter().any(|(name, (pattern, _))| self.is_for_key_events(name, Some(pattern)))
    }

    /// The numbers of channels and of patterns with a subscriber.
    pub fn sizes(&self) -> (usize, usize) {
        (self.channels.len(), self.patterns.len())
    }

    /// Channels or patterns with their numbers of subscribers.
    pub fn answer(&self, query: &TopicQuery) -> Vec<(Bytes, u64)> {
        let count = |(name, subscribers): (&Bytes, &Subscribers)| (name.clone(), subscribers.len() as u64);
        match query {
            TopicQuery::Channels(names) => {
                names.iter().filter_map(|name| self.channels.get_key_value(name)).map(count).collect()
            }
            TopicQuery::Matching(pattern) => {
                let Ok(pattern) = Glob::new(pattern) else { return Vec::new() };
                self.channels.iter().filter(|(name, _)| pattern.matches(name)).map(count).collect()
            }
            TopicQuery::Patterns => self.patterns.iter().map(|(name, (_, all))| count((name, all))).collect(),
        }
    }

    fn all(&self) -> impl Iterator<Item = (&Bytes, Option<&Glob>, &Subscribers)> {
        let channels = self.channels.iter().map(|(name, subscribers)| (name, None, subscribers));
        channels.chain(self.patterns.iter().map(|(name, (pattern, all))| (name, Some(pattern), all)))
    }

    /// The subscribers of a channel, each with its pattern if it has one.
    fn receivers<'a>(
        &'a self,
        channel: &'a Bytes,
    ) -> impl Iterator<Item = (Option<&'a Bytes>, &'a Arc<Inbox>)> {
        let direct = self.channels.get(channel).map(|subscribers| (None, subscribers));
        let matching = self.patterns.iter().filter(|(_, (pattern, _))| pattern.matches(channel));
        let all =
            direct.into_iter().chain(matching.map(|(name, (_, subscribers))| (Some(name), subscribers)));
        all.flat_map(|(pattern, subscribers)| subscribers.values().map(move |inbox| (pattern, inbox)))
    }
}

fn push(pattern: Option<&Bytes>, channel: &Bytes, message: &Bytes) -> RedisReply {
    let kind = text(if pattern.is_some() { "pmessage" } else { "message" });
    let parts = pattern.into_iter().chain([channel, message]).map(|part| RedisReply::Bulk(part.clone()));
    RedisReply::Push(std::iter::once(kind).chain(parts).collect())
}
