//! The table of who holds what.

use std::time::Duration;

use reknit::internals::explain;

use super::Inquiry;
use crate::check::violation::abbreviated;

/// A cell with more characters is cut.
const CELL_CHARACTERS_MAX: usize = 28;
/// With more nodes, a table would not fit on a screen.
const COLUMNS_MAX: usize = 8;

/// The result of a read of each key at each node: a head, and at most `keys_max` rows. The keys that differ come first.
pub fn holdings(inquiry: Inquiry<'_>, at: Duration, keys_max: usize) -> Vec<String> {
    let (log, names) = (&inquiry.recording.log, &inquiry.recording.names);
    let nodes = 0..names.len().min(COLUMNS_MAX);
    let mut rows = Vec::from_iter(log.subjects().into_iter().map(|key| {
        let shown = |node| match log.is_holder(&key, node, at) {
            true => explain::explain(&inquiry.facts(node, &key, at), None, &log.cast).shown,
            false => "-".to_owned(),
        };
        Vec::from_iter([abbreviated(&key)].into_iter().chain(nodes.clone().map(shown)))
    }));
    let is_agreed = |row: &Vec<String>| {
        let mut held = row[1..].iter().filter(|cell| *cell != "-");
        held.next().is_none_or(|first| held.all(|cell| cell == first))
    };
    rows.sort_by_key(is_agreed);
    let rest = rows.split_off(keys_max.min(rows.len()));
    if rows.is_empty() {
        return Vec::new();
    }
    rows.insert(0, ["key".to_owned()].into_iter().chain(names[nodes.clone()].iter().cloned()).collect());
    let cut = |cell: &String| console::truncate_str(cell, CELL_CHARACTERS_MAX, "…").into_owned();
    let widths = Vec::from_iter(
        (0..=nodes.len()).map(|column| rows.iter().map(|row| cut(&row[column]).chars().count()).max()),
    );
    let line = |row: &Vec<String>| {
        let cells =
            row.iter().zip(&widths).map(|(cell, width)| format!("  {:1$}", cut(cell), width.unwrap_or(0)));
        cells.collect::<String>().trim_end().to_owned()
    };
    let differing = rest.iter().filter(|row| !is_agreed(row)).count();
    let more =
        (!rest.is_empty()).then(|| format!("  and {} more keys, of which {differing} differ", rest.len()));
    rows.iter().map(line).chain(more).collect()
}
