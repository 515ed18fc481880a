//! Tells a slow disk from a busy moment: it is slow only if all its syncs are, for seconds.

use std::time::Duration;

use crate::model::Instant;

/// A longer sync is slow.
const SYNC_TIME_MAX: Duration = Duration::from_millis(100);
/// A disk is slow once slow syncs in a row have taken this long. Each counts for half of it at most.
const STREAK_MAX: Duration = Duration::from_secs(5);
/// A disk is sound again after this time without a slow sync.
const MEMORY: Duration = Duration::from_secs(15);

#[derive(Debug, Default)]
pub(crate) struct SyncWatch {
    /// The time of the last turn.
    pub last: Duration,
    streak: Duration,
    forgets_at: Instant,
}

impl SyncWatch {
    /// A turn that began at this time has waited for the disk. One without writes takes no time.
    pub fn on_turn(&mut self, began: Instant, time: Duration) {
        self.last = time;
        let is_quick = !time.is_zero() && time < SYNC_TIME_MAX;
        if began >= self.forgets_at || is_quick && !self.is_slow() {
            self.streak = Duration::ZERO;
        }
        if time >= SYNC_TIME_MAX {
            self.streak += time.min(STREAK_MAX / 2);
            self.forgets_at = began + time + MEMORY;
        }
    }

    pub fn is_slow(&self) -> bool {
        self.streak >= STREAK_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_slow_syncs_in_a_row_make_a_disk_slow_and_only_for_a_while() {
        for (millis, is_slow) in [
            (vec![60_000], false),
            ([2000, 2000, 5].repeat(9), false),
            ([1000, 0].repeat(5), true),
            (vec![3000, 3000, 5], true),
            ([&[3000; 2][..], &[50; 301]].concat(), false),
        ] {
            let (mut watch, mut now) = (SyncWatch::default(), Instant::default());
            for time in millis.iter().copied().map(Duration::from_millis) {
                watch.on_turn(now, time);
                now = now + time;
            }
            assert_eq!(watch.is_slow(), is_slow, "{millis:?}");
        }
    }
}
