//! The tasks, threads and memory of this process.

use std::pin::Pin;

use crate::driver::Tasks;

/// Runs tasks on the caller's tokio runtime.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TokioTasks;

impl Tasks for TokioTasks {
    fn spawn(&self, task: Pin<Box<dyn Future<Output = ()> + Send>>) {
        tokio::spawn(task);
    }

    fn spawn_blocking(&self, work: Box<dyn FnOnce() + Send>) {
        tokio::task::spawn_blocking(work);
    }
}

/// Resident memory in bytes. The second number in `/proc/self/statm` counts resident pages.
pub(crate) fn resident_bytes() -> Option<u64> {
    let pages = std::fs::read_to_string("/proc/self/statm").ok()?;
    let pages: u64 = pages.split_whitespace().nth(1)?.parse().ok()?;
    Some(pages * rustix::param::page_size() as u64)
}
