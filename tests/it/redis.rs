//! Sends the same random commands, transactions and scripts to a real redis-server and to a node, and compares all
//! replies. `REKNIT_REDIS_SEEDS=FIRST..END` plays other seeds.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};

use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use tempfile::TempDir;

use crate::redis_types;
use crate::server::{Server, eventually, free_port};

/// `K` is a key, `V` a value, `N` a number, `F` a decimal number, `T` a time to live in seconds, `A` a deadline in
/// seconds, `D` a database, `P` a pattern, and `O` up to two options. `m` before `T` or `A` makes it milliseconds.
const COMMANDS: &str = "GET K, GET K, SET K V, SET K N, SET K V O, SET K N EX T O, SET K V PX mT O, SET K V EXAT A, \
    SET K V PXAT mA O, SETNX K V, SETEX K T V, PSETEX K mT N, GETSET K V, GETDEL K, GETEX K O, GETEX K EX T, GETEX K PXAT mA, \
    APPEND K V, STRLEN K, MGET K K K, MSET K V K N, MSET K V K, MSETNX K V K V, GETRANGE K N N, SUBSTR K N N, SETRANGE K D V, \
    INCR K, INCR K, DECR K, INCRBY K N, DECRBY K N, INCRBY K V, INCRBYFLOAT f F, GET f, INCR f, DEL f, DEL K K, UNLINK K, \
    EXISTS K K, TOUCH K K, TYPE K, RENAME K K, RENAMENX K K, COPY K K O, COPY K K DB D O, MOVE K D, EXPIRE K T O, \
    PEXPIRE K mT O, EXPIREAT K A O, PEXPIREAT K mA, PERSIST K, TTL K, PTTL K, EXPIRETIME K, PEXPIRETIME K, KEYS P, DBSIZE, \
    SCAN 0 MATCH P COUNT 1000, SELECT D, PING, ECHO V, PUBLISH K V, GET, NOTHING K";
const KEYS: [&str; 10] = ["a", "b", "c", "/a", "", "a//b", "a/../b", "\0", "\0db1/a", "ä/."];
const VALUES: [&str; 9] = ["", "x", "hello", "7", "-1", "007", " 1", "1.5", "\0\r\n"];
const NUMBERS: [&str; 9] =
    ["0", "1", "2", "-1", "-3", "10", "100", "9223372036854775807", "-9223372036854775808"];
const OPTIONS: [&str; 9] = ["NX", "xx", "GT", "LT", "GET", "KEEPTTL", "PERSIST", "REPLACE", "NX"];
const PATTERNS: [&str; 7] = ["*", "a*", "/*", "?", "[^a]*", "a/[./]*", "\\a"];

/// Calls the command in its arguments, and shows the types of the result.
const CALLS: [&str; 4] = [
    "redis.setresp(3) local reply = redis.call(unpack(ARGV)) return {type(reply), reply == nil, reply}",
    "return redis.call(unpack(ARGV))",
    "local reply = redis.pcall(unpack(ARGV)) return {type(reply), reply}",
    "redis.call('INCR', 'before') local reply = redis.call(unpack(ARGV)) redis.call('INCR', 'after') return reply",
];

/// Each is the end of `return …`.
const EXPRESSIONS: &str = r#"{1, 2.9, -2.9, 'a', true, false, {ok = 'fine'}, {err = 'BAD thing'}, {{}}, nil, 7}
redis.status_reply('DONE')
redis.error_reply('BAD thing')
redis.sha1hex('abc')
{pcall(redis.call, 'INCR')} and {pcall(error, 'x')}
{xpcall(function() error('x', 0) end, function(text) return text .. 'y' end)}
redis.call('SET', 'n', 1.5) and redis.call('SET', 'm', 1e15) and redis.call('MGET', 'n', 'm')
redis.call('SET', 'n', {})
redis.call()
redis.call('MULTI')
nothing
1 +
{tostring(1.5), tostring(nil), tonumber('0x10'), select('#', unpack({1, nil, 3}, 1, 3)), math.floor(-1.5)}
{cjson.encode({1, 'a/"\n\1', {x = true}, {}, 0.1, cjson.null, 1e20}), cjson.encode({[1] = 1, [3] = 3})}
{cjson.decode('{"a":[1,2.5,"\\u00e4",null]}').a[3], cjson.decode('[null]')[1] == cjson.null}
cjson.decode('{')
cjson.decode(cjson.encode({'\128\4\0/"', {}})), cjson.decode(' [ ] ')
{cjson.decode('"\\ud83d\\ude00\\u0000\\n"'), cjson.decode('1767225600.1428571') == 1767225600.1428571}
table.concat(cjson.decode('[Infinity, -inf, NaN, 0x10, +1, 01, 1e999, -0.5E-3]'), ' ')
(('[1,] [,1] {"a"} {"a":1,} {1:1} "\\ud83d" "\\u12" "\\x" "a .5 1x tru [1]] - [1} {}'):gsub('%S+', function(text) return tostring((pcall(cjson.decode, text))) end))
{{double = 3.5}, {double = 3}, {double = 1e300}, {double = 1/0}, {double = '1'}, {map = {a = {1}}}, {set = {a = true}}}
{{big_number = '123'}, {verbatim_string = {format = 'md', string = 'text'}}, {verbatim_string = {}}}
(('1e-7 1e-6 0.00012345 0.0012345678 12345.1234567 -2.5e-9 1e18 9e18 1e21 1.234567890123456e22 -1e999'):gsub('%S+', function(text) return redis.call('ECHO', text + 0) end))
{type(cjson), type(rawget(_G, 'redis')), type(next(bit)), redis.set_repl(redis.REPL_ALL)}
{redis.pcall('GET').err, {cmsgpack.unpack_one('\1\2\3', 1)}, {cmsgpack.unpack_limit('\1\2\3', 5, 1)}}
cmsgpack.pack(1, -200, 1.5, 0.1, 'a', ('\255'):rep(40), {1, {}}, {a = false}, nil, 2^40)
{cmsgpack.unpack(cmsgpack.pack({1, 'a', {2}}, 70000))}
{bit.band(255, 60, 15), bit.bor(1, 2^31), bit.bxor(5, 1), bit.bnot(0), bit.lshift(1, 33), bit.rshift(-1, 28)}
{bit.arshift(-16, 2), bit.rol(2^31, 1), bit.bswap(1), bit.tohex(255), bit.tohex(-2, -4), bit.tobit(2^32 + 1)}
(function() local t = {3, 1, 2} table.sort(t) table.insert(t, 1, 0) table.insert(t, 9) return table.concat(t, '-') end)()
{('ab'):rep(3), ('x'):rep(-1), string.format('%5.2f %q', 1, 'a'), ('a.b'):find('.', 1, true), ('abc'):find('', 10)}
{('a b'):gsub('%w', {a = 1}), ('a b'):gsub('%w', function(x) return x == 'b' and x:upper() end), ('aaa'):gsub('a', '%%', 2)}"#;

const PATTERN_PARTS: &str =
    "a b . %a %d %s %W [ab] [^a] [a-c%d] []] %b() %f[%w] ( ) () (a) (.-) * + - ? ^ $ %1 %. % [";
const SEARCHES: [&str; 4] = [
    "return {string.find(ARGV[1], ARGV[2], ARGV[3])}",
    "return {string.match(ARGV[1], ARGV[2], ARGV[3])}",
    "return {string.gsub(ARGV[1], ARGV[2], '<%0%1>')}",
    "local all = {} for a, b in string.gmatch(ARGV[1], ARGV[2]) do all[#all + 1] = {a, b} end return all",
];

type Words = Vec<String>;

#[derive(PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Frame {
    /// The type, and the rest of the line or the bytes.
    Single(char, String),
    Many(char, Vec<Frame>),
}

pub struct Connection(BufReader<TcpStream>);

impl Connection {
    pub fn to(port: u16) -> Connection {
        eventually("the server listens", || TcpStream::connect(("127.0.0.1", port)).is_ok());
        Connection(BufReader::new(TcpStream::connect(("127.0.0.1", port)).unwrap()))
    }

    pub fn ask(&mut self, commands: &[Words]) -> Vec<Frame> {
        self.send(commands);
        commands.iter().map(|_| self.frame()).collect()
    }

    pub fn send(&mut self, commands: &[Words]) {
        let word = |word: &String| format!("${}\r\n{word}\r\n", word.len());
        let command =
            |words: &Words| format!("*{}\r\n{}", words.len(), words.iter().map(word).collect::<String>());
        self.0.get_mut().write_all(commands.iter().map(command).collect::<String>().as_bytes()).unwrap();
    }

    /// The next frame, unless none begins within 20 s.
    pub fn frame_in_time(&mut self) -> Option<Frame> {
        self.0.get_ref().set_read_timeout(Some(std::time::Duration::from_secs(20))).unwrap();
        self.0.fill_buf().is_ok().then(|| self.frame())
    }

    pub fn frame(&mut self) -> Frame {
        let mut line = String::new();
        self.0.read_line(&mut line).unwrap();
        let (kind, rest) = (line.chars().next().unwrap(), line[1..].trim_end());
        match (kind, rest.parse::<usize>()) {
            ('*' | '~' | '%', Ok(count)) => Frame::Many(
                kind,
                (0..count * if kind == '%' { 2 } else { 1 }).map(|_| self.frame()).collect(),
            ),
            ('$' | '=', Ok(length)) => {
                let mut bytes = vec![0; length + 2];
                self.0.read_exact(&mut bytes).unwrap();
                Frame::Single('"', bytes[..length].escape_ascii().to_string())
            }
            _ => Frame::Single(kind, rest.to_owned()),
        }
    }
}

/// A redis-server without persistence.
pub struct RealRedis {
    pub port: u16,
    child: Child,
}

impl RealRedis {
    pub fn start(folder: &TempDir) -> RealRedis {
        RealRedis::start_with("redis-server", folder, &[])
    }

    pub fn start_with(program: &str, folder: &TempDir, arguments: &[String]) -> RealRedis {
        let port = free_port();
        let mut command = Command::new(program);
        // `SORT … ALPHA` follows the locale, and timeouts end at a tick.
        command.args(arguments).env("LC_ALL", "C").args(["--hz", "100"]);
        command.args(["--port", &port.to_string(), "--bind", "127.0.0.1", "--save", ""]).current_dir(folder);
        RealRedis { port, child: command.stdout(Stdio::null()).spawn().expect("the server is installed") }
    }
}

impl Drop for RealRedis {
    fn drop(&mut self) {
        let _ = (self.child.kill(), self.child.wait());
    }
}

pub fn words(line: &str) -> Words {
    line.split(' ').map(str::to_owned).collect()
}

fn eval(script: &str, arguments: Words) -> Words {
    [vec!["EVAL".into(), script.into(), "0".into()], arguments].concat()
}

struct Generator {
    rng: ChaCha8Rng,
    now: u64,
    has_collections: bool,
    /// The times to live that are left. Each is used once, so that the two clocks cannot decide a comparison.
    times: Vec<u64>,
}

impl Generator {
    fn pick(&mut self, all: &[&str]) -> String {
        (*all.choose(&mut self.rng).unwrap()).to_owned()
    }

    fn command(&mut self) -> Words {
        if self.has_collections {
            return redis_types::command(&mut self.rng);
        }
        let template = self.pick(&COMMANDS.split(", ").collect::<Vec<_>>());
        template.split(' ').flat_map(|word| self.fill(word)).collect()
    }

    fn fill(&mut self, word: &str) -> Words {
        vec![match word {
            "K" => self.pick(&KEYS),
            "V" => self.pick(&VALUES),
            "N" => self.pick(&NUMBERS),
            "F" => self.pick(&["0.5", "-1.25", "3", "1e2", "x", ".25"]),
            "D" => self.pick(&["0", "0", "1", "15", "16", "-1"]),
            "P" => self.pick(&PATTERNS),
            "O" => return (0..self.rng.random_range(0..3)).map(|_| self.pick(&OPTIONS)).collect(),
            "T" | "mT" | "A" | "mA" if self.rng.random_ratio(1, 8) => self.pick(&["0", "-5", "x"]),
            "T" | "mT" | "A" | "mA" => {
                let time = self.times.swap_remove(self.rng.random_range(0..self.times.len()));
                let seconds = time + if word.ends_with('A') { self.now } else { 0 };
                (seconds * if word.starts_with('m') { 1000 } else { 1 }).to_string()
            }
            _ => word.to_owned(),
        }]
    }

    /// A command or a script.
    fn call(&mut self) -> Words {
        match self.rng.random_range(0..60) {
            0..3 | 12..18 if self.has_collections && !self.rng.random_ratio(1, 10) => self.command(),
            0 => words(&self.pick(&["FLUSHDB", "FLUSHALL ASYNC", "FLUSHDB x"])),
            1 | 2 => words("MGET before after"),
            3..12 => eval(&self.pick(&CALLS), self.command()),
            12..18 => {
                let parts: Vec<&str> = PATTERN_PARTS.split(' ').collect();
                let pattern = (0..self.rng.random_range(1..5)).map(|_| self.pick(&parts)).collect();
                let text = (0..self.rng.random_range(0..9))
                    .map(|_| self.pick(&["a", "a", "b", "1", " ", "(", ")", "]"]))
                    .collect();
                eval(&self.pick(&SEARCHES), vec![text, pattern, self.pick(&["1", "2", "-2", "20"])])
            }
            _ => self.command(),
        }
    }

    fn commands(&mut self) -> Vec<Words> {
        if !self.rng.random_ratio(1, 6) {
            return vec![self.call()];
        }
        let mut all = Vec::new();
        if self.rng.random() {
            // Redis also aborts after some commands that change nothing, so these writes have an effect.
            all.push(words("WATCH w"));
            all.push(words(&self.pick(&["SET w 1", "INCR w", "DEL w", "GET w", "SET a 1", "UNWATCH"])));
        }
        all.push(words("MULTI"));
        all.extend((0..self.rng.random_range(0..6)).map(|_| self.call()));
        all.push(words(&self.pick(&["EXEC", "EXEC", "EXEC", "DISCARD"])));
        all
    }
}

/// Whether the replies to a command mean the same.
fn agree(command: &Words, ours: &Frame, theirs: &Frame) -> bool {
    let has = |names: &[&str]| command.iter().any(|word| names.contains(&word.as_str()));
    match (ours, theirs) {
        (Frame::Many(kind, ours), Frame::Many(other, theirs)) => {
            let (mut ours, mut theirs) = (Vec::from_iter(ours), Vec::from_iter(theirs));
            if has(&["XINFO"]) && ours.contains(&&Frame::Single('"', "length".into())) {
                // Redis has further fields about its own structures.
                return kind == other
                    && ours.chunks(2).all(|field| theirs.chunks(2).any(|same| same == field));
            }
            if has(&Vec::from_iter(redis_types::UNORDERED.split(' '))) {
                ours.sort();
                theirs.sort();
            }
            kind == other
                && ours.len() == theirs.len()
                && ours.iter().zip(theirs).all(|(a, b)| agree(command, a, b))
        }
        // Errors of scripts name lines and hashes, and those of unknown commands give different hints.
        (Frame::Single('-', ours), Frame::Single('-', theirs)) if has(&["EVAL", "NOTHING"]) => {
            ours.split(' ').next() == theirs.split(' ').next()
        }
        (Frame::Single(':', ours), Frame::Single(':', theirs))
            if has(&["TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME"]) =>
        {
            let (ours, theirs): (i64, i64) = (ours.parse().unwrap(), theirs.parse().unwrap());
            let slack = if has(&["PTTL", "PEXPIRETIME"]) { 100_000 } else { 100 };
            ours == theirs || ours.min(theirs) > 0 && (ours - theirs).abs() <= slack
        }
        _ => ours == theirs,
    }
}

/// Sends commands to both servers, and describes the replies that differ.
pub fn differences(connections: &mut [Connection; 2], commands: &[Words]) -> Vec<String> {
    let [ours, theirs] = connections.each_mut().map(|connection| connection.ask(commands));
    let (mut queued, mut found) = (Vec::new(), Vec::new());
    for (command, (ours, theirs)) in commands.iter().zip(ours.iter().zip(&theirs)) {
        let mut pairs = vec![(command, ours, theirs)];
        match (command[0].as_str(), ours, theirs) {
            ("MULTI", ..) => queued.clear(),
            ("EXEC", Frame::Many(_, ours), Frame::Many(_, theirs)) if ours.len() == theirs.len() => {
                pairs = queued
                    .drain(..)
                    .zip(ours.iter().zip(theirs))
                    .map(|(command, (a, b))| (command, a, b))
                    .collect();
            }
            _ => queued.push(command),
        }
        pairs.retain(|(command, ours, theirs)| !agree(command, ours, theirs));
        found.extend(
            pairs.iter().map(|(command, ours, theirs)| {
                format!("{command:?}\n  node:  {ours:?}\n  Redis: {theirs:?}")
            }),
        );
    }
    found
}

#[test]
#[ignore = "needs redis-server"]
fn a_node_answers_as_redis_does() {
    let folder = TempDir::new().unwrap();
    let redis = RealRedis::start(&folder);
    let (port, redis_port) = (free_port(), free_port());
    let _node = Server::start(
        folder.path(),
        port,
        &["--port", &port.to_string(), "--redis-port", &redis_port.to_string()],
    );
    let mut connections = [redis_port, redis.port].map(Connection::to);

    let scripts: Vec<Words> =
        EXPRESSIONS.lines().map(|line| eval(&format!("return {line}"), Vec::new())).collect();
    let found = differences(&mut connections, &scripts);
    connections.iter_mut().for_each(|connection| drop(connection.ask(&[words("HELLO 3")])));
    let found = [found, differences(&mut connections, &scripts)].concat();
    assert!(found.is_empty(), "{}", found.join("\n"));

    let seeds = std::env::var("REKNIT_REDIS_SEEDS").unwrap_or("0..4".into());
    let (first, end) = seeds.split_once("..").unwrap();
    for seed in first.parse().unwrap()..end.parse::<u64>().unwrap() {
        for connection in &mut connections {
            connection.ask(&[
                words("RESET"),
                words("FLUSHALL"),
                words(if seed % 2 == 0 { "HELLO 2" } else { "HELLO 3" }),
            ]);
        }
        let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
        let mut generator = Generator {
            rng: ChaCha8Rng::seed_from_u64(seed),
            now,
            has_collections: seed % 4 >= 2,
            times: (1..5000).map(|n| n * 1000).collect(),
        };
        for _ in 0..if generator.has_collections { 50 } else { 25 } {
            let commands: Vec<Words> = (0..20).flat_map(|_| generator.commands()).collect();
            let found = differences(&mut connections, &commands);
            assert!(
                found.is_empty(),
                "REKNIT_REDIS_SEEDS={seed}..{}\n{}\nin {commands:?}",
                seed + 1,
                found.join("\n")
            );
        }
    }
}

#[test]
fn a_refused_connection_shows_in_log_metrics_and_verdict() {
    let (folder, port, redis) = (TempDir::new().unwrap(), free_port(), free_port());
    let arguments =
        ["--port", &port.to_string(), "--redis-port", &redis.to_string(), "--redis-max-clients", "2"];
    let node = Server::start(folder.path(), port, &arguments);
    let connect = || Connection(BufReader::new(TcpStream::connect(("127.0.0.1", redis)).unwrap()));
    let mut pool = [connect(), connect()];
    assert!(node.http.get("/health").text().contains("healthy"));

    for _ in 0..3 {
        assert_eq!(connect().frame(), Frame::Single('-', "ERR max number of clients reached".into()));
    }

    assert_eq!(pool[1].ask(&[words("PING")]), [Frame::Single('+', "PONG".into())]);
    assert!(node.http.get("/status").text().contains("refused at the limit of 2 connections"));
    let metrics = node.http.get("/metrics").text();
    assert!(metrics.contains("redis_connections 2\n") && metrics.contains("connections_refused_total 3\n"));
    assert_eq!(node.log().matches("too-many-clients").count(), 1);
}
