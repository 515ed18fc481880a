//! Parses expectations: the lines of the `check` section, and the steps `expect`.

use reknit::internals::model::MemberState;

use super::figures::duration;
use super::lexer::{LineReader, SyntaxError};
use super::{CheckedNodes, Expectation, Found};

/// The states that `member` can expect. A node does not list a member that was removed.
pub(super) const MEMBER_STATES: [(&str, Option<MemberState>); 5] = [
    ("alive", Some(MemberState::Alive)),
    ("suspect", Some(MemberState::Suspect)),
    ("down", Some(MemberState::Down)),
    ("left", Some(MemberState::Left)),
    ("absent", None),
];

/// The events that `event` can expect. With a misspelled name, `is absent` would always hold.
pub(super) const EVENTS: &str = "\
    address-reused backup-members-met bootstrap-finished bootstrap-serving bootstrap-stalled bootstrap-started \
    branch-discarded caught-up clock-set-back collision collision-vote corrupt-record-dropped \
    data-of-another-node delete-repeated disk-full disk-has-space disk-low draining forgotten-returned \
    garbage-collected history-forked history-truncated index-rebuilt invented-writes \
    kept-without-evidence leave-cancelled leave-resumed leave-unconfirmed left-unconfirmed level-lowered level-not-held level-raised \
    member-back member-down member-forgotten member-joined member-left member-moved member-refuted \
    member-rejoined member-suspect mode-changed name-conflict partition-gained partition-gaining \
    partition-losing partition-lost partitions-changed partitions-given-up policies-differ \
    quorum-founded quorum-founded-alone record-corrupt record-lost replica-dropped replica-stands-in \
    resync resync-left resync-waits resynced rows-missing rules-due siblings-concurrent sync-session \
    timers-changed versions-joined vote-result";

/// The commands that `redis` can expect. They only read, so one expectation cannot change the result of another.
pub(super) const READING_COMMANDS: &str = "\
    GET EXISTS TYPE TTL HGET HGETALL HEXISTS HLEN SMEMBERS SISMEMBER SCARD ZRANGE ZSCORE ZCARD LRANGE LINDEX LLEN \
    XRANGE XLEN";

/// Reads the operands of the expectation that begins with `word`. Returns `None` if there is no such expectation.
pub(super) fn read_expectation(
    word: &str,
    line: &mut LineReader<'_>,
) -> Option<Result<Expectation, SyntaxError>> {
    Some(match word {
        "replicas" => read_agree(line),
        "get" => read_get(line),
        "count" => read_count(line),
        "member" => read_member(line),
        "event" => read_event(line),
        "redis" => read_redis(line),
        _ => return None,
    })
}

fn read_agree(line: &mut LineReader<'_>) -> Result<Expectation, SyntaxError> {
    line.take_word("agree")?;
    line.take_word("within")?;
    Ok(Expectation::Agree { within: line.figure("a time such as 30s", duration)? })
}

pub(super) fn read_get(line: &mut LineReader<'_>) -> Result<Expectation, SyntaxError> {
    let (place, key) = (read_place(line)?, line.key()?);
    Ok(Expectation::Get { place, key, is: read_found(line)? })
}

fn read_place(line: &mut LineReader<'_>) -> Result<CheckedNodes, SyntaxError> {
    let word = line.take("a node or 'everywhere'")?;
    match word.text.as_str() {
        "everywhere" => Ok(CheckedNodes::Everywhere),
        name if line.names(name) => Ok(CheckedNodes::Node(name.to_owned())),
        _ => Err(word.unknown("place", line.places())),
    }
}

/// Reads `is RESULT`.
pub(super) fn read_found(line: &mut LineReader<'_>) -> Result<Found, SyntaxError> {
    line.take_word("is")?;
    let what = line.take("a value, 'found', 'absent', 'conflict' or 'siblings 2'")?;
    Ok(match what.text.as_str() {
        "found" if !what.quoted => Found::Found,
        "absent" if !what.quoted => Found::Absent,
        "conflict" if !what.quoted => Found::Conflict,
        "siblings" if !what.quoted => Found::Siblings(line.number("a number of siblings")?),
        value => Found::Value(value.to_owned()),
    })
}

fn read_count(line: &mut LineReader<'_>) -> Result<Expectation, SyntaxError> {
    let (place, prefix) = (read_place(line)?, line.prefix()?);
    line.take_word("is")?;
    Ok(Expectation::Count { place, prefix, is: line.number("a number of keys")? })
}

fn read_member(line: &mut LineReader<'_>) -> Result<Expectation, SyntaxError> {
    let (place, member) = (read_place(line)?, line.node()?);
    line.take_word("is")?;
    let word = line.take("a state such as 'alive'")?;
    let state = MEMBER_STATES.into_iter().find(|(name, _)| word.is(name));
    let (_, is) = state.ok_or_else(|| word.unknown("state", MEMBER_STATES.map(|(name, _)| name)))?;
    Ok(Expectation::Member { place, member, is })
}

fn read_event(line: &mut LineReader<'_>) -> Result<Expectation, SyntaxError> {
    let is_anywhere = !line.names("anywhere") && line.operands.skip("anywhere");
    let place = if is_anywhere { None } else { Some(read_place(line)?) };
    let word = line.take("the name of an event")?;
    let name = EVENTS.split(' ').find(|name| word.is(name));
    let name = name.ok_or_else(|| word.unknown("event", EVENTS.split(' ')))?;
    line.take_word("is")?;
    let is = line.figure("'found', 'absent' or a number", |text| match (text, text.parse()) {
        ("found", _) => Ok(None),
        ("absent", _) => Ok(Some(0)),
        (_, Ok(count)) => Ok(Some(count)),
        (_, Err(_)) => Err(format!("found '{text}', expected 'found', 'absent' or a number")),
    })?;
    Ok(Expectation::Event { place, name, is })
}

fn read_redis(line: &mut LineReader<'_>) -> Result<Expectation, SyntaxError> {
    let (place, word) = (read_place(line)?, line.take("a Redis command")?);
    let mut command = vec![word.text.to_uppercase()];
    if !is_read(&command[0]) {
        return Err(word.unknown("reading command", READING_COMMANDS.split(' ')));
    }
    while line.peek().is_some_and(|word| !word.is("is")) {
        let word = line.take("an argument")?;
        if word.is("and") {
            return Err(word.error("an expectation has one command; quote 'and' if it is an argument"));
        }
        command.push(word.text.clone());
    }
    line.take_word("is")?;
    Ok(Expectation::Redis { place, command, is: line.take("an answer")?.text.clone() })
}

/// Whether the Redis command of this name, in capitals, only reads.
pub(crate) fn is_read(name: &str) -> bool {
    READING_COMMANDS.split(' ').any(|known| known == name)
}

#[cfg(test)]
#[path = "expectations_tests.rs"]
mod tests;
