//! Random runs with large values that expire, and with disks that they fill.

use std::time::Duration;

use super::draws::Draws;
use crate::scenario::parse::parse;
use crate::scenario::{Scenario, Step};

pub(super) const NAME: &str = "random-costs";

pub(super) fn costs_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "costs");
    let mut run = match rng.number(0, 9) {
        0..=2 => return cache_run(seed, &mut rng),
        3..=6 => super::tiny::tiny_run(seed),
        7 | 8 => super::run_without_storm(seed, false),
        _ => super::run_without_storm(seed, true),
    };
    for timed in &mut run.timeline {
        if let Step::Put { value, options, .. } = &mut timed.step
            && value.parse::<f64>().is_err()
            && rng.chance(if options.ttl.is_some() { 80 } else { 15 })
        {
            value.push_str(&"_".repeat(*rng.pick(&[600, 4200])));
            options.ttl =
                options.ttl.map(|ttl| if rng.chance(50) { ttl.min(Duration::from_secs(1)) } else { ttl });
        }
    }
    Scenario { name: NAME.to_owned(), ..run }
}

/// A cache fills the disks, perhaps while a member is away. Expiry or deletes must let it take writes again.
fn cache_run(seed: u64, rng: &mut Draws) -> Scenario {
    let (rules, grace) =
        (rng.pick(&["", "", ", placement: [=2x3]", ", placement: [=4x2]"]), rng.pick(&["2s", "1h"]));
    let fault =
        rng.weighted(&[(1, None), (1, Some(("isolate c", "heal"))), (1, Some(("crash c", "restart c")))]);
    let (ttl, size) = *rng.pick(&[("", 5000), (" ttl=2s", 5000), (" ttl=12s", 5000), (" ttl=12s", 3500)]);
    let mut lines = vec![
        format!("about: The cache of seed {seed}.\nseed: {seed}\ncluster:\n  nodes: a b c"),
        format!("  config: {{ disk_size: 400000, stream_credit: 8000, tombstone_grace: {grace}{rules} }}"),
        "timeline:\n  - 14s put a cell/login token size=4500 ttl=6s".to_owned(),
    ];
    lines.extend(fault.map(|(begin, _)| format!("  - 15s {begin}")));
    lines.push("  - 16s expire c cell/login 1h".to_owned());
    for key in 1..=100 {
        lines.push(format!(
            "  - {}ms put {} page/{key} v size={size}{ttl}",
            20_000 + key * 80,
            rng.pick(&["a", "b"])
        ));
    }
    lines.extend(rng.chance(40).then(|| "  - 29s crash a\n  - 30s restart a".to_owned()));
    lines.extend(
        ttl.is_empty().then(|| "  - 40s delete a page/1..100\n  - 45s delete b page/1..100".to_owned()),
    );
    lines.push(
        "  - 70s put a again v size=5000 expect 200\n  - 71s put b more v size=5000 expect 200".to_owned(),
    );
    lines.extend(fault.map(|(_, end)| format!("  - 72s {end}")));
    lines.push("check:\n  - count everywhere page/ is 0".to_owned());
    let text = lines.join("\n");
    parse("random-costs.yaml", &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}
