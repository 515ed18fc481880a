//! Queues with clients at several nodes. `REKNIT_STORE_SEEDS=FIRST..END` plays other seeds.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use tokio::sync::oneshot;

use super::tests::config;
use super::*;
use crate::redis::RedisService;
use crate::redis::tests::{ask_session, ask_store};

const SECOND: Duration = Duration::from_secs(1);

/// Three nodes without placement rules, and three of which one lacks all keys.
fn clusters(seed: u64) -> impl Iterator<Item = TestCluster> {
    ["", "=1x2"].into_iter().map(move |rules| {
        println!("seed {seed}, placement `{rules}`");
        TestCluster::new(seed, 3, &config(&[("placement", rules)]))
    })
}

fn ask(cluster: &TestCluster, node: usize, lines: &str) -> String {
    cluster.run(ask_store(cluster.store(node), lines))
}

fn service(cluster: &TestCluster, node: usize) -> RedisService {
    RedisService::new(cluster.store(node).clone(), 1)
}

/// Lets a new client block. It leaves when the receiver of its reply is dropped.
fn block(cluster: &TestCluster, service: &RedisService, line: &'static str) -> oneshot::Receiver<String> {
    let (mut session, (mut sender, reply)) = (service.connect(), oneshot::channel());
    cluster.spawn(async move {
        tokio::select! {
            biased;
            () = sender.closed() => {}
            reply = ask_session(&mut session, line) => drop(sender.send(reply)),
        }
    });
    cluster.advance(SECOND / 10);
    reply
}

#[test]
fn a_pipeline_keeps_its_order_and_reads_its_forwarded_writes() {
    for cluster in clusters(1) {
        cluster.set_loss(0.03);
        for node in 0..3 {
            let lines = "RPUSH q a b | LPOP q | SET s 1 | LPUSH q c | LPOP q | INCR s | LRANGE q 0 -1 | RPOP q | WAIT 1 0";
            let replies = ask(&cluster, node, lines);
            assert!(replies.starts_with(":2 $1 a +OK :2 $1 c :2 *1 $1 b $1 b :"), "{replies}");
            cluster.advance(2 * SECOND);
        }
    }
}

#[test]
fn clients_that_compete_for_memory_get_each_item_once_and_long_reads_whole() {
    let item = "v".repeat(70_000);
    for cluster in (0..2).flat_map(clusters) {
        let members = Vec::from_iter((1000..3000).map(|number| number.to_string()));
        ask(&cluster, 0, &format!("SADD s {}", members.join(" ")));
        (10..22).for_each(|job| drop(ask(&cluster, 0, &format!("RPUSH q {job}{item}"))));
        cluster.settle();
        cluster.set_loss(0.03);
        (0..3).for_each(|node| cluster.store(node).byte_budget().set_bytes_max(0));
        let client = |number: usize| {
            let line = ["LPOP q | LPOP q", "BLPOP q 0 | BLPOP q 0", "SMEMBERS s"][number / 3];
            ask_store(cluster.store(number % 3), line)
        };
        let replies = cluster.run(futures_util::future::join_all((0..9).map(client)));
        let words = replies[..6].iter().flat_map(|replies| replies.split(' '));
        let jobs = BTreeSet::from_iter(words.filter_map(|word| word.strip_suffix(&item)));
        assert_eq!((jobs.len(), ask(&cluster, 0, "LPOP q")), (12, "$-1".to_owned()));
        assert!(replies[6..].iter().all(|reply| *reply == format!("*2000 $4 {}", members.join(" $4 "))));
        assert!((0..3).all(|node| cluster.store(node).byte_budget().is_unused()));
    }
}

#[test]
fn calls_and_answers_can_exceed_a_message_and_cross_a_hub() {
    let (cluster, value) = (clusters(2).next().unwrap(), "v".repeat(700_000));
    cluster.links.cut([0, 2]);
    cluster.advance(20 * SECOND);
    let replies = ask(&cluster, 2, &format!("MULTI | RPUSH q {value} {value} x | LPOP q 2 | EXEC | LLEN q"));
    assert_eq!(replies.replace(&value, "v"), "+OK +QUEUED +QUEUED *2 :3 *2 $700000 v $700000 v :1");
    assert!(cluster.run(cluster.store(0).status()).unwrap().counters.iter().any(|it| it.0 == "calls_served"));
}

#[test]
fn a_transaction_whose_items_would_name_too_many_writes_changes_nothing() {
    let cluster = TestCluster::new(1, 1, &config(&[("placement", "=32x1")]));
    let jobs: String = (0..300).map(|job| format!("SET j{job} v | ")).collect();
    let replies = ask(&cluster, 0, &format!("MULTI | {jobs}RPUSH q{} | EXEC | DBSIZE", " x".repeat(32_769)));
    assert!(replies.ends_with("can add at most 32768 members or items; nothing was changed :0"), "{replies}");
}

#[test]
fn wait_counts_the_writes_that_the_keeper_has_made() {
    let cluster = clusters(3).next().unwrap();
    assert_eq!(ask(&cluster, 1, "RPUSH q a b | LPOP q | WAIT 2 0"), ":2 $1 a :2");
    cluster.advance(SECOND);
    assert_eq!(ask(&cluster, 1, "LPOP other"), "$-1");
    cluster.partition([2]);
    assert_eq!(ask(&cluster, 1, "LPOP q | WAIT 2 300"), "$1 b :1");
}

#[test]
fn of_the_transactions_that_watch_one_queue_only_one_runs() {
    for cluster in clusters(4) {
        for first in 0..3 {
            ask(&cluster, 0, "RPUSH q a");
            cluster.advance(SECOND);
            let mut sessions = [0, 1, 2].map(|node| service(&cluster, (first + node) % 3).connect());
            sessions
                .iter_mut()
                .for_each(|it| drop(cluster.run(ask_session(it, "WATCH q s | MULTI | LPOP q"))));
            assert_eq!(
                sessions.map(|mut it| cluster.run(ask_session(&mut it, "EXEC"))),
                ["*1 $1 a", "*-1", "*-1"]
            );
        }
    }
}

#[test]
fn a_watch_notices_a_key_that_came_and_went_also_after_its_garbage_collection() {
    let cluster = TestCluster::new(4, 1, &config(&[("tombstone_grace", "1s")]));
    for (change, reply) in
        [("SADD k a | SREM k a", "*-1"), ("SET k 1 | DEL k", "*-1"), ("SET x 1 | DEL x", "*0")]
    {
        let mut session = service(&cluster, 0).connect();
        cluster.run(ask_session(&mut session, "WATCH k"));
        ask(&cluster, 0, change);
        cluster.advance(60 * SECOND);
        assert_eq!(
            cluster.run(ask_session(&mut session, "MULTI | EXEC")),
            format!("+OK {reply}"),
            "{change}"
        );
    }
}

#[test]
#[cfg(feature = "lua")]
fn a_script_travels_with_its_database_and_source() {
    for cluster in clusters(5) {
        for node in 0..3 {
            let mut session = service(&cluster, node).connect();
            let id =
                cluster.run(ask_session(&mut session, r#"SCRIPT LOAD "return redis.call('spop', 'q')""#));
            let lines = format!("SELECT 2 | SADD q m{node} | EVALSHA {} 0 | SCARD q", &id[4..]);
            assert_eq!(cluster.run(ask_session(&mut session, &lines)), format!("+OK :1 $2 m{node} :0"));
        }
    }
}

#[test]
#[cfg(feature = "lua")]
fn forwarded_scripts_and_transactions_are_atomic_beside_all_other_clients_of_their_node() {
    const SCRIPT: &str = r#"EVAL "local n = redis.call('incr', 'n') redis.call('set', 'job' .. n, n) redis.call('lpop', 'q') return n" 0"#;
    for (cluster, node) in clusters(10).flat_map(|it| std::iter::repeat(std::rc::Rc::new(it)).zip(0..3)) {
        ask(&cluster, node, "SET n 0");
        let (service, store) = (&service(&cluster, node), cluster.store(node));
        let client = |lines: &'static str| async move {
            let (mut session, mut numbers) = (service.connect(), Vec::new());
            for _ in 0..5 {
                numbers.push(match lines {
                    "" => store.increment("n", 1).await.unwrap(),
                    _ => ask_session(&mut session, lines).await.rsplit(':').next().unwrap().parse().unwrap(),
                });
                store.sleep(Duration::from_millis(7)).await;
            }
            numbers
        };
        let clients = [SCRIPT, SCRIPT, "MULTI | LPOP q | INCR n | EXEC", "INCR n", "RPUSH q x | INCR n", ""]
            .map(client);
        let numbers = cluster.run(futures_util::future::join_all(clients));
        assert_eq!(BTreeSet::from_iter(numbers.concat()), BTreeSet::from_iter(1..=30), "{numbers:?}");
        cluster.advance(SECOND);
    }
}

#[test]
fn blocked_clients_are_served_in_order_unless_they_have_left() {
    for cluster in clusters(6) {
        for node in 0..3 {
            let service = service(&cluster, node);
            let [gone, unblocked, first, second] =
                [(); 4].map(|()| block(&cluster, &service, "BLPOP none q 0"));
            drop(gone);
            let mut admin = service.connect();
            assert_eq!(cluster.run(ask_session(&mut admin, "CLIENT UNBLOCK 2 | BLPOP q 0.5")), ":1 *-1");
            assert!(cluster.run(ask_session(&mut admin, "INFO clients")).contains("blocked_clients:2"));
            ask(&cluster, (node + 1) % 3, "RPUSH q a b c");
            cluster.advance(SECOND / 2);
            let replies = [unblocked, first, second].map(|mut reply| reply.try_recv().unwrap());
            assert_eq!(replies, ["*-1", "*2 $1 q $1 a", "*2 $1 q $1 b"]);
            assert_eq!(ask(&cluster, node, "LPOP q"), "$1 c");
        }
    }
}

#[test]
fn an_idle_worker_outlasts_its_keeper_and_the_returning_one_repeats_nothing() {
    for mut cluster in clusters(7) {
        ask(&cluster, 0, "RPUSH old a b c | LPOP old");
        let reply = block(&cluster, &service(&cluster, 2), "BLPOP q 0");
        cluster.crash(0);
        cluster.advance(SECOND);
        assert_eq!(ask(&cluster, 1, "RPUSH q x | LPOP old"), ":1 $1 b");
        assert_eq!(cluster.run(reply).unwrap(), "*2 $1 q $1 x");
        cluster.restart(0);
        assert_eq!(ask(&cluster, 0, "LPOP old"), "$1 c");
    }
}

#[test]
fn a_pop_without_an_answer_is_neither_repeated_nor_carried_out_late() {
    let cluster = clusters(8).next().unwrap();
    assert_eq!(ask(&cluster, 1, "RPUSH q a b c | LPOP q"), ":3 $1 a");
    cluster.partition([0]);
    assert_eq!(ask(&cluster, 1, "LPOP q"), "-IOERR node0 serves the key, but did not answer in time");
    assert_eq!([0, 1].map(|node| ask(&cluster, node, "LPOP q")), ["$1 b"; 2]);
    cluster.heal();
    cluster.settle();
    assert_eq!(ask(&cluster, 2, "LRANGE q 0 -1"), "*1 $1 c");
}

#[test]
fn a_pop_can_name_queues_that_no_single_node_holds() {
    let cluster = TestCluster::new(9, 3, &config(&[("placement", "=8x1")]));
    let reply = block(&cluster, &service(&cluster, 0), "BLPOP a b c d e f 0");
    ask(&cluster, 1, "RPUSH e x y");
    assert_eq!(cluster.run(reply).unwrap(), "*2 $1 e $1 x");
    (0..3).for_each(|node| assert_eq!(ask(&cluster, node, "EXISTS a b c d e f"), ":1"));
}

#[derive(Default)]
struct TakenJobs {
    names: Vec<String>,
    /// Pops that may have taken a job.
    unknown: usize,
}

fn start_workers(cluster: &TestCluster, node: usize, taken: &Arc<Mutex<TakenJobs>>) {
    let service = service(cluster, node);
    for mut session in [service.connect(), service.connect()] {
        let (store, taken) = (cluster.store(node).clone(), Arc::clone(taken));
        cluster.spawn(async move {
            while !store.is_closed() {
                let reply = ask_session(&mut session, "BRPOP q 5").await;
                if let Some(name) = reply.strip_prefix("*2 $1 q $4 ") {
                    taken.lock().unwrap().names.push(name.into());
                    assert_ne!(ask_session(&mut session, &format!("HGET {name} f")).await, "$-1", "{name}");
                } else if reply.starts_with('-') {
                    taken.lock().unwrap().unknown += usize::from(!reply.contains("no reachable node"));
                }
                store.sleep(SECOND / 10).await;
            }
        });
    }
}

/// Each round makes jobs at random nodes, with a fault in the middle.
fn play(mut cluster: TestCluster, seed: u64) {
    let (mut rng, taken) = (ChaCha8Rng::seed_from_u64(seed), Arc::default());
    (0..3).for_each(|node| start_workers(&cluster, node, &taken));
    for (round, fault) in ["loss", "modes", "crash", "partition", "loss"].into_iter().enumerate() {
        let (victim, mut made) = (rng.random_range(0..2), BTreeSet::new());
        for step in 0..30 {
            match (fault, step) {
                ("loss", 0) => cluster.set_loss(0.03),
                ("modes", _) if step % 5 == 0 => {
                    let mode = [crate::model::Mode::ReadOnly, crate::model::Mode::Normal][step / 5 % 2];
                    cluster.run(cluster.store(victim).ask(Request::SetMode { mode }, SECOND)).unwrap();
                }
                ("crash", 10) => cluster.crash(victim),
                ("crash", 20) => {
                    cluster.restart(victim);
                    start_workers(&cluster, victim, &taken);
                }
                ("partition", 10) => cluster.partition([victim]),
                ("partition", 20) => cluster.heal(),
                ("crash" | "partition", 15) => cluster.advance(rng.random_range(0..15) * SECOND),
                _ => {}
            }
            let (name, node) = (format!("j{round}{step:02}"), rng.random_range(0..3));
            let is_made = match rng.random_bool(0.5) {
                true => ask(&cluster, node, &format!("MULTI | LPUSH q {name} | HSET {name} f v | EXEC"))
                    .ends_with(" :1"),
                false => [format!("HSET {name} f v"), format!("LPUSH q {name}")]
                    .iter()
                    .all(|line| ask(&cluster, node, line).starts_with(':')),
            };
            made.extend(is_made.then_some(name));
            cluster.advance(Duration::from_millis(rng.random_range(0..20)));
        }
        cluster.set_loss(0.0);
        cluster.settle();
        cluster.advance(15 * SECOND);
        let TakenJobs { names, unknown } = std::mem::take(&mut *taken.lock().unwrap());
        let distinct = BTreeSet::from_iter(names.iter().cloned());
        let (lost, repeated) = (made.difference(&distinct).count(), names.len() - distinct.len());
        println!("{fault}: {} made, {lost} lost, {repeated} repeated, {unknown} unknown", made.len());
        assert_eq!(ask(&cluster, 2, "LLEN q"), ":0");
        match fault {
            "loss" => assert_eq!((made.len(), lost, repeated), (30, 0, 0)),
            "modes" => assert_eq!((lost, repeated), (0, 0)),
            // Only the two workers of a keeper can have a job whose removal has not left it.
            _ => assert!(lost <= unknown && (fault == "partition" || repeated <= 2)),
        }
    }
}

#[test]
fn connected_workers_take_each_job_once_and_find_its_data_under_faults() {
    for seed in crate::testing::cases::seeds(1) {
        clusters(seed).take(crate::testing::cases::few_or_all(1, 2)).for_each(|cluster| play(cluster, seed));
    }
}

#[test]
fn the_ids_of_a_stream_are_unique_among_near_nodes_and_among_sites() {
    for (metered, command, are_in_order) in [
        ("false", "XADD s * f v", true),
        ("true", "XADD s * f v", false),
        ("true", "XADD s MAXLEN 100 * f v", false),
        ("true", "MULTI | XADD s * f v | XLEN s | EXEC", true),
    ] {
        let cluster = TestCluster::new(1, 3, &config(&[("metered", metered)]));
        cluster.advance(30 * SECOND);
        let append = async |node| {
            for _ in 0..5 {
                ask_store(cluster.store(node), command).await;
            }
        };
        let ids_in = |reply: String| {
            let id = |word: &str| {
                let (millis, sequence) = word.split_once('-')?;
                Some((millis.parse::<u64>().ok()?, sequence.parse::<u64>().ok()?))
            };
            Vec::from_iter(reply.split(' ').filter_map(id))
        };
        let follow = async {
            let mut ids = Vec::new();
            for _ in 0..2000 {
                let (millis, sequence) = ids.last().copied().unwrap_or((0, 0));
                ids.extend(ids_in(
                    ask_store(cluster.store(0), &format!("XREAD STREAMS s {millis}-{sequence}")).await,
                ));
                cluster.sleep(SECOND / 1000).await;
            }
            ids
        };
        let (.., followed) = cluster.run(async { tokio::join!(append(0), append(1), append(2), follow) });
        let all = ids_in(ask(&cluster, 0, "XRANGE s - +"));
        assert_eq!(BTreeSet::from_iter(&all).len(), 15, "{command}: {all:?}");
        // Only a keeper counts from 0.
        assert_eq!(all.iter().all(|(_, sequence)| *sequence < 15), are_in_order, "{command}: {all:?}");
        assert!(!are_in_order || followed == all, "{command}: {followed:?}");
    }
}
