//! A key of a Redis, wherever it comes from.

use bytes::Bytes;

use crate::cli::import::record::ImportError;
use crate::model::collection::CollectionKind;
use crate::store::CollectionElement;

/// The reason to leave out a string that exceeds the limit of a value.
pub(super) const LARGE_VALUE: &str = "large_value";
pub(super) const LONG_KEY: &str = "long_key";
/// The reasons to leave out a part of a collection. A field without its deadline would live for ever.
pub(super) const LARGE_ELEMENT: &str = "large_element";
pub(super) const EXPIRING_FIELD: &str = "expiring_field";
pub(super) const CONSUMER_GROUPS: &str = "consumer_groups";

pub(super) enum RedisItem {
    /// A string. Its deadline is in milliseconds since 1970.
    Text {
        database: u32,
        name: Bytes,
        value: Vec<u8>,
        deadline: Option<u64>,
    },
    /// A key of another type, with the name of this type or another reason.
    LeftOut(String),
    /// The reason why the source has keys that cannot even be counted.
    Gap(String),
    /// Begins a collection. Items of the three following kinds belong to it.
    Collection {
        database: u32,
        name: Bytes,
        kind: CollectionKind,
        deadline: Option<u64>,
    },
    Element(CollectionElement),
    PartLeftOut(&'static str),
    /// With the last id of a stream.
    End(Option<(u64, u64)>),
}

pub(super) type RedisItems<'a> = Box<dyn Iterator<Item = Result<RedisItem, ImportError>> + 'a>;

/// The elements in some words; `None` if these are invalid. A value or a score follows its name.
pub(super) fn elements(kind: CollectionKind, words: &[Bytes]) -> Option<Vec<RedisItem>> {
    let element = |words: &[Bytes]| match (kind, words) {
        (CollectionKind::Hash, [name, value]) => Some(CollectionElement::Field(name.clone(), value.clone())),
        (CollectionKind::SortedSet, [name, score]) => CollectionElement::scored(name.clone(), score),
        (CollectionKind::Set, [name]) => Some(CollectionElement::Member(name.clone())),
        (CollectionKind::List, [value]) => Some(CollectionElement::Item(value.clone())),
        _ => None,
    };
    let width = if matches!(kind, CollectionKind::Hash | CollectionKind::SortedSet) { 2 } else { 1 };
    words.chunks(width).map(|words| element(words).map(RedisItem::Element)).collect()
}
