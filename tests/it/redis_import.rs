//! Imports from real servers and their dumps.

use std::process::Command;

use serde_json::{Value as Json, json};
use tempfile::TempDir;

use crate::client::Client;
use crate::redis::{Connection, Frame, RealRedis, differences, words};
use crate::server::{Server, free_port};

#[test]
#[ignore = "needs redis-server"]
fn an_import_copies_the_keys_of_a_server_and_of_its_dump() {
    let folder = TempDir::new().unwrap();
    let redis = RealRedis::start(&folder);
    let (port, redis_port) = (free_port(), free_port());
    let _node = Server::start(
        folder.path(),
        port,
        &["--port", &port.to_string(), "--redis-port", &redis_port.to_string()],
    );
    let mut connections = [redis_port, redis.port].map(Connection::to);
    let commands = |lines: &str| lines.split(", ").map(words).collect::<Vec<_>>();
    let fill = "SET /a 7, SETRANGE packed 500 x, SET brief x EX 5000, HSET h f v, SADD s m, SADD t -70000, EXPIRE h 5000, \
        ZADD z -inf a 0.25 b, XADD x 1-5 f v, XADD x 2-0 g w h -5, XADD x 3-0 f v, XDEL x 3-0, \
        SETRANGE large 2000000 x, SELECT 3, SET a//b other, SELECT 0, SAVE, CONFIG SET requirepass p@ss";
    let numbers = (-600..600_i64).map(|number| format!(" {number} {}", number.pow(5))).collect::<String>();
    let sizes = [70, 16_378, 20_000].map(|size| "w".repeat(size)).join(" ");
    connections[1].ask(&commands(&format!("RPUSH l {sizes}{numbers}, ZADD y{numbers}, HSET g{numbers}")));
    connections[1].ask(&commands(fill));
    let import = |source: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_reknit"));
        command.args(["import", source, "-o", "json", "--node", &format!("127.0.0.1:{port}")]);
        command.current_dir(&folder).env_remove("REDISCLI_AUTH").output().unwrap()
    };

    let mut dump = std::fs::read(folder.path().join("dump.rdb")).unwrap();
    dump[100] ^= 1;
    std::fs::write(folder.path().join("damaged.rdb"), dump).unwrap();
    let wrong = format!("redis://:secret@127.0.0.1:{}", redis.port);
    for (source, reason) in [("damaged.rdb", "fails its checksum"), (&wrong, "WRONGPASS")] {
        let error = String::from_utf8(import(source).stderr).unwrap();
        assert!(
            error.contains(reason) && error.contains("nothing was stored") && !error.contains("secret"),
            "{error}"
        );
    }

    for source in ["dump.rdb", &format!("redis://:p%40ss@127.0.0.1:{}", redis.port)] {
        connections[0].ask(&commands("FLUSHALL"));
        let output = import(source);
        let counts = serde_json::json!({"keys": 12, "left_out_large_value": 1});
        assert_eq!(serde_json::from_slice(&output.stdout).ok(), Some(counts), "{output:?}");
        assert_eq!(output.status.code(), Some(7), "a key is left out");
        let reads =
            commands("MGET /a packed brief a//b, TTL brief, TTL /a, SELECT 3, GET a//b, DBSIZE, SELECT 0");
        assert_eq!(differences(&mut connections, &reads), [""; 0]);
        let reads = "HGETALL h, TTL h, SMEMBERS s, SMEMBERS t, ZRANGE z 0 -1 WITHSCORES, ZRANGE y 0 -1 WITHSCORES, \
            LRANGE l 0 -1, HLEN g, HGET g -599, XRANGE x - +, XADD x 3-0 f v";
        assert_eq!(differences(&mut connections, &commands(reads)), [""; 0]);
    }
}

/// Each type in its small and its large encoding. `L` stands for a long word.
const ALL_TYPES: &str = "SET a 1 EX 315569520, SET b L, RPUSH l1 a L, SADD s1 1, SADD s2 a, SADD s3 L, ZADD z1 1 a, ZADD z2 1 L, \
    HSET h1 f v, HSET h2 f L, HSET h3 f v g w, HEXPIRE h3 900 FIELDS 1 f, HSET h4 f L g w, HEXPIRE h4 900 FIELDS 1 f, \
    XADD x 1-1 f v, XADD x 2-1 f L, XGROUP CREATE x g 0, XREADGROUP GROUP g c STREAMS x >, \
    CONFIG SET maxmemory-policy allkeys-lfu, ACL SETUSER reader on >sesame ~* +@read +select, \
    ACL SETUSER narrow on >sesame ~a +@read";
const ONLY_REDIS: &str =
    ", XNACK x g FAIL IDS 1 1-1, XADD x IDMP p i * f v, ARSET r 0 a 1 3.5 L, ARINSERT r b";

#[test]
#[ignore = "needs redis-server 8.8 and valkey-server 9"]
fn current_servers_give_the_same_keys_by_dump_by_tls_and_to_a_reader() {
    for (program, more) in [("redis-server", ONLY_REDIS), ("valkey-server", "")] {
        let (client, secure) = (Client::of(&[free_port()]), free_port());
        client.ok(&["cert", "dev", "a"]);
        let tls = format!(
            "--tls-port {secure} --tls-cert-file certs/a.pem --tls-key-file certs/a-key.pem --tls-ca-cert-file certs/ca.pem"
        );
        let server = RealRedis::start_with(program, &client.folder, &words(&tls));
        let long = |word: String| if word == "L" { "long".repeat(5000) } else { word };
        let fill = format!("{ALL_TYPES}{more}, SELECT 3, SET c 70000, SAVE");
        let fill: Vec<Vec<_>> =
            fill.split(", ").map(|line| words(line).into_iter().map(long).collect()).collect();
        let replies = Connection::to(server.port).ask(&fill);
        assert!(
            !replies.iter().any(|reply| matches!(reply, Frame::Single('-', _))),
            "{program}: {replies:?}"
        );
        let counts = |source: &str| -> Json {
            serde_json::from_str(&client.ok(&[
                "import",
                source,
                "--dry-run",
                "--skip-invalid",
                "--partial",
                "-o",
                "json",
            ]))
            .unwrap()
        };
        let (plain, secure) = (format!("127.0.0.1:{}", server.port), format!("rediss://127.0.0.1:{secure}"));
        let certified = format!("{secure}?ssl_certfile=certs/a.pem&ssl_keyfile=certs/a-key.pem");

        let all = counts("dump.rdb");
        let shown =
            ["keys", "left_out_expiring_field", "left_out_consumer_groups"].map(|name| all[name].clone());
        assert_eq!(shown, [14, 2, 1], "{program}");
        assert!(
            client
                .ok(&["import", "dump.rdb", "--dry-run", "--strings-only", "--skip-invalid"])
                .contains("left_out_hash")
        );
        assert_eq!(counts(&format!("valkey://reader:sesame@{plain}")), all);
        assert_eq!(counts(&format!("{certified}&ssl_ca_certs=certs/ca.pem")), all);
        assert_eq!(counts(&format!("redis://{plain}?db=3")), json!({"keys": 1}));
        assert_eq!(counts(&format!("redis://narrow:sesame@{plain}"))["keys"], 1);
        client.ok(&["import", &certified, "--ca", "certs/ca.pem", "--dry-run", "--skip-invalid"]);
        assert_eq!(client.code(&["import", "dump.rdb", "--dry-run"]), 7);
        assert_eq!(
            client.code(&[
                "import",
                &format!("redis://narrow:sesame@{plain}"),
                "--dry-run",
                "--skip-invalid"
            ]),
            7
        );
        assert_eq!(client.code(&["import", &format!("redis://{plain}"), "--skip", "1"]), 2);
        for (source, hint) in [(&certified, "UnknownIssuer"), (&secure.replace("ss:", "s:"), "rediss://")] {
            let error = String::from_utf8(client.run(&["import", source, "--dry-run"]).stderr).unwrap();
            assert!(error.contains(hint), "{source}: {error}");
        }
    }
}
