//! A client that makes one call of a store, and notes what it is told.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use reknit::internals::model::{Entry, Key};
use reknit::internals::redis::{RedisReply, RedisService};
use reknit::{Changes, KeyValue, ListOptions, Mutation, ReadOptions, Store, StoreError, StoreErrorKind, Tag};

use super::process::RoundRuntime;
use crate::check::answers::{CallAnswer, Shown, ShownState, ShownValue};
use crate::random::{self, MomentRng};
use crate::scenario::calls::{ApplyPart, CallKind, Guard, ITEM, PartAction, uses_item};

/// Maximum time for a call. It exceeds all time limits of the store, but these stand still while a slow link moves data.
const CALL_TIME_MAX: Duration = Duration::from_secs(90);
/// Maximum time for which a step waits until its mirror is current.
const WATCH_TIME_MAX: Duration = Duration::from_secs(2);
/// Pause before a patient client asks again.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// Maximum number of versions in one request of an import.
const IMPORT_ENTRIES_MAX: usize = 4;

/// The state that clients keep between their calls, and through the crashes of nodes.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClientMemory(Arc<Mutex<Remembered>>);

#[derive(Debug, Default)]
pub(crate) struct Remembered {
    /// The tag that the last read of each key found.
    pub tags: BTreeMap<Vec<u8>, Tag>,
    /// By prefix, and by the limit of its requests.
    pub mirrors: BTreeMap<(Vec<u8>, Option<usize>), Mirror>,
    pub export: Vec<Entry>,
    /// The answers to the pops of workers, by the ids of their calls.
    pub pops: BTreeMap<u64, CallAnswer>,
    /// The replies to Redis commands, by the ids of their calls.
    pub replies: BTreeMap<u64, Vec<RedisReply>>,
    /// The answers that the harness has not judged yet, by the ids of their calls.
    pub answers: Vec<(u64, CallAnswer)>,
}

/// The copy of a client that follows the changes.
#[derive(Debug, Default)]
pub(crate) struct Mirror {
    keys: BTreeMap<Key, ShownState>,
    cursor: Bytes,
}

impl ClientMemory {
    pub fn lock(&self) -> MutexGuard<'_, Remembered> {
        self.0.lock().expect("no panic with the lock held")
    }
}

/// A client of one node.
pub(crate) struct StoreClient {
    pub store: Store,
    pub redis: RedisService,
    pub runtime: Arc<RoundRuntime>,
    pub memory: ClientMemory,
    /// The tags of its memory when the call began. The checks use the same ones.
    pub tags: BTreeMap<Vec<u8>, Tag>,
    /// Whether it asks again until it has a complete answer.
    pub is_patient: bool,
    /// The time that slow links may add to a call.
    pub link_time: Duration,
}

impl StoreClient {
    /// Makes a call, and leaves its answer in the memory.
    pub async fn run(self, id: u64, call: CallKind) {
        let mut answer = CallAnswer::Silence;
        let attempts = async {
            loop {
                let cursor = self.cursor_of(&call);
                answer = self.call(id, &call).await.unwrap_or_else(|error| failure(&error));
                match &answer {
                    _ if !self.is_patient || answer.reply().is_some() => return,
                    CallAnswer::Keys(shown) if shown.is_complete => return,
                    // A page is empty if all its changes lie outside the prefix.
                    CallAnswer::Keys(shown)
                        if !shown.delivered.is_empty() || self.cursor_of(&call) != cursor => {}
                    _ => self.runtime.sleep(RETRY_PAUSE).await,
                }
            }
        };
        self.runtime.within(CALL_TIME_MAX + self.link_time, attempts).await;
        self.memory.lock().answers.push((id, answer));
    }

    /// How far the mirror of a watch has come.
    fn cursor_of(&self, call: &CallKind) -> Option<Bytes> {
        let CallKind::Watch { prefix, limit } = call else { return None };
        Some(self.memory.lock().mirrors.get(&(prefix.clone(), *limit))?.cursor.clone())
    }

    async fn call(&self, id: u64, call: &CallKind) -> Result<CallAnswer, StoreError> {
        let store = &self.store;
        Ok(match call {
            CallKind::Read(key) => CallAnswer::Keys(self.read(key).await?),
            CallKind::List { prefix, limit, is_reverse } => {
                let options = ListOptions::prefix(prefix).limit(limit.unwrap_or(usize::MAX));
                CallAnswer::Keys(self.list(if *is_reverse { options.reverse() } else { options }).await?)
            }
            CallKind::Watch { prefix, limit } => CallAnswer::Keys(self.watch(prefix, *limit).await?),
            CallKind::Apply(operations) => {
                let mutations: Vec<Mutation> = operations.iter().map(|one| self.mutation(one)).collect();
                store.apply(mutations).await?;
                CallAnswer::Done("done".to_owned())
            }
            CallKind::Increment(key, amount) => {
                CallAnswer::Done(store.increment(key, *amount).await?.to_string())
            }
            CallKind::Purge(prefix) => CallAnswer::Done(store.delete_prefix(prefix).await?.to_string()),
            CallKind::Export(prefix) => {
                let entries = store.export(prefix).await?;
                let keys = entries.iter().map(|entry| entry.key.clone()).collect();
                self.memory.lock().export = entries;
                CallAnswer::Exported(keys)
            }
            CallKind::Redis(commands) => {
                let (first, second) = commands.split_at(commands.len() - usize::from(uses_item(commands)));
                let mut session = self.redis.connect();
                let replies = session.ask_all(as_bytes(first)).await;
                let mut last = replies.last().cloned();
                self.memory.lock().replies.insert(id, replies);
                if !second.is_empty() {
                    self.memory.lock().pops.insert(id, as_answer(last.clone()));
                }
                if let (Some(RedisReply::Bulk(item)), Some(mut words)) = (&last, as_bytes(second).pop()) {
                    words.iter_mut().filter(|word| *word == ITEM).for_each(|word| word.clone_from(item));
                    last = session.ask_all(vec![words]).await.pop();
                }
                as_answer(last)
            }
            CallKind::Import => {
                let (entries, mut stored) = (self.memory.lock().export.clone(), 0);
                for part in entries.chunks(IMPORT_ENTRIES_MAX) {
                    stored += store.import(part.to_vec()).await?.taken;
                }
                CallAnswer::Done(stored.to_string())
            }
        })
    }

    async fn read(&self, key: &[u8]) -> Result<Shown, StoreError> {
        let values = self.store.get_all(key, ReadOptions::default()).await?;
        match values.first() {
            Some(value) => self.memory.lock().tags.insert(key.to_vec(), value.tag),
            None => self.memory.lock().tags.remove(key),
        };
        Ok(Shown::of(by_key(&values), true))
    }

    async fn list(&self, options: ListOptions) -> Result<Shown, StoreError> {
        let (mut next, mut listed, mut unreadable) = (Some(options), Vec::new(), Vec::new());
        while let Some(options) = next {
            let page = self.store.list(options).await?;
            listed.extend(by_key(&page.values));
            unreadable.extend(page.unreadable.into_iter().map(|key| (key, ShownState::Unreadable)));
            next = page.next;
        }
        let mut shown = Shown::of(listed, true);
        shown.keys.extend(unreadable);
        Ok(shown)
    }

    async fn watch(&self, prefix: &[u8], limit: Option<usize>) -> Result<Shown, StoreError> {
        let name = (prefix.to_vec(), limit);
        let cursor = self.memory.lock().mirrors.entry(name.clone()).or_default().cursor.clone();
        let mut shown = Shown::default();
        let mut take = |changes: Option<Changes>, cursor| {
            let mut memory = self.memory.lock();
            let mirror = memory.mirrors.entry(name.clone()).or_default();
            mirror.cursor = cursor;
            if let Some(changes) = changes {
                shown.is_complete = changes.is_current;
                shown.delivered.extend(mirror.apply(changes));
            }
            shown.is_complete
        };
        if let Some(limit) = limit {
            let (changes, cursor) = self.store.changes_once(prefix, &cursor, limit).await?;
            take(changes, cursor);
        } else {
            let mut watch = self.store.watch_after(prefix, &cursor)?;
            let follow = async {
                while !take(Some(watch.next().await?), watch.cursor()) {}
                Ok::<_, StoreError>(())
            };
            // A step that is given up begins anew, so a slow link would never carry it.
            let patience = WATCH_TIME_MAX + if self.is_patient { self.link_time } else { Duration::ZERO };
            self.runtime.within(patience, follow).await.transpose()?;
        }
        shown.keys.clone_from(&self.memory.lock().mirrors[&name].keys);
        Ok(shown)
    }

    fn mutation(&self, ApplyPart { key, action, guard }: &ApplyPart) -> Mutation {
        let mutation = match action {
            PartAction::Put { value, size, ttl } => {
                let put = Mutation::put(key, filled(value, size.unwrap_or_default()));
                ttl.iter().fold(put, |put, ttl| put.ttl(*ttl))
            }
            PartAction::Delete => Mutation::delete(key),
            PartAction::Add(amount) => Mutation::increment(key, *amount),
            PartAction::Check => Mutation::check(key),
        };
        match (guard, self.tags.get(key)) {
            (None, _) => mutation,
            (Some(Guard::AsRead), Some(tag)) => mutation.if_tag(*tag),
            (Some(_), _) => mutation.if_absent(),
        }
    }
}

impl Mirror {
    /// Applies changes, and returns them.
    fn apply(&mut self, changes: Changes) -> Vec<(Key, ShownState)> {
        if changes.is_reset {
            self.keys.clear();
        }
        let state = |values: &[KeyValue]| ShownState::Values(values.iter().map(shown_value).collect());
        let readable = changes.keys.into_iter().map(|(key, values)| (key, state(&values)));
        let unreadable = changes.unreadable.into_iter().map(|key| (key, ShownState::Unreadable));
        let all: Vec<_> = readable.chain(unreadable).collect();
        for (key, state) in &all {
            match state {
                ShownState::Values(values) if values.is_empty() => self.keys.remove(key),
                _ => self.keys.insert(key.clone(), state.clone()),
            };
        }
        all
    }
}

fn as_bytes(commands: &[Vec<String>]) -> Vec<Vec<Bytes>> {
    commands.iter().map(|words| words.iter().cloned().map(Bytes::from).collect()).collect()
}

pub(crate) fn as_answer(reply: Option<RedisReply>) -> CallAnswer {
    CallAnswer::Done(
        reply.map(|reply| sorted(reply).to_string().trim_matches('"').to_owned()).unwrap_or_default(),
    )
}

/// Gives the items of sets and maps an order.
fn sorted(reply: RedisReply) -> RedisReply {
    let (items, width) = match reply {
        RedisReply::Array(items) => return RedisReply::Array(items.into_iter().map(sorted).collect()),
        RedisReply::Set(items) => (items, 1),
        RedisReply::Map(items) => (items, 2),
        reply => return reply,
    };
    let mut groups: Vec<_> = items.chunks(width).collect();
    groups.sort_by_key(|group| group[0].to_string());
    RedisReply::Array(groups.concat())
}

/// A kind of error as scenarios write it.
pub(crate) fn word_of(kind: StoreErrorKind) -> &'static str {
    match kind {
        StoreErrorKind::Invalid => "invalid",
        StoreErrorKind::ConditionFailed => "refused",
        StoreErrorKind::Conflict => "conflict",
        StoreErrorKind::Unavailable => "unavailable",
        StoreErrorKind::Unconfirmed => "unconfirmed",
        _ => "failed",
    }
}

fn failure(error: &StoreError) -> CallAnswer {
    CallAnswer::Error { kind: error.kind(), word: word_of(error.kind()), text: error.to_string() }
}

/// Groups the concurrent values of each key.
fn by_key(values: &[KeyValue]) -> Vec<(Key, ShownState)> {
    let groups = values.chunk_by(|one, next| one.key == next.key);
    groups
        .map(|all| (all[0].key.clone(), ShownState::Values(all.iter().map(shown_value).collect())))
        .collect()
}

fn shown_value(value: &KeyValue) -> ShownValue {
    let millis = |at: SystemTime| at.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_millis();
    ShownValue { bytes: value.value.clone(), expires_at: value.expires_at.map(|at| millis(at) as u64) }
}

/// Fills a value up with random letters, so that compression leaves it large.
pub(crate) fn filled(value: &str, size: usize) -> Bytes {
    let mut rng = MomentRng::new(random::key(0, value), Duration::ZERO, 0);
    let letters = std::iter::repeat_with(|| b'0' + rng.below(64) as u8);
    value.bytes().chain(*b" ").chain(letters).take(size.max(value.len())).collect()
}
