//! Every promise that the simulator checks, each defined once: its code and what a violation means.
//!
//! Traces, summaries and documents name promises by these codes. The table of sim/README.md is made from
//! this list.

/// Defines one constant per code, and the list of all of them.
macro_rules! promises {
    ($($name:ident = $code:literal: $violation:literal;)*) => {
        $(#[doc = concat!("Violated if ", $violation, ".")]
        pub const $name: &str = $code;)*

        /// All codes, each with what a violation of the promise means.
        pub const PROMISES: &[(&str, &str)] = &[$(($name, $violation)),*];
    };
}

promises! {
    PROMISE = "PROMISE": "an answer to a client breaks a rule of docs/promises.md or docs/conflicts.md, and no documented limit excuses it";
    ORD = "ORD": "a disk lost a version, replaced it by one that loses, or did not end with the greatest one";
    CONV = "CONV": "two nodes hold different records after the quiet phase";
    VANISH = "VANISH": "a value that no client deleted went before its deadline in true time, was evicted without a deadline or a full cache, or took an unseen write or renewal along";
    NOINV = "NOINV": "a version exists that no client wrote under that key";
    DOT = "DOT": "one dot names two writes";
    ANSWER = "ANSWER": "a value, a past value, a sum or the outcome of a condition does not follow from the node's row, or the node acted on a row that it could not know";
    SEEN = "SEEN": "a node told a peer that it has seen a version, but holds neither that version nor a later one";
    READY = "READY": "a node passed a health check before it had what its reachable peers had at its start";
    WRITABLE = "WRITABLE": "a node still refused writes of its own keys after 40 seconds without a peer";
    REFUSAL = "REFUSAL": "45 seconds after the last fault began or ended, a node refused a request without a documented reason that was true";
    HEALTH = "HEALTH": "20 seconds after the last fault, a node did not name a wrong clock, a quarantine or other settings of a member that it reaches, or named a sound member";
    HLC = "HLC": "a write's timestamp is not later than those its node held, or too far ahead of its clock";
    REPLY = "REPLY": "a request got no reply, two replies or the reply to another request, or a write was forwarded twice";
    ABSENT = "ABSENT": "a client was told that a key is absent, although it had a value wherever the node could have asked";
    LIST = "LIST": "a listing, an export or a prefix delete missed a key that existed throughout, or a listing had a wrong key or value";
    MIRROR = "MIRROR": "a mirror that was fed with all changes differs from the store, or the changes have an expired value";
    ATOM = "ATOM": "atomic steps took effect in part, or against their conditions or their answer";
    MERGE = "MERGE": "a command on a collection had another reply or effect than in one Redis with its node's content, or a row was removed without a request or a final expiry";
    QUEUE = "QUEUE": "two items share a row, a worker got an item before the rest of its job, or an item was popped twice or reached no client, although no crash or outage can have affected that pop";
    LINEAR = "LINEAR": "while nodes were connected, the commands, transactions and scripts of one node's clients were not linearizable in the keys that only they use";
    INDEX = "INDEX": "a disk's index of collections does not match their rows";
    EVIDENCE = "EVIDENCE": "removed elements of a collection have displaced the evidence of other deletes";
    NO_ROWS = "NO-ROWS": "a deleted history, or a deleted or expired collection, still had rows three minutes after the last fault, although all members were running; or a large expired value kept its space while one was away";
    SAFE_GC = "SAFE-GC": "a delete was garbage-collected before every member had seen it";
    DROP = "DROP": "a node dropped a replica although no other disk has one of its versions, or a later one";
    HELD = "HELD": "a partition is not served by exactly its owners after all moves had ended, or has a row that belongs elsewhere";
    L_MOVE = "L-MOVE": "a move or a departure did not end within a minute after the last fault";
    SERVED = "SERVED": "a key could not be read although a node that holds it was reachable";
    APART = "APART": "a message was sent between a cluster and a restored copy of it";
    TOGETHER = "TOGETHER": "members ended in different clusters, or a node took a member for a duplicate or kept refusing its relayed packets";
    NAMED = "NAMED": "without faults, the Sentinels of a zone named different nodes, one that is off, a full one beside one with room, or none although one could serve";
    MERK = "MERK": "a node's stored range digests differ from those computed from its records";
    IDX = "IDX": "a disk's log, which maps dots to keys, does not match its records";
    MEM_MONO = "MEM-MONO": "a node sent a member record that is older than one it had sent before";
    MEM_ACC = "MEM-ACC": "a node that was running and reachable was declared down";
    MEM_COMP = "MEM-COMP": "a crash was not detected, or a running member is missing from a member table";
    LEVEL = "LEVEL": "the cluster level rose although a member had never supported it, or a node lost a level that it had stored";
    NOGHOST = "NOGHOST": "a node that left, was removed or never existed is believed to be running";
    L_REJOIN = "L-REJOIN": "a member that restarted is still believed to be down or in an earlier boot";
    L_REPL = "L-REPL": "all records are equal, but a node has not seen all writes: a transfer never ended";
    NOFLAP = "NOFLAP": "a node kept changing its view of a member although there were no faults";
    WIRE = "WIRE": "a node accepted a damaged frame, built a message that the codec refuses, or a message changed when it was encoded and decoded";
    BOUNDED = "BOUNDED": "a table grew with the age of the cluster, retired origins came back, or a message has more entries than fit";
    ALIVE = "ALIVE": "a node did not reply to a read after all faults had ended";
    QUIET = "QUIET": "nodes in sync sent data, or more frames than probing needs";
    ARRIVES = "ARRIVES": "between sites, data took more than 1.5 times the time of its links, plus 30 s";
    QUEUED = "QUEUED": "a node queued more for a link between sites than one step of a transfer and its largest value";
    THRIFT = "THRIFT": "a link between sites carried more than 1.3 times the data, plus a fixed share for probes and meetings";
    COST = "COST": "one input read more than 65,536 rows, or a pop more than 80; or, with `disk_size`: a timer or a request for one key read more than 10 MiB, such a request wrote 256 KiB beside its value, an idle node wrote, or the rows outgrew the disk";
    DELAY = "DELAY": "the requests of one turn exceeded its budget of rows; or, with `turn_rows` and before any fault: a node that worked was suspected, or a write waited for more than a few commands of each other client";
    LOG = "LOG": "a node logged an error, which asks for an operator";
    CRASH = "CRASH": "a node panicked, or stopped because of a disk that had not failed";
    EXPECT = "EXPECT": "an expectation of the scenario itself was not met";
}

/// Whether a code is in the list.
pub fn is_known(code: &str) -> bool {
    PROMISES.iter().any(|(known, _)| *known == code)
}

/// A sentence that says what a violation with this code means.
pub(crate) fn spelled_out(code: &str) -> String {
    let promise = PROMISES.iter().find(|(known, _)| *known == code);
    promise.map_or_else(
        || format!("{code} is violated."),
        |(_, violation)| format!("{code} means that {violation}."),
    )
}

/// The table of sim/README.md.
pub fn markdown() -> String {
    let rows = PROMISES.iter().map(|(code, violation)| format!("| `{code}` | {violation} |\n"));
    "| code | violated if |\n|---|---|\n".to_owned() + &rows.collect::<String>()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::manual;

    #[test]
    fn the_manual_lists_all_promises() {
        manual::assert_up_to_date("checks", &markdown());
    }

    /// Appends the text of all tests below `folder`: whole test files, and `mod tests` of other files.
    fn append_tests(folder: &Path, text: &mut String) {
        for entry in std::fs::read_dir(folder).expect("a folder of sources") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                append_tests(&path, text);
                continue;
            }
            let source = std::fs::read_to_string(&path).expect("a source");
            let name = path.file_name().expect("a file").to_string_lossy();
            if name == "tests.rs" || name.ends_with("_tests.rs") {
                text.push_str(&source);
            } else if let Some((_, tests)) = source.split_once("mod tests {") {
                text.push_str(tests);
            }
        }
    }

    #[test]
    fn every_promise_has_a_test_that_violates_it() {
        let mut tests = String::new();
        append_tests(Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/src")), &mut tests);
        for (code, _) in PROMISES {
            let is_named = |end| tests.contains(&format!("\"{code}{end}"));
            assert!(is_named('"') || is_named(' '), "no test names {code}");
        }
    }
}
