//! The client on a terminal, which `script` of util-linux provides.

use std::io::Write;
use std::process::{Child, Command, Stdio};

use crate::client::Client;
use crate::server::{Server, eventually};

/// Starts `reknit` on a terminal, whose output goes to the file `screen`.
fn on_terminal(client: &Client, arguments: &str) -> Child {
    let screen = std::fs::File::create(client.folder.path().join("screen")).unwrap();
    let mut script = Command::new("script");
    script.args(["-qfec", &format!("exec {} {arguments}", env!("CARGO_BIN_EXE_reknit")), "/dev/null"]);
    script.env("REKNIT_ENDPOINTS", &client.nodes).env("XDG_STATE_HOME", client.folder.path());
    let child = script.env("TERM", "xterm").stdin(Stdio::piped()).stdout(screen).spawn();
    child.expect("`script` is installed")
}

fn screen(client: &Client) -> String {
    String::from_utf8_lossy(&std::fs::read(client.folder.path().join("screen")).unwrap()).into_owned()
}

#[test]
#[ignore = "needs script"]
fn control_characters_of_other_clients_do_not_reach_the_terminal() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    let value = "seen\x1b]0;title\x07\u{9b}2J";
    node.http.put("/kv/a", "text/plain", value.as_bytes());
    node.http.put("/kv/%1B%C2%9B", "text/plain", b"1");

    for arguments in [
        "get a",
        "get a -o raw",
        "get a -o json",
        "ls -v",
        "ls -v -o raw",
        "export",
        "watch --since start -n 2",
    ] {
        let mut child = on_terminal(&client, arguments);
        let _keyboard = child.stdin.take();
        assert!(child.wait().unwrap().success());

        let screen = screen(&client);
        assert!(
            screen.contains("seen") && !screen.contains(['\x1b', '\x07', '\u{9b}']),
            "{arguments}: {screen:?}"
        );
    }
    assert_eq!(client.ok(&["get", "a"]), value);
}

#[test]
#[ignore = "needs script"]
fn ctrl_c_ends_a_command_and_not_the_shell() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    node.http.put("/kv/a", "text/plain", b"watched");
    let mut shell = on_terminal(&client, "shell");
    let mut keyboard = shell.stdin.take().unwrap();

    for round in 1..=2 {
        keyboard.write_all(b"watch --since start\n").unwrap();
        eventually("the watch runs", || screen(&client).matches("watched").count() == round);
        keyboard.write_all(b"\x03").unwrap();
        eventually("the prompt is back", || {
            screen(&client).rsplit("watched").next().unwrap().contains("reknit>")
        });
    }
    keyboard.write_all(b"put b {\"x\": 1}\nexit\n").unwrap();

    assert!(shell.wait().unwrap().success());
    assert_eq!(client.ok(&["get", "b"]), "{\"x\": 1}");
}
