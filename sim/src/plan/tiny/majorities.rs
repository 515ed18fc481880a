//! Episodes in which the word of a majority must hold. Some stories have one, with keys and settings of its own.

use reknit::internals::model::Strategy;

use super::{Draws, Move, TinyStory};

/// The share of the stories with three nodes or more that have such an episode.
const PERCENT: u32 = 30;
const HISTORY: &str = "log/k";
const CACHED: &str = "page/k";
/// With it, a backlog takes half a second.
const SLOW_LINKS: &str = "set bandwidth 200000";

/// An episode, and the settings that it needs.
#[derive(Clone, Copy)]
pub(super) struct MajorityEpisode {
    pub steps: Move,
    /// The strategy of the histories under `log/`.
    pub strategy: Option<Strategy>,
    /// Whether it needs a limit for `page/`, and clocks on which timestamps collide.
    pub has_cache: bool,
    /// Whether it may slow links down. Such an episode ends its story, because `READY` and `ABSENT` judge nothing after it.
    /// The others begin theirs, while all members are still there.
    pub is_last: bool,
}

impl TinyStory {
    pub(super) fn majority_episode(seed: u64, nodes: usize) -> Option<MajorityEpisode> {
        let mut rng = Draws::of(seed, "tiny majority");
        // Only the default strategy promises to keep confirmed edits. The others must still converge.
        let strategy = Some(if rng.chance(70) { Strategy::default() } else { *rng.pick(&Strategy::ALL) });
        let first = |steps: Move| MajorityEpisode { steps, strategy, has_cache: false, is_last: false };
        let last = |steps: Move| MajorityEpisode { is_last: true, ..first(steps) };
        let episode = rng.weighted(&[
            (5, first(TinyStory::stale_minority)),
            (2, first(TinyStory::race_beside_a_stale_edit)),
            (2, first(TinyStory::edit_of_a_removed_node)),
            (2, last(TinyStory::far_writer)),
            (1, last(TinyStory::returning_writer)),
            (2, MajorityEpisode { strategy: None, ..last(TinyStory::joint_return) }),
            (1, MajorityEpisode { strategy: None, has_cache: true, ..first(TinyStory::evicted_rival) }),
        ]);
        (nodes >= 3 && rng.chance(PERCENT)).then_some(episode)
    }

    /// A client writes or deletes the history, and waits for a majority.
    fn confirmed_edit(&mut self, node: &str) {
        let step = match self.rng.chance(40) {
            true => format!("delete {node} {HISTORY} ack=majority"),
            false => format!("put {node} {HISTORY} {node}{} ack=majority", self.now),
        };
        self.say(&step);
    }

    fn begin_history(&mut self, node: &str) {
        if self.rng.chance(80) {
            self.say(&format!("put {node} {HISTORY} first ack=majority"));
        }
        self.now += 500;
    }

    fn read_history(&mut self) {
        for pause in [400, 3000] {
            self.now += pause;
            let node = *self.rng.pick(self.nodes);
            self.say(&format!("get {node} {HISTORY} read=majority"));
        }
    }

    fn others(&mut self, node: &str) -> Vec<&'static str> {
        self.rng.shuffled(self.nodes).into_iter().filter(|other| *other != node).collect()
    }

    /// A client edits at one node, and after the answer at a far one that has not heard of it.
    fn far_writer(&mut self, far: &'static str) {
        let near = self.others(far);
        self.begin_history(near[0]);
        let delay = *self.rng.pick(&[100, 300]);
        near.iter().for_each(|node| self.say(&format!("delay every message {node} -> {far} by {delay}ms")));
        self.confirmed_edit(near[0]);
        self.now += self.rng.number(20, delay);
        self.confirmed_edit(far);
        self.read_history();
        self.say("heal");
    }

    /// A node edits behind a partition. Clients race on the larger side, which may lose a member before the node returns.
    fn stale_minority(&mut self, node: &'static str) {
        let stale = if self.rng.chance(50) { self.nodes[0] } else { node };
        let larger = self.others(stale);
        self.begin_history(larger[0]);
        self.say(&format!("isolate {stale}"));
        self.now += self.rng.pick(&[100, 3000]);
        let edits_first = self.rng.chance(70);
        if edits_first {
            self.say(&format!("put {stale} {HISTORY} stale"));
            self.now += 200;
        }
        for turn in 0..self.rng.number(1, 3) as usize {
            self.confirmed_edit(larger[turn % larger.len()]);
            self.now += self.rng.pick(&[0, 0, 300]);
        }
        self.now += self.rng.pick(&[300, 3000]);
        if self.rng.chance(20) {
            self.say(&format!("remove {stale}"));
        }
        let witness = *self.rng.pick(&larger);
        self.rng.pick(&[Self::leave, Self::crash, Self::restart, Self::look])(self, witness);
        self.now += self.rng.pick(&[100, 3000]);
        if !edits_first {
            self.say(&format!("put {stale} {HISTORY} stale"));
        }
        self.say("heal");
        self.read_history();
        self.mend(node);
    }

    /// Two clients race on the larger side, and ask for no majority. Only the sides can outrank the oldest node.
    fn race_beside_a_stale_edit(&mut self, _: &'static str) {
        let stale = self.nodes[0];
        let larger = self.others(stale);
        self.say(&format!("put {stale} {HISTORY} first ack={}", self.nodes.len()));
        self.now += 3000;
        self.say(&format!("isolate {stale}"));
        self.now += 200;
        self.say(&format!("put {stale} {HISTORY} stale"));
        for racer in &larger[..2] {
            let is_delete = self.rng.chance(30);
            let (verb, value) = if is_delete { ("delete", "") } else { ("put", *racer) };
            self.say(&format!("{verb} {racer} {HISTORY} {value}"));
        }
        self.now += 4000;
        self.say("heal");
    }

    /// A removed node returns with an edit while the others collect the delete of its history. One of them is late.
    fn edit_of_a_removed_node(&mut self, removed: &'static str) {
        let others = self.others(removed);
        self.begin_history(others[0]);
        self.say(&format!("isolate {removed}"));
        self.now += 3000;
        self.say(&format!("remove {removed}"));
        self.now += 1000;
        self.say(&format!("delete {} {HISTORY}", others[0]));
        self.now += self.rng.number(50, 250);
        self.say(&format!("pause {}", others[1]));
        self.now += self.rng.number(500, 1200);
        self.say(&format!("put {removed} {HISTORY} stale"));
        self.now += 100;
        self.say("heal");
        self.now += self.rng.number(300, 900);
        self.say(&format!("resume {}", others[1]));
        self.now += 3000;
    }

    /// A client edits at a node that has just started, and still lacks the last confirmed edit.
    fn returning_writer(&mut self, node: &'static str) {
        let other = self.other(node);
        self.begin_history(other);
        self.crash(node);
        self.write_backlog(other);
        self.say(SLOW_LINKS);
        self.confirmed_edit(other);
        self.now += 500;
        self.restart(node);
        self.now += self.rng.number(20, 400);
        self.confirmed_edit(node);
        self.read_history();
    }

    /// Two nodes miss many writes and return together. Each can answer the other sooner than their source does.
    fn joint_return(&mut self, source: &'static str) {
        let away = self.others(source)[..2].to_vec();
        self.say(&format!("put {source} early v"));
        self.now += 300;
        away.iter().for_each(|node| self.crash(node));
        self.write_backlog(source);
        self.say(&format!("put {source} late v"));
        self.now += self.rng.pick(&[500, 4000]);
        // Otherwise, only a small credit of streams makes the copy slow.
        if self.rng.chance(40) {
            self.say(SLOW_LINKS);
            self.say(&format!("delay every read-reply {source} -> {} by 20ms", away[0]));
        }
        away.iter().for_each(|node| self.restart(node));
        for round in 0..5 {
            self.now += self.rng.number(10, 40 << round);
            let verb = *self.rng.pick(&["read", "get"]);
            self.say(&format!("{verb} {} late", away[0]));
        }
    }

    fn write_backlog(&mut self, node: &str) {
        self.say(&format!("put {node} backlog/1..20 size=5000"));
        self.now += 500;
    }

    /// A node that is cut off evicts its value, whose timestamp collides with that of the majority's lasting one.
    fn evicted_rival(&mut self, node: &'static str) {
        let other = self.other(node);
        self.say(&format!("isolate {node}"));
        self.now += 1000;
        self.say(&format!("put {node} {CACHED} rival ttl=5h"));
        self.say(&format!("put {other} {CACHED} lasting ack=majority"));
        self.now += 500;
        self.say(&format!("put {node} page/large v size=70000 ttl=9h"));
        self.now += self.rng.pick(&[500, 4000, 4000]);
        self.say("heal");
        self.now += 3000;
        self.say(&format!("get {node} {CACHED} read=majority"));
    }
}
