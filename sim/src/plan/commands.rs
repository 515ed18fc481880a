//! Draws Redis commands on collections, in the language of scenarios.

use super::draws::Draws;
use crate::check::cells::{BITS, COUNTED_ELEMENT};
use crate::scenario::calls::COMMAND_SCRIPT;

/// Writes and reads of one type. The first write adds an element, and the last removes one.
///
/// `$k` and `$o` are keys, `$m` is a member and `$c` one that is incremented. `$v` is a new value, `$n` a new number,
/// `$s` a small score, and `$i` a new increment.
type TypeCommands = (&'static [&'static str], &'static [&'static str]);

const HASH: TypeCommands = (
    &[
        "HSET $k x $v y $v $c $n",
        "HSET $k $m $v",
        "HSET $k $c $n",
        "HINCRBY $k $c $i",
        "HINCRBY $k $c $i",
        "HDEL $k $m",
        "HDEL $k $c",
    ],
    &["HGETALL $k", "HGETALL $k", "HLEN $k", "HGET $k $m"],
);
const SET: TypeCommands = (&["SADD $k $m", "SADD $k x y z", "SREM $k $m"], &["SMEMBERS $k", "SCARD $k"]);
const SORTED_SET: TypeCommands = (
    &[
        "ZADD $k $n $m $n $c",
        "ZADD $k $s x $s y",
        "ZADD $k $s $m",
        "ZADD $k $n $c",
        "ZINCRBY $k $i $c",
        "ZINCRBY $k $i $c",
        "ZREM $k $c",
        "ZPOPMIN $k",
        "ZPOPMAX $k",
    ],
    &["ZRANGE $k 0 -1 WITHSCORES", "ZCARD $k"],
);
const LIST: TypeCommands = (
    &[
        "RPUSH $k $v",
        "RPUSH $k $v $v $v",
        "LPUSH $k $v $v",
        "RPUSH $k p $v",
        "LINSERT $k AFTER p $v",
        "LINSERT $k BEFORE p $v",
        "LPOP $k",
        "RPOP $k",
        "BLPOP $k 1",
        "LMOVE $k $o LEFT RIGHT",
    ],
    &["LRANGE $k 0 -1", "LLEN $k"],
);
const STREAM: TypeCommands = (&["XADD $k * f $v", "XADD $k * f $v", "XTRIM $k MAXLEN 1"], &["XLEN $k"]);

/// The clients of one run.
pub(super) struct CommandDraw {
    rng: Draws,
    keys: &'static [&'static str],
    types: Vec<TypeCommands>,
    /// The weight of deadlines among the writes.
    deadlines: u64,
    /// Makes members too long for the key of a row.
    padding: String,
    values: u64,
    increments: u32,
}

impl CommandDraw {
    pub fn new(seed: u64, keys: &'static [&'static str]) -> CommandDraw {
        let mut rng = Draws::of(seed, "commands");
        let mut types = rng.shuffled(&[HASH, HASH, HASH, SET, SORTED_SET, SORTED_SET, LIST, LIST, STREAM]);
        types.truncate(*rng.pick(&[1, 1, 2, 4]));
        let padding = "m".repeat(*Draws::of(seed, "padding").pick(&[0, 0, 0, 0, 0, 256]));
        CommandDraw { deadlines: *rng.pick(&[0, 4, 8]), padding, rng, keys, types, values: 0, increments: 0 }
    }

    /// Lets the next commands depend on this seed, and not on the earlier draws.
    pub fn reseed(&mut self, seed: u64) {
        self.rng = Draws::of(seed, "commands");
    }

    /// A step that changes a key.
    pub fn write(&mut self, node: &str) -> String {
        let step = match self.rng.number(0, 39) {
            0 => format!("delete {node} $k"),
            1 => format!("put {node} $k $v ttl=2s"),
            2..10 => {
                let (first, second, last) = (self.change(), self.change(), self.question());
                format!("redis {node} MULTI and {first} and {second} and {last} and EXEC")
            }
            35.. => format!("redis {node} {}", as_script(self.change())),
            _ => format!("redis {node} {}", self.change()),
        };
        self.fill(&step)
    }

    /// A step that adds an element.
    pub fn add(&mut self, node: &str) -> String {
        self.fill(&format!("redis {node} {}", self.types[0].0[0]))
    }

    /// A step that removes elements, or lets them expire.
    pub fn remove(&mut self, node: &str) -> String {
        let of_type = self.types[0].0[self.types[0].0.len() - 1];
        let command = *self.rng.pick(&[of_type, of_type, "DEL $k", "PEXPIRE $k 100"]);
        self.fill(&format!("redis {node} {command}"))
    }

    /// A step that reads a key.
    pub fn read(&mut self, node: &str) -> String {
        let question = self.question();
        self.fill(&format!("redis {node} {question}"))
    }

    fn change(&mut self) -> &'static str {
        let of_type = self.rng.pick(&self.types).0;
        let lives = [
            "PEXPIRE $k 400",
            "PEXPIRE $k 2000",
            "PEXPIRE $k 2000",
            "PEXPIRE $k 6000",
            "EXPIRE $k 90000",
            "PERSIST $k",
        ];
        let whole = ["DEL $k", "DEL $k", "DEL $k", "DEL $k", "SET $k $v", "SET $k $v PX 900"];
        let commands = self.rng.weighted(&[(16, of_type), (2, &whole[..]), (self.deadlines, &lives[..])]);
        commands[self.rng.number(1, commands.len() as u64) as usize - 1]
    }

    fn question(&mut self) -> &'static str {
        let of_type = self.rng.pick(&self.types).1;
        let commands = self
            .rng
            .weighted(&[(3, of_type), (1, &["TYPE $k", "EXISTS $k", "GET $k", "PEXPIRETIME $k"][..])]);
        commands[self.rng.number(1, commands.len() as u64) as usize - 1]
    }

    /// Replaces the variables. The check of cells reads puts and increments from the bits of a number.
    fn fill(&mut self, step: &str) -> String {
        let key = *self.rng.pick(self.keys);
        let word = |word: &str| {
            self.values += u64::from(matches!(word, "$v" | "$n"));
            self.increments += u32::from(word == "$i");
            match word {
                "$k" => key.to_owned(),
                "$o" => (*self.rng.pick(self.keys)).to_owned(),
                "$m" => format!("{}{}", self.padding, self.rng.pick(&["x", "y", "z"])),
                "$s" => self.rng.number(0, 6).to_string(),
                "$c" => COUNTED_ELEMENT.to_owned(),
                "$v" => format!("v{}", self.values),
                "$n" => (self.values << BITS).to_string(),
                "$i" => (1_u64 << (self.increments % BITS)).to_string(),
                _ => word.to_owned(),
            }
        };
        step.split(' ').map(word).collect::<Vec<_>>().join(" ")
    }
}

/// A script that runs a command, unless that blocks, has two keys, or has a reply that Lua would change.
fn as_script(command: &str) -> String {
    let is_plain = !["BL", "LMOVE", "ZINCRBY", "ZPOP", "SET"].iter().any(|name| command.starts_with(name));
    match command.split_once(" $k").filter(|_| is_plain) {
        Some((name, rest)) => format!("EVAL {COMMAND_SCRIPT} 1 $k {name}{rest}"),
        None => command.to_owned(),
    }
}
