//! Runs the examples for clients, and compares what they print.

use std::process::Command;

use crate::server::{Server, free_port};

/// The output of an example.
fn output_of(program: &str, arguments: &[&str], variables: &[(&str, String)]) -> String {
    let mut command = Command::new(program);
    command.args(arguments).current_dir(env!("CARGO_MANIFEST_DIR")).envs(variables.iter().cloned());
    let output = command.output().unwrap_or_else(|error| panic!("cannot run {program}: {error}"));
    assert!(output.status.success(), "{program} {arguments:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
#[ignore = "needs bash, curl, python3, node and go"]
fn the_examples_for_clients_print_what_they_promise() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let url = format!("http://127.0.0.1:{}", node.http.port);
    let tour =
        "{\"name\":\"John\"}\n412\n\"key\":\"tour/john\"\n\"key\":\"tour/note\"\n\"key\":\"tour/session\"\n";
    for (program, script, expected) in [
        ("bash", "examples/tour.sh", tour),
        ("python3", "examples/service_discovery.py", "web: 10.0.0.1:80, 10.0.0.2:80\nweb: 10.0.0.2:80\n"),
        ("node", "examples/feature_flags.mjs", "dark-mode is on\ndark-mode is off\n"),
    ] {
        assert_eq!(output_of(program, &[script, &url], &[]), expected, "{script}");
    }
    // The first node does not answer.
    let nobody = format!("http://127.0.0.1:{}", free_port());
    let without_c_compiler = [("CGO_ENABLED", "0".to_owned())];
    let arguments = ["run", "examples/settings/main.go", &nobody, &url];
    assert_eq!(output_of("go", &arguments, &without_c_compiler), "limit: 25 color: blue\n");
}

#[test]
#[ignore = "needs bash"]
fn shops_that_were_offline_get_all_orders_and_resolve_a_price() {
    let reknit = env!("CARGO_BIN_EXE_reknit");

    let ports = [("NORTH_PORT", free_port().to_string()), ("SOUTH_PORT", free_port().to_string())];

    let printed = output_of("bash", &["examples/offline_shops.sh", reknit], &ports);

    let expected = "orders in the north: orders/north-1 orders/south-1\nprice of a hat in the north: 22\n";
    assert_eq!(printed, expected);
}
