//! Avoids needless polls of the futures in a connection's task.
//!
//! `select!` polls all its branches whenever one is woken, although timers and the signal to close are rarely ready.
//! Also, hyper wakes its own task when a handler takes a request's body. tokio then queues the task again and wakes another
//! thread for it. `FuturesUnordered` avoids only the first of these costs.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::task::{Context, Poll, Wake, Waker};

/// The future was woken after its last poll began.
const WOKEN: u8 = 1;
/// The future is being polled.
const POLLING: u8 = 2;
/// Maximum number of polls in a row. After them, other tasks run first.
const POLLS_MAX: usize = 2;

struct WakeFlags {
    flags: AtomicU8,
    task: Waker,
}

impl Wake for WakeFlags {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.flags.fetch_or(WOKEN, Ordering::AcqRel) == 0 {
            self.task.wake_by_ref();
        }
    }
}

/// Polls `future` only after it was woken. If it is woken during a poll, polls it again at once.
pub fn when_woken<F: Future>(mut future: Pin<&mut F>) -> impl Future<Output = F::Output> {
    let mut current: Option<(Arc<WakeFlags>, Waker)> = None;
    poll_fn(move |cx| {
        current.take_if(|(state, _)| !state.task.will_wake(cx.waker()));
        let (state, waker) = current.get_or_insert_with(|| {
            let state = Arc::new(WakeFlags { flags: WOKEN.into(), task: cx.waker().clone() });
            (Arc::clone(&state), state.into())
        });
        if state.flags.load(Ordering::Acquire) & WOKEN == 0 {
            return Poll::Pending;
        }
        for _ in 0..POLLS_MAX {
            state.flags.swap(POLLING, Ordering::AcqRel);
            let polled = future.as_mut().poll(&mut Context::from_waker(waker));
            if polled.is_ready() || state.flags.fetch_and(WOKEN, Ordering::AcqRel) & WOKEN == 0 {
                return polled;
            }
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    })
}

#[cfg(test)]
#[path = "polling_tests.rs"]
mod tests;
