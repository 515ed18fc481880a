//! Runs in which clients clear or trim a collection that is large beside the bounds of its nodes. Writes and faults follow while
//! the tombstones are written.

use super::draws::Draws;
use crate::check::cells::{BITS, COUNTED_ELEMENT};
use crate::scenario::calls::COMMAND_SCRIPT;

const NODES: [&str; 3] = ["a", "b", "c"];

/// The commands for one type. `$m` is one of the first members, `$c` the one that is incremented, `$i` a new increment,
/// `$v` a new value, and `$s` and `$t` are small numbers.
struct BacklogType {
    fill: &'static str,
    element: &'static str,
    removals: &'static [&'static str],
    others: &'static [&'static str],
}

const TYPES: [BacklogType; 4] = [
    BacklogType {
        fill: "RPUSH k",
        element: "$v",
        removals: &["LTRIM k 0 $s", "LTRIM k $t -1", "LTRIM k $s $t", "LTRIM k 1 0"],
        others: &[
            "RPUSH k $v",
            "LPUSH k $v $v",
            "LPOP k",
            "RPOP k",
            "LLEN k",
            "LRANGE k $t -1",
            "LRANGE k 0 -1",
        ],
    },
    BacklogType {
        fill: "ZADD k",
        element: "$t $n",
        removals: &["ZREMRANGEBYSCORE k $s $t", "ZREMRANGEBYSCORE k 0 $t", "ZREMRANGEBYRANK k $s -$s"],
        others: &[
            "ZADD k $t $m",
            "ZADD k $t $m",
            "ZINCRBY k $i $c",
            "ZINCRBY k $i $c",
            "ZPOPMIN k",
            "ZRANK k $m",
            "ZCOUNT k $s $t",
            "ZRANGE k $t -1",
            "ZRANGE k 0 -1 WITHSCORES",
        ],
    },
    BacklogType {
        fill: "HSET k",
        element: "$n $v",
        removals: &["SET k $v PX 20"],
        others: &["HSET k $m $v", "HINCRBY k $c $i", "HINCRBY k $c $i", "HGET k $m", "HLEN k", "HGETALL k"],
    },
    BacklogType {
        fill: "XADD k * f",
        element: "$v",
        removals: &["XTRIM k MAXLEN 1", "XTRIM k MAXLEN $s"],
        others: &["XADD k * f $v", "XLEN k"],
    },
];

struct BacklogStory<'a> {
    rng: &'a mut Draws,
    /// Makes members too long for the key of a row.
    padding: String,
    values: u64,
    members: u64,
    increments: u32,
}

/// The settings and the steps of a run.
pub(super) fn story(rng: &mut Draws) -> (String, Vec<String>) {
    let of = &TYPES[*rng.pick(&[0, 0, 1, 1, 1, 2, 3])];
    let rules = *rng.pick(&["", "", "", "=1x3", "=1x2", "=2x2"]);
    let padding = "m".repeat(*rng.pick(&[0, 0, 0, 256]));
    let mut story = BacklogStory { rng, padding, values: 0, members: 0, increments: 0 };
    let (mut steps, mut at, mut nodes) = (vec!["2s set delay 1ms..20ms".to_owned()], 8000, NODES.to_vec());
    for _ in 0..2 {
        let (size, node) = (*story.rng.pick(&[8, 40, 70]), *story.rng.pick(&nodes));
        let fill = match of.fill.starts_with('X') {
            true => format!("MULTI and {}EXEC", format!("{} {} and ", of.fill, of.element).repeat(size)),
            false => format!("{}{}", of.fill, format!(" {}", of.element).repeat(size)),
        };
        story.members = 0;
        steps.push(format!("{at}ms redis {node} {}", story.fill(&fill)));
        at += 1000;
        let (mut remedy, mut running) = (None, nodes.clone());
        let mut remover = node;
        for number in 0..16 {
            let node = *story.rng.pick(&running);
            let step = match story.rng.number(0, 19) {
                roll if number == 3 || roll < 2 => {
                    remover = node;
                    format!("redis {node} {}", story.removal(of))
                }
                2..5 if number > 3 && remedy.is_none() => {
                    let faults = [
                        ("crash", "restart $r"),
                        ("crash", "restart $r"),
                        ("isolate", "heal"),
                        ("stop", "restart $r"),
                    ];
                    let (fault, end) = match nodes.len() == NODES.len() && story.rng.chance(20) {
                        true => ("leave", "wait"),
                        false => *story.rng.pick(&faults),
                    };
                    running.retain(|it| *it != remover || fault == "isolate");
                    nodes.retain(|it| *it != remover || fault != "leave");
                    remedy = Some(end.replace("$r", remover));
                    format!("{fault} {remover}")
                }
                _ => {
                    let command = *story.rng.pick(of.others);
                    format!("redis {node} {}", story.fill(command))
                }
            };
            steps.push(format!("{at}ms {step}"));
            at += story.rng.pick(&[0, 1, 3, 10]);
        }
        at += 12_000;
        steps.extend(remedy.map(|remedy| format!("{at}ms {remedy}")));
        at += 12_000;
    }
    (format!("nodes: a b c, config: {{ placement: [{rules}], stream_credit: 4000 }}"), steps)
}

impl BacklogStory<'_> {
    fn removal(&mut self, of: &BacklogType) -> String {
        let removal = if self.rng.chance(30) { "DEL k" } else { *self.rng.pick(of.removals) };
        let [before, after, last] = [0; 3].map(|_| *self.rng.pick(of.others));
        let command = match (self.rng.number(0, 3), removal.split_once(" k")) {
            (0, _) => format!("MULTI and {before} and {removal} and {after} and {last} and EXEC"),
            (1, Some((name, rest))) if !["SET", "LTRIM"].contains(&name) => {
                format!("EVAL {COMMAND_SCRIPT} 1 k {name}{rest}")
            }
            _ => removal.to_owned(),
        };
        self.fill(&command)
    }

    /// Replaces the variables. `$n` is the next of the first members.
    fn fill(&mut self, command: &str) -> String {
        let word = |word: &str| match word {
            "$m" => format!("{}m{}", self.padding, self.rng.number(1, 8)),
            "$c" => COUNTED_ELEMENT.to_owned(),
            "$s" => self.rng.number(1, 6).to_string(),
            "-$s" => format!("-{}", self.rng.number(1, 6)),
            "$t" => self.rng.number(4, 40).to_string(),
            "$n" => {
                self.members += 1;
                format!("{}m{}", self.padding, self.members)
            }
            "$v" => {
                self.values += 1;
                format!("v{}", self.values)
            }
            "$i" => {
                self.increments += 1;
                (1_u64 << (self.increments % BITS)).to_string()
            }
            _ => word.to_owned(),
        };
        command.split(' ').map(word).collect::<Vec<_>>().join(" ")
    }
}
