//! Sites: conditions of the network that last, also after the faults have ended.

use std::fmt;
use std::time::Duration;

use super::figures::{duration, show_duration};
use super::{SharedStep, Step};

/// The field `sites`. With any link, only these links exist, and the nodes run their link layer and their real timers.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Sites {
    pub(crate) links: Vec<SiteLink>,
    pub(crate) metered: Vec<String>,
    /// Nodes that all have the same address.
    pub(crate) private: Vec<String>,
    /// Nodes that are not started again at the end.
    pub(crate) away: Vec<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct SiteLink {
    /// The node that dials, and the one that listens.
    pub ends: [String; 2],
    /// Whether the second one can dial, too.
    pub is_mutual: bool,
    pub kbit: u64,
    pub round_trip: Duration,
    /// It works for the first of these times in each period of the second.
    pub online: Option<(Duration, Duration)>,
}

/// Whether a step changes the network that sites do not use.
pub(crate) fn shapes_network(step: &Step) -> bool {
    matches!(
        step,
        Step::SetLoss(_)
            | Step::SetDuplicate(_)
            | Step::SetDelay(_)
            | Step::SetBandwidth(_)
            | Step::Shared(SharedStep::Message(_) | SharedStep::Late(_))
            | Step::Clog(_)
            | Step::Unclog(_)
    )
}

impl Sites {
    pub(crate) fn are_used(&self) -> bool {
        !self.links.is_empty()
    }

    /// Whether `from` can open a connection to `to`.
    pub(crate) fn dials(&self, from: &str, to: &str) -> bool {
        self.links.iter().any(|link| link.ends == [from, to] || link.is_mutual && link.ends == [to, from])
    }

    pub(crate) fn names_mut(&mut self) -> impl Iterator<Item = &mut String> {
        let ends = self.links.iter_mut().flat_map(|link| &mut link.ends);
        ends.chain(&mut self.metered).chain(&mut self.private).chain(&mut self.away)
    }

    /// Removes a node. Without a node that others dial, they would fail for another reason, so all sites end with it.
    pub(crate) fn remove(&mut self, node: &str) {
        let is_hub = self.links.iter().any(|link| link.ends[1] == node);
        self.links.retain(|link| !is_hub && link.ends[0] != node);
        for names in [&mut self.metered, &mut self.private, &mut self.away] {
            names.retain(|name| name != node && !self.links.is_empty());
        }
    }
}

impl SiteLink {
    /// Reads a line such as `north south -> hub rate=128kbit`: a link from each node on the left to each on the right.
    pub fn read_all(line: &str) -> Result<Vec<SiteLink>, String> {
        let (options, names): (Vec<_>, Vec<_>) = line.split_whitespace().partition(|word| word.contains('='));
        let sides: Vec<_> = names.split(|word| ["->", "<->"].contains(word)).collect();
        let [left @ [_, ..], right @ [_, ..]] = sides[..] else {
            return Err(format!(
                "found '{line}', expected a link such as 'shop -> hub rate=128kbit rtt=700ms'"
            ));
        };
        let (is_mutual, round_trip) = (names.contains(&"<->"), Duration::from_millis(2));
        let mut link =
            SiteLink { ends: Default::default(), is_mutual, kbit: 1_000_000, round_trip, online: None };
        options.into_iter().try_for_each(|option| link.set(option))?;
        let pairs = left
            .iter()
            .flat_map(|from| right.iter().map(move |to| [*from, *to]))
            .filter(|[from, to]| from != to);
        Ok(pairs.map(|ends| SiteLink { ends: ends.map(str::to_owned), ..link.clone() }).collect())
    }

    fn set(&mut self, option: &str) -> Result<(), String> {
        let wrong = || {
            format!(
                "found '{option}', expected rate=128kbit, rate=2Mbit, rtt=700ms (up to 1m) or online=1m/10m"
            )
        };
        match option.split_once('=') {
            Some(("rate", text)) => {
                let of =
                    |unit, factor| Some(u64::from(text.strip_suffix(unit)?.parse::<u32>().ok()?) * factor);
                self.kbit = of("kbit", 1)
                    .or(of("Mbit", 1000))
                    .filter(|kbit| (1..1 << 32).contains(kbit))
                    .ok_or_else(wrong)?;
            }
            Some(("rtt", text)) => {
                self.round_trip = Some(duration(text)?).filter(|it| it.as_secs() <= 60).ok_or_else(wrong)?
            }
            Some(("online", text)) => {
                let (on, period) = text.split_once('/').ok_or_else(wrong)?;
                let times = Some((duration(on)?, duration(period)?));
                self.online =
                    Some(times.filter(|(on, period)| on.as_secs() > 0 && on < period).ok_or_else(wrong)?);
            }
            _ => return Err(wrong()),
        }
        Ok(())
    }

    /// The time for which these bytes occupy the link.
    pub fn time_of(&self, bytes: u64) -> Duration {
        Duration::from_micros(bytes * 8000 / self.kbit)
    }

    /// The number of the period in which the link is online at this time.
    pub fn period_at(&self, at: Duration) -> Option<u128> {
        let Some((on, period)) = self.online else { return Some(0) };
        (at.as_nanos() % period.as_nanos() < on.as_nanos()).then_some(at.as_nanos() / period.as_nanos())
    }
}

impl fmt::Display for SiteLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ([from, to], arrow) = (&self.ends, if self.is_mutual { "<->" } else { "->" });
        write!(f, "{from} {arrow} {to} rate={}kbit rtt={}", self.kbit, show_duration(self.round_trip))?;
        self.online.iter().try_for_each(|(on, period)| {
            write!(f, " online={}/{}", show_duration(*on), show_duration(*period))
        })
    }
}
