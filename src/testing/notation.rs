//! The notation of test scripts for versions, dots, members and requests.
//!
//! A version is `k=red @1000.1.b2`, `k deleted @1000.1.b2` or `k=red @1000.1.b2 until 2000`. The numbers are
//! the millisecond and the counter of its timestamp. `b2` is its dot, the second write of the origin `b`.
//! After a restart, the origins are `b'`, `b''` and so on.
//!
//! `joined 2000` after a version is the time at which its author joined, and `votes 2 for a1` marks a vote
//! result. A member is `b/1.0` or `b/1.0-suspect`: boot count, incarnation and state.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::model::{
    Ack, Address, Causality, Condition, Dot, Entry, Key, Member, MemberState, Mode, NodeId, Origin, Request,
    Stamp, Token, Version, WallTime,
};
use crate::protocol::DotSet;
use crate::protocol::conflict::siblings;

/// The wall-clock time at millisecond 0 of a script.
pub(super) const WALL_AT_ZERO: WallTime = WallTime(999_000);

/// Short names for origins. Origins that the script does not name belong to the tested node. They are called `a`,
/// `a'` and so on, in order of appearance.
#[derive(Default)]
pub(super) struct Names(BTreeMap<Origin, String>);

impl Names {
    fn show_origin(&mut self, origin: Origin) -> String {
        let own = self.0.values().filter(|name| name.starts_with('a')).count();
        self.0.entry(origin).or_insert_with(|| format!("a{}", "'".repeat(own))).clone()
    }

    fn origin(&mut self, name: &str) -> Origin {
        if let Some((origin, _)) = self.0.iter().find(|(_, known)| *known == name) {
            return *origin;
        }
        assert!(!name.starts_with('a'), "the node has not written as {name} yet");
        let origin = Origin(name.bytes().fold(0, |sum, byte| sum << 8 | u64::from(byte)));
        self.0.insert(origin, name.into());
        origin
    }

    /// Parses `b2`, `b'2` or `b2..5`.
    fn run(&mut self, text: &str) -> (Origin, u64, u64) {
        let at = text.find(|char: char| char.is_ascii_digit()).expect("a dot ends in its number");
        let (name, numbers) = text.split_at(at);
        let (first, last) = numbers.split_once("..").unwrap_or((numbers, numbers));
        (self.origin(name), number(first), number(last))
    }

    /// Parses `b2`.
    pub(super) fn dot(&mut self, text: &str) -> Dot {
        let (origin, seq, _) = self.run(text);
        Dot { origin, seq }
    }

    pub(super) fn show_dot(&mut self, dot: Dot) -> String {
        format!("{}{}", self.show_origin(dot.origin), dot.seq)
    }

    pub(super) fn dots(&mut self, texts: &[&str]) -> DotSet {
        let mut set = DotSet::default();
        for text in texts {
            let (origin, first, last) = self.run(text);
            set.insert_run(origin, first, last);
        }
        set
    }

    pub(super) fn show_dots(&mut self, set: &DotSet) -> String {
        let mut shown: Vec<String> = set
            .iter()
            .map(|(origin, first, last)| {
                let last = if first == last { String::new() } else { format!("..{last}") };
                format!("{}{first}{last}", self.show_origin(origin))
            })
            .collect();
        shown.sort();
        shown.join(" ")
    }

    /// Parses versions separated by commas.
    pub(super) fn entries(&mut self, words: &[&str]) -> Vec<Entry> {
        let text = words.join(" ");
        text.split(", ").map(|version| self.entry(version)).collect()
    }

    fn entry(&mut self, text: &str) -> Entry {
        let (what, when) = text.split_once(" @").expect("a version has a stamp");
        let options = words(when);
        let when = options[0];
        let option = |name: &str| {
            let at = options.iter().position(|word| *word == name)?;
            Some(*options.get(at + 1).expect("an option has a value"))
        };
        let millis_of = |name: &str| option(name).map(|at| WallTime(WALL_AT_ZERO.0 + number::<u64>(at)));
        let (millis, rest) = when.split_once('.').expect("a stamp has a counter");
        let (counter, dot) = rest.split_once('.').expect("a stamp is followed by its dot");
        let (origin, seq, _) = self.run(dot);
        let value = what.split_once('=').map(|(_, value)| value);
        let key = value
            .map_or_else(|| what.trim_end_matches(" deleted"), |_| what.split('=').next().unwrap_or(what));
        let bytes = value.unwrap_or_default().as_bytes().to_vec().into();
        let replaced = option("replacing").map(|dots| self.dots(&dots.split('+').collect::<Vec<_>>()));
        let version = Version {
            stamp: Stamp { millis: WALL_AT_ZERO.0 + number::<u64>(millis), counter: number(counter) },
            dot: Dot { origin, seq },
            author_joined: millis_of("joined").unwrap_or(WALL_AT_ZERO),
            causality: replaced.map_or(Causality::None, Causality::Replaces),
            votes: option("votes").map_or(0, number),
            vote_winner: option("for").map(|dot| self.dot(dot)),
            tombstone: value.is_none(),
            expires_at: millis_of("until"),
            content_type: "text/plain".into(),
            value: bytes,
        };
        Entry { key: self::key(key), version }
    }

    /// Formats siblings and the context for the next write.
    pub(super) fn show_siblings(&mut self, live: &[Version], token: &Token) -> String {
        let shown = live.iter().map(|version| {
            let value = String::from_utf8_lossy(&version.value);
            format!("{value} {}", self.show_stamp(version.stamp, version.dot))
        });
        let mut shown: Vec<String> = shown.collect();
        if shown.is_empty() {
            shown.push("absent".into());
        }
        format!("{}, knowing {}", shown.join(", "), self.show_dots(&token.context)).trim_end().to_owned()
    }

    pub(super) fn show_entries(&mut self, entries: &[Entry]) -> String {
        let shown: Vec<String> = entries.iter().map(|entry| self.show_entry(entry)).collect();
        shown.join(", ")
    }

    fn show_entry(&mut self, Entry { key, version }: &Entry) -> String {
        let stamp = self.show_stamp(version.stamp, version.dot);
        let until = version.expires_at.map(|at| format!(" until {}", at.0 - WALL_AT_ZERO.0));
        let mut until = until.unwrap_or_default();
        if let Some(confirmed) = version.vote_winner {
            until.push_str(&format!(" votes {} for {}", version.votes, self.show_dot(confirmed)));
        }
        let replaced = siblings::replaces(version);
        if !replaced.is_empty() {
            until.push_str(&format!(" replacing {}", self.show_dots(&replaced)));
        }
        if version.tombstone {
            return format!("{key} deleted {stamp}{until}");
        }
        format!("{key}={} {stamp}{until}", String::from_utf8_lossy(&version.value))
    }

    pub(super) fn show_stamp(&mut self, stamp: Stamp, dot: Dot) -> String {
        let origin = self.show_origin(dot.origin);
        format!("@{}.{}.{origin}{}", stamp.millis - WALL_AT_ZERO.0, stamp.counter, dot.seq)
    }
}

/// Parses `put k red ack=2 ttl=10s`, `delete k`, `get k`, `status` and `leave`.
pub(super) fn request(line: &str, names: &mut Names) -> Request {
    let (options, words): (Vec<&str>, Vec<&str>) =
        words(line).into_iter().partition(|word| word.contains('='));
    let option = |name: &str| options.iter().find_map(|option| option.strip_prefix(name)?.strip_prefix('='));
    let condition = match (option("saw"), option("if")) {
        (Some(dots), _) => {
            let context = names.dots(&dots.split('+').collect::<Vec<_>>());
            Condition::Saw(Token { context, stamp: Stamp::default() })
        }
        (None, Some("exists")) => Condition::Exists,
        (None, Some("absent")) => Condition::Absent,
        (None, _) => Condition::None,
    };
    let timeout = option("timeout").map_or(Duration::from_secs(1), duration);
    let ack = match option("ack") {
        None => Ack::Local,
        Some("majority") => Ack::Majority,
        Some(nodes) => Ack::Nodes(number(nodes)),
    };
    match words[..] {
        ["put", at, value] => {
            let (value, content_type) = (value.as_bytes().to_vec().into(), "text/plain".into());
            Request::Put {
                key: key(at),
                value,
                content_type,
                ttl: option("ttl").map(duration),
                condition,
                ack,
                timeout,
            }
        }
        ["delete", at] => Request::Delete { key: key(at), condition, ack, timeout },
        ["get", at] if option("ack").is_some() => Request::Read { key: key(at), asked: ack, timeout },
        ["get", at] => Request::Get { key: key(at) },
        ["wait", nodes] => Request::AwaitCopies { through: None, wanted: number(nodes), patience: timeout },
        ["status"] => Request::Status,
        ["leave"] => Request::Leave { force: false },
        ["leave", "force"] => Request::Leave { force: true },
        _ => panic!("no line of a script: {line}"),
    }
}

/// Parses members such as `b/1.0` or `b/1.0-suspect`. The first record is the sender's own.
pub(super) fn records(receiver: &Member, sender: &str, texts: &[&str]) -> Vec<Member> {
    // All members have the levels of the receiver.
    let record = |text: &str| Member { protocol: receiver.protocol, ..record(text) };
    let (own, others): (Vec<Member>, Vec<Member>) =
        texts.iter().map(|text| record(text)).partition(|member| member.id.as_str() == sender);
    let own = own.into_iter().next().unwrap_or_else(|| record(&format!("{sender}/1.0")));
    [own].into_iter().chain(others).collect()
}

const STATES: [(&str, MemberState); 5] = [
    ("alive", MemberState::Alive),
    ("suspect", MemberState::Suspect),
    ("down", MemberState::Down),
    ("left", MemberState::Left),
    ("forgotten", MemberState::Forgotten),
];

fn record(text: &str) -> Member {
    let (text, state) = text.split_once('-').unwrap_or((text, "alive"));
    let (name, rest) = text.split_once('/').expect("a member has a life");
    let (boot_count, incarnation) = rest.split_once('.').expect("a member has an incarnation");
    let state = STATES.iter().find(|(word, _)| *word == state).expect("a member's state").1;
    Member {
        id: id(name),
        address: address(name),
        boot_count: number(boot_count),
        incarnation: number(incarnation),
        state,
        joined: WALL_AT_ZERO,
        mode: Mode::Normal,
        down_ms: 0,
        quorum: Default::default(),
        origin: None,
        policies: 0,
        protocol: crate::protocol::wire::codec::PROTOCOL,
        placement: None,
    }
}

pub(super) fn show_members(members: &[Member]) -> String {
    let show = |member: &Member| {
        let (word, _) = STATES.iter().find(|(_, state)| *state == member.state).expect("all are listed");
        let state = if member.state == MemberState::Alive { String::new() } else { format!("-{word}") };
        format!("{}/{}.{}{state}", member.id, member.boot_count, member.incarnation)
    };
    members.iter().map(show).collect::<Vec<_>>().join(" ")
}

pub(super) fn key(path: &str) -> Key {
    Key::from_path(path).expect("a script's key")
}

pub(super) fn id(name: &str) -> NodeId {
    NodeId::new(name).expect("a letter is a node id")
}

pub(super) fn address(name: &str) -> Address {
    Address::new(&format!("{name}:7000")).expect("a letter is a host")
}

pub(super) fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

pub(super) fn number<T: std::str::FromStr>(text: &str) -> T {
    text.parse().unwrap_or_else(|_| panic!("no number: {text}"))
}

/// Parses `500ms` or `10s`.
pub(super) fn duration(text: &str) -> Duration {
    match text.strip_suffix("ms") {
        Some(millis) => Duration::from_millis(number(millis)),
        None => Duration::from_secs(number(text.trim_end_matches('s'))),
    }
}
