//! The elements of a reply in one buffer. As a tree of replies, a million small elements would take five times their size.

use bytes::{Bytes, BytesMut};

use super::encoding::{bulk, header, line};

/// The size that each word of a reply adds to its bytes, about.
pub(super) const WORD_BYTES: usize = 16;

/// The part of each element that a reply shows, and the type of that reply.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ListShape {
    /// An array of the names.
    Names,
    /// An array of the values.
    Values,
    /// A set of the names.
    Members,
    /// A map from names to values.
    Fields,
    /// An array of names and scores in turn.
    Scores,
    /// An array of pairs of a name and a score.
    ScorePairs,
}

/// A list of elements, each with a name and a value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PackedList {
    pub(super) shape: ListShape,
    bytes: Vec<u8>,
    /// The start of each name, the start of its value, and the end of that.
    places: Vec<[u32; 3]>,
}

impl PackedList {
    pub(super) fn new(shape: ListShape) -> PackedList {
        PackedList { shape, bytes: Vec::new(), places: Vec::new() }
    }

    /// Adds an element. The caller keeps the list within the limit of a reply.
    pub(super) fn push(&mut self, name: &[u8], value: &[u8]) {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(name);
        self.bytes.extend_from_slice(value);
        let place = [start, start + name.len(), self.bytes.len()];
        self.places.push(place.map(|offset| u32::try_from(offset).expect("a reply has a limit")));
    }

    pub(super) fn reverse(&mut self) {
        self.places.reverse();
    }

    pub(super) fn sort_by_name(&mut self) {
        self.places.sort_unstable_by_key(|&[name, value, _]| &self.bytes[name as usize..value as usize]);
    }

    /// Keeps the order of elements with equal keys.
    pub(super) fn sort_by<K: Ord>(&mut self, key_of_name: impl Fn(&[u8]) -> K) {
        self.places
            .sort_by_cached_key(|&[name, value, _]| key_of_name(&self.bytes[name as usize..value as usize]));
    }

    /// The size of the same reply as a tree, without its own header.
    pub(super) fn size(&self) -> usize {
        let words = match self.shape {
            ListShape::Names | ListShape::Values | ListShape::Members => 1,
            ListShape::Fields | ListShape::Scores => 2,
            ListShape::ScorePairs => 3,
        };
        self.bytes.len() + self.places.len() * words * WORD_BYTES
    }

    /// The names and values. They share the buffer.
    pub(super) fn into_elements(self) -> impl Iterator<Item = [Bytes; 2]> {
        let bytes = Bytes::from(self.bytes);
        self.places.into_iter().map(move |place| {
            let [name, value, end] = place.map(|offset| offset as usize);
            [bytes.slice(name..value), bytes.slice(value..end)]
        })
    }

    pub(super) fn encode(&self, is_resp3: bool, out: &mut BytesMut) {
        let len = self.places.len();
        match self.shape {
            ListShape::Members if is_resp3 => header(out, b'~', len),
            ListShape::Fields if is_resp3 => header(out, b'%', len),
            ListShape::Fields | ListShape::Scores => header(out, b'*', 2 * len),
            _ => header(out, b'*', len),
        }
        for place in &self.places {
            let [start, middle, end] = place.map(|offset| offset as usize);
            let (name, value) = (&self.bytes[start..middle], &self.bytes[middle..end]);
            if self.shape == ListShape::ScorePairs {
                header(out, b'*', 2);
            }
            if self.shape != ListShape::Values {
                bulk(out, name);
            }
            match self.shape {
                ListShape::Names | ListShape::Members => {}
                ListShape::Scores | ListShape::ScorePairs if is_resp3 => line(out, b',', value),
                _ => bulk(out, value),
            }
        }
    }
}
