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
        RedisItem::LeftOut(reason) | RedisItem::Gap(reason) => reason,
        RedisItem::Collection { kind, deadline, .. } => format!("{} {deadline:?}", kind.name()),
        RedisItem::Element(element) => format!("{element:?}").replace("b\"", "").replace('"', ""),
        RedisItem::PartLeftOut(reason) => reason.into(),
        RedisItem::End(_) => "end".into(),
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
        assert_eq!(
            keys(entries, trailer).unwrap(),
            ["set Some(1000)", "Member(m)", "end", "0 a=-1 None", "3 b= Some(2000)"]
        );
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

#[test]
fn the_encodings_of_earlier_servers_are_read() {
    let ziplist =
        |start: &[u8], words: &[u8]| [start, &[words.len() as u8 + 11], &[0; 10], words, b"\xff"].concat();
    for (entry, expected) in [
        (
            ziplist(b"\x0a\x01k", b"\0\xf1\0\xfe\x80\xfe\0\0\0\0\xf0\0\0\x80"),
            "Item(0) Item(-128) Item(-8388608)",
        ),
        (ziplist(b"\x0e\x01k\x01", b"\0\x40\x01a\0\x80\0\0\0\x01c"), "Item(a) Item(c)"),
        (ziplist(b"\x0c\x01k", b"\0\x01m\0\xc0\x01\x01"), "Scored(m, 257.0)"),
        (ziplist(b"\x0d\x01k", b"\0\x01f\0\x01v"), "Field(f, v)"),
        (b"\x09\x01k\x08\x01\x01f\x01\x01v?\xff".into(), "Field(f, v)"),
        (b"\x03\x01k\x02\x01m\x032.5\x01n\xff".into(), "Scored(m, 2.5) Scored(n, -inf)"),
        (b"\x01\x01k\x01\x01i".into(), "Item(i)"),
    ] {
        let items = keys(&entry, b"").unwrap();
        assert_eq!(items[1..items.len() - 1].join(" "), expected);
    }
    assert!(keys(&ziplist(b"\x0d\x01k", b"\0\x01f"), b"").unwrap_err().contains("invalid hash"));
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn any_packed_bytes_give_elements_or_an_error_about_the_dump(
        code in proptest::sample::select(&[9_u8, 10, 11, 12, 13, 16, 17, 20, 23]),
        packed in proptest::collection::vec(prop_oneof![0..4_u8, 0xf0..=0xff_u8, any::<u8>()], 0..30),
    ) {
        let read = keys(&[&[code, 0, packed.len() as u8], &packed[..]].concat(), b"");
        prop_assert!(read.err().is_none_or(|error| error.starts_with("the dump has an invalid")));
    }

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
