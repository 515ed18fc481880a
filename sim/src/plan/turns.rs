//! Runs of long work: a list that is large beside the budget of a turn, and clients of other keys beside its commands.

use super::draws::Draws;
use crate::scenario::Scenario;
use crate::scenario::calls::ITEM;
use crate::scenario::parse::parse;

pub(crate) const NAME: &str = "random-turns";
const NODES: [&str; 3] = ["a", "b", "c"];
/// The steps that begin and end a fault at the node `$n`.
const FAULTS: [(&str, &str); 6] = [
    ("crash $n", "restart $n"),
    ("stop $n", "restart $n"),
    ("isolate $n", "heal"),
    ("pause $n", "resume $n"),
    ("mode $n read-only", "mode $n normal"),
    ("slow-disk $n 50ms", "slow-disk $n 0s"),
];
/// Each reads the whole list, and changes nothing.
const LONG: [&str; 2] = ["LREM big 0 absent", "LINSERT big BEFORE absent y"];
/// Number of items that one command pushes.
const PUSHED: usize = 50;
/// The time from one piece of long work to the next, in milliseconds.
const ROUND_MILLIS: u64 = 15_000;

struct WorkStory {
    rng: Draws,
    /// Each step after its time in milliseconds.
    steps: Vec<(u64, String)>,
    millis: u64,
}

pub(super) fn turns_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "turns");
    let (links, millis) = rng.weighted(&[
        (2, ("network: { delay: 1ms..8ms }", 10_000)),
        (1, ("sites: { links: [a b c <-> a b c] }", 30_000)),
    ]);
    let (rules, rows) = (*rng.pick(&["", "", "=1x2", "=2x3"]), *rng.pick(&[128, 256]));
    let mut story = WorkStory { rng, steps: Vec::new(), millis };
    story.fill(rows);
    story.round(true);
    story.fault();
    story.round(false);
    story.steps.sort_by_key(|(at, _)| *at);
    let timeline: String = story.steps.iter().map(|(at, step)| format!("\n  - {at}ms {step}")).collect();
    let text = format!(
        "about: Run of seed {seed} with long turns.\nseed: {seed}\n\
         cluster: {{ nodes: a b c, config: {{ turn_rows: {rows}, placement: [{rules}] }} }}\n{links}\ntimeline:{timeline}"
    );
    parse(&format!("{NAME}.yaml"), &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

impl WorkStory {
    fn say(&mut self, after_millis: u64, step: &str) {
        let (node, number) = (*self.rng.pick(&NODES), self.steps.len());
        self.steps.push((
            self.millis + after_millis,
            step.replace("$n", node).replace("$v", &format!("v{number}")),
        ));
    }

    /// Pushes about twice as many items as a turn has rows.
    fn fill(&mut self, rows: usize) {
        for _ in 0..2 * rows / PUSHED {
            self.say(0, &format!("redis $n RPUSH big{}", " x".repeat(PUSHED)));
            self.millis += 500;
        }
        self.millis += 2000;
    }

    /// One client sends a long pipeline or transaction. Others write and use a queue meanwhile.
    fn round(&mut self, is_calm: bool) {
        let count = self.rng.number(5, 25) as usize;
        let half = vec![*self.rng.pick(&LONG); count].join(" and ");
        let all =
            format!("SET $v 1 and GET $v and {half} and APPEND $v 2 and LLEN big and {half} and APPEND $v 3");
        let work = match self.rng.chance(40) {
            true => format!("MULTI and {half} and {half} and EXEC"),
            false if is_calm => format!("{all} and GET $v is 123"),
            false => all,
        };
        self.say(0, &format!("redis $n {work}"));
        let (producer, worker) = (
            "redis $n MULTI and HSET j$v f v and RPUSH k j$v and EXEC",
            format!("redis $n LPOP k and EXISTS {ITEM}"),
        );
        for _ in 0..20 {
            let step = self.rng.weighted(&[(3, "put $n other/$v $v"), (1, producer), (1, &worker)]);
            let after = self.rng.number(0, 4000);
            self.say(after, step);
        }
        self.millis += ROUND_MILLIS;
    }

    /// A fault begins during the next round.
    fn fault(&mut self) {
        let ((begin, end), node, after) =
            (*self.rng.pick(&FAULTS), *self.rng.pick(&NODES), self.rng.number(0, 2000));
        self.say(after, &begin.replace("$n", node));
        self.say(after + 12_000, &end.replace("$n", node));
    }
}
