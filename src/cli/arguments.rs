//! The arguments of `reknit`.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use encoding_rs::Encoding;

use super::backup::{BackupArguments, RestoreArguments};
use super::bench::Bench;
use super::check::CheckArguments;
use super::explain::ExplainArguments;
use super::keys::{self, KeyPrefix};
use super::options::{OutputFormat, Resolution, duration};
use super::serve::ServeArguments;
use super::sizes::SizesArguments;
use crate::client::RequestOptions;
use crate::model::{Amount, Key};

const EXIT_CODES: &str =
    "A key is any text, such as users/john or 100%. For other bytes, use the notation $'\\xFF'.

Exit codes:
  0  success
  1  the node failed
  2  invalid arguments, or a value that cannot be stored
  3  the key does not exist
  4  a condition was false, or there is a conflict such as concurrent values
  5  no node answered in time, or a sync did not finish; a write may have been stored
  6  the token is missing or unknown, or does not have the required rights
  7  data was left out; the message names the option that allows this";

/// Run a node of a reknit cluster, or read and write its keys.
///
/// `reknit serve` starts a node. All other commands talk to a running node.
#[derive(Parser)]
#[command(name = "reknit", version = crate::model::release::text(), after_help = EXIT_CODES)]
pub struct Arguments {
    /// URLs of nodes, separated by commas; the first one that answers is used
    #[arg(
        long = "node",
        env = "REKNIT_ENDPOINTS",
        value_delimiter = ',',
        default_value = "http://127.0.0.1:8080",
        value_name = "URL",
        global = true
    )]
    pub nodes: Vec<String>,
    /// Bearer token; other users can see arguments, so prefer the variable or --token-file [env:
    /// REKNIT_TOKEN]
    #[arg(long, value_name = "TOKEN", global = true, allow_hyphen_values = true)]
    pub token: Option<String>,
    /// File with the bearer token [env: REKNIT_TOKEN_FILE; REKNIT_TOKEN has precedence]
    #[arg(long, value_name = "FILE", conflicts_with = "token", global = true)]
    pub token_file: Option<PathBuf>,
    /// Certificate authority (PEM) of https:// nodes
    #[arg(long, env = "REKNIT_CA", value_name = "FILE", global = true)]
    pub ca: Option<PathBuf>,
    /// Send the token to http:// nodes on other hosts, for a network that encrypts by itself
    #[arg(long, env = "REKNIT_INSECURE_TOKENS", global = true)]
    pub insecure_tokens: bool,
    /// Output format; `raw` prints the node's response unchanged, or one key per line
    #[arg(short, long, default_value = "table", global = true)]
    pub output: OutputFormat,
    /// Maximum time for a node to answer
    #[arg(long, default_value = "30s", value_parser = duration, value_name = "TIME", global = true)]
    pub timeout: Duration,
    #[command(subcommand)]
    pub command: CliCommand,
}

/// A command of the program.
#[derive(Subcommand)]
pub enum CliCommand {
    /// Run a node; without arguments, on http://127.0.0.1:8080 with its data in ./data
    Serve(ServeArguments),
    #[command(flatten)]
    Client(ClientCommand),
    /// Run commands interactively, with history and completion of keys
    Shell,
    /// Create a bearer token: prints its line for tokens_file to standard output, and the token to standard
    /// error
    Token(TokenArguments),
    /// Verify the data of a stopped node or a backup, and save what is sound
    Check(CheckArguments),
    /// Create a random secret for cluster_secret or cluster_secret_file
    Secret,
    /// Create and renew certificates
    Cert {
        #[command(subcommand)]
        command: CertCommand,
    },
    /// Print a completion script for a shell
    Completions {
        /// The shell
        shell: Shell,
    },
    /// Write the manual pages to a directory
    Man {
        /// Directory to write to; created if it does not exist
        directory: PathBuf,
    },
}

/// A command that talks to a node.
#[derive(Subcommand)]
pub enum ClientCommand {
    /// Print a value byte for byte
    Get {
        /// The key, such as users/john
        #[arg(value_parser = keys::parse_key())]
        key: Key,
        /// Number of nodes to read from: local, majority or a number; the newest value wins
        #[arg(long, value_name = "NODES")]
        read: Option<String>,
    },
    /// Store a value
    #[command(alias = "set")]
    Put {
        /// The key, such as users/john
        #[arg(value_parser = keys::parse_key())]
        key: Key,
        /// The value; `-` reads it from standard input, `@FILE` from a file
        #[arg(allow_hyphen_values = true)]
        value: String,
        /// Media type [default: detected as JSON, text or bytes]
        #[arg(short = 't', long = "type", value_name = "TYPE")]
        content_type: Option<String>,
        /// Time to live, such as 1h
        #[arg(long, value_name = "TIME")]
        ttl: Option<String>,
        #[command(flatten)]
        options: WriteArguments,
    },
    /// Delete a key, or all keys with a prefix
    #[command(aliases = ["rm", "delete"])]
    Del {
        /// The key, such as users/john
        #[arg(value_parser = keys::parse_key(), required_unless_present = "prefix")]
        key: Option<Key>,
        /// Delete all keys that start with this prefix, after a confirmation
        #[arg(long, value_parser = keys::parse_prefix(), conflicts_with_all = ["key", "if_match", "if_none_match"])]
        prefix: Option<KeyPrefix>,
        /// Delete without a confirmation
        #[arg(short, long, requires = "prefix")]
        yes: bool,
        #[command(flatten)]
        options: WriteArguments,
    },
    /// Add to the number in a key, and print the sum
    Incr {
        /// The key, such as visits/home
        #[arg(value_parser = keys::parse_key())]
        key: Key,
        /// The number to add, such as -3 or 2.5
        #[arg(default_value = "1", allow_negative_numbers = true, value_parser = parse_amount)]
        number: Amount,
        /// Also set a new time to live, such as 10m
        #[arg(long, value_name = "DURATION")]
        ttl: Option<String>,
        /// A unique name for this increment; a repeat within ten minutes then adds nothing. Uses only the first node
        #[arg(long, value_name = "NAME")]
        idempotency_key: Option<String>,
    },
    /// Change the time to live of a key, without writing its value again
    Expire {
        /// The key, such as session/anna
        #[arg(value_parser = keys::parse_key())]
        key: Key,
        /// The new time to live, such as 10m, or `never`
        ttl: String,
    },
    /// Replace the concurrent values of a key with one of them, or with a new value
    Resolve {
        /// The key, such as cart/anna
        #[arg(value_parser = keys::parse_key())]
        key: Key,
        #[command(flatten)]
        resolution: Resolution,
    },
    /// List keys
    Ls {
        /// Only keys that start with this prefix, such as users/
        #[arg(default_value = "", value_parser = keys::parse_prefix())]
        prefix: KeyPrefix,
        /// Group keys by their beginning up to this delimiter, such as /
        #[arg(short, long, value_name = "TEXT")]
        delimiter: Option<String>,
        /// Maximum number of keys
        #[arg(short = 'n', long, value_name = "COUNT")]
        limit: Option<usize>,
        /// List in descending order
        #[arg(short, long)]
        reverse: bool,
        /// List the values, too; with `-o raw`, as lines of JSON that `reknit import` reads
        #[arg(short = 'v', long = "values")]
        with_values: bool,
        /// With placement rules: leave out keys that no reachable node holds, and name them on standard error
        #[arg(long = "partial")]
        is_partial: bool,
    },
    /// Print changes as they happen, one per line
    Watch {
        /// Only keys that start with this prefix, such as users/
        #[arg(default_value = "", value_parser = keys::parse_prefix())]
        prefix: KeyPrefix,
        /// Start of the watch: `now`, `start` (with all existing keys), or a cursor from an earlier watch
        /// with -o json
        #[arg(long, value_name = "CURSOR", default_value = "now")]
        since: String,
        /// Also name the keys whose hash, set, sorted set, list or stream has changed
        #[arg(long)]
        collections: bool,
        /// Exit after this number of changes
        #[arg(short = 'n', long, value_name = "COUNT")]
        limit: Option<usize>,
        /// If the node cannot continue from the cursor, print all keys again instead of failing. Deletes are then missing
        #[arg(long = "partial")]
        may_be_partial: bool,
    },
    /// Export all versions with their metadata, tombstones included, as NDJSON
    Export {
        /// Only keys that start with this prefix, such as users/
        #[arg(default_value = "", value_parser = keys::parse_prefix())]
        prefix: KeyPrefix,
        /// File to write; replaced only after a complete export [default: standard output]
        #[arg(short, long, value_name = "FILE")]
        file: Option<PathBuf>,
        /// Export orphaned versions instead: old versions that could be deleted data
        #[arg(long)]
        orphaned: bool,
    },
    /// Import a CSV file with the columns key and value, JSON such as {"key": "a", "value": 1}, an export, or a
    /// dump of Consul or etcd
    Import(ImportArguments),
    /// Save a snapshot of the node's disk or of the whole cluster, for `reknit restore` and `reknit serve --restore FILE`
    Backup(BackupArguments),
    /// Write the keys of a backup to the running cluster again, for example after an accidental delete
    Restore(RestoreArguments),
    /// Show keys and bytes by prefix, and the largest keys
    Du(SizesArguments),
    /// Show or change the members of the cluster
    Members {
        #[command(subcommand)]
        change: Option<MembersCommand>,
    },
    /// Show whether the cluster is healthy, and what needs attention
    Status {
        /// Show all details and counters
        #[arg(short, long)]
        verbose: bool,
    },
    /// List the partitions with their owners, their replicas, and what moves wait for
    Partitions {
        /// Show the owners as if this member had left
        #[arg(long, value_name = "NODE")]
        without: Option<String>,
    },
    /// List conflicts, orphaned versions and corrupt records
    Conflicts {
        /// Only keys that start with this prefix, such as cart/
        #[arg(default_value = "", value_parser = keys::parse_prefix())]
        prefix: KeyPrefix,
    },
    /// List the last events of the node, such as members that went down, and conflicts
    Events,
    /// List the writes that have not left this node yet
    Unsent,
    /// Show the versions of a key on every member, and say why each member shows its value
    Explain(ExplainArguments),
    /// Compare the node with a peer now, and repair the differences
    Sync {
        /// The name of the peer
        peer: String,
        /// Only keys that start with this prefix
        #[arg(long, default_value = "", value_parser = keys::parse_prefix())]
        prefix: KeyPrefix,
        /// Only count the differences
        #[arg(long)]
        dry_run: bool,
    },
    /// Measure throughput and latency with keys of its own, and delete them afterwards
    Bench(Bench),
}

#[derive(Args)]
pub struct ImportArguments {
    /// File to import, or redis://HOST; `-` reads standard input
    pub file: PathBuf,
    /// Format of the file
    #[arg(long, default_value = "auto")]
    pub format: ImportFormat,
    /// Encoding of the file, such as windows-1252 [default: UTF-8 or UTF-16]
    #[arg(long, value_parser = encoding, value_name = "NAME")]
    pub encoding: Option<&'static Encoding>,
    /// Check the file and show what would be stored, without a node
    #[arg(long)]
    pub dry_run: bool,
    /// Leave out invalid records, and keys of a Redis that do not fit, instead of failing
    #[arg(long)]
    pub skip_invalid: bool,
    /// Accept a source that is only a part, such as an export that is cut off, or one master of a Redis cluster
    #[arg(long = "partial")]
    pub may_be_partial: bool,
    /// Leave out this many records at the start, to continue an import that has stopped
    #[arg(long, default_value = "0", value_name = "COUNT")]
    pub skip: usize,
    /// Leave out the hashes, sets, sorted sets, lists and streams of a Redis
    #[arg(long)]
    pub strings_only: bool,
}

fn encoding(name: &str) -> Result<&'static Encoding, &'static str> {
    Encoding::for_label_no_replacement(name.as_bytes())
        .ok_or("unknown encoding; use a name such as windows-1252, latin1, macintosh or shift_jis")
}

/// The format of a file to import.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum ImportFormat {
    /// Detect the format from the content
    Auto,
    /// Versions with their metadata, from `reknit export`
    Export,
    /// JSON objects with `key` and `value`, one after the other or in an array
    Json,
    /// A table whose header names the columns `key` and `value`
    Csv,
    /// The output of `consul kv export`
    Consul,
    /// The output of `etcdctl get --prefix -w json`
    Etcd,
}

#[derive(Args)]
pub struct TokenArguments {
    /// Name of the token
    pub name: String,
    /// Comma-separated list of read, write, script and admin
    #[arg(long, default_value = "read")]
    pub scopes: String,
    /// Limit the token to keys that start with this prefix
    #[arg(long, default_value = "")]
    pub prefix: String,
}

#[derive(Subcommand)]
pub enum CertCommand {
    /// Create a key and a certificate per node, and their authority unless the directory has one; replaces no file
    Create {
        /// Names of the nodes
        #[arg(required = true, value_name = "NODE")]
        names: Vec<String>,
        #[command(flatten)]
        files: CertFiles,
        /// Days for which the certificates are valid
        #[arg(long, default_value_t = CERTIFICATE_DAYS, value_parser = clap::value_parser!(u32).range(1..=CERTIFICATE_DAYS_MAX))]
        days: u32,
    },
    /// Replace the keys and certificates of nodes; they keep their hosts
    Renew {
        /// Names of the nodes
        #[arg(required_unless_present = "authority", value_name = "NODE")]
        names: Vec<String>,
        /// Extend the authority by ten years from now; the certificates that it has signed stay valid
        #[arg(long)]
        authority: bool,
        #[command(flatten)]
        files: CertFiles,
        /// Days for which the certificates are valid
        #[arg(long, default_value_t = CERTIFICATE_DAYS, value_parser = clap::value_parser!(u32).range(1..=CERTIFICATE_DAYS_MAX))]
        days: u32,
    },
    /// Create certificates that last ten years, for a cluster in which nobody renews them
    Dev {
        /// Names of the nodes
        #[arg(required = true, value_name = "NODE")]
        names: Vec<String>,
        #[command(flatten)]
        files: CertFiles,
    },
}

/// The default validity of a node's certificate. Some TLS clients refuse more than 825 days.
const CERTIFICATE_DAYS: u32 = 730;
const CERTIFICATE_DAYS_MAX: i64 = 36_500;

/// The hosts and the place of certificates.
#[derive(Args)]
pub struct CertFiles {
    /// Further host name or address of all named nodes, or with NODE=HOST of one; repeatable
    #[arg(long = "host", value_name = "HOST", requires = "names")]
    pub hosts: Vec<String>,
    /// Directory for the files
    #[arg(long, default_value = "certs", value_name = "DIRECTORY")]
    pub out: PathBuf,
}

/// A change of the members.
#[derive(Subcommand)]
pub enum MembersCommand {
    /// Make the node join the cluster of another node
    Join {
        /// Address of the other node, such as 10.0.0.7:8080
        address: String,
    },
    /// Make the node leave the cluster and stop, after other members have all its data
    Leave {
        /// Leave even if data would be lost, the others lack room, or fewer nodes remain than `replicas` asks for
        #[arg(long)]
        force: bool,
        /// Cancel the departure that the node has begun
        #[arg(long, conflicts_with = "force")]
        cancel: bool,
    },
    /// Lock a lost or stolen node out: all members refuse the certificates that it has had so far
    Revoke {
        /// Name of the node
        id: String,
        /// Revoke them even if no member with this name is known
        #[arg(long)]
        force: bool,
    },
    /// Remove a member that is down and will not return
    Remove {
        /// Name of the member
        id: String,
        /// Remove it even if it seems to be alive, or has the last copy of some keys
        #[arg(long)]
        force: bool,
    },
}

#[derive(Args)]
pub struct WriteArguments {
    /// Number of nodes that have to store the write: local, majority or a number
    #[arg(long, value_name = "NODES")]
    pub ack: Option<String>,
    /// Maximum time to wait for these nodes, such as 5s
    #[arg(long, value_name = "TIME", requires = "ack")]
    pub ack_timeout: Option<String>,
    /// Write only if the key has the version with this uuid; `*` means any version
    #[arg(long, value_name = "UUID")]
    pub if_match: Option<String>,
    /// Write only if the key does not have the version with this uuid; `*` means that it has no value
    #[arg(long, value_name = "UUID")]
    pub if_none_match: Option<String>,
}

impl WriteArguments {
    pub fn to_options(&self) -> RequestOptions {
        let query = [("ack", &self.ack), ("timeout", &self.ack_timeout)];
        let headers = [("If-Match", &self.if_match), ("If-None-Match", &self.if_none_match)];
        let given = |(name, value): (&str, &Option<String>)| Some((name.to_owned(), value.clone()?));
        let tag = |(name, uuid): (String, String)| {
            let is_tag = uuid == "*" || uuid.starts_with('"');
            (name, if is_tag { uuid } else { format!("\"{uuid}\"") })
        };
        RequestOptions {
            query: query.into_iter().filter_map(given).collect(),
            headers: headers.into_iter().filter_map(given).map(tag).collect(),
        }
    }
}

fn parse_amount(text: &str) -> Result<Amount, &'static str> {
    Amount::parse(text.as_bytes()).ok_or("use a number such as 1, -3 or 2.5")
}
