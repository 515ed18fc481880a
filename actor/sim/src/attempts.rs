//! Tells the checker which calls of a history are attempts at one operation.
//!
//! Users build a [`Call`] from its fields and pass a plain slice to the checker, so neither can carry this. Each run has a
//! thread of its own, which notes the operation of each call.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use crate::cluster::Call;

thread_local! {
    /// The time and the operation of each call in the history of this thread's run.
    static CALLS: RefCell<Vec<(Duration, u64)>> = const { RefCell::new(Vec::new()) };
}

/// Notes the next call of the run.
pub(crate) fn note_attempt(asked: Duration, operation: u64) {
    CALLS.with_borrow_mut(|calls| calls.push((asked, operation)));
}

/// The attempts of each operation, in the order in which the operations began.
///
/// A history is that of the run if it has a call for each of the run's calls, at the same time. Its requests and replies
/// may be translated. In any other history, each call is an operation.
pub(crate) fn by_operation<Q, R>(history: &[Call<Q, R>]) -> Vec<Vec<&Call<Q, R>>> {
    CALLS.with_borrow(|calls| {
        let is_of_run = calls.iter().map(|(asked, _)| *asked).eq(history.iter().map(|call| call.asked));
        if !is_of_run {
            return history.iter().map(|call| vec![call]).collect();
        }
        let mut operations: BTreeMap<u64, Vec<_>> = BTreeMap::new();
        for (call, (_, operation)) in history.iter().zip(calls) {
            operations.entry(*operation).or_default().push(call);
        }
        operations.into_values().collect()
    })
}
