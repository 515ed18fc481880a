//! Redis transactions across nodes, with `redis_split_transactions`. `REKNIT_STORE_SEEDS=FIRST..END` plays other seeds.

use std::sync::{Arc, OnceLock};

use itertools::Itertools;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::tests::config;
use super::*;
use crate::model::Key;
use crate::redis::tests::{ask_session, ask_store};
use crate::redis::{RedisService, RedisSettings};

async fn ask_split(store: &Store, lines: &str) -> String {
    let settings = RedisSettings { splits_transactions: true, ..RedisSettings::default() };
    ask_session(&mut RedisService::with(store.clone(), 1, settings).connect(), lines).await
}

#[test]
fn a_split_transaction_answers_as_a_whole_one_and_is_never_split_unasked() {
    let [plain, placed] = ["", "=16x1"].map(|rules| TestCluster::new(1, 3, &config(&[("placement", rules)])));
    let fill = "MSET a 1 b 2 c x d 4 e 5 f 6 g 7 h 8 a 9";
    let whole = format!(
        "MULTI | {fill} | EXPIRE b 50 | INCR a | INCR c | DEL d e z | MGET h d a b | EXISTS a f d | EXEC"
    );

    assert!(placed.run(ask_store(placed.store(0), &whole)).contains("`redis_split_transactions`"));
    for start in ["WATCH a | MULTI", "MULTI | COPY a b", "MULTI | MSETNX y 1 z 1", "MULTI | EVAL return 1 a"]
    {
        let replies = placed.run(ask_split(placed.store(0), &format!("{start} | {fill} | EXEC | DBSIZE")));
        assert!(replies.ends_with("cannot be changed atomically :0"), "{start}: {replies}");
    }
    assert_eq!(placed.run(ask_split(placed.store(0), &whole)), plain.run(ask_store(plain.store(0), &whole)));
}

#[test]
fn each_node_applies_its_part_once_or_not_at_all_under_faults() {
    for seed in crate::testing::cases::seeds(2) {
        println!(
            "repeat with: REKNIT_STORE_SEEDS={seed}..{} cargo test -p reknit --lib its_part_once",
            seed + 1
        );
        ["", "=8x1"].into_iter().for_each(|rules| play(seed, rules));
    }
}

fn play(seed: u64, rules: &str) {
    let (mut cluster, mut rng) =
        (TestCluster::new(seed, 3, &config(&[("placement", rules)])), ChaCha8Rng::seed_from_u64(seed));
    let keys = |number| (0..8).map(|key| Key::new(format!("{number}/{key}")).unwrap()).collect_vec();
    let replies: [Arc<OnceLock<String>>; 12] = Default::default();
    for (number, reply) in replies.iter().cloned().enumerate() {
        let commands = keys(number).iter().map(|key| format!("INCR {key}")).join(" | ");
        let store = cluster.store(rng.random_range(0..3)).clone();
        cluster.spawn(async move {
            reply.set(ask_split(&store, &format!("MULTI | {commands} | EXEC")).await).unwrap()
        });
        // The first transaction meets no fault.
        cluster.advance(Duration::from_micros(if number == 0 {
            2_000_000
        } else {
            rng.random_range(0..60_000)
        }));
        match rng.random_range(0..4) {
            0 => cluster.partition([rng.random_range(0..3)]),
            1 => cluster.restart(rng.random_range(0..3)),
            _ => cluster.heal(),
        }
    }
    cluster.heal();
    cluster.advance(Duration::from_secs(40));
    cluster.settle();

    let confirmed = |number: usize| replies[number].get().map_or(0, |reply| reply.matches(" :1").count());
    assert_eq!(confirmed(0), 8, "{:?}", replies[0]);
    for (number, store) in (0..replies.len()).map(|number| (number, cluster.store(0))) {
        let values =
            keys(number).iter().map(|key| cluster.run(ask_store(store, &format!("GET {key}")))).collect_vec();
        assert!(values.iter().all(|value| value == "$1 1" || value == "$-1"), "{number}: {values:?}");
        assert!(
            values.iter().filter(|value| *value == "$1 1").count() >= confirmed(number),
            "{number} is lost"
        );
        let groups = cluster.run(store.group_by_node(&keys(number))).unwrap();
        assert!(groups.len() <= if rules.is_empty() { 1 } else { 3 });
        assert!(
            groups.iter().all(|group| group.iter().map(|at| &values[*at]).all_equal()),
            "{number}: {values:?}"
        );
    }
}
