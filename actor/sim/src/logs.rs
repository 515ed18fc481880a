//! Writes the `tracing` events of actors into the trace. They are not hashed, so a new log line changes no run.

use std::fmt::Debug;

use tracing::field::Field;
use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::Interest;
use tracing::{Event, Level, Metadata, Subscriber};

use crate::trace::{EntryKind, SharedTrace};

/// Maximum number of such events in a trace. The rest of its room is for messages.
const LOGS_MAX: usize = 20_000;

/// Takes the events from `DEBUG` up, and ignores spans.
pub(crate) struct Logs(pub SharedTrace);

impl Subscriber for Logs {
    fn register_callsite(&self, _: &'static Metadata<'static>) -> Interest {
        Interest::sometimes()
    }

    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        let trace = self.0.get();
        metadata.is_event() && *metadata.level() <= Level::DEBUG && trace.has_room() && trace.logs < LOGS_MAX
    }

    fn event(&self, event: &Event<'_>) {
        let mut text = event.metadata().level().to_string();
        event.record(&mut |field: &Field, value: &dyn Debug| match field.name() {
            "message" => text += &format!(" {value:?}"),
            name => text += &format!(" {name}={value:?}"),
        });
        let trace = &mut *self.0.get();
        trace.logs += 1;
        trace.list(trace.activity.at, trace.activity.node, EntryKind::Event("log"), &text);
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}
