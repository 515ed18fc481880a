//! Asks one member all that it knows about a key.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::time::SystemTime;

use serde::Deserialize;
use serde_json::Value as Json;

use crate::api::{BEGINS_EXPORT, ENDS_EXPORT, exported_row};
use crate::cli::failure::{CliFailure, not_understood};
use crate::cli::show::text;
use crate::client::{ClientError, HttpClient};
use crate::explain::{FactsOfKey, RowFacts};
use crate::model::{Causality, Decision, Dot, Key, Origin, Policy, Stamp, Version, WallTime};
use crate::store::KeyDescription;

/// Maximum number of rows of a collection that are read from each member.
const ROWS_MAX: usize = 200_000;

/// The answers of one member.
pub(super) struct MemberWitness {
    pub facts: FactsOfKey,
    /// The versions of the key itself, as the export has them.
    pub exported: Vec<Json>,
    /// Such as `hash of 3`.
    pub collection: Option<String>,
    pub has_open_poll: bool,
    /// The partition of the key, if a placement rule covers it.
    pub partition: Option<String>,
    /// By how many milliseconds its clock is ahead of this program's.
    pub clock_lead: i64,
}

/// The answer to `?explain`. Earlier releases lack the optional fields.
#[derive(Deserialize)]
struct ExplainAnswer {
    policy: String,
    strategy: Option<String>,
    partition: Option<String>,
    versions: Vec<VersionHeader>,
    decisions: Vec<DecisionAnswer>,
}

#[derive(Deserialize)]
struct DecisionAnswer {
    rule: String,
    winner: VersionHeader,
    loser: VersionHeader,
}

#[derive(Deserialize)]
struct VersionHeader {
    timestamp: u64,
    counter: u16,
    deleted: bool,
    #[serde(default)]
    votes: u16,
    vote_winner: Option<String>,
    author: String,
    author_joined: u64,
    seq: u64,
    expires_at: Option<u64>,
    fate: Option<String>,
}

impl MemberWitness {
    /// Asks the member `id`, to which `client` leads.
    pub fn ask(client: &HttpClient, id: &str, key: &Key) -> Result<MemberWitness, CliFailure> {
        let (millis, clock_lead) = clock_of(client, id)?;
        let answer: ExplainAnswer = serde_json::from_value(read(client, &format!("/kv/{key}?explain"), &[])?)
            .map_err(not_understood)?;
        let policy = Policy::from_names(&answer.policy, answer.strategy.as_deref());
        let policy = policy.map_err(|error| ClientError::Answer(error.to_string()))?;
        let (exported, mut rows) = export_of(client, key)?;
        let mut held = rows.remove(key).unwrap_or_default().held;
        // An export leaves out expired values.
        let expired = answer.versions.iter().filter(|header| header.fate.as_deref() == Some("expired"));
        let expired =
            expired.filter_map(VersionHeader::version).filter(|old| held.iter().all(|it| it.dot != old.dot));
        held.extend(Vec::from_iter(
            expired.map(|old| Version { expires_at: old.expires_at.or(Some(WallTime(millis))), ..old }),
        ));
        held.sort_by_key(|version| version.dot);
        let decisions = Vec::from_iter(answer.decisions.iter().filter_map(DecisionAnswer::decision));
        rows.insert(key.clone(), RowFacts::of_node(held, &decisions));
        // Earlier releases cannot describe a key.
        let collection = match client.describe(key) {
            Ok(Some(KeyDescription { kind: Some(kind), len, .. })) => {
                Some(format!("{} of {len}", kind.name()))
            }
            _ => None,
        };
        Ok(MemberWitness {
            facts: FactsOfKey { key: key.clone(), policy, millis, rows },
            exported,
            collection,
            has_open_poll: answer.decisions.iter().any(|decision| decision.rule == "open poll"),
            partition: answer.partition,
            clock_lead,
        })
    }
}

/// The name of the node to which a client leads.
pub(super) fn node_at(client: &HttpClient) -> Result<String, CliFailure> {
    Ok(text(&read(client, "/status", &[])?["node"], "id"))
}

pub(super) fn read(client: &HttpClient, path: &str, query: &[(&str, Vec<u8>)]) -> Result<Json, CliFailure> {
    serde_json::from_slice(&client.read(path, query)?).map_err(not_understood)
}

/// The time at a member, and the lead of its clock that the duration of the request cannot explain.
#[allow(
    clippy::disallowed_methods,
    reason = "the clocks of the members are compared through that of this program"
)]
fn clock_of(client: &HttpClient, id: &str) -> Result<(u64, i64), CliFailure> {
    let now =
        || SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_millis() as i64;
    let (asked, members, answered) = (now(), read(client, "/members/", &[])?, now());
    let own = members.as_array().into_iter().flatten().find(|member| text(member, "id") == id);
    let shown = own.and_then(|own| own["last_seen"].as_i64()).unwrap_or(answered);
    Ok((shown.unsigned_abs(), shown - shown.clamp(asked.min(answered), answered)))
}

/// The versions of the key as JSON, and its row with those of its collection.
fn export_of(client: &HttpClient, key: &Key) -> Result<(Vec<Json>, BTreeMap<Key, RowFacts>), CliFailure> {
    let (mut exported, mut rows) = (Vec::new(), BTreeMap::new());
    // These rows sort before all other keys that start with the key.
    for line in BufReader::new(client.open("/export", &[("prefix", key.as_bytes().to_vec())])?).lines() {
        let line = line.map_err(|error| CliFailure::Io("the export".into(), error))?;
        let (row, held) = exported_row(&line).map_err(ClientError::Answer)?;
        if row == *key {
            let line: Json = serde_json::from_str(&line).map_err(not_understood)?;
            exported = line["versions"].as_array().cloned().unwrap_or_default();
            for version in exported.iter_mut().filter_map(Json::as_object_mut) {
                version.retain(|name, _| name != BEGINS_EXPORT && name != ENDS_EXPORT);
            }
        } else if row.owner().as_ref() != Some(key) {
            break;
        } else if rows.len() >= ROWS_MAX {
            return Err(CliFailure::Argument(format!(
                "the collection has more than {ROWS_MAX} rows; read it with `reknit export`"
            )));
        }
        rows.insert(row, RowFacts { held, ..RowFacts::default() });
    }
    Ok((exported, rows))
}

pub(super) fn origin_of(text: &str) -> Option<Origin> {
    u64::from_str_radix(text, 16).ok().map(Origin)
}

impl DecisionAnswer {
    fn decision(&self) -> Option<Decision> {
        Some(Decision {
            winner: self.winner.version()?,
            loser: self.loser.version()?,
            rule: self.rule.clone().into(),
        })
    }
}

impl VersionHeader {
    fn version(&self) -> Option<Version> {
        let dot_of = |text: &str| {
            let (origin, seq) = text.split_once(':')?;
            Some(Dot { origin: origin_of(origin)?, seq: seq.parse().ok()? })
        };
        Some(Version {
            stamp: Stamp { millis: self.timestamp, counter: self.counter },
            dot: Dot { origin: origin_of(&self.author)?, seq: self.seq },
            author_joined: WallTime(self.author_joined),
            causality: Causality::None,
            votes: self.votes,
            vote_winner: self.vote_winner.as_deref().and_then(dot_of),
            tombstone: self.deleted,
            expires_at: self.expires_at.map(WallTime),
            content_type: String::new(),
            value: Default::default(),
        })
    }
}
