//! Timers with names.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use crate::Instant;

/// The timers of an actor, each with a name such as a variant of an enum. A crash loses them.
///
/// Return [`Timers::next_wakeup`] from [`Actor::next_wakeup`](crate::Actor::next_wakeup), and take the due ones at each
/// tick. The simulator's trace names each timer that fires.
///
/// ```
/// use std::time::Duration;
/// use reknit_actor::{Instant, Timers};
///
/// let second = |count| Instant(Duration::from_secs(count));
/// let mut timers = Timers::default();
/// timers.set("election", second(1));
/// timers.set("heartbeat", second(2));
/// timers.set("election", second(5));
///
/// assert_eq!(timers.take_due(second(3)), ["heartbeat"]);
/// assert_eq!(timers.next_wakeup(), Some(second(5)));
/// timers.cancel(&"election");
/// assert_eq!(timers.next_wakeup(), None);
/// ```
#[derive(Clone, Debug)]
pub struct Timers<N> {
    by_name: BTreeMap<N, Instant>,
    by_time: BTreeSet<(Instant, N)>,
}

impl<N> Default for Timers<N> {
    fn default() -> Self {
        Timers { by_name: BTreeMap::new(), by_time: BTreeSet::new() }
    }
}

impl<N: Clone + Ord + Debug> Timers<N> {
    /// Lets a timer fire once, at this time. It replaces a timer with the same name.
    pub fn set(&mut self, name: N, at: Instant) {
        self.cancel(&name);
        self.by_name.insert(name.clone(), at);
        self.by_time.insert((at, name));
    }

    /// Removes a timer, if it is set.
    pub fn cancel(&mut self, name: &N) {
        if let Some((name, at)) = self.by_name.remove_entry(name) {
            self.by_time.remove(&(at, name));
        }
    }

    /// Whether a timer is set and has not been taken.
    pub fn is_set(&self, name: &N) -> bool {
        self.by_name.contains_key(name)
    }

    /// Removes and returns the timers that are due, the earliest first.
    pub fn take_due(&mut self, now: Instant) -> Vec<N> {
        let due = self.by_time.iter().take_while(|(at, _)| *at <= now);
        let due: Vec<N> = due.map(|(_, name)| name.clone()).collect();
        for name in &due {
            tracing::debug!("timer {name:?} fires");
            self.cancel(name);
        }
        due
    }

    /// The time of the earliest timer.
    pub fn next_wakeup(&self) -> Option<Instant> {
        self.by_time.first().map(|(at, _)| *at)
    }
}
