use super::*;

const SECRET: &str = "Zq3vK8mW1xT5bN7cR2dY9fH4jL6pS0gA";
const SENTENCE: &str = "the secret of the shops in the north, since May";

fn saved(bytes: impl AsRef<[u8]>) -> Result<Vec<Vec<u8>>, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, bytes).unwrap();
    read(file.path())
}

#[test]
fn a_byte_order_mark_changes_no_secret() {
    let marked = format!("\u{FEFF}{SECRET}\r\n");
    assert_eq!(saved(&marked).unwrap(), [SECRET.as_bytes()]);
    let utf16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(saved(utf16).unwrap(), [SECRET.as_bytes()]);
}

#[test]
fn a_comment_is_no_secret() {
    for comment in [format!("# {SENTENCE}"), format!("// {SENTENCE}"), format!("#{SECRET}-revoked")] {
        assert_eq!(saved(format!("{comment}\n{SECRET}\n")).unwrap(), [SECRET.as_bytes()]);
        assert!(saved(comment).unwrap_err().contains("no secret"));
    }
}

#[test]
fn a_line_that_may_be_a_comment_is_refused_without_showing_the_secret() {
    for text in [format!("\n{SECRET} # new\n"), format!("\n{SENTENCE}\n{SECRET}\n")] {
        let error = saved(text).unwrap_err();
        assert!(error.contains("line 2") && error.contains("comment") && !error.contains(SECRET), "{error}");
    }
}

#[test]
fn a_passphrase_is_a_secret() {
    assert_eq!(saved(SENTENCE).unwrap(), [SENTENCE.as_bytes()]);
}
