//! Records from JSON objects: plain ones, those that `reknit` prints, and the entries of dumps of Consul and etcd.

use std::collections::BTreeMap;
use std::fmt;

use serde::Deserialize;
use serde::de::{Deserializer, Error as _, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::consul_doubt::ConsulDoubt;
use super::record::{
    FilePlace, FileRemarks, ImportAction, ImportError, ImportExpiry, ImportRecord, foreign_key, from_base64,
    key_of, quoted,
};
use crate::api::collection_json::parse_kind;
use crate::api::{BEGINS_EXPORT, ENDS_EXPORT, ExportEnds};
use crate::cli::arguments::ImportFormat;
use crate::cli::items::is_json;
use crate::cli::json_text::compact;
use crate::cli::keys::from_text;
use crate::cli::value::{guessed_type, too_large};
use crate::model::{Key, Version};

/// The fields of a plain object that an import reads, or that describe an old version and so are of no use.
const PLAIN_FIELDS: [&str; 12] = [
    "key",
    "value",
    "value_base64",
    "text",
    "base64",
    "content_type",
    "ttl",
    "expires_at",
    "uuid",
    "timestamp",
    "type",
    "op",
];
/// The fields that Consul writes, in `consul kv export` and in its API.
const CONSUL_FIELDS: [&str; 9] =
    ["key", "flags", "value", "namespace", "partition", "lockindex", "createindex", "modifyindex", "session"];
/// Maximum number of fields of an object.
const FIELDS_MAX: usize = 4096;

/// The fields of an object, with their values unparsed.
struct ObjectFields<'a>(BTreeMap<String, &'a RawValue>);

/// The record in the text of an object. `None` for a dump of etcd without keys.
pub(super) fn record(
    place: FilePlace,
    object: &str,
    format: ImportFormat,
    remarks: &mut FileRemarks,
    doubt: &mut ConsulDoubt,
) -> Result<Option<ImportRecord>, ImportError> {
    let mut fields: ObjectFields<'_> = serde_json::from_str(object).map_err(|error| {
        let place = FilePlace { line: place.line + error.line().saturating_sub(1), ..place };
        ImportError::Record(place, format!("invalid JSON: {}", cause(&error)))
    })?;
    let invalid = |reason| ImportError::Record(place, reason);
    if let (Some(change), None) = (fields.get("change"), fields.get("key")) {
        fields = serde_json::from_str(change.get()).map_err(|error| invalid(cause(&error)))?;
    }
    if fields.0.len() == 1 && fields.get("header").is_some_and(|header| header.get().contains("revision")) {
        return Ok(None);
    }
    let is_detected = format == ImportFormat::Auto;
    let format = if is_detected { fields.format() } else { format };
    match format {
        ImportFormat::Consul => doubt.add_consul(),
        ImportFormat::Json if is_detected => doubt.add_plain(place, fields.value_for_consul().as_deref()),
        _ => {}
    }
    let mut remark = |text: String| remarks.add(place, text);
    let read = match format {
        ImportFormat::Consul => fields.consul(&mut remark),
        ImportFormat::Etcd => fields.etcd(&mut remark),
        ImportFormat::Auto | ImportFormat::Json | ImportFormat::Csv => fields.plain(&mut remark),
        ImportFormat::Export => fields.export(object, &mut remarks.export_ends),
    };
    read.map(|(key, action)| Some(ImportRecord { place, key, action })).map_err(invalid)
}

/// The first line of an export without its mark. The node would otherwise miss the last line if an option leaves that out.
fn without_beginning(line: &str) -> Result<String, serde_json::Error> {
    let mut line: serde_json::Value = serde_json::from_str(line)?;
    let versions = line.get_mut("versions").and_then(serde_json::Value::as_array_mut);
    for version in versions.into_iter().flatten().filter_map(serde_json::Value::as_object_mut) {
        version.remove(BEGINS_EXPORT);
    }
    Ok(line.to_string())
}

/// Line ends and indentation belong to the file, and not to a value within it.
fn without_layout(json: &str) -> String {
    if json.contains(['\r', '\n']) { compact(json) } else { json.to_owned() }
}

/// The parser's message without its place, which counts from the start of the object.
fn cause(error: &serde_json::Error) -> String {
    let message = error.to_string();
    message.rsplit_once(" at line ").map_or(message.as_str(), |(cause, _)| cause).to_owned()
}

impl<'a> ObjectFields<'a> {
    fn format(&self) -> ImportFormat {
        let has = |name| self.get(name).is_some();
        let is_consul = |name: &String| CONSUL_FIELDS.iter().any(|known| known.eq_ignore_ascii_case(name));
        if has("versions") && !["value", "value_base64", "type"].into_iter().any(has) {
            ImportFormat::Export
        } else if has("create_revision") && has("mod_revision") {
            ImportFormat::Etcd
        } else if self.flags().is_some() && self.0.keys().all(is_consul) && self.string("value").is_ok() {
            ImportFormat::Consul
        } else {
            ImportFormat::Json
        }
    }

    /// The `value`, unless its type or another field shows that the object is a plain one.
    fn value_for_consul(&self) -> Option<String> {
        let has_plain_field = PLAIN_FIELDS[2..].iter().any(|name| self.get(name).is_some());
        self.string("value").ok().filter(|_| !has_plain_field).map(Option::unwrap_or_default)
    }

    fn remark_unknown(&self, known: &[&str], remark: &mut dyn FnMut(String)) {
        for name in self.0.keys().filter(|name| !known.iter().any(|known| known.eq_ignore_ascii_case(name))) {
            remark(format!("the field {} is left out", quoted(name)));
        }
    }

    fn plain(&self, remark: &mut dyn FnMut(String)) -> Result<(Key, ImportAction), String> {
        let operation = self.scalar("op");
        if !matches!(operation.as_str(), "" | "put") {
            return Err(format!(
                "an import cannot run the operation {}; send it to /batch",
                quoted(&operation)
            ));
        }
        let key = key_of(from_text(self.key()?.into_bytes())?)?;
        let content_type = self.string("content_type")?;
        let Some((value, default_type)) = self.value(content_type.as_deref())? else {
            return self.without_value().map(|action| (key, action));
        };
        self.remark_unknown(&PLAIN_FIELDS, remark);
        let expiry = ImportExpiry::parse(&self.scalar("ttl"), &self.scalar("expires_at"))?;
        Ok((key, ImportAction::put(value, content_type.as_deref().unwrap_or(default_type), expiry)?))
    }

    /// The bytes of a plain object's value, and their media type unless the object names one.
    fn value(&self, content_type: Option<&str>) -> Result<Option<(Vec<u8>, &'static str)>, String> {
        let binary = |name, text: String| Ok(Some((from_base64(name, &text)?, "application/octet-stream")));
        match (self.get("value"), self.string("value_base64")?) {
            (Some(_), Some(_)) => Err("use either `value` or `value_base64`, not both".into()),
            (Some(_), None) | (None, Some(_)) if self.string("base64")?.is_some() => {
                Err("use only one of `value`, `value_base64` and `base64`".into())
            }
            (None, Some(base64)) => binary("value_base64", base64),
            (Some(json), None) => {
                let string = serde_json::from_str::<String>(json.get()).ok();
                // `text` has the exact spelling of `value`, unless somebody has edited `value` since.
                let is_same =
                    |text: &String| string.as_ref() == Some(text) || compact(text) == compact(json.get());
                let exact =
                    self.string("text").ok().flatten().filter(is_same).filter(|_| content_type.is_some());
                let text = exact.or(string.filter(|_| content_type.is_some_and(|given| !is_json(given))));
                Ok(Some((
                    text.unwrap_or_else(|| without_layout(json.get())).into_bytes(),
                    "application/json",
                )))
            }
            (None, None) => match (self.string("text")?, self.string("base64")?) {
                (Some(_), Some(_)) => Err("use either `text` or `base64`, not both".into()),
                (Some(text), None) => Ok(Some((text.into_bytes(), "text/plain; charset=utf-8"))),
                (None, base64) => base64.map_or(Ok(None), |base64| binary("base64", base64)),
            },
        }
    }

    /// A delete of `reknit watch`, or the reason why the value is missing.
    fn without_value(&self) -> Result<ImportAction, String> {
        if self.scalar("type") == "delete" {
            return Ok(ImportAction::Delete);
        }
        Err(if self.get("siblings").or(self.get("versions")).is_some() {
            "the key has concurrent values, which only `reknit export` keeps".into()
        } else if self.scalar("type") == "collection" || parse_kind(&self.scalar("type")).is_ok() {
            "the key holds a collection, which only `reknit export` keeps".into()
        } else if self.get("uuid").is_some() && self.get("error").is_none() {
            "the field `value` is missing; `reknit ls` needs --values".into()
        } else {
            self.missing("value")
        })
    }

    /// Consul's flags become a parameter of the media type, which is where `/v1/kv` keeps them.
    fn consul(&self, remark: &mut dyn FnMut(String)) -> Result<(Key, ImportAction), String> {
        for name in ["namespace", "partition"] {
            let space = self.scalar(name);
            if !matches!(space.as_str(), "" | "default") {
                return Err(format!("the key is in the {name} {}; move that into the key", quoted(&space)));
            }
        }
        if self.get("flags").is_some() && self.flags().is_none() {
            return Err(format!("`flags` must be a whole number, not {}", quoted(&self.scalar("flags"))));
        }
        self.remark_unknown(&CONSUL_FIELDS, remark);
        let value = self.string("value")?.unwrap_or_default();
        let value = from_base64("value", &value).map_err(|reason| {
            format!("{reason}, as Consul writes it beside `flags`; for plain values, use --format json")
        })?;
        let content_type = match self.flags().unwrap_or(0) {
            0 => guessed_type(&value).to_owned(),
            flags => format!("application/octet-stream;flags={flags}"),
        };
        Ok((key_of(self.key()?.into_bytes())?, ImportAction::put(value, &content_type, None)?))
    }

    fn etcd(&self, remark: &mut dyn FnMut(String)) -> Result<(Key, ImportAction), String> {
        let key = foreign_key(from_base64("key", &self.key()?)?)?;
        // etcd leaves out an empty value.
        let value = from_base64("value", &self.string("value")?.unwrap_or_default())?;
        if !matches!(self.scalar("lease").as_str(), "" | "0") {
            remark(
                "the key has a lease, whose time a dump of etcd does not contain; it will not expire".into(),
            );
        }
        let content_type = guessed_type(&value);
        Ok((key, ImportAction::put(value, content_type, None)?))
    }

    /// Checks only what all formats of exports have in common. The node reads the rest.
    fn export(&self, object: &str, ends: &mut ExportEnds) -> Result<(Key, ImportAction), String> {
        let versions = self.get("versions").ok_or_else(|| self.missing("versions"))?;
        let versions: Vec<ObjectFields<'_>> =
            serde_json::from_str(versions.get()).map_err(|error| format!("`versions`: {}", cause(&error)))?;
        let has_mark = |name| versions.iter().any(|version| version.scalar(name) == "true");
        let begins = has_mark(BEGINS_EXPORT);
        ends.count(begins, has_mark(ENDS_EXPORT));
        let key = self.key()?;
        let key = crate::api::exported_key(&key).map_err(|error| format!("{}: {error}", quoted(&key)))?;
        for version in versions {
            let base64 = version.string("base64")?.map(|text| from_base64("base64", &text)).transpose()?;
            let value = base64.or(version.string("text")?.map(String::into_bytes));
            if value.is_some_and(|value| value.len() > Version::VALUE_BYTES_MAX) {
                return Err(too_large());
            }
        }
        if begins {
            return Ok((
                key,
                ImportAction::Versions(without_beginning(object).map_err(|error| cause(&error))?),
            ));
        }
        // JSON has line ends only between its tokens.
        Ok((key, ImportAction::Versions(object.replace(['\r', '\n'], " "))))
    }

    /// The field of this name. Case counts only if some field has exactly this name.
    fn get(&self, name: &str) -> Option<&'a RawValue> {
        let other_case =
            || self.0.iter().find(|(given, _)| given.eq_ignore_ascii_case(name)).map(|(_, value)| value);
        self.0.get(name).or_else(other_case).copied()
    }

    fn key(&self) -> Result<String, String> {
        self.string("key")?.ok_or_else(|| self.missing("key"))
    }

    /// A field that must be a string. `null` counts as absent.
    fn string(&self, name: &str) -> Result<Option<String>, String> {
        let Some(json) = self.get(name) else { return Ok(None) };
        serde_json::from_str(json.get())
            .map_err(|_| format!("`{name}` must be a string, not {}", quoted(json.get())))
    }

    /// Consul's flags, also as a program may have written them again: `"7"`, `7.0`, or `null` for none.
    fn flags(&self) -> Option<u64> {
        if self.get("flags")?.get() == "null" {
            return Some(0);
        }
        self.scalar("flags").trim_end_matches(".0").parse().ok()
    }

    /// A string or a number as text; empty if it is absent.
    fn scalar(&self, name: &str) -> String {
        let unparsed = |_| self.get(name).map(|json| json.get().to_owned());
        self.string(name).unwrap_or_else(unparsed).unwrap_or_default()
    }

    fn missing(&self, name: &str) -> String {
        let names: Vec<&str> = self.0.keys().map(String::as_str).collect();
        format!(
            "the field `{name}` is missing in a JSON object with the fields {}",
            quoted(&names.join(", "))
        )
    }
}

impl<'de> Deserialize<'de> for ObjectFields<'de> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<ObjectFields<'de>, D::Error> {
        from.deserialize_map(ObjectFields(BTreeMap::new()))
    }
}

impl<'de> Visitor<'de> for ObjectFields<'de> {
    type Value = ObjectFields<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<ObjectFields<'de>, A::Error> {
        while let Some((name, value)) = map.next_entry::<String, _>()? {
            if self.0.len() == FIELDS_MAX {
                return Err(A::Error::custom(format!("the object has more than {FIELDS_MAX} fields")));
            }
            if self.0.insert(name.clone(), value).is_some() {
                return Err(A::Error::custom(format!("the field {} is repeated", quoted(&name))));
            }
        }
        Ok(self)
    }
}
