use super::*;

fn read(bytes: &[u8]) -> Result<String, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, bytes).unwrap();
    read_file(file.path(), 100).map_err(|error| error.to_string())
}

fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

#[test]
fn a_file_gives_the_same_text_however_it_was_saved() {
    let saved = [
        "a: größe 🧦\nb\n".into(),
        "\u{FEFF}a: größe 🧦\r\nb\r\n".into(),
        "a: größe 🧦\rb\r".into(),
        "\u{FEFF}a: größe 🧦\n\u{FEFF}b\n".into(),
        utf16("\u{FEFF}a: größe 🧦\r\nb\r\n", u16::to_le_bytes),
        utf16("\u{FEFF}a: größe 🧦\nb\n", u16::to_be_bytes),
        utf16("a: größe 🧦\nb\n", u16::to_le_bytes),
    ];
    for bytes in saved {
        assert_eq!(read(&bytes).as_deref(), Ok("a: größe 🧦\nb\n"), "{bytes:?}");
    }
}

#[test]
fn bytes_that_are_not_text_are_refused_with_their_line_or_their_kind() {
    let cases: [(&[u8], &str); 8] = [
        (b"a\nb\ngr\xF6\xDFe\n", "line 3 is not UTF-8"),
        (b"a\ncut \xC3", "line 2 is not UTF-8"),
        (b"\xFF\xFEa\0\n\0\x00\xD8a\0", "line 2 is not UTF-16LE"),
        (b"ab\n\0\0\0", "line 2 has a zero byte"),
        (b"\x1F\x8B\x08", "gzip"),
        (b"PK\x03\x04", "xlsx"),
        (b"BZh11AY&SY", "bzip2"),
        (b"reknit\0\x01", "the store of a node"),
    ];
    for (bytes, cause) in cases {
        let error = read(bytes).unwrap_err();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn a_file_past_its_limit_is_refused_instead_of_cut() {
    assert!(read(&[b'a'; 100]).is_ok());
    assert!(read(&[b'a'; 101]).unwrap_err().contains("limit of 100 bytes"));
    assert_eq!(read_file(Path::new("/dev/zero"), 100).unwrap_err().kind(), io::ErrorKind::FileTooLarge);
}

#[test]
fn characters_survive_the_borders_between_parts() {
    let text = "ä🧦x".repeat(30_000);
    assert_eq!(decode(&utf16(&format!("\u{FEFF}{text}"), u16::to_le_bytes)).unwrap(), text);
}

#[test]
fn comments_and_empty_lines_are_no_entries() {
    let found: Vec<_> = entries("# a\n\n  one \n #b\n// c\n; d\n//two\u{200B}\n").collect();
    assert_eq!(found, [(3, "one"), (7, "//two")]);
}

#[test]
fn a_terminal_gets_no_control_characters_but_tabs_and_line_ends() {
    assert_eq!(printable("a\tä\r\n"), "a\tä\r\n");
    assert_eq!(printable("\x1b[2J\r\x07\u{9b}\u{202e}"), r"\u001b[2J\u000d\u0007\u009b\u202e");
    assert_eq!(printable(b"\x9b1"), r"\x9B1");
}
