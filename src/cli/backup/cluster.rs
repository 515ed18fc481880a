//! `reknit backup --cluster`: joins the partitions of several nodes into the backup of one node that holds them all.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Seek, SeekFrom, Write};
use std::path::Path;

use serde::Deserialize;

use super::node::{self, BackupLacks};
use super::sources::{BackupSource, BackupSources, ListedMember, read};
use crate::cli::failure::CliFailure;
use crate::cli::progress::ProgressLine;
use crate::cli::show::warn;
use crate::client::{ClientError, HttpClient};
use crate::model::PartitionId;
use crate::storage::Table;
use crate::storage::backup::{BackupEncoder, BackupReader};

/// Maximum number of attempts for a partition. One fails if its node stops, or has handed it off meanwhile.
const ROUNDS_MAX: usize = 4;
/// Maximum number of partitions in one request, which names them in its URL.
const REQUEST_PARTITIONS_MAX: usize = 128;

#[derive(Deserialize)]
struct ListedPartition {
    id: String,
    replicas: Vec<ListedReplica>,
}

impl ListedPartition {
    fn id(&self) -> Option<PartitionId> {
        u64::from_str_radix(&self.id, 16).ok().map(PartitionId)
    }
}

#[derive(Deserialize)]
struct ListedReplica {
    node: String,
    state: String,
}

/// Writes each partition that a reachable node serves. Returns what the backup lacks.
pub(super) fn save(client: &HttpClient, file: &mut File, name: &Path) -> Result<BackupLacks, CliFailure> {
    let mut partitions: Vec<ListedPartition> = read(client, "/partitions")?;
    let members: Vec<ListedMember> = read(client, "/members/")?;
    let members: Vec<_> = members.into_iter().filter(ListedMember::belongs).collect();
    if let Some(pair) = members.windows(2).find(|pair| pair[0].policies != pair[1].policies) {
        let (one, other) = (&pair[0].id, &pair[1].id);
        return Err(CliFailure::Argument(format!(
            "{one} and {other} have different `policies` or `placement` rules, and so different data; give them the same \
             settings first, or back up each node without --cluster"
        )));
    }
    let mut sources = BackupSources::meet(client, &members);
    let no_data = || ClientError::Unreachable("no member sent its data".into());
    if partitions.is_empty() {
        let (best, _) = plan(&[], &sources.nodes, &BTreeSet::new()).pop_first().ok_or_else(no_data)?;
        sources.catch_up(&best, members.iter().map(|member| &member.id));
        let mut lacks = node::save(&sources.nodes[&best].client, file, name)?;
        lacks.writes.extend(sources.missed.into_values());
        return Ok(lacks);
    }
    let mut joined = JoinedBackup { file, encoder: None, saved: BTreeSet::new() };
    let failed = |error| CliFailure::Io(name.display().to_string(), error);
    for round in 1..=ROUNDS_MAX {
        for (node, wanted) in plan(&partitions, &sources.nodes, &joined.saved) {
            let shared: Vec<_> = partitions
                .iter()
                .filter(|listed| listed.id().is_some_and(|id| wanted.contains(&id)))
                .collect();
            let has_copy = |member: &&String| {
                let mut replicas = shared.iter().flat_map(|listed| &listed.replicas);
                wanted.contains(&PartitionId::UNPLACED) || replicas.any(|replica| replica.node == **member)
            };
            sources.catch_up(&node, members.iter().map(|member| &member.id).filter(has_copy));
            for wanted in wanted.chunks(REQUEST_PARTITIONS_MAX) {
                if let Err(reason) = joined.add(&sources.nodes[&node].client, wanted).map_err(failed)? {
                    warn(&format!(
                        "warning: {node} failed, so other nodes are asked for its partitions: {reason}"
                    ));
                    sources.nodes.remove(&node);
                    break;
                }
            }
        }
        if joined.saved.len() > partitions.len() || round == ROUNDS_MAX {
            break;
        }
        let Some(listed) = sources.nodes.values().find_map(|source| read(&source.client, "/partitions").ok())
        else {
            break;
        };
        partitions = listed;
    }
    let encoder = joined.encoder.filter(|_| joined.saved.contains(&PartitionId::UNPLACED));
    let encoder = encoder.ok_or_else(no_data)?;
    encoder.finish(joined.file).map_err(failed)?;
    file.rewind().map_err(failed)?;
    let mut lacks = node::lacks_of(file).map_err(|error| node::failure(name, error))?;
    lacks.writes.extend(sources.missed.into_values());
    Ok(lacks)
}

/// Spreads the partitions that are not saved yet over the nodes that serve them.
fn plan(
    partitions: &[ListedPartition],
    sources: &BTreeMap<String, BackupSource>,
    saved: &BTreeSet<PartitionId>,
) -> BTreeMap<String, Vec<PartitionId>> {
    let placed = partitions.iter().filter_map(|partition| {
        let serving = partition.replicas.iter().filter(|replica| replica.state == "serving");
        Some((partition.id()?, serving.map(|replica| &replica.node).collect::<Vec<_>>()))
    });
    let everywhere = (PartitionId::UNPLACED, sources.keys().collect());
    let mut plan: BTreeMap<String, Vec<PartitionId>> = BTreeMap::new();
    for (id, nodes) in [everywhere].into_iter().chain(placed).filter(|(id, _)| !saved.contains(id)) {
        let cost = |node: &String| Some((sources.get(node)?.handicap, plan.get(node).map_or(0, Vec::len)));
        if let Some((_, node)) = nodes.into_iter().filter_map(|node| Some((cost(node)?, node))).min() {
            plan.entry(node.clone()).or_default().push(id);
        }
    }
    plan
}

/// The file with the parts that have arrived whole.
struct JoinedBackup<'a> {
    file: &'a mut File,
    /// `None` before the first part, which decides the format.
    encoder: Option<BackupEncoder>,
    saved: BTreeSet<PartitionId>,
}

/// The reason why a part was not added.
enum PartFailure {
    File(io::Error),
    Node(String),
}

impl JoinedBackup<'_> {
    /// Adds partitions of a node. The inner error is a failure of that node, after which the file is as it was before.
    fn add(&mut self, client: &HttpClient, wanted: &[PartitionId]) -> io::Result<Result<(), String>> {
        let start = self.file.stream_position()?;
        match self.append(client, wanted) {
            Ok(()) => Ok(Ok(())),
            Err(PartFailure::File(error)) => Err(error),
            Err(PartFailure::Node(reason)) => {
                self.file.set_len(start)?;
                self.file.seek(SeekFrom::Start(start))?;
                Ok(Err(reason))
            }
        }
    }

    fn append(&mut self, client: &HttpClient, wanted: &[PartitionId]) -> Result<(), PartFailure> {
        fn of_node(error: impl ToString) -> PartFailure {
            PartFailure::Node(error.to_string())
        }
        let ids: Vec<String> = wanted.iter().map(ToString::to_string).collect();
        let parameters = [("partitions", ids.join(",").into_bytes()), ("stream", b"true".to_vec())];
        let answer = client.open("/backup", &parameters).map_err(of_node)?;
        let mut part = BackupReader::open(BufReader::new(ProgressLine::new(answer))).map_err(of_node)?;
        let mut out = BufWriter::new(&mut *self.file);
        let mut encoder = match self.encoder.clone() {
            Some(encoder) if encoder.format() == part.format() => encoder,
            Some(_) => return Err(of_node("it is at another cluster level than the nodes before it")),
            None => BackupEncoder::begin(&mut out, part.format()).map_err(PartFailure::File)?,
        };
        let has_unplaced = wanted.contains(&PartitionId::UNPLACED);
        while let Some(row) = part.next_row().map_err(of_node)? {
            if has_unplaced || row.table == Table::Partitions {
                encoder.row(&mut out, row.table, &row.key, &row.value).map_err(PartFailure::File)?;
            }
        }
        out.flush().map_err(PartFailure::File)?;
        let coverage = part.finish().map_err(of_node)?.coverage().map_err(of_node)?;
        if has_unplaced && !coverage.is_complete(PartitionId::UNPLACED) {
            return Err(of_node("it is still copying the data of the cluster"));
        }
        self.saved.extend(wanted.iter().filter(|id| coverage.is_complete(**id)));
        self.encoder = Some(encoder);
        Ok(())
    }
}
