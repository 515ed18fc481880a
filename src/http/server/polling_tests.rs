use std::cell::Cell;
use std::pin::pin;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

use futures_util::FutureExt;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use super::*;

#[derive(Default)]
struct WakeCount(AtomicUsize);

impl Wake for WakeCount {
    fn wake(self: Arc<Self>) {
        self.0.fetch_add(1, Ordering::SeqCst);
    }
}

/// Polls a task five times. Returns the number of polls of its future, and the number of times that the task was woken.
fn polls_and_wakes(self_wakes: usize) -> [usize; 2] {
    let (polls, wakes) = (Cell::new(0), Arc::new(WakeCount::default()));
    let future = pin!(poll_fn(|cx| {
        if polls.replace(polls.get() + 1) < self_wakes {
            cx.waker().wake_by_ref();
        }
        Poll::<()>::Pending
    }));
    // The clone has the same table of functions as later clones, so `will_wake` recognizes them.
    let (mut task, waker) = (pin!(when_woken(future)), Waker::from(Arc::clone(&wakes)).clone());
    for _ in 0..5 {
        assert!(task.as_mut().poll(&mut Context::from_waker(&waker)).is_pending());
    }
    [polls.get(), wakes.0.load(Ordering::SeqCst)]
}

#[test]
fn a_future_is_not_polled_again_until_it_is_woken() {
    assert_eq!(polls_and_wakes(0), [1, 0]);
}

#[test]
fn a_future_that_wakes_itself_once_does_not_wake_its_task() {
    assert_eq!(polls_and_wakes(1), [2, 0]);
}

#[test]
fn a_future_that_always_wakes_itself_lets_other_tasks_run() {
    assert_eq!(polls_and_wakes(usize::MAX), [5 * POLLS_MAX, 5]);
}

#[test]
fn the_task_of_the_last_poll_is_woken() {
    let ((sender, receiver), wakes) = (oneshot::channel(), Arc::new(WakeCount::default()));
    let receiver = pin!(receiver);
    let mut task = pin!(when_woken(receiver));
    assert!(task.as_mut().now_or_never().is_none());
    assert!(task.as_mut().poll(&mut Context::from_waker(&Arc::clone(&wakes).into())).is_pending());

    sender.send(()).unwrap();

    assert_eq!(wakes.0.load(Ordering::SeqCst), 1);
}

#[tokio::test]
async fn no_wakeup_from_another_thread_is_lost() {
    let (sender, mut receiver) = mpsc::channel(1);
    std::thread::spawn(move || (0..20_000).try_for_each(|number| sender.blocking_send(number)));
    let all = pin!(async { while receiver.recv().await.is_some() {} });

    timeout(Duration::from_secs(120), when_woken(all)).await.unwrap();
}
