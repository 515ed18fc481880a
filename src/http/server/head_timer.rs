//! The timer for the heads of one connection's requests.
//!
//! hyper starts and drops a timer for each request, and tokio takes a global lock for both. Moving the deadline of a
//! running timer needs no such lock, so a connection keeps one timer.

use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use tokio::time::{Sleep, sleep};

/// A timer for one wait at a time. A new wait moves the deadline of the earlier ones.
#[derive(Clone)]
pub struct HeadTimer(Arc<Mutex<Pin<Box<Sleep>>>>);

impl HeadTimer {
    pub fn new() -> HeadTimer {
        HeadTimer(Arc::new(Mutex::new(Box::pin(sleep(Duration::ZERO)))))
    }

    fn lock(&self) -> MutexGuard<'_, Pin<Box<Sleep>>> {
        self.0.lock().expect("nothing panics while holding it")
    }
}

impl hyper::rt::Timer for HeadTimer {
    fn sleep(&self, duration: Duration) -> Pin<Box<dyn hyper::rt::Sleep>> {
        self.sleep_until(self.now() + duration)
    }

    fn sleep_until(&self, deadline: Instant) -> Pin<Box<dyn hyper::rt::Sleep>> {
        self.lock().as_mut().reset(deadline.into());
        Box::pin(self.clone())
    }

    fn now(&self) -> Instant {
        tokio::time::Instant::now().into()
    }
}

impl Future for HeadTimer {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.lock().as_mut().poll(cx)
    }
}

impl hyper::rt::Sleep for HeadTimer {}
