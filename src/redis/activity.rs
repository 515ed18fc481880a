//! The state of a client's session, as other clients see it in `CLIENT LIST`.

use std::sync::Arc;

use super::channels::Inbox;
use super::reply::Protocol;
use crate::model::Instant;

/// A session writes it after each batch of commands, and before `CLIENT`.
#[derive(Default)]
pub(super) struct ClientActivity {
    /// The name of the last command, and the time at which its batch ended.
    pub last_command: Option<(&'static str, Instant)>,
    pub session: SessionFacts,
    pub buffers: ClientBuffers,
}

#[derive(Default)]
pub(super) struct SessionFacts {
    pub database: u8,
    pub protocol: Protocol,
    pub channels: usize,
    pub patterns: usize,
    /// The messages that wait for a subscriber.
    pub inbox: Option<Arc<Inbox>>,
    /// The number of commands since `MULTI`.
    pub queued: Option<usize>,
    pub queued_bytes: usize,
    pub watched: usize,
    pub is_blocked: bool,
}

/// The buffers of a connection, in bytes. A session without a socket has none.
#[derive(Clone, Copy, Default)]
pub(super) struct ClientBuffers {
    /// Received, but not parsed.
    pub input: usize,
    pub input_free: usize,
    /// The words of a command that has not arrived completely.
    pub arguments: usize,
    /// Replies that are being written.
    pub output: usize,
    pub output_free: usize,
}

impl ClientActivity {
    pub fn is_subscriber(&self) -> bool {
        self.session.channels + self.session.patterns > 0
    }

    /// The fields from `idle` to `resp`, with the names and the order of Redis. The client has been connected `since` then.
    pub fn fields(&self, since: Instant, now: Instant) -> String {
        let SessionFacts { database, channels, patterns, queued_bytes, watched, .. } = self.session;
        let ClientBuffers { input, input_free, arguments, output, output_free } = self.buffers;
        let (command, active) = self.last_command.unwrap_or(("NULL", since));
        let idle = now.since(active).as_secs();
        let flags = self.flags();
        let queued = self.session.queued.map_or(-1, usize::cast_signed);
        let (messages, message_bytes) = self.session.inbox.as_ref().map_or((0, 0), |inbox| inbox.waiting());
        let total = input + input_free + arguments + queued_bytes + output + output_free + message_bytes;
        let protocol = if self.session.protocol == Protocol::Resp3 { 3 } else { 2 };
        // There are no shard channels, no users and no tracking of keys.
        format!(
            "idle={idle} flags={flags} db={database} sub={channels} psub={patterns} ssub=0 multi={queued} watch={watched} \
             qbuf={input} qbuf-free={input_free} argv-mem={arguments} multi-mem={queued_bytes} obl={output} oll={messages} \
             omem={message_bytes} tot-mem={total} cmd={command} user=default redir=-1 resp={protocol}"
        )
    }

    fn flags(&self) -> String {
        let all = [
            (self.is_subscriber(), 'P'),
            (self.session.queued.is_some(), 'x'),
            (self.session.is_blocked, 'b'),
        ];
        let flags: String = all.into_iter().filter_map(|(is_set, flag)| is_set.then_some(flag)).collect();
        if flags.is_empty() { "N".to_owned() } else { flags }
    }
}
