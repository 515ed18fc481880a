//! Recognizes files that were given to the wrong reader, by their first bytes.

/// A kind of file that is not text.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FileKind {
    /// Completes "the file is".
    pub name: &'static str,
    /// The way to its content as text.
    pub remedy: &'static str,
    /// Whether it contains other files, of any kind.
    pub is_packed: bool,
}

/// The bytes at a position, and the kind of file that has them.
const SIGNS: &[(usize, &[u8], FileKind)] = &[
    (0, b"\xFF\xFE\0\0", plain("UTF-32", "save it as UTF-8")),
    (0, b"\0\0\xFE\xFF", plain("UTF-32", "save it as UTF-8")),
    (
        0,
        b"\x1F\x8B",
        FileKind {
            remedy: "unpack it first (for a snapshot of Consul, use `consul kv export` instead)",
            ..packed("compressed with gzip")
        },
    ),
    (0, b"\x28\xB5\x2F\xFD", packed("compressed with zstd")),
    // A skippable frame, with which pzstd begins.
    (0, b"\x50\x2A\x4D\x18", packed("compressed with zstd")),
    (0, b"\xFD7zXZ\0", packed("compressed with xz")),
    (0, b"\x5D\0\0", packed("compressed with lzma")),
    (0, b"LZIP\x01", packed("compressed with lzip")),
    (0, b"\x89LZO\0", packed("compressed with lzop")),
    // It follows `BZh` and the digit of the level.
    (4, b"1AY&SY", packed("compressed with bzip2")),
    (0, b"\x04\x22\x4D\x18", packed("compressed with lz4")),
    (0, b"\x02\x21\x4C\x18", packed("compressed with lz4")),
    (0, b"\x1F\x9D", packed("compressed with compress")),
    (0, b"\xFF\x06\0\0sNaPpY", packed("compressed with Snappy")),
    (0, b"7z\xBC\xAF\x27\x1C", packed("a 7z archive")),
    (
        0,
        b"PK\x03\x04",
        FileKind {
            remedy: "unpack it, or save it as CSV",
            ..packed("a zip archive or a workbook (xlsx, ods)")
        },
    ),
    (0, b"age-encryption.org/", FileKind { remedy: "decrypt it first", ..packed("encrypted with age") }),
    (0, b"\xD0\xCF\x11\xE0", plain("an Office document (xls, doc)", "save it as CSV or plain text")),
    (0, b"{\\rtf", plain("rich text (RTF)", "save it as plain text")),
    (0, b"reknit backup ", plain("a backup", "`reknit restore` and `reknit serve --restore FILE` read it")),
    (0, b"reknit\0", plain("the store of a node", PART_OF_STORE)),
    (0, b"redb\x1A\x0A", plain("a database of redb, such as the store of a node", PART_OF_STORE)),
    (0, b"%PDF-", plain("a PDF document", "save its data as CSV or plain text")),
    (0, b"SQLite format 3\0", plain("an SQLite database", "export a table with `sqlite3 -csv -header`")),
    (0, b"PAR1\x15", plain("a Parquet table", "save it as CSV")),
    (0, b"*2\r\n$6\r\nSELECT\r\n", APPEND_ONLY),
    (0, b"file appendonly.aof.", APPEND_ONLY),
    (
        0,
        b"\0\0\0\0\0\0\0\0\x04\0\0\0\0\0\0\0\xED\xDA\x0C\xED",
        plain(
            "a bbolt database, such as a snapshot of etcd",
            "make a dump with `etcdctl get --prefix \"\" -w json`",
        ),
    ),
    (0, b"meta.json\0", plain("a snapshot of Consul", "make a dump with `consul kv export`")),
    (257, b"ustar\0", packed("a tar archive")),
    (257, b"ustar  \0", packed("a tar archive")),
];
const PART_OF_STORE: &str = "`reknit check` and `data_dir` take the directory that it is in";
const APPEND_ONLY: FileKind = plain(
    "a part of an append-only file (AOF) of Redis",
    "import the running server, or a dump from `redis-cli --rdb FILE`",
);

impl FileKind {
    /// This many bytes are enough for all kinds.
    pub const HEAD_BYTES: u64 = 265;

    /// The kind of a file that begins with `head`.
    pub fn of(head: &[u8]) -> Option<FileKind> {
        let found =
            SIGNS.iter().find(|(at, sign, _)| head.get(*at..).is_some_and(|rest| rest.starts_with(sign)));
        found.map(|(_, _, kind)| *kind)
    }
}

const fn plain(name: &'static str, remedy: &'static str) -> FileKind {
    FileKind { name, remedy, is_packed: false }
}

const fn packed(name: &'static str) -> FileKind {
    FileKind { name, remedy: "unpack it first", is_packed: true }
}
