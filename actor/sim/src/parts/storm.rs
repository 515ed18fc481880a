//! Draws storms for any cluster: short periods, the *gusts*, in which bad links and instant restarts come all at once.
//!
//! Single long faults stop a system, and then little can go wrong. In a gust it keeps working, so faults meet its messages.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use super::draws::{Draws, readable};
use super::faults::{LinkStep, Moment};
use super::figures::Draw;
use super::links::NetworkModel;
use super::messages::{ANY_KIND, Fate, MessageFault};

const MILLI: Duration = Duration::from_millis(1);
/// Maximum number of restarts in one storm, apart from chance. The same holds for changes of the delay.
const BLOWS_MAX: u32 = 400;

/// The strength of a storm, and the kinds of its faults.
#[derive(Clone, Copy, Debug)]
pub struct Storm {
    pub loses: bool,
    pub duplicates: bool,
    pub delays: bool,
    pub restarts: bool,
    /// The least and the greatest of the mean times between two restarts.
    pub gaps: [Duration; 2],
}

/// A fault of a storm.
#[derive(Clone, Debug)]
pub enum StormStep {
    Links(LinkStep<String>),
    /// Delays a message until after the restart that follows this step.
    Hold(MessageFault),
    /// A power loss, now or at the next such moment. The node is on again at `until`.
    Restart {
        node: String,
        moment: Option<Moment>,
        until: Duration,
    },
}

impl Storm {
    /// The steps of these gusts, which must be in order. The links become `usual` after each.
    pub fn draw(
        &self,
        draws: &mut Draws,
        nodes: &[String],
        gusts: &[Range<Duration>],
        usual: &NetworkModel,
    ) -> Vec<(Duration, StormStep)> {
        let length: Duration = gusts.iter().map(|gust| gust.end - gust.start).sum();
        let gap_min = MILLI.max(length / BLOWS_MAX);
        let gap = draws.log_between(self.gaps[0], self.gaps[1]).max(gap_min);
        let longest = draws.log_between(40 * MILLI, 600 * MILLI);
        let weather = [
            (self.loses, LinkStep::Loss(draws.share(50, 350)), LinkStep::Loss(usual.loss)),
            (
                self.duplicates,
                LinkStep::Duplicate(draws.share(10, 250)),
                LinkStep::Duplicate(usual.duplicate),
            ),
            (self.delays, delay_up_to(longest), LinkStep::Delay(usual.delay.clone())),
        ];
        let has_lulls = self.delays && draws.chance(60);
        let (mut steps, mut back) = (Vec::new(), BTreeMap::new());
        for gust in gusts {
            for (_, worse, before) in weather.iter().filter(|(is_on, ..)| *is_on).cloned() {
                steps.extend([(gust.start, StormStep::Links(worse)), (gust.end, StormStep::Links(before))]);
            }
            if has_lulls {
                // In a lull, whole conversations overtake the messages from before it.
                let delays = [readable(longest / 16), longest].map(delay_up_to).map(StormStep::Links);
                steps.extend(
                    times(draws, gust, gap_min.max(longest / 3)).into_iter().zip(delays.into_iter().cycle()),
                );
            }
            for at in times(draws, gust, gap) {
                let order = draws.shuffled(nodes);
                if back.get(&order[0]).is_none_or(|back| *back < at) {
                    back.insert(order[0].clone(), self.blow(draws, &order, at, &mut steps));
                }
            }
        }
        steps
    }

    /// Restarts the first of these nodes, and may hold a message from or to it. Returns the time at which it is on again.
    fn blow(
        &self,
        draws: &mut Draws,
        nodes: &[String],
        mut at: Duration,
        steps: &mut Vec<(Duration, StormStep)>,
    ) -> Duration {
        let moment = draws.weighted(&[(2, None), (1, Some(Moment::AfterSync)), (2, Some(Moment::MidSend))]);
        // A crash at a moment needs time to meet it.
        let down = if moment.is_some() { draws.log_between(5 * MILLI, 80 * MILLI) } else { MILLI };
        if self.delays && nodes.len() > 1 && draws.chance(30) {
            let (ends, lead) = (draws.shuffled(&nodes[..2]), draws.log_between(5 * MILLI, 200 * MILLI));
            let fate = Fate::Delay(lead + down + draws.log_between(MILLI, 1000 * MILLI));
            let (kind, from, to) = (ANY_KIND.to_owned(), ends[0].clone(), ends[1].clone());
            steps.push((at, StormStep::Hold(MessageFault { fate, positions: 1..=1, kind, from, to })));
            at += lead;
        }
        if self.restarts {
            steps.push((at, StormStep::Restart { node: nodes[0].clone(), moment, until: at + down }));
        }
        at + down
    }
}

fn delay_up_to(longest: Duration) -> LinkStep<String> {
    LinkStep::Delay(Draw::Each(MILLI..=longest))
}

/// Random times within a period, `gap` apart on average.
fn times(draws: &mut Draws, period: &Range<Duration>, gap: Duration) -> Vec<Duration> {
    let all = std::iter::successors(Some(period.start), |at| Some(*at + draws.exponential(gap)));
    all.skip(1).take_while(|at| *at < period.end).collect()
}
