use crate::driver::{DurableNotifier, EVENTS_KEPT_MAX};
use crate::model::Now;
use crate::node::{Event, Level, Output};

fn told(notifier: &DurableNotifier, count: usize) {
    let event = Event { level: Level::Info, name: "member-joined", text: "b at b:1".to_owned() };
    (0..count).for_each(|_| notifier.turn_persisted(Now::default(), &[Output::Event(event.clone())]));
}

#[test]
fn a_client_continues_after_its_last_event_and_learns_how_many_it_missed() {
    let notifier = DurableNotifier::default();
    told(&notifier, 3);

    let first = notifier.events_after(0, 2);
    assert_eq!((first.events.len(), first.next, first.missed), (2, 2, 0));
    let second = notifier.events_after(first.next, 100);
    assert_eq!((second.events[0].0, second.next, second.missed), (3, 3, 0));

    told(&notifier, EVENTS_KEPT_MAX + 7);
    let late = notifier.events_after(second.next, usize::MAX);
    assert_eq!((late.events.len(), late.missed), (EVENTS_KEPT_MAX, 7));
    assert_eq!(late.next, 3 + EVENTS_KEPT_MAX as u64 + 7);
}

#[test]
fn an_event_id_of_an_earlier_run_starts_from_the_beginning() {
    let notifier = DurableNotifier::default();
    told(&notifier, 1);

    assert_eq!(notifier.events_after(900, 100).events.len(), 1);
    assert_eq!(notifier.events_after(u64::MAX, 0).next, 1, "now");
}

#[tokio::test(start_paused = true)]
async fn an_id_from_before_a_restart_hides_no_event() {
    let bed = crate::api::testbed::Bed::new();
    told(&bed.state.app.notifier, 3);
    let ask =
        async |since: u64| bed.ask(&format!("GET /events?event=member-joined&since={since}")).await.json();
    let count = |page: &serde_json::Value| page["events"].as_array().unwrap().len();
    let all = ask(0).await;
    let last = all["events"][count(&all) - 1]["id"].as_u64().unwrap();

    assert_eq!(count(&ask(last - 1).await), 1);
    // A process that started a second earlier has given its last event this id.
    assert_eq!(count(&ask(last - 1_000_000).await), count(&all));
}

#[test]
fn a_turn_without_events_wakes_no_client_of_events() {
    let notifier = DurableNotifier::default();
    let news = notifier.listen_to_events();

    notifier.turn_persisted(Now::default(), &[]);
    assert!(!news.has_changed().unwrap());

    told(&notifier, 1);
    assert!(news.has_changed().unwrap());
}
