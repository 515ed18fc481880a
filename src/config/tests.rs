use std::path::PathBuf;

use expect_test::{Expect, expect};

use std::time::Duration;

use super::*;
use crate::node::settings::Timing;

fn pairs(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
    pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

/// Loads `text` as a file called `node.yaml`; errors name it without its folder.
fn load(text: &str, variables: &[(&str, &str)], flags: &[(&str, &str)]) -> Result<Config, String> {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("node.yaml");
    std::fs::write(&path, text).unwrap();
    let prefix = format!("{}/", folder.path().display());
    Config::load(Some(&path), pairs(variables), pairs(flags))
        .map_err(|error| error.to_string().replace(&prefix, ""))
}

/// The text of `docs/configuration.md`.
fn reference() -> String {
    let mut text = String::from(
        "# Configuration\n\nA test generates this page from the table in `src/config/keys.rs`.\n\n\
         `reknit serve [CONFIG.yaml] [--key value]…`. Each key is also a variable and a flag. Flags take precedence over \
         variables,\nvariables over the file, and the file over defaults. An unknown key, an invalid value, and a key, label or prefix\nthat stands twice in one source are errors that \
         name their place.\nA duration has a unit: `1500ms`, `1m30s`, `30d`. [Files](files.md) lists encodings and size limits.\n\n\
         - `--print-config` prints every value with its source.\n\
         - `--check-config` also tries the tokens, secrets, certificates, ports, the stored data and the backup of \
         `--restore`. It changes\n  nothing, and works beside a running node: a port in use is only a warning, and so is data \
         that changes too fast to be read.\n\
         - SIGHUP reloads the files of tokens, secrets and certificates, `log_level`, `read_only`, the intervals and the \
         delays.\n  The log names other changed keys, which need a restart.\n\n| key | variable, flag | meaning |\n|---|---|---|\n",
    );
    for key in KEYS {
        let ConfigKey { name, about, list, .. } = key;
        let (variable, flag) = (name.to_ascii_uppercase(), name.replace('_', "-"));
        let list = if *list { "; a list, separated by commas in a variable or flag" } else { "" };
        let about = about.replace('|', "\\|");
        text.push_str(&format!("| `{name}` | `REKNIT_{variable}`, `--{flag}` | {about}{list} |\n"));
    }
    text
}

#[test]
fn the_reference_in_docs_matches_the_table() {
    expect_test::expect_file!["../../docs/configuration.md"].assert_eq(&reference());
}

fn refused(text: &str, expected: &Expect) {
    let error = load(text, &[], &[]).expect_err("the file is wrong");
    expected.assert_eq(&error);
}

fn flag(name: &str, value: &str) -> Result<Config, String> {
    Config::load(None, [], pairs(&[(name, value)])).map_err(|error| error.to_string())
}

#[test]
fn the_default_is_a_standalone_node_on_loopback() {
    let config = Config::load(None, [], []).unwrap();

    assert_eq!(config.listen().to_string(), "127.0.0.1:8080");
    assert_eq!(config.advertise_address.as_str(), "127.0.0.1:8080");
    assert_eq!(config.data_dir, PathBuf::from("./data"));
    assert_eq!(config.node_id.as_str(), gethostname::gethostname().to_str().unwrap());
    assert_eq!(config.seed_nodes, []);
    assert_eq!(config.settings().timing, Timing::default());
    assert_eq!(config.warnings(), Vec::<String>::new());
}

#[test]
fn a_file_with_all_defaults_changes_nothing() {
    let file = r#"
node_id: "hostname"           # Unique node identifier
bind_address: "127.0.0.1"     # IP address to bind to
port: 8080                    # HTTP port
data_dir: "./data"            # Directory for BadgerDB storage
seed_nodes: []                # List of seed nodes for cluster joining
read_only: false              # Enable read-only mode
log_level: "info"             # Logging level (debug, info, warn, error)
gossip_interval_min: 60       # Min gossip interval (seconds)
gossip_interval_max: 120      # Max gossip interval (seconds)
sync_interval: 300            # Regular sync interval (seconds)
catchup_interval: 120         # Catch-up sync interval (seconds)
bootstrap_max_age_hours: 720  # Max age for bootstrap sync (hours)
throttle_delay_ms: 100        # Delay between sync requests (ms)
fetch_delay_ms: 50            # Delay between data fetches (ms)
"#;

    let written_out = load(file, &[], &[]).unwrap();

    let by_default = Config::load(None, [], []).unwrap();
    assert_eq!(written_out.settings(), by_default.settings());
    assert_eq!(written_out.data_dir, by_default.data_dir);
    assert_eq!(written_out.gossip_interval_max, Duration::from_secs(120));
    assert_eq!(written_out.bootstrap_max_age_hours, 720);
    assert_eq!((written_out.throttle_delay_ms, written_out.fetch_delay_ms), (100, 50));
}

#[test]
fn the_example_files_configure_three_separate_nodes() {
    for (number, seeds) in [(1, 0), (2, 1), (3, 2)] {
        let root = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
        let path = root.join(format!("examples/node{number}.yaml"));

        let config = Config::load(Some(&path), [], []).unwrap();

        assert_eq!(config.node_id.as_str(), format!("node{number}"));
        assert_eq!(config.advertise_address.as_str(), format!("127.0.0.1:808{number}"));
        assert_eq!(config.data_dir, PathBuf::from(format!("./data/node{number}")));
        assert_eq!(config.seed_nodes.len(), seeds);
    }
}

#[test]
fn flags_override_variables_and_variables_override_the_file() {
    let file = "port: 1001\nlog_level: warn\nread_only: true\n";
    let variables = [("REKNIT_PORT", "1002"), ("REKNIT_LOG_LEVEL", "error"), ("HOME", "/root")];

    let config = load(file, &variables, &[("port", "1003"), ("sync-interval", "5m")]).unwrap();

    assert_eq!(config.port, 1003);
    assert_eq!(config.log_level, LogLevel::Error);
    assert!(config.read_only);
    assert_eq!(config.sync_interval, Duration::from_secs(300));
}

#[test]
fn variables_that_kubernetes_sets_for_a_service_are_ignored() {
    let variables = [
        ("REKNIT_PORT", "tcp://10.0.0.1:8080"),
        ("REKNIT_SERVICE_HOST", "10.0.0.1"),
        ("REKNIT_SERVICE_PORT_HTTP", "8080"),
        ("REKNIT_PORT_8080_TCP_ADDR", "10.0.0.1"),
        ("REKNIT_HEADLESS_PORT", "tcp://10.0.0.1:8080"),
        ("REKNIT_NODE_ID", "a"),
    ];

    let config = load("", &variables, &[]).unwrap();

    assert_eq!((config.port, config.node_id.as_str()), (8080, "a"));
}

#[test]
fn gossip_interval_sets_minimum_and_maximum_unless_they_are_set() {
    let config = load("gossip_interval_max: 5s\ngossip_interval: 200ms\n", &[], &[]).unwrap();
    assert_eq!(config.gossip_interval_min, Duration::from_millis(200));
    assert_eq!(config.gossip_interval_max, Duration::from_secs(5));

    let config = load("gossip_interval_max: 5s\n", &[("REKNIT_GOSSIP_INTERVAL", "1s")], &[]).unwrap();
    assert_eq!(config.gossip_interval_max, Duration::from_secs(1));
}

#[test]
fn durations_need_a_unit_except_for_intervals_in_seconds() {
    let read = |value| flag("sync_interval", value).map(|config| config.sync_interval);
    assert_eq!(read("1500ms"), Ok(Duration::from_millis(1500)));
    assert_eq!(read("1h"), Ok(Duration::from_secs(3600)));
    assert_eq!(read("90"), Ok(Duration::from_secs(90)));
    assert_eq!(read("0.5"), Ok(Duration::from_millis(500)));
    for wrong in ["0", "-5", "-5s", "NaN", "inf", "1e300", "soon", "", "9000h"] {
        assert!(read(wrong).is_err(), "{wrong}");
    }

    let probe = flag("probe_interval", "500").unwrap_err();
    assert_eq!(probe, "--probe-interval: probe_interval: `500` needs a unit, such as 500ms, 60s or 1h");
}

#[test]
fn an_invalid_value_is_shown_with_its_line_and_column() {
    refused(
        "node_id: n1\nport: 80a\n",
        &expect![[r#"
            node.yaml: line 2 column 7: port: `80a` is not a port number (1 to 65535)
              |
            2 | port: 80a
              |       ^"#]],
    );
    refused(
        "seed_nodes: [\"127.0.0.1:8081\", nowhere]\n",
        &expect![[r#"
        node.yaml: line 1 column 32: seed_nodes: `nowhere` is no address: host:port with at most 255 bytes, such as 127.0.0.1:8080
          |
        1 | seed_nodes: ["127.0.0.1:8081", nowhere]
          |                                ^"#]],
    );
    refused(
        "read_only: yes\n",
        &expect![[r#"
            node.yaml: line 1 column 12: read_only: `yes` must be true or false
              |
            1 | read_only: yes
              |            ^"#]],
    );
    refused(
        "node_id: 'two words'\n",
        &expect![[r#"
        node.yaml: line 1 column 10: node_id: `two words` is no node id: 1 to 64 letters, digits, `.`, `_` or `-`
          |
        1 | node_id: 'two words'
          |          ^"#]],
    );
}

#[test]
fn an_unknown_key_is_shown_with_a_suggestion_and_a_repeated_key_is_refused() {
    refused(
        "port: 8080\nsed_nodes: []\n",
        &expect![[r#"
        node.yaml: line 2 column 1: unknown key `sed_nodes`; did you mean `seed_nodes`?
          |
        2 | sed_nodes: []
          | ^"#]],
    );
    refused(
        "port: 1\nport: 2\n",
        &expect![[r#"
            node.yaml: line 2 column 1: the key `port` is repeated
              |
            2 | port: 2
              | ^"#]],
    );
    let error = flag("prot", "1").unwrap_err();
    assert_eq!(error, "--prot: unknown key `prot`; did you mean `port`?");
    let error = load("", &[("REKNIT_NODEID", "x")], &[]).unwrap_err();
    assert_eq!(error, "REKNIT_NODEID: unknown key `nodeid`; did you mean `node_id`?");
    let error = flag("colour", "blue").unwrap_err();
    assert!(
        error.starts_with("--colour: unknown key `colour`; the known keys are node_id, bind_address"),
        "{error}"
    );
}

#[test]
fn a_file_must_be_a_mapping_of_keys_to_values() {
    refused(
        "port: [\n",
        &expect![[r#"
            node.yaml: line 1 column 7: expected a single value
              |
            1 | port: [
              |       ^"#]],
    );
    refused(
        "- port\n",
        &expect![[r#"
            node.yaml: line 1 column 1: expected a mapping of keys to values, such as `port: 8080`
              |
            1 | - port
              | ^"#]],
    );
    refused(
        "port: {a: 1}\n",
        &expect![[r#"
            node.yaml: line 1 column 7: expected a single value
              |
            1 | port: {a: 1}
              |       ^"#]],
    );
    refused(
        "data_dir:\n",
        &expect![[r#"
            node.yaml: line 1 column 9: the value is missing; leave the key out to use its default
              |
            1 | data_dir:
              |         ^"#]],
    );
    refused(
        "seed_nodes: 127.0.0.1:8081\n",
        &expect![[r#"
            node.yaml: line 1 column 13: expected a list, such as ["127.0.0.1:8081"]
              |
            1 | seed_nodes: 127.0.0.1:8081
              |             ^"#]],
    );
    assert!(load("a: &a [x,x]\nb: [*a,*a]\n", &[], &[]).is_err());
    assert!(
        load(&"#".repeat(70_000), &[], &[])
            .unwrap_err()
            .contains("the maximum for a configuration file is 65536")
    );
}

#[test]
fn a_file_with_comments_only_sets_nothing() {
    assert_eq!(load("# nothing yet\n", &[], &[]).unwrap().port, 8080);
    assert_eq!(load("", &[], &[]).unwrap().port, 8080);
}

#[test]
fn a_missing_file_is_an_error_and_is_not_created() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("config.yaml");

    let error = Config::load(Some(&path), [], []).unwrap_err();

    assert!(error.to_string().starts_with("cannot read the configuration"), "{error}");
    assert!(!path.exists());
}

#[test]
fn contradicting_intervals_are_refused_with_their_sources() {
    let error = load("gossip_interval_max: 30s\n", &[], &[]).unwrap_err();
    assert_eq!(
        error,
        "gossip_interval_min (60s, default) must not be longer than gossip_interval_max (30s, node.yaml: line 1 column 22)"
    );
    assert!(
        load("probe_interval: 5s\n", &[], &[]).unwrap_err().contains("suspect_timeout (2500ms, default)")
    );
}

#[test]
fn a_node_that_listens_on_all_interfaces_and_joins_only_dials_out() {
    let config = load(
        "node_id: a\nbind_address: 0.0.0.0\ninsecure_clients: true\nseed_nodes: [127.0.0.1:8081]\n",
        &[],
        &[],
    )
    .unwrap();
    assert_eq!(config.advertise_address.as_str(), "a.invalid:8080");
    assert!(config.warnings()[0].contains("set advertise_address"));

    let config = load("bind_address: '::'\ninsecure_clients: true\n", &[], &[]).unwrap();
    assert_eq!(config.advertise_address.as_str(), "127.0.0.1:8080");
    assert_eq!(config.warnings().len(), 2);
}

#[test]
fn clients_on_other_hosts_require_tokens_or_an_explicit_setting() {
    let file = "bind_address: 192.168.1.10\n";
    assert!(load(file, &[], &[]).unwrap_err().contains("set tokens_file"));
    let warnings = |more: &str| load(&format!("{file}tokens_file: t\n{more}"), &[], &[]).unwrap().warnings();
    assert!(warnings("tls_certificate: c\ntls_key: k\ntls_authority: a\n").is_empty());
    assert!(warnings("")[0].contains("are refused") && warnings("")[0].contains("insecure_tokens: true"));
    assert!(warnings("insecure_tokens: true\n")[0].starts_with("insecure_tokens is set"));
    assert_eq!(load(file, &[], &[("insecure-clients", "true")]).unwrap().warnings().len(), 1);
}

const SECRET: &str = "0123456789abcdefghijklmnopqrstuv";

#[test]
fn a_secret_that_is_easy_to_guess_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("secret").display().to_string();
    let from_file = |text: &str| {
        std::fs::write(&path, text).unwrap();
        load("", &[], &[("cluster-secret-file", &path)]).unwrap().cluster_secrets()
    };
    for weak in ["a", "sunshine42", &"password".repeat(4)] {
        assert!(load("", &[("REKNIT_CLUSTER_SECRET", weak)], &[]).unwrap_err().contains("too easy to guess"));
        assert!(from_file(weak).unwrap_err().contains("too easy to guess"));
    }
    assert!(from_file("\n").unwrap_err().contains("no secret"));
    let two = from_file(&format!("{SECRET}\n\n{SECRET}2\n")).unwrap();
    assert_eq!(two, [SECRET.as_bytes().to_vec(), format!("{SECRET}2").into_bytes()]);
    let both = load("", &[("REKNIT_CLUSTER_SECRET", SECRET)], &[("cluster-secret-file", &path)]);
    assert!(both.unwrap_err().contains("not both"));
}

#[test]
fn peers_on_other_hosts_require_a_secret_or_an_explicit_setting() {
    let file = "seed_nodes: [192.168.1.10:8080]\n";
    assert!(load(file, &[], &[]).unwrap_err().contains("set cluster_secret"));
    assert!(load(file, &[("REKNIT_CLUSTER_SECRET", SECRET)], &[]).is_ok());
    assert_eq!(load(file, &[], &[("insecure-peers", "true")]).unwrap().warnings().len(), 1);
}

#[test]
fn a_printed_configuration_reads_back_the_same_and_hides_the_secret() {
    let file =
        format!("node_id: 1.10\ncluster_secret: {SECRET}\nprobe_interval: 1.5s\nseed_nodes: [a:1, b:2]\n");
    let config = load(&file, &[("REKNIT_PORT", "99")], &[("log_format", "json")]).unwrap();

    let printed = config.to_yaml();

    assert!(!printed.contains(SECRET), "{printed}");
    assert!(printed.contains("port: 99                                 # REKNIT_PORT\n"), "{printed}");
    let again = load(&printed, &[("REKNIT_CLUSTER_SECRET", SECRET)], &[]).unwrap();
    assert_eq!(again.settings(), config.settings());
    assert_eq!(again.listen(), config.listen());
    assert_eq!(again.data_dir, config.data_dir);
    assert_eq!(again.log_format, config.log_format);
}

#[test]
fn policies_are_parsed_from_mappings_and_texts_and_printed_as_texts() {
    let file = "policies:\n  - {prefix: cart/, policy: siblings}\n  - \"a%20b/=lww\"\n  - prefix: log/\n    policy: history\n    strategy: fail\n";

    let config = load(file, &[], &[]).unwrap();
    let again = flag("policies", "cart/=siblings,a%20b/=lww,/log/=history:fail").unwrap();

    assert_eq!(config.policies, again.policies);
    assert_eq!(config.settings().policies.digest(), again.settings().policies.digest());
    let shown = config.to_yaml();
    assert!(shown.contains(r#"policies: ["a%20b/=lww", "cart/=siblings", "log/=history:fail"]"#), "{shown}");
    assert_eq!(load(&shown, &[], &[]).unwrap().policies, config.policies);
}

#[test]
fn an_invalid_policy_is_shown_with_its_place() {
    refused(
        "policies: [{prefix: cart/, policy: sibling}]\n",
        &expect![[r#"
            node.yaml: line 1 column 12: policies: unknown policy `sibling`: use lww, siblings, counter or history
              |
            1 | policies: [{prefix: cart/, policy: sibling}]
              |            ^"#]],
    );
    refused(
        "policies: [{prefix: cart/}]\n",
        &expect![[r#"
        node.yaml: line 1 column 12: missing field `policy`
          |
        1 | policies: [{prefix: cart/}]
          |            ^"#]],
    );
    refused(
        "policies:\n  - {prefix: a/, policy: lww}\n  - {prefix: /a/, policy: siblings}\n",
        &expect![[r#"
            node.yaml: line 2 column 3: policies: the prefix `a/` has two policies
              |
            2 |   - {prefix: a/, policy: lww}
              |     ^"#]],
    );
    refused(
        "policies: [cart]\n",
        &expect![[r#"
            node.yaml: line 1 column 12: policies: `cart` must have the form PREFIX=POLICY, such as cart/=siblings or log/=history:fail
              |
            1 | policies: [cart]
              |            ^"#]],
    );
    refused(
        "policies: siblings\n",
        &expect![[r#"
            node.yaml: line 1 column 11: expected a list, such as ["127.0.0.1:8081"]
              |
            1 | policies: siblings
              |           ^"#]],
    );
}

#[test]
fn ordinary_spellings_of_values_are_accepted() {
    let config =
        load("\u{FEFF}read_only: True\r\nforget_after: 30d\r\ntombstone_grace: 1m30s\r\n", &[], &[]).unwrap();

    assert!(config.read_only);
    assert_eq!(config.forget_after, Some(Duration::from_secs(30 * 86_400)));
    assert_eq!(config.settings().timing.tombstone_grace, Duration::from_secs(90));
}

#[test]
fn an_address_that_no_peer_can_have_is_refused() {
    assert!(flag("seed-nodes", "::1:8080").unwrap_err().contains("[::1]:8080"));
    assert!(flag("seed-nodes", "http://a:8080").unwrap_err().contains("without `http://`"));
    assert!(flag("advertise-address", "a:1,b:2").unwrap_err().contains("one address"));
    assert!(flag("seed-nodes", "[::1]:8080,a:1").is_ok());
    assert!(flag("redis-port", "8080").unwrap_err().contains("must differ"));
}

#[test]
fn the_placeholder_of_an_earlier_kubernetes_manifest_is_no_secret() {
    let placeholder = "REPLACE-THIS-WITH-A-LONG-RANDOM-TEXT";

    assert!(flag("cluster-secret", placeholder).unwrap_err().contains("placeholder"));
}

#[test]
fn the_check_of_a_start_fails_for_each_unusable_file_and_names_it() {
    let folder = tempfile::tempdir().unwrap();
    let [bad, data] = ["bad", "new/data"].map(|name| folder.path().join(name).display().to_string());
    std::fs::write(&bad, "nonsense\n").unwrap();
    let busy = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let file = format!("data_dir: {data}\nport: {}\n", busy.local_addr().unwrap().port());
    let check = |flags: &[(&str, &str)]| load(&file, &[], flags).unwrap().check_start();
    let tls = ["tls-certificate", "tls-key", "tls-authority"].map(|name| (name, bad.as_str()));

    for flags in
        [&[("tokens-file", &*bad)][..], &[("cluster-secret-file", &bad)], &[("data-dir", &bad)], &tls]
    {
        assert!(check(flags).unwrap_err().to_string().contains(&bad), "{flags:?}");
    }
    assert!(check(&[]).unwrap()[0].contains("is in use"));
    assert!(!folder.path().join("new").exists());
}

#[test]
fn a_reload_names_the_changed_keys_that_need_a_restart() {
    let started = load("port: 1\n", &[], &[]).unwrap();
    let file = format!("port: 2\nlog_level: warn\ngossip_interval: 9\ncluster_secret: {SECRET}\n");

    let keys = load(&file, &[], &[]).unwrap().keys_for_restart(&started);

    assert_eq!(keys, ["port", "advertise_address", "cluster_secret"]);
    assert_eq!(started.keys_for_restart(&started), [""; 0]);
}

#[test]
fn an_error_names_an_invisible_character_that_may_cause_it() {
    for (text, expected) in [
        ("node_id: a\nport:\u{A0}8080\nread_only: true\n", "line 2, column 6 has a no-break space (U+00A0)"),
        ("port\u{200B}: 8080\n", "line 1, column 5 has a zero-width character (U+200B)"),
        ("port: 80\u{AD}80\n", "a soft hyphen"),
    ] {
        let error = load(text, &[], &[]).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
    assert!(!load("prot: 1 # a\u{A0}b\n", &[], &[]).unwrap_err().contains("invisible"));
}

#[test]
fn a_rule_with_tags_has_two_forms() {
    let file = "placement: [{prefix: a/, partitions: 4, on: site=x, tags: true}]";
    let placement = load(file, &[], &[]).unwrap().placement;
    assert_eq!(placement, flag("placement", "a/=4@site=x+tags").unwrap().placement);
    assert_ne!(placement.digest(), flag("placement", "a/=4@site=x").unwrap().placement.digest());
}

#[test]
fn quotes_change_no_number_and_no_truth_value() {
    let file = "port: ~7001~\nread_only: ~True~\ncapacity: ~3~\nlabels: {rack: ~7~, fast: ~true~}\n\
                policies: [{prefix: ~10~, policy: counter}]\n\
                placement: [{prefix: ~20~, partitions: ~16~, replicas: ~3~, tags: ~True~}, {prefix: b, tags: ~false~}]";

    for quote in ["", "\"", "'"] {
        let config = load(&file.replace('~', quote), &[], &[]).unwrap();

        assert_eq!(config.placement, flag("placement", "20=16x3+tags,b=1").unwrap().placement);
        assert_eq!(config.policies, flag("policies", "10=counter").unwrap().policies);
        assert_eq!(config.labels, flag("labels", "rack=7,fast=true").unwrap().labels);
        assert_eq!(config.capacity, flag("capacity", "3").unwrap().capacity);
        assert!(config.port == 7001 && config.read_only);
    }
    for field in ["partitions: '4x2'", "replicas: '300'", "tags: 'yes'"] {
        assert!(load(&format!("placement: [{{prefix: a, {field}}}]"), &[], &[]).is_err(), "{field}");
    }
}

#[test]
fn a_hold_below_the_oldest_level_is_refused_with_the_way_forward() {
    let refusal = flag("max-cluster-level", "9").unwrap_err();

    assert!(refusal.contains("0.1.11") && refusal.contains("convert_old_cluster"), "{refusal}");
    assert!(flag("max-cluster-level", "12").unwrap_err().contains("use 10 to 11"));
    assert!(flag("max-cluster-level", "10").is_ok());
}

#[test]
fn a_setting_label_or_prefix_that_stands_twice_is_refused() {
    for (key, list) in [
        ("labels", "site=north,site=south"),
        ("cache_limits", "c/=1MiB,/c/=2MiB"),
        ("policies", "c/=counter,c%2F=siblings"),
        ("placement", "c/=2x1,c/=4x1"),
    ] {
        let error = load("", &[], &[(key, list)]).unwrap_err();
        assert!(error.contains(key), "{error}");
    }
    assert!(load("labels: {site: north, site: south}\n", &[], &[]).unwrap_err().contains("repeated"));
    let error = load("", &[("REKNIT_PORT", "1"), ("REKNIT_port", "2")], &[]).unwrap_err();
    assert_eq!(error, "REKNIT_port: port: REKNIT_PORT has given it another value; keep one of them");
    assert!(Config::from_settings([("node_id", "a"), ("node-id", "b")]).is_err());
    assert!(Config::from_settings([("node_id", "a"), ("node_id", "a")]).is_ok());
}

#[test]
fn a_majority_prefix_shares_no_key_with_a_cache_or_another_policy() {
    let with = |key, value| Config::from_settings([("majority_prefixes", "locks/"), (key, value)]);
    for (key, value) in
        [("policies", "lo=siblings"), ("policies", "locks/a=counter"), ("cache_limits", "locks/a=1MiB")]
    {
        let refusal = with(key, value).unwrap_err().to_string();
        assert!(refusal.contains("`locks/`") && refusal.contains(key), "{refusal}");
    }
    assert!(
        with("policies", "lo=siblings,locks/=lww").is_ok() && with("cache_limits", "pages/=1MiB").is_ok()
    );
    assert!(Config::from_settings([("majority_prefixes", "locks/,/locks/")]).is_err());
}
