//! Plays each kind of [question](crate::protocol::questions) with each fault. Node `b` asks, and node `a` answers.

use std::time::Duration;

use crate::model::keeper::{ClaimState, KeeperReply, KeeperRequest};
use crate::model::notice::Notice;
use crate::model::{Ack, Condition, QuorumState, Reply, Request};
use crate::storage::{Batch, Table};
use crate::testing::Cluster;
use crate::testing::stepped::{id, key, put};

const TIMEOUT: Duration = Duration::from_secs(20);

struct Kind {
    name: &'static str,
    /// The names of the question and of its answer.
    messages: [&'static str; 2],
    prepare: fn(&mut Cluster),
    ask: fn(&mut Cluster),
    /// It also repeats the requests that clients repeat.
    is_done: fn(&mut Cluster) -> bool,
}

const READ: Kind = Kind {
    name: "read of two",
    messages: ["read-request", "read-reply"],
    prepare: |_| {},
    ask: |it| send(it, Request::Read { key: key("k"), asked: Ack::Nodes(2), timeout: TIMEOUT }),
    is_done: |it| it.replies().any(|reply| matches!(reply, Reply::Value(Some(_)))),
};

const KINDS: &[Kind] = &[
    READ,
    Kind {
        name: "majority read",
        ask: |it| send(it, Request::Read { key: key("k"), asked: Ack::Majority, timeout: TIMEOUT }),
        ..READ
    },
    Kind {
        name: "gate",
        prepare: copy_without_end,
        ask: |it| send(it, Request::Get { key: key("k") }),
        ..READ
    },
    Kind {
        name: "search",
        prepare: corrupt_record,
        ask: |it| it.start('b'),
        is_done: |it| it.node('b').cx.replica.is_whole(),
        ..READ
    },
    Kind {
        name: "confirmation",
        messages: ["push", "durable"],
        // A pull would confirm the write, too.
        prepare: |it| it.losses.extend([(('a', "pull"), u32::MAX)]),
        ask: |it| {
            send(
                it,
                Request::Delete {
                    key: key("k"),
                    condition: Condition::None,
                    ack: Ack::Nodes(2),
                    timeout: TIMEOUT,
                },
            )
        },
        is_done: |it| it.replies().any(|reply| matches!(reply, Reply::Written { acked: 2, .. })),
    },
    Kind {
        name: "vote",
        messages: ["vote-request", "vote-reply"],
        prepare: |_| {},
        ask: |it| drop(it.ask_both([('a', put("k", "a", Ack::Local)), ('b', put("k", "b", Ack::Local))])),
        is_done: |it| it.records('a')[0].1.votes > 0,
    },
    Kind {
        name: "claim",
        messages: ["claim", "claim"],
        prepare: |_| {},
        ask: |_| {},
        is_done: |it| {
            it.ask(
                'b',
                Request::Keeper(KeeperRequest::Claim(Vec::new(), crate::model::keeper::KeeperRole::Queues)),
            ) == Reply::Keeper(KeeperReply::Claim(ClaimState::Held))
        },
    },
    Kind {
        name: "offer",
        messages: ["offer", "offer"],
        prepare: |_| {},
        ask: |_| {},
        is_done: |it| matches!(it.ask('b', Request::Offer(None)), Reply::Offers(table) if table.burdens.contains_key(&id('a'))),
    },
    Kind {
        name: "notice",
        messages: ["notice-batch", "notice-receipt"],
        prepare: |_| {},
        ask: |it| send(it, Request::Broadcast(vec![Notice::Lost(None)])),
        is_done: |it| it.node('b').gossip.broadcasts().next_wakeup().is_none(),
    },
    Kind {
        name: "call",
        messages: ["call", "call"],
        prepare: |_| {},
        ask: |it| send(it, Request::Keeper(KeeperRequest::Call(id('a'), "call".into()))),
        is_done: |it| {
            it.begin('a', Request::Keeper(KeeperRequest::Listen));
            it.replies().any(|reply| matches!(reply, Reply::Keeper(KeeperReply::Calls(_))))
        },
    },
    Kind {
        name: "leaving",
        messages: ["handshake", "handshake"],
        prepare: |_| {},
        ask: |it| send(it, Request::Leave { force: false }),
        is_done: |it| it.replies().any(|reply| *reply == Reply::Done),
    },
    Kind {
        name: "handoff",
        messages: ["handshake", "handshake"],
        prepare: |it| it.node_mut('b').set_owners(0, Some([id('a')].into())),
        ask: |it| send(it, Request::Members),
        is_done: |it| it.node('b').is_leaving(),
    },
    Kind {
        name: "joining the quorum",
        messages: ["handshake", "handshake"],
        prepare: |it| {
            wipe(it);
            assert!(run_until(it, |it| it.node('b').is_in_quorum()));
        },
        ask: |_| {},
        is_done: |it| matches!(it.node('b').membership().me().quorum, QuorumState::Counted(_)),
    },
    Kind {
        name: "resync",
        messages: ["resync-check", "resync-verdicts"],
        prepare: collect_without_b,
        ask: |it| it.start('b'),
        is_done: |it| it.records('b').is_empty(),
    },
];

fn send(cluster: &mut Cluster, request: Request) {
    cluster.begin('b', request);
}

fn wipe(cluster: &mut Cluster) {
    cluster.crash('b');
    cluster.replace_disk('b', Default::default());
    cluster.start('b');
}

fn stop_transfers(cluster: &mut Cluster) {
    cluster
        .losses
        .extend([('b', "pull"), ('a', "sync-open"), ('b', "sync-open")].map(|kind| (kind, u32::MAX)));
}

fn copy_without_end(cluster: &mut Cluster) {
    stop_transfers(cluster);
    wipe(cluster);
    cluster.run(Duration::from_secs(3));
}

fn corrupt_record(cluster: &mut Cluster) {
    stop_transfers(cluster);
    let mut batch = Batch::default();
    batch.put(Table::Records, b"k".as_slice(), vec![1; 40]);
    cluster.crash('b');
    cluster.damage('b', batch);
}

fn collect_without_b(cluster: &mut Cluster) {
    cluster.tune(|settings| settings.timing.tombstone_grace = Duration::from_secs(1));
    cluster.crash('b');
    cluster.crash('a');
    cluster.start('a');
    cluster.settle();
    assert_eq!(cluster.ask('a', Request::Remove { id: id('b'), force: true }), Reply::Done);
    cluster.delete('a', "k");
    assert!(run_until(cluster, |it| it.records('a').is_empty()));
}

fn run_until(cluster: &mut Cluster, is_over: impl Fn(&mut Cluster) -> bool) -> bool {
    let end = cluster.elapsed() + TIMEOUT;
    while !is_over(cluster) && cluster.elapsed() < end {
        cluster.run(Duration::from_millis(5));
    }
    cluster.elapsed() < end
}

#[test]
fn each_question_survives_a_lost_message_and_the_restart_of_its_peer() {
    let mut failures = Vec::new();
    for (kind, loses_answer, restarts) in itertools::iproduct!(KINDS, [false, true], [false, true]) {
        let mut cluster = Cluster::new("a b", 7);
        cluster.put('a', "k", "v");
        cluster.settle();
        (kind.prepare)(&mut cluster);
        let (question, answer) = (('b', kind.messages[0]), ('a', kind.messages[1]));
        let lost = if loses_answer { answer } else { question };
        cluster.losses.insert(lost, 1);

        (kind.ask)(&mut cluster);
        let was_lost = run_until(&mut cluster, |it| {
            (kind.is_done)(it);
            it.losses[&lost] == 0
        });
        if restarts {
            cluster.crash('a');
            cluster.deliveries.clear();
            cluster.start('a');
        }

        if !was_lost
            || !run_until(&mut cluster, |it| (kind.is_done)(it) && it.deliveries.contains_key(&answer))
        {
            failures.push(format!("{}: {lost:?} lost: {was_lost}, restart: {restarts}", kind.name));
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}
