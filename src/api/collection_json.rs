//! Collections in JSON, for the node and for its client.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};

use crate::model::collection::CollectionKind;
use crate::model::{Key, Lifetime, WallTime};
use crate::store::{ChangeOutcome, CollectionChange, CollectionElement, ExistingKey, KeyHead};

const STRING: &str = "string";

/// The type, the size and the deadline of a key.
#[derive(JsonSchema, Serialize, Deserialize)]
pub(crate) struct DescribedKey {
    pub key: String,
    /// `hash`, `set`, `zset`, `list`, `stream` or `string`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The number of elements, or the bytes of a string.
    pub count: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<u64>,
}

/// Some elements of a collection.
#[derive(JsonSchema, Serialize, Deserialize)]
pub(crate) struct CollectionPage {
    #[serde(flatten)]
    pub head: DescribedKey,
    pub elements: Vec<JsonElement>,
    /// The `cursor` of the next page; `null` on the last one.
    pub next: Option<String>,
}

/// An atomic change of a collection: first `replace`, then `put`, `add` and `remove`.
#[derive(JsonSchema, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = r#"a change such as {"type":"set","put":[{"name":"a"}]}"#)]
pub(crate) struct RequestedChange {
    /// `hash`, `set`, `zset`, `list` or `stream`.
    #[serde(rename = "type")]
    kind: String,
    /// Deletes the key first, whatever its type.
    #[serde(default)]
    replace: bool,
    /// Elements to write. Those of lists and streams are always new.
    #[serde(default)]
    put: Vec<JsonElement>,
    /// Increments of the fields of a hash.
    #[serde(default)]
    add: Vec<FieldIncrement>,
    /// Names of fields or members.
    #[serde(default)]
    remove: Vec<JsonBytes>,
    /// Redis clients give the later entries of a stream greater ids than this.
    last_id: Option<String>,
}

#[derive(JsonSchema, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = r#"an increment such as {"name":"a","by":1}"#)]
struct FieldIncrement {
    name: JsonBytes,
    by: i64,
}

/// The effect of a change.
#[derive(JsonSchema, Serialize, Deserialize)]
pub(crate) struct ChangedElements {
    /// The number of elements in `put` that were new.
    pub added: u64,
    /// The number of elements in `remove` that existed.
    pub removed: u64,
    /// The result of each increment.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sums: Vec<i64>,
}

#[derive(Clone, JsonSchema, Serialize, Deserialize)]
#[serde(try_from = "ElementFields", into = "ElementFields")]
#[schemars(inline)]
pub(crate) struct JsonElement(pub CollectionElement);

/// Hash: `name` and `value`. Set: `name`. Sorted set: `name` and `score`. List: `value`. Stream: `id` and `fields`.
#[derive(Default, JsonSchema, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = r#"an element such as {"name":"a"} or {"name":"a","value":"b"}"#)]
struct ElementFields {
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<JsonBytes>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<JsonBytes>,
    /// A number, `"inf"` or `"-inf"`.
    // The parser of JSON would round some numbers wrongly.
    #[serde(skip_serializing_if = "Option::is_none")]
    score: Option<Box<RawValue>>,
    /// Such as `1700000000000-0`.
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<String>,
    /// Pairs of a name and a value.
    #[serde(skip_serializing_if = "Option::is_none")]
    fields: Option<Vec<[JsonBytes; 2]>>,
}

/// Any bytes: a string if they are UTF-8.
#[derive(JsonSchema, Serialize, Deserialize)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = r#"a name or a value must be a string, or {"base64":"…"}"#
)]
enum JsonBytes {
    Text(String),
    Binary { base64: String },
}

impl DescribedKey {
    pub fn of(key: &Key, KeyHead { kind, len, deadline }: KeyHead) -> DescribedKey {
        let kind = kind.map_or(STRING, CollectionKind::name).to_owned();
        DescribedKey { key: key.to_string(), kind, count: len, expires_at: deadline.map(|at| at.0) }
    }

    pub fn head(&self) -> Result<KeyHead, String> {
        let kind = (self.kind != STRING).then(|| parse_kind(&self.kind)).transpose()?;
        Ok(KeyHead { kind, len: self.count, deadline: self.expires_at.map(WallTime) })
    }
}

impl RequestedChange {
    /// The JSON of a change, without its lifetime.
    pub fn text(change: CollectionChange) -> String {
        let increment = |(name, by)| FieldIncrement { name: JsonBytes::of(name), by };
        let requested = RequestedChange {
            kind: change.kind.name().into(),
            replace: change.existing == ExistingKey::Replace,
            put: change.put.into_iter().map(JsonElement).collect(),
            add: change.add.into_iter().map(increment).collect(),
            remove: change.remove.into_iter().map(JsonBytes::of).collect(),
            last_id: change.last_id.map(entry_id_text),
        };
        serde_json::to_string(&requested).expect("our structs serialize")
    }

    pub fn parse(text: &str, lifetime: Lifetime) -> Result<CollectionChange, String> {
        let change: RequestedChange = serde_json::from_str(text).map_err(|error| error.to_string())?;
        let increment = |FieldIncrement { name, by }| name.bytes().map(|name| (name, by));
        Ok(CollectionChange {
            kind: parse_kind(&change.kind)?,
            existing: if change.replace { ExistingKey::Replace } else { ExistingKey::Change },
            put: change.put.into_iter().map(|element| element.0).collect(),
            add: change.add.into_iter().map(increment).collect::<Result<_, _>>()?,
            remove: change.remove.into_iter().map(JsonBytes::bytes).collect::<Result<_, _>>()?,
            last_id: change.last_id.as_deref().map(parse_entry_id).transpose()?,
            lifetime,
        })
    }
}

impl From<ChangeOutcome> for ChangedElements {
    fn from(ChangeOutcome { added, removed, sums }: ChangeOutcome) -> ChangedElements {
        ChangedElements { added, removed, sums }
    }
}

impl From<JsonElement> for ElementFields {
    fn from(JsonElement(element): JsonElement) -> ElementFields {
        let (none, json) = (ElementFields::default(), |bytes| Some(JsonBytes::of(bytes)));
        match element {
            CollectionElement::Field(name, value) => Self { name: json(name), value: json(value), ..none },
            CollectionElement::Member(name) => Self { name: json(name), ..none },
            CollectionElement::Scored(name, score) => {
                let score =
                    if score.is_finite() { to_raw_value(&score) } else { to_raw_value(&score.to_string()) };
                Self { name: json(name), score: score.ok(), ..none }
            }
            CollectionElement::Item(value) => Self { value: json(value), ..none },
            CollectionElement::Entry(id, fields) => {
                let fields = fields.into_iter().map(|(name, value)| [name, value].map(JsonBytes::of));
                Self { id: Some(entry_id_text(id)), fields: Some(fields.collect()), ..none }
            }
        }
    }
}

impl TryFrom<ElementFields> for JsonElement {
    type Error = String;

    fn try_from(ElementFields { name, value, score, id, fields }: ElementFields) -> Result<Self, String> {
        Ok(JsonElement(match (name, value, score, id, fields) {
            (Some(name), Some(value), None, None, None) => {
                CollectionElement::Field(name.bytes()?, value.bytes()?)
            }
            (Some(name), None, None, None, None) => CollectionElement::Member(name.bytes()?),
            (Some(name), None, Some(score), None, None) => {
                let score = score.get().trim_matches('"').as_bytes();
                CollectionElement::scored(name.bytes()?, score).ok_or("`score` must be a number")?
            }
            (None, Some(value), None, None, None) => CollectionElement::Item(value.bytes()?),
            (None, None, None, Some(id), Some(fields)) if !fields.is_empty() => {
                let words = fields.into_iter().flatten().map(JsonBytes::bytes).collect::<Result<_, _>>()?;
                CollectionElement::entry(parse_entry_id(&id)?, words)
            }
            _ => Err("an element needs `name`, `value`, both, `name` and `score`, or `id` and `fields`")?,
        }))
    }
}

impl JsonBytes {
    fn of(bytes: Bytes) -> JsonBytes {
        match str::from_utf8(&bytes) {
            Ok(text) => JsonBytes::Text(text.to_owned()),
            Err(_) => JsonBytes::Binary { base64: STANDARD.encode(bytes) },
        }
    }

    fn bytes(self) -> Result<Bytes, String> {
        Ok(match self {
            JsonBytes::Text(text) => text.into(),
            JsonBytes::Binary { base64 } => {
                STANDARD.decode(base64).or(Err("`base64` is not valid base64"))?.into()
            }
        })
    }
}

pub(crate) fn parse_kind(name: &str) -> Result<CollectionKind, String> {
    let kind = CollectionKind::ALL.into_iter().find(|kind| kind.name() == name);
    kind.ok_or_else(|| "`type` must be hash, set, zset, list or stream".into())
}

pub(crate) fn entry_id_text((millis, sequence): (u64, u64)) -> String {
    format!("{millis}-{sequence}")
}

pub(crate) fn parse_entry_id(text: &str) -> Result<(u64, u64), String> {
    let id =
        text.split_once('-').and_then(|(millis, sequence)| millis.parse().ok().zip(sequence.parse().ok()));
    id.ok_or_else(|| "an id must have two numbers, such as 1700000000000-0".into())
}
