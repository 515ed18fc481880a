//! `reknit import` against real nodes. The formats themselves have unit tests.

use crate::client::Client;
use crate::server::{Server, free_port};

/// The exit code and the standard error of an import from a pipe.
fn import(client: &Client, options: &[&str], file: impl AsRef<[u8]>) -> (i32, String) {
    let output = client.run_with(&[&["import", "-"], options].concat(), file.as_ref());
    (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
}

fn count(client: &Client) -> usize {
    client.ok(&["ls", "-o", "raw"]).lines().count()
}

#[test]
fn what_the_client_prints_reads_back_with_its_bytes_type_and_deadline() {
    let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let [from, to] = folders.each_ref().map(Server::alone);
    let (source, target) = (Client::of(&[from.http.port]), Client::of(&[to.http.port]));
    let values: [(&str, &[u8]); 7] = [
        ("application/json", b" {\r\n  \"a\": 1e999\n}\n"),
        ("application/json", b"\"text\""),
        ("application/ld+json", b"{\"a\": 1}\n"),
        ("application/x-ndjson", b"1\n2\n"),
        ("text/plain", "\u{FEFF}\"a\"\r\n\x1b\u{9b}".as_bytes()),
        ("text/csv", b""),
        ("image/png", b"\xFF\0"),
    ];
    for (number, (content_type, value)) in values.iter().enumerate() {
        assert_eq!(from.http.put(&format!("/kv/100%25/%FF{number}?ttl=1d"), content_type, value).status, 200);
    }
    let get = |number| source.ok(&["get", &format!("$'100%/\\xFF{number}'"), "-o", "json"]);
    let files = [
        source.ok(&["export"]),
        source.ok(&["ls", "--values", "-o", "raw"]),
        source.ok(&["ls", "--values", "-o", "json"]),
        (0..values.len()).map(get).collect(),
    ];
    assert_eq!(files[1].lines().count(), values.len());
    let before = from.http.get("/kv?keys_only=true").json();

    for file in files {
        assert_eq!(import(&target, &[], &file), (0, String::new()), "{file}");

        let after = to.http.get("/kv?keys_only=true").json();
        for (number, (content_type, value)) in values.iter().enumerate() {
            assert_eq!(to.http.get(&format!("/kv/100%25/%FF{number}")).body, *value, "{file}");
            assert_eq!(after["items"][number]["content_type"], *content_type);
            let [old, new] =
                [&before, &after].map(|page| page["items"][number]["expires_at"].as_u64().unwrap());
            assert!(old.abs_diff(new) < 60_000, "{old} became {new}");
        }
        target.ok(&["del", "--prefix", "", "--yes"]);
    }
}

#[test]
fn an_invalid_record_stores_nothing_unless_it_may_be_left_out() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    let rows: String = (0..1100).map(|number| format!("k{number},v,\n")).collect();
    let file = format!("key,value,expires_at\n{rows}\x1b//,v,\nold,v,2001-01-01T00:00:00Z\n");

    let (code, message) = import(&client, &[], &file);
    assert!(
        code == 2 && message.contains("line 1102: `\\u001b//`") && message.contains("nothing was stored"),
        "{message}"
    );
    assert_eq!(import(&client, &["--skip-invalid", "--dry-run"], &file).0, 0);
    assert_eq!(count(&client), 0);

    std::fs::write(client.folder.path().join("file"), file).unwrap();
    let counts = client.ok(&["import", "file", "--skip-invalid", "-o", "raw"]);
    assert_eq!((counts.as_str(), count(&client)), (r#"{"keys":1100,"expired":1,"invalid":1}"#, 1100));
}

#[test]
fn an_import_that_the_node_stops_says_what_it_stored_and_how_to_go_on() {
    let (folder, port) = (tempfile::tempdir().unwrap(), free_port());
    let client = Client::of(&[port]);
    let made = client.run(&["token", "shop", "--scopes", "read,write", "--prefix", "shop/"]);
    std::fs::write(folder.path().join("tokens"), made.stdout).unwrap();
    std::fs::write(
        client.folder.path().join("token"),
        [b"\xEF\xBB\xBF# shop\r\n", &made.stderr[..]].concat(),
    )
    .unwrap();
    let _node = Server::start(folder.path(), port, &["--port", &port.to_string(), "--tokens-file", "tokens"]);
    let key = |number| if number == 1200 { "other".to_owned() } else { format!("shop/{number}") };
    let rows: String = (0..2100).map(|number| key(number) + ",v\n").collect();
    let file = format!("key,value\n{rows}");
    let count = || client.ok(&["--token-file", "token", "ls", "shop/", "-o", "raw"]).lines().count();

    let (code, message) = import(&client, &["--token-file", "token"], &file);

    assert_eq!((code, count()), (6, 1999));
    assert!(
        message.contains("line 1202; 1999 keys were stored. Continue there with --skip 1200"),
        "{message}"
    );
    assert_eq!(import(&client, &["--token-file", "token", "--skip", "1201"], &file).0, 0);
    assert_eq!(count(), 2099);
}

#[test]
fn an_export_that_is_cut_off_is_refused_as_a_file_and_reported_from_a_pipe() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    let version = r#"{"millis":1798251344296,"counter":1,"origin":"9c7b988c333bdb15","seq":1,"author_joined":1,"text":"x"}"#;
    let file = format!("{{\"key\":\"a\",\"versions\":[{version}]}}\n{{\"key\":\"b\",");
    std::fs::write(client.folder.path().join("file"), &file).unwrap();

    assert_eq!((client.code(&["import", "file"]), count(&client)), (2, 0));
    let (code, message) = import(&client, &[], &file);
    assert!(message.contains("line 2") && message.contains("the lines before it are stored"), "{message}");
    assert_eq!((code, count(&client)), (2, 1));
}

#[test]
fn a_value_past_the_limit_is_refused_without_a_node() {
    let client = Client::of(&[free_port()]);

    let output = client.run(&["put", "a", "@/dev/zero"]);

    assert_eq!(output.status.code(), Some(2));
    assert!(
        String::from_utf8_lossy(&output.stderr)
            .contains("/dev/zero: the value is larger than the limit of 1 MiB")
    );
}

#[test]
fn an_import_without_an_answer_says_whether_keys_may_be_stored() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let ports = [free_port(), silent.local_addr().unwrap().port()];

    let [refused, unanswered] =
        ports.map(|port| import(&Client::of(&[port]), &["--timeout", "2s"], "key,value\na,1\n"));

    assert!(refused.0 == 5 && refused.1.contains("0 keys were stored. Continue"), "{refused:?}");
    assert!(unanswered.1.contains("0 keys were stored, and perhaps up to 1 more"), "{unanswered:?}");
}

#[test]
fn an_export_that_lacks_its_last_line_or_valid_metadata_is_no_success() {
    let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let [from, to] = folders.each_ref().map(Server::alone);
    let source = Client::of(&[from.http.port]);
    let target = Client::of(&[to.http.port]);
    assert_eq!(import(&source, &[], "key,value\na,1\nb,2\nc,3\n").0, 0);
    let whole = source.ok(&["export"]);
    let cut: String = whole.split_inclusive('\n').take(2).collect();
    std::fs::write(target.folder.path().join("cut"), &cut).unwrap();

    assert_eq!((target.code(&["import", "cut"]), count(&target)), (7, 0));
    let (code, message) = import(&target, &[], &cut);
    assert!(code == 7 && message.contains("is cut off") && count(&target) == 2, "{message}");
    assert_eq!(target.code(&["import", "cut", "--partial"]), 0);
    assert_eq!((import(&target, &[], &whole).0, count(&target)), (0, 3));

    let malformed =
        r#"{"key":"d","versions":[{"millis":1,"counter":0,"origin":"1","seq":0,"author_joined":1}]}"#;
    assert_eq!(import(&target, &[], malformed).0, 2);
    assert_eq!(import(&target, &["--skip-invalid"], malformed).0, 0);
}

#[test]
fn an_import_from_redis_keeps_to_the_timeout() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("redis://{}", silent.local_addr().unwrap());
    let began = std::time::Instant::now();

    assert_eq!(Client::of(&[free_port()]).code(&["import", &url, "--timeout", "100ms"]), 2);

    assert!(began.elapsed().as_secs() < 25);
}
