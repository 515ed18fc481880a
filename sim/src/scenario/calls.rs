//! Steps in which a client calls the real [`Store`](reknit::Store) of a node: their syntax, in both directions.

use std::fmt;
use std::time::Duration;

use reknit::internals::model::Version;

use super::Step;
use super::figures::{duration, show_duration};
use super::lexer::{LineReader, SyntaxError, show_key, show_word};

/// In the last command of a `redis` step, this stands for the reply before it.
pub(crate) const ITEM: &str = "<item>";

/// Whether these are the commands of a worker, who takes an item and then reads the key of that name.
pub(crate) fn uses_item(commands: &[Vec<String>]) -> bool {
    matches!(commands, [_, .., last] if last.iter().any(|word| word == ITEM))
}

/// A script that runs one command on one key: `EVAL SCRIPT 1 KEY COMMAND ARGUMENT...`.
pub(crate) const COMMAND_SCRIPT: &str = "return(redis.call(ARGV[1],KEYS[1],unpack(ARGV,2)))";

/// The command that [`COMMAND_SCRIPT`] runs. Any other stays as it is.
pub(crate) fn without_script(words: &[String]) -> Vec<String> {
    match words {
        [_, script, _, key, name, rest @ ..] if script == COMMAND_SCRIPT => {
            [name, key].into_iter().chain(rest).cloned().collect()
        }
        _ => words.to_vec(),
    }
}

/// A script that replaces a string, and logs the new value in a list: `EVAL SCRIPT 1 LIST STRING VALUE`. Like the scripts of job
/// libraries, it does not declare all its keys.
pub(crate) const LOGGING_SCRIPT: &str =
    "return{redis.call('GETSET',ARGV[1],ARGV[2]),redis.call('RPUSH',KEYS[1],ARGV[2])}";

/// A script that gives a job its id, as those of job libraries do: `EVAL SCRIPT 1 NAME:id`.
pub(crate) const NUMBER_SCRIPT: &str = "return(redis.call('INCR',KEYS[1]))";

/// The commands of a step, with a command or a transaction in place of each of these two scripts.
pub(crate) fn without_scripts(commands: &[Vec<String>]) -> Vec<Vec<String>> {
    if let [words] = commands
        && let [_, script, _, list, string, value] = &words[..]
        && script == LOGGING_SCRIPT
    {
        let commands: [&[&str]; 4] =
            [&["MULTI"], &["GETSET", string, value], &["RPUSH", list, value], &["EXEC"]];
        return commands.iter().map(|words| words.iter().map(ToString::to_string).collect()).collect();
    }
    commands.iter().map(|words| without_script(words)).collect()
}

/// Maximum number of keys that `limit=` can ask for.
const LIMIT_MAX: usize = 1000;

/// A call of a node's store.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct StoreCall {
    /// The operation.
    pub kind: CallKind,
    /// `is ANSWER`: the answer that the client must get.
    pub expected: Option<String>,
}

/// The operation of a [`StoreCall`]. Keys and prefixes are percent-decoded.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum CallKind {
    /// `read N KEY`
    Read(Vec<u8>),
    /// `list N PREFIX [limit=5] [reverse]`: reads all pages.
    List {
        /// The beginning of the keys.
        prefix: Vec<u8>,
        /// Keys on each page.
        limit: Option<usize>,
        /// Whether the keys descend.
        is_reverse: bool,
    },
    /// `watch N PREFIX [limit=5]`: feeds a mirror with the changes after its cursor.
    Watch {
        /// The beginning of the keys.
        prefix: Vec<u8>,
        /// With a limit, the client asks once. Otherwise, it goes on until its mirror is current.
        limit: Option<usize>,
    },
    /// `apply N put KEY VALUE and delete KEY …`: atomic steps.
    Apply(Vec<ApplyPart>),
    /// `incr N KEY AMOUNT`
    Increment(Vec<u8>, i64),
    /// `purge N PREFIX`
    Purge(Vec<u8>),
    /// `export N PREFIX`
    Export(Vec<u8>),
    /// `import N`: imports the last complete export.
    Import,
    /// `redis N INCR hits and GET hits`: the commands of one connection, each with its arguments.
    Redis(Vec<Vec<String>>),
}

/// One part of `apply`.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct ApplyPart {
    /// The key.
    pub key: Vec<u8>,
    /// The change.
    pub action: PartAction,
    /// The condition on the key.
    pub guard: Option<Guard>,
}

/// The change of an [`ApplyPart`].
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum PartAction {
    /// `put KEY VALUE [size=70000] [ttl=5s]`
    Put {
        /// The value, or its beginning.
        value: String,
        /// The value is filled up to this many bytes.
        size: Option<usize>,
        /// The time to live.
        ttl: Option<Duration>,
    },
    /// `delete KEY`
    Delete,
    /// `add KEY AMOUNT`
    Add(i64),
    /// `check KEY`
    Check,
}

/// The condition of an [`ApplyPart`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Guard {
    /// `if=absent`
    Absent,
    /// `if=read`: the key is as the last `read` found it. Without one, it is absent.
    AsRead,
}

impl CallKind {
    /// The step in which a client makes this call at a node.
    pub(crate) fn at(self, node: &str) -> Step {
        Step::Call { node: node.to_owned(), call: StoreCall { kind: self, expected: None } }
    }

    pub(crate) fn verb(&self) -> &'static str {
        match self {
            CallKind::Read(_) => "read",
            CallKind::List { .. } => "list",
            CallKind::Watch { .. } => "watch",
            CallKind::Apply(_) => "apply",
            CallKind::Increment(..) => "incr",
            CallKind::Purge(_) => "purge",
            CallKind::Export(_) => "export",
            CallKind::Import => "import",
            CallKind::Redis(_) => "redis",
        }
    }

    /// The key, if the call is about exactly one.
    pub(crate) fn key(&self) -> Option<&[u8]> {
        match self {
            CallKind::Read(key) | CallKind::Increment(key, _) => Some(key),
            CallKind::Apply(operations) if operations.len() == 1 => Some(&operations[0].key),
            _ => None,
        }
    }
}

impl StoreCall {
    /// The call of one Redis command with its expected reply.
    pub(crate) fn expecting(command: &[String], reply: &str) -> StoreCall {
        StoreCall { kind: CallKind::Redis(vec![command.to_vec()]), expected: Some(reply.to_owned()) }
    }
}

type KindReader = fn(&mut LineReader<'_>) -> Result<CallKind, SyntaxError>;

/// Reads `N OPERANDS [is ANSWER]`.
pub(super) fn read_call(line: &mut LineReader<'_>, read: KindReader) -> Result<Vec<Step>, SyntaxError> {
    let (node, kind) = (line.node()?, read(line)?);
    let expected = if line.operands.skip("is") || line.operands.skip("expect") {
        let answer = line.take("an answer")?;
        if answer.is("siblings") && line.peek().is_some() {
            return Err(answer.error("a call answers 'conflict' for several values; only 'get' counts them"));
        }
        Some(answer.text.clone())
    } else {
        None
    };
    Ok(vec![Step::Call { node, call: StoreCall { kind, expected } }])
}

pub(super) fn read_list(line: &mut LineReader<'_>) -> Result<CallKind, SyntaxError> {
    let (prefix, limit) = (line.prefix()?, read_limit(line)?);
    Ok(CallKind::List { prefix, limit, is_reverse: line.operands.skip("reverse") })
}

pub(super) fn read_watch(line: &mut LineReader<'_>) -> Result<CallKind, SyntaxError> {
    Ok(CallKind::Watch { prefix: line.prefix()?, limit: read_limit(line)? })
}

pub(super) fn read_increment(line: &mut LineReader<'_>) -> Result<CallKind, SyntaxError> {
    Ok(CallKind::Increment(line.key()?, line.number("an amount such as 5")?))
}

pub(super) fn read_apply(line: &mut LineReader<'_>) -> Result<CallKind, SyntaxError> {
    let mut operations = vec![read_operation(line)?];
    while line.operands.skip("and") {
        operations.push(read_operation(line)?);
    }
    Ok(CallKind::Apply(operations))
}

pub(super) fn read_redis(line: &mut LineReader<'_>) -> Result<CallKind, SyntaxError> {
    let mut commands = Vec::new();
    while commands.is_empty() || line.operands.skip("and") {
        let mut words = vec![line.take("a Redis command")?.text.clone()];
        while line.peek().is_some_and(|word| !word.is("and") && !word.is("is")) {
            words.push(line.take("an argument")?.text.clone());
        }
        commands.push(words);
    }
    Ok(CallKind::Redis(commands))
}

fn read_operation(line: &mut LineReader<'_>) -> Result<ApplyPart, SyntaxError> {
    const WORDS: [&str; 4] = ["put", "delete", "add", "check"];
    let word = line.take("'put', 'delete', 'add' or 'check'")?;
    if !WORDS.iter().any(|known| word.is(known)) {
        return Err(word.unknown("operation", WORDS));
    }
    let key = line.key()?;
    let action = match word.text.as_str() {
        "put" => PartAction::Put {
            value: line.take("a value")?.text.clone(),
            size: option(line, "size=", |text| number_up_to(text, Version::VALUE_BYTES_MAX))?,
            ttl: option(line, "ttl=", duration)?,
        },
        "delete" => PartAction::Delete,
        "add" => PartAction::Add(line.number("an amount such as 5")?),
        _ => PartAction::Check,
    };
    let guard = option(line, "if=", |text| match text {
        "absent" => Ok(Guard::Absent),
        "read" => Ok(Guard::AsRead),
        _ => Err(format!("found 'if={text}', expected if=absent or if=read")),
    })?;
    Ok(ApplyPart { key, action, guard })
}

fn read_limit(line: &mut LineReader<'_>) -> Result<Option<usize>, SyntaxError> {
    option(line, "limit=", |text| number_up_to(text, LIMIT_MAX))
}

fn number_up_to(text: &str, max: usize) -> Result<usize, String> {
    let number = text.parse().ok().filter(|number| (1..=max).contains(number));
    number.ok_or_else(|| format!("'{text}' is not a number from 1 to {max}"))
}

/// Takes the next word if it begins with `name`, and parses the rest of it.
fn option<T>(
    line: &mut LineReader<'_>,
    name: &str,
    read: impl FnOnce(&str) -> Result<T, String>,
) -> Result<Option<T>, SyntaxError> {
    let is_next = line.peek().is_some_and(|word| !word.quoted && word.text.starts_with(name));
    is_next.then(|| line.figure(name, |text| read(&text[name.len()..]))).transpose()
}

/// Takes the next word if it is this keyword.
/// The operands that follow the node, each after a blank.
impl CallKind {
    /// The words of a step after its verb and its key, if it has any.
    pub(crate) fn operands(&self) -> Option<String> {
        match self {
            CallKind::Increment(_, amount) => Some(amount.to_string()),
            CallKind::Read(_) | CallKind::Import => None,
            _ => Some(StoreCall { kind: self.clone(), expected: None }.to_string().trim_start().to_owned()),
        }
    }
}

impl fmt::Display for StoreCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let show_limit =
            |limit: &Option<usize>| limit.map_or(String::new(), |limit| format!(" limit={limit}"));
        match &self.kind {
            CallKind::Read(key) | CallKind::Purge(key) | CallKind::Export(key) => {
                write!(f, " {}", show_key(key))?;
            }
            CallKind::List { prefix, limit, is_reverse } => {
                let direction = if *is_reverse { " reverse" } else { "" };
                write!(f, " {}{}{direction}", show_key(prefix), show_limit(limit))?;
            }
            CallKind::Watch { prefix, limit } => write!(f, " {}{}", show_key(prefix), show_limit(limit))?,
            CallKind::Apply(operations) => {
                let operations: Vec<String> = operations.iter().map(ApplyPart::to_string).collect();
                write!(f, " {}", operations.join(" and "))?;
            }
            CallKind::Increment(key, amount) => write!(f, " {} {amount}", show_key(key))?,
            CallKind::Import => {}
            CallKind::Redis(commands) => {
                let argument = |word: &String| match word.as_str() {
                    "and" | "is" => format!("{word:?}"),
                    _ => show_word(word),
                };
                let command = |words: &Vec<String>| words.iter().map(argument).collect::<Vec<_>>().join(" ");
                write!(f, " {}", commands.iter().map(command).collect::<Vec<_>>().join(" and "))?;
            }
        }
        self.expected.iter().try_for_each(|answer| write!(f, " is {}", show_word(answer)))
    }
}

impl fmt::Display for ApplyPart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = show_key(&self.key);
        match &self.action {
            PartAction::Put { value, size, ttl } => {
                write!(f, "put {key} {}", show_word(value))?;
                size.iter().try_for_each(|size| write!(f, " size={size}"))?;
                ttl.iter().try_for_each(|ttl| write!(f, " ttl={}", show_duration(*ttl)))?;
            }
            PartAction::Delete => write!(f, "delete {key}")?,
            PartAction::Add(amount) => write!(f, "add {key} {amount}")?,
            PartAction::Check => write!(f, "check {key}")?,
        }
        match self.guard {
            None => Ok(()),
            Some(Guard::Absent) => f.write_str(" if=absent"),
            Some(Guard::AsRead) => f.write_str(" if=read"),
        }
    }
}
