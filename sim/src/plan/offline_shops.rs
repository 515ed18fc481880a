//! A share of the runs of queues: a far line fails while a worker pops. Each site must go on with its own appends.

use super::draws::Draws;
use crate::scenario::Scenario;
use crate::scenario::parse::parse;

/// The time in which a node carries out a command that waits for nothing, in milliseconds.
const AT_ONCE: u64 = 400;
/// `docs/queues.md` lets a pop hold back a push for this many milliseconds.
const HELD_MAX: u64 = 2000;

/// Each push with the pop of its type.
const QUEUES: [(&str, &str); 4] = [
    ("RPUSH $q", "LPOP $q"),
    ("LPUSH $q", "BRPOP $q 1"),
    ("ZADD $q 1", "ZPOPMIN $q"),
    ("SADD $q", "SPOP $q"),
];

pub(super) fn offline_shop_run(name: &str, seed: u64, rng: &mut Draws) -> Scenario {
    // The name decides which end is the keeper.
    let shops = *rng.pick(&["east", "north", "east north"]);
    let (round_trip, metered) = *rng.pick(&[(2, shops), (100, shops), (300, ""), (700, ""), (700, shops)]);
    let rules = *rng.pick(&["", "", "=1", "=4"]);
    let port = *rng.pick(&["", ", redis_port: 6379"]);
    let nodes = Vec::from_iter(["hub"].into_iter().chain(shops.split(' ')));
    let (mut steps, mut checks, mut millis) = (Vec::new(), Vec::new(), 120_000);
    for round in 0..rng.number(1, 3) {
        let shop = *rng.pick(&nodes[1..]);
        let (node, (push, pop)) = (*rng.pick(&[shop, shop, "hub"]), *rng.pick(&QUEUES));
        let mut say = |step: &str, pause: u64| {
            let step = step.replace("$q", "jobs$r").replace("$r", &round.to_string()).replace("$n", node);
            steps.push(format!("{millis}ms {step}"));
            millis += pause;
        };
        say(&format!("redis $n {push} first"), 100);
        say(&format!("redis $n {push} second"), 100);
        say("redis $n XADD sales$r * receipt 1", 5000);
        // The line fails before the pop has a ticket, before it has an answer, or after that.
        say(&format!("redis $n {pop}"), round_trip * rng.number(0, 5) / 2);
        say(&format!("isolate {shop}"), *rng.pick(&[0, 500, 6000]));
        say(&format!("redis $n {pop}"), *rng.pick(&[0, 50, 1500]));
        say("redis $n XADD sales$r * receipt 2", 0);
        say("redis $n MULTI and SET till$r open and XADD sales$r * receipt 3 and EXEC", AT_ONCE);
        say("redis $n XLEN sales$r is 3", 0);
        let push = format!("redis $n MULTI and SET job$r new and {push} third and EXEC");
        say(&push, HELD_MAX + AT_ONCE);
        say("get $n job$r is new", *rng.pick(&[100, 30_000]));
        say("heal", 120_000);
        checks.push(format!("redis everywhere XLEN sales{round} is 3"));
    }
    // A metered shop that has not noticed its outage checks its link only after 90 s.
    steps.push(format!("{millis}ms wait"));
    let text = format!(
        "about: Run of seed {seed} with a shop whose line fails.\nseed: {seed}\n\
         cluster: {{ nodes: {}, config: {{ placement: [{rules}]{port} }} }}\n\
         sites: {{ links: [{shops} -> hub rate=1Mbit rtt={round_trip}ms], metered: [{}] }}\n\
         timeline:\n  - {}\ncheck:\n  - {}",
        nodes.join(" "),
        metered.replace(' ', ", "),
        steps.join("\n  - "),
        checks.join("\n  - ")
    );
    parse(&format!("{name}.yaml"), &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}
