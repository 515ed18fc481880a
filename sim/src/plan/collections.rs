//! Random runs whose clients use hashes, sets, sorted sets, lists and streams.

use std::time::Duration;

use super::commands::CommandDraw;
use super::draws::Draws;
use super::{Faults, RANDOM_COLLECTIONS, RUN_TIME, backlogs, placement, random_run_with, tiny};
use crate::scenario::calls::ITEM;
use crate::scenario::parse::parse;
use crate::scenario::power::PowerStates;
use crate::scenario::{Scenario, Step};

/// The run of this seed. Most are tiny stories, in which all faults meet one collection.
pub(super) fn collections_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "collections");
    let run = match rng.number(0, 19) {
        0 => workers(&mut rng),
        1 => busy(seed, &mut rng),
        2..=4 => under_all_faults(seed, &mut rng),
        5..=7 => jobs(&mut rng),
        8..=10 => {
            let (cluster, steps) = backlogs::story(&mut rng);
            written(&cluster, &steps)
        }
        _ => tiny::story(seed, Some(CommandDraw::new(seed, &["k"]))),
    };
    let about = format!("Run of seed {seed} with collections.");
    Scenario { name: RANDOM_COLLECTIONS.to_owned(), about, seed: Some(seed), ..run }
}

/// The faults of a random run, with bursts of commands in place of its clients.
fn under_all_faults(seed: u64, rng: &mut Draws) -> Scenario {
    let mut run = random_run_with(seed, Faults { disk_loss: rng.chance(50), membership: rng.chance(60) });
    run.config.policies = Default::default();
    run.timeline.retain(|timed| {
        !matches!(
            timed.step,
            Step::Put { .. }
                | Step::Delete { .. }
                | Step::Change { .. }
                | Step::Get { .. }
                | Step::Call { .. }
        )
    });
    let (mut commands, mut steps) = (CommandDraw::new(seed, &["h/1", "h/2", "k"]), Vec::new());
    let (mut power, mut faults) = (PowerStates::of(&run), run.timeline.iter().peekable());
    let mut at = Duration::from_secs(1);
    while at < RUN_TIME {
        while let Some(fault) = faults.next_if(|fault| fault.at <= at) {
            power.play(&fault.step).expect("drawn steps are possible");
        }
        if let Some(node) = rng.shuffled(&Vec::from_iter(power.running())).first() {
            let step = if rng.chance(70) { commands.write(node) } else { commands.read(node) };
            steps.push(format!("{}ms {step}", at.as_millis()));
        }
        at += Duration::from_millis(
            rng.log_between(Duration::from_millis(1), Duration::from_secs(4)).as_millis() as u64,
        );
    }
    let nodes = Vec::from_iter(run.all_nodes().cloned()).join(" ");
    run.timeline.extend(written(&format!("nodes: {nodes}"), &steps).timeline);
    run.timeline.sort_by_key(|timed| timed.at);
    if rng.chance(35) {
        placement::add(seed, &mut run);
    }
    run
}

/// Many commands at two nodes with a slow link, so that their elements arrive between each other.
fn busy(seed: u64, rng: &mut Draws) -> Scenario {
    let (mut commands, mut at) = (CommandDraw::new(seed, &["k"]), 3000);
    let mut steps = vec!["2s set delay 1ms..60ms".to_owned()];
    for _ in 0..150 {
        at += rng.pick(&[0, 5, 20, 100]);
        let node = *rng.pick(&["a", "b"]);
        steps.push(format!(
            "{at}ms {}",
            if rng.chance(70) { commands.write(node) } else { commands.read(node) }
        ));
    }
    written("nodes: a b", &steps)
}

/// Workers at all nodes take the jobs of a long queue, without any fault.
fn workers(rng: &mut Draws) -> Scenario {
    let (push, score, pops) =
        *rng.pick(&[("RPUSH", "", ["LPOP k", "BLPOP k 1"]), ("ZADD", "1 ", ["ZPOPMIN k", "ZPOPMAX k"])]);
    let jobs: String = (0..*rng.pick(&[3, 100])).map(|job| format!(" {score}j{job}")).collect();
    let (mut steps, mut at) = (vec![format!("8s redis a {push} k{jobs}")], 8000);
    for job in 0..40 {
        at += rng.pick(&[0, 0, 3, 50]);
        let command =
            if rng.chance(30) { format!("{push} k {score}n{job}") } else { (*rng.pick(&pops)).to_owned() };
        steps.push(format!("{at}ms redis {} {command}", rng.pick(&["a", "b", "c"])));
    }
    written(&format!("nodes: a b c{}", rng.pick(&["", ", config: { placement: [=2x2] }"])), &steps)
}

/// Producers and workers meet lost messages, slow links and failing nodes. A large job takes two messages, and a waiting one may be
/// rewritten. Placement rules may part a job from its queue, or both from a worker.
fn jobs(rng: &mut Draws) -> Scenario {
    let (nodes, mut steps, mut at) = (["a", "b", "c"], Vec::new(), 8000);
    let (push, pop) =
        *rng.pick(&[("RPUSH", "LPOP k"), ("RPUSH", "LMOVE k o LEFT RIGHT"), ("SADD", "SPOP k")]);
    let (mut remedy, mut hashes) = (None, Vec::new());
    for job in 0..40 {
        at += rng.pick(&[0, 3, 20, 20, 50, 300, 2500]);
        let [node, other, _] = rng.shuffled(&nodes)[..] else { unreachable!("there are three") };
        let step = match rng.number(0, 22) {
            20.. if !hashes.is_empty() => format!("redis {node} HSET j{} f w", rng.pick(&hashes)),
            0..2 => {
                format!("redis {node} MULTI and SETRANGE j{job} 50000 {job} and {push} k j{job} and EXEC")
            }
            2..6 => {
                hashes.push(job);
                format!("redis {node} MULTI and HSET j{job} f v and {push} k j{job} and EXEC")
            }
            6..9 => format!("drop {} {node} -> {other}", rng.pick(&["push", "push", "step", "every step"])),
            9 => format!("set bandwidth {}", rng.pick(&["200000", "unlimited"])),
            10..13 => remedy.take().unwrap_or_else(|| {
                let crashes = rng.chance(50);
                remedy = Some(if crashes { format!("restart {node}") } else { "heal".to_owned() });
                format!("{} {node}", if crashes { "crash" } else { "isolate" })
            }),
            _ => format!("redis {node} {pop} and EXISTS {ITEM}"),
        };
        if !step.starts_with("redis") || remedy != Some(format!("restart {node}")) {
            steps.push(format!("{at}ms {step}"));
        }
    }
    let rules = *rng.pick(&["", "", "", "=1x3", "=1x2", "=4x3", "=4x2", "j=2x2", "k=1x2"]);
    let credit = rng.pick(&["", "", ", stream_credit: 1"]);
    written(&format!("nodes: a b c, config: {{ placement: [{rules}]{credit} }}"), &steps)
}

fn written(cluster: &str, steps: &[String]) -> Scenario {
    let text = format!("about: Commands.\ncluster: {{ {cluster} }}\ntimeline:\n  - {}", steps.join("\n  - "));
    parse("random-collections.yaml", &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}
