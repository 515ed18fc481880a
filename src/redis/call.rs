//! The context of a command for keys: a transaction, and the client that runs it.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::arguments::{CommandArguments, number};
use super::reply::{Protocol, ReplyError, ReplyResult};
use super::rights::ClientRights;
use super::shared::RedisShared;
use crate::model::collection::CollectionKind;
use crate::model::key_space::DATABASES;
use crate::model::{Instant, Key};
use crate::store::{Collection, KeyHead, KeyTransaction, LiveValue};

/// The implementation of a command.
pub(super) type CommandFunction = fn(&mut CommandCall<'_, '_>, &mut CommandArguments<'_>) -> ReplyResult;

/// The context of the commands of one transaction.
pub(super) struct CommandCall<'a, 't> {
    pub transaction: &'a mut KeyTransaction<'t>,
    pub shared: &'a RedisShared,
    pub rights: &'a ClientRights,
    pub database: u8,
    /// Some replies nest differently in RESP3. A script chooses its own.
    pub protocol: Protocol,
    /// Whether a blocking pop leaves the items to the clients that wait already.
    pub is_newcomer: bool,
    pub effects: CallEffects,
    #[cfg_attr(not(feature = "lua"), expect(dead_code, reason = "only scripts take steps"))]
    pub script_use: Option<ScriptUse>,
    #[cfg(feature = "lua")]
    pub script_commands: ScriptCommands,
}

/// How a script reaches the commands. `EVAL` is one of them, so the interpreter cannot import their catalogue.
#[cfg(feature = "lua")]
#[derive(Clone, Copy)]
pub(super) struct ScriptCommands {
    /// Takes the words, and whether the script is read-only.
    pub run: fn(&mut CommandCall<'_, '_>, &[Bytes], bool) -> ReplyResult,
    pub is_allowed: fn(&CommandCall<'_, '_>, &[Bytes]) -> ReplyResult,
}

/// The part of their limits that the scripts of one transaction have used.
#[derive(Clone, Copy, Default)]
#[cfg_attr(not(feature = "lua"), allow(dead_code, reason = "only scripts take steps"))]
pub(super) struct ScriptUse {
    pub steps: u64,
    /// The start of the first script.
    pub began: Instant,
    /// The processor time of the thread at that moment.
    pub processor_began: Duration,
}

/// The effects of commands outside the store. They happen once the transaction is durable.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct CallEffects {
    /// Channels and messages.
    pub published: Vec<(Bytes, Bytes)>,
    pub published_bytes: usize,
    pub hits: usize,
    pub misses: usize,
    pub blocked: Option<Box<Blocked>>,
    pub slow: Option<Box<super::slow_log::SlowCommand>>,
}

/// A blocking command has found nothing, and has returned the reply for its timeout. It waits only if it runs alone.
#[derive(Serialize, Deserialize)]
pub(super) struct Blocked {
    pub keys: Vec<Key>,
    pub timeout: Option<Duration>,
    /// The words for the next try, with the command's name, if they differ.
    pub retry: Option<Vec<Bytes>>,
}

impl<'t> CommandCall<'_, 't> {
    /// The key with a name in the client's database.
    pub fn key(&self, name: &Bytes) -> Result<Key, ReplyError> {
        self.shared.key(self.rights, self.database, name)
    }

    /// Like [`CommandCall::key`]. A command checks all its keys before it writes the first.
    pub fn keys<'n>(&self, names: impl IntoIterator<Item = &'n Bytes>) -> Result<Vec<Key>, ReplyError> {
        names.into_iter().map(|name| self.key(name)).collect()
    }

    /// Reads a key for the client, which counts as a hit or a miss.
    pub fn look_up(&mut self, key: &Key) -> Result<Option<LiveValue>, ReplyError> {
        let value = self.transaction.get(key)?;
        self.count_lookup(value.is_some());
        Ok(value)
    }

    /// Like [`CommandCall::look_up`], for the type and deadline of any key.
    pub fn look_up_head(&mut self, key: &Key) -> Result<Option<KeyHead>, ReplyError> {
        let head = self.transaction.outline(key)?;
        self.count_lookup(head.is_some());
        Ok(head)
    }

    /// The collection with a name. It is empty if the key is absent.
    pub fn open(&mut self, name: &Bytes, kind: CollectionKind) -> Result<Collection<'_, 't>, ReplyError> {
        Ok(self.transaction.collection(&self.key(name)?, kind)?)
    }

    /// Like [`CommandCall::open`], and counts as a hit or a miss.
    pub fn read(&mut self, name: &Bytes, kind: CollectionKind) -> Result<Collection<'_, 't>, ReplyError> {
        let collection = self.transaction.collection(&self.key(name)?, kind)?;
        *if collection.len() > 0 { &mut self.effects.hits } else { &mut self.effects.misses } += 1;
        Ok(collection)
    }

    pub fn count_lookup(&mut self, is_found: bool) {
        *if is_found { &mut self.effects.hits } else { &mut self.effects.misses } += 1;
    }
}

/// The database with this number.
pub(super) fn database(word: &[u8]) -> Result<u8, ReplyError> {
    let database = u8::try_from(number(word)?).ok().filter(|database| *database < DATABASES);
    database.ok_or_else(|| "ERR DB index is out of range".into())
}
