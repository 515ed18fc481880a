//! Reads the values of a configuration file as text, with their lines and columns. [`super::keys`] parses the values.

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::path::Path;

use serde::de::{Deserialize, Deserializer, IgnoredAny, MapAccess, Visitor};
use serde_saphyr::options::DuplicateKeyPolicy;
use serde_saphyr::{Location, MergeKeyPolicy, MessageFormatter, Options, Spanned, UserMessageFormatter};

use super::error::{ConfigError, FILE_BYTES_MAX, ValueSource};
use super::given::{GivenText, GivenValue};
use super::keys::{self, ConfigKey};
use crate::text;

/// Reads a configuration file. All keys must be known and unique.
pub(super) fn read(path: &Path) -> Result<Vec<GivenValue>, ConfigError> {
    parse(path, &contents(path)?)
}

/// Parses the text of a configuration file. Errors call it `path`.
pub(super) fn parse(path: &Path, text: &str) -> Result<Vec<GivenValue>, ConfigError> {
    let source = ConfigText { path, lines: text.lines().collect() };
    let file: YamlFile =
        serde_saphyr::from_str_with_options(text, options()).map_err(|error| source.invalid(&error))?;
    file.0.into_iter().map(|row| source.given(row)).collect()
}

fn contents(path: &Path) -> Result<String, ConfigError> {
    let unreadable = |source| ConfigError::Unreadable { path: path.to_owned(), source };
    let bytes = path.metadata().map_or(0, |file| file.len());
    if bytes > FILE_BYTES_MAX {
        return Err(ConfigError::TooLong { path: path.to_owned(), bytes });
    }
    text::read_file(path, FILE_BYTES_MAX).map_err(unreadable)
}

fn options() -> Options {
    serde_saphyr::options! {
        budget: serde_saphyr::budget! {
            max_documents: 1,
            max_depth: 8,
            max_nodes: 2_000,
            max_aliases: 16,
            max_total_scalar_bytes: 64 << 10,
        },
        duplicate_keys: DuplicateKeyPolicy::Error,
        merge_keys: MergeKeyPolicy::Error,
        strict_booleans: true,
        // Templates of Helm and Ansible quote every value.
        coerce_quoted_scalars: true,
    }
}

/// The entries of a file, in order.
struct YamlFile(Vec<YamlEntry>);

struct YamlEntry {
    name: Spanned<String>,
    /// `None` if the name is unknown.
    value: Option<(&'static ConfigKey, Spanned<Vec<Spanned<String>>>)>,
}

impl<'de> Deserialize<'de> for YamlFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<YamlFile, D::Error> {
        deserializer.deserialize_map(YamlFileVisitor)
    }
}

struct YamlFileVisitor;

impl<'de> Visitor<'de> for YamlFileVisitor {
    type Value = YamlFile;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a mapping of keys to values, such as `port: 8080`")
    }

    /// An empty file, or one with comments only.
    fn visit_unit<E>(self) -> Result<YamlFile, E> {
        Ok(YamlFile(Vec::new()))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<YamlFile, A::Error> {
        let mut rows = Vec::new();
        while let Some(name) = map.next_key::<Spanned<String>>()? {
            let value = match keys::find(&name.value) {
                None => {
                    map.next_value::<IgnoredAny>()?;
                    None
                }
                Some(key) if key.name == keys::POLICIES => Some((key, items::<PolicyMapping, A>(&mut map)?)),
                Some(key) if key.name == keys::PLACEMENT => {
                    Some((key, items::<PlacementMapping, A>(&mut map)?))
                }
                Some(key) if key.name == keys::LABELS => {
                    let labels: Spanned<BTreeMap<String, Spanned<String>>> = map.next_value()?;
                    let text = |(name, label): (String, Spanned<String>)| Spanned {
                        value: format!("{name}={}", label.value),
                        referenced: label.referenced,
                        defined: label.defined,
                    };
                    let value = labels.value.into_iter().map(text).collect();
                    Some((key, Spanned { value, referenced: labels.referenced, defined: labels.defined }))
                }
                Some(key) if key.list => Some((key, map.next_value()?)),
                // Reads the value as text, which keeps its spelling: `node_id: 1.10` is a name and not a number.
                Some(key) => {
                    let text: Spanned<String> = map.next_value()?;
                    let (referenced, defined) = (text.referenced, text.defined);
                    Some((key, Spanned { value: vec![text], referenced, defined }))
                }
            };
            rows.push(YamlEntry { name, value });
        }
        Ok(YamlFile(rows))
    }
}

/// An item of a list: text, or a mapping that stands for it.
struct YamlItem<T>(String, PhantomData<T>);

/// A mapping that can stand for an item of a list.
trait ItemMapping: for<'de> Deserialize<'de> {
    const EXPECTED: &'static str;

    /// The text for which it stands.
    fn text(self) -> String;
}

#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct PolicyMapping {
    prefix: String,
    policy: String,
    strategy: Option<String>,
}

impl ItemMapping for PolicyMapping {
    const EXPECTED: &'static str = "a policy such as {prefix: cart/, policy: siblings} or \"cart/=siblings\"";

    fn text(self) -> String {
        let strategy = self.strategy.map_or(String::new(), |strategy| format!(":{strategy}"));
        format!("{}={}{strategy}", self.prefix, self.policy)
    }
}

#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct PlacementMapping {
    prefix: String,
    partitions: Option<u16>,
    replicas: Option<u8>,
    on: Option<String>,
    #[serde(default)]
    tags: bool,
}

impl ItemMapping for PlacementMapping {
    const EXPECTED: &'static str = "a rule such as {prefix: \"\", partitions: 64, replicas: 3} or \"=64x3\"";

    fn text(self) -> String {
        let replicas = self.replicas.map_or(String::new(), |replicas| format!("x{replicas}"));
        let on = self.on.map_or(String::new(), |label| format!("@{label}"));
        let tags = if self.tags { crate::model::placement_text::TAGS } else { "" };
        format!("{}={}{replicas}{on}{tags}", self.prefix, self.partitions.unwrap_or(1))
    }
}

impl<'de, T: ItemMapping> Deserialize<'de> for YamlItem<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<YamlItem<T>, D::Error> {
        deserializer.deserialize_any(YamlItem(String::new(), PhantomData))
    }
}

impl<'de, T: ItemMapping> Visitor<'de> for YamlItem<T> {
    type Value = YamlItem<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(T::EXPECTED)
    }

    fn visit_str<E>(self, text: &str) -> Result<YamlItem<T>, E> {
        Ok(YamlItem(text.to_owned(), PhantomData))
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<YamlItem<T>, A::Error> {
        let parts = serde::de::value::MapAccessDeserializer::new(map);
        Ok(YamlItem(T::deserialize(parts)?.text(), PhantomData))
    }
}

/// Reads a list whose items can be mappings.
fn items<'de, T: ItemMapping, A: MapAccess<'de>>(
    map: &mut A,
) -> Result<Spanned<Vec<Spanned<String>>>, A::Error> {
    let list: Spanned<Vec<Spanned<YamlItem<T>>>> = map.next_value()?;
    let text = |item: Spanned<YamlItem<T>>| Spanned {
        value: item.value.0,
        referenced: item.referenced,
        defined: item.defined,
    };
    let value = list.value.into_iter().map(text).collect();
    Ok(Spanned { value, referenced: list.referenced, defined: list.defined })
}

/// The parser's error message, without the names of Rust types.
fn message(error: &serde_saphyr::Error) -> String {
    use serde_saphyr::Error;
    match error {
        Error::DuplicateMappingKey { key: Some(key), .. } => format!("the key `{key}` is repeated"),
        Error::NullIntoString { .. } => "the value is missing; leave the key out to use its default".into(),
        Error::Unexpected { expected: "string scalar", .. } => "expected a single value".into(),
        Error::Unexpected { expected: "sequence start", .. } => {
            r#"expected a list, such as ["127.0.0.1:8081"]"#.into()
        }
        Error::Unexpected { expected: "mapping start", .. } => {
            "expected a mapping of keys to values, such as `port: 8080`".into()
        }
        other => UserMessageFormatter.format_message(other).into_owned(),
    }
}

/// The text of a file, for error messages.
struct ConfigText<'a> {
    path: &'a Path,
    lines: Vec<&'a str>,
}

impl ConfigText<'_> {
    fn invalid(&self, error: &serde_saphyr::Error) -> ConfigError {
        let error = error.without_snippet();
        let at = error.location().unwrap_or(Location::UNKNOWN);
        ConfigError::Yaml { place: self.place(at), reason: message(error), snippet: self.snippet(at) }
    }

    fn given(&self, row: YamlEntry) -> Result<GivenValue, ConfigError> {
        let Some((key, value)) = row.value else {
            return Err(ConfigError::UnknownKey {
                place: self.place(row.name.referenced),
                hint: keys::hint(&row.name.value),
                snippet: self.snippet(row.name.referenced),
                name: row.name.value,
            });
        };
        let text = |text: Spanned<String>| GivenText {
            place: self.place(text.referenced),
            snippet: self.snippet(text.referenced),
            text: text.value,
        };
        let place = self.place(value.referenced);
        Ok(GivenValue { key: key.name, place, texts: value.value.into_iter().map(text).collect() })
    }

    fn place(&self, at: Location) -> ValueSource {
        let number = |number: u64| usize::try_from(number).unwrap_or(usize::MAX);
        ValueSource::File { path: self.path.to_owned(), line: number(at.line()), column: number(at.column()) }
    }

    /// The line with a mark below the place. Empty if the place is unknown.
    fn snippet(&self, at: Location) -> String {
        let number = usize::try_from(at.line()).unwrap_or(usize::MAX);
        let Some(line) = number.checked_sub(1).and_then(|index| self.lines.get(index)) else {
            return String::new();
        };
        let column = usize::try_from(at.column()).unwrap_or(1).max(1);
        let margin = " ".repeat(number.to_string().len());
        // Tabs are kept, so that the mark is below its character in a terminal.
        let indent: String =
            line.chars().take(column - 1).map(|c| if c == '\t' { '\t' } else { ' ' }).collect();
        format!(
            "\n{margin} |\n{number} | {line}\n{margin} | {indent}^{}",
            text::note_invisible(&self.lines, number)
        )
    }
}
