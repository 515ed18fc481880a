//! The subscriptions of this node's clients. Each subscriber has its own queue: it gets every message, or is disconnected.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;
use tokio::sync::Notify;

use super::glob::Glob;
use super::reply::{RedisReply, text};
use super::rights::ClientRights;
use crate::model::notice::TopicQuery;
use crate::store::ByteBudget;

/// Maximum size of the messages that wait for one subscriber.
const INBOX_BYTES_MAX: usize = 32 << 20;
/// The memory of a waiting message beside its bytes, about.
const MESSAGE_BYTES: usize = 256;
/// The memory of a place in a queue that doubles.
const PLACE_BYTES: usize = 2 * size_of::<usize>();
const TOO_SLOW: &str = "ERR this client reads its messages too slowly; subscribe again";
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

/// The memory of the messages that wait for any subscriber of this node, in bytes. Clones share it.
#[derive(Clone, Default)]
struct InboxesMemory(Arc<AtomicUsize>);

/// A part of [`InboxesMemory`], until this is dropped.
struct InboxCharge {
    memory: InboxesMemory,
    bytes: usize,
}

/// A message that the subscribers of one channel or pattern share.
struct SharedMessage {
    reply: RedisReply,
    size: usize,
    _charge: InboxCharge,
}

struct InboxState {
    rights: ClientRights,
    messages: VecDeque<Arc<SharedMessage>>,
    /// For the places in `messages`.
    charge: InboxCharge,
    bytes: usize,
    /// The reason why a message is missing. No later one is added.
    lost: Option<&'static str>,
}

impl InboxesMemory {
    fn charge(&self, bytes: usize) -> InboxCharge {
        self.0.fetch_add(bytes, Relaxed);
        InboxCharge { memory: self.clone(), bytes }
    }

    fn bytes(&self) -> usize {
        self.0.load(Relaxed)
    }
}

impl InboxCharge {
    fn set(&mut self, bytes: usize) {
        self.memory.0.fetch_add(bytes, Relaxed);
        self.memory.0.fetch_sub(std::mem::replace(&mut self.bytes, bytes), Relaxed);
    }
}

impl Drop for InboxCharge {
    fn drop(&mut self) {
        self.set(0);
    }
}

impl InboxState {
    /// The number of the first messages that reach `bytes_min` together, and their size.
    fn batch(&self, bytes_min: usize) -> (usize, usize) {
        let mut bytes = 0;
        for (count, message) in self.messages.iter().enumerate() {
            if bytes >= bytes_min {
                return (count, bytes);
            }
            bytes += message.size;
        }
        (self.messages.len(), bytes)
    }

    /// Follows a removal of messages.
    fn shrink(&mut self) {
        self.messages.shrink_to(2 * self.messages.len());
        self.charge.set(self.messages.len() * PLACE_BYTES);
    }
}

impl Inbox {
    pub fn set_rights(&self, rights: ClientRights) {
        self.state().rights = rights;
    }

    /// Waits until there may be messages.
    pub async fn filled(&self) {
        self.filled.notified().await;
    }

    /// The size of the messages that [`Inbox::take`] would return.
    pub fn batch_bytes(&self, bytes_min: usize) -> usize {
        self.state().batch(bytes_min).1
    }

    /// The number of the waiting messages, and their size.
    pub fn waiting(&self) -> (usize, usize) {
        let state = self.state();
        (state.messages.len(), state.bytes)
    }

    /// The first messages that reach `bytes_min` together, and the reason why the client must be disconnected after them.
    pub fn take(&self, bytes_min: usize) -> (Vec<RedisReply>, Option<&'static str>) {
        let mut state = self.state();
        let (count, bytes) = state.batch(bytes_min);
        let taken = state.messages.drain(..count).map(|message| message.reply.clone()).collect();
        state.bytes -= bytes;
        state.shrink();
        if state.messages.is_empty() {
            return (taken, state.lost);
        }
        self.filled.notify_one();
        (taken, None)
    }

    fn may_read(&self, subject: &[u8]) -> bool {
        self.state().rights.allow_keys(subject).is_ok()
    }

    fn add(&self, message: &Arc<SharedMessage>) {
        let mut state = self.state();
        if state.bytes + message.size > INBOX_BYTES_MAX {
            state.lost.get_or_insert(TOO_SLOW);
        }
        if state.lost.is_none() {
            state.messages.push_back(Arc::clone(message));
            state.bytes += message.size;
            let places = state.messages.len();
            state.charge.set(places * PLACE_BYTES);
        }
        self.filled.notify_one();
    }

    /// Drops the waiting messages, and disconnects the client.
    fn evict(&self) {
        let mut state = self.state();
        state.lost.get_or_insert(TOO_SLOW);
        state.messages.clear();
        state.bytes = 0;
        state.shrink();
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

pub(super) struct Channels {
    /// The messages of all inboxes together may take as much memory as this budget has.
    budget: ByteBudget,
    memory: InboxesMemory,
    channels: BTreeMap<Bytes, Subscribers>,
    patterns: BTreeMap<Bytes, (Glob, Subscribers)>,
    /// The letters with which a client has set `notify-keyspace-events`.
    pub asked_events: Vec<u8>,
}

impl Channels {
    pub fn new(budget: ByteBudget) -> Channels {
        Channels {
            budget,
            memory: InboxesMemory::default(),
            channels: BTreeMap::new(),
            patterns: BTreeMap::new(),
            asked_events: Vec::new(),
        }
    }

    pub fn new_inbox(&self, rights: ClientRights) -> Inbox {
        let charge = self.memory.charge(0);
        let state = InboxState { rights, messages: VecDeque::new(), charge, bytes: 0, lost: None };
        Inbox { state: Mutex::new(state), filled: Notify::new() }
    }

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
        self.deliver(channel, message, |_, inbox| inbox.may_read(channel));
    }

    /// Publishes an event of the server, whatever prefix a token has.
    pub fn announce(&self, channel: &Bytes, message: &Bytes, to_patterns: bool) {
        self.deliver(channel, message, |pattern, _| to_patterns || pattern.is_none());
    }

    /// Publishes a notification to the clients that may read its key.
    pub fn notify(&self, channel: &Bytes, message: &Bytes, key: &[u8], event: &str) {
        let is_wanted = |pattern: &Bytes| names_key_events(pattern) || self.was_asked_for(channel, event);
        self.deliver(channel, message, |pattern, inbox| pattern.is_none_or(is_wanted) && inbox.may_read(key));
    }

    fn deliver(
        &self,
        channel: &Bytes,
        message: &Bytes,
        is_receiver: impl Fn(Option<&Bytes>, &Inbox) -> bool,
    ) {
        let mut last = None;
        for (pattern, inbox) in
            self.receivers(channel).filter(|(pattern, inbox)| is_receiver(*pattern, inbox))
        {
            if last.as_ref().is_some_and(|(other, _)| *other != pattern) {
                last = None;
            }
            let (_, shared) =
                last.get_or_insert_with(|| (pattern, self.share(push(pattern, channel, message))));
            inbox.add(shared);
        }
        drop(last);
        if self.memory.bytes() > self.budget.bytes_max() {
            self.evict_slowest();
        }
    }

    fn share(&self, reply: RedisReply) -> Arc<SharedMessage> {
        let size = reply.size();
        Arc::new(SharedMessage { reply, size, _charge: self.memory.charge(size + MESSAGE_BYTES) })
    }

    /// Evicts the fullest inboxes until an eighth of the memory is free, so that this search is rare.
    fn evict_slowest(&self) {
        let by_client: BTreeMap<_, _> = self.all().flat_map(|(.., subscribers)| subscribers).collect();
        let mut inboxes = Vec::from_iter(by_client.into_values().map(|inbox| (inbox.waiting().1, inbox)));
        inboxes.sort_by_key(|(bytes, _)| Reverse(*bytes));
        for (bytes, inbox) in inboxes {
            if bytes == 0 || self.memory.bytes() <= self.budget.bytes_max() / 8 * 7 {
                break;
            }
            inbox.evict();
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
    // A copy does not keep the whole buffer of the publisher.
    let copies = [channel, message].map(|part| Bytes::copy_from_slice(part));
    let parts = pattern.cloned().into_iter().chain(copies).map(RedisReply::Bulk);
    RedisReply::Push(std::iter::once(kind).chain(parts).collect())
}
