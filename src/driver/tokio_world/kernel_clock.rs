//! Asks the kernel whether a service such as NTP sets the wall clock.

use std::time::Duration;

use crate::model::Instant;

/// An answer of the kernel is used for this long.
const ASK_INTERVAL: Duration = Duration::from_secs(1);

/// The last answer, with its time.
#[derive(Debug, Default)]
pub(super) struct KernelClock(Option<(Instant, bool)>);

impl KernelClock {
    pub fn is_synchronized(&mut self, now: Instant) -> bool {
        self.0.take_if(|(asked, _)| now.since(*asked) >= ASK_INTERVAL);
        self.0.get_or_insert_with(|| (now, ask_kernel())).1
    }
}

/// The error grows to 16 s while no service renews it. `timedatectl` goes by the same limit.
#[cfg(target_os = "linux")]
#[allow(unsafe_code, reason = "no library reads this figure without also offering to set the clock")]
fn ask_kernel() -> bool {
    const ERROR_MICROS_MAX: libc::c_long = 16_000_000;
    // SAFETY: the structure has only integers, so zeros are valid. With `modes` at zero, the call only fills it in.
    let (status, state) = unsafe {
        let mut state: libc::timex = std::mem::zeroed();
        (libc::adjtimex(&raw mut state), state)
    };
    status >= 0 && state.maxerror < ERROR_MICROS_MAX
}

#[cfg(not(target_os = "linux"))]
fn ask_kernel() -> bool {
    false
}
