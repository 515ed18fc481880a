//! Subscriptions: messages of `PUBLISH` on this node, and notifications about changed keys.
//!
//! Notifications come from the same source as `GET /changes`, so they also report changes at other nodes. If a key changes
//! several times in a short time, the client may hear of the last change only.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;
use tokio::sync::broadcast;

use super::arguments::CommandArguments;
use super::glob::matches;
use super::reply::{Reply, ReplyError, count, text};
use crate::store::{Feed, Grant, KeyRow, Store};

/// Messages that wait for a slow subscriber. Later ones replace the oldest.
const MESSAGES_MAX: usize = 1024;
/// Maximum number of subscriptions of one client.
const SUBSCRIPTIONS_MAX: usize = 1024;
/// Channels of notifications begin with this.
const NOTIFICATIONS: &[u8] = b"__key";
const KEYSPACE: &[u8] = b"__keyspace@0__:";
const KEYEVENT: &[u8] = b"__keyevent@0__:";

/// A channel and a message.
type Published = (Bytes, Bytes);

/// A channel or a pattern of channels.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Topic {
    Channel(Bytes),
    Pattern(Bytes),
}

/// The messages of `PUBLISH`, and the number of clients that want them.
pub struct Publisher {
    messages: broadcast::Sender<Published>,
    /// Topics with subscribers, and the number of these.
    subscribers: Mutex<BTreeMap<Topic, usize>>,
}

impl Publisher {
    /// No client has subscribed yet.
    pub fn new() -> Publisher {
        Publisher { messages: broadcast::Sender::new(MESSAGES_MAX), subscribers: Mutex::default() }
    }

    /// Sends a message. Returns the number of subscriptions that receive it.
    pub fn publish(&self, channel: Bytes, message: Bytes) -> usize {
        let receives = |topic: &Topic| match topic {
            Topic::Channel(name) => *name == channel,
            Topic::Pattern(pattern) => matches(pattern, &channel),
        };
        let receivers =
            self.subscribers().iter().filter(|(topic, _)| receives(topic)).map(|(_, count)| count).sum();
        // Nobody may have subscribed.
        let _ = self.messages.send((channel, message));
        receivers
    }

    fn subscribers(&self) -> MutexGuard<'_, BTreeMap<Topic, usize>> {
        self.subscribers.lock().expect("nothing panics while holding it")
    }
}

/// The subscriptions of one client.
pub struct Subscriptions {
    publisher: Arc<Publisher>,
    channels: BTreeSet<Bytes>,
    patterns: BTreeSet<Bytes>,
    messages: broadcast::Receiver<Published>,
    /// The changed keys, if the client wants notifications.
    changes: Option<Feed>,
}

impl Subscriptions {
    /// No subscriptions.
    pub fn new(publisher: &Arc<Publisher>) -> Subscriptions {
        let messages = publisher.messages.subscribe();
        let (channels, patterns) = (BTreeSet::new(), BTreeSet::new());
        Subscriptions { publisher: Arc::clone(publisher), channels, patterns, messages, changes: None }
    }

    /// Runs `SUBSCRIBE` or one of its relatives. Returns a reply for each channel. Notifications begin with the next change.
    ///
    /// # Errors
    /// The client would have too many subscriptions, or the changes cannot be read.
    pub async fn change(
        &mut self,
        store: &Store,
        command: &str,
        arguments: &mut CommandArguments,
    ) -> Result<Vec<Reply>, ReplyError> {
        let is_pattern = command.starts_with('p');
        let set = if is_pattern { &self.patterns } else { &self.channels };
        let mut names = (0..arguments.len()).map(|_| arguments.bytes()).collect::<Result<Vec<_>, _>>()?;
        let adds = !command.contains("un");
        if adds && set.len() + names.len() > SUBSCRIPTIONS_MAX {
            return Err("ERR a client has at most 1024 subscriptions".into());
        }
        if adds && self.changes.is_none() && names.iter().any(|name| name.starts_with(NOTIFICATIONS)) {
            self.changes = Some(store.notifications(b"").await?);
        }
        if !adds && names.is_empty() {
            names = set.iter().cloned().collect();
        }
        let mut replies = Vec::new();
        let reply = |name, left| Reply::Push(vec![text(command), name, count(left)]);
        for name in names {
            self.set(is_pattern, &name, adds);
            replies.push(reply(Reply::BulkString(Some(name)), self.len()));
        }
        if replies.is_empty() {
            replies.push(reply(Reply::Null, self.len()));
        }
        if !self.channels.iter().chain(&self.patterns).any(|name| name.starts_with(NOTIFICATIONS)) {
            self.changes = None;
        }
        Ok(replies)
    }

    /// Adds or removes a subscription.
    fn set(&mut self, is_pattern: bool, name: &Bytes, is_wanted: bool) {
        let set = if is_pattern { &mut self.patterns } else { &mut self.channels };
        let has_changed = if is_wanted { set.insert(name.clone()) } else { set.remove(name) };
        if !has_changed {
            return;
        }
        let topic = if is_pattern { Topic::Pattern(name.clone()) } else { Topic::Channel(name.clone()) };
        let mut subscribers = self.publisher.subscribers();
        let count = subscribers.remove(&topic).unwrap_or(0);
        let count = if is_wanted { count + 1 } else { count - 1 };
        if count > 0 {
            subscribers.insert(topic, count);
        }
    }

    fn len(&self) -> usize {
        self.channels.len() + self.patterns.len()
    }

    /// Whether nothing is left.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Waits for the next messages.
    ///
    /// # Errors
    /// The disk failed.
    pub async fn next(&mut self, grant: &Grant) -> Result<Vec<Reply>, ReplyError> {
        let Subscriptions { messages, changes, .. } = self;
        let changed = async {
            match changes {
                Some(changes) => changes.next_rows().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            biased;
            message = messages.recv() => Ok(match message {
                Ok((channel, message)) if grant.allow_keys(&channel).is_ok() => self.deliver(&channel, &message),
                // The oldest messages are lost if the client reads too slowly.
                Ok(_) | Err(_) => Vec::new(),
            }),
            changed = changed => Ok(self.notifications(grant, changed?)),
        }
    }

    /// The notifications about changed keys.
    fn notifications(&self, grant: &Grant, changed: Vec<KeyRow>) -> Vec<Reply> {
        let mut replies = Vec::new();
        for row in changed {
            if grant.allow_keys(row.key.as_bytes()).is_err() {
                continue;
            }
            let event: &[u8] = if row.exists() { b"set" } else { b"del" };
            let event = Bytes::from_static(event);
            let key = Bytes::from(row.key);
            replies.extend(self.deliver(&[KEYSPACE, &key].concat().into(), &event));
            replies.extend(self.deliver(&[KEYEVENT, &event].concat().into(), &key));
        }
        replies
    }

    fn deliver(&self, channel: &Bytes, message: &Bytes) -> Vec<Reply> {
        let bulk = |bytes: &Bytes| Reply::BulkString(Some(bytes.clone()));
        let mut replies = Vec::new();
        if self.channels.contains(channel) {
            replies.push(Reply::Push(vec![text("message"), bulk(channel), bulk(message)]));
        }
        let patterns = self.patterns.iter().filter(|pattern| matches(pattern, channel));
        replies.extend(
            patterns.map(|pattern| {
                Reply::Push(vec![text("pmessage"), bulk(pattern), bulk(channel), bulk(message)])
            }),
        );
        replies
    }
}

impl Drop for Subscriptions {
    fn drop(&mut self) {
        for name in self.channels.clone() {
            self.set(false, &name, false);
        }
        for pattern in self.patterns.clone() {
            self.set(true, &pattern, false);
        }
    }
}
