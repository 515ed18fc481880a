//! CONV: all nodes end with the same records, byte for byte.

use std::collections::{BTreeMap, BTreeSet};

use reknit::internals::model::{Key, Version};
use reknit::internals::protocol::conflict::history;

use super::dump::Dump;
use super::version_text::VersionText;

/// Maximum number of differing keys in a report.
const KEYS_MAX: usize = 3;

/// Whether all nodes hold the same records.
///
/// Nodes garbage-collect independently. A tombstone or an expired version that one node has collected may
/// therefore still exist at another.
pub fn agree(dumps: &BTreeMap<String, Dump>) -> bool {
    differences(dumps).is_empty()
}

/// The first keys whose records differ, each with the records of all nodes as text.
pub fn differences(dumps: &BTreeMap<String, Dump>) -> Vec<(Key, String)> {
    let keys: BTreeSet<&Key> = dumps.values().flat_map(|dump| dump.keys()).collect();
    let mut out = Vec::new();
    for key in keys {
        let rows: Vec<_> = dumps.values().map(|dump| (dump, untruncated(dump, key))).collect();
        let longest =
            rows.iter().map(|(_, row)| row.as_slice()).max_by_key(|row| row.len()).unwrap_or_default();
        if !rows.iter().all(|(dump, row)| matches(dump, row, longest)) {
            out.push((key.clone(), describe(key, dumps)));
        }
        if out.len() == KEYS_MAX {
            break;
        }
    }
    out
}

/// Returns the versions of a key, except those below a checkpoint of its history. Each node removes these at a time
/// of its own.
fn untruncated(dump: &Dump, key: &Key) -> Vec<Version> {
    let row = dump.get(key).map_or(&[][..], Vec::as_slice);
    let past = history::past(row);
    row.iter().filter(|version| !past.contains(&version.dot)).cloned().collect()
}

/// Whether `row` equals `longest` except for versions that its node has garbage-collected.
fn matches(dump: &Dump, row: &[Version], longest: &[Version]) -> bool {
    let mut rest = row.iter().peekable();
    let is_deleted = row.is_empty() && history::is_deleted(longest);
    let is_there = |version: &Version| {
        rest.next_if_eq(&version).is_some()
            || is_collected(dump, version)
            || is_deleted && dump.collected.contains(version.dot)
    };
    longest.iter().all(is_there) && rest.next().is_none()
}

fn is_collected(dump: &Dump, version: &Version) -> bool {
    (version.tombstone || version.expires_at.is_some()) && dump.collected.contains(version.dot)
}

fn describe(key: &Key, dumps: &BTreeMap<String, Dump>) -> String {
    let each = dumps.iter().map(|(node, dump)| match dump.get(key) {
        Some(versions) => {
            let each: Vec<String> = versions.iter().map(|version| VersionText(version).to_string()).collect();
            format!("{node} holds {}", each.join(" and "))
        }
        None => format!("{node} holds nothing"),
    });
    each.collect::<Vec<_>>().join("; ")
}
