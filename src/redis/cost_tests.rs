//! The rows that commands touch in a turn, and the turns that clients wait for each other.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use itertools::Itertools;

use super::catalogue::COMMANDS;
use super::tests::ask_store;
use crate::model::procedure::Procedure;
use crate::model::turn_budget::{TURN_ROWS_MAX, TurnBudget};
use crate::model::{Mode, Request};
use crate::testing::cases::few_or_all;
use crate::{Config, TestCluster};

const SMALL: u64 = 20;
const LARGE: u64 = 1000;
/// Any command may touch this many rows.
const FIXED_ROWS_MAX: u64 = 100;

/// The rows that a command may touch beyond that, by the number of elements in a collection.
type RowsMax = fn(u64) -> u64;

/// All commands with their costs.
///
/// The keys are a hash `h`, a list `l`, a set `s`, a stream `x`, a sorted set `z`, one with equal scores `y`, and a string `v`. The
/// elements have numbers as names, and `$m` is the middle one. `t` and `u` do not exist.
const COSTS: [(RowsMax, &str); 10] = [
    (
        |_| 0,
        "AUTH a | CLIENT ID | COMMAND COUNT | CONFIG GET save | DISCARD | ECHO a | EXEC | HELLO | INFO server | MULTI | PING \
         | PSUBSCRIBE a | PUBLISH a b | PUBSUB CHANNELS | PUNSUBSCRIBE | QUIT | RESET | ROLE | SCRIPT EXISTS a | SELECT 0 \
         | SENTINEL MASTERS | SLOWLOG LEN | SUBSCRIBE a | TIME | UNSUBSCRIBE | UNWATCH | WAIT 0 0 | WATCH h",
    ),
    (
        |_| 0,
        "APPEND v 1 | DECR v | DECRBY v 1 | GET v | GETEX v | GETRANGE v 0 1 | GETSET v 1 | INCR v | INCRBY v 1 | INCRBYFLOAT v 1 \
         | MGET v h | MSET v 1 t 1 | MSETNX h 1 | PSETEX t 9000 1 | SET h 1 NX | SETEX t 9 1 | SETNX h 1 | SETRANGE v 0 1 \
         | STRLEN v | SUBSTR v 0 1 | GETDEL v \
         | EXISTS h | EXPIRE h 9000 | EXPIREAT h 1900000000 | EXPIRETIME h | PEXPIRE h 9000000 | PEXPIREAT h 1900000000000 \
         | PEXPIRETIME h | PTTL h | TTL h | PERSIST h | MEMORY USAGE h | OBJECT ENCODING h | TOUCH h | TYPE h \
         | EVAL \"return redis.call('HLEN', 'h')\" 0 | EVAL_RO \"return redis.call('HLEN', 'h')\" 0 | EVALSHA $id 0 | EVALSHA_RO $id 0",
    ),
    (
        |_| 0,
        "HEXISTS h $m | HGET h $m | HINCRBY h $m 1 | HINCRBYFLOAT h $m 1 | HLEN h | HMGET h $m | HMSET h $m 1 | HRANDFIELD h \
         | HSCAN h 0 | HDEL h $m | HSETNX h $m 1 | HSET h $m 1 | HSTRLEN h $m \
         | BLMOVE l l LEFT RIGHT 1 | BRPOPLPUSH l l 1 | LMOVE l l LEFT RIGHT | RPOPLPUSH l l | BLMPOP 1 1 l LEFT | LPUSH l 0 \
         | BLPOP l 1 | LPUSHX l 0 | BRPOP l 1 | RPUSH l 0 | LMPOP 1 l RIGHT | RPUSHX l 0 | LPOP l | RPOP l | LLEN l | LRANGE l 0 9 \
         | SREM s $m | SADD s $m | SCARD s | SISMEMBER s $m | SMISMEMBER s $m | SMOVE s t $m | SPOP s | SRANDMEMBER s | SSCAN s 0 \
         | XADD x * f v | XDEL x $m-1 | XINFO STREAM x | XLEN x | XRANGE x $m + COUNT 5 | XREAD COUNT 5 STREAMS x $m \
         | XREVRANGE x $m - COUNT 5 | XSETID x 9000000000000-0 \
         | BZMPOP 1 1 z MIN | BZPOPMAX z 1 | BZPOPMIN z 1 | ZMPOP 1 z MAX | ZPOPMAX z | ZPOPMIN z | ZREM z $m | ZADD z $m $m \
         | ZCARD z | ZINCRBY z 0 $m | ZMSCORE z $m | ZRANDMEMBER z | ZRANGEBYLEX y [$m + LIMIT 0 5 | ZRANGEBYSCORE z $m +inf LIMIT 0 5 \
         | ZREVRANGEBYLEX y [$m - LIMIT 0 5 | ZREVRANGEBYSCORE z $m -inf LIMIT 0 5 | ZSCAN z 0 | ZSCORE z $m",
    ),
    // A listing reads a part of a page for each collection.
    (|_| 700, "DBSIZE | KEYS * | RANDOMKEY | SCAN 0"),
    (
        |_| 150,
        "LINDEX l $m | LRANGE l $m $m | LSET l $m 0 | ZCOUNT z $m +inf | ZLEXCOUNT y [$m + | ZRANGE z $m $m | ZRANK z $m \
         | ZREVRANGE z $m $m | ZREVRANK z $m",
    ),
    (
        |len| 4 * len,
        "HGETALL h | HKEYS h | HVALS h | LINSERT l BEFORE absent 0 | LPOS l absent | LRANGE l 0 -1 | LREM l 0 absent | SMEMBERS s \
         | SORT l | SORT_RO l | SUNION s t | XRANGE x - + | ZRANGE z 0 -1 | ZUNION 2 z t",
    ),
    (
        |len| 10 * len,
        "SDIFF s s | SINTER s s | SINTERCARD 2 s s | ZDIFF 2 z s | ZINTER 2 z s | ZINTERCARD 2 z s",
    ),
    (
        |len| 40 * len,
        "COPY s t | SDIFFSTORE t s u | SINTERSTORE t s s | SUNIONSTORE t s u | ZDIFFSTORE t 2 z u | ZINTERSTORE t 2 z s \
         | ZRANGESTORE t z 0 -1 | ZUNIONSTORE t 2 z u | SORT l STORE t | MOVE s 1 | RENAME s t | RENAMENX s t",
    ),
    (
        |_| 2000,
        "DEL h | UNLINK s | SET h 1 | EXPIRE s 0 | LTRIM l 0 0 | XTRIM x MAXLEN 1 | ZREMRANGEBYLEX y - (9 | ZREMRANGEBYRANK z 1 -1 \
         | ZREMRANGEBYSCORE z 1 +inf",
    ),
    (|_| 5000, "FLUSHDB | FLUSHALL"),
];

/// One node, with the budget of its turns.
struct CountedNode {
    cluster: TestCluster,
    budget: Arc<TurnBudget>,
}

impl CountedNode {
    fn new(rules: &str) -> CountedNode {
        let config =
            Config::from_settings([("node_id", "any"), ("placement", rules)]).expect("these are valid");
        let mut settings = config.settings();
        settings.timing.scrub_interval = None;
        // A step of a removal then has 16 elements.
        settings.bounds.step_entries = 512;
        let (cluster, found) =
            (TestCluster::with_settings(1, 1, settings, &config), Arc::new(OnceLock::new()));
        let place = Arc::clone(&found);
        let find = Procedure::new(0, move |reader| {
            place.set(reader.budget()?.clone()).expect("it runs once");
            None
        });
        cluster.run(cluster.store(0).ask(Request::Procedure(find), Duration::ZERO)).expect("the node runs");
        CountedNode { cluster, budget: Arc::clone(found.get().expect("the procedure has run")) }
    }

    fn ask(&self, lines: &str) -> String {
        self.cluster.run(ask_store(self.cluster.store(0), lines))
    }

    /// Makes a key the collection of this many elements, unless it has most of them.
    fn fill(&self, key: &str, len: u64) {
        let (count, add, element) = match key {
            "h" => ("HLEN", "HSET h", "$i 1"),
            "l" => ("LLEN", "RPUSH l", "$i"),
            "s" => ("SCARD", "SADD s", "$i"),
            "x" => ("XLEN", "MULTI", "| XADD x $i-1 f v"),
            "y" => ("ZCARD", "ZADD y", "0 $i"),
            "z" => ("ZCARD", "ZADD z", "$i $i"),
            _ => return,
        };
        if !self.ask(&format!("{count} {key}"))[1..].parse().is_ok_and(|has: u64| has * 4 > len * 3) {
            let elements = (0..len).map(|number| element.replace("$i", &number.to_string())).join(" ");
            self.ask(&format!("DEL {key} | {add} {elements}{}", if key == "x" { " | EXEC" } else { "" }));
            // The tally of a new collection follows in steps.
            self.cluster.advance(Duration::from_secs(3));
        }
    }

    /// The replies, and the most rows in one millisecond until the node rests. No turn lasts longer on a virtual clock.
    fn measure(&self, lines: &str) -> (String, u64) {
        let (mut before, reply, mut most) = (self.budget.spent(), self.ask(lines), 0);
        while self.budget.spent() > before {
            most = most.max(self.budget.spent() - std::mem::replace(&mut before, self.budget.spent()));
            self.cluster.advance(Duration::from_millis(1));
        }
        (reply, most)
    }
}

fn name_of(line: &str) -> String {
    line.split(' ').next().unwrap_or_default().to_lowercase()
}

fn costs() -> impl Iterator<Item = (RowsMax, &'static str)> {
    COSTS.into_iter().flat_map(|(rows, lines)| lines.split(" | ").map(move |line| (rows, line)))
}

#[test]
fn each_command_of_the_catalogue_has_a_cost() {
    let known = Vec::from_iter(costs().map(|(_, line)| name_of(line)));
    let mut missing = COMMANDS.iter().map(|spec| spec.name).filter(|name| !known.iter().any(|it| it == name));
    assert_eq!(missing.join(" "), "", "add them to COSTS");
}

#[test]
fn no_command_touches_more_rows_in_a_turn_than_its_cost() {
    let mut faults = Vec::new();
    for (len, stride) in [(SMALL, 1), (LARGE, few_or_all(11, 1))] {
        let node = CountedNode::new("");
        for (rows_max, line) in costs().step_by(stride) {
            let spec = super::catalogue::find(name_of(line).as_bytes()).unwrap();
            // Listings meet a collection, too.
            line.split(' ').chain(["h"]).for_each(|key| node.fill(key, len));
            node.measure("SELECT 1 | FLUSHDB | SELECT 0 | DEL t | SET v 1");
            let (source, has_function) = ("return 1", spec.function().is_some());
            let id = super::script_cache::script_id(source.as_bytes());
            let line =
                line.replace("$m", &(len / 2).to_string()).replace("$id", str::from_utf8(&id).unwrap());
            // Alone, a read runs outside the turn.
            let lines = if has_function {
                format!("SCRIPT LOAD \"{source}\" | MULTI | {line} | EXEC")
            } else {
                line.clone()
            };

            let (reply, rows) = node.measure(&lines);

            let is_refused = has_function && !reply.contains("+QUEUED *1 ") || reply.contains("+QUEUED *1 -");
            if is_refused || rows > FIXED_ROWS_MAX + rows_max(len) {
                faults.push(format!("{line} on {len} elements: {rows} rows, {reply:.120}"));
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn a_long_pipeline_keeps_its_order_and_lets_other_clients_pass() {
    let keys = (0..LARGE).map(|number| format!("k{number} 1")).join(" ");
    let script = "EVAL \"for i = 1, 300000 do end\" 0".to_owned();
    for (rules, long) in
        [("", "LREM l 0 absent"), ("=2x1", "LREM l 0 absent"), ("", &format!("MSET {keys}")), ("", &script)]
    {
        let node = CountedNode::new(rules);
        node.fill("l", LARGE);
        let one = node.measure(long).1;
        let count = (6 * TURN_ROWS_MAX / one) as usize;
        let pipeline = (0..count).map(|number| format!("{long} | RPUSH order {number}")).join(" | ");
        let (store, before) = (node.cluster.store(0), node.budget.spent());
        let other = async { (ask_store(store, "HSET other f 1").await, node.budget.spent() - before) };

        let (_, (reply, waited)) =
            node.cluster.run(async { tokio::join!(biased; ask_store(store, &pipeline), other) });

        assert_eq!(reply, ":1");
        assert!(waited < 3 * (TURN_ROWS_MAX + one), "{long:.20}: the other client waited for {waited} rows");
        let order = node.ask("LRANGE order 0 -1");
        assert_eq!(order.split(' ').skip(2).step_by(2).join(" "), (0..count).join(" "), "{long:.20}");
    }
}

#[test]
fn the_tombstones_of_many_small_hashes_follow_their_script() {
    let node = CountedNode::new("");
    let fields = (0..12).map(|number| format!("'f{number}', 1")).join(", ");
    let each = |call: &str| format!("EVAL \"for i = 1, 600 do redis.call({call}) end\" 0");
    node.measure(&each(&format!("'HSET', i, {fields}")));

    let (_, rows) = node.measure(&each("'DEL', i"));

    assert!(rows < TURN_ROWS_MAX + 600 * 70, "{rows} rows in one turn");
    assert_eq!(node.ask("EXISTS 1 300 600"), ":0");
}

#[test]
fn a_command_that_must_be_refused_reads_no_elements() {
    let node = CountedNode::new("");
    node.fill("l", LARGE);
    let (reply, rows) = node.measure(&format!("SORT l{} STORE t", " GET #".repeat(66)));
    assert!(reply.contains("can make 65536 changes") && rows < FIXED_ROWS_MAX, "{rows} rows: {reply}");

    let read_only = Request::SetMode { mode: Mode::ReadOnly };
    node.cluster.run(node.cluster.store(0).ask(read_only, Duration::ZERO)).unwrap();
    for lines in ["LREM l 0 absent", "SORT l STORE t", "MULTI | SET v 1 NX | LRANGE l 0 -1 | EXEC"] {
        let (reply, rows) = node.measure(lines);
        assert!(reply.contains("-READONLY") && rows < FIXED_ROWS_MAX, "{lines}: {rows} rows: {reply}");
    }
}
