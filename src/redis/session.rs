//! One client: its rights, its protocol, and the commands about the connection.

use std::sync::Arc;

use bytes::Bytes;

use super::RedisServer;
use super::arguments::CommandArguments;
use super::catalogue::{self, CommandSpec};
use super::reply::{Protocol, Reply, ReplyError, count, list, ok, simple, text};
use super::settings;
use super::strings::Plan;
use super::subscriptions::Subscriptions;
use crate::store::Grant;

/// A client.
pub struct RedisSession {
    server: Arc<RedisServer>,
    number: u64,
    /// The protocol of the replies.
    pub protocol: Protocol,
    /// The client's rights. `None` until it has authenticated.
    grant: Option<Arc<Grant>>,
    name: Bytes,
    subscriptions: Option<Subscriptions>,
    /// Whether the connection closes after the next reply.
    pub is_closing: bool,
}

impl RedisSession {
    /// A client that has just connected. On a node without tokens, it has all rights.
    pub fn new(server: &Arc<RedisServer>, number: u64) -> RedisSession {
        RedisSession {
            server: Arc::clone(server),
            number,
            protocol: Protocol::default(),
            grant: server.store.tokens().authenticate(None).ok().as_deref().map(own_copy),
            name: Bytes::new(),
            subscriptions: None,
            is_closing: false,
        }
    }

    /// Whether the client has authenticated, or does not need to.
    pub fn is_known(&self) -> bool {
        self.grant.is_some()
    }

    /// Finds the command of a request, and checks the number of its arguments and the client's rights. Returns the
    /// writes of the command, if it needs no old value.
    ///
    /// # Errors
    /// The command is unknown, or the client may not use it.
    pub fn plan(
        &self,
        request: Vec<Bytes>,
    ) -> Result<(&'static CommandSpec, CommandArguments, Plan), ReplyError> {
        let mut arguments = request.into_iter();
        let name = arguments.next().unwrap_or_default();
        let Some(command) = catalogue::find(&name) else {
            let name: String = String::from_utf8_lossy(&name).chars().take(64).collect();
            return Err(ReplyError(format!(
                "ERR unknown command '{name}'; docs/redis.md lists the supported ones"
            )));
        };
        if !(command.arguments_min..=command.arguments_max).contains(&arguments.len()) {
            return Err(ReplyError(format!("ERR wrong number of arguments for '{}' command", command.name)));
        }
        let grant = match (command.scope, &self.grant) {
            (None, _) => Grant::everything(),
            (Some(_), None) => return Err("NOAUTH Authentication required.".into()),
            (Some(_), Some(grant)) if grant.name().is_some() && grant.revoked.is_cancelled() => {
                return Err("NOAUTH the token was revoked".into());
            }
            (Some(scope), Some(grant)) => {
                grant.allow(scope)?;
                grant.clone()
            }
        };
        let mut arguments = CommandArguments::new(command.name, grant, arguments);
        let plan = self.server.plan(command.name, &mut arguments)?;
        Ok((command, arguments, plan))
    }

    /// Runs a command that begins or ends subscriptions. Returns one reply for each channel.
    pub async fn subscribe(
        &mut self,
        name: &str,
        arguments: &mut CommandArguments,
    ) -> Result<Vec<Reply>, ReplyError> {
        let subscriptions = self.subscriptions.take();
        let mut subscriptions = subscriptions.unwrap_or_else(|| Subscriptions::new(&self.server.publisher));
        let replies = subscriptions.change(&self.server.store, name, arguments).await;
        self.subscriptions = Some(subscriptions).filter(|subscriptions| !subscriptions.is_empty());
        replies
    }

    /// Waits for messages of the subscriptions. Waits forever if there are none.
    ///
    /// # Errors
    /// The disk failed, or the client's token was revoked. A revoked token closes the connection.
    pub async fn next_messages(&mut self) -> Result<Vec<Reply>, ReplyError> {
        let (Some(subscriptions), Some(grant)) = (&mut self.subscriptions, &self.grant) else {
            return std::future::pending().await;
        };
        tokio::select! {
            biased;
            () = grant.revoked.cancelled() => {
                self.is_closing = true;
                Err("NOAUTH the token was revoked".into())
            }
            messages = subscriptions.next(grant) => messages,
        }
    }

    /// Runs a command that has one reply, and is no blind write.
    pub async fn run(
        &mut self,
        name: &'static str,
        mut arguments: CommandArguments,
    ) -> Result<Reply, ReplyError> {
        if let Some(reply) = self.server.run_string_command(name, &mut arguments).await? {
            return Ok(reply);
        }
        if let Some(reply) = self.server.run_key_command(name, &mut arguments).await? {
            return Ok(reply);
        }
        match name {
            "ping" if self.subscriptions.is_some() && self.protocol == Protocol::Resp2 => {
                // Clients of RESP2 take every reply for a message while they have subscriptions.
                Ok(list(vec![text("pong"), Reply::BulkString(Some(arguments.bytes().unwrap_or_default()))]))
            }
            "ping" if arguments.len() == 0 => Ok(simple("PONG")),
            "ping" | "echo" => Ok(Reply::BulkString(Some(arguments.bytes()?))),
            "quit" => {
                self.is_closing = true;
                Ok(ok())
            }
            "select" if arguments.number()? == 0 => Ok(ok()),
            "select" => Err("ERR DB index is out of range: there is only database 0".into()),
            "reset" => {
                *self = RedisSession::new(&self.server, self.number);
                Ok(simple("RESET"))
            }
            "auth" => {
                // The user name of `AUTH user token` is ignored: the token identifies the client.
                let first = arguments.bytes()?;
                let token = if arguments.len() == 0 { first } else { arguments.bytes()? };
                self.authenticate(&token).map(|()| ok())
            }
            "hello" => self.hello(&mut arguments),
            "client" => self.client(&mut arguments),
            "command" => {
                let subcommand = arguments.option();
                let names = (0..arguments.len()).map(|_| arguments.bytes()).collect::<Result<Vec<_>, _>>()?;
                catalogue::describe(subcommand.as_deref(), &names).ok_or_else(|| unknown_subcommand(name))
            }
            "publish" => {
                let (channel, message) = (arguments.bytes()?, arguments.bytes()?);
                // The prefix of a token limits channels as it limits keys.
                self.grant.iter().try_for_each(|grant| grant.allow_keys(&channel))?;
                Ok(count(self.server.publisher.publish(channel, message)))
            }
            "config" => settings::config(&mut arguments),
            "time" => Ok(settings::time(self.server.store.now())),
            _ => settings::info(&self.server.store).await,
        }
    }

    fn authenticate(&mut self, token: &[u8]) -> Result<(), ReplyError> {
        let grant = self.server.store.tokens().authenticate(Some(token));
        let grant = grant.map_err(|_| ReplyError::from("WRONGPASS this node does not know the token"))?;
        self.grant = Some(own_copy(&grant));
        Ok(())
    }

    /// Runs `HELLO [version [AUTH user token] [SETNAME name]]`.
    fn hello(&mut self, arguments: &mut CommandArguments) -> Result<Reply, ReplyError> {
        let mut protocol = self.protocol;
        if arguments.len() > 0 {
            protocol = match arguments.number() {
                Ok(2) => Protocol::Resp2,
                Ok(3) => Protocol::Resp3,
                _ => return Err("NOPROTO unsupported protocol version".into()),
            };
        }
        while let Some(option) = arguments.option() {
            match option.as_str() {
                "AUTH" => {
                    let _user = arguments.bytes()?;
                    self.authenticate(&arguments.bytes()?)?;
                }
                "SETNAME" => self.name = arguments.bytes()?,
                _ => return Err("ERR syntax error in HELLO".into()),
            }
        }
        if !self.is_known() {
            return Err("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client".into());
        }
        self.protocol = protocol;
        let version = if protocol == Protocol::Resp3 { 3 } else { 2 };
        let number = Reply::Integer(i64::try_from(self.number).unwrap_or(i64::MAX));
        let facts = [
            ("server", text("redis")),
            ("version", text(settings::REDIS_VERSION)),
            ("proto", Reply::Integer(version)),
            ("id", number),
            ("mode", text("standalone")),
            ("role", text("master")),
            ("modules", Reply::Array(Some(Vec::new()))),
        ];
        Ok(Reply::Map(facts.into_iter().map(|(name, value)| (text(name), value)).collect()))
    }

    fn client(&mut self, arguments: &mut CommandArguments) -> Result<Reply, ReplyError> {
        match arguments.option().unwrap_or_default().as_str() {
            "ID" => Ok(Reply::Integer(i64::try_from(self.number).unwrap_or(i64::MAX))),
            "GETNAME" if self.name.is_empty() => Ok(Reply::Null),
            "GETNAME" => Ok(Reply::BulkString(Some(self.name.clone()))),
            "SETNAME" => {
                self.name = arguments.bytes()?;
                Ok(ok())
            }
            // Hints without an effect here.
            "SETINFO" | "NO-EVICT" | "NO-TOUCH" => Ok(ok()),
            _ => Err(unknown_subcommand("client")),
        }
    }
}

/// Each command clones the rights of its session. With a copy, sessions on different processors share no counter.
fn own_copy(grant: &Grant) -> Arc<Grant> {
    Arc::new(grant.clone())
}

fn unknown_subcommand(command: &str) -> ReplyError {
    ReplyError(format!("ERR unknown subcommand of '{command}'"))
}
