//! `reknit conflicts`: joins all pages of `/conflicts` into one document.

use serde_json::{Map, Value as Json};

use super::failure::{CliFailure, not_understood};
use super::options::OutputFormat;
use super::show::{conflicts_table, show};
use crate::client::{ClientError, HttpClient};
use crate::model::key;

/// The number of keys that one request asks for.
const PAGE_KEYS: &[u8] = b"1000";

/// Prints all conflicts and orphaned versions of the keys with a prefix.
pub fn conflicts(client: &HttpClient, output: OutputFormat, prefix: &[u8]) -> Result<(), CliFailure> {
    let read = |cursor: Option<(&str, Vec<u8>)>| -> Result<Map<String, Json>, CliFailure> {
        let mut parameters = vec![("prefix", prefix.to_vec()), ("limit", PAGE_KEYS.to_vec())];
        parameters.extend(cursor);
        serde_json::from_slice(&client.read("/conflicts", &parameters)?).map_err(not_understood)
    };
    let mut all = read(None)?;
    while let Some(Json::String(next)) = all.insert("next".into(), Json::Null) {
        let start = key::decode(&next).map_err(|error| ClientError::Answer(error.to_string()))?;
        join(&mut all, read(Some(("start", start)))?);
    }
    while let Some(Json::String(next)) = all.remove("orphaned_next") {
        // These are the marks that more follows, under their current and their old name.
        all.retain(|_, value| !value.is_boolean());
        join(&mut all, read(Some(("orphaned_start", next.into_bytes())))?);
    }
    show(output, &serde_json::to_vec(&all).expect("JSON serializes"), conflicts_table)?;
    if all.contains_key("orphaned_truncated") {
        let reason =
            "the node lists only its first orphaned versions; `reknit export --orphaned` has all of them";
        return Err(CliFailure::Incomplete(reason.into()));
    }
    Ok(())
}

/// Appends the lists of a page, and takes its other fields.
fn join(all: &mut Map<String, Json>, page: Map<String, Json>) {
    for (name, value) in page {
        match (all.entry(name).or_insert(Json::Null), value) {
            (Json::Array(list), Json::Array(more)) => list.extend(more),
            (field, value) => *field = value,
        }
    }
}
