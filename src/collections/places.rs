//! Serializes pairs of places as bytes. In postcard, these equal sequences of numbers, but are copied at once.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_bytes::{ByteBuf, Bytes};

use super::entries::{EntryPlace, PlaceSpan};

pub(super) mod ends {
    use super::*;

    pub fn serialize<S: Serializer>(ends: &[EntryPlace; 2], to: S) -> Result<S::Ok, S::Error> {
        ends.each_ref().map(|end| Bytes::new(end)).serialize(to)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<[EntryPlace; 2], D::Error> {
        Ok(<[ByteBuf; 2]>::deserialize(from)?.map(ByteBuf::into_vec))
    }
}

pub(super) mod span {
    use super::*;

    pub fn serialize<S: Serializer>(span: &PlaceSpan, to: S) -> Result<S::Ok, S::Error> {
        [Bytes::new(&span.start), Bytes::new(&span.end)].serialize(to)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<PlaceSpan, D::Error> {
        ends::deserialize(from).map(|[start, end]| start..end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(PartialEq, Debug, Serialize, Deserialize)]
    struct Places(#[serde(with = "ends")] [EntryPlace; 2], #[serde(with = "span")] PlaceSpan);

    #[test]
    fn places_are_stored_like_sequences_of_numbers() {
        let places = Places([vec![], vec![0, 200]], vec![255; 300]..vec![7]);
        let stored = postcard::to_vec(&(&places.0, &places.1)).unwrap();
        assert_eq!(postcard::to_vec(&places).unwrap(), stored);
        assert_eq!(postcard::from_bytes::<Places>(&stored).unwrap(), places);
    }
}
