//! JSON objects as Consul reads them: the case of a field's name does not matter, and `null` stands for a missing field.

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;

use serde::de::{Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// The fields that are not `null`, by their names in lower case. A name that stands twice is an error.
pub(super) struct ConsulObject<T>(pub BTreeMap<String, T>);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for ConsulObject<T> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(FieldVisitor(PhantomData))
    }
}

struct FieldVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for FieldVisitor<T> {
    type Value = ConsulObject<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<ConsulObject<T>, A::Error> {
        let mut fields = BTreeMap::new();
        while let Some((name, value)) = map.next_entry::<String, Option<T>>()? {
            if let Some(value) = value
                && fields.insert(name.to_ascii_lowercase(), value).is_some()
            {
                return Err(A::Error::custom(format!("the field {name:?} is repeated")));
            }
        }
        Ok(ConsulObject(fields))
    }
}
