//! Removals of more elements than a node gives tombstones at a time.

use itertools::Itertools;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::tests::config;
use super::*;
use crate::model::{Ack, Condition, Key};
use crate::redis::tests::ask_store;

const MILLISECOND: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);

/// Its nodes write `step` tombstones each millisecond.
fn cluster(nodes: usize, rules: &str, step: usize) -> TestCluster {
    let config = config(&[("placement", rules)]);
    let mut settings = config.settings();
    settings.bounds.step_entries = 32 * step;
    TestCluster::with_settings(1, nodes, settings, &config)
}

fn ask(cluster: &TestCluster, node: usize, lines: &str) -> String {
    cluster.run(ask_store(cluster.store(node), lines))
}

fn is_removing(cluster: &TestCluster, node: usize) -> bool {
    futures_util::FutureExt::now_or_never(cluster.store(node).finish_removals()).is_none()
}

/// The members `m0`, `m1` and so on, each after its number.
fn scored(count: usize) -> String {
    (0..count).map(|number| format!("{number} m{number}")).join(" ")
}

#[test]
fn a_removal_holds_after_a_crash_at_each_of_its_steps() {
    let removals = [
        ("ZADD", "MULTI | UNLINK k | ZADD k 5 m5 | EXEC", "ZRANGE k 0 -1", "*1 $2 m5"),
        ("ZADD", "ZREMRANGEBYSCORE k 1 22 | ZADD k 20 m20", "ZRANGE k 0 -1", "*3 $2 m0 $3 m20 $3 m23"),
        ("RPUSH", "LTRIM k 1 2 | RPUSH k x", "LRANGE k 0 -1", "*3 $2 m0 $1 1 $1 x"),
        ("HSET", "SET k v PX 1", "HLEN k", ":0"),
    ];
    for (rules, (fill, removal, read, left)) in ["", "=1x2"].into_iter().cartesian_product(removals) {
        let (mut cluster, mut crashes) = (cluster(2, rules, 2), 0);
        ask(&cluster, 0, &format!("{fill} k {}", scored(24)));
        cluster.settle();
        ask(&cluster, 0, removal);
        while is_removing(&cluster, 0) {
            cluster.restart(0);
            cluster.advance(MILLISECOND);
            crashes += 1;
            assert!(crashes < 200, "{removal} makes no progress");
        }
        cluster.settle();

        assert!(crashes > 2, "{removal} has ended after {crashes} crashes");
        assert_eq!([0, 1].map(|node| ask(&cluster, node, read)), [left; 2], "{removal}, placement `{rules}`");
    }
}

#[test]
fn calls_copies_and_departures_wait_for_the_tombstones() {
    let cluster = cluster(2, "", 1);
    let fill = || {
        ask(&cluster, 0, &format!("RPUSH q {}", scored(30)));
        cluster.settle();
    };
    fill();
    assert_eq!(ask(&cluster, 1, "LTRIM q 0 0 | LLEN q | DEL q"), "+OK :1 :1");
    fill();
    cluster.run(cluster.store(1).delete("q")).unwrap();
    assert_eq!(ask(&cluster, 1, "RPOP q"), "$-1");
    fill();
    assert_eq!([ask(&cluster, 0, "DEL q | WAIT 1 0"), ask(&cluster, 1, "LLEN q")], [":1 :1", ":0"]);
    fill();
    let (key, timeout) = (Key::new("q").unwrap(), SECOND);
    let delete = Request::Delete { key, condition: Condition::None, ack: Ack::Nodes(2), timeout };
    cluster.run(cluster.store(0).write(delete, timeout)).unwrap();
    assert_eq!(ask(&cluster, 1, "LLEN q"), ":0");
    fill();
    ask(&cluster, 0, "DEL q");
    cluster.run(cluster.store(0).ask(Request::Leave { force: false }, 20 * SECOND)).unwrap();
    assert_eq!(ask(&cluster, 1, "LLEN q"), ":0");
}

/// One node removes ranges behind a record and counts by tallies. The other is too small for both.
#[test]
fn commands_during_removals_answer_as_without_them() {
    for seed in crate::testing::cases::seeds(2) {
        let (clusters, mut rng) =
            ([cluster(1, "", 1), cluster(1, "", 1 << 20)], ChaCha8Rng::seed_from_u64(seed));
        for _ in 0..60 {
            let mut commands = Vec::from_iter((0..rng.random_range(1..5)).map(|_| command(&mut rng, seed)));
            if rng.random() {
                commands = [vec!["MULTI".into()], commands, vec!["EXEC".into()]].concat();
            }
            let lines = commands.join(" | ");
            let [found, right] = clusters.each_ref().map(|cluster| ask(cluster, 0, &lines));
            assert_eq!(found, right, "seed {seed}: {lines}");
            clusters[0].advance(MILLISECOND * rng.random_range(0..8));
        }
        clusters[0].run(clusters[0].store(0).finish_removals()).unwrap();
        let [found, right] =
            clusters.each_ref().map(|it| ask(it, 0, "ZRANGE z 0 -1 WITHSCORES | LRANGE l 0 -1"));
        assert_eq!(found, right, "seed {seed}");
    }
}

fn command(rng: &mut ChaCha8Rng, seed: u64) -> String {
    let [low, high, index] = [0_i32..20, 5..40, -90..90].map(|range| rng.random_range(range));
    let padding = "m".repeat(if seed % 2 == 1 { 256 } else { 1 });
    let mut member = || format!("{}{padding}{}", rng.random_range(0..3), rng.random_range(0..60));
    let (one, many) = (member(), (0..high).map(|at| format!("{} {}", (low + at) % 30, member())).join(" "));
    match rng.random_range(0..24) {
        0..3 => format!("ZADD z {many}"),
        3 => format!("ZINCRBY z {} {one}", low - 10),
        4 => format!("ZREMRANGEBYSCORE z {low} {}", low + high / 4),
        5 => format!("ZREMRANGEBYRANK z {index} {}", index + high),
        6 => format!("ZRANK z {one}"),
        7 => format!("ZCOUNT z ({low} {high}"),
        8 => format!("ZRANGE z {index} {} WITHSCORES", index + 3),
        9 => format!("ZRANGEBYSCORE z {low} +inf LIMIT {} 3", index.abs()),
        10 => format!("ZREVRANGEBYSCORE z {high} 0 LIMIT {} 3", index.abs()),
        11 => format!("ZMSCORE z {one}"),
        12 => "ZPOPMAX z 2".into(),
        13 => "ZUNION 1 z".into(),
        14..17 => format!("{} l {}", ["LPUSH", "RPUSH"][low as usize % 2], (0..high).join(" ")),
        17 => format!("LTRIM l {} -{}", low / 2, high / 4),
        18 => format!("LRANGE l {index} {}", index + high),
        19 => format!("LREM l {} {low}", index / 30),
        20 => format!("LINSERT l BEFORE {low} x"),
        21 => format!("LINDEX l {index}"),
        22 => "RPOP l 3".into(),
        _ => ["DEL z", "DEL l", "ZCARD z", "LLEN l"][low as usize % 4].into(),
    }
}
