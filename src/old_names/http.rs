//! Old names in the HTTP API. A renamed field stands in a response twice, under both names.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::value::RawValue;
use serde_json::{Value as Json, json};

use super::counters::COUNTERS;

/// The parameter `orphaned` of `/export`, and the flag of `reknit export`.
pub(crate) const ORPHANED: &str = "aside";

/// The renamed fields of one kind of object.
pub(crate) struct RenamedFields {
    /// The fields that lead from the top of a response to the object. An array stands for each of its items.
    path: &'static [&'static str],
    /// The object's schema in the OpenAPI document, if that lists the fields.
    schema: Option<&'static str>,
    /// The names as `(current, old)`.
    names: &'static [(&'static str, &'static str)],
}

const MEMBER: &[(&str, &str)] = &[("boot_count", "life")];
const SESSION: &[(&str, &str)] = &[("received", "took"), ("messages", "flights")];
pub(super) const VOTES: &[(&str, &str)] = &[("votes", "ruling"), ("vote_winner", "confirms")];

/// `GET /conflicts`
pub(crate) const CONFLICTS: &[RenamedFields] = &[RenamedFields {
    path: &[],
    schema: Some("Conflicts"),
    names: &[("orphaned", "aside"), ("orphaned_truncated", "aside_goes_on")],
}];
/// `GET /kv/{key}?explain`
pub(crate) const EXPLAIN: &[RenamedFields] = &[
    RenamedFields { path: &["versions"], schema: Some("ExplainedVersion"), names: VOTES },
    RenamedFields { path: &["decisions", "winner"], schema: Some("StoredVersion"), names: VOTES },
    RenamedFields { path: &["decisions", "loser"], schema: None, names: VOTES },
];
/// `POST /import`
pub(crate) const IMPORT: &[RenamedFields] = &[RenamedFields {
    path: &[],
    schema: Some("Imported"),
    names: &[("stored", "taken"), ("superseded", "beaten")],
}];
/// `GET /members/`
pub(crate) const MEMBERS: &[RenamedFields] =
    &[RenamedFields { path: &[], schema: Some("Member"), names: MEMBER }];
/// `GET /status`
pub(crate) const STATUS: &[RenamedFields] = &[
    RenamedFields { path: &[], schema: Some("Status"), names: &[("orphaned", "set_aside")] },
    RenamedFields { path: &["node"], schema: Some("MemberRecord"), names: MEMBER },
    RenamedFields { path: &["peers"], schema: Some("Peer"), names: &[("in_sync", "in_step")] },
    RenamedFields { path: &["peers", "last_session"], schema: Some("LastSession"), names: SESSION },
    RenamedFields { path: &["counters"], schema: None, names: COUNTERS },
];
/// `POST /sync`
pub(crate) const SYNC: &[RenamedFields] =
    &[RenamedFields { path: &[], schema: Some("SyncReport"), names: SESSION }];

/// The schemas of the OpenAPI document, as `(current, old)`. Generated clients name their types after them.
const SCHEMAS: [(&str, &str); 14] = [
    ("ChangedKey", "Change"),
    ("ChangesPage", "Polled"),
    ("Event", "EventShown"),
    ("JoinRequest", "Join"),
    ("LeaveRequest", "Leave"),
    ("ListedItem", "Listed"),
    ("Member", "MemberShown"),
    ("ModeRequest", "Switch"),
    ("OperatorDone", "Done"),
    ("OrphanedVersion", "SetAside"),
    ("ProbeOk", "Fine"),
    ("RemoveRequest", "Remove"),
    ("SyncReport", "Report"),
    ("VersionLine", "VersionShown"),
];

/// The document with each renamed field repeated under its old name. All other text stays as it is.
pub(crate) fn with_fields(renamed: &[RenamedFields], document: &impl Serialize) -> Box<RawValue> {
    let mut text = serde_json::to_string(document).expect("our structs serialize");
    let mut additions = Vec::new();
    for fields in renamed {
        for object in objects_at(&text, fields.path) {
            for (current, old) in fields.names {
                let Some(value) = object.get(*current).map(|value| value.get()) else { continue };
                let end = value.as_ptr().addr() - text.as_ptr().addr() + value.len();
                additions.push((end, format!(",\"{old}\":{value}")));
            }
        }
    }
    // Begins at the end, so that the other positions stay valid.
    additions.sort_unstable();
    additions.iter().rev().for_each(|(end, field)| text.insert_str(*end, field));
    RawValue::from_string(text).expect("a further field leaves JSON valid")
}

/// The objects at the end of a path. Their values are slices of `text`.
fn objects_at<'a>(text: &'a str, path: &[&str]) -> Vec<BTreeMap<String, &'a RawValue>> {
    if let Ok(items) = serde_json::from_str::<Vec<&RawValue>>(text) {
        return items.iter().flat_map(|item| objects_at(item.get(), path)).collect();
    }
    let Ok(object) = serde_json::from_str::<BTreeMap<String, &RawValue>>(text) else { return Vec::new() };
    match path.split_first() {
        None => vec![object],
        Some((field, rest)) => {
            object.get(*field).map_or_else(Vec::new, |inner| objects_at(inner.get(), rest))
        }
    }
}

/// Adds the old names to the OpenAPI document, marked as deprecated.
pub(crate) fn describe(mut document: Json) -> Json {
    let schemas = &mut document["components"]["schemas"];
    for fields in [CONFLICTS, EXPLAIN, IMPORT, MEMBERS, STATUS, SYNC].into_iter().flatten() {
        let Some(schema) = fields.schema.map(|name| &mut schemas[name]) else { continue };
        for &(current, old) in fields.names {
            schema["properties"][old] = deprecated(schema["properties"][current].clone(), current);
            let required = schema.get_mut("required").and_then(Json::as_array_mut);
            if let Some(required) = required.filter(|required| required.contains(&current.into())) {
                required.push(old.into());
            }
        }
    }
    for (current, old) in SCHEMAS {
        schemas[old] = deprecated(json!({ "$ref": format!("#/components/schemas/{current}") }), current);
    }
    let parameters = document["paths"]["/export"]["get"]["parameters"].as_array_mut().into_iter().flatten();
    parameters
        .filter(|parameter| parameter["name"] == ORPHANED)
        .for_each(|old| old["deprecated"] = true.into());
    document
}

fn deprecated(mut schema: Json, current: &str) -> Json {
    schema["deprecated"] = true.into();
    schema["description"] = format!("The old name of `{current}`.").into();
    schema
}

#[cfg(test)]
#[path = "http_tests.rs"]
mod tests;
