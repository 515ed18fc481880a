//! Writes the [troubles](crate::model::Trouble) of the verdict to the log and the events, so that nobody has to ask for them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::health::Examination;
use super::state::ApiState;
use super::troubles::{trouble_name, trouble_text};
use crate::model::{CertificateRole, Instant, NodeId, Trouble, TroubleKind};
use crate::node::{Event, Level};

/// Time between two looks at the node.
const LOOK_INTERVAL: Duration = Duration::from_secs(5);
/// Time after which a lasting trouble is logged again.
const REMINDER_INTERVAL: Duration = Duration::from_secs(86_400);

/// Logs each trouble when it begins and ends. Runs until the node stops.
pub(crate) async fn log_troubles(state: Arc<ApiState>) {
    let mut log = TroubleLog::default();
    let looks = async {
        loop {
            tokio::time::sleep(LOOK_INTERVAL).await;
            // A node that cannot answer logs its own reason.
            let Ok(found) = Examination::of(&state).await else { continue };
            let now = state.app.clock.now();
            let text =
                |trouble: &Trouble| trouble_text(trouble, &found.status, &found.members, state.store.now());
            for event in log.follow(&found.status.troubles, now.mono, text) {
                let (node, Event { name, text, .. }) = (&state.app.info.id, &event);
                match event.level {
                    Level::Info => tracing::info!(%node, event = name, "{text}"),
                    _ => tracing::warn!(%node, event = name, "{text}"),
                }
                state.app.notifier.report(now, event);
            }
        }
    };
    state.app.shutdown.run_until_cancelled(looks).await;
}

/// A trouble without its figures, which change while it lasts.
type TroubleKey = (NodeId, &'static str, Option<CertificateRole>);

/// The troubles of the last look, each with the time at which it was logged.
#[derive(Default)]
struct TroubleLog(BTreeMap<TroubleKey, Option<Instant>>);

impl TroubleLog {
    /// Returns the events of one look. A trouble needs two looks, because a repair or a checkup may be under way at the first.
    fn follow(
        &mut self,
        troubles: &[Trouble],
        now: Instant,
        text: impl Fn(&Trouble) -> String,
    ) -> Vec<Event> {
        let mut before = std::mem::take(&mut self.0);
        let mut events = Vec::new();
        for trouble in troubles {
            let (key, name) = (key_of(trouble), trouble_name(trouble.kind));
            let last_look = before.remove(&key);
            let is_due = last_look.is_some_and(|at| at.is_none_or(|at| now.since(at) >= REMINDER_INTERVAL));
            if is_due {
                events.push(Event { level: Level::Warn, name, text: text(trouble) });
            }
            self.0.insert(key, if is_due { Some(now) } else { last_look.flatten() });
        }
        for ((member, name, _), _) in before.into_iter().filter(|(_, logged)| logged.is_some()) {
            let text = format!("the verdict no longer names the problem `{name}` of {member}");
            events.push(Event { level: Level::Info, name: "problem-ended", text });
        }
        events
    }
}

fn key_of(trouble: &Trouble) -> TroubleKey {
    let role = match trouble.kind {
        TroubleKind::ExpiringCertificate(role, _) | TroubleKind::ExpiredCertificate(role, _) => Some(role),
        _ => None,
    };
    (trouble.member.clone(), trouble_name(trouble.kind), role)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lasting_trouble_is_logged_once_a_day_and_a_short_one_never() {
        let mut log = TroubleLog::default();
        let mut look = |seconds, lead: Option<i64>| {
            let member = NodeId::new("b").unwrap();
            let trouble = lead.map(|lead| Trouble { member, kind: TroubleKind::WrongClock(lead) });
            let now = Instant(Duration::from_secs(seconds));
            let events = log.follow(trouble.as_slice(), now, |_| String::new());
            Vec::from_iter(events.iter().map(|event| event.name)).join(" ")
        };
        let table = [
            (0, Some(1), ""),
            (5, None, ""),
            (10, Some(1), ""),
            (15, Some(2), "clock-wrong"),
            (20, Some(3), ""),
            (86_415, Some(3), "clock-wrong"),
            (86_420, None, "problem-ended"),
            (86_425, None, ""),
        ];
        for (seconds, lead, expected) in table {
            assert_eq!(look(seconds, lead), expected, "after {seconds} s");
        }
    }
}
