//! Runs the commands of a client against one connection to the cluster.

use std::time::Duration;

use super::arguments::ClientCommand;
use super::explain;
use super::failure::{CliFailure, check_sync};
use super::list::KeyListing;
use super::options::OutputFormat;
use super::show::{self, members_table, show, status_table};
use super::watch::{self, ChangeFilter};
use super::{many, status, transfer, value};
use crate::client::HttpClient;

/// A connection to a cluster, and the output format.
pub struct ClientSession {
    pub client: HttpClient,
    pub output: OutputFormat,
    /// Maximum time for a node to answer.
    pub timeout: Duration,
}

impl ClientSession {
    /// Runs one command.
    pub fn run(&self, command: &ClientCommand) -> Result<(), CliFailure> {
        let ClientSession { client, output, .. } = self;
        let output = *output;
        match command {
            ClientCommand::Get { key, read } => value::get(client, output, key, read.as_deref()),
            ClientCommand::Put { key, value, content_type, ttl, options } => {
                let mut options = options.to_options();
                options.query.extend(ttl.iter().map(|ttl| ("ttl".to_owned(), ttl.clone())));
                value::put(client, output, key, value, content_type.as_deref(), &options)
            }
            ClientCommand::Del { prefix: Some(prefix), yes, options, .. } => {
                many::delete_prefix(client, &prefix.0, *yes, &options.to_options())
            }
            ClientCommand::Del { key, options, .. } => {
                let key = key.as_ref().expect("clap requires a key without a prefix");
                Ok(client.delete(key, &options.to_options())?)
            }
            ClientCommand::Incr { key, number, ttl, idempotency_key } => {
                let sum = match idempotency_key {
                    Some(name) => client.add_once(key, *number, ttl.as_deref(), name)?,
                    None => client.increment(key, *number, ttl.as_deref())?,
                };
                sum.map_or(Ok(()), |sum| show::print(format!("{sum}\n").as_bytes()))
            }
            ClientCommand::Expire { key, ttl } => {
                client.expire(key, ttl)?.then_some(()).ok_or_else(|| CliFailure::NoSuchKey(key.clone()))
            }
            ClientCommand::Resolve { key, resolution } => value::resolve(client, output, key, resolution),
            ClientCommand::Ls { prefix, delimiter, limit, reverse, with_values, is_partial } => {
                let listing = KeyListing {
                    prefix: &prefix.0,
                    delimiter: delimiter.as_deref(),
                    reverse: *reverse,
                    with_values: *with_values,
                    is_partial: *is_partial,
                };
                listing.print(client, output, limit.unwrap_or(usize::MAX))
            }
            ClientCommand::Watch { prefix, since, limit, collections, may_be_partial } => {
                let filter = ChangeFilter {
                    prefix: &prefix.0,
                    since,
                    collections: *collections,
                    limit: limit.unwrap_or(usize::MAX),
                    may_be_partial: *may_be_partial,
                };
                watch::watch(client, output, &filter, self.timeout)
            }
            ClientCommand::Export { prefix, file, orphaned } => {
                let mut parameters = vec![("prefix", prefix.0.clone())];
                parameters.extend(orphaned.then(|| ("orphaned", b"true".to_vec())));
                transfer::save(client, "/export", &parameters, file.as_deref())
            }
            ClientCommand::Backup(backup) => backup.run(client),
            ClientCommand::Restore(restore) => restore.run(client, output),
            ClientCommand::Du(sizes) => sizes.run(client, output),
            ClientCommand::Import(import) => import.run(client, output),
            ClientCommand::Partitions { without } => {
                let without = without.iter().map(|node| ("without", node.clone().into_bytes()));
                let without: Vec<_> = without.collect();
                show(output, &client.read("/partitions", &without)?, show::partitions_table)
            }
            ClientCommand::Members { change: None } => {
                show(output, &client.read("/members/", &[])?, members_table)
            }
            ClientCommand::Members { change: Some(change) } => change.run(client, output, self.timeout),
            ClientCommand::Status { verbose } => status::status(client, output, *verbose),
            ClientCommand::Conflicts { prefix } => super::conflicts::conflicts(client, output, &prefix.0),
            ClientCommand::Events => show(output, &client.read("/events", &[])?, show::events_table),
            ClientCommand::Unsent => super::unsent::unsent(client, output),
            ClientCommand::Explain(arguments) => explain::explain(client, output, arguments),
            ClientCommand::Sync { peer, prefix, dry_run } => {
                let mut parameters = vec![("peer", peer.clone().into_bytes()), ("prefix", prefix.0.clone())];
                parameters.extend(dry_run.then(|| ("dry_run", b"true".to_vec())));
                let answer = client.post("/sync", &parameters, b"")?;
                show(output, &answer, status_table)?;
                check_sync(&answer)
            }
            ClientCommand::Bench(bench) => bench.run(client, output),
        }
    }
}
