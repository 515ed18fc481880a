//! Commands take `-`, pipes and symbolic links in the place of files.

use std::io::Write;
use std::os::unix::fs::{FileTypeExt, symlink};
use std::process::Stdio;

use rustix::fs::{CWD, Mode, mkfifoat};

use crate::client::Client;
use crate::server::{Server, command, eventually, free_port};

fn has_red(bytes: &[u8]) -> bool {
    bytes.windows(9).any(|part| part == b"color/red")
}

#[test]
fn output_reaches_the_place_behind_its_name() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    node.http.put("/kv/color/red", "text/plain", b"f00");
    for words in [&["backup"][..], &["backup", "--cluster"], &["export", "--file"]] {
        let client = Client::of(&[node.http.port]);
        let path = |name| client.folder.path().join(name);
        let run = |name| client.run(&[words, &[name]].concat());
        std::fs::create_dir(path("disk")).unwrap();
        for (link, target) in [("link", "disk/inner"), ("disk/inner", "new"), ("loop", "loop")] {
            symlink(target, path(link)).unwrap();
        }
        mkfifoat(CWD, path("pipe"), Mode::RWXU).unwrap();

        for name in ["-", "/dev/stdout", "/dev/fd/1"] {
            assert!(has_red(&run(name).stdout), "{words:?} {name}");
        }
        // The first round creates the target, and the second replaces it.
        for _ in 0..2 {
            assert!(run("link").status.success() && has_red(&std::fs::read(path("disk/new")).unwrap()));
            std::fs::write(path("disk/new"), "old").unwrap();
        }
        let pipe = path("pipe");
        let reader = std::thread::spawn(|| std::fs::read(pipe).unwrap());
        assert!(run("pipe").status.success() && path("pipe").metadata().unwrap().file_type().is_fifo());
        assert!(has_red(&reader.join().unwrap()));
        for name in ["loop", "disk", "nowhere/file"] {
            assert_eq!(run(name).status.code(), Some(1), "{words:?} {name}");
        }
        assert!(path("link").is_symlink() && !path("-").exists());
    }

    let unread = std::io::pipe().unwrap().1;
    let address = format!("127.0.0.1:{}", node.http.port);
    let output = command(folder.path(), &["--node", &address, "backup", "-"]).stdout(unread).output();
    assert_eq!(output.unwrap().status.code(), Some(1), "nobody has received this backup");
}

#[test]
fn a_backup_is_restored_from_a_pipe() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    client.ok(&["put", "color", "red"]);
    let backup = client.run(&["backup", "-"]).stdout;

    for name in ["-", "/dev/stdin"] {
        client.ok(&["del", "color"]);
        assert!(!client.run_with(&["restore", name], &backup[..backup.len() - 1]).status.success());
        assert_eq!(client.run_with(&["restore", name, "--dry-run"], &backup).stdout, b"color\n");
        assert_eq!(client.code(&["get", "color"]), 3);
        assert!(client.run_with(&["restore", name], &backup).status.success());
        assert_eq!(client.ok(&["get", "color"]), "red");
    }

    let (port, pipe) = (free_port(), folder.path().join("pipe"));
    let check = ["serve", "--port", &port.to_string(), "--check-config", "--restore", "-"];
    assert!(client.run_with(&check, &backup).status.success());
    mkfifoat(CWD, &pipe, Mode::RWXU).unwrap();
    std::thread::spawn(|| std::fs::write(pipe, backup).unwrap());
    let arguments = ["--port", &port.to_string(), "--node-id", "copy", "--restore", "pipe"];
    assert_eq!(Server::start(folder.path(), port, &arguments).http.get("/kv/color").text(), "red");
}

#[test]
fn settings_from_a_pipe_survive_a_reload() {
    let folder = tempfile::tempdir().unwrap();
    let (port, pipe) = (free_port(), folder.path().join("pipe"));
    mkfifoat(CWD, &pipe, Mode::RWXU).unwrap();
    std::thread::spawn(move || std::fs::write(pipe, format!("port: {port}\nread_only: true\n")).unwrap());
    let node = Server::start(folder.path(), port, &["pipe"]);

    node.signal("HUP");

    eventually("it reloads", || node.log().contains("configuration-reloaded"));
    assert_eq!(node.http.get("/status").json()["node"]["mode"], "read-only");
    let mut print = command(folder.path(), &["serve", "-", "--print-config"]);
    let mut print = print.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    print.stdin.take().unwrap().write_all(b"node_id: piped").unwrap();
    assert!(String::from_utf8(print.wait_with_output().unwrap().stdout).unwrap().contains("piped"));
}

#[test]
fn standard_input_serves_one_argument() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);

    assert!(client.run_with(&["put", "color", "@-"], b"red").status.success());
    assert!(!client.run_with(&["--token-file", "-", "put", "color", "-"], b"token").status.success());

    assert_eq!(client.run_with(&["--token-file", "-", "get", "color"], b"token").stdout, b"red");
}
