use proptest::prelude::*;

use super::*;

/// The keys of a dump without a checksum that has these entries.
fn keys(entries: &[u8], trailer: &[u8]) -> Result<Vec<String>, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, [b"REDIS0014", entries, b"\xff\0\0\0\0\0\0\0\0", trailer].concat()).unwrap();
    let shown = |item| match item {
        RedisItem::Text { database, name, value, deadline } => {
            format!("{database} {}={} {deadline:?}", name.escape_ascii(), value.escape_ascii())
        }
        RedisItem::LeftOut(reason) => reason,
    };
    let source = InputFile::open(file.path()).unwrap();
    items(&source)
        .and_then(|all| all.map(|item| item.map(shown)).collect())
        .map_err(|error| error.to_string())
}

#[test]
fn a_deadline_belongs_to_the_next_key_only() {
    let entries = b"\xfd\x01\0\0\0\x02\x01s\x01\x01m\0\x01a\xc0\xff\xfe\x03\xfd\x02\0\0\0\xf9\x05\0\x01b\0";
    for trailer in [&[][..], &[b'7'; END_MARK_BYTES]] {
        assert_eq!(keys(entries, trailer).unwrap(), ["set", "0 a=-1 None", "3 b= Some(2000)"]);
    }
    assert!(keys(entries, b"*1\r\n$8\r\nFLUSHALL\r\n").unwrap_err().contains("commands follow"));
}

#[test]
fn a_length_in_the_file_reserves_no_memory() {
    let huge = b"\x81\x7f\xff\xff\xff\xff\xff\xff\xff";
    assert_eq!(keys(&[b"\0\x01a\xc3\x01", &huge[..], b"x"].concat(), b"").unwrap(), [LARGE_VALUE]);
    for start in [&b"\0"[..], b"\0\x01a", b"\xfa", b"\x10\x01h"] {
        assert!(keys(&[start, huge].concat(), b"").unwrap_err().contains("incomplete"));
    }
}

proptest! {
    #[test]
    fn any_entries_give_keys_or_an_error_about_the_dump(
        entries in proptest::collection::vec(prop_oneof![0..4_u8, 0..30_u8, any::<u8>()], 0..60),
    ) {
        match keys(&entries, b"") {
            Ok(keys) => prop_assert!(keys.len() <= entries.len()),
            Err(error) => prop_assert!(error.starts_with("the dump "), "{}", error),
        }
    }
}
