//! The context of a command for keys: a transaction, and the client that runs it.

use std::time::Duration;

use bytes::Bytes;

use super::arguments::{CommandArguments, number};
use super::reply::{ReplyError, ReplyResult};
use super::rights::ClientRights;
use super::shared::RedisShared;
use crate::model::key_space::DATABASES;
use crate::model::{Instant, Key};
use crate::store::{KeyTransaction, LiveValue};

/// The implementation of a command.
pub(super) type CommandFunction = fn(&mut CommandCall<'_, '_>, &mut CommandArguments<'_>) -> ReplyResult;

/// The context of the commands of one transaction.
pub(super) struct CommandCall<'a, 't> {
    pub transaction: &'a mut KeyTransaction<'t>,
    pub shared: &'a RedisShared,
    pub rights: &'a ClientRights,
    pub database: u8,
    pub effects: CallEffects,
    #[cfg_attr(not(feature = "lua"), expect(dead_code, reason = "only scripts take steps"))]
    pub script_use: Option<ScriptUse>,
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
#[derive(Default)]
pub(super) struct CallEffects {
    /// Channels and messages.
    pub published: Vec<(Bytes, Bytes)>,
    pub published_bytes: usize,
    pub hits: usize,
    pub misses: usize,
}

impl CommandCall<'_, '_> {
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

    pub fn count_lookup(&mut self, is_found: bool) {
        *if is_found { &mut self.effects.hits } else { &mut self.effects.misses } += 1;
    }
}

/// The database with this number.
pub(super) fn database(word: &[u8]) -> Result<u8, ReplyError> {
    let database = u8::try_from(number(word)?).ok().filter(|database| *database < DATABASES);
    database.ok_or_else(|| "ERR DB index is out of range".into())
}
