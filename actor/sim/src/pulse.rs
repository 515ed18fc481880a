//! Lets long work of the simulator inside a user's check show that it is no hang.

use std::cell::OnceCell;

use crate::trace::SharedTrace;

thread_local! {
    /// That of this thread's run. Its guard watches the number of the activity.
    static TRACE: OnceCell<SharedTrace> = const { OnceCell::new() };
}

/// Names the run of this thread.
pub(crate) fn attach_pulse(trace: &SharedTrace) {
    TRACE.with(|own| _ = own.set(trace.clone()));
}

/// Tells the guard of the run, if there is one, that the work goes on.
pub(crate) fn beat() {
    TRACE.with(|own| {
        if let Some(trace) = own.get() {
            trace.get().activity.number += 1;
        }
    });
}
