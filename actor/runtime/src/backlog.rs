//! The limit on the messages that wait for one peer. It is the same for real and in the simulator.

/// Maximum number of messages that wait for one peer. Further ones are dropped, with the event `queue-full`.
pub const QUEUE_MESSAGES_MAX: usize = 100_000;
/// Maximum size of the encoded messages that wait for one peer.
pub const QUEUE_BYTES_MAX: usize = 32 << 20;

/// Counts the messages that wait for one peer.
#[derive(Clone, Copy, Debug, Default)]
pub struct Backlog {
    messages: usize,
    bytes: usize,
}

impl Backlog {
    /// Whether a further message of this size fits.
    pub fn has_room(&self, bytes: usize) -> bool {
        self.messages < QUEUE_MESSAGES_MAX && self.bytes + bytes <= QUEUE_BYTES_MAX
    }

    /// A message of this size begins to wait.
    pub fn add(&mut self, bytes: usize) {
        (self.messages, self.bytes) = (self.messages + 1, self.bytes + bytes);
    }

    /// A message of this size waits no longer.
    pub fn remove(&mut self, bytes: usize) {
        (self.messages, self.bytes) = (self.messages - 1, self.bytes - bytes);
    }
}
