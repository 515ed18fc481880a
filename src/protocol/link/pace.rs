//! The estimate of a path: its round trip, its rate, and the bytes that may be on their way.
//!
//! TCP would fill its buffers with minutes of data, and every probe would wait behind them. The window keeps that queue short: it
//! grows while answers come in time, and shrinks when they are late.

use std::time::Duration;

use crate::model::Instant;

/// Two seconds of a link of 32 kbit/s.
const WINDOW_MIN: u64 = 8000;
const WINDOW_MAX: u64 = 4 << 20;
/// Smaller segments would mostly carry headers. The largest leaves room for a seal.
pub(super) const SEGMENT_MIN: u64 = 4000;
const SEGMENT_MAX: u64 = 48_000;
/// The time that bytes may spend in queues.
const QUEUE_MAX: Duration = Duration::from_millis(500);
/// Assumed until the first answer.
const FIRST_ROUND_TRIP: Duration = Duration::from_secs(3);
/// A path that is full with a smaller window is *thin*.
const THIN_WINDOW: u64 = 64_000;
/// A path is thin after this many late answers in a row, and until this long after its last backlog. A stopped process causes only one.
const LATE_ANSWERS: u32 = 3;
const THIN_MEMORY: Duration = Duration::from_secs(60);
/// The time over which a rate is measured.
const RATE_SPAN: Duration = Duration::from_secs(3);

#[derive(Debug)]
pub(super) struct PathEstimate {
    /// The round trip without queues.
    least: Option<Duration>,
    /// The average round trip, with queues.
    pub usual: Duration,
    pub window: u64,
    pub is_thin: bool,
    late_answers: u32,
    /// The last time at which the path had a backlog.
    full_at: Instant,
    /// The shortest round trip ever, and the least time that the two nodes may have used of one.
    shortest: Duration,
    least_stall: Duration,
    /// Bytes per second during the last backlog.
    pub rate: Option<u64>,
    /// The start of the current measurement, with the bytes moved until then.
    meter: Option<(Instant, u64)>,
}

impl Default for PathEstimate {
    fn default() -> PathEstimate {
        let (usual, window) = (FIRST_ROUND_TRIP, 2 * WINDOW_MIN);
        PathEstimate {
            least: None,
            usual,
            window,
            is_thin: false,
            late_answers: 0,
            full_at: Instant::default(),
            shortest: Duration::MAX,
            least_stall: Duration::MAX,
            rate: None,
            meter: None,
        }
    }
}

impl PathEstimate {
    pub fn round_trip(&self) -> Option<Duration> {
        self.least
    }

    /// The shortest round trip ever, without the time of slow disks. A stall is only an upper bound, so a long one must not shorten the
    /// path for good (regression `far_link_after_a_slow_sync`).
    pub fn best(&self) -> Duration {
        self.least.map_or(Duration::MAX, |_| self.shortest.saturating_sub(self.least_stall))
    }

    pub fn segment(&self) -> u64 {
        (self.window / 16).clamp(SEGMENT_MIN, SEGMENT_MAX)
    }

    /// An answer came after `took`, of which the two nodes may have used `stall`. It confirmed `bytes` of those `in_flight`.
    pub fn on_answer(&mut self, took: Duration, stall: Duration, bytes: u64, in_flight: u64) {
        self.usual = if self.least.is_some() { (self.usual * 3 + took) / 4 } else { took };
        let (mut least, own) = (self.least.map_or(took, |least| least.min(took)), took.saturating_sub(stall));
        if in_flight <= SEGMENT_MIN && self.meter.is_none()
            || self.window == WINDOW_MIN && own > QUEUE_MAX * 8
        {
            // Hardly anything waited, so the path itself may have become longer.
            least += own.saturating_sub(least) / 16;
        }
        let is_late = own > least + QUEUE_MAX.max(least * 5 / 4);
        self.least = Some(least);
        (self.shortest, self.least_stall) = (self.shortest.min(took), self.least_stall.min(stall));
        self.late_answers =
            if is_late && in_flight > SEGMENT_MIN { self.late_answers.saturating_add(1) } else { 0 };
        if is_late {
            self.window = self.window.saturating_sub(bytes / 2).max(WINDOW_MIN);
            self.is_thin |= self.late_answers >= LATE_ANSWERS && self.window < THIN_WINDOW;
        } else if in_flight * 2 >= self.window {
            let is_empty = own < least + (QUEUE_MAX / 4).max(least / 4);
            self.window = (self.window + if is_empty { bytes * 2 } else { bytes / 2 }).min(WINDOW_MAX);
        }
        self.is_thin &= self.window < 2 * THIN_WINDOW;
    }

    /// The pipe has moved this many bytes so far. Only a backlog shows what the path can do.
    pub fn measure(&mut self, now: Instant, moved: u64, has_backlog: bool) {
        let (since, before) = *self.meter.get_or_insert((now, moved));
        if now.since(since) >= RATE_SPAN.max(self.usual) {
            self.rate = Some((moved - before) * 1000 / now.since(since).as_millis() as u64);
            self.meter = Some((now, moved));
        }
        self.meter = self.meter.filter(|_| has_backlog);
        self.full_at = if has_backlog { now } else { self.full_at };
        self.is_thin &= now.since(self.full_at) < THIN_MEMORY;
    }
}
