//! The help and the JSON schema of scenarios. Both follow from the tables of verbs.

use serde_json::{Value, json};

use crate::action::marked;
use crate::options::USAGE;
use crate::parts::verbs::FAULT_VERBS;
use crate::scenario::{KEYS, STEPS_MAX};
use crate::system::System;

const NOTES: &str = "\
A step that does not fit the state of its node has no effect. `restart` also cancels a crash that still waits. `wipe` also cuts the power.
A KIND or POINT is the name with which `Debug` begins for a message. A POINT can also be `reply`, or the name of an event.
After its boundary, a crash takes a position: `after-sync 2nd` is the second sync from now, and `mid-send 2nd` the first
output that is not sent. With `at-start` at the end, the node starts anew, and the syncs of `Actor::open` count.";

/// The name, the syntax and the meaning of a verb.
type Described = (String, String, &'static str);

pub(crate) fn help<S: System>() -> String {
    let keys: String = KEYS.iter().map(|(key, meaning)| format!("  {key:<10} {meaning}\n")).collect();
    format!(
        "{USAGE}\nKeys of a scenario:\n{keys}\nRequests. Append `is REPLY` to compare the reply, as `Debug` prints it:\n{}\nFaults:\n{}\n{NOTES}",
        listed(requests::<S>()),
        listed(faults::<S>())
    )
}

fn requests<S: System>() -> impl Iterator<Item = Described> {
    S::VERBS.iter().map(|verb| (verb.name().to_owned(), verb.syntax.to_owned(), verb.meaning))
}

fn faults<S: System>() -> impl Iterator<Item = Described> {
    FAULT_VERBS
        .iter()
        .map(|verb| (marked(verb.word, S::VERBS), marked(&verb.forms.join(", "), S::VERBS), verb.meaning))
}

fn listed(verbs: impl Iterator<Item = Described>) -> String {
    verbs.map(|(_, syntax, meaning)| format!("  {syntax}\n      {meaning}\n")).collect()
}

pub(crate) fn schema<S: System>() -> String {
    let step = |(name, syntax, meaning): Described| {
        let pattern = format!("^[0-9]\\S* +{name}( |$)");
        json!({ "type": "string", "pattern": pattern, "title": syntax, "description": meaning })
    };
    let mut steps: Vec<Value> = requests::<S>().chain(faults::<S>()).map(step).collect();
    steps.push(json!({ "type": "object", "propertyNames": { "pattern": "^repeat " } }));
    let mut keys = json!({
        "about": { "type": "string" },
        "seed": { "type": "integer", "minimum": 0 },
        "nodes": { "type": ["string", "array"] },
        "later": { "type": ["string", "array"] },
        "cluster": { "type": "object" },
        "network": { "type": "object" },
        "node_seed": { "type": "integer", "minimum": 0 },
        "draws": { "enum": ["separate", "shared"] },
        "drawn": { "type": "integer", "minimum": 0 },
        "density": { "enum": ["calm", "rough", "storm", "aimed"] },
        "drift": { "type": ["string", "number", "object"] },
        "timeline": { "type": ["array", "null"], "maxItems": STEPS_MAX, "items": { "anyOf": steps } },
    });
    for (key, meaning) in KEYS {
        keys[key]["description"] = meaning.into();
    }
    let schema = json!({
        "$schema": "http://json-schema.org/draft-07/schema#",
        "type": "object",
        "anyOf": [{ "required": ["nodes"] }, { "required": ["cluster"] }],
        "additionalProperties": false,
        "properties": keys,
    });
    format!("{schema:#}")
}
