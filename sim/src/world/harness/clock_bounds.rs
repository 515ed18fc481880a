//! Computes how wrong the wall clocks of a scenario can be.

use std::time::Duration;

use reknit::internals::model::WallTime;
use reknit::internals::node::Settings;

use super::script::START_INTERVAL;
use crate::check::clock::ClockBounds;
use crate::clocks::START_MILLIS;
use crate::scenario::{Draw, Scenario, Step};

/// Maximum length of a run, in seconds. Limits the effect of clock drift.
const RUN_SECONDS_MAX: u64 = 3_600;

/// The greatest error of any wall clock at any time of the run.
pub fn clock_bounds(scenario: &Scenario, settings: &[Settings]) -> ClockBounds {
    let models = scenario.clocks.nodes.iter().map(|(_, model)| model).chain([&scenario.clocks.all]);
    let (mut behind, mut ahead) = (0_u64, 0_u64);
    for model in models {
        let (Draw::Each(skew) | Draw::Once(skew)) = &model.skew;
        let drift = model.drift_ppm.unsigned_abs().saturating_mul(RUN_SECONDS_MAX) / 1_000 + 1;
        let granularity = model.granularity.as_millis() as u64;
        behind = behind.max(skew.start().min(&0).unsigned_abs() + granularity + drift);
        ahead = ahead.max(skew.end().max(&0).unsigned_abs() + drift);
    }
    let mut frozen = Duration::ZERO;
    for timed in &scenario.timeline {
        match &timed.step {
            Step::Skew(_, millis) | Step::Jump(_, millis) => {
                behind += millis.min(&0).unsigned_abs();
                ahead += millis.max(&0).unsigned_abs();
            }
            Step::Freeze(_) => frozen = frozen.max(scenario.end() - timed.at + START_INTERVAL),
            _ => {}
        }
    }
    ClockBounds {
        epoch: WallTime(START_MILLIS),
        behind_max: Duration::from_millis(behind) + frozen,
        ahead_max: Duration::from_millis(ahead),
        drift_max: settings.first().map_or(Duration::ZERO, |settings| settings.clock_drift_max),
    }
}
