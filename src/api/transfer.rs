//! `GET /export` and `POST /import`: versions as they were written, tombstones included, one key per line.
//!
//! An import adds the versions that this node has not seen and ignores the others. So repeating an import changes
//! nothing, and an old export does not undo newer writes. `GET /export?orphaned` returns orphaned versions instead:
//! versions that came back from an old disk or backup, and whose keys were deleted later. They get timestamps after these
//! deletes, so an import restores them.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{Request as HttpRequest, State};
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http_body_util::BodyExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::export_cut::cut_off_versions;
use super::export_ends::{ExportEnds, ExportMarker};
use super::export_format::{EXPORT_FORMAT, ImportFormats};
use super::level::LevelDocument;
use super::lines::{ExactBytes, NDJSON};
use super::media::{self, json};
use super::params::{self, Params};
use super::problem::{Code, Problem};
use super::state::ApiState;
use crate::model::{
    Causality, ClusterLevel, Dot, DotSet, Entry, Feature, Imported, Key, KeyError, KeyRecord, Origin, Stamp,
    Succession, Version, WallTime,
};
use crate::store::{self, ExportPiece, ExportRest, OrphanPosition, Store};

/// A part of an export is complete once it has this many bytes.
const CHUNK_BYTES: usize = 256 << 10;
/// A longer line of an import is cut between its versions. The largest value fits, with every byte escaped.
const LINE_BYTES_MAX: usize = 8 << 20;
/// Maximum number of versions that the node gets at once during an import.
const PART_VERSIONS_MAX: usize = 256;
/// A part is complete once its versions have this many bytes.
const PART_BYTES_MAX: usize = 2 << 20;
/// An import may add origins until the node knows this many. That is half of the node's limit, because each start of
/// a node adds an origin.
const ORIGINS_MAX: usize = crate::node::ORIGINS_MAX / 2;
/// Maximum time for which an import may send nothing.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// One line of an export: a key and its versions.
#[derive(JsonSchema, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExportedKey {
    key: String,
    versions: Vec<ExportedVersion>,
}

/// A version with all its metadata.
#[derive(JsonSchema, Debug, Serialize, Deserialize)]
pub struct ExportedVersion {
    millis: u64,
    counter: u16,
    origin: String,
    seq: u64,
    author_joined: u64,
    /// The format of this version. The releases 14b3d3a and d5583f5 leave it out.
    #[serde(default)]
    format: Option<u16>,
    /// Base64 of the metadata that the conflict policies `siblings` and `history` need.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    causality: String,
    /// The same with the parts that need cluster level 10. Earlier releases ignore this field, and import the rest.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    ranked_causality: String,
    /// The `millis` and `counter` up to which a sibling replaces the values of a former policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    replaces_until: Option<(u64, u16)>,
    #[serde(default, skip_serializing_if = "is_zero")]
    votes: u16,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    vote_winner: Option<(String, u64)>,
    /// The name of `votes` in stored exports. These may have both, so it is no alias.
    #[serde(default, skip_serializing)]
    #[schemars(skip)]
    ruling: u16,
    /// Likewise for `vote_winner`.
    #[serde(default, skip_serializing)]
    #[schemars(skip)]
    confirms: Option<(String, u64)>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    deleted: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    expires_at: Option<u64>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    content_type: String,
    #[serde(flatten)]
    value: ExactBytes,
    /// Set in the first line of an export. An import then requires a version with `ends_export`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    begins_export: bool,
    /// Set in the last line of an export.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    ends_export: bool,
}

impl ExportedKey {
    pub(super) fn count_marks(&self, ends: &mut ExportEnds) {
        for version in &self.versions {
            ends.count(version.begins_export, version.ends_export);
        }
    }

    /// Adds a further piece of the same line.
    pub(super) fn append(&mut self, later: ExportedKey) {
        self.versions.extend(later.versions);
    }

    /// The key with its versions in the current format.
    pub(super) fn into_record(self, store: &Store, formats: &mut ImportFormats) -> Result<KeyRecord, String> {
        let key = exported_key(&self.key).map_err(|error| error.to_string())?;
        let mut versions = Vec::new();
        for exported in self.versions {
            let named = exported.format;
            ImportFormats::check(named)?;
            versions.push(formats.read(&key, store.policy(&key), exported.version()?, named)?);
        }
        versions.sort_by_key(|version| version.dot);
        versions.dedup_by_key(|version| version.dot);
        if !versions.iter().all(store::is_well_formed) {
            return Err(format!("a version of {key} has invalid metadata"));
        }
        Ok(KeyRecord { key, versions: Some(versions) })
    }
}

/// The key and the versions in a line of an export, in dot order.
pub(crate) fn exported_row(line: &str) -> Result<(Key, Vec<Version>), String> {
    let ExportedKey { key, versions } = serde_json::from_str(line).map_err(|error| error.to_string())?;
    let mut versions = versions.into_iter().map(ExportedVersion::version).collect::<Result<Vec<_>, _>>()?;
    versions.sort_by_key(|version| version.dot);
    Ok((exported_key(&key).map_err(|error| error.to_string())?, versions))
}

/// The key of a line. Only here can it be that of a collection's row.
pub(crate) fn exported_key(path: &str) -> Result<Key, KeyError> {
    Key::from_path(path).or_else(|error| {
        let row = Key::try_from(Bytes::from(crate::model::key::decode(path)?));
        row.ok().filter(|row| !row.is_head()).ok_or(error)
    })
}

fn is_zero(number: &u16) -> bool {
    *number == 0
}

impl ExportedVersion {
    fn of(version: &Version) -> ExportedVersion {
        let encode = |causality: &Causality| {
            let mut bytes = Vec::new();
            store::encode_causality(&mut bytes, causality);
            STANDARD.encode(bytes)
        };
        let causality = match version.causality.replaced_dots() {
            Some(dots) => &Causality::Replaces(dots.clone()),
            None => &version.causality,
        };
        let unranked = causality.unranked();
        let vote_winner = version.vote_winner.map(|dot| (dot.origin.to_string(), dot.seq));
        ExportedVersion {
            format: Some(EXPORT_FORMAT),
            millis: version.stamp.millis,
            counter: version.stamp.counter,
            origin: version.dot.origin.to_string(),
            seq: version.dot.seq,
            author_joined: version.author_joined.0,
            causality: encode(unranked.as_ref().unwrap_or(causality)),
            ranked_causality: unranked.map(|_| encode(causality)).unwrap_or_default(),
            replaces_until: version.causality.plain_until().map(|until| (until.millis, until.counter)),
            votes: version.votes,
            vote_winner,
            ruling: 0,
            confirms: None,
            deleted: version.tombstone,
            expires_at: version.expires_at.map(|at| at.0),
            content_type: version.content_type.clone(),
            value: ExactBytes::of(&version.value),
            begins_export: false,
            ends_export: false,
        }
    }

    fn version(self) -> Result<Version, String> {
        let vote_winner =
            self.vote_winner.or(self.confirms).map(|(origin, seq)| dot(&origin, seq)).transpose()?;
        if !media::is_header(&self.content_type) {
            return Err(format!("{:?} is not a media type", self.content_type));
        }
        let causality =
            if self.ranked_causality.is_empty() { &self.causality } else { &self.ranked_causality };
        let causality = STANDARD.decode(causality).ok().and_then(|bytes| store::decode_causality(&bytes));
        let causality = causality.ok_or("`causality` is not valid metadata of an export")?;
        let causality = match (causality, self.replaces_until) {
            (causality, None) => causality,
            (Causality::Replaces(dots), Some((millis, counter))) => {
                Causality::Succeeds(Box::new(Succession { dots, plain_until: Stamp { millis, counter } }))
            }
            _ => return Err("only a sibling can have `replaces_until`".to_owned()),
        };
        Ok(Version {
            stamp: Stamp { millis: self.millis, counter: self.counter },
            dot: dot(&self.origin, self.seq)?,
            author_joined: WallTime(self.author_joined),
            causality,
            votes: self.votes.max(self.ruling),
            vote_winner,
            tombstone: self.deleted,
            expires_at: self.expires_at.map(WallTime),
            content_type: self.content_type,
            value: self.value.bytes().ok_or("a value needs either valid `text` or valid `base64`")?.into(),
        })
    }
}

fn dot(origin: &str, seq: u64) -> Result<Dot, String> {
    let origin = u64::from_str_radix(origin, 16)
        .map_err(|_| format!("{origin:?} is not an origin (16 hexadecimal digits)"))?;
    Ok(Dot { origin: Origin(origin), seq })
}

/// `GET /export?prefix=&orphaned`: each line is consistent, but the lines come from different snapshots.
pub async fn export(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let params = Params::parse(request.uri().query(), &["prefix", "orphaned"])?;
    let prefix = params::key_part(&params, "prefix")?.unwrap_or_default();
    let after = match params.switch("orphaned")? {
        true => ExportPosition::Orphaned(prefix, OrphanPosition::default()),
        false => ExportPosition::Records(ExportRest::prefix(&prefix)),
    };
    state.store.finish_removals().await?;
    let mut export =
        Export { store: state.store.clone(), next: Some(after), marker: ExportMarker::default() };
    // The first part is read before the response begins, so that a node that cannot export says why.
    let first = export.chunk().await?;
    let rest = futures_util::stream::try_unfold(export, |mut export| async {
        // The response has begun, so the only way to report an error is to abort it.
        let chunk = export.chunk().await.map_err(|problem| std::io::Error::other(problem.to_string()))?;
        Ok::<_, std::io::Error>(chunk.map(|bytes| (bytes, export)))
    });
    let lines = futures_util::StreamExt::chain(futures_util::stream::iter(first.map(Ok)), rest);
    Ok(([(CONTENT_TYPE, NDJSON)], Body::from_stream(lines)).into_response())
}

struct Export {
    store: Store,
    /// `None` at the end.
    next: Option<ExportPosition>,
    marker: ExportMarker,
}

/// The part of an export that is left.
enum ExportPosition {
    Records(ExportRest),
    /// With the prefix.
    Orphaned(Vec<u8>, OrphanPosition),
}

impl Export {
    /// The next lines, or a part of a long one. `None` at the end.
    async fn chunk(&mut self) -> Result<Option<Bytes>, Problem> {
        let mut lines = Vec::new();
        while lines.is_empty() {
            match self.next.take() {
                None => return Ok(None),
                Some(ExportPosition::Records(rest)) => lines = self.records(rest).await?,
                Some(ExportPosition::Orphaned(prefix, start)) => {
                    let (entries, rest) =
                        self.store.orphans(prefix.clone(), start, Some(CHUNK_BYTES)).await?;
                    entries
                        .into_iter()
                        .for_each(|entry| write_line(&mut lines, &entry.key, &[entry.version]));
                    self.next = rest.map(|rest| ExportPosition::Orphaned(prefix, rest));
                }
            }
            lines = self.marker.pass(lines, self.next.is_none());
        }
        Ok(Some(lines.into()))
    }

    async fn records(&mut self, rest: ExportRest) -> Result<Vec<u8>, Problem> {
        let add = |lines: &mut Vec<u8>, piece: ExportPiece<'_>| {
            write_piece(lines, &piece);
            lines.len() >= CHUNK_BYTES
        };
        let (lines, rest) = self.store.export_page(rest, add).await?;
        self.next = rest.map(ExportPosition::Records);
        Ok(lines)
    }
}

/// Adds the line of a key to an export.
pub(crate) fn write_line(lines: &mut Vec<u8>, key: &Key, versions: &[Version]) {
    write_piece(lines, &ExportPiece { key, versions, is_first: true, is_last: true });
}

/// Adds a part of the line of a key. All parts together are the JSON of an [`ExportedKey`].
fn write_piece(lines: &mut Vec<u8>, piece: &ExportPiece<'_>) {
    if piece.is_first {
        lines.extend_from_slice(b"{\"key\":");
        serde_json::to_writer(&mut *lines, &piece.key.to_string()).expect("a text serializes");
        lines.extend_from_slice(b",\"versions\":[");
    }
    for (at, version) in piece.versions.iter().enumerate() {
        if at > 0 || !piece.is_first {
            lines.push(b',');
        }
        serde_json::to_writer(&mut *lines, &ExportedVersion::of(version)).expect("our structs serialize");
    }
    if piece.is_last {
        lines.extend_from_slice(b"]}\n");
    }
}

/// The result of an import, in numbers of versions.
#[derive(JsonSchema, Debug, Default, Serialize)]
#[schemars(rename = "Imported")]
pub struct ImportSummary {
    /// Number of lines read.
    lines: u64,
    /// Versions that were stored.
    stored: u64,
    /// New versions that lost against a later one.
    superseded: u64,
    /// Versions that this node had seen before.
    known: u64,
    /// Versions with invalid metadata, which `partial=true` has left out.
    malformed: u64,
}

/// `POST /import?partial=`: stores the lines of an export as they arrive. An error names its line. Earlier lines may
/// have been stored by then, and the whole import can be repeated.
pub async fn import(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let may_be_partial = Params::parse(parts.uri.query(), &["partial"])?.switch("partial")?;
    let mut ends = ExportEnds::default();
    let mut lines = BodyLines::new(body);
    let mut summary = ImportSummary::default();
    let mut part = ImportPart::default();
    let mut origins = ImportOrigins { known: state.store.seen().await?, new: BTreeSet::new() };
    let mut formats = ImportFormats::default();
    let mut level = ClusterLevel::OLDEST;
    while let Some(piece) = lines.next().await? {
        summary.lines = piece.number;
        let is_whole = piece.is_first && piece.is_last;
        let bad = |what: String| Problem::new(Code::BadBody, format!("line {}: {what}", summary.lines));
        let Some(line) = piece.parse().map_err(bad)? else { continue };
        line.count_marks(&mut ends);
        let key = exported_key(&line.key).map_err(|error| bad(error.to_string()))?;
        let mut versions = Vec::new();
        for exported in line.versions {
            let (named, policy) = (exported.format, state.store.policy(&key));
            ImportFormats::check(named).map_err(bad)?;
            let version = formats.read(&key, policy, exported.version().map_err(bad)?, named).map_err(bad)?;
            if matches!(version.causality, Causality::Succeeds(_)) && !level.has(Feature::Successions) {
                level = Feature::Successions.level();
                state.require_level(&format!("line {}: this version", summary.lines), level).await?;
            }
            if !origins.admit(version.dot.origin) {
                let detail = format!(
                    "line {}: the node would know more than {ORIGINS_MAX} origins, and imports may not use up the rest",
                    summary.lines
                );
                return Err(Problem::new(Code::TooManyOrigins, detail).with_limit(ORIGINS_MAX as u64));
            }
            if version.value.len() > state.app.value_bytes_max {
                let limit = state.app.value_bytes_max;
                return Err(bad(format!("the value has more than {limit} bytes")).with_limit(limit as u64));
            }
            part.bytes += version.value.len();
            versions.push(version);
        }
        if let Some(misfit) = store::misfit_of_import(&state.app.info.policies, &key, &versions, is_whole) {
            let needed = misfit.needed();
            return Err(bad(format!(
                "{misfit}; give it the policy {needed} on all nodes, and repeat the import"
            )));
        }
        part.entries.extend(versions.into_iter().map(|version| Entry { key: key.clone(), version }));
        if part.entries.len() >= PART_VERSIONS_MAX || part.bytes >= PART_BYTES_MAX {
            state.import(&mut part, &mut summary).await?;
        }
    }
    state.import(&mut part, &mut summary).await?;
    ends.check(may_be_partial)?;
    if summary.malformed > 0 && !may_be_partial {
        let detail = format!(
            "{} versions have invalid metadata, and only the others were stored; `partial=true` or --skip-invalid allows that",
            summary.malformed
        );
        return Err(Problem::new(Code::BadBody, detail));
    }
    Ok(json(&summary))
}

/// The origins that a node knows, and those that an import adds. Their number is limited, and every start of a node
/// needs a new one.
struct ImportOrigins {
    known: DotSet,
    new: BTreeSet<Origin>,
}

impl ImportOrigins {
    /// Adds an origin. Returns false if the node would then know too many.
    fn admit(&mut self, origin: Origin) -> bool {
        if !self.known.runs(origin).is_empty() || self.new.contains(&origin) {
            return true;
        }
        let has_room = self.known.origin_count() + self.new.len() < ORIGINS_MAX;
        has_room && self.new.insert(origin)
    }
}

/// Versions that the node gets at once.
#[derive(Default)]
struct ImportPart {
    entries: Vec<Entry>,
    bytes: usize,
}

impl ApiState {
    async fn require_level(&self, what: &str, needed: ClusterLevel) -> Result<(), Problem> {
        let level = LevelDocument::of(&self.status().await?.me, &self.members().await?);
        level.refuse(what, needed).map_or(Ok(()), |reason| Err(Problem::new(Code::PolicyRefused, reason)))
    }

    async fn import(&self, part: &mut ImportPart, summary: &mut ImportSummary) -> Result<(), Problem> {
        let entries = std::mem::take(part).entries;
        if entries.is_empty() {
            return Ok(());
        }
        let Imported { taken, beaten, known, malformed } = self.store.import(entries).await?;
        summary.stored += taken;
        summary.superseded += beaten;
        summary.known += known;
        summary.malformed += malformed;
        Ok(())
    }
}

/// The lines of a request body, as they arrive.
pub(super) struct BodyLines {
    body: Body,
    /// The beginning of an incomplete line.
    bytes: Vec<u8>,
    /// Whether a piece of that line has been cut off.
    is_cut: bool,
    /// The number of complete lines.
    count: u64,
    complete: VecDeque<LinePiece>,
    is_over: bool,
}

/// A line, or some versions of a long one as an object of their own.
pub(super) struct LinePiece {
    pub bytes: Vec<u8>,
    /// The first line has 1.
    pub number: u64,
    pub is_first: bool,
    pub is_last: bool,
}

impl LinePiece {
    /// `None` for an empty line.
    pub(super) fn parse(self) -> Result<Option<ExportedKey>, String> {
        match crate::text::without_mark(&self.bytes) {
            line if line.iter().all(u8::is_ascii_whitespace) => Ok(None),
            line => serde_json::from_slice(line).map(Some).map_err(|error| error.to_string()),
        }
    }
}

impl BodyLines {
    pub(super) fn new(body: Body) -> BodyLines {
        BodyLines {
            body,
            bytes: Vec::new(),
            is_cut: false,
            count: 0,
            complete: VecDeque::new(),
            is_over: false,
        }
    }

    pub(super) async fn next(&mut self) -> Result<Option<LinePiece>, Problem> {
        while self.complete.is_empty() && !self.is_over {
            let frame = tokio::time::timeout(IDLE_TIMEOUT, self.body.frame()).await;
            let frame = frame.map_err(|_| {
                let detail = format!("the import sent nothing for {} s", IDLE_TIMEOUT.as_secs());
                Problem::new(Code::BodyTimeout, detail)
            })?;
            match frame {
                None => {
                    self.is_over = true;
                    if !self.bytes.is_empty() {
                        self.end_line();
                    }
                }
                Some(Ok(frame)) => self.add(&frame.into_data().unwrap_or_default())?,
                Some(Err(error)) => {
                    return Err(Problem::new(Code::BadBody, format!("the body is incomplete: {error}")));
                }
            }
        }
        Ok(self.complete.pop_front())
    }

    fn add(&mut self, mut data: &[u8]) -> Result<(), Problem> {
        while let Some(at) = memchr::memchr(b'\n', data) {
            self.bytes.extend_from_slice(&data[..at]);
            self.end_line();
            data = &data[at + 1..];
        }
        self.bytes.extend_from_slice(data);
        if self.bytes.len() > LINE_BYTES_MAX {
            let detail = format!(
                "line {} has more than {LINE_BYTES_MAX} bytes in one version, or before its `key` and `versions`",
                self.count + 1
            );
            let too_long = || Problem::new(Code::ValueTooLarge, detail).with_limit(LINE_BYTES_MAX as u64);
            let bytes = cut_off_versions(&mut self.bytes).ok_or_else(too_long)?;
            self.complete.push_back(LinePiece {
                bytes,
                number: self.count + 1,
                is_first: !self.is_cut,
                is_last: false,
            });
            self.is_cut = true;
        }
        Ok(())
    }

    fn end_line(&mut self) {
        self.count += 1;
        let bytes = std::mem::take(&mut self.bytes);
        self.complete.push_back(LinePiece {
            bytes,
            number: self.count,
            is_first: !self.is_cut,
            is_last: true,
        });
        self.is_cut = false;
    }
}

#[cfg(test)]
#[path = "transfer_tests.rs"]
mod tests;
