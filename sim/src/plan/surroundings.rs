//! The environment of a random run: links, clocks, disks and the configuration of the nodes.

use std::time::Duration;

use reknit::internals::model::{Policies, Policy, Strategy};
use reknit::internals::node::buggify::RareBehavior;
use reknit::internals::node::settings::CollisionRule;

use super::catalogue::{KNOB_PERCENT, percent};
use super::draws::Draws;
use super::kinds::{FaultKind, Kinds};
use crate::scenario::{ClockModel, Clocks, Disks, Draw, NetworkModel, NodeConfig, OnCrash};

/// The configuration of all nodes. Timers are short, so that each fires many times in a minute. In half of
/// the seeds the stream credit is low, so that streams have many steps and writes can happen between them.
pub fn config(seed: u64) -> NodeConfig {
    let ms = |ms| Some(Duration::from_millis(ms));
    let mut rng = Draws::of(seed, "config");
    NodeConfig {
        disk_size: None,
        small_disk: None,
        turn_rows: None,
        has_old_deletes: false,
        stream_credit: if rng.chance(50) { Some(*rng.pick(&[1, 400, 1_000, 4_000])) } else { None },
        probe_interval: ms(200),
        suspect_timeout: ms(1_000),
        gossip_interval_min: ms(1_000),
        gossip_interval_max: ms(2_000),
        // Short intervals start a sync session after nearly every write.
        sync_interval: ms(if rng.chance(KNOB_PERCENT) { 300 } else { 2_000 }),
        catchup_interval: ms(if rng.chance(KNOB_PERCENT) { 150 } else { 1_000 }),
        max_clock_drift: None,
        buggify: buggify(seed),
        forget_after: None,
        policies: policies(seed),
        collision: if rng.chance(10) { Some(CollisionRule::Oldest) } else { None },
        // The grace period is shorter than many delays and partitions, because safety must not depend on its length.
        tombstone_grace: Some(*Draws::of(seed, "grace").pick(&GRACES)),
        bootstrap_window: bootstrap_window(seed),
        named: Default::default(),
    }
}

/// A short window makes an empty node serve requests before it has most of the data.
fn bootstrap_window(seed: u64) -> Option<Duration> {
    let mut rng = Draws::of(seed, "bootstrap window");
    rng.chance(KNOB_PERCENT).then(|| *rng.pick(&[Duration::from_secs(1), Duration::from_secs(10)]))
}

/// Enables each rare behavior in a quarter of the runs.
fn buggify(seed: u64) -> Vec<RareBehavior> {
    let mut rng = Draws::of(seed, "quirks");
    let all = RareBehavior::NAMES.into_iter().map(|(_, rare)| rare);
    all.filter(|_| rng.chance(KNOB_PERCENT)).collect()
}

/// In half of the runs some hot keys have policy `history`, each with a random strategy. In half of the runs some hot
/// keys have policy `siblings`. Half of the runs have counters.
fn policies(seed: u64) -> Policies {
    let mut rng = Draws::of(seed, "policies");
    let mut rules: Vec<(Vec<u8>, Policy)> = Vec::new();
    if rng.chance(50) {
        let evens = (1..=8).filter(|number| number % 2 == 0 && rng.chance(60));
        let prefixes: Vec<String> = evens.map(|number| format!("h/{number}")).collect();
        let rule = |prefix: String| (prefix.into_bytes(), Policy::History(*rng.pick(&Strategy::ALL)));
        rules.extend(prefixes.into_iter().map(rule));
    }
    let mut rng = Draws::of(seed, "siblings");
    if rng.chance(50) {
        let some = [1, 5].into_iter().filter(|_| rng.chance(70));
        rules.extend(some.map(|number| (format!("h/{number}").into_bytes(), Policy::Siblings)));
    }
    if Draws::of(seed, "counters").chance(50) {
        rules.push((b"c/".to_vec(), Policy::Counter));
        rules.push((b"cell/c/".to_vec(), Policy::Counter));
    }
    Policies::new(rules).expect("the prefixes differ")
}

/// Durations after which these nodes react: a few message delays, a probe interval, the suspicion timeout, a sync
/// interval, and more than all of these together.
pub const TIMERS: [Duration; 5] = [
    Duration::from_millis(50),
    Duration::from_millis(200),
    Duration::from_millis(1_000),
    Duration::from_millis(2_000),
    Duration::from_millis(6_000),
];

const GRACES: [Duration; 4] = [
    Duration::from_millis(200),
    Duration::from_millis(1_000),
    Duration::from_millis(3_000),
    Duration::from_millis(8_000),
];

/// The links at the beginning.
pub fn network(seed: u64, kinds: &Kinds) -> NetworkModel {
    let mut rng = Draws::of(seed, "network");
    let ms = Duration::from_millis;
    let delay = if kinds.has(FaultKind::Delay) {
        let low = rng.between(ms(0), ms(30));
        low..=low + rng.log_between(ms(1), ms(200))
    } else {
        ms(1)..=ms(5)
    };
    let mut share = |kind, high| {
        if kinds.has(kind) && rng.chance(percent(kind)) { rng.share(1, high) } else { 0.0 }
    };
    NetworkModel {
        delay: Draw::Each(delay),
        loss: share(FaultKind::Loss, 300),
        duplicate: share(FaultKind::Duplicate, 300),
        corrupt: share(FaultKind::Corrupt, 10),
        tail: share(FaultKind::Tail, 20),
        burst: burst(seed, kinds),
        bandwidth: bandwidth(seed, kinds),
    }
}

fn burst(seed: u64, kinds: &Kinds) -> u32 {
    let mut rng = Draws::of(seed, "burst");
    let comes = kinds.has(FaultKind::Burst) && rng.chance(percent(FaultKind::Burst));
    if comes { rng.number(3, 20) as u32 } else { 1 }
}

fn bandwidth(seed: u64, kinds: &Kinds) -> Option<u64> {
    let mut rng = Draws::of(seed, "bandwidth");
    let comes = kinds.has(FaultKind::Bandwidth) && rng.chance(percent(FaultKind::Bandwidth));
    // Log-uniform from 8 kB/s to 8 MB/s.
    comes.then(|| *rng.pick(&[8_000, 25_000, 80_000, 250_000, 800_000, 2_500_000, 8_000_000]))
}

/// The clocks: one resolution for all, an offset and a drift for each.
pub fn clocks(seed: u64, kinds: &Kinds, nodes: &[String]) -> Clocks {
    let names = nodes;
    let mut rng = Draws::of(seed, "clocks");
    let millis: u64 = match kinds.has(FaultKind::Coarse) {
        true => rng.weighted(&[(12, 100), (2, 10), (2, 1_000)]),
        false => 1,
    };
    let all =
        ClockModel { skew: Draw::Each(0..=0), granularity: Duration::from_millis(millis), drift_ppm: 0 };
    let clock = |node: &String| {
        let mut rng = Draws::of(seed, &format!("clock/{node}"));
        let mut model = all.clone();
        if kinds.has(FaultKind::Skew) {
            let skew = skew(&mut rng);
            model.skew = Draw::Each(skew..=skew);
        }
        if kinds.has(FaultKind::Drift) {
            let ppm = if rng.chance(5) { rng.number(0, 50_000) } else { rng.number(0, 500) };
            model.drift_ppm = signed(&mut rng, ppm);
        }
        (node.clone(), model)
    };
    let nodes = nodes.iter().map(clock).filter(|(_, model)| *model != all).collect();
    let mut rng = Draws::of(seed, "one time");
    let synchronized = Vec::from_iter(names.iter().filter(|_| rng.chance(15)).cloned());
    Clocks { all, nodes, synchronized, are_compared: rng.chance(75) }
}

fn skew(rng: &mut Draws) -> i64 {
    let ms = Duration::from_millis;
    let size = match rng.number(0, 99) {
        0..40 => Duration::ZERO,
        40..70 => rng.between(ms(0), ms(50)),
        70..95 => rng.log_between(ms(50), ms(5_000)),
        _ => rng.log_between(ms(5_000), ms(50_000)),
    };
    signed(rng, millis(size))
}

/// The number with a random sign.
pub fn signed(rng: &mut Draws, size: u64) -> i64 {
    let size = i64::try_from(size).expect("sizes are small");
    if rng.chance(50) { size } else { -size }
}

/// A duration in whole milliseconds.
pub fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).expect("plans are shorter than centuries")
}

/// The disks. In half of the runs, the disks begin in the state after up to one million earlier process starts.
pub fn disks(seed: u64, kinds: &Kinds) -> Disks {
    let mut rng = Draws::of(seed, "disks");
    let ms = Duration::from_millis;
    let persist = match kinds.has(FaultKind::SlowDisk) {
        true => ms(1)..=ms(2) + rng.log_between(ms(1), ms(300)),
        false => ms(1)..=ms(5),
    };
    let tear = kinds.has(FaultKind::Tear) && rng.chance(percent(FaultKind::Tear));
    let on_crash = if tear { OnCrash::TearUnpersisted } else { OnCrash::LoseUnpersisted };
    let mut rng = Draws::of(seed, "spikes");
    let spikes = kinds.has(FaultKind::Spikes) && rng.chance(percent(FaultKind::Spikes));
    let spikes = if spikes { rng.share(1, 20) } else { 0.0 };
    let mut rng = Draws::of(seed, "age");
    let past_starts = if rng.chance(50) { *rng.pick(&[1, 100, 5_000, 1_000_000]) } else { 0 };
    Disks { persist: Draw::Each(persist), on_crash, spikes, past_starts }
}
