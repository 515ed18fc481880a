//! Mutants: known bugs that are built into the node on purpose, to prove that the simulator finds them.
//!
//! `sim/mutants/` defines them as patches, so the shipped source contains none. [`source`] applies all patches to a
//! copy of the workspace and compiles the simulator there. The variable [`SWITCH`] then selects one mutant per process.

pub mod hunt;
pub mod kill_table;
pub mod measure;
pub mod patches;
pub mod search;
pub mod source;

use std::sync::LazyLock;

use serde::Deserialize;

use crate::plan;

/// The environment variable that switches on a mutant in a patched simulator.
pub const SWITCH: &str = "SIM_MUTANT";

/// The files of `sim/mutants/`, in the order in which their patches are applied.
const FILES: [(&str, &str); 17] = [
    ("order.yaml", include_str!("../mutants/order.yaml")),
    ("storage.yaml", include_str!("../mutants/storage.yaml")),
    ("conflicts.yaml", include_str!("../mutants/conflicts.yaml")),
    ("replication.yaml", include_str!("../mutants/replication.yaml")),
    ("garbage_collection.yaml", include_str!("../mutants/garbage_collection.yaml")),
    ("dropping.yaml", include_str!("../mutants/dropping.yaml")),
    ("anti_entropy.yaml", include_str!("../mutants/anti_entropy.yaml")),
    ("membership.yaml", include_str!("../mutants/membership.yaml")),
    ("levels.yaml", include_str!("../mutants/levels.yaml")),
    ("store.yaml", include_str!("../mutants/store.yaml")),
    ("partitions.yaml", include_str!("../mutants/partitions.yaml")),
    ("collections.yaml", include_str!("../mutants/collections.yaml")),
    ("queues.yaml", include_str!("../mutants/queues.yaml")),
    ("turns.yaml", include_str!("../mutants/turns.yaml")),
    ("health.yaml", include_str!("../mutants/health.yaml")),
    ("damage.yaml", include_str!("../mutants/damage.yaml")),
    ("lifecycle.yaml", include_str!("../mutants/lifecycle.yaml")),
];

/// All mutants, in the order in which their patches are applied.
pub static ALL: LazyLock<Vec<Mutant>> = LazyLock::new(|| {
    let read = |(file, text): (&str, &str)| -> Vec<Mutant> {
        let mutants = serde_saphyr::from_str(text);
        mutants.unwrap_or_else(|error| panic!("sim/mutants/{file} is not a list of mutants: {error}"))
    };
    FILES.into_iter().flat_map(read).collect()
});

/// A known bug that can be switched on.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mutant {
    /// The unique name.
    pub id: String,
    /// How hard it is to find.
    pub class: Class,
    /// The kind of runs that must find it.
    #[serde(default)]
    pub hunt: HuntingGround,
    /// The scenario to try first, before the one in its row of the table.
    pub scenario: Option<String>,
    /// The effect of the bug, in one sentence.
    pub effect: String,
    /// The changes that add the bug to the source.
    pub edits: Vec<patches::Replacement>,
}

/// The number of random runs within which the simulator must find a mutant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Class {
    /// 10 runs.
    Easy,
    /// 100 runs.
    Medium,
    /// 2,000 runs. All scenarios are played first.
    Hard,
}

impl Class {
    /// The maximum number of runs.
    pub fn runs_max(self) -> u64 {
        match self {
            Class::Easy => 10,
            Class::Medium => 100,
            Class::Hard => 2_000,
        }
    }
}

/// The kind of runs that must find a mutant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HuntingGround {
    /// Random runs of whole nodes.
    #[default]
    Runs,
    /// Tests of large clusters that consist of member tables only.
    Membership,
    /// The crash-point campaign of the storage engine.
    Storage,
    /// Random runs of nodes that hold only some partitions.
    Partitions,
    /// Tiny runs, without the help of any written scenario.
    Tiny,
    /// Random runs of sites, likewise.
    Sites,
    /// Random runs with collections, likewise.
    Collections,
    /// Mixed runs, likewise.
    Mixed,
    /// Runs with a small disk or a copy that is cut off, likewise.
    Service,
    /// Runs of queues, likewise.
    Queues,
    /// Runs of long work, likewise.
    Turns,
    /// Runs with damaged pages, likewise.
    Damage,
    /// Runs of ships that call in turn, likewise.
    Fleet,
    /// Runs of clients that use their own writes at once, likewise.
    OwnWrites,
    /// Runs in which nodes act on less than their cluster knows, likewise.
    Unseen,
    /// Runs of first copies and large backlogs, likewise.
    Copies,
    /// Runs of new nodes, departures and new policies, likewise.
    Lifecycle,
}

impl HuntingGround {
    /// The name of the random runs that must find a mutant without any written scenario.
    fn random_runs(self) -> Option<&'static str> {
        match self {
            HuntingGround::Tiny => Some(plan::RANDOM_TINY),
            HuntingGround::Sites => Some(plan::RANDOM_SITES),
            HuntingGround::Collections => Some(plan::RANDOM_COLLECTIONS),
            HuntingGround::Mixed => Some(plan::RANDOM_MIXED),
            HuntingGround::Turns => Some(plan::turns::NAME),
            HuntingGround::Damage => Some(plan::damage::NAME),
            HuntingGround::Fleet => Some(plan::fleet::NAME),
            HuntingGround::OwnWrites => Some(plan::own_writes::NAME),
            HuntingGround::Copies => Some(plan::copies::NAME),
            HuntingGround::Unseen => Some(plan::unseen::NAME),
            HuntingGround::Lifecycle => Some(plan::lifecycle::NAME),
            HuntingGround::Service => Some(plan::service::NAME),
            HuntingGround::Queues => Some(plan::queues::NAME),
            HuntingGround::Runs
            | HuntingGround::Membership
            | HuntingGround::Storage
            | HuntingGround::Partitions => None,
        }
    }
}

/// The mutant with this id.
pub fn find(id: &str) -> Option<&'static Mutant> {
    ALL.iter().find(|mutant| mutant.id == id)
}

/// The id of the mutant that is switched on in this process.
pub fn chosen() -> Option<&'static str> {
    static CHOSEN: LazyLock<Option<String>> = LazyLock::new(|| std::env::var(SWITCH).ok());
    CHOSEN.as_deref()
}
