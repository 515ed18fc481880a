//! The program still offers every name that the documents of the last release show.
//!
//! `release_names.txt` has one line for each. The test writes the lines of the current program to
//! `target/tmp/offered.txt`; at a release, add its new lines from there.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::Path;

use reknit::internals::model::ClusterLevel;
use serde_json::Value as Json;

use crate::client::Client;
use crate::server::{Server, command, eventually, free_port};

type Names = BTreeSet<String>;

#[test]
fn every_name_of_the_last_release_is_still_offered() {
    let folder = tempfile::tempdir().unwrap();
    let mut offered = Names::new();
    add_commands(folder.path(), &[], &mut offered);
    add_served(folder.path(), &mut offered);
    let lines: String = offered.iter().map(|line| format!("{line}\n")).collect();
    std::fs::write(Path::new(env!("CARGO_TARGET_TMPDIR")).join("offered.txt"), lines).unwrap();
    let released = include_str!("release_names.txt");
    let scenario_schema = include_str!("../../docs/scenario.schema.json");
    let source = ["src", "actor/runtime/src"].map(texts_under).concat();
    let is_offered = |line: &str| match line.split_once(' ').unwrap() {
        _ if offered.contains(line) => true,
        ("field", name) => scenario_schema.contains(&format!("\"{name}\": {{")),
        ("verb", word) => ["|", ")"].iter().any(|end| scenario_schema.contains(&format!("{word}{end}"))),
        // Some events and counters need faults that only the simulator can cause.
        ("event" | "counter", name) => source.contains(&format!("\"{name}\"")),
        _ => false,
    };

    let lost: Vec<&str> = released.lines().filter(|line| !is_offered(line)).collect();

    assert!(released.lines().count() > 1000);
    assert!(lost.is_empty(), "programs of the last release use these names: {lost:#?}");
    for unknown in ["arguments get --melt", "event melted", "metric melt", "field melt", "verb melt"] {
        assert!(!is_offered(unknown), "{unknown}");
    }
}

#[test]
fn the_program_and_its_peers_name_the_release_that_the_documents_list() {
    let folder = tempfile::tempdir().unwrap();
    let (first, port) = (Server::alone(&folder), free_port());
    let seed = format!("127.0.0.1:{}", first.http.port);
    let arguments = ["--node-id", "b", "--port", &port.to_string(), "--seed-nodes", &seed];
    let second = Server::start(folder.path(), port, &arguments);
    let (number, commit) = (env!("CARGO_PKG_VERSION"), reknit_commit::current!());

    for node in [&first, &second] {
        let (client, version) = (Client::of(&[node.http.port]), node.http.get("/version").json());
        assert_eq!([&version["version"], &version["commit"]], [number, commit]);
        assert_eq!(client.ok(&["--version"]), format!("reknit {number} ({commit})\n"));
        let names_it = |line: &&str| line.split_whitespace().skip(6).take(2).eq([number, commit]);
        eventually("both members show it", || client.ok(&["members"]).lines().filter(names_it).count() == 2);
    }
    let level = ClusterLevel::LATEST.number();
    let mut rows = include_str!("../../docs/compatibility.md").lines();
    let row = rows.rfind(|row| row.starts_with("| 0.1.")).unwrap();
    assert!(
        row.starts_with(&format!("| {number} |")) && row.contains(&format!("| {} | {level} |", level + 1))
    );
    assert!(include_str!("../../CHANGELOG.md").contains(&format!("\n## {number}\n")));
}

/// The text of all files below a folder of the repository, apart from tests.
fn texts_under(folder: impl AsRef<Path>) -> String {
    let entries = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(folder)).unwrap();
    let paths = entries.map(|entry| entry.unwrap().path());
    let paths = paths.filter(|path| !path.to_string_lossy().ends_with("tests.rs"));
    let text = |path: &Path| String::from_utf8_lossy(&std::fs::read(path).unwrap()).into_owned();
    paths.map(|path| if path.is_dir() { texts_under(&path) } else { text(&path) }).collect()
}

/// Adds the flags and variables in the help of a command, and those of the commands below it.
fn add_commands(folder: &Path, words: &[&str], names: &mut Names) {
    let output = command(folder, &[words, &["--help"]].concat()).env("COLUMNS", "1000").output().unwrap();
    let help = String::from_utf8(output.stdout).unwrap();
    let mut add = |word: &str| names.insert(format!("arguments {}", [words, &[word]].concat().join(" ")));
    let listed = help.split_once("\nCommands:\n").map_or("", |(_, rest)| rest.split("\n\n").next().unwrap());
    let commands = listed.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    let commands: Vec<&str> = commands.filter(|name| !["", "help"].contains(name)).collect();
    let heads = help.lines().filter(|line| line.starts_with("  -") || line.starts_with("      --"));
    let flags = heads.flat_map(|head| head.split_whitespace().take_while(|word| word.starts_with('-')));
    for word in flags.map(|flag| flag.trim_end_matches(',')).chain(commands.iter().copied()) {
        add(word);
    }
    let variables = help.split("[env: ").skip(1).filter_map(|rest| rest.split(['=', ';', ']']).next());
    names.extend(variables.map(|name| format!("variable {name}")));
    commands.iter().for_each(|name| add_commands(folder, &[words, &[name]].concat(), names));
}

/// Adds the API, the metrics and the Redis commands of one of two nodes.
fn add_served(folder: &Path, names: &mut Names) {
    let [port, redis_port, peer_port] = [(); 3].map(|()| free_port());
    let start = |port, words: String| Server::start(folder, port, &words.split(' ').collect::<Vec<_>>());
    let node = start(port, format!("--node-id a --port {port} --redis-port {redis_port}"));
    let _peer = start(peer_port, format!("--node-id b --port {peer_port} --seed-nodes 127.0.0.1:{port}"));
    eventually("both nodes store a write", || node.http.put("/kv/k?ack=2", "text/plain", b"v").status == 200);

    for sample in node.http.get("/metrics").text().lines().filter(|line| !line.starts_with('#')) {
        let (series, _) = sample.rsplit_once(' ').unwrap();
        let (metric, labels) = series.split_once('{').unwrap_or((series, ""));
        names.insert(format!("metric {metric}"));
        let labels = labels.split(',').filter_map(|label| label.split_once('='));
        names.extend(labels.map(|(label, _)| format!("label {metric} {label}")));
    }
    OpenApi { document: &node.http.get("/openapi.json").json(), names }.add_all();

    let mut redis = TcpStream::connect(("127.0.0.1", redis_port)).unwrap();
    redis.write_all(b"*2\r\n$7\r\nCOMMAND\r\n$4\r\nLIST\r\n").unwrap();
    let mut lines = BufReader::new(redis).lines().map(Result::unwrap);
    let count: usize = lines.next().unwrap()[1..].parse().unwrap();
    names.extend(lines.take(2 * count).skip(1).step_by(2).map(|name| format!("redis {name}")));
}

/// Collects the routes, parameters, statuses, headers, fields and constants of an OpenAPI document.
struct OpenApi<'a> {
    document: &'a Json,
    names: &'a mut Names,
}

fn entries(object: &Json) -> impl Iterator<Item = (&String, &Json)> {
    object.as_object().into_iter().flatten()
}

fn items(array: &Json) -> impl Iterator<Item = &Json> {
    array.as_array().into_iter().flatten()
}

impl<'a> OpenApi<'a> {
    fn add_all(&mut self) {
        let document = self.document;
        for (name, _) in entries(&document["components"]["schemas"]) {
            self.names.insert(format!("schema {name}"));
        }
        for (path, methods) in entries(&document["paths"]) {
            for (method, operation) in entries(methods) {
                self.add_operation(&format!("http {} {path}", method.to_uppercase()), operation);
            }
        }
    }

    fn add_operation(&mut self, at: &str, operation: &'a Json) {
        self.names.insert(format!("{at} id {}", operation["operationId"].as_str().unwrap()));
        for parameter in items(&operation["parameters"]) {
            let [place, name] = ["in", "name"].map(|field| self.resolved(parameter)[field].as_str().unwrap());
            self.names.insert(format!("{at} {place} {name}"));
        }
        self.add_content(&format!("{at} body "), &operation["requestBody"]);
        for (status, response) in
            entries(&operation["responses"]).filter(|(status, _)| status.as_str() < "400")
        {
            self.names.insert(format!("{at} {status}"));
            for (header, _) in entries(&self.resolved(response)["headers"]) {
                self.names.insert(format!("{at} {status} header {header}"));
            }
            self.add_content(&format!("{at} {status} "), response);
        }
        self.add_content("http problem ", &self.document["components"]["responses"]["Problem"]);
    }

    fn add_content(&mut self, at: &str, body: &'a Json) {
        for (_, content) in entries(&self.resolved(body)["content"]) {
            self.add_fields(at, &content["schema"]);
            self.add_fields(at, &content["x-itemSchema"]);
        }
    }

    fn add_fields(&mut self, at: &str, schema: &'a Json) {
        let schema = self.resolved(schema);
        if !schema.is_object() {
            return;
        }
        for (name, inner) in entries(&schema["properties"]) {
            self.names.insert(format!("{at}.{name}"));
            self.add_fields(&format!("{at}.{name}"), inner);
        }
        for value in items(&schema["enum"]).chain(schema.get("const")) {
            self.names.insert(format!("{at} = {value}"));
        }
        for inner in ["oneOf", "anyOf", "allOf"].into_iter().flat_map(|kind| items(&schema[kind])) {
            self.add_fields(at, inner);
        }
        self.add_fields(&format!("{at}[]"), &schema["items"]);
        self.add_fields(&format!("{at}.*"), &schema["additionalProperties"]);
    }

    fn resolved(&self, part: &'a Json) -> &'a Json {
        let target = part["$ref"].as_str().map(|path| self.document.pointer(&path[1..]).unwrap());
        target.map_or(part, |target| self.resolved(target))
    }
}
