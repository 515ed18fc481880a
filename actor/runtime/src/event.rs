//! The events that an actor writes to its log.

/// A log event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The severity.
    pub level: Level,
    /// A stable name, such as `member-down`.
    pub name: &'static str,
    /// The details for a reader.
    pub text: String,
}

/// The severity of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// Normal operation.
    Info,
    /// A problem that the node handles itself.
    Warn,
    /// A problem that needs an operator. The simulator fails a run that reports one.
    Error,
}
