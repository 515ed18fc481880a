//! Writes short histories of the nodes `A`, `B` and `C`. Each step takes a second.

use std::time::Duration;

use bytes::Bytes;

use crate::*;

pub const A: usize = 0;
pub const B: usize = 1;
pub const C: usize = 2;
pub const NETWORK: Policy = Policy::History(Strategy::PreferNetwork);
const EPOCH_MILLIS: i64 = 1_000_000_000;

#[derive(Clone)]
pub struct Story {
    pub history: History,
    now: Duration,
    offsets: [i64; 3],
}

pub fn bytes(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

pub fn seconds(count: u64) -> Lifetime {
    Lifetime::For(Duration::from_secs(count))
}

impl Story {
    /// A cluster whose only key `k` has this policy.
    pub fn new(policy: Policy) -> Story {
        let settings = Settings {
            nodes: ["a", "b", "c"].map(String::from).into(),
            policies: vec![(bytes("k"), policy)],
            clock_drift_max: Duration::from_secs(60),
            delivery_time: Duration::MAX,
            ..Settings::default()
        };
        let story = Story {
            history: History { settings, ..History::default() },
            now: Duration::ZERO,
            offsets: [0; 3],
        };
        [A, B, C].into_iter().fold(story, |story, node| story.event(Event::Started(node)))
    }

    pub fn lww() -> Story {
        Story::new(Policy::Lww)
    }

    pub fn with(mut self, change: impl FnOnce(&mut Settings)) -> Story {
        change(&mut self.history.settings);
        self
    }

    pub fn without_evidence(self) -> Story {
        self.with(|settings| settings.may_lack_evidence = true)
    }

    fn clock(&self, node: usize) -> u64 {
        (EPOCH_MILLIS + self.now.as_millis() as i64 + self.offsets[node]) as u64
    }

    fn pass(&mut self, time: Duration) {
        self.now += time;
        for node in [A, B, C] {
            self.history.events.push((self.now, Event::Clock(node, self.clock(node))));
        }
    }

    pub fn wait(mut self, seconds: u64) -> Story {
        self.pass(Duration::from_secs(seconds));
        self
    }

    pub fn event(self, event: Event) -> Story {
        let mut story = self.wait(1);
        story.history.events.push((story.now, event));
        story
    }

    pub fn skew(self, node: usize, seconds: i64) -> Story {
        let mut story = self.wait(1);
        story.offsets[node] = seconds * 1000;
        story.wait(0)
    }

    pub fn isolate(self, node: usize) -> Story {
        self.event(Event::Cuts(
            [A, B, C].into_iter().flat_map(|other| [(node, other), (other, node)]).collect(),
        ))
    }

    pub fn heal(self) -> Story {
        self.event(Event::Cuts(Vec::new()))
    }

    pub fn wipe(self, node: usize) -> Story {
        self.event(Event::DiskReplaced(node, NewDisk::Empty))
    }

    /// Later reads are final.
    pub fn settle(self) -> Story {
        self.heal().event(Event::Settled(vec![A, B, C]))
    }

    pub fn act(self, node: usize, action: Action) -> Story {
        let mut story = self.wait(1);
        let began = story.now;
        story.pass(Duration::from_millis(10));
        story.history.operations.push(Operation { node, began, ended: story.now, action });
        story
    }

    pub fn write_with(self, node: usize, change: Change, context: Context, outcome: Outcome) -> Story {
        self.act(node, Action::Write { key: bytes("k"), change, context, outcome })
    }

    /// A write that `copies` nodes have acknowledged. Its timestamp is the clock of its node.
    pub fn write(self, node: usize, change: Change, copies: usize) -> Story {
        let stamp = Some(Stamp(self.clock(node) + 1000, 1));
        let context = if change == Change::Delete { Context::Held } else { Context::None };
        self.write_with(node, change, context, Outcome::Stored { stamp, copies, is_majority: copies > 1 })
    }

    pub fn put(self, node: usize, value: &str) -> Story {
        self.put_on(node, value, 1)
    }

    pub fn put_on(self, node: usize, value: &str, copies: usize) -> Story {
        self.write(node, Change::Put(bytes(value), Lifetime::Forever), copies)
    }

    pub fn put_for(self, node: usize, value: &str, ttl: u64) -> Story {
        self.write(node, Change::Put(bytes(value), seconds(ttl)), 1)
    }

    pub fn delete(self, node: usize) -> Story {
        self.write(node, Change::Delete, 1)
    }

    pub fn add(self, node: usize, amount: i64) -> Story {
        self.write(node, Change::Add(amount, Lifetime::Keep), 1)
    }

    pub fn renew(self, node: usize, lifetime: Lifetime) -> Story {
        self.write(node, Change::Expire(lifetime), 1)
    }

    /// A read that finds the values between the blanks.
    pub fn get(self, node: usize, values: &str) -> Story {
        self.read(node, false, values)
    }

    pub fn read(self, node: usize, is_majority: bool, values: &str) -> Story {
        let found = Found::Values(values.split_whitespace().map(bytes).collect());
        self.act(node, Action::Read { key: bytes("k"), is_majority, found })
    }

    pub fn redis(self, node: usize, command: &str, reply: Reply) -> Story {
        self.act(
            node,
            Action::Redis {
                commands: vec![command.split(' ').map(bytes).collect()],
                replies: vec![reply],
                is_script: false,
            },
        )
    }

    /// A command that succeeds.
    pub fn run(self, node: usize, command: &str) -> Story {
        self.redis(node, command, Reply::Integer(1))
    }

    /// A command that returns the words between the blanks.
    pub fn list(self, node: usize, command: &str, words: &str) -> Story {
        self.redis(
            node,
            command,
            Reply::Items(words.split_whitespace().map(|word| Reply::Text(bytes(word))).collect()),
        )
    }

    #[track_caller]
    pub fn breaks(self, rule: Rule) {
        let violations = judge(&self.history).violations;
        assert_eq!(Vec::from_iter(violations.iter().map(|it| it.rule)), [rule], "{violations:?}");
    }

    /// Asserts that all reads were judged, and needed no limit.
    #[track_caller]
    pub fn passes(self) {
        let verdict = judge(&self.history);
        assert_eq!((verdict.violations, verdict.limits), Default::default());
        assert!(verdict.shares.values().all(|share| share.excused == 0));
    }

    #[track_caller]
    pub fn needs(self, limit: Limit) {
        let verdict = judge(&self.history);
        assert_eq!(verdict.violations, []);
        assert!(verdict.limits.contains_key(&limit), "{:?}", verdict.limits);
    }
}
