//! Random runs: clients write, delete and read while nodes crash, join and leave, change their capacity, and lose contact.
//! In some runs, nodes that are down are removed. In some, the first nodes run an earlier release until they restart.

use std::time::Duration;

use rand::seq::IndexedRandom;
use rand::{Rng, RngExt};
use reknit::testing::partitions::{TestDisk, rule};

use super::harness::PartitionHarness;

/// Maximum number of nodes at a time.
const NODES_MAX: usize = 7;

struct RandomSteps {
    next_name: char,
    /// Nodes that were asked to leave.
    leaving: Vec<char>,
    /// The end of the time in which the last new node meets the others. If they all crashed before, it would start a cluster
    /// of its own.
    meets_until: Duration,
    /// Whether this run removes nodes. Most runs do not, because less is promised after a removal.
    has_removals: bool,
}

/// Plays random steps.
pub fn play<D: TestDisk>(run: &mut PartitionHarness<D>) {
    let mut rules = vec![rule("", choose(&mut run.rng, &[1, 2, 4, 8]), run.rng.random_range(1..4), None)];
    if run.rng.random_bool(0.3) {
        rules.push(rule("site/", 1, 0, Some("site=x")));
    }
    let final_rules = rules.clone();
    // Some clusters begin with fewer partitions, or with none. Their nodes get the new rules one after the other.
    match run.rng.random_range(0..10) {
        0 | 1 => rules.clear(),
        2 => rules.iter_mut().for_each(|rule| rule.partitions = 1),
        _ => {}
    }
    let mut new_rules = Some(final_rules).filter(|final_rules| rules != *final_rules);
    run.set_rules(rules);
    let has_removals = run.rng.random_bool(0.4);
    let mut steps =
        RandomSteps { next_name: 'a', leaving: Vec::new(), meets_until: Duration::ZERO, has_removals };
    let is_upgraded = run.rng.random_bool(0.25);
    for _ in 0..run.rng.random_range(2..6) {
        run.cluster.earlier_release.extend(is_upgraded.then_some(steps.next_name));
        steps.join(run);
    }
    run.wait(Duration::from_secs(10));
    if run.rng.random_bool(0.5) {
        run.cluster.loss = 0.02;
    }
    let end = run.elapsed + Duration::from_secs(60);
    let changes_at = run.elapsed + Duration::from_secs(run.rng.random_range(1..30));
    while run.elapsed < end {
        steps.step(run);
        if run.elapsed >= changes_at
            && let Some(rules) = new_rules.take()
        {
            // Nodes that cannot reach each other in this time count majorities on their own.
            run.heal();
            run.change_rules(rules);
        }
    }
}

impl RandomSteps {
    fn join<D: TestDisk>(&mut self, run: &mut PartitionHarness<D>) {
        let name = self.next_name;
        self.next_name = char::from_u32(u32::from(name) + 1).expect("there are enough letters");
        run.own.labels.clear();
        // The first two nodes always qualify for the keys of the site.
        if name <= 'b' || run.rng.random_bool(0.4) {
            run.own.labels.insert("site".into(), "x".into());
        }
        if run.rng.random_bool(0.3) {
            run.own.labels.insert("zone".into(), run.rng.random_range(0..3).to_string());
        }
        self.meets_until = run.elapsed + Duration::from_secs(4);
        run.join(&name.to_string());
    }

    fn step<D: TestDisk>(&mut self, run: &mut PartitionHarness<D>) {
        let pause = choose(&mut run.rng, &[1, 5, 50, 400]);
        run.wait(Duration::from_millis(pause));
        let up: Vec<char> =
            run.cluster.names().into_iter().filter(|name| !self.leaving.contains(name)).collect();
        let off = run.cluster.off();
        let Some(at) = up.choose(&mut run.rng).copied() else {
            off.first().into_iter().for_each(|name| run.power_on(*name));
            return;
        };
        match run.rng.random_range(0..1000) {
            0..600 => run.write_any(at),
            600..620 if self.has_removals && run.elapsed >= self.meets_until => remove(run),
            600..900 => run.read_any(at),
            900..925 | 965..975 if run.elapsed < self.meets_until => {}
            900..925 => run.crash(at),
            925..965 => {
                let Some(name) = off.choose(&mut run.rng).copied() else { return };
                run.cluster.own_mut(name).capacity = choose(&mut run.rng, &[1, 1, 2, 4]);
                run.power_on(name);
            }
            965..975 => {
                let Some(other) = up.iter().find(|other| **other != at).copied() else { return };
                run.tell(&format!("cut {at} -> {other}"));
                run.cluster.cut(at, other);
                if run.rng.random_bool(0.7) {
                    run.cluster.cut(other, at);
                }
            }
            975..985 => run.heal(),
            985..993 if up.len() + off.len() < NODES_MAX => self.join(run),
            993..1000 if up.len() > 3 && at > 'b' => {
                self.leaving.push(at);
                run.leave(at);
            }
            _ => {}
        }
    }
}

/// Removes a node that is off. Node a does it and is never removed, so the cluster cannot lose the news of a removal.
fn remove<D: TestDisk>(run: &mut PartitionHarness<D>) {
    let off = run.cluster.off();
    let Some(name) = off.choose(&mut run.rng).copied().filter(|_| !off.contains(&'a')) else { return };
    // The last replies of the node arrive, and it counts as down.
    run.load(Duration::from_secs(2));
    let may_return = run.rng.random_bool(0.5);
    run.give_up('a', name, may_return);
}

fn choose<T: Copy>(rng: &mut impl Rng, from: &[T]) -> T {
    *from.choose(rng).expect("there is something to choose from")
}
