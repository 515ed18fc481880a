//! The identity of a client, and the commands that set it: `AUTH`, `HELLO` and `CLIENT`.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;

use super::arguments::{CommandArguments, number};
use super::clients::{ClientCounters, ClientRecord, ClientTable};
use super::info::REDIS_VERSION;
use super::reply::{Protocol, RedisReply, ReplyError, ReplyResult, count, map, ok, text};
use super::rights::{ClientRights, NeededRight};
use super::shared::RedisShared;

/// Maximum size of a client's name.
const NAME_BYTES_MAX: usize = 1024;

pub(super) struct ClientIdentity {
    pub id: u64,
    pub connected: crate::model::Instant,
    pub counters: Arc<ClientCounters>,
    /// `None` until the client has authenticated.
    pub rights: Option<ClientRights>,
    pub protocol: Protocol,
    pub replies: ReplyMode,
}

/// The setting of `CLIENT REPLY`. Messages arrive in each mode.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReplyMode {
    On,
    Off,
    /// The next command gets no reply.
    SkipOne,
    /// That command is running.
    Skipping,
}

impl ClientIdentity {
    /// A client that has just connected. On a node without tokens, it has all rights.
    pub fn new(shared: &RedisShared, address: String) -> ClientIdentity {
        let counters = Arc::<ClientCounters>::default();
        let connected = shared.store.uptime();
        let id = shared.clients.lock().add(connected, address, Arc::clone(&counters));
        ClientIdentity {
            id,
            connected,
            counters,
            rights: ClientRights::of(&shared.store, None),
            protocol: Protocol::default(),
            replies: ReplyMode::On,
        }
    }

    pub fn reset(&mut self, shared: &RedisShared) {
        (self.rights, self.protocol) = (ClientRights::of(&shared.store, None), Protocol::default());
        self.replies = ReplyMode::On;
        self.with_record(shared, |record| record.name.clear());
    }

    pub fn rights(&self) -> Result<&ClientRights, ReplyError> {
        self.rights.as_ref().ok_or_else(|| "NOAUTH Authentication required.".into())
    }

    /// Runs `AUTH [user] token`. The user is ignored: the token identifies the client.
    pub fn auth(&mut self, shared: &RedisShared, words: &[Bytes]) -> ReplyResult {
        let ([token] | [_, token]) = words else { return Err(super::arguments::SYNTAX_ERROR.into()) };
        let rights = ClientRights::of(&shared.store, Some(token));
        self.rights = Some(rights.ok_or("WRONGPASS this node does not know the token")?);
        Ok(ok())
    }

    /// Runs `HELLO [version [AUTH user token] [SETNAME name]]`.
    pub fn hello(&mut self, shared: &RedisShared, arguments: &mut CommandArguments<'_>) -> ReplyResult {
        let protocol = match (arguments.len() > 0).then(|| arguments.number()) {
            None => self.protocol,
            Some(Ok(2)) => Protocol::Resp2,
            Some(Ok(3)) => Protocol::Resp3,
            Some(_) => return Err("NOPROTO unsupported protocol version".into()),
        };
        while let Some(option) = arguments.option() {
            match option.as_str() {
                "AUTH" => self.auth(shared, &[arguments.bytes()?.clone(), arguments.bytes()?.clone()])?,
                "SETNAME" => self.set(shared, arguments.bytes()?, |record| &mut record.name)?,
                _ => return Err("ERR syntax error in HELLO".into()),
            };
        }
        if self.rights.is_none() {
            return Err("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client".into());
        }
        self.protocol = protocol;
        Ok(map([
            ("server", text("redis")),
            ("version", text(REDIS_VERSION)),
            ("proto", count(if protocol == Protocol::Resp3 { 3 } else { 2 })),
            ("id", count(self.id)),
            ("mode", text("standalone")),
            ("role", text("master")),
            ("modules", RedisReply::Array(Vec::new())),
        ]))
    }

    /// A command has ended. If its reply was skipped, the next one gets its own again.
    pub fn end_skip(&mut self) {
        if self.replies == ReplyMode::Skipping {
            self.replies = ReplyMode::On;
        }
    }

    /// Runs `CLIENT`.
    pub fn client(&mut self, shared: &RedisShared, arguments: &mut CommandArguments<'_>) -> ReplyResult {
        let (subcommand, now) = (arguments.option().unwrap_or_default(), shared.store.uptime());
        match (subcommand.as_str(), arguments.rest()) {
            ("ID", []) => Ok(count(self.id)),
            ("GETNAME", []) => {
                let name = self.with_record(shared, |record| record.name.clone());
                Ok(if name.is_empty() { RedisReply::Null } else { RedisReply::Bulk(name) })
            }
            ("SETNAME", [name]) => self.set(shared, name, |record| &mut record.name),
            ("SETINFO", [field, name]) if field.eq_ignore_ascii_case(b"lib-name") => {
                self.set(shared, name, |record| &mut record.library.0)
            }
            ("SETINFO", [field, version]) if field.eq_ignore_ascii_case(b"lib-ver") => {
                self.set(shared, version, |record| &mut record.library.1)
            }
            ("INFO", []) => Ok(text(shared.clients.lock().line(self.id, now))),
            ("LIST", filter) => {
                self.rights()?.allow(NeededRight::Admin)?;
                let clients = shared.clients.lock();
                let ids = listed_clients(&clients, filter)?;
                Ok(text(ids.into_iter().map(|id| clients.line(id, now)).collect::<String>()))
            }
            ("UNBLOCK", [id, reason @ ..]) if reason.len() < 2 => {
                self.rights()?.allow(NeededRight::Admin)?;
                let is_error = match reason.first().map(|word| word.to_ascii_lowercase()).as_deref() {
                    None | Some(b"timeout") => false,
                    Some(b"error") => true,
                    Some(_) => return Err("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR".into()),
                };
                Ok(count(shared.blocked.lock().unblock(number(id)? as u64, is_error)))
            }
            ("REPLY", [mode]) => {
                self.replies = match (&mode.to_ascii_lowercase()[..], self.replies) {
                    (b"on", _) => ReplyMode::On,
                    (b"off", _) | (b"skip", ReplyMode::Off) => ReplyMode::Off,
                    (b"skip", _) => ReplyMode::SkipOne,
                    _ => return Err(super::arguments::SYNTAX_ERROR.into()),
                };
                Ok(ok())
            }
            // No client is ever evicted, and no use of a key is recorded.
            ("NO-EVICT" | "NO-TOUCH", [mode]) => match &mode.to_ascii_lowercase()[..] {
                b"on" | b"off" => Ok(ok()),
                _ => Err(super::arguments::SYNTAX_ERROR.into()),
            },
            _ => Err(arguments.unknown_subcommand(&subcommand)),
        }
    }

    fn set(
        &self,
        shared: &RedisShared,
        name: &[u8],
        field: fn(&mut ClientRecord) -> &mut Bytes,
    ) -> ReplyResult {
        if name.len() > NAME_BYTES_MAX || !name.iter().all(u8::is_ascii_graphic) {
            return Err("ERR Client names cannot contain spaces, newlines or special characters, or exceed 1024 bytes.".into());
        }
        self.with_record(shared, |record| *field(record) = Bytes::copy_from_slice(name));
        Ok(ok())
    }

    pub fn with_record<T>(&self, shared: &RedisShared, work: impl FnOnce(&mut ClientRecord) -> T) -> T {
        work(
            shared.clients.lock().connected.get_mut(&self.id).expect("a client has a record until it leaves"),
        )
    }
}

/// The ids of the clients that the words after `CLIENT LIST` select.
fn listed_clients(clients: &ClientTable, filter: &[Bytes]) -> Result<Vec<u64>, ReplyError> {
    let of_kind = |is_subscriber: bool| {
        let all = clients.connected.iter();
        all.filter(|(_, it)| it.counters.activity().is_subscriber() == is_subscriber)
            .map(|(id, _)| *id)
            .collect()
    };
    match filter {
        [] => Ok(clients.connected.keys().copied().collect()),
        [option, kind] if option.eq_ignore_ascii_case(b"type") => match &kind.to_ascii_lowercase()[..] {
            b"normal" => Ok(of_kind(false)),
            b"pubsub" => Ok(of_kind(true)),
            // Peers do not use this port.
            b"master" | b"replica" | b"slave" => Ok(Vec::new()),
            _ => Err("ERR Unknown client type".into()),
        },
        [option, ids @ ..] if option.eq_ignore_ascii_case(b"id") && !ids.is_empty() => {
            let ids: Result<BTreeSet<u64>, _> =
                ids.iter().map(|id| number(id).map(i64::cast_unsigned)).collect();
            // A repeated id must not multiply the size of the reply.
            Ok(ids.or(Err("ERR Invalid client ID"))?.into_iter().collect())
        }
        _ => Err(super::arguments::SYNTAX_ERROR.into()),
    }
}
