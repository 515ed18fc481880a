//! Reads of one key: from this node's disk, or from several nodes.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::header::{
    CACHE_CONTROL, CONTENT_LENGTH, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::Response;
use uuid::Uuid;
use uuid::fmt::Hyphenated;

use super::media::header_value;
use super::params::{self, Params};
use super::problem::{Code, Problem};
use super::snapshots;
use super::state::{ApiState, unexpected};
use crate::model::{Ack, Key, Refusal, Reply, Request, Row, Token, Version};
use crate::protocol::conflict::view;
use crate::protocol::replication::read_repair::READ_PATIENCE;
use crate::storage::rows::{self, Record};

/// Maximum time to wait for other nodes.
const READ_TIMEOUT_MAX: Duration = Duration::from_secs(60);

/// When a version was written, in milliseconds since 1970.
pub const TIMESTAMP: HeaderName = HeaderName::from_static("x-reknit-timestamp");
/// The node that answers.
pub const NODE: HeaderName = HeaderName::from_static("x-reknit-node");

/// The live values of a key.
pub struct LiveValues {
    /// Several only under policy `siblings`.
    pub versions: Vec<Version>,
    /// The causality token, under policy `siblings`.
    pub context: Option<HeaderValue>,
}

/// A read that asks several nodes.
pub struct QuorumRead {
    nodes: Ack,
    timeout: Duration,
}

impl QuorumRead {
    /// Reads `?read=` and `?timeout=`. `None` for a local read.
    ///
    /// # Errors
    /// One of them is invalid.
    pub fn read(params: &Params) -> Result<Option<QuorumRead>, Problem> {
        let timeout = params.duration("timeout", READ_TIMEOUT_MAX)?.unwrap_or(READ_PATIENCE);
        let nodes = params::node_count(params, "read")?;
        Ok((nodes != Ack::Local).then_some(QuorumRead { nodes, timeout }))
    }
}

impl ApiState {
    /// The live values of a key, on this node or merged from several. If the local record is corrupt, the node reads
    /// the key from a peer and repairs the record. It does the same if the record is missing during the initial sync.
    pub(super) async fn read(
        self: &Arc<Self>,
        key: &Key,
        quorum: Option<QuorumRead>,
    ) -> Result<LiveValues, Problem> {
        let is_elsewhere = quorum.is_none() && self.is_placed(key);
        let (request, timeout) = match quorum {
            Some(QuorumRead { nodes, timeout }) => {
                (Request::Read { key: key.clone(), asked: nodes, timeout }, timeout)
            }
            None if is_elsewhere => (Request::Get { key: key.clone() }, READ_PATIENCE),
            None => {
                // A long history takes time to read. It is read on a blocking thread, so that it does not delay other
                // clients.
                let found = if self.app.info.policies.of(key).is_history() {
                    let key = key.clone();
                    Box::pin(self.scan(move |state| state.read_local(&key))).await
                } else {
                    self.read_local(key)
                };
                let needs_peer = match &found {
                    Ok(found) if found.versions.is_empty() => {
                        self.app.reader.snapshot(|store| rows::is_filling(store))?
                    }
                    Ok(_) => false,
                    Err(problem) => problem.code() == Code::CorruptRecord,
                };
                if !needs_peer {
                    return found;
                }
                (Request::Get { key: key.clone() }, READ_PATIENCE)
            }
        };
        let reply = Box::pin(self.ask(request, timeout)).await.map_err(|problem| match problem.code() {
            Code::CorruptRecord if is_elsewhere => self.corrupt_record(key),
            _ => problem,
        });
        match reply? {
            Reply::Value(version) => {
                Ok(LiveValues { versions: version.into_iter().collect(), context: None })
            }
            Reply::Siblings { live, token } => {
                Ok(LiveValues { versions: live, context: self.context_key.header(key, &token) })
            }
            other => Err(unexpected(&other)),
        }
    }

    /// The live values of a key: several only under policy `siblings`.
    ///
    /// # Errors
    /// The key cannot be read.
    pub async fn live_values(self: &Arc<Self>, key: &Key) -> Result<Vec<Version>, Problem> {
        Ok(self.read(key, None).await?.versions)
    }

    /// The only live value of a key, if there is one.
    ///
    /// # Errors
    /// The key has concurrent values, or cannot be read.
    pub async fn read_single(self: &Arc<Self>, key: &Key) -> Result<Option<Version>, Problem> {
        let mut versions = self.live_values(key).await?;
        if versions.len() > 1 {
            let detail = format!("{key} has {} concurrent values", versions.len());
            return Err(Problem::new(Code::Siblings, detail));
        }
        Ok(versions.pop())
    }

    fn read_local(&self, key: &Key) -> Result<LiveValues, Problem> {
        let policy = self.app.info.policies.of(key);
        let (record, millis, context) = self.app.reader.snapshot(|store| {
            let record = rows::record(store, key)?;
            // The causality context belongs to the same snapshot as the values.
            let has_token = policy.has_causality_tokens();
            let context = has_token.then(|| snapshots::context(store, record.versions())).transpose()?;
            // The time matters only for deadlines.
            let may_expire = !matches!(record.versions(), [] | [Version { expires_at: None, .. }]);
            let millis = if may_expire { snapshots::read_millis(store, self.now())? } else { 0 };
            Ok((record, millis, context))
        })?;
        let row = match record {
            Record::Absent => Row::default(),
            Record::Row(row) => row,
            Record::Corrupt => return Err(self.corrupt_record(key)),
        };
        if let Some(heads) = view::conflict(policy, &row.versions) {
            return Err(Refusal::Heads { heads }.into());
        }
        let token = |context| Token { context, stamp: row.stamp() };
        let context = context.and_then(|context| self.context_key.header(key, &token(context)));
        Ok(LiveValues { versions: view::into_values(policy, row.versions, millis), context })
    }

    /// Counts a corrupt record and describes it.
    pub(super) fn corrupt_record(&self, key: &Key) -> Problem {
        self.metrics.corrupt_record();
        Problem::new(Code::CorruptRecord, format!("the record of {key} fails its checksum"))
    }

    /// A response with the value byte for byte, or 304 without it if the client `has_it` already. `tag` is the
    /// uuid of the version. The response reuses the memory of `headers`.
    pub(super) fn value_response(
        &self,
        tag: Uuid,
        version: Version,
        has_it: bool,
        mut headers: HeaderMap,
    ) -> Response {
        headers.clear();
        headers.insert(ETAG, etag(tag));
        headers.insert(TIMESTAMP, number_header(version.stamp.millis));
        headers.insert(NODE, self.node_header.clone());
        headers.insert(CACHE_CONTROL, const { HeaderValue::from_static("no-cache") });
        // Clients can store any bytes, so a browser must neither guess the type of a value nor run scripts in it.
        headers.insert(X_CONTENT_TYPE_OPTIONS, const { HeaderValue::from_static("nosniff") });
        headers.insert(CONTENT_SECURITY_POLICY, const { HeaderValue::from_static("sandbox") });
        let (status, body) = if has_it {
            (StatusCode::NOT_MODIFIED, Body::empty())
        } else {
            headers.insert(CONTENT_TYPE, header_value(version.content_type));
            headers.insert(CONTENT_LENGTH, number_header(version.value.len()));
            (StatusCode::OK, Body::from(version.value))
        };
        let mut response = Response::new(body);
        *response.status_mut() = status;
        *response.headers_mut() = headers;
        response
    }
}

/// A version's uuid as an entity tag.
pub fn etag(uuid: Uuid) -> HeaderValue {
    let mut quoted = [b'"'; Hyphenated::LENGTH + 2];
    uuid.hyphenated().encode_lower(&mut quoted[1..]);
    HeaderValue::from_bytes(&quoted).expect("a uuid is plain ASCII")
}

/// A number as a header. It allocates once, while `HeaderValue::from` allocates twice.
fn number_header(number: impl itoa::Integer) -> HeaderValue {
    header_value(itoa::Buffer::new().format(number))
}
