//! Histograms of the time that turns spend in the storage engine.

use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::{Registry, Unit};

use crate::storage::engine::TurnTimesObserver;

/// Upper bounds of the buckets, in seconds.
const BUCKETS: [f64; 14] =
    [0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 10.0];

/// The histograms. Clones share them.
#[derive(Clone, Debug)]
pub struct StorageMetrics {
    appends: Histogram,
    flush_waits: Histogram,
}

impl Default for StorageMetrics {
    fn default() -> StorageMetrics {
        StorageMetrics { appends: Histogram::new(BUCKETS), flush_waits: Histogram::new(BUCKETS) }
    }
}

impl StorageMetrics {
    /// Adds the histograms to a registry.
    pub fn register(&self, registry: &mut Registry) {
        let help = "Time to append a turn to the write-ahead log and sync it";
        registry.register_with_unit("storage_append_duration", help, Unit::Seconds, self.appends.clone());
        let help = "Time for which a turn waited for the flush of earlier turns";
        registry.register_with_unit("storage_flush_wait", help, Unit::Seconds, self.flush_waits.clone());
    }

    /// An observer that records the times of an engine.
    pub fn observer(&self) -> TurnTimesObserver {
        let StorageMetrics { appends, flush_waits } = self.clone();
        Box::new(move |times| {
            appends.observe(times.append.as_secs_f64());
            flush_waits.observe(times.flush_wait.as_secs_f64());
        })
    }
}
