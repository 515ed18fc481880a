//! The share of its cases that each check has really judged. A check that excuses everything passes every run.

use std::collections::BTreeMap;

use reknit_judge::{Limit, Verdict};

/// The prefixes of these numbers among the counts of a run.
const JUDGED: &str = "judged_";
const EXCUSED: &str = "excused_";
/// Each answer other than an error is of one of these kinds.
const ANSWERS: [&str; 6] = ["collections", "reads", "writes", "conditions", "sums", "listings"];

/// The numbers of cases, by their kind and by whether they were judged.
#[derive(Debug, Default)]
pub(crate) struct JudgedShares {
    cases: BTreeMap<(&'static str, bool), u64>,
    /// The numbers of reads that each documented limit has excused, by its name.
    limits: BTreeMap<&'static str, u64>,
}

impl JudgedShares {
    pub fn add(&mut self, kind: &'static str, is_judged: bool) {
        *self.cases.entry((kind, is_judged)).or_default() += 1;
    }

    /// Adds the reads of each policy and type that the judge has seen, and the limits that it has used.
    pub fn add_verdict(&mut self, verdict: &Verdict) {
        for (kind, share) in &verdict.shares {
            let cases = [((*kind, true), share.judged), ((*kind, false), share.excused)];
            self.cases.extend(cases.into_iter().filter(|(_, count)| *count > 0));
        }
        self.limits.extend(verdict.limits.iter().map(|(limit, count)| (limit.name(), *count)));
    }

    /// Adds the numbers to the counts of a run.
    pub fn count_in(&self, counts: &mut BTreeMap<String, u64>) {
        for ((kind, is_judged), count) in &self.cases {
            *counts.entry(format!("{}{kind}", if *is_judged { JUDGED } else { EXCUSED })).or_default() +=
                count;
        }
        counts.extend(self.limits.iter().map(|(name, count)| ((*name).to_owned(), *count)));
    }
}

/// Takes these numbers out of the counts of a sweep, and returns them as tables.
pub(crate) fn take_table(counts: &mut BTreeMap<String, u64>) -> String {
    let mut rows: BTreeMap<(bool, String), (u64, u64)> = BTreeMap::new();
    counts.retain(|name, count| {
        let Some(kind) = name.strip_prefix(JUDGED).or(name.strip_prefix(EXCUSED)) else { return true };
        let is_answer = ANSWERS.contains(&kind);
        for row in [kind].into_iter().chain(is_answer.then_some("all_answers")) {
            let (judged, all) = rows.entry((!ANSWERS.contains(&row), row.to_owned())).or_default();
            *judged += if name.starts_with(JUDGED) { *count } else { 0 };
            *all += *count;
        }
        false
    });
    let lines = rows.iter().map(|((_, kind), (judged, all))| {
        format!("\n  {kind:16} {:5.1} % of {all}", *judged as f64 * 100.0 / *all as f64)
    });
    let limits = Limit::ALL
        .iter()
        .map(|limit| format!("\n  {:32} {}", limit.name(), counts.remove(limit.name()).unwrap_or(0)));
    format!(
        "judged:{}\nreads that a limit has excused:{}",
        lines.collect::<String>(),
        limits.collect::<String>()
    )
}
