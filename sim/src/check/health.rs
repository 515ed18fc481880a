//! HEALTH: each node names the lasting bad states of its cluster, and accuses no sound member.
//!
//! The harness knows the true clocks and settings. A quarantine is true if its node lists keys in it. Clocks near the limit are
//! not judged, because a reading may be old or imprecise.

use std::time::Duration;

use reknit::internals::model::{NodeId, Trouble, TroubleKind};

/// A node ignores steps of its clock of up to 5 s, and so may its peer.
const UNNOTICED_STEPS: Duration = Duration::from_secs(12);

/// The true state of a running member.
#[derive(Clone, Debug)]
pub(crate) struct MemberHealth {
    pub id: NodeId,
    /// Its time, in milliseconds.
    pub wall: i64,
    /// The milliseconds by which its clock is ahead of that.
    pub clock_lead: i64,
    /// The digests of its policies and its placement rules.
    pub settings: [u64; 2],
    pub has_quarantine: bool,
}

/// The true state of a cluster.
#[derive(Clone, Debug)]
pub(crate) struct ClusterHealth {
    pub members: Vec<MemberHealth>,
    /// The setting `max_clock_drift`.
    pub drift_max: Duration,
    /// The error that the rates and the granularity of the clocks can have added to a reading.
    pub clock_error: Duration,
    /// Whether two clocks can have differed by more than `drift_max` at any time.
    pub had_wrong_clock: bool,
    pub has_frozen_clock: bool,
    pub has_only_servers: bool,
    pub had_corruption: bool,
}

impl ClusterHealth {
    /// The errors in the troubles of a node that no state of the network excuses.
    pub fn judge_alone(&self, me: &MemberHealth, troubles: &[Trouble]) -> Vec<String> {
        let mut errors = Vec::new();
        for Trouble { member, kind } in troubles {
            if is_of_clock(*kind) && !self.had_wrong_clock {
                errors.push(format!("names the clock of {member}, but no clock was ever wrong"));
            }
            if (is_of_quarantine(*kind) || *kind == TroubleKind::MissingRows) && !self.had_corruption {
                errors.push(format!("names damaged rows of {member}, but no disk was ever damaged"));
            }
        }
        errors.extend(judge_quarantine(me, troubles));
        errors
    }

    /// The errors in the troubles of a node that has been in touch with all members for long enough.
    pub fn judge_connected(&self, me: &MemberHealth, troubles: &[Trouble]) -> Vec<String> {
        let mut errors = Vec::new();
        for member in &self.members {
            let id = &member.id;
            match (member.settings != me.settings, names(troubles, id, |it| it == TroubleKind::OtherSettings))
            {
                (true, false) => errors.push(format!("does not name the other settings of {id}")),
                (false, true) => errors.push(format!("names other settings of {id}, which has the same")),
                _ => {}
            }
            if *id != me.id {
                errors.extend(judge_quarantine(member, troubles));
            }
            if !self.has_frozen_clock {
                let error = self.judge_clock(me, member, troubles);
                let error = error.or_else(|| self.judge_correction(member, troubles));
                errors.extend(error.map(|error| format!("{error} the clock of {id}")));
            }
        }
        errors
    }

    /// A node that goes by another time than that of its clock must be named. Shops do not read each other.
    fn judge_correction(&self, member: &MemberHealth, troubles: &[Trouble]) -> Option<&'static str> {
        let named = troubles.iter().find_map(|trouble| match trouble.kind {
            TroubleKind::CorrectedClock(lead) if trouble.member == member.id => Some(lead),
            _ => None,
        });
        let allowed = (UNNOTICED_STEPS + self.clock_error).as_millis() as u64;
        match named {
            Some(lead) => {
                (lead.abs_diff(member.clock_lead) > allowed).then_some("tells a wrong correction of")
            }
            None => (self.has_only_servers && member.clock_lead.unsigned_abs() > allowed)
                .then_some("does not name the correction of"),
        }
    }

    fn judge_clock(
        &self,
        me: &MemberHealth,
        member: &MemberHealth,
        troubles: &[Trouble],
    ) -> Option<&'static str> {
        let millis = |time: Duration| time.as_millis() as i64;
        let near = millis(self.drift_max.saturating_sub(UNNOTICED_STEPS + self.clock_error));
        let far = millis(3 * self.drift_max + 4 * UNNOTICED_STEPS + self.clock_error);
        let within = |of: &MemberHealth, limit: i64| {
            self.members.iter().filter(|other| (other.wall - of.wall).abs() <= limit).count()
        };
        let count = self.members.len();
        let lead = troubles.iter().find_map(|trouble| match trouble.kind {
            TroubleKind::WrongClock(lead) if trouble.member == member.id => Some(lead),
            _ => None,
        });
        let is_named = names(troubles, &member.id, is_of_clock);
        if is_named && within(member, near) == count {
            return Some("although all clocks agree with it, names");
        }
        if lead.is_some() && (count == 2 || 2 * within(member, near) > count) {
            return Some("without a majority against it, blames");
        }
        let is_excused = names(troubles, &me.id, |kind| matches!(kind, TroubleKind::WrongClock(_)));
        if (member.wall - me.wall).abs() > far && !is_named && !is_excused {
            return Some("does not name");
        }
        // With one clock far from all others, which agree, every node must know who is wrong, and by how much.
        let others = || self.members.iter().filter(|other| other.id != member.id);
        let stands_alone =
            count > 2 && within(member, far) == 1 && others().all(|other| within(other, near) == count - 1);
        let truth = member.wall - others().next()?.wall;
        let is_right = lead.is_some_and(|lead| (lead - truth).abs() <= truth.abs() / 2);
        (stands_alone && !is_right).then_some("does not tell the true error of")
    }
}

fn judge_quarantine(member: &MemberHealth, troubles: &[Trouble]) -> Option<String> {
    let id = &member.id;
    match (member.has_quarantine, names(troubles, id, is_of_quarantine)) {
        (true, false) => Some(format!("does not name the records that {id} has in quarantine")),
        (false, true) => Some(format!("names damaged records of {id}, which has none in quarantine")),
        _ => None,
    }
}

fn names(troubles: &[Trouble], id: &NodeId, is_meant: fn(TroubleKind) -> bool) -> bool {
    troubles.iter().any(|trouble| trouble.member == *id && is_meant(trouble.kind))
}

fn is_of_clock(kind: TroubleKind) -> bool {
    matches!(kind, TroubleKind::WrongClock(_) | TroubleKind::DisputedClock(_))
}

fn is_of_quarantine(kind: TroubleKind) -> bool {
    matches!(kind, TroubleKind::CorruptRecords(_) | TroubleKind::LostRecords(_))
}

#[cfg(test)]
mod tests {
    use TroubleKind::{DisputedClock, LostRecords, OtherSettings, WrongClock};

    use super::*;

    const HOUR: i64 = 3_600_000;

    /// The first error of `a`, which names `named`, in a cluster with these clocks.
    fn error(walls: &[i64], change: fn(&mut ClusterHealth), named: &[(&str, TroubleKind)]) -> String {
        let id = |name: &str| NodeId::new(name).unwrap();
        let member = |(name, wall): (&str, &i64)| MemberHealth {
            id: id(name),
            wall: *wall,
            clock_lead: 0,
            settings: [0; 2],
            has_quarantine: false,
        };
        let mut truth = ClusterHealth {
            members: ["a", "b", "c"].into_iter().zip(walls).map(member).collect(),
            drift_max: Duration::from_secs(60),
            clock_error: Duration::ZERO,
            had_wrong_clock: true,
            has_frozen_clock: false,
            has_only_servers: true,
            had_corruption: true,
        };
        change(&mut truth);
        let troubles =
            Vec::from_iter(named.iter().map(|(name, kind)| Trouble { member: id(name), kind: *kind }));
        let me = &truth.members[0];
        let errors = [truth.judge_alone(me, &troubles), truth.judge_connected(me, &troubles)].concat();
        errors.into_iter().next().unwrap_or_default()
    }

    #[test]
    fn a_wrong_clock_must_be_named_and_a_sound_one_must_not() {
        assert_eq!(crate::check::promises::HEALTH, "HEALTH");
        type Named<'a> = &'a [(&'a str, TroubleKind)];
        let table: [(&[i64], Named<'_>, &str); 10] = [
            (&[0, 0, 0], &[], ""),
            (&[0, 70_000, 0], &[], ""),
            (&[0, HOUR, 0], &[("b", WrongClock(HOUR))], ""),
            (&[0, HOUR, HOUR], &[("a", WrongClock(-HOUR))], ""),
            (&[0, HOUR], &[("b", DisputedClock(HOUR))], ""),
            (&[0, HOUR, 0], &[], "does not name the clock of b"),
            (&[0, HOUR, 0], &[("b", WrongClock(-HOUR))], "does not tell the true error of the clock of b"),
            (&[0, HOUR], &[("b", WrongClock(HOUR))], "without a majority against it, blames the clock of b"),
            (
                &[0, HOUR, 0],
                &[("a", WrongClock(HOUR))],
                "without a majority against it, blames the clock of a",
            ),
            (
                &[0, 0],
                &[("b", DisputedClock(HOUR))],
                "although all clocks agree with it, names the clock of b",
            ),
        ];
        for (walls, named, expected) in table {
            assert_eq!(error(walls, |_| {}, named), expected, "{walls:?} {named:?}");
        }
        let never = error(&[0, 0], |it| it.had_wrong_clock = false, &[("c", DisputedClock(HOUR))]);
        assert_eq!(never, "names the clock of c, but no clock was ever wrong");
    }

    #[test]
    fn a_corrected_clock_must_be_named_with_its_lead() {
        let corrected: fn(&mut ClusterHealth) = |it| it.members[1].clock_lead = HOUR;
        let named = [("b", TroubleKind::CorrectedClock(HOUR))];
        assert_eq!(error(&[0, 0], corrected, &named), "");
        assert_eq!(error(&[0, 0], corrected, &[]), "does not name the correction of the clock of b");
        assert_eq!(error(&[0, 0], |_| {}, &named), "tells a wrong correction of the clock of b");
    }

    #[test]
    fn damage_and_other_settings_must_be_named_while_they_last() {
        let damaged: fn(&mut ClusterHealth) = |it| it.members[1].has_quarantine = true;
        let apart: fn(&mut ClusterHealth) = |it| it.members[1].settings = [1, 0];
        for (change, kind) in [(damaged, LostRecords(1)), (apart, OtherSettings)] {
            assert_eq!(error(&[0, 0], change, &[("b", kind)]), "");
            assert!(error(&[0, 0], change, &[]).starts_with("does not name"));
            assert!(error(&[0, 0], |_| {}, &[("b", kind)]).starts_with("names"));
        }
    }
}
