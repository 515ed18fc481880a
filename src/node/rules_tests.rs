use super::*;
use crate::model::{Ack, Condition, Instant, Now, Policy, Reply, RequestId, WallTime};
use crate::node::{Input, Output, Settings};
use crate::storage::Table;
use crate::storage::memory::{Memory, Tables};
use crate::testing::Cluster;
use crate::testing::partitions::rule;
use crate::testing::stepped::{self, id, key};

const NOW: Now = Now { mono: Instant(Duration::ZERO), wall: WallTime(2_000_000) };

fn with_policy(prefix: &str, policy: Policy) -> ClusterRules {
    ClusterRules { policies: Policies::new([(prefix.into(), policy)]).unwrap(), ..ClusterRules::default() }
}

/// The disk of a, in a cluster of these nodes without any rule.
fn disk(names: &str) -> Tables {
    let mut cluster = Cluster::new(names, 1);
    cluster.put('a', "text/a", "x");
    cluster.settle();
    cluster.crash('a');
    cluster.disk('a')
}

fn open(disk: Tables, configured: &ClusterRules) -> Node<Memory> {
    let StartRules { present, next } = rules_for_start(&disk, configured.clone()).unwrap();
    let settings = Settings {
        next_rules: next.map(Box::new),
        ..stepped::settings('a', "ab".chars(), &present.policies)
    };
    Node::open(Memory::new(disk), settings, [1; 32], NOW).unwrap()
}

/// `None` if the request waits for a peer.
fn ask(node: &mut Node<Memory>, request: Request) -> Option<Reply> {
    node.handle(NOW, Input::Request { id: RequestId(1), request }).unwrap();
    let reply = |output| if let Output::Reply { reply, .. } = output { Some(reply) } else { None };
    node.flush(NOW).unwrap().outputs.into_iter().find_map(reply)
}

fn put(name: &str, value: &'static str) -> Request {
    let (key, value, content_type) = (key(name), value.into(), "text/plain".into());
    Request::Put {
        key,
        value,
        content_type,
        ttl: None,
        condition: Condition::None,
        ack: Ack::Local,
        timeout: Duration::ZERO,
    }
}

#[test]
fn a_member_keeps_its_former_rules_and_a_single_node_takes_the_new_ones() {
    let placed = ClusterRules {
        placement: Placement::new([rule("site/", 4, 2, None)]).unwrap(),
        ..ClusterRules::default()
    };
    for (configured, prefix) in [(with_policy("cart/", Policy::Siblings), "cart/"), (placed, "site/")] {
        let alone = rules_for_start(&disk("a"), configured.clone()).unwrap();
        assert_eq!(alone, StartRules { present: configured.clone(), next: None });

        let member = open(disk("a b c"), &configured);
        assert_eq!(member.settings.data_digest(), 0);
        assert_eq!(member.membership().me().next_rules(), Some(configured.digest()));
        let expected =
            RuleWait { prefixes: vec![prefix.into()], laggards: vec![id('b'), id('c')], obstacle: None };
        assert_eq!(member.rule_wait(), Some(expected));
    }
}

#[test]
fn a_disk_of_an_earlier_release_finds_its_former_policies_by_those_of_its_members() {
    let mut disk = disk("a b");
    disk.rows_mut(Table::Meta).remove(&b"policies"[..]).unwrap();
    let start = rules_for_start(&disk, with_policy("cart/", Policy::Siblings)).unwrap();
    assert_eq!((start.present, start.next.is_some()), (ClusterRules::default(), true));
}

#[test]
fn only_values_for_the_changed_prefix_wait() {
    let mut node = open(disk("a b"), &with_policy("cart/", Policy::Siblings));
    let Some(Reply::Refused(refusal)) = ask(&mut node, put("cart/ann", "tea")) else {
        panic!("it took the value")
    };
    assert!(refusal.to_string().contains("the new rules for `cart/` wait for b"), "{refusal}");

    let delete = Request::Delete {
        key: key("cart/ann"),
        condition: Condition::None,
        ack: Ack::Local,
        timeout: Duration::ZERO,
    };
    for request in [delete, put("carts", "tea")] {
        let reply = ask(&mut node, request);
        assert!(matches!(reply, Some(Reply::Written { .. })), "{reply:?}");
    }
    assert!(node.refuses_for_rules(&Request::Get { key: key("cart/ann") }).is_none());
}

#[test]
fn a_key_that_does_not_fit_refuses_the_first_start_but_only_delays_a_node_that_has_waited() {
    assert!(rules_for_start(&disk("a b"), with_policy("text/", Policy::Counter)).is_err());

    let configured = with_policy("hits/", Policy::Counter);
    let mut node = open(disk("a b"), &configured);
    // The write of a member that lacks the rule.
    node.settings.next_rules = None;
    assert!(matches!(ask(&mut node, put("hits/a", "many")), Some(Reply::Written { .. })));

    let node = open(node.into_store().power_loss(), &configured);
    assert!(node.rule_wait().unwrap().obstacle.unwrap().contains("hits/a"));
    assert_eq!(node.membership().me().next_rules(), None, "the other members must not go ahead");
}
