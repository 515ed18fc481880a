//! The help and the JSON schema of scenarios. Both follow from the tables of verbs.

use serde_json::{Value, json};

use crate::action::FAULT_VERBS;
use crate::options::USAGE;
use crate::scenario::{KEYS, STEPS_MAX};
use crate::system::System;
use crate::verb::Verb;

pub(crate) fn help<S: System>() -> String {
    let keys: String = KEYS.iter().map(|(key, meaning)| format!("  {key:<10} {meaning}\n")).collect();
    format!(
        "{USAGE}\nKeys of a scenario:\n{keys}\nRequests. Append `expect REPLY` to compare the reply, as `Debug` prints it:\n{}\nFaults:\n{}",
        listed(S::VERBS),
        listed(FAULT_VERBS).trim_end()
    )
}

fn listed<R>(verbs: &[Verb<R>]) -> String {
    verbs.iter().map(|verb| format!("  {}\n      {}\n", verb.syntax, verb.meaning)).collect()
}

pub(crate) fn schema<S: System>() -> String {
    let steps: Vec<Value> = S::VERBS.iter().map(step).chain(FAULT_VERBS.iter().map(step)).collect();
    let mut keys = json!({
        "about": { "type": "string" },
        "seed": { "type": "integer", "minimum": 0 },
        "nodes": { "type": "string" },
        "drift": { "type": ["string", "number"] },
        "timeline": { "type": ["array", "null"], "maxItems": STEPS_MAX, "items": { "anyOf": steps } },
    });
    for (key, meaning) in KEYS {
        keys[key]["description"] = meaning.into();
    }
    let schema = json!({
        "$schema": "http://json-schema.org/draft-07/schema#",
        "type": "object",
        "required": ["nodes"],
        "additionalProperties": false,
        "properties": keys,
    });
    format!("{schema:#}")
}

fn step<R>(verb: &Verb<R>) -> Value {
    let pattern = format!("^[0-9]\\S* +{}( |$)", verb.name());
    json!({ "type": "string", "pattern": pattern, "title": verb.syntax, "description": verb.meaning })
}
