//! Runs of clusters whose nodes hold only some partitions. `sim partitions seeds=0..1000` plays random runs, and
//! `sim partitions scenario=NAME` plays one of the [`scenarios`].
//!
//! Eight promises are checked:
//! - `REPLY`: each request gets a reply, unless its node crashes or leaves.
//! - `OWN`: a read returns only values that were written to its key.
//! - `APART`: no message passes between two clusters.
//! - `DUR`: in the end, each node shows the last acknowledged write of each key, or a later one.
//! - `DROP`: when a node drops a replica, another disk has each of its versions, or a later one.
//! - `L-MOVE`: all moves and departures end within a minute after the last fault.
//! - `HELD`: in the end, exactly the owners hold each partition, and all of them serve.
//! - `MAJ`: a majority read that begins after a majority write was acknowledged returns this write or a later one.

mod disk;
mod harness;
mod random;
pub mod scenarios;
mod sweep;

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use reknit::testing::partitions::{PartitionedCluster, TestDisk};

use crate::disks::SimDisk;
use crate::run::WorldKind;
use crate::scenario::OnCrash;
use harness::PartitionHarness;
pub use harness::PartitionRun;
pub use sweep::{PartitionSweep, sweep};

/// Plays a scenario, or a random run. In the fast world, disks are in memory. In the full world, the real storage engine
/// runs on simulated disks, which lose or tear unsynced writes when a node crashes.
///
/// # Panics
/// There is no such scenario.
pub fn run(scenario: Option<&str>, seed: u64, world: WorldKind) -> PartitionRun {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    match world {
        WorldKind::Fast => play(scenario, PartitionedCluster::new(rng.random()), rng),
        WorldKind::Full => {
            let disk = move |name: char| SimDisk::new(seed, &name.to_string(), OnCrash::TearUnpersisted);
            play(scenario, PartitionedCluster::with_disks(rng.random(), disk), rng)
        }
    }
}

fn play<D: TestDisk>(
    scenario: Option<&str>,
    cluster: PartitionedCluster<D>,
    rng: ChaCha8Rng,
) -> PartitionRun {
    let mut run = PartitionHarness::new(cluster, rng);
    let steps = scenario.map_or(Some(random::play as fn(&mut PartitionHarness<D>)), scenarios::find);
    steps.expect("the scenario exists")(&mut run);
    run.finish()
}

#[cfg(test)]
mod tests {
    use crate::run::WorldKind;

    #[test]
    fn random_runs_keep_the_promises() {
        let worlds = [WorldKind::Fast, WorldKind::Fast, WorldKind::Fast, WorldKind::Full];
        for (seed, world) in (0..).zip(worlds) {
            let result = super::run(None, seed, world);
            assert_eq!(result.violations, Vec::<String>::new(), "seed {seed}\n{}", result.story);
            assert!(result.acknowledged > 20);
        }
    }

    #[test]
    fn scenarios_of_past_faults_keep_the_promises() {
        // Some faults need a certain order of messages, which only some seeds have.
        let runs = [
            ("each_thinks_the_other_owns", 1),
            ("nobody_hears_the_farewell", 60),
            ("new_nodes_meet_each_other_first", 20),
            ("new_nodes_on_slow_links", 1),
            ("import_with_gaps", 1),
            ("reply_to_an_earlier_process", 3),
            ("restored_copy_stays_apart", 1),
            ("used_copy_stays_apart", 1),
            ("empty_replica_joins_and_hands_off", 20),
        ];
        for (name, seeds) in runs {
            let sweep = super::sweep(Some(name), 0..seeds, WorldKind::Fast, false);
            assert!(sweep.has_passed(), "{}", sweep.text(name));
        }
    }

    #[test]
    fn a_seed_always_gives_the_same_run() {
        let story = || super::run(None, 7, WorldKind::Fast).story;
        assert_eq!(story(), story());
    }
}
