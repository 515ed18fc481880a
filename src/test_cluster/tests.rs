use std::collections::BTreeMap;

use super::*;
use crate::store::{SMALL_STEP, StoreErrorKind};
use crate::{ListOptions, Mutation, ReadOptions};

pub(super) fn config(settings: &[(&str, &str)]) -> Config {
    Config::from_settings([("node_id", "any")].iter().chain(settings).copied()).unwrap()
}

/// All keys with a prefix, and their values.
pub(super) async fn listed(store: &Store, prefix: &str) -> Result<BTreeMap<String, String>, StoreError> {
    let (mut next, mut all) = (Some(ListOptions::prefix(prefix).limit(7)), BTreeMap::new());
    while let Some(options) = next {
        let page = store.list(options).await?;
        all.extend(page.values.iter().map(|found| (found.key.to_string(), text(&found.value))));
        next = page.next;
    }
    Ok(all)
}

pub(super) fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

#[test]
fn the_same_seed_gives_the_same_run_even_inside_a_task_of_tokio() {
    let run = |seed| {
        let mut cluster = TestCluster::new(seed, 2, &config(&[]));
        let mut watch = cluster.store(1).watch("");
        for number in 0..150 {
            cluster.run(cluster.store(number % 2).put("k", number.to_string())).unwrap();
        }
        cluster.restart(0);
        cluster.settle();
        cluster.run(watch.next()).unwrap().keys
    };
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    assert_eq!(run(1), runtime.block_on(async { run(1) }));
    assert_ne!(run(1), run(2));
}

#[test]
fn a_partition_keeps_writes_apart_and_a_write_with_their_tag_joins_them() {
    let cluster = TestCluster::new(1, 3, &config(&[("policies", "cart/=siblings")]));
    let (a, b) = (cluster.store(0), cluster.store(1));
    cluster.partition([0]);
    cluster.run(a.put("cart/1", "tea")).unwrap();
    cluster.run(b.put("cart/1", "water")).unwrap();
    cluster.run(b.apply([Mutation::put("cart/1", "milk").on_majority()])).unwrap();
    let alone = cluster.run(a.apply([Mutation::put("other", "x").on_majority()]));
    assert_eq!(alone.unwrap_err().kind(), StoreErrorKind::Unconfirmed);
    cluster.heal();
    cluster.settle();

    assert_eq!(cluster.run(a.get("cart/1")).unwrap_err().kind(), StoreErrorKind::Conflict);
    let values = cluster.run(a.get_all("cart/1", ReadOptions::default().on_majority())).unwrap();
    assert_eq!(values.len(), 2);
    let join = [Mutation::put("cart/1", "both").if_tag(values[0].tag), Mutation::delete("other")];
    let tags = cluster.run(a.apply(join)).unwrap();
    let joined = cluster.run(a.get("cart/1")).unwrap().unwrap();
    assert_eq!((text(&joined.value), tags), ("both".into(), vec![Some(joined.tag), None]));
}

#[test]
fn invalid_arguments_change_nothing() {
    let cluster = TestCluster::new(1, 1, &config(&[("policies", "cart/=siblings")]));
    let (first, day) = (Mutation::put("first", "1"), Duration::from_secs(86_400));
    for second in [
        Mutation::put("a//b", "1"),
        Mutation::put("large", vec![0; (1 << 20) + 1]),
        Mutation::put("first", "2"),
        Mutation::put("a", "1").ttl(day * 3654),
        Mutation::put("a", "1").content_type("text/plain\r\nSet-Cookie: a"),
        Mutation::put("a", "1").on_majority(),
        Mutation::delete("a").ttl(day),
        Mutation::increment("cart/1", 1),
    ] {
        let error = cluster.run(cluster.store(0).apply([first.clone(), second])).unwrap_err();
        assert_eq!(error.kind(), StoreErrorKind::Invalid, "{error}");
    }
    assert_eq!(cluster.run(listed(cluster.store(0), "")).unwrap(), BTreeMap::new());
}

#[test]
fn atomic_steps_span_the_partitions_of_one_node_and_are_refused_across_nodes() {
    let mut cluster = TestCluster::new(1, 2, &config(&[("placement", "all/=4,one/=8x1")]));
    cluster.config.capacity = 0;
    let without_data = cluster.add_node();
    cluster.settle();
    let puts = |prefix: &'static str, value: &'static str| {
        (0..20).map(move |n| Mutation::put(format!("{prefix}{n}"), value))
    };

    for (store, value) in [(cluster.store(0), "here"), (cluster.store(without_data), "forwarded")] {
        cluster.run(store.apply(puts("all/", value).chain([Mutation::put("unplaced", value)]))).unwrap();
        let guarded = puts("all/", "lost").chain([Mutation::check("all/19").if_absent()]);
        assert_eq!(cluster.run(store.apply(guarded)).unwrap_err().kind(), StoreErrorKind::ConditionFailed);
        let apart = cluster.run(store.apply(puts("one/", "lost"))).unwrap_err();
        assert!(apart.to_string().contains("no reachable node holds all"), "{apart}");
        cluster.settle();
        assert_eq!(Vec::from_iter(cluster.run(listed(store, "")).unwrap().into_values()), [value; 21]);
    }
}

#[test]
fn listings_and_changes_of_large_values_fit_into_messages() {
    let mut cluster = TestCluster::new(1, 1, &config(&[("placement", "=4")]));
    cluster.config.capacity = 0;
    let node = cluster.add_node();
    cluster.settle();
    let store = cluster.store(node);
    for (number, kib) in [100, 400, 1024, 400, 1024, 100, 400, 400, 100, 400].into_iter().enumerate() {
        cluster.run(store.put(format!("k{number}"), vec![b'x'; kib << 10])).unwrap();
    }

    assert_eq!(cluster.run(listed(store, "")).unwrap().len(), 10);
    let (mut watch, mut count) = (store.watch(""), 0);
    while count < 10 {
        count += cluster.run(watch.next()).unwrap().keys.len();
    }
    assert_eq!(count, 10);
}

/// Follows the changes to their end, as an HTTP client does. Returns the keys, the cursor, and whether it started over.
async fn follow(store: &Store, cursor: &[u8]) -> (Vec<String>, Vec<u8>, bool) {
    let (mut feed, mut keys, mut is_reset) =
        (store.feed(b"", cursor, SMALL_STEP).await.unwrap(), Vec::new(), false);
    loop {
        let step = feed.look().await.unwrap().expect("the node has caught up");
        keys.extend(step.rows.iter().map(|row| row.key.to_string()));
        is_reset |= step.is_reset;
        if step.is_whole {
            return (keys, feed.cursor().await.unwrap(), is_reset);
        }
    }
}

#[test]
fn a_long_cursor_stays_on_its_node_and_works_elsewhere_until_that_node_crashes() {
    let mut cluster = TestCluster::new(1, 2, &config(&[("placement", "=64x1")]));
    for number in 0..200 {
        cluster.run(cluster.store(0).put(format!("k{number}"), "1")).unwrap();
    }
    let (keys, cursor, _) = cluster.run(follow(cluster.store(0), &[]));
    assert_eq!((keys.len(), cursor.len() < 100), (200, true));

    cluster.run(cluster.store(0).put("new", "1")).unwrap();
    cluster.run(cluster.store(0).ask(Request::Drain, Duration::ZERO)).unwrap();
    cluster.restart(0);
    cluster.settle();
    let (keys, cursor, is_reset) = cluster.run(follow(cluster.store(1), &cursor));
    assert_eq!((keys, is_reset), (vec!["new".to_owned()], false));

    cluster.restart(1);
    cluster.settle();
    let (keys, _, is_reset) = cluster.run(follow(cluster.store(0), &cursor));
    assert_eq!((keys.len(), is_reset), (201, true));
}

#[test]
fn an_export_has_tombstones_but_no_expired_value() {
    for placement in [&[][..], &[("placement", "=4")]] {
        let policies = [("policies", "cart/=siblings")];
        let cluster = TestCluster::new(1, 1, &config(&[&policies, placement].concat()));
        let store = cluster.store(0);
        let expiring = ["plain", "cart/1"].map(|key| Mutation::put(key, "v").ttl(Duration::from_secs(1)));
        cluster.run(store.apply(expiring)).unwrap();
        cluster.run(store.apply([Mutation::put("kept", "v"), Mutation::delete("gone")])).unwrap();
        let exported = || {
            let entries = cluster.run(store.export(b"")).unwrap();
            Vec::from_iter(entries.iter().map(|entry| entry.key.to_string()))
        };
        assert_eq!(exported().len(), 4);

        cluster.advance(Duration::from_secs(2));

        assert_eq!(exported(), ["gone", "kept"]);
    }
}

#[test]
fn an_export_has_no_increment_that_a_concurrent_deadline_has_ended() {
    let cluster = TestCluster::new(1, 2, &config(&[]));
    let (a, b) = (cluster.store(0), cluster.store(1));
    cluster.run(a.increment("hits", 1)).unwrap();
    cluster.settle();
    cluster.partition([0]);
    assert!(cluster.run(a.expire("hits", Some(Duration::from_secs(100)))).unwrap());
    assert_eq!(cluster.run(b.increment("hits", 2)).unwrap(), 3);
    cluster.heal();
    cluster.settle();
    assert_eq!(cluster.run(a.export(b"")).unwrap().len(), 2);

    cluster.advance(Duration::from_secs(100));

    assert_eq!(cluster.run(a.export(b"")).unwrap().len(), 0);
}

#[test]
fn a_prefix_delete_ends_although_its_caller_leaves() {
    let cluster = TestCluster::new(1, 1, &config(&[]));
    let store = cluster.store(0);
    for part in 0..2 {
        cluster.run(store.apply((0..600).map(|n| Mutation::put(format!("tree/{part}/{n}"), "")))).unwrap();
    }
    cluster.run(store.put("trees", "")).unwrap();

    assert!(futures_util::FutureExt::now_or_never(store.delete_prefix("tree/")).is_none());
    cluster.advance(Duration::from_secs(1));

    assert_eq!(Vec::from_iter(cluster.run(listed(store, "")).unwrap().into_keys()), ["trees"]);
}

#[test]
fn two_new_nodes_do_not_tell_each_other_that_a_key_is_absent() {
    let config = config(&[("throttle_delay_ms", "5000")]);
    let mut settings = config.settings();
    settings.bounds.step_entries = 2;
    let mut cluster = TestCluster::with_settings(1, 1, settings, &config);
    cluster.advance(Duration::from_secs(3));
    cluster.run(cluster.store(0).apply((0..30).map(|n| Mutation::put(format!("k{n}"), "v")))).unwrap();
    let new = [cluster.add_node(), cluster.add_node()];
    cluster.advance(Duration::from_secs(3));
    cluster.partition(new);

    assert!(new.iter().all(|node| cluster.store(*node).is_filling().unwrap()));
    assert_eq!(
        cluster.run(cluster.store(new[0]).get("k29")).unwrap_err().kind(),
        StoreErrorKind::Unavailable
    );
}

#[test]
fn the_clients_of_a_new_node_wait_for_its_first_contact_but_not_for_ever() {
    for (has_data, is_healed) in [(true, true), (false, true), (true, false)] {
        let mut cluster = TestCluster::new(1, 2, &config(&[]));
        if has_data {
            cluster.run(cluster.store(0).put("k", "v")).unwrap();
        }
        let node = cluster.add_node();
        cluster.partition([node]);
        let store = cluster.store(node);
        store.expect_contact(Vec::new(), |_| None);
        cluster.advance(Duration::from_secs(2));
        assert!(store.expects_contact());

        if is_healed {
            cluster.heal();
        }
        cluster.advance(Duration::from_secs(7));
        assert!(!store.expects_contact());
        let found = cluster.run(store.get("k")).map(|value| value.is_some()).map_err(|error| error.kind());
        assert_eq!(found, if is_healed { Ok(has_data) } else { Err(StoreErrorKind::Unavailable) });
    }
}

#[test]
fn a_cursor_of_1024_partitions_is_short_and_works_at_another_node() {
    let cluster = TestCluster::new(1, 2, &config(&[("placement", "=1024x1")]));
    for number in 0..50 {
        cluster.run(cluster.store(0).put(format!("k{number}"), "1")).unwrap();
    }
    let (keys, cursor, _) = cluster.run(follow(cluster.store(0), &[]));
    assert_eq!((keys.len(), cursor.len() < 3000), (50, true));

    cluster.run(cluster.store(0).put("new", "1")).unwrap();
    let (keys, _, is_reset) = cluster.run(follow(cluster.store(1), &cursor));
    assert_eq!((keys, is_reset), (vec!["new".to_owned()], false));
}
