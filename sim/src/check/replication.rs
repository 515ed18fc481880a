//! L-REPL: every pull stream completes, so that in the end all nodes have seen the same writes.
//!
//! Equal records do not prove this: sync sessions repair records, but a gap in `seen` would cause another
//! pull stream and another session forever.

use std::collections::BTreeMap;

use reknit::internals::model::DotSet;

use super::dump::Dump;

/// Finds the nodes that have not seen a write that another node has. Orphaned versions are not replicated and
/// do not count.
pub fn judge(dumps: &BTreeMap<String, Dump>) -> Vec<(String, String)> {
    let (mut all, mut orphaned) = (DotSet::default(), DotSet::default());
    for dump in dumps.values() {
        all.union(&dump.seen);
        all.union(&dump.collected);
        orphaned.union(&dump.orphaned);
    }
    let gap = |dump: &Dump| {
        let missing = all.minus(&dump.seen).minus(&dump.collected).minus(&orphaned);
        let (origin, first, last) = missing.iter().next()?;
        Some(format!("has not seen the writes {origin}:{first} to {last}, which another node has"))
    };
    dumps.iter().filter_map(|(node, dump)| Some((node.clone(), gap(dump)?))).collect()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use reknit::internals::model::{Dot, Origin};

    use super::*;
    use crate::check::Phase;
    use crate::oracle::Oracle;

    fn dots(seqs: &[u64]) -> DotSet {
        seqs.iter().map(|&seq| Dot { origin: Origin(10), seq }).collect()
    }

    fn nodes_with_gaps(other: Dump) -> Vec<String> {
        let one = Dump { seen: dots(&[1, 2]), orphaned: dots(&[9]), ..Dump::new() };
        let dumps = BTreeMap::from([("a".to_owned(), one), ("b".to_owned(), other)]);
        judge(&dumps).into_iter().map(|(name, _)| name).collect()
    }

    #[test]
    fn a_write_that_one_node_has_neither_seen_nor_collected_is_a_gap() {
        assert_eq!(nodes_with_gaps(Dump { seen: dots(&[1, 2]), ..Dump::new() }), [""; 0]);
        assert_eq!(
            nodes_with_gaps(Dump { seen: dots(&[1]), collected: dots(&[2, 9]), ..Dump::new() }),
            [""; 0]
        );
        assert_eq!(nodes_with_gaps(Dump { seen: dots(&[1]), ..Dump::new() }), ["b"]);
        assert_eq!(nodes_with_gaps(Dump { seen: dots(&[1, 2, 3]), ..Dump::new() }), ["a"]);
    }

    #[test]
    fn a_gap_is_reported_for_nodes_with_equal_records() {
        let codes = |seqs: &[u64]| {
            let mut oracle = Oracle::new();
            let dump = |seqs| Dump { seen: dots(seqs), ..Dump::new() };
            let running = BTreeMap::from([("a".to_owned(), dump(&[1, 2])), ("b".to_owned(), dump(seqs))]);
            oracle.judge_phase(Duration::ZERO, Phase::Idle, &running);
            oracle.violations().iter().map(|violation| violation.code).collect::<Vec<_>>()
        };

        assert_eq!(codes(&[1, 2]), [""; 0]);
        assert_eq!(codes(&[2]), ["L-REPL"]);
    }
}
