use std::io::repeat;

use super::record::ImportExpiry;
use super::*;
use crate::cli::arguments::ImportFormat;

/// Each record as `key=value`, or the first error.
fn read(bytes: impl AsRef<[u8]>) -> Result<Vec<String>, String> {
    let line = |record: ImportRecord| match record.action {
        ImportAction::Put { value, .. } => format!("{}={}", record.key, value.escape_ascii()),
        ImportAction::Delete => format!("{} deleted", record.key),
        ImportAction::Versions(line) | ImportAction::Elements { change: line, .. } => line,
    };
    let lines = records(bytes.as_ref()).and_then(|records| records.map(|read| read.map(line)).collect());
    lines.map_err(|error| error.to_string())
}

fn only(text: &str) -> ImportAction {
    records(text.as_bytes()).unwrap().next().unwrap().unwrap().action
}

fn remarks(text: &str) -> Vec<String> {
    let mut records = records(text.as_bytes()).unwrap();
    assert!(records.by_ref().all(|read| read.is_ok()));
    records.remarks.lines()
}

fn gap(text: &str) -> Option<&'static str> {
    let mut records = records(text.as_bytes()).unwrap();
    assert!(records.by_ref().all(|read| read.is_ok()));
    records.remarks.gap()
}

fn put(value: &[u8], content_type: &str, expiry: Option<ImportExpiry>) -> ImportAction {
    ImportAction::Put { value: value.to_vec(), content_type: content_type.to_owned(), expiry }
}

#[test]
fn ordinary_files_give_the_same_records() {
    let files = [
        "key,value\nhat,1\nsock,2",
        "\u{FEFF}Key;Value\r\nhat;1\r\nsock;2\r\n;\r\n;\r\n",
        "KEY\tVALUE\rhat\t1\r  \rsock\t2\r\x1a",
        "sep=:\nkey:value\nhat:1\nsock:2\n",
        "\n[draft] Stock,\n,\n\"value\",note,\"key\"\n\"1\",\"a,\n\"\"b\"\"\",hat\n2,,sock,,\n",
        "key , value\nhat , 1\nsock, \"2\" \n",
        "{\"key\":\"hat\",\"value\":1}\r\n\r\n\u{FEFF}{\"value\":2,\"key\":\"sock\"}",
        "\u{FEFF}\n// stock\n[\n {\n  \"Key\": \"hat\",\n  \"Value\": 1\n },\n {\"key\":\"sock\",\"text\":\"2\"},\n]\n",
        r#"[{"key":"hat","flags":0,"value":"MQ=="},{"Key":"sock","Flags":0,"Value":"Mg==","LockIndex":0}]"#,
    ];
    for file in files {
        let utf16: Vec<u8> = file.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [file.as_bytes(), &utf16] {
            assert_eq!(read(bytes), Ok(vec!["hat=1".into(), "sock=2".into()]), "{file:?}");
        }
    }
}

#[test]
fn cells_keep_their_bytes() {
    let found = read("key,value\na,5\" disk\nb,\"x\r\n\"\"y\"\"\"\nc, d \ne,\n$'\\xFF',;\n").unwrap();
    assert_eq!(found, [r#"a=5\" disk"#, r#"b=x\r\n\"y\""#, "c= d ", "e=", "%FF=;"]);
}

#[test]
fn an_unclear_file_is_refused_with_its_line_and_cause() {
    let cases = [
        ("key,value\na,1\nb,\"2\nc,3\n", "line 3: a quote is never closed"),
        ("key,value\na,\"1\nb,\"2\n", "line 2: text follows the closing quote in line 3"),
        ("key,value\r\n\r\na,1,5\r\n", "line 3: the row has 3 cells"),
        ("key,value\ra\r", "line 2: the row `a` has 1 of 2 cells"),
        ("key,value\n,1\n", "line 2: the key is empty"),
        ("key,value,value\n", "line 1: several columns are called `value`"),
        ("\nhat,1\n", "line 2: a CSV file needs a header"),
        ("key,value,ttl\na,1,60\n", "line 2: ttl `60` must be a time with a unit"),
        ("key,value,expires_at\na,1,1900000000\n", "line 2: expires_at `1900000000` must be milliseconds"),
        ("key,value,content_type\na,x,application/json\n", "line 2: the value is not JSON"),
        ("key,value,content_type\na,x,text\n", "line 2: `text` is not a media type"),
        (" \n", "the file is empty"),
        ("reknit backup 1\n", "the file is a backup"),
        ("[1]", "line 1, entry 1: expected a JSON object"),
        (
            "[{\"key\":\"a\",\"value\":1},{\"key\":\"a//b\",\"value\":1}]",
            "line 1, entry 2: `a//b`: the key has an empty",
        ),
        ("[\n{\"key\":\"a\",\"value\":1}", "line 1: the array is never closed"),
        ("\n{\"key\":\"a\",\"value\":1\n{}", "line 2: the JSON object that starts here is never closed"),
        ("\n{\n\"key\": 'a'}", "line 3: invalid JSON"),
        ("{\"key\":\"a\",\"key\":\"b\"}", "line 1: invalid JSON: the field `key` is repeated"),
        ("{\"hat\":1}", "line 1: the field `key` is missing in a JSON object with the fields `hat`"),
        ("{\"key\":\"a\",\"siblings\":2}", "line 1: the key has concurrent values"),
        ("{\"key\":\"a\",\"flags\":0,\"value\":\"a b\"}", "line 1: `value` is not valid base64, as Consul"),
        ("{\"key\":\"a\",\"value\":1}\n{\"key\":\"a\",\"versions\":[]}", "line 2: the file mixes"),
        (r#"{"op":"add","key":"a","value":1}"#, "line 1: an import cannot run the operation `add`"),
        (r#"{"key":"a","value":1,"base64":"Mg=="}"#, "line 1: use only one of"),
        (r#"{"key":"a","flags":0,"value":"","namespace":"x"}"#, "line 1: the key is in the namespace `x`"),
    ];
    for (file, start) in cases {
        let error = read(file).unwrap_err();
        assert!(error.starts_with(start), "{file:?}: {error}");
    }
}

#[test]
fn a_record_without_an_end_is_refused_at_its_limit() {
    for start in ["key,value\na,", "key,value\na,\"", "{\"key\":\"a\",\"value\":\""] {
        let error = records(start.as_bytes().chain(repeat(b'x'))).unwrap().next().unwrap().unwrap_err();
        assert!(error.to_string().contains("limit of 32 MiB"), "{error}");
    }
    assert!(read(format!("key,value\na,{}", "x".repeat((1 << 20) + 1))).unwrap_err().contains("1048576"));
}

#[test]
fn what_is_left_out_is_named() {
    let expected = [
        "line 1: `Stock` stands above the header, and is left out",
        "line 2: the column `expires` is left out",
    ];
    assert_eq!(remarks("Stock\nkey,value,expires\na,1,soon\n"), expected);
    let line = "{\"key\":\"a\",\"value\":1,\"lifetime\":5,\"uuid\":\"u\"}\n";
    assert_eq!(remarks(&line.repeat(3)), ["line 1 and 2 more: the field `lifetime` is left out"]);
}

#[test]
fn types_and_deadlines_are_kept() {
    let (hour, at) =
        (ImportExpiry::After(std::time::Duration::from_secs(3600)), ImportExpiry::At(1_893_456_000_000));
    let cases = [
        ("key,value,TTL\na,x,1h", put(b"x", "text/plain; charset=utf-8", Some(hour))),
        ("key,value,Expires at\na,1,2030-01-01T01:00:00+01:00", put(b"1", "application/json", Some(at))),
        ("key,value_base64,content_type\na,/w==,image/png", put(b"\xFF", "image/png", None)),
        (r#"{"key":"a","value":"x","ttl":"1h"}"#, put(b"\"x\"", "application/json", Some(hour))),
        (
            r#"{"key":"a","value":null,"expires_at":1893456000000}"#,
            put(b"null", "application/json", Some(at)),
        ),
        (
            r#"{"key":"a","value":"1","content_type":"application/x-ndjson"}"#,
            put(b"1", "application/x-ndjson", None),
        ),
        (
            r#"{"key":"a","value":{"versions":[1e999]}}"#,
            put(br#"{"versions":[1e999]}"#, "application/json", None),
        ),
        (
            r#"{"key":"a","value":[1],"text":"[ 1 ]\n","content_type":"a/b+json"}"#,
            put(b"[ 1 ]\n", "a/b+json", None),
        ),
        (
            r#"{"key":"a","value":[2],"text":"[ 1 ]\n","content_type":"a/b+json"}"#,
            put(b"[2]", "a/b+json", None),
        ),
        ("{\"key\":\"a\",\"value\": [\r\n  \"b c\"\r\n]}", put(br#"["b c"]"#, "application/json", None)),
        (r#"{"key":"a","flags":7.0,"value":"/w=="}"#, put(b"\xFF", "application/octet-stream;flags=7", None)),
        (r#"{"change":{"type":"delete","key":"a","deleted":true},"next":"c"}"#, ImportAction::Delete),
    ];
    for (file, action) in cases {
        assert_eq!(only(file), action, "{file}");
    }
}

/// The files are the output of Consul 1.7.3 and etcd 3.4.16.
#[test]
fn dumps_of_consul_and_etcd_are_decoded() {
    let (consul, etcd) = (include_str!("dumps/consul.json"), include_str!("dumps/etcd.json"));
    let (binary, json) = (r"app/bin=\xff\x00\x01", r#"app/gr%C3%B6%C3%9Fe={\"a\": 1}"#);

    assert_eq!(read(consul).unwrap(), [binary, "app/color=red", "app/dir/=", "app/flag=on", json]);
    assert_eq!(read(etcd).unwrap(), ["app/color=red", binary, "app/empty=", json, "app/session=x"]);
    let flagged = records(consul.as_bytes()).unwrap().nth(3).unwrap().unwrap();
    assert_eq!(flagged.action, put(b"on", "application/octet-stream;flags=42", None));
    assert!(remarks(etcd)[0].starts_with("line 1, entry 5: the key has a lease"));
    assert!(gap(&etcd.replace("],", "],\"more\":true,")).unwrap().contains("without --limit"));
    assert_eq!(gap(etcd), None);
    assert_eq!(read(r#"{"header":{"revision":1}}"#), Ok(Vec::new()));
    assert_eq!(read("[]\n"), Ok(Vec::new()));
}

#[test]
fn a_line_of_an_export_keeps_all_its_fields() {
    let line = r#"{"format":9,"key":"a%FF","versions":[{"millis":1,"later":[1.0],"text":"x"}]}"#;
    assert_eq!(read(format!("\u{FEFF}{line}\r\n")).unwrap(), [line]);
}

#[test]
fn a_given_format_and_encoding_are_not_guessed() {
    let file: &[u8] = b"{\"key\":\"a\",\"flags\":0,\"value\":\"gr\xF6\xDFe\"}";
    let mut records = ImportRecords::new(file, ImportFormat::Json, Some(encoding_rs::WINDOWS_1252)).unwrap();
    assert_eq!(
        records.next().unwrap().unwrap().action,
        put("\"größe\"".as_bytes(), "application/json", None)
    );
}

proptest::proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn quoted_cells_read_back_whatever_they_contain(value in "[a-c\",;\r\n\t ä]{0,12}", delimiter in "[,;\t]") {
        let file = format!("key{delimiter}value\nk{delimiter}\"{}\"\nz{delimiter}1\n", value.replace('"', "\"\""));
        assert_eq!(read(file).unwrap(), [format!("k={}", value.as_bytes().escape_ascii()), "z=1".into()]);
    }

    #[test]
    fn any_text_ends_in_records_or_errors(
        start in "(key,value\n|\\[|\\{\"kvs\":\\[|\\{)", rest in "([\\[\\]{}\",:\r\n\\\\#/ ä\u{FEFF}1]|\"key\"){0,24}"
    ) {
        let file = format!("{start}{rest}");
        assert!(records(file.as_bytes()).map_or(0, Iterator::count) <= file.len());
    }
}

#[test]
fn a_key_of_etcd_may_be_any_bytes_and_its_snapshot_is_named() {
    // The key is /web/http://a.
    let dump = r#"{"header":{},"kvs":[{"key":"L3dlYi9odHRwOi8vYQ==","create_revision":2,"mod_revision":2,"value":"dXA="}]}"#;
    assert_eq!(read(dump).unwrap(), ["web/http%3A/%00/a=up"]);
    let snapshot = [&[0; 8][..], &4_u64.to_le_bytes(), &0xED0C_DAED_u64.to_le_bytes()].concat();
    assert!(read(snapshot).unwrap_err().contains("etcdctl"));
    assert!(read("*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n").unwrap_err().contains("append-only"));
}

#[test]
fn values_that_may_be_those_of_consul_need_a_format() {
    let doubtful = [
        r#"[{"key":"a","value":"cmVk"},{"key":"dir/","value":null}]"#,
        r#"[{"key":"a","value":"/w==","flags":0,"comment":"x"}]"#,
        r#"[{"key":"a","value":"cmVk","flags":0},{"key":"b","value":"/wAB"}]"#,
    ];
    for file in doubtful {
        assert!(read(file).unwrap_err().contains("--format consul"), "{file}");
        for format in [ImportFormat::Consul, ImportFormat::Json] {
            assert!(ImportRecords::new(file.as_bytes(), format, None).unwrap().all(|read| read.is_ok()));
        }
    }
    let plain = [
        r#"[{"key":"a","value":"blue"},{"key":"b","value":""}]"#,
        r#"[{"key":"a","value":"cmVk"},{"key":"b","value":3}]"#,
        r#"[{"key":"a","value":"cmVk","content_type":"text/plain"}]"#,
        r#"{"key":"a","value":"cmVk"}"#,
    ];
    for file in plain {
        assert!(read(file).is_ok(), "{file}");
    }
}

#[test]
fn an_empty_file_is_no_dump_of_consul_or_etcd() {
    for format in [ImportFormat::Consul, ImportFormat::Etcd] {
        assert!(ImportRecords::new(&b"\n"[..], format, None).is_err());
    }
}

#[test]
fn a_line_of_an_export_above_the_limit_comes_in_pieces_of_one_place() {
    let version = format!(r#"{{"text":"{}"}}"#, "x".repeat(1_000_000));
    let long = format!(r#"{{"key":"a","versions":[{}]}}"#, vec![version; 35].join(","));
    let file = format!("{long}\n{}\n", r#"{"key":"b","versions":[{"text":""}]}"#);

    let pieces = super::reader::records(file.as_bytes()).unwrap().map(|record| match record.unwrap() {
        ImportRecord { place, action: ImportAction::Versions(line), .. } => {
            (place.line, line.matches("text").count())
        }
        _ => panic!("the file is an export"),
    });

    assert_eq!(Vec::from_iter(pieces), [(1, 33), (1, 2), (2, 1)]);
}
