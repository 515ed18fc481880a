//! Keys and values in the JSON form of the API, and in a readable form for output.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::{RawValue, to_raw_value};

use super::json_text::compact;
use super::keys::api_to_text;
use crate::client::FetchedValue;
use crate::model::Key;

/// Maximum number of characters of a value in a table.
const SHORT_CHARS_MAX: usize = 60;

/// A key with its value, one of several concurrent values, or a change.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Item {
    /// The kind of a change, such as `put`, or the type of a collection.
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The value as unparsed JSON, because parsing could change large numbers.
    #[serde(deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub value: Option<Box<RawValue>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value_base64: Option<String>,
    /// The exact text of a JSON value, if `value` does not show it. `reknit import` stores this text.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// The white space before and after a JSON value.
    #[serde(skip_serializing)]
    pub padding: [String; 2],
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content_type: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uuid: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timestamp: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<u64>,
    /// Number of elements.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<u64>,
    /// Number of concurrent values.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub siblings: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub deleted: bool,
    /// The concurrent values of a key in conflict.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<Item>,
}

/// Reads `null` as a value, not as a missing field.
fn present<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Box<RawValue>>, D::Error> {
    Box::<RawValue>::deserialize(from).map(Some)
}

/// Whether a node takes values of this media type for JSON.
pub fn is_json(content_type: &str) -> bool {
    let essence = content_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    essence == "application/json" || essence.ends_with("+json")
}

impl Item {
    /// The value of a key.
    pub fn of(key: &Key, found: &FetchedValue) -> Item {
        let is_json = found.content_type.starts_with("application/json");
        let json = serde_json::from_slice::<&RawValue>(&found.bytes).ok().filter(|_| is_json);
        let item = Item {
            key: Some(key.to_string()),
            value: json.map(ToOwned::to_owned),
            text: json.and_then(|_| String::from_utf8(found.bytes.clone()).ok()),
            value_base64: json.is_none().then(|| STANDARD.encode(&found.bytes)),
            content_type: Some(found.content_type.clone()),
            uuid: Some(found.uuid.clone()),
            timestamp: Some(found.timestamp),
            ..Item::default()
        };
        item.readable()
    }

    /// Converts the item for display: decodes the percent-encoded key, and base64 values that are text.
    pub fn readable(mut self) -> Item {
        self.key = self.key.map(|key| api_to_text(&key));
        let exact = self.text.take().or_else(|| String::from_utf8(self.bytes()).ok());
        if let (Some(_), Some(text)) = (&self.value_base64, &exact) {
            self.value = Some(to_raw_value(text).expect("a string serializes"));
            self.value_base64 = None;
        } else if let Some(json) = self.value.as_ref().filter(|json| json.get().contains(['\r', '\n'])) {
            self.value = Some(RawValue::from_string(compact(json.get())).expect("it is the same JSON"));
        }
        if let Some(json) = self.value.as_ref().filter(|_| self.content_type.as_deref().is_some_and(is_json))
        {
            self.text = exact.filter(|text| text != json.get());
        }
        self.versions = self.versions.into_iter().map(Item::readable).collect();
        self
    }

    /// The bytes of the value, as the API returned it.
    pub fn bytes(&self) -> Vec<u8> {
        match (&self.value, &self.value_base64) {
            (_, Some(base64)) => STANDARD.decode(base64).unwrap_or_default(),
            (Some(json), None) => [&self.padding[0], json.get(), &self.padding[1]].concat().into_bytes(),
            (None, None) => Vec::new(),
        }
    }

    /// The value on one line, as the API returned it. Long values are cut.
    pub fn short(&self) -> String {
        if let (Some(kind), Some(count)) = (&self.kind, self.count) {
            return format!("({kind} of {count})");
        }
        if let Some(count) = self.siblings {
            return format!("({count} concurrent values)");
        }
        if !self.versions.is_empty() {
            let values: Vec<_> = self.versions.iter().map(Item::short).collect();
            return values.join(" | ");
        }
        if let Some(error) = &self.error {
            return format!("({error})");
        }
        let bytes = self.bytes();
        let Ok(text) = std::str::from_utf8(&bytes) else { return format!("({} bytes)", bytes.len()) };
        let line: String = text.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
        match line.char_indices().nth(SHORT_CHARS_MAX) {
            Some((end, _)) => format!("{}…", &line[..end]),
            None => line,
        }
    }
}

#[cfg(test)]
#[path = "items_tests.rs"]
mod tests;
