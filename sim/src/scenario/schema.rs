//! JSON Schema of scenario files, generated from the tables of the parser.
//!
//! Editors use it for completion. It accepts every valid scenario, but only the parser checks lines and
//! figures completely.

use serde_json::{Map, Value, json};

use super::fields::FIELDS;
use super::figures::{duration, share};
use super::verbs::{CHECKS, OPTIONS, VERBS};

/// Path of the schema, relative to `scenarios/`.
pub const PATH: &str = "../docs/scenario.schema.json";

/// The content of `docs/scenario.schema.json`.
pub fn schema() -> String {
    let mut root = section("");
    let whole = root.as_object_mut().expect("a section is an object");
    whole.insert("$schema".to_owned(), json!("http://json-schema.org/draft-07/schema#"));
    whole.insert("title".to_owned(), json!("Scenario of the Reknit simulator"));
    whole.insert("anyOf".to_owned(), json!([{ "required": ["cluster"] }, { "required": ["nodes"] }]));
    for name in ["nodes", "later"] {
        whole["properties"][name] = section("cluster")["properties"][name].clone();
    }
    whole.insert("definitions".to_owned(), json!({ "step": step(), "repeat": repeat(), "check": check() }));
    let mut text = serde_json::to_string_pretty(&root).expect("a schema is plain data");
    text.push('\n');
    text
}

fn section(name: &str) -> Value {
    let mut properties = Map::new();
    for field in FIELDS.iter().filter(|field| field.section == name) {
        let mut shape = shape(field.section, field.name, field.example);
        let about = format!("{} (default: {})", field.meaning, field.default);
        let entries = shape.as_object_mut().expect("a shape is an object");
        entries.insert("description".to_owned(), json!(about));
        if field.name == "late" {
            properties.insert("tail".to_owned(), shape.clone());
        }
        properties.insert(field.name.to_owned(), shape);
    }
    // Under `clocks`, the name of a node is a field that configures the clock of that node.
    let more = if name == "clocks" {
        json!({ "type": "object", "properties": properties.clone(), "additionalProperties": false })
    } else {
        json!(false)
    };
    json!({ "type": "object", "properties": properties, "additionalProperties": more })
}

fn shape(of: &str, name: &str, example: &str) -> Value {
    match (of, name) {
        ("" | "cluster", section_name) if FIELDS.iter().any(|field| field.section == section_name) => {
            section(section_name)
        }
        ("", "timeline") => json!({ "type": ["array", "null"], "items": {
            "anyOf": [{ "$ref": "#/definitions/step" }, { "$ref": "#/definitions/repeat" }]
        } }),
        ("", "check") => json!({ "type": ["array", "null"], "items": { "$ref": "#/definitions/check" } }),
        ("cluster", "nodes" | "later") => json!({
            "type": ["string", "array"], "items": { "type": ["string", "number"] }, "examples": [example]
        }),
        ("config", "policies") => json!({ "type": ["string", "array"], "examples": [example] }),
        _ if example.starts_with(['[', '{']) => json!({ "examples": [example] }),
        // YAML reads a bare 0, 0.2 or 7 as a number.
        _ if duration(example).is_ok() || share(example).is_ok() => {
            json!({ "type": ["string", "number"], "examples": [example] })
        }
        _ => json!({ "type": ["string", "number", "boolean"], "examples": [example] }),
    }
}

fn step() -> Value {
    let words = alternatives(VERBS.iter().map(|verb| verb.word));
    let examples = VERBS.iter().flat_map(|verb| verb.examples).map(|example| format!("5s  {example}"));
    let forms = VERBS.iter().map(|verb| format!("{}: {}", verb.forms.join(" | "), verb.meaning));
    let options = OPTIONS.iter().map(|(option, meaning)| format!("{option}: {meaning}"));
    json!({
        "type": "string",
        "pattern": format!(r"^\s*[0-9][0-9A-Za-z.]*\s+({words})(\s|$)"),
        "description": lines("A time, a verb and its operands.", forms.chain(options)),
        "examples": examples.collect::<Vec<_>>(),
    })
}

fn repeat() -> Value {
    json!({
        "type": "object",
        "description": "Repeats a block of steps. Times are those of the first repetition; {n} is its number, from 0.",
        "patternProperties": {
            r"^repeat [0-9]+ every \S+$": { "type": "array", "items": { "$ref": "#/definitions/step" } }
        },
        "additionalProperties": false,
        "minProperties": 1,
    })
}

fn check() -> Value {
    let words = alternatives(CHECKS.iter().map(|check| check.word));
    let forms = CHECKS.iter().map(|check| format!("{}: {}", check.form, check.meaning));
    let examples: Vec<&str> = CHECKS.iter().map(|check| check.example).collect();
    json!({
        "type": "string",
        "pattern": format!(r"^\s*({words})(\s|$)"),
        "description": lines("A condition that must hold after the timeline.", forms),
        "examples": examples,
    })
}

fn alternatives<'a>(words: impl Iterator<Item = &'a str>) -> String {
    let mut words: Vec<&str> = words.collect();
    words.dedup();
    words.join("|")
}

fn lines(first: &str, rest: impl Iterator<Item = String>) -> String {
    std::iter::once(first.to_owned()).chain(rest).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
#[path = "schema_tests.rs"]
mod tests;
