//! A job on its way to another node.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::catalogue;
use super::job::{ClientJob, RedisCommand, RedisJob};
use super::reply::Protocol;
use super::rights::{ClientRights, SentRights};
use super::shared::RedisShared;
use crate::model::Key;
use crate::model::key_space::DATABASES;
use crate::store::{Cause, Detour, HeldMark, RemoteCaller, ReplyRoom, StoreError};

/// Begins the name of an `EVAL` that has the id of its script in place of the source.
const BY_ID: &str = "+";

/// This is a wire format.
#[derive(Serialize, Deserialize)]
pub(super) struct SentJob {
    commands: Vec<Vec<Bytes>>,
    /// Set for a transaction.
    watched: Option<BTreeMap<Key, HeldMark>>,
    rights: SentRights,
    database: u8,
    protocol: Protocol,
}

impl SentJob {
    pub fn of(shared: &RedisShared, job: &ClientJob, with_sources: bool) -> SentJob {
        let words = |command: &RedisCommand| {
            let Some((id, source)) = known_script(shared, command) else { return command.words.clone() };
            let name = command.spec.name.replace("sha", "");
            let head =
                if with_sources { [name.into(), source] } else { [format!("{BY_ID}{name}").into(), id] };
            [&head, &command.words[2..]].concat()
        };
        SentJob {
            commands: job.job.commands().iter().map(words).collect(),
            watched: if let RedisJob::Exec { watched, .. } = &job.job { Some(watched.clone()) } else { None },
            rights: job.rights.to_sent(),
            database: job.database,
            protocol: job.protocol,
        }
    }

    pub fn into_job(
        self,
        shared: &RedisShared,
        caller: &Arc<RemoteCaller>,
    ) -> Result<Arc<ClientJob>, StoreError> {
        let unknown =
            || StoreError::new(Cause::Argument, "the node that holds these keys does not know this command");
        let rights = ClientRights::from_sent(self.rights);
        let admit = |mut words: Vec<Bytes>| {
            if let [name, script, ..] = &mut words[..]
                && name.starts_with(BY_ID.as_bytes())
            {
                *script = loaded_script(shared, script, true).ok_or(Detour::UnknownScript)?.1;
                *name = name.slice(BY_ID.len()..);
            }
            Ok(RedisCommand { spec: catalogue::admit(&words, Some(&rights)).map_err(|_| unknown())?, words })
        };
        let mut commands = self.commands.into_iter().map(admit).collect::<Result<Vec<_>, StoreError>>()?;
        let job = match self.watched {
            Some(watched) => RedisJob::Exec { commands, watched },
            None => RedisJob::Single(commands.pop().ok_or_else(unknown)?),
        };
        let database = Some(self.database).filter(|it| *it < DATABASES).ok_or_else(unknown)?;
        Ok(Arc::new(ClientJob {
            is_newcomer: false,
            job,
            rights,
            database,
            protocol: self.protocol,
            room: ReplyRoom::new(shared.store.byte_budget().hold()),
            caller: Some(Arc::clone(caller)),
        }))
    }
}

/// The id and the source of the script that a command runs, if this node has loaded it.
pub(super) fn known_script(shared: &RedisShared, command: &RedisCommand) -> Option<(Bytes, Bytes)> {
    let is_id = command.spec.name.strip_prefix("eval")?.starts_with("sha");
    loaded_script(shared, &command.words[1], is_id)
}

#[cfg(feature = "lua")]
fn loaded_script(shared: &RedisShared, word: &[u8], is_id: bool) -> Option<(Bytes, Bytes)> {
    let id = if is_id { word } else { &super::script_cache::script_id(word) };
    shared.scripts.lock().get(id).map(|(id, source)| (Bytes::copy_from_slice(&id), source))
}

#[cfg(not(feature = "lua"))]
fn loaded_script(_: &RedisShared, _: &[u8], _: bool) -> Option<(Bytes, Bytes)> {
    None
}
