//! ARRIVES and THRIFT: between sites, data takes about the time and the bytes that its links need for it. QUEUED: it waits on the disk.
//!
//! All bounds follow from the scenario alone, and not from anything that the nodes do.

use std::collections::BTreeSet;
use std::time::Duration;

use reknit::internals::model::Ack;

use super::Finding;
use super::promises::{ARRIVES, QUEUED, THRIFT};
use crate::scenario::calls::{ApplyPart, CallKind, PartAction, StoreCall};
use crate::scenario::sites::SiteLink;
use crate::scenario::{Boundary, ProcessStep, Scenario, Step};

/// The name and the timestamp of a version. Simulated links compress nothing.
const VERSION_BYTES: u64 = 90;
/// One small message and its answer, with all headers.
const EXCHANGE_BYTES: u64 = 900;
/// The messages of two replicas that meet.
const MEETING_BYTES: u64 = 12_000;
/// Bytes per second of an idle link: a metered one (100 MB a month), and a long one.
const METERED_IDLE: u64 = 38;
const LONG_IDLE: u64 = 300;
/// On any other link: the pings of both ends in one `probe_interval`, and the tables and digests for each replica.
const PROBE_BYTES: u64 = 2 * EXCHANGE_BYTES;
const TABLE_BYTES: u64 = EXCHANGE_BYTES;
/// The time to notice a link, and to meet over it.
const START: Duration = Duration::from_secs(30);
/// A plain transfer also needs these round trips: TCP, TLS, the request and the slow start.
const PLAIN_ROUND_TRIPS: u32 = 6;

/// A step of a transfer has at most the bytes of this many round trips, each with the time that a line may queue.
const STEP_ROUND_TRIPS: u64 = 40;
const LINE_QUEUE: Duration = Duration::from_millis(250);
/// It has these bytes on any line, until that is measured.
const STEP_BYTES_MIN: u64 = 300_000;

/// The work that a scenario gives its links.
#[derive(Debug, Default)]
pub(crate) struct LinkWork {
    /// The bytes of all versions, as often as they have to cross one link.
    data: u64,
    /// The bytes of the largest write.
    largest: u64,
    /// The replicas of one node.
    own_replicas: u64,
    exchanges: u64,
    /// Starts and returns of nodes.
    arrivals: u64,
    /// The replicas that one node meets then.
    replicas: u64,
}

impl LinkWork {
    pub fn of(scenario: &Scenario) -> LinkWork {
        let nodes = scenario.all_nodes().count() as u64;
        let partitions =
            scenario.placements().map(|rules| rules.partitions().len() as u64).max().unwrap_or(0);
        let mut work = LinkWork { arrivals: 2, replicas: nodes * (1 + partitions), ..LinkWork::default() };
        work.own_replicas = 1 + partitions;
        // With rules, a write goes to an owner and from there to the others.
        let (mut crossings, mut moments) = (if partitions > 0 { nodes } else { 1 }, BTreeSet::new());
        for timed in &scenario.timeline {
            let (bytes, ack) = match &timed.step {
                Step::Put { key, value, options, .. } => (key.len() + value.len(), options.ack),
                Step::Delete { key, options, .. } => (key.len(), options.ack),
                Step::Change { key, .. } | Step::Get { key, .. } => (key.len(), Ack::Majority),
                Step::Call { call: StoreCall { kind: CallKind::Apply(parts), .. }, .. } => {
                    let size = |part: &ApplyPart| match &part.action {
                        PartAction::Put { value, size, .. } => size.unwrap_or(value.len()),
                        _ => 0,
                    };
                    (parts.iter().map(size).sum(), Ack::Majority)
                }
                // With rules, a listing fetches the values.
                Step::Call { .. } if partitions > 0 => {
                    (crossings, work.arrivals) = (crossings + 1, work.arrivals + 1);
                    continue;
                }
                step => {
                    // Bytes in transit end with a process.
                    crossings += u64::from(matches!(
                        step,
                        Step::Crash { .. }
                            | Step::Process(_, ProcessStep::Stop)
                            | Step::Wipe(_)
                            | Step::Restore(_)
                    ));
                    // A repaired node may copy all data again.
                    crossings += u64::from(matches!(step, Step::Crash { boundary: Boundary::Damage, .. }));
                    work.arrivals += u64::from(!matches!(step, Step::Expect(_)));
                    continue;
                }
            };
            work.data += bytes as u64 + VERSION_BYTES;
            work.largest = work.largest.max(bytes as u64);
            work.exchanges += if ack == Ack::Local && partitions == 0 {
                u64::from(moments.insert(timed.at))
            } else {
                nodes
            };
        }
        LinkWork { data: work.data * crossings, ..work }
    }

    /// The time from the end of the faults by which all nodes have all data. A hub stores a value before it passes it on.
    pub fn time_max(&self, links: &[SiteLink]) -> Duration {
        let time = |link: &SiteLink| {
            let own = (link.time_of(self.data) + link.round_trip * PLAIN_ROUND_TRIPS) * 3 / 2;
            let Some((on, period)) = link.online else { return own };
            let periods = own.div_duration_f64(on.saturating_sub(START).max(on / 4)).ceil() as u32;
            period.saturating_mul(periods.saturating_add(1))
        };
        let mut times: Vec<Duration> = links.iter().map(time).collect();
        times.sort();
        START + times.iter().rev().take(2).sum::<Duration>()
    }

    pub fn judge_time(allowed: Duration) -> Finding {
        Finding::new(
            ARRIVES,
            format!("the replicas still differ after {} s, which their links allow", allowed.as_secs()),
        )
    }

    /// Judges the bytes that wait for a link. Each replica may have a step and a push under way in each direction.
    pub fn judge_queue(&self, link: &SiteLink, bytes: u64) -> Option<Finding> {
        let round_trip = link.kbit * (link.round_trip + LINE_QUEUE).as_millis() as u64 / 8;
        let step = (round_trip * STEP_ROUND_TRIPS).max(STEP_BYTES_MIN);
        let allowed = self.own_replicas * 2 * (step + 2 * self.largest);
        (bytes > allowed)
            .then(|| Finding::new(QUEUED, format!("{bytes} bytes wait for {link}, more than {allowed}")))
    }

    /// Judges the bytes that have crossed a link until `at`.
    pub fn judge_bytes(
        &self,
        scenario: &Scenario,
        link: &SiteLink,
        at: Duration,
        bytes: u64,
    ) -> Option<Finding> {
        let (data, rest) = (self.data, self.rest(scenario, link, at));
        (bytes > data * 13 / 10 + rest).then(|| {
            Finding::new(THRIFT, format!("{link} carried {bytes} bytes: more than 1.3 times {data} of data, and {rest} for the rest"))
        })
    }

    /// Judges the far links between two zones together. A value crosses them once, and once more if a gateway fails meanwhile.
    pub fn judge_zones(
        &self,
        scenario: &Scenario,
        links: &[(&SiteLink, u64)],
        at: Duration,
    ) -> Option<Finding> {
        let is_outage = |step: &Step| {
            matches!(
                step,
                Step::Isolate(_) | Step::Partition(_) | Step::Cut { .. } | Step::Pause(_) | Step::Mode { .. }
            )
        };
        let data =
            self.data * (1 + scenario.timeline.iter().filter(|timed| is_outage(&timed.step)).count() as u64);
        let bytes: u64 = links.iter().map(|(_, bytes)| bytes).sum();
        let rest: u64 = links.iter().map(|(link, _)| self.rest(scenario, link, at)).sum();
        (bytes > data * 13 / 10 + rest).then(|| {
            let (first, others) = (links[0].0, links.len() - 1);
            let text = format!(
                "{first} and {others} other links between the same zones carried {bytes} bytes: more than 1.3 times {data} of data, and {rest} for the rest"
            );
            Finding::new(THRIFT, text)
        })
    }

    /// The bytes beside the data that a link may have carried until `at`.
    fn rest(&self, scenario: &Scenario, link: &SiteLink, at: Duration) -> u64 {
        let sites = &scenario.sites;
        let idle = match link.round_trip.as_millis() {
            _ if link.ends.iter().any(|end| sites.metered.contains(end)) => METERED_IDLE,
            300.. => LONG_IDLE,
            _ => {
                PROBE_BYTES * 1000
                    / (scenario.config.probe_interval.map_or(500, |it| it.as_millis() as u64)).max(1)
                    + 2 * self.replicas * TABLE_BYTES
                        / scenario.config.gossip_interval_min.map_or(60, |it| it.as_secs().max(1))
            }
        };
        let returns = sites
            .links
            .iter()
            .filter_map(|link| link.online)
            .map(|(_, period)| at.as_secs() / period.as_secs());
        let meetings = (self.arrivals + returns.sum::<u64>()) * self.replicas;
        self.exchanges * EXCHANGE_BYTES + meetings * MEETING_BYTES + idle * at.as_secs()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::parse::parse;

    #[test]
    fn the_bounds_follow_from_the_link_and_the_data() {
        let text = "cluster: { nodes: a b }\nsites: { links: [b -> a rate=80kbit rtt=1s] }\ntimeline: [1s put b k v size=999909]";
        let scenario = parse("test", text).unwrap();
        let (work, links) = (LinkWork::of(&scenario), &scenario.sites.links);
        assert_eq!(work.time_max(links).as_secs(), 30 + (100 + 6) * 3 / 2);
        assert_eq!(LinkWork::judge_time(START).code, "ARRIVES");
        let code = |bytes| work.judge_bytes(&scenario, &links[0], START, bytes).map(|finding| finding.code);
        assert_eq!([code(1_300_000), code(1_400_000)], [None, Some("THRIFT")]);
        let code = |bytes| work.judge_queue(&links[0], bytes).map(|finding| finding.code);
        assert_eq!([code(4_900_000), code(5_100_000)], [None, Some("QUEUED")]);
    }
}
