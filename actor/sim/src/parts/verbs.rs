//! The faults of scenarios, in one table that parses and documents them for both simulators.

use std::time::Duration;

use super::faults::{ClockStep, DrawnStep, FaultStep, LinkStep, MachineStep, Moment, SharedStep, Trap};
use super::figures::{Draw, bandwidth, draw, duration, factor, ordinal, share, signed_millis};
use super::messages::{EVERY, Fate, MessageFault};
use super::operands::Operands;
use super::words::{SyntaxError, Word, words};

/// Placeholder in the steps of a `repeat` block. It is replaced by the number of the repetition, from 0.
pub const ROUND: &str = "{n}";
/// Maximum number of repetitions of a block.
const ROUNDS_MAX: u32 = 10_000;

/// A verb that every scenario has.
pub struct FaultVerb {
    pub word: &'static str,
    pub forms: &'static [&'static str],
    pub meaning: &'static str,
    /// Valid steps for a store with the nodes a, b and c, and a node d that joins later.
    pub examples: &'static [&'static str],
    /// Parses the operands.
    pub read: fn(&mut Operands<'_>) -> Read,
}

type Read<T = FaultStep> = Result<T, SyntaxError>;

/// All of them, in the order of the manuals.
pub const FAULT_VERBS: &[FaultVerb] = &[
    FaultVerb {
        word: "crash",
        forms: &["crash N [before-sync | after-sync | mid-send | io-error | disk-full]", "crash N on POINT"],
        meaning: "power loss at N, between two turns. A boundary moves it into N's next turn that writes \
                  or sends, `on POINT` to right after N's next output of that kind. `io-error` and \
                  `disk-full` fail a sync or a write instead",
        examples: &["crash c", "crash c before-sync", "crash c on step", "crash c io-error"],
        read: crash,
    },
    FaultVerb {
        word: "restart",
        forms: &["restart N"],
        meaning: "powers N on",
        examples: &["restart c"],
        read: |line| Ok(machine(line.name()?, MachineStep::Restart)),
    },
    FaultVerb {
        word: "pause",
        forms: &["pause N"],
        meaning: "suspends the process of N; its memory is kept",
        examples: &["pause c"],
        read: |line| Ok(machine(line.name()?, MachineStep::Pause)),
    },
    FaultVerb {
        word: "resume",
        forms: &["resume N"],
        meaning: "continues a paused process",
        examples: &["resume c"],
        read: |line| Ok(machine(line.name()?, MachineStep::Resume)),
    },
    FaultVerb {
        word: "slow",
        forms: &["slow N x20"],
        meaning: "each turn of N takes 20 ms and each sync 20 times as long; `x1` ends it",
        examples: &["slow b x20", "slow b x1"],
        read: |line| Ok(machine(line.name()?, MachineStep::Slow(line.figure("a factor", factor)?))),
    },
    FaultVerb {
        word: "slow-disk",
        forms: &["slow-disk N TIME"],
        meaning: "adds TIME to each sync of N; `0s` ends it",
        examples: &["slow-disk b 200ms"],
        read: |line| {
            Ok(FaultStep::Shared(SharedStep::SlowDisk(line.name()?, line.figure("a time", duration)?)))
        },
    },
    FaultVerb {
        word: "fail-disk",
        forms: &["fail-disk N"],
        meaning: "is the same as `crash N io-error`",
        examples: &["fail-disk c"],
        read: |line| trap(line.name()?, Moment::IoError, line),
    },
    FaultVerb {
        word: "wipe",
        forms: &["wipe N"],
        meaning: "erases the disk of N",
        examples: &["wipe c"],
        read: |line| line.name().map(FaultStep::Wipe),
    },
    FaultVerb {
        word: "join",
        forms: &["join N"],
        meaning: "starts a node of `later`, or one that left, as a new member",
        examples: &["join d"],
        read: |line| line.name().map(FaultStep::Join),
    },
    FaultVerb {
        word: "leave",
        forms: &["leave N"],
        meaning: "N leaves the cluster gracefully and its process ends",
        examples: &["leave c"],
        read: |line| line.name().map(FaultStep::Leave),
    },
    FaultVerb {
        word: "partition",
        forms: &["partition A B | C D [| …]"],
        meaning: "only nodes on the same side reach each other. Replaces the previous partition. A node \
                  that is not listed reaches everyone",
        examples: &["partition a b | c", "partition a | b | c"],
        read: partition,
    },
    FaultVerb {
        word: "isolate",
        forms: &["isolate N", "isolate N on POINT"],
        meaning: "cuts N off in both directions, in addition to all existing cuts. `on POINT` does so when \
                  N next sends such a message, which is then lost",
        examples: &["isolate a", "isolate a on durable"],
        read: isolate,
    },
    FaultVerb {
        word: "cut",
        forms: &["cut A -> B"],
        meaning: "drops everything that A sends to B; cuts add up",
        examples: &["cut a -> b"],
        read: |line| direction(line).map(|[from, to]| links(LinkStep::Cut(from, to))),
    },
    FaultVerb {
        word: "heal",
        forms: &["heal"],
        meaning: "removes all partitions, isolations and cuts, and the faults of `every` message",
        examples: &["heal"],
        read: |_| Ok(links(LinkStep::Heal)),
    },
    FaultVerb {
        word: "drop",
        forms: &["drop [2nd | 1st..3rd | every] KIND A -> B"],
        meaning: "loses these messages of a kind from A to B, counted from this step. The default is the \
                  next one. The kind `message` stands for all kinds",
        examples: &["drop 2nd push a -> b", "drop every durable b -> a"],
        read: |line| message(line, |_| Ok(Fate::Drop)),
    },
    FaultVerb {
        word: "delay",
        forms: &["delay [2nd | 1st..3rd | every] KIND A -> B by TIME"],
        meaning: "these messages arrive TIME after they were sent",
        examples: &["delay 1st..3rd push a -> b by 5s"],
        read: |line| message(line, |line| time_after(line, "by").map(Fate::Delay)),
    },
    FaultVerb {
        word: "duplicate",
        forms: &["duplicate [2nd | 1st..3rd | every] KIND A -> B after TIME"],
        meaning: "a second copy of these messages arrives TIME after they were sent",
        examples: &["duplicate pull b -> a after 2s"],
        read: |line| message(line, |line| time_after(line, "after").map(Fate::Duplicate)),
    },
    FaultVerb {
        word: "clog",
        forms: &["clog N"],
        meaning: "holds back all messages from and to N until `unclog`; then they arrive in any order",
        examples: &["clog b"],
        read: |line| Ok(machine(line.name()?, MachineStep::Clog)),
    },
    FaultVerb {
        word: "unclog",
        forms: &["unclog N"],
        meaning: "releases the messages of N; those that were held back arrive within ten milliseconds",
        examples: &["unclog b"],
        read: |line| Ok(machine(line.name()?, MachineStep::Unclog)),
    },
    FaultVerb {
        word: "set",
        forms: &[
            "set loss 20%",
            "set duplicate 5%",
            "set late 1%",
            "set delay 5ms..1s",
            "set bandwidth 64000",
        ],
        meaning: "changes a network setting from now on. Late messages take 1 s to 20 s longer. Bandwidth \
                  is in bytes per second of each link, or `unlimited`",
        examples: &[
            "set loss 20%",
            "set duplicate 0.5%",
            "set late 1%",
            "set delay 5ms..1s",
            "set bandwidth unlimited",
        ],
        read: set,
    },
    FaultVerb {
        word: "skew",
        forms: &["skew N +5s"],
        meaning: "sets how far the wall clock of N is ahead of true time; timers are not affected",
        examples: &["skew b +5s", "skew b -1500ms"],
        read: |line| Ok(clock(line.name()?, ClockStep::Skew(offset(line)?))),
    },
    FaultVerb {
        word: "jump",
        forms: &["jump N -10s"],
        meaning: "moves the wall clock of N by this amount",
        examples: &["jump b -10s"],
        read: |line| Ok(clock(line.name()?, ClockStep::Jump(offset(line)?))),
    },
    FaultVerb {
        word: "freeze",
        forms: &["freeze N"],
        meaning: "stops the wall clock of N",
        examples: &["freeze b"],
        read: |line| Ok(clock(line.name()?, ClockStep::Freeze)),
    },
    FaultVerb {
        word: "thaw",
        forms: &["thaw N"],
        meaning: "restarts a frozen wall clock, at the time that it would show had it never stopped",
        examples: &["thaw b"],
        read: |line| Ok(clock(line.name()?, ClockStep::Thaw)),
    },
    FaultVerb {
        word: "wait",
        forms: &["wait"],
        meaning: "does nothing. As the last step, it lets the faults last until its time",
        examples: &["wait"],
        read: |_| Ok(FaultStep::Shared(SharedStep::Wait)),
    },
];

/// The moments of a turn. The first word for each is the current one.
pub const MOMENTS: [(&str, Moment); 7] = [
    ("before-sync", Moment::BeforeSync),
    ("after-sync", Moment::AfterSync),
    ("mid-send", Moment::MidSend),
    ("io-error", Moment::IoError),
    ("disk-full", Moment::DiskFull),
    ("before-persist", Moment::BeforeSync),
    ("after-persist", Moment::AfterSync),
];

pub(crate) fn fault_verb(word: &Word) -> Option<&'static FaultVerb> {
    FAULT_VERBS.iter().find(|verb| word.is(verb.word))
}

/// The fault in a valid step without its time, if it is one.
pub(crate) fn fault_of(line: &str, nodes: &[String]) -> Option<FaultStep> {
    let words = words(line).ok()?;
    let (verb, operands) = words.split_first()?;
    (fault_verb(verb)?.read)(&mut Operands::new(operands, nodes, 0)).ok()
}

/// Reads `repeat COUNT every TIME`.
pub fn repeat_head(text: &str) -> Result<(u32, Duration), SyntaxError> {
    let words: Vec<Word> = words(text)?;
    let mut line = Operands::new(&words, &[], text.chars().count());
    line.keyword("repeat")?;
    let count = line.figure("a number of repetitions", |text| {
        let count = text.parse().ok().filter(|count| (1..=ROUNDS_MAX).contains(count));
        count.ok_or_else(|| format!("'{text}' is not a number of repetitions from 1 to {ROUNDS_MAX}"))
    })?;
    line.keyword("every")?;
    let every = line.figure("a time such as 400ms", duration)?;
    line.finish()?;
    Ok((count, every))
}

fn machine(node: String, step: MachineStep) -> FaultStep {
    FaultStep::Plain(DrawnStep::Machine(node, step))
}

fn clock(node: String, step: ClockStep) -> FaultStep {
    machine(node, MachineStep::Clock(step))
}

fn links(step: LinkStep<String>) -> FaultStep {
    FaultStep::Plain(DrawnStep::Links(step))
}

fn crash(line: &mut Operands<'_>) -> Read {
    let node = line.name()?;
    if line.is_empty() {
        Ok(FaultStep::Crash(node, None))
    } else if line.skip("on") {
        Ok(FaultStep::CrashOn(node, line.word("a point")?.clone()))
    } else {
        trap(node, line.choice("boundary", &MOMENTS)?, line)
    }
}

fn trap(node: String, moment: Moment, line: &mut Operands<'_>) -> Read {
    let position = has_number(line).then(|| line.figure("a position", ordinal)).transpose()?;
    Ok(FaultStep::Crash(node, Some(Trap { moment, position, is_at_start: line.skip("at-start") })))
}

fn has_number(line: &Operands<'_>) -> bool {
    line.peek().is_some_and(|word| word.text.starts_with(|c: char| c.is_ascii_digit()))
}

fn partition(line: &mut Operands<'_>) -> Read {
    let nodes = line.nodes();
    let names = |side: Vec<usize>| side.into_iter().map(|node| nodes[node].clone()).collect();
    Ok(links(LinkStep::Partition(line.sides()?.into_iter().map(names).collect())))
}

fn isolate(line: &mut Operands<'_>) -> Read {
    let node = line.name()?;
    if line.is_empty() {
        return Ok(links(LinkStep::Isolate(node)));
    }
    line.keyword("on")?;
    Ok(FaultStep::IsolateOn(node, line.word("a point")?.clone()))
}

fn direction(line: &mut Operands<'_>) -> Read<[String; 2]> {
    let from = line.name()?;
    line.keyword("->")?;
    Ok([from, line.name()?])
}

fn message(line: &mut Operands<'_>, fate: fn(&mut Operands<'_>) -> Read<Fate>) -> Read {
    let positions = if has_number(line) {
        let (Draw::Each(range) | Draw::Once(range)) =
            line.figure("a position", |text| draw(text, ordinal))?;
        range
    } else if line.skip("every") {
        EVERY
    } else {
        1..=1
    };
    let (kind, [from, to]) = (line.word("a kind of message")?.text.clone(), direction(line)?);
    Ok(FaultStep::Shared(SharedStep::Message(MessageFault { fate: fate(line)?, positions, kind, from, to })))
}

fn time_after(line: &mut Operands<'_>, keyword: &str) -> Read<Duration> {
    line.keyword(keyword)?;
    line.figure("a time such as 2s", duration)
}

fn set(line: &mut Operands<'_>) -> Read {
    let word = line.word("'loss', 'duplicate', 'late', 'delay' or 'bandwidth'")?;
    let mut share = || line.figure("a share such as 20%", share);
    Ok(match word.text.as_str() {
        "loss" => links(LinkStep::Loss(share()?)),
        "duplicate" => links(LinkStep::Duplicate(share()?)),
        "late" | "tail" => FaultStep::Shared(SharedStep::Late(share()?)),
        "delay" => {
            let first = line.peek().ok_or_else(|| line.ends("a delay such as 5ms..1s"))?;
            let text: Vec<&str> = line.rest().iter().map(|word| word.text.as_str()).collect();
            links(LinkStep::Delay(draw(&text.join(" "), duration).map_err(|message| first.error(message))?))
        }
        "bandwidth" => FaultStep::Bandwidth(line.figure("bytes per second, or unlimited", bandwidth)?),
        _ => return Err(word.unknown("figure", ["loss", "duplicate", "late", "delay", "bandwidth"])),
    })
}

fn offset(line: &mut Operands<'_>) -> Read<i64> {
    line.figure("an offset such as +5s", signed_millis)
}
