//! Size of the measurements. A full run takes about twenty minutes on two cores, a quick one about six.

use std::time::Duration;

/// The parameters of all measurements.
#[derive(Clone, Debug)]
pub struct BenchSize {
    /// Number of rounds of the throughput table. It is odd, so that the median is the result of one round.
    pub rounds: usize,
    /// Duration of one load.
    pub time: Duration,
    /// Number of samples of the replication lag.
    pub samples: usize,
    /// Numbers of writes that a node misses, one per row.
    pub missed: Vec<usize>,
    /// Numbers of keys in a store, one per row.
    pub keys: Vec<u64>,
    /// Cluster sizes, one per row.
    pub nodes: Vec<usize>,
    /// Number of keys in the cluster whose partitions move.
    pub placed_keys: u64,
    /// Numbers of nodes and of partitions in idle clusters, one pair per row.
    pub idle_clusters: Vec<(usize, usize)>,
    /// Numbers of entries in the stores to sync, one table each.
    pub entries: Vec<usize>,
    /// Number of random runs in the fast world.
    pub fast_runs: usize,
    /// Number of random runs in the full world.
    pub full_runs: usize,
}

impl BenchSize {
    /// The size of the published tables.
    pub fn full() -> BenchSize {
        BenchSize {
            rounds: 3,
            time: Duration::from_millis(1500),
            samples: 1_000,
            missed: vec![10_000, 100_000],
            keys: vec![10_000, 100_000, 1_000_000],
            nodes: vec![1, 2, 3, 5, 7],
            placed_keys: 1_000_000,
            idle_clusters: vec![(3, 64), (3, 1024), (24, 1024)],
            entries: vec![10_000, 1_000_000],
            fast_runs: 400,
            full_runs: 20,
        }
    }

    /// A small size that shows whether everything works.
    pub fn quick() -> BenchSize {
        BenchSize {
            rounds: 1,
            time: Duration::from_millis(500),
            samples: 200,
            missed: vec![10_000],
            keys: vec![10_000],
            nodes: vec![1, 3],
            placed_keys: 20_000,
            idle_clusters: vec![(3, 1024)],
            entries: vec![10_000],
            fast_runs: 50,
            full_runs: 5,
        }
    }
}
