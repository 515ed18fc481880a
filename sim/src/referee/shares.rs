//! The share of its cases that each check has really judged. A check that excuses everything passes every run.

use std::collections::BTreeMap;

/// The prefixes of these numbers among the counts of a run.
const JUDGED: &str = "judged_";
const EXCUSED: &str = "excused_";
/// Each answer other than an error is of one of these kinds.
const ANSWERS: [&str; 6] = ["collections", "reads", "writes", "conditions", "sums", "listings"];

/// The numbers of cases, by their kind and by whether they were judged.
#[derive(Debug, Default)]
pub(crate) struct JudgedShares(BTreeMap<(&'static str, bool), u64>);

impl JudgedShares {
    pub fn add(&mut self, kind: &'static str, is_judged: bool) {
        *self.0.entry((kind, is_judged)).or_default() += 1;
    }

    /// Adds the numbers to the counts of a run.
    pub fn count_in(&self, counts: &mut BTreeMap<String, u64>) {
        for ((kind, is_judged), count) in &self.0 {
            *counts.entry(format!("{}{kind}", if *is_judged { JUDGED } else { EXCUSED })).or_default() +=
                count;
        }
    }
}

/// Takes these numbers out of the counts of a sweep, and returns them as a table.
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
    format!("judged:{}", lines.collect::<String>())
}
