//! Old paths of modules, types, functions and constants.
//!
//! Each module here is named after the module that re-exports its content: `model_version` after `model::version`.
#![allow(missing_docs, reason = "the current names have the documentation")]

pub mod root {
    pub mod ghost {
        pub use crate::oracle::{OpId, Oracle as Ghost, VIOLATIONS_MAX};
    }
    pub mod kills {
        pub use crate::mutants::hunt::{Kill, hunt};
        pub use crate::mutants::kill_table::table;
    }
}

pub mod args {
    pub use crate::args::SimCommand as Command;
}

pub mod check {
    pub use crate::check::dump::{accounted_for as covered, member_names as members};
    pub use crate::check::violation::abbreviated as named;
    pub mod conv {
        pub use crate::check::convergence::{agree, differences};
    }
    pub mod dur {
        pub use crate::check::durability::{holders, holds, lost_write};
    }
    pub mod hist {
        pub use crate::check::histories::HistoryChecker as Histories;
    }
    pub mod idx {
        pub use crate::check::index::judge;
    }
    pub mod memb {
        pub use crate::check::membership::{
            MembershipClaims as Sayings, MembershipViews as Minds, StoredMembers as Table,
            TrueState as Truth, calm_after, crash_detected_within as death_noticed_within, judge_death,
            judge_tables as judge, return_detected_within as return_noticed_within, stored_members as table,
        };
    }
    pub mod merk {
        pub use crate::check::range_digests::judge;
    }
    pub mod noinv {
        pub use crate::check::no_invention::SubmittedWrites as Submitted;
    }
    pub mod nores {
        pub use crate::check::no_resurrection::{may_be_hidden, resurrected};
    }
    pub mod ord {
        pub use crate::check::rank::VersionRank as Rank;
        pub use crate::check::version_order::{Regression as Fall, regression as fall};
    }
    pub mod repl {
        pub use crate::check::replication::judge;
    }
    pub mod sib {
        pub use crate::check::siblings::{SiblingChecker as Siblings, seen_by_client as saw};
    }
}

pub mod check_clock {
    pub use crate::check::clock::{judge_lead as judge_far, judge_order as judge};
}

pub mod check_dot {
    pub use crate::check::dot::{matches as fits, matches_reply as fits_written};
}

pub mod check_facts {
    pub use crate::check::facts::AckedWrite as Written;
}

pub mod disks {
    pub use crate::disks::{
        DiskFault as Fails, DiskImage as Image, PoweredDisk as Powered, SyncCrash as AtSync,
    };
}

pub mod links {
    pub use crate::links::{FrameCopy as Arrival, SimLinks as Links};
}

pub mod members {
    pub use crate::members::scenarios as stories;
}

pub mod members_figures {
    pub use crate::members::figures::{MeasurementPlan as Plan, SpreadFigures as Spread};
}

pub mod members_world {
    pub use crate::members::world::{MemberSetup as Setup, MembershipWorld as World, TrackedFact as Watched};
}

pub mod panics {
    pub use crate::panics::catch_panic as caught;
}

pub mod plan {
    pub use crate::plan::{RUN_TIME as LIFE, random_run as life, random_run_with as life_with};
    pub mod dice {
        pub use crate::plan::draws::{Draws as Dice, readable};
    }
}

pub mod plan_kinds {
    pub use crate::plan::kinds::FaultKind as Kind;
}

pub mod random {
    pub use crate::random::MomentRng as Moment;
}

pub mod report {
    pub use crate::report::EventPrinter as Ladder;
}

pub mod report_recording {
    pub use crate::report::recording::{
        Delivery as Fate, HeldVersions as Held, RecordedEvent as Happening, RecordedRequest as Asked,
        RecordedVersion as Shown, SentMessage as Flight,
    };
}

pub mod run {
    pub use crate::outcome::{hex, just};
    pub use crate::run::{
        RunOptions as Options, RunOutcome as Outcome, RunVerdict as Verdict, WorldKind as World,
        run_folder as files_of,
    };
}

pub mod scenario {
    pub use crate::scenario::{CheckedNodes as Place, NetworkModel as Network};
    pub mod line {
        pub use crate::scenario::lexer::{
            Keys, LineReader as Line, SyntaxError as Complaint, Word, numbered, range_of, show_word, words,
        };
    }
    pub mod stage {
        pub use crate::scenario::power::{PowerState as Power, PowerStates as Stage};
    }
}

pub mod scenario_figures {
    pub use crate::scenario::figures::buggify as quirks;
}

pub mod scenario_parse {
    pub use crate::scenario::parse::{
        all_scenarios as all_stories, is_scenario as is_story, scenarios_in as stories_in,
    };
}

pub mod scenario_verbs {
    use crate::scenario::Boundary;
    pub use crate::scenario::operands::OFFSET_MAX;

    /// The boundaries within a turn, by their earlier words.
    pub const BOUNDARIES: &[(&str, Boundary)] = &[
        ("before-persist", Boundary::BeforePersist),
        ("after-persist", Boundary::AfterPersist),
        ("mid-send", Boundary::MidSend),
        ("io-error", Boundary::IoError),
        ("disk-full", Boundary::DiskFull),
    ];
}

pub mod sweep {
    pub use crate::sweep::FailureGroup as Failure;
    pub type Stories<'a> = &'a (dyn Fn(u64) -> crate::scenario::Scenario + Sync);
}

pub mod trace {
    pub use crate::trace::{TraceDetail as Fact, TraceEvent as Event, TraceObserver as Watch};
}

pub mod world {
    pub use crate::world::order::outputs_before_crash as dies_after;
    pub use crate::world::{
        FinishedWorld as Played, Harness as Stage, NodeSummary as State, RunResult as Ending,
    };
    pub mod asks {
        pub use crate::world::requests::{
            ExpectedReply as Expected, delete, describe as shown, get, put, status,
        };
    }
    pub mod stage {
        pub use crate::world::harness::{Harness as Stage, NodeStart as Birth};
    }
}

pub mod world_fast {
    pub use crate::world::fast::run as play;
}

pub mod world_full {
    pub use crate::world::full::run as play;
}

pub mod world_settings {
    pub use crate::world::settings::convergence_bound as quiet_bound;
}

#[cfg(test)]
#[path = "paths_tests.rs"]
mod tests;
