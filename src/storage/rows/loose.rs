//! Decodes a version from its own row alone. This needs no lookups, so it also works on the stream of a backup.

use super::*;

/// A version without the other versions of its key.
#[derive(Clone, Debug)]
pub(crate) struct LooseVersion {
    pub key: Key,
    /// Its value is empty if it lies in another row.
    pub version: Version,
    /// Whether the key has no other version.
    pub is_alone: bool,
}

impl LooseVersion {
    /// The tables that contain versions. The keys of their rows begin with the keys of the versions.
    pub(crate) const TABLES: [Table; 2] = [Table::Records, Table::Versions];

    /// The version in a row; `None` if the row contains none, or is corrupt.
    pub(crate) fn in_row(table: Table, place: &[u8], row: Bytes) -> Option<LooseVersion> {
        let name = match table {
            Table::Records => place,
            Table::Versions => &place[..place.len().checked_sub(DOT_BYTES)?],
            _ => return None,
        };
        let key = Key::try_from(Bytes::copy_from_slice(name)).ok()?;
        let version = match sealed(&key, &row)? {
            (FORMAT_ONE_VERSION, rest) => decode_version(rest)?,
            (FORMAT_APART | FORMAT_BODILESS, rest) => {
                Version { value: Bytes::new(), ..decode_version(rest)? }
            }
            _ => return None,
        };
        Some(LooseVersion { key, version, is_alone: table == Table::Records })
    }
}
