//! The command-line client against a real node.

use std::io::Write;
use std::process::{Command, Output, Stdio};

use serde_json::Value as Json;
use tempfile::TempDir;

use crate::server::{Server, command, eventually, free_port};

pub struct Client {
    pub folder: TempDir,
    pub nodes: String,
}

impl Client {
    pub fn of(nodes: &[u16]) -> Client {
        let nodes: Vec<_> = nodes.iter().map(|port| format!("http://127.0.0.1:{port}")).collect();
        Client { folder: tempfile::tempdir().unwrap(), nodes: nodes.join(",") }
    }

    pub fn run(&self, arguments: &[&str]) -> Output {
        self.run_with(arguments, &[])
    }

    pub fn run_with(&self, arguments: &[&str], input: &[u8]) -> Output {
        let mut command = command(self.folder.path(), arguments);
        command.env("REKNIT_ENDPOINTS", &self.nodes);
        let pipes = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = pipes.spawn().unwrap();
        child.stdin.take().unwrap().write_all(input).unwrap();
        child.wait_with_output().unwrap()
    }

    pub fn ok(&self, arguments: &[&str]) -> String {
        let output = self.run(arguments);
        assert_eq!(output.status.code(), Some(0), "{arguments:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    pub fn code(&self, arguments: &[&str]) -> i32 {
        self.run(arguments).status.code().unwrap()
    }
}

#[test]
fn values_are_stored_and_returned_byte_for_byte() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    let bytes: Vec<u8> = (0..=255).chain(*b"\n\0\r\n").collect();
    std::fs::write(client.folder.path().join("value"), &bytes).unwrap();

    assert_eq!(client.run_with(&["put", "from/input", "-"], &bytes).status.code(), Some(0));
    client.ok(&["put", "from/file", "@value"]);
    client.ok(&["put", "from/argument", r#"{"a":1}"#]);
    client.ok(&["put", "with space/50%", "plain text"]);

    assert_eq!(client.run(&["get", "from/input"]).stdout, bytes);
    assert_eq!(client.run(&["get", "-o", "raw", "from/file"]).stdout, bytes);
    assert_eq!(client.ok(&["get", "from/argument"]), r#"{"a":1}"#);
    assert_eq!(client.ok(&["get", "with space/50%"]), "plain text");
}

#[test]
fn the_exit_code_identifies_the_failure() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    let uuid = client.ok(&["put", "a", "1"]).trim().to_owned();

    assert_eq!(client.code(&["get", "missing"]), 3);
    assert_eq!(client.code(&["put", "a", "2", "--if-none-match", "*"]), 4);
    assert_eq!(client.code(&["put", "a", "2", "--if-match", &uuid]), 0);
    assert_eq!(client.code(&["put", "a", "3", "--if-match", &uuid]), 4);
    assert_eq!(client.code(&["put", "a", "3", "--ack", "9"]), 2);
    assert_eq!(client.code(&["put", "a", "3", "--ttl", "soon"]), 2);
    assert_eq!(client.code(&["sync", "alone"]), 4);
    assert_eq!(client.code(&["put", "a", "@no-such-file"]), 1);
    assert_eq!(client.code(&["put", "a//b", "1"]), 2);
    assert_eq!(client.code(&["frobnicate"]), 2);
    assert_eq!(client.ok(&["get", "a"]), "2");
    assert_eq!(client.code(&["del", "a"]), 0);
    assert_eq!(client.code(&["get", "a"]), 3);

    let nobody = Client::of(&[free_port()]);
    let output = nobody.run(&["get", "a"]);
    assert_eq!(output.status.code(), Some(5));
    assert!(
        String::from_utf8_lossy(&output.stderr)
            .contains("is a node running there? `reknit serve` starts one"),
        "{output:?}"
    );
    let help = client.ok(&["--help"]);
    assert!(help.contains("3  the key does not exist"), "{help}");
}

#[test]
fn json_output_keeps_the_spelling_of_numbers() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);

    let put = client.ok(&["put", "n", "[12345678901234567890123,1.0]", "--ack", "1", "-o", "json"]);

    assert!(put.contains("\"acked\": 1"), "{put}");
    let get = client.ok(&["get", "n", "-o", "json"]);
    assert!(get.contains("[12345678901234567890123,1.0]"), "{get}");
}

#[test]
fn concurrent_values_are_reported_and_can_be_replaced() {
    let folder = tempfile::tempdir().unwrap();
    let port = free_port();
    let arguments = ["--port", &port.to_string(), "--node-id", "alone", "--policies", "cart/=siblings"];
    let node = Server::start(folder.path(), port, &arguments);
    let client = Client::of(&[node.http.port]);
    client.ok(&["put", "cart/anna", "1e999"]);
    client.ok(&["put", "cart/anna", "shoes"]);

    let plain = client.run(&["get", "cart/anna"]);
    assert_eq!((plain.status.code(), plain.stdout), (Some(4), Vec::new()));
    let told = String::from_utf8_lossy(&plain.stderr).into_owned();
    assert!(told.starts_with("reknit: the key has 2 concurrent values"), "{told}");
    let json = client.run(&["get", "cart/anna", "-o", "json"]);
    assert_eq!(json.status.code(), Some(4));
    let text = String::from_utf8_lossy(&json.stdout).into_owned();
    assert!(text.contains("1e999") && text.contains("\"shoes\""), "{text}");

    let tag = told.split("--if-match ").nth(1).unwrap().split_whitespace().next().unwrap();
    client.ok(&["put", "cart/anna", "socks", "--if-match", tag]);
    assert_eq!(client.ok(&["get", "cart/anna"]), "socks");
}

#[test]
fn concurrent_values_are_resolved_with_one_of_them_or_a_new_value() {
    let folder = tempfile::tempdir().unwrap();
    let port = free_port();
    let arguments = ["--port", &port.to_string(), "--node-id", "alone", "--policies", "cart/=siblings"];
    let node = Server::start(folder.path(), port, &arguments);
    let client = Client::of(&[node.http.port]);
    client.ok(&["put", "cart/anna", "1e999"]);
    client.ok(&["put", "cart/anna", "shoes"]);

    // Without a terminal, the command lists the values and fails.
    let listed = client.run(&["resolve", "cart/anna"]);
    assert_eq!(listed.status.code(), Some(2));
    let listed = String::from_utf8(listed.stdout).unwrap();
    let number = listed.lines().position(|line| line.ends_with(": 1e999")).unwrap() + 1;
    client.ok(&["resolve", "cart/anna", "--keep", &number.to_string()]);
    assert_eq!(client.ok(&["get", "cart/anna"]), "1e999");

    client.ok(&["put", "cart/anna", "hat"]);
    client.ok(&["resolve", "cart/anna", "--value", "hat and shoes"]);
    assert_eq!(client.ok(&["get", "cart/anna"]), "hat and shoes");
}

#[test]
fn keys_are_written_as_people_write_them() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    for key in ["100%", "a%2Fb", "größe/ä", r"$'\xFF'"] {
        client.ok(&["set", key, key]);
        assert_eq!(client.ok(&["get", key]), key);
    }

    assert_eq!(client.ok(&["ls", "-o", "raw"]), "100%\na%2Fb\ngröße/ä\n$'\\xFF'\n");
    assert_eq!(node.http.get("/kv/a%252Fb").text(), "a%2Fb");
    assert!(client.ok(&["ls", "--values"]).contains("größe/ä"));
    client.ok(&["rm", "100%"]);
    assert_eq!(client.code(&["get", "100%"]), 3);
}

#[test]
fn plain_data_is_imported_and_deleted_by_prefix() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    let import = |text: &str| {
        let output = client.run_with(&["import", "-"], text.as_bytes());
        assert!(output.status.success(), "{output:?}");
    };

    import("{\"key\": \"shop/ü\", \"value\": {\"price\": 1.0}}\n");
    import("key,value\nshop/hat,\"felt, red\"\nshop/count,3\n");

    assert_eq!(client.ok(&["get", "shop/ü"]), "{\"price\": 1.0}");
    assert_eq!(client.ok(&["get", "shop/hat"]), "felt, red");
    // A listing with values can be imported again.
    let lines = client.ok(&["ls", "shop/", "--values", "-o", "raw"]);
    assert_eq!(client.code(&["del", "--prefix", "shop/"]), 2, "--yes is missing");
    client.ok(&["del", "--prefix", "shop/", "--yes"]);
    assert_eq!(client.ok(&["ls", "-o", "raw"]), "");
    import(&lines);
    assert_eq!(client.ok(&["get", "shop/hat"]), "felt, red");
    assert_eq!(client.ok(&["get", "shop/count"]), "3");
}

#[test]
fn a_benchmark_leaves_no_keys() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);

    let figures = client.ok(&["bench", "--op", "mixed", "-d", "200ms", "-c", "2", "-k", "20", "-o", "json"]);

    let figures: Json = serde_json::from_str(&figures).unwrap();
    assert!(figures["done"].as_u64() > Some(0), "{figures}");
    assert_eq!(client.ok(&["ls", "-o", "raw"]), "");
}

#[test]
fn joining_reports_the_outcome_and_a_lone_node_names_what_would_be_lost() {
    let [folder, other] = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    let nobody = format!("127.0.0.1:{}", free_port());

    let failed = client.run(&["--timeout", "3s", "members", "join", &nobody]);
    assert_eq!(failed.status.code(), Some(5), "{failed:?}");
    let told = String::from_utf8_lossy(&failed.stderr).into_owned();
    assert!(told.contains(&format!("cannot reach {nobody}")), "{told}");
    let status = client.ok(&["status"]);
    assert!(status.starts_with("degraded: a single node\n- cannot reach seed node"), "{status}");

    client.ok(&["put", "a", "1"]);
    let leave = client.run(&["members", "leave"]);
    assert_eq!(leave.status.code(), Some(4));
    assert!(String::from_utf8_lossy(&leave.stderr).contains("its 1 keys"), "{leave:?}");

    let port = free_port();
    let second = Server::start(other.path(), port, &["--port", &port.to_string(), "--node-id", "second"]);
    let joined = client.ok(&["members", "join", &format!("127.0.0.1:{port}")]);
    assert!(joined.starts_with("joined\n") && joined.contains("second"), "{joined}");
    drop(second);
}

#[test]
fn a_command_fails_if_no_node_answers() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    client.ok(&["put", "a", "1"]);

    // A token on the command line overrides the environment, and an empty variable is ignored.
    let mut command = command(client.folder.path(), &["--token", "x", "get", "a"]);
    command
        .env("REKNIT_ENDPOINTS", &client.nodes)
        .env("REKNIT_TOKEN", "")
        .env("REKNIT_TOKEN_FILE", "/nowhere");
    assert_eq!(command.output().unwrap().stdout, b"1");
    assert_eq!(client.code(&["explain", "a"]), 0);
}

#[test]
fn the_next_endpoint_is_used_if_the_first_does_not_answer() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[free_port(), node.http.port]);

    client.ok(&["put", "a", "1"]);

    assert_eq!(client.ok(&["get", "a"]), "1");
}

#[test]
fn keys_are_listed_in_order_and_can_be_grouped() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    for key in ["a/2", "a/1", "b", "a/x/1", "a/x/2", "a b"] {
        client.ok(&["put", key, "1"]);
    }

    assert_eq!(client.ok(&["-o", "raw", "ls", "a/"]), "a/1\na/2\na/x/1\na/x/2\n");
    assert_eq!(client.ok(&["-o", "raw", "ls", "a/", "-d", "/"]), "a/1\na/2\na/x/\n");
    assert_eq!(client.ok(&["-o", "raw", "ls", "-n", "2"]), "a b\na/1\n");
    assert_eq!(client.ok(&["-o", "raw", "ls", "--reverse", "-n", "2"]), "b\na/x/2\n");
    assert_eq!(client.ok(&["-o", "raw", "ls", "nothing/"]), "");
    let table = client.ok(&["ls", "b"]);
    assert!(table.starts_with("KEY") || table.starts_with(" KEY"), "{table}");
    let json: Json = serde_json::from_str(&client.ok(&["-o", "json", "ls", "b"])).unwrap();
    assert_eq!(json[0]["key"], "b");
}

#[test]
fn a_listing_of_several_pages_is_complete() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    std::thread::scope(|scope| {
        for writer in 0..8 {
            let http = node.http.clone();
            scope.spawn(move || {
                for number in (writer..1100).step_by(8) {
                    http.put_json(&format!("/kv/k/{number:04}"), &Json::from(number));
                }
            });
        }
    });

    let listed = client.ok(&["-o", "raw", "ls", "k/"]);

    let expected: Vec<_> = (0..1100).map(|number| format!("k/{number:04}")).collect();
    assert_eq!(listed.lines().collect::<Vec<_>>(), expected);
    let json: Vec<Json> = serde_json::from_str(&client.ok(&["-o", "json", "ls", "k/"])).unwrap();
    assert_eq!(json.iter().map(|item| item["key"].as_str().unwrap()).collect::<Vec<_>>(), expected);
    let table = client.ok(&["ls", "k/", "--values"]);
    assert_eq!(table.lines().skip(1).map(|line| &line[..6]).collect::<Vec<_>>(), expected);
    assert!(table.lines().skip(1).all(|line| line.rfind("  ") == Some(13)), "the columns stay aligned");
    assert_eq!(client.ok(&["-o", "json", "ls", "nothing/"]), "[]\n");
}

#[test]
fn members_and_status_are_shown() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);

    let members = client.ok(&["members"]);
    let rows: Vec<Vec<_>> = members.lines().map(|line| line.split_whitespace().collect()).collect();
    assert_eq!(rows.len(), 2, "{members}");
    assert_eq!(
        rows[1][..4],
        ["alone", &format!("127.0.0.1:{}", node.http.port), "alive", "normal"],
        "{members}"
    );

    let json: Json = serde_json::from_str(&client.ok(&["-o", "json", "members"])).unwrap();
    assert_eq!(json[0]["id"], "alone");
    let status = client.ok(&["status"]);
    assert!(status.starts_with("healthy: a single node\n") && status.contains("keys     0\n"), "{status}");
    let status = client.ok(&["status", "--verbose"]);
    assert!(status.lines().any(|line| line.contains("member_count")), "{status}");
}

#[test]
fn events_are_shown_as_the_node_lists_them() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    let first = || node.http.get("/events").json()["events"][0].clone();
    eventually("the node logs an event", || first().is_object());
    let [level, name, text] =
        ["level", "event", "text"].map(|field| first()[field].as_str().unwrap().to_owned());

    let table = client.ok(&["events"]);

    let header = Vec::from_iter(table.lines().next().unwrap().split_whitespace());
    assert_eq!(header, ["TIME", "LEVEL", "EVENT", "TEXT"]);
    let is_that_event = |line: &str| line.contains(&level) && line.contains(&name) && line.ends_with(&text);
    assert!(table.lines().any(is_that_event), "{table}");
}

#[test]
#[ignore = "needs script"]
fn a_shell_runs_the_lines_that_were_typed_before_it_was_ready() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    // `script` gives the shell a terminal.
    let mut script = Command::new("script");
    script.args(["-qec", &format!("{} shell", env!("CARGO_BIN_EXE_reknit")), "/dev/null"]);
    script.env("REKNIT_ENDPOINTS", &client.nodes).env("XDG_STATE_HOME", client.folder.path());
    let mut shell =
        script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("`script` is installed");
    shell.stdin.take().unwrap().write_all(b"put typed/a 1\nput typed/b 2\nls typed/\nexit\n").unwrap();

    let output = String::from_utf8_lossy(&shell.wait_with_output().unwrap().stdout).into_owned();

    let is_listed = |key: &str| output.lines().any(|line| line.starts_with(key));
    assert!(is_listed("typed/a  ") && is_listed("typed/b  "), "{output}");
}

#[test]
fn conflicts_of_several_pages_are_all_listed() {
    let folder = tempfile::tempdir().unwrap();
    let port = free_port();
    let node = Server::start(folder.path(), port, &["--port", &port.to_string(), "--policies", "c=siblings"]);
    let client = Client::of(&[node.http.port]);
    let rows: String = (0..2200).map(|number| format!("c 100%/{:04},{number}\n", number % 1100)).collect();
    assert!(client.run_with(&["import", "-"], format!("key,value\n{rows}").as_bytes()).status.success());

    let all: Json = serde_json::from_str(&client.ok(&["conflicts", "-o", "json"])).unwrap();

    let keys = all["items"].as_array().unwrap().iter().map(|item| item["key"].as_str().unwrap());
    assert!(keys.eq((0..1100).map(|number| format!("c%20100%25/{number:04}"))));
    assert_eq!(all["next"], Json::Null);
    assert_eq!(client.ok(&["conflicts"]).lines().count(), 1101);
}

#[test]
fn an_option_is_honoured_or_refused() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    client.ok(&["put", "a", "1"]);
    std::fs::write(client.folder.path().join("file"), "key,value\na,2\n").unwrap();

    for words in [
        "del --prefix a --yes --ack 9",
        "del --prefix a --yes --if-match other",
        "import file --strings-only",
        "--token-file file serve --check-config",
        "serve --print-config --check-config --tokens-file missing",
        "secret -o json",
    ] {
        assert_eq!(client.code(&Vec::from_iter(words.split(' '))), 2, "{words}");
    }
    assert_eq!(client.ok(&["get", "a"]), "1");
}

#[test]
fn a_script_runs_all_its_lines_and_ends_with_its_first_failure() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    let code = |script: &str| {
        let mut shell = command(client.folder.path(), &["shell", "--node", &client.nodes]);
        std::fs::write(client.folder.path().join("script"), script).unwrap();
        let script = std::fs::File::open(client.folder.path().join("script")).unwrap();
        shell.env("XDG_STATE_HOME", client.folder.path()).stdin(script).output().unwrap().status.code()
    };

    assert_eq!(code("get a\nfrobnicate\nput a 1\n"), Some(3));
    assert_eq!(code("# a comment\n\nget a\n"), Some(0));
}

#[test]
fn an_increment_with_an_idempotency_key_counts_once() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    let first = ["incr", "100% n", "2.5", "--ttl", "1h", "--idempotency-key", "first"];

    assert_eq!([client.ok(&first), client.ok(&first)], ["2.5\n", "2.5\n"]);
    assert_eq!(client.ok(&["incr", "100% n", "-1", "--idempotency-key", "second"]), "1.5\n");
    assert_eq!(client.code(&["incr", "100% n", "--idempotency-key", "first"]), 2);
    assert_eq!(Client::of(&[free_port(), node.http.port]).code(&first), 5, "another node would add again");
    assert_eq!(client.ok(&["get", "100% n"]), "1.5");
    client.ok(&["put", "text", "red"]);
    assert_eq!(client.code(&["incr", "text", "--idempotency-key", "third"]), client.code(&["incr", "text"]));
}

#[test]
fn a_watch_that_may_have_missed_deletes_fails_unless_a_part_is_allowed() {
    let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let [stranger, node] = folders.each_ref().map(Server::alone);
    let (first, client) = (Client::of(&[stranger.http.port]), Client::of(&[node.http.port]));
    first.ok(&["put", "elsewhere", "1"]);
    client.ok(&["put", "here", "1"]);
    let line = first.ok(&["watch", "--since", "start", "-n", "1", "-o", "json"]);
    let line: Json = serde_json::from_str(&line).unwrap();
    let watch = ["watch", "--since", line["next"].as_str().unwrap(), "-n", "1"];

    let (refused, allowed) = std::thread::scope(|scope| {
        let allowed = scope.spawn(|| client.ok(&[&watch[..], &["--partial"]].concat()));
        (client.run(&watch), allowed.join().unwrap())
    });

    assert_eq!((refused.status.code(), refused.stdout.len()), (Some(7), 0), "{refused:?}");
    assert!(allowed.contains("here"), "{allowed}");
}
