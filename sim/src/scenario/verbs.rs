//! The steps of the timeline and the checks, in one table that parses and documents them.

use std::time::Duration;

use reknit::internals::model::ClusterLevel;
use reknit_actor_sim::parts::verbs::{FAULT_VERBS, FaultVerb};

use super::calls::{CallKind, read_apply, read_call, read_increment, read_list, read_redis, read_watch};
use super::expectations::read_expectation;
use super::faults::step_of;
use super::lexer::{LineReader, SyntaxError};
use super::operands::{read_delete, read_get_step, read_put};
use super::placement::{read_capacity, read_copy, read_import, read_label, read_place, read_recorded};
use super::process::{read_configure, read_stop};
use super::{Boundary, Expectation, ProcessStep, Step};

pub use super::operands::OPTIONS;

/// One verb of the timeline.
pub struct Verb {
    /// The verb.
    pub word: &'static str,
    /// Its syntax.
    pub forms: &'static [&'static str],
    /// Its effect.
    pub meaning: &'static str,
    /// Valid steps for a cluster with the nodes a, b and c, and a node d that joins later.
    pub examples: &'static [&'static str],
    /// Parses the operands. A range of keys becomes several steps.
    read: fn(Duration, &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError>,
}

/// Every verb of the timeline, in the order of the manual.
pub const VERBS: &[Verb] = &{
    let mut all = [const { Verb { ..OWN_VERBS[0] } }; OWN_VERBS.len() + FAULT_VERBS.len()];
    let mut place = 0;
    while place < all.len() {
        all[place] = if place < OWN_VERBS.len() {
            Verb { ..OWN_VERBS[place] }
        } else {
            let FaultVerb { word, forms, meaning, examples, .. } = FAULT_VERBS[place - OWN_VERBS.len()];
            Verb { word, forms, meaning, examples, read: |_, _| unreachable!("a fault has its own reader") }
        };
        place += 1;
    }
    all
};

/// The verbs that only the store has.
const OWN_VERBS: &[Verb] = &[
    Verb {
        word: "put",
        forms: &["put N KEY VALUE [OPTIONS]", "put N PREFIX1..9 [OPTIONS]"],
        meaning: "writes KEY at node N. A range writes each key with a value of its own, `KEY@TIME@N`. \
                  Under policy counter, a value with a sign such as `+5` is added",
        examples: &["put b color red", "put a k/1..100", r#"put a motto "two words" ack=2 ttl=10s"#],
        read: |at, line| read_put(at, line),
    },
    Verb {
        word: "delete",
        forms: &["delete N KEY [OPTIONS]", "delete N PREFIX1..9 [OPTIONS]"],
        meaning: "deletes KEY at node N",
        examples: &["delete b k/7", "delete a k/1..10 ack=majority"],
        read: |_, line| read_delete(line),
    },
    Verb {
        word: "add",
        forms: &["add N KEY NUMBER [ttl=10s]"],
        meaning: "adds to KEY at node N, and sets its time to live if one is given. The checks judge its sum most strictly if KEY begins with `cell/`",
        examples: &["add a cell/hits 1", "add b cell/hits -2 ttl=10s"],
        read: |_, line| super::operands::read_add(line),
    },
    Verb {
        word: "expire",
        forms: &["expire N KEY TIME", "expire N KEY never"],
        meaning: "changes the time to live of KEY at node N",
        examples: &["expire a cell/session 10s", "expire b cell/session never"],
        read: |_, line| super::operands::read_expire(line),
    },
    Verb {
        word: "get",
        forms: &["get N KEY [read=2 | read=majority]", "get PLACE KEY is RESULT"],
        meaning: "reads KEY at node N. With `read=`, that many nodes are asked and stale copies are repaired. With `is`, \
                  it is short for `expect get`; otherwise, only the standing checks judge the result",
        examples: &["get c k/7", "get a color read=majority", "get a color is red"],
        read: |_, line| read_get_step(line),
    },
    Verb {
        word: "expect",
        forms: &["expect CHECK"],
        meaning: "makes a check at this moment: any of the `check` section but `replicas`",
        examples: &["expect get a k/7 is absent", "expect count a k/ is 99", "expect member a c is down"],
        read: |_, line| read_expect(line),
    },
    Verb {
        word: "read",
        forms: &["read N KEY [is ANSWER]"],
        meaning: "calls the store of N, as HTTP does. Answers with the value, `absent` or `conflict`",
        examples: &["read a color", "read c color is red"],
        read: |_, line| read_call(line, |line| Ok(CallKind::Read(line.key()?))),
    },
    Verb {
        word: "list",
        forms: &["list N PREFIX [limit=5] [reverse] [is ANSWER]"],
        meaning: "lists keys and values, `limit` on each page. Answers with the number of keys",
        examples: &["list a k/ limit=5 reverse", r#"list c "" is unavailable"#],
        read: |_, line| read_call(line, read_list),
    },
    Verb {
        word: "watch",
        forms: &["watch N PREFIX [limit=5] [is ANSWER]"],
        meaning: "feeds a mirror with the changes after its cursor, until it is current or for 2 s; with `limit`, in one \
                  request. Each prefix and limit has one mirror for all nodes. Answers with its number of keys, or `behind`",
        examples: &["watch a k/", "watch b k/ limit=5 is behind"],
        read: |_, line| read_call(line, read_watch),
    },
    Verb {
        word: "apply",
        forms: &["apply N OPERATION [and OPERATION …] [is ANSWER]"],
        meaning: "atomic steps: `put KEY VALUE [size=BYTES] [ttl=TIME]`, `delete KEY`, `add KEY AMOUNT` or `check KEY`. Each \
                  may end with `if=absent`, or `if=read`: as the last `read` found it. Answers `done` or `refused`",
        examples: &[
            "apply a put k v size=70000 ttl=5s if=absent is done",
            "apply a delete k and check j if=read",
        ],
        read: |_, line| read_call(line, read_apply),
    },
    Verb {
        word: "incr",
        forms: &["incr N KEY AMOUNT [is ANSWER]"],
        meaning: "increments a counter. Answers with its new value",
        examples: &["incr a hits 5 is 5"],
        read: |_, line| read_call(line, read_increment),
    },
    Verb {
        word: "purge",
        forms: &["purge N PREFIX [is ANSWER]"],
        meaning: "deletes all keys with PREFIX. Answers with their number",
        examples: &["purge a k/"],
        read: |_, line| read_call(line, |line| Ok(CallKind::Purge(line.prefix()?))),
    },
    Verb {
        word: "export",
        forms: &["export N PREFIX [is ANSWER]"],
        meaning: "exports versions, also tombstones. Answers with the number of keys",
        examples: &["export a k/"],
        read: |_, line| read_call(line, |line| Ok(CallKind::Export(line.prefix()?))),
    },
    Verb {
        word: "import",
        forms: &["import N [is ANSWER]"],
        meaning: "imports the last export. Answers with the number of versions that N stored",
        examples: &["import b is 0"],
        read: |_, line| read_call(line, |_| Ok(CallKind::Import)),
    },
    Verb {
        word: "redis",
        forms: &["redis N COMMAND [and COMMAND …] [is ANSWER]"],
        meaning: "runs Redis commands on a new connection. Answers with the last reply, such as `OK`, `5` or `(nil)`",
        examples: &["redis a INCR hits is 1", "redis b MULTI and SET k v and EXPIRE k 60 and EXEC"],
        read: |_, line| read_call(line, read_redis),
    },
    Verb {
        word: "backup",
        forms: &["backup N"],
        meaning: "saves what `reknit backup` saves: the data of N, without its identity, its members and the id of its cluster",
        examples: &["backup c"],
        read: |_, line| one_node(line, Step::Backup),
    },
    Verb {
        word: "snapshot",
        forms: &["snapshot N"],
        meaning: "saves all files of N, as a snapshot of its volume does",
        examples: &["snapshot c"],
        read: |_, line| one_node(line, |node| Step::Process(node, ProcessStep::Snapshot)),
    },
    Verb {
        word: "restore",
        forms: &["restore N"],
        meaning: "replaces the disk of N, which must be powered off, with its last backup or snapshot, if it has one",
        examples: &["restore c"],
        read: |_, line| one_node(line, Step::Restore),
    },
    Verb {
        word: "clone",
        forms: &["clone A N"],
        meaning: "copies the disk of A to N, which must be powered off; N keeps its own id and address",
        examples: &["clone a c"],
        read: |_, line| Ok(vec![Step::Clone { from: line.node()?, to: line.node()? }]),
    },
    Verb {
        word: "remove",
        forms: &["remove N"],
        meaning: "an operator removes N from the cluster, at any live node",
        examples: &["remove c"],
        read: |_, line| one_node(line, Step::Remove),
    },
    Verb {
        word: "corrupt",
        forms: &["corrupt N [KEY]"],
        meaning: "flips a bit in the record of KEY on the disk of N; without a key, in a random record. \
                  Fast world only; the full world has 'damage'",
        examples: &["corrupt b color", "corrupt b"],
        read: |_, line| {
            let node = line.node()?;
            let key = line.peek().is_some().then(|| line.row_key()).transpose()?;
            Ok(vec![Step::Corrupt(node, key)])
        },
    },
    Verb {
        word: "damage",
        forms: &["damage N"],
        meaning: "damages a few pages on the disk of N, which ends like a crash when N meets them. 'restart N' finds the store \
                  repaired. The fast world has no pages, and loses ranges of rows at once",
        examples: &["damage b"],
        read: |_, line| one_node(line, |node| Step::Crash { node, boundary: Boundary::Damage }),
    },
    Verb {
        word: "mode",
        forms: &["mode N read-only", "mode N normal"],
        meaning: "sets whether N refuses the writes of clients, at once and for its later starts",
        examples: &["mode b read-only", "mode b normal"],
        read: |_, line| {
            let (node, word) = (line.node()?, line.take("'read-only' or 'normal'")?);
            if !word.is("read-only") && !word.is("normal") {
                return Err(word.unknown("mode", ["read-only", "normal"]));
            }
            Ok(vec![Step::Mode { node, is_read_only: word.is("read-only") }])
        },
    },
    Verb {
        word: "downgrade",
        forms: &["downgrade N [10]"],
        meaning: "lets N run the last release, whose cluster level is 10, and restarts N if it runs. A node that has stored a \
                  higher level keeps it. When the faults end, all nodes are upgraded",
        examples: &["downgrade b"],
        read: |_, line| {
            let node = line.node()?;
            if line.peek().is_some() {
                line.figure("a cluster level", |text| match text.parse().ok().and_then(ClusterLevel::new) {
                    Some(ClusterLevel::OLDEST) => Ok(()),
                    _ => Err(format!(
                        "the last release has level {}, and no earlier one can run",
                        ClusterLevel::OLDEST
                    )),
                })?;
            }
            Ok(vec![Step::Downgrade(node)])
        },
    },
    Verb {
        word: "upgrade",
        forms: &["upgrade N"],
        meaning: "lets N run this release again, and restarts N if it runs",
        examples: &["upgrade b"],
        read: |_, line| one_node(line, Step::Upgrade),
    },
    Verb {
        word: "configure",
        forms: &["configure N SETTING VALUE"],
        meaning: "changes a setting of N from its next start on; at `0s`, from its first. It takes the intervals, `suspect_timeout`, \
                  `advertise_address`, `policies`, and the fields of `config` from `seed_nodes` on. Commas separate the items of a list. \
                  All nodes get the last `policies` when the faults end, and the checks judge each key by these",
        examples: &[
            "configure b sync_interval 10s",
            "configure b seed_nodes a,c",
            "configure b advertise_address elsewhere",
        ],
        read: |_, line| read_configure(line),
    },
    Verb {
        word: "reload",
        forms: &["reload N"],
        meaning: "sends SIGHUP to N, which applies its timers and `read_only`. With `sites`, it also reloads its certificates",
        examples: &["reload b"],
        read: |_, line| one_node(line, |node| Step::Process(node, ProcessStep::Reload)),
    },
    Verb {
        word: "place",
        forms: &["place PREFIX=PARTITIONS[xREPLICAS][@LABEL=VALUE][+tags] …"],
        meaning: "gives each node these placement rules at its next start. When the faults end, nodes with earlier rules \
                  are restarted",
        examples: &["place =8x2", "place =8x2 site/=1@site=x"],
        read: |_, line| read_place(line),
    },
    Verb {
        word: "label",
        forms: &["label N [NAME=VALUE …]"],
        meaning: "replaces the labels of N from its next start on",
        examples: &["label b site=x zone=1"],
        read: |_, line| read_label(line),
    },
    Verb {
        word: "capacity",
        forms: &["capacity N NUMBER"],
        meaning: "changes the capacity of N from its next start on",
        examples: &["capacity b 4"],
        read: |_, line| read_capacity(line),
    },
    Verb {
        word: "import-sparse",
        forms: &["import-sparse N PREFIX NUMBER"],
        meaning: "imports NUMBER keys of another cluster at N. Their dots have a gap after each one",
        examples: &["import-sparse a row/ 300"],
        read: |_, line| read_import(line),
    },
    Verb {
        word: "copy",
        forms: &["copy A X [Y …] [acquainted]"],
        meaning: "restores a backup of A on nodes of `cluster.later`, and starts them as a second cluster until the faults \
                  end. With `acquainted`, their member tables already contain each other",
        examples: &["copy a d"],
        read: |_, line| read_copy(line),
    },
    Verb {
        word: "open-recorded",
        forms: &["open-recorded FORMAT X [Y …]"],
        meaning: "like `copy`, with the backup that an earlier release has recorded in tests/golden/format-FORMAT/alone, from format 2 on; needs the policies of that data",
        examples: &["open-recorded 3 d"],
        read: |_, line| read_recorded(line),
    },
    Verb {
        word: "stop",
        forms: &["stop N", "stop workload"],
        meaning: "sends SIGTERM to N, which stops in order; `restart` kills it if it still runs. `stop workload` ends the \
                  background load, which otherwise ends with the timeline",
        examples: &["stop b", "stop workload"],
        read: |_, line| read_stop(line),
    },
];

/// One kind of check.
pub struct Check {
    /// The word that it begins with.
    pub word: &'static str,
    /// Its syntax.
    pub form: &'static str,
    /// The condition.
    pub meaning: &'static str,
    /// A valid check for a cluster with the nodes a, b and c.
    pub example: &'static str,
}

/// Every kind of check, in the order of the manual.
pub const CHECKS: &[Check] = &[
    Check {
        word: "replicas",
        form: "replicas agree within TIME",
        meaning: "all nodes hold the same data within TIME of the end of the timeline, with all faults off",
        example: "replicas agree within 30s",
    },
    Check {
        word: "get",
        form: "get PLACE KEY is RESULT",
        meaning: "a read at PLACE (a node, or `everywhere`: each running node) returns RESULT: a value, `found`, \
                  `absent`, `conflict` (several siblings, or a fork under `fail`) or their number, as in `siblings 2`",
        example: "get everywhere k/7 is absent",
    },
    Check {
        word: "count",
        form: "count PLACE PREFIX is NUMBER",
        meaning: "NUMBER live keys begin with PREFIX",
        example: "count everywhere k/ is 149",
    },
    Check {
        word: "member",
        form: "member PLACE N is STATE",
        meaning: "PLACE lists N as `alive`, `suspect`, `down` or `left`. A removed or unknown node is `absent`",
        example: "member everywhere c is absent",
    },
    Check {
        word: "event",
        form: "event PLACE NAME is RESULT",
        meaning: "PLACE has logged this event: `found` (at least once), `absent`, or a number of times. The place `anywhere` \
                  adds up all nodes. Events count from the start of the run, but not once the simulator causes its own crashes",
        example: "event anywhere collision-vote is found",
    },
    Check {
        word: "redis",
        form: "redis PLACE COMMAND is ANSWER",
        meaning: "a Redis command that only reads has this reply",
        example: r#"redis everywhere SMEMBERS tags is "new red""#,
    },
];

/// Reads the rest of a step after its time `at`.
///
/// # Errors
/// The line is no step; the error names the position and what was expected.
pub fn read_step(at: Duration, line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let word = line.take("a verb")?;
    let verb = VERBS.iter().find(|verb| word.is(verb.word));
    if verb.is_none() && CHECKS.iter().any(|check| word.is(check.word) && check.word != "replicas") {
        return Err(word.error(format!("'{0}' is a check; as a step, write 'expect {0} …'", word.text)));
    }
    if verb.is_none() && ["rejoin", "start", "boot", "return", "recover"].iter().any(|guess| word.is(guess)) {
        let advice =
            "write 'restart' for a node that is off, 'heal' for one that is cut off, or 'join' for a new one";
        return Err(word.error(format!("unknown verb '{}'; {advice}", word.text)));
    }
    let verb = verb.ok_or_else(|| word.unknown("verb", VERBS.iter().map(|verb| verb.word)))?;
    let steps = match FAULT_VERBS.iter().find(|fault| fault.word == verb.word) {
        Some(fault) => (fault.read)(&mut line.operands).and_then(|fault| Ok(vec![step_of(fault, word)?])),
        None => (verb.read)(at, line),
    };
    let steps = steps.map_err(|error| with_form(error, verb, line))?;
    line.end()?;
    Ok(steps)
}

/// Reads one line of the `check` section.
///
/// # Errors
/// The line is no check; the error names the position and what was expected.
pub fn read_check(line: &mut LineReader<'_>) -> Result<Expectation, SyntaxError> {
    let word = line.take("a check")?;
    let expectation = read_expectation(&word.text, line);
    let expectation =
        expectation.ok_or_else(|| word.unknown("check", CHECKS.iter().map(|check| check.word)))??;
    line.end()?;
    Ok(expectation)
}

fn read_expect(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let word = line.take("a check such as 'get' or 'count'")?;
    if word.text == "replicas" {
        return Err(word.error("replicas agree only after the timeline; move this line to the check section"));
    }
    let known = CHECKS.iter().map(|check| check.word).filter(|word| *word != "replicas");
    let expectation =
        read_expectation(&word.text, line).ok_or_else(|| word.unknown("expectation", known))??;
    Ok(vec![Step::Expect(expectation)])
}

/// Adds the syntax of the verb to an error about a line that ends too early.
fn with_form(error: SyntaxError, verb: &Verb, line: &LineReader<'_>) -> SyntaxError {
    if line.peek().is_some() || !error.message.starts_with("the line ends") {
        return error;
    }
    let forms = verb.forms.join("' or '");
    SyntaxError { message: format!("{}; the syntax is '{forms}'", error.message), ..error }
}

fn one_node(line: &mut LineReader<'_>, step: fn(String) -> Step) -> Result<Vec<Step>, SyntaxError> {
    Ok(vec![step(line.node()?)])
}

#[cfg(test)]
#[path = "verbs_tests.rs"]
mod tests;
