//! Reads a collection in a dump of Redis, one *unit* at a time: an element, or a string with several packed ones.
//!
//! The codes of the encodings are those of `rdb.h` in Redis 8.8 and Valkey 9.1. From 22 on, the two differ.

use bytes::Bytes;

use super::dump_fields::{DumpFields, invalid};
use super::item::{CONSUMER_GROUPS, EXPIRING_FIELD, LARGE_ELEMENT, RedisItem, elements};
use super::packed::{intset, listpack, stream_entries, ziplist, zipmap};
use crate::cli::import::record::ImportError;
use crate::model::Version;
use crate::model::collection::CollectionKind::{self, Hash, List, Set, SortedSet, Stream};

/// Maximum size of a packed string. Those of Redis have about 8 KiB, unless one element is larger.
const PACKED_BYTES_MAX: usize = 64 << 20;

type Unpack = fn(Bytes) -> Option<Vec<Bytes>>;

#[derive(Clone, Copy)]
enum DumpUnit {
    /// One element: `s` is a string, `f` and `d` a score as text and in binary, `n` and `8` the deadline of a field.
    Plain(&'static [u8]),
    /// The whole collection.
    Whole(Unpack),
    /// The whole hash, with a deadline after each value.
    WholeWithDeadlines,
    Ziplist,
    /// A listpack, or one large item.
    ListNode,
    /// With the fields of a consumer group, in the notation of [`DumpFields::skip`].
    StreamNode(&'static str),
}

pub(super) struct DumpCollection {
    pub kind: CollectionKind,
    code: u8,
    unit: DumpUnit,
    /// The number of units that are left, once it is read.
    left: Option<u64>,
}

impl DumpCollection {
    /// `None` if the code is not that of a collection.
    pub fn of(code: u8, is_valkey: bool) -> Option<DumpCollection> {
        let (kind, unit) = match (code, is_valkey) {
            (1, _) => (List, DumpUnit::Plain(b"s")),
            (10, _) => (List, DumpUnit::Whole(ziplist)),
            (14, _) => (List, DumpUnit::Ziplist),
            (18, _) => (List, DumpUnit::ListNode),
            (2, _) => (Set, DumpUnit::Plain(b"s")),
            (11, _) => (Set, DumpUnit::Whole(intset)),
            (20, _) => (Set, DumpUnit::Whole(listpack)),
            (3, _) => (SortedSet, DumpUnit::Plain(b"sf")),
            (5, _) => (SortedSet, DumpUnit::Plain(b"sd")),
            (12, _) => (SortedSet, DumpUnit::Whole(ziplist)),
            (17, _) => (SortedSet, DumpUnit::Whole(listpack)),
            (4, _) => (Hash, DumpUnit::Plain(b"ss")),
            (9, _) => (Hash, DumpUnit::Whole(zipmap)),
            (13, _) => (Hash, DumpUnit::Whole(ziplist)),
            (16, _) => (Hash, DumpUnit::Whole(listpack)),
            (22, true) => (Hash, DumpUnit::Plain(b"ss8")),
            (22 | 24, false) => (Hash, DumpUnit::Plain(b"nss")),
            (23 | 25, false) => (Hash, DumpUnit::WholeWithDeadlines),
            (15, _) => (Stream, DumpUnit::StreamNode("snn (888n) (s8(88))")),
            (19, _) => (Stream, DumpUnit::StreamNode("snnn (888n) (s8(88))")),
            (21, _) | (26, false) => (Stream, DumpUnit::StreamNode("snnn (888n) (s88(88))")),
            (27, false) => (Stream, DumpUnit::StreamNode("snnn (888n) (s88(88)) (88)")),
            _ => return None,
        };
        Some(DumpCollection { kind, code, unit, left: None })
    }

    /// The items of the next unit. The last ones end with [`RedisItem::End`].
    pub fn next(&mut self, fields: &mut DumpFields<'_>) -> Result<Vec<RedisItem>, ImportError> {
        if let (None, 24 | 25) = (self.left, self.code) {
            // The earliest deadline of a field.
            fields.skip(b"8")?;
        }
        let left = match (self.left, self.unit) {
            (Some(left), _) => left,
            (None, DumpUnit::Whole(_) | DumpUnit::WholeWithDeadlines) => 1,
            (None, _) => fields.number()?,
        };
        self.left = left.checked_sub(1);
        if left == 0 { self.end(fields) } else { self.unit(fields)?.ok_or_else(|| invalid(self.kind.name())) }
    }

    fn unit(&self, fields: &mut DumpFields<'_>) -> Result<Option<Vec<RedisItem>>, ImportError> {
        let unpack: Unpack = match self.unit {
            DumpUnit::Plain(signs) => return self.plain(signs, fields),
            DumpUnit::ListNode if fields.number()? == 1 => return self.plain(b"s", fields),
            DumpUnit::ListNode => listpack,
            DumpUnit::Ziplist => ziplist,
            DumpUnit::Whole(unpack) => unpack,
            DumpUnit::WholeWithDeadlines => {
                let field = |words: &[Bytes]| match words.get(2)? == "0" {
                    true => elements(Hash, &words[..2])?.pop(),
                    false => Some(RedisItem::PartLeftOut(EXPIRING_FIELD)),
                };
                return Ok(listpack(packed(fields)?).and_then(|words| words.chunks(3).map(field).collect()));
            }
            DumpUnit::StreamNode(_) => {
                let entries = stream_entries(packed(fields)?, packed(fields)?);
                return Ok(entries.map(|all| all.into_iter().map(RedisItem::Element).collect()));
            }
        };
        Ok(unpack(packed(fields)?).and_then(|words| elements(self.kind, &words)))
    }

    fn plain(
        &self,
        signs: &[u8],
        fields: &mut DumpFields<'_>,
    ) -> Result<Option<Vec<RedisItem>>, ImportError> {
        let (mut words, mut expires) = (Vec::new(), false);
        for sign in signs {
            match sign {
                b's' => words.push(fields.string(Version::VALUE_BYTES_MAX)?.map(Bytes::from)),
                b'f' => words.push(Some(fields.fraction()?.into())),
                b'd' => words.push(Some(f64::from_le_bytes(fields.array()?).to_string().into())),
                b'n' => expires = fields.number()? != 0,
                _ => expires = i64::from_le_bytes(fields.array()?) != -1,
            }
        }
        Ok(match words.into_iter().collect::<Option<Vec<_>>>() {
            Some(words) if !expires => elements(self.kind, &words),
            _ => Some(vec![RedisItem::PartLeftOut(if expires { EXPIRING_FIELD } else { LARGE_ELEMENT })]),
        })
    }

    fn end(&self, fields: &mut DumpFields<'_>) -> Result<Vec<RedisItem>, ImportError> {
        let DumpUnit::StreamNode(group) = self.unit else { return Ok(vec![RedisItem::End(None)]) };
        let (_len, last_id) = (fields.number()?, (fields.number()?, fields.number()?));
        // Further ids and counts, the groups, and idempotent producers.
        fields.skip(if self.code > 15 { b"nnnnn" } else { b"" })?;
        let groups = fields.number()?;
        (0..groups).try_for_each(|_| fields.skip(group.as_bytes()))?;
        fields.skip(if self.code > 21 { b"nn(s(snn))nn" } else { b"" })?;
        let groups = (groups > 0).then_some(RedisItem::PartLeftOut(CONSUMER_GROUPS));
        Ok(groups.into_iter().chain([RedisItem::End(Some(last_id))]).collect())
    }
}

fn packed(fields: &mut DumpFields<'_>) -> Result<Bytes, ImportError> {
    let text = "the dump has a packed string of more than 64 MiB; import from the running server instead";
    Ok(fields.string(PACKED_BYTES_MAX)?.ok_or_else(|| ImportError::File(text.into()))?.into())
}
