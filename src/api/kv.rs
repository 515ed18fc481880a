//! `/kv/{key}`: writes, reads, increments and deletes one key.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request as HttpRequest, State};
use axum::http::header::{ALLOW, CONTENT_TYPE, ETAG, IF_MATCH, IF_NONE_MATCH};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;

use super::collections::with_directions;
use super::context::CONTEXT;
use super::history::{self, HistoryQuestion};
use super::increment;
use super::media;
use super::params::{self, Params};
use super::problem::{Code, Problem};
use super::read::{self, NODE, TIMESTAMP, etag};
use super::siblings;
use super::state::ApiState;
use super::tags::Tags;
use super::write::WriteParams;
use super::written::WrittenVersion;
use crate::http::server::counted_in;
use crate::model::{Ack, Condition, Key, Lifetime, Request, VersionId, row};
use crate::store::{Grant, LiveValues, TTL_MAX, TokenScope, written};

/// The number of nodes that are known to have stored a write durably, this one included.
const ACKED: HeaderName = HeaderName::from_static("x-reknit-acked");

/// Answers a `GET` or a `PUT`.
pub async fn read_or_write(state: &Arc<ApiState>, request: &mut HttpRequest, body: Bytes) -> Response {
    match *request.method() {
        Method::GET => read_key(state, request).await.into_response(),
        _ => write_key(state, request, body).await.into_response(),
    }
}

/// `PUT /kv/{key}`
pub async fn put(State(state): State<Arc<ApiState>>, mut request: HttpRequest) -> Result<Response, Problem> {
    let value = media::whole_body(std::mem::take(request.body_mut())).await?;
    write_key(&state, &mut request, value).await
}

async fn write_key(
    state: &Arc<ApiState>,
    request: &mut HttpRequest,
    value: Bytes,
) -> Result<Response, Problem> {
    let ParsedPut { put, ack, timeout, sibling } = parse_put(state, request, value)?;
    let reply = state.store.start_write(put).await?;
    let (id, acked) = written(state.store.finish_write(reply, timeout, tokio::time::sleep).await?)?;
    // The response reuses the memory of the request's headers.
    let headers = request.headers_mut();
    headers.clear();
    headers.insert(CONTENT_TYPE, const { HeaderValue::from_static(media::JSON) });
    headers.insert(ETAG, etag(id.uuid));
    headers.insert(ACKED, if acked == 1 { const { HeaderValue::from_static("1") } } else { acked.into() });
    state.add_context(headers, sibling.as_ref(), id).await;
    let body = serde_json::to_vec(&WrittenVersion::of(id).acked(acked, ack)).expect("our structs serialize");
    let mut response = Response::new(body.into());
    std::mem::swap(response.headers_mut(), headers);
    Ok(response)
}

/// A valid `PUT`.
struct ParsedPut {
    put: Request,
    ack: Ack,
    timeout: Duration,
    /// The key, if the response needs a causality token.
    sibling: Option<Key>,
}

fn parse_put(state: &ApiState, request: &HttpRequest, value: Bytes) -> Result<ParsedPut, Problem> {
    let PutParams { key, content_type, ttl, offset, write } = PutParams::read(request)?;
    let WriteParams { condition, ack, timeout } = write;
    let condition = state.with_token(request.headers(), &key, condition)?;
    let sibling = state.store.keeps_unread(&key).then(|| key.clone());
    let put = match offset {
        Some(offset) => Request::Patch { key, offset, value, content_type, condition, ack, timeout },
        None => {
            if media::is_json(&content_type) {
                media::check_json(&value)?;
            }
            Request::Put { key, value, content_type, ttl, condition, ack, timeout }
        }
    };
    Ok(ParsedPut { put, ack, timeout, sibling })
}

/// `DELETE /kv/{key}`
pub async fn delete(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let key = key(&request)?;
    let params = Params::parse(request.uri().query(), &["ack", "timeout"])?;
    let WriteParams { condition, ack, timeout } = WriteParams::read(&params, request.headers())?;
    let condition = state.with_token(request.headers(), &key, condition)?;
    let sibling = state.store.keeps_unread(&key).then(|| key.clone());
    let delete = Request::Delete { key, condition, ack, timeout };
    let reply = state.store.start_write(delete).await?;
    let (id, acked) = written(state.store.finish_write(reply, timeout, tokio::time::sleep).await?)?;
    let headers = [(TIMESTAMP, HeaderValue::from(id.stamp.millis)), (ACKED, HeaderValue::from(acked))];
    let mut response = (StatusCode::NO_CONTENT, headers).into_response();
    state.add_context(response.headers_mut(), sibling.as_ref(), id).await;
    Ok(response)
}

/// `POST /kv/{key}`: with `?add=N`, adds to the value and answers with the sum. With `?ttl=` alone, changes the deadline.
pub async fn add(State(state): State<Arc<ApiState>>, mut request: HttpRequest) -> Result<Response, Problem> {
    let key = key(&request)?;
    let params = Params::parse(request.uri().query(), &["add", "ttl"])?;
    let lifetime = params::lifetime(params.text("ttl")?)?;
    let text = params.text("add")?;
    if text.is_none() && lifetime == Lifetime::Keep {
        let problem =
            Problem::new(Code::MethodNotAllowed, "POST needs ?add=N or ?ttl=; use PUT to store a value");
        return Ok(([(ALLOW, "GET,HEAD,PUT,DELETE")], problem).into_response());
    }
    media::check_no_body(std::mem::take(request.body_mut())).await?;
    let Some(text) = text else {
        return match state.store.change_deadline(&key, lifetime).await? {
            true => Ok(StatusCode::NO_CONTENT.into_response()),
            false => Err(Problem::new(Code::NotFound, format!("{key} has no value on this node"))),
        };
    };
    // A plus sign in a query stands for a space.
    let delta = increment::parse("add", text.trim_start()).map_err(params::bad)?;
    let version = increment::add(&state.store, key, delta, lifetime).await?;
    if request.extensions().get::<Arc<Grant>>().is_some_and(|grant| grant.allow(TokenScope::Read).is_err()) {
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    Ok(state.value_response(version.uuid(), version, false, HeaderMap::new()))
}

/// The parameters of a read.
const READ_PARAMETERS: [&str; 7] = {
    let [heads, versions, limit, at] = history::PARAMETERS;
    [heads, versions, limit, at, "explain", "read", "timeout"]
};

/// `GET /kv/{key}`, and `HEAD`
pub async fn get(State(state): State<Arc<ApiState>>, mut request: HttpRequest) -> Result<Response, Problem> {
    read_key(&state, &mut request).await
}

async fn read_key(state: &Arc<ApiState>, request: &mut HttpRequest) -> Result<Response, Problem> {
    let key = key(request)?;
    let params = Params::parse(request.uri().query(), &READ_PARAMETERS)?;
    let question = HistoryQuestion::read(&params)?;
    let is_explain = params.switch("explain")?;
    if is_explain || question.is_some() {
        check_local_question(&params, request.headers())?;
    }
    if is_explain {
        if question.is_some() {
            return Err(params::bad("use only one of explain, heads, versions and at".into()));
        }
        return Box::pin(state.explain(&key)).await;
    }
    if let Some(question) = question {
        return Box::pin(state.answer_history(key, question)).await;
    }
    let quorum = read::quorum(&params)?;
    let if_match = Tags::read(request.headers(), &IF_MATCH)?;
    let if_none_match = Tags::read(request.headers(), &IF_NONE_MATCH)?;

    let room = match state.store.policy(&key).has_causality_tokens() {
        true => Box::pin(state.store.room_for_siblings(&key)).await?,
        false => None,
    };
    let LiveValues { versions: mut live, token } = match state.store.read(&key, quorum).await {
        Ok(found) => found,
        Err(error) => return Err(Box::pin(with_directions(&state.store, &key, error)).await),
    };
    let context = token.and_then(|token| state.context_key.header(&key, &token));
    let mut response = match row::tag(&live) {
        None if if_match.is_some() => {
            Problem::new(Code::ConditionFailed, format!("{key} has no value on this node")).into_response()
        }
        None => Problem::new(Code::NotFound, format!("{key} has no value on this node")).into_response(),
        Some(tag) if if_match.is_some_and(|tags| !tags.names_strongly(tag)) => {
            let detail = format!("{key} has version \"{tag}\" on this node");
            return Err(Problem::new(Code::ConditionFailed, detail));
        }
        Some(tag) => {
            let has_it = if_none_match.is_some_and(|tags| tags.names(tag));
            match live.pop().expect("a key with a tag has a value") {
                version if live.is_empty() => {
                    state.value_response(tag, version, has_it, std::mem::take(request.headers_mut()))
                }
                _ if has_it => (StatusCode::NOT_MODIFIED, [(ETAG, etag(tag))]).into_response(),
                last => {
                    live.push(last);
                    let response = siblings::response(request.headers(), live, tag, context.as_ref());
                    match room {
                        Some(room) => counted_in(response, room),
                        None => response,
                    }
                }
            }
        }
    };
    if let Some(context) = context {
        response.headers_mut().insert(CONTEXT, context);
        response.headers_mut().entry(NODE).or_insert_with(|| state.node_header.clone());
    }
    Ok(response)
}

/// Explanations and histories show the state of one node, without a condition.
fn check_local_question(params: &Params, headers: &HeaderMap) -> Result<(), Problem> {
    const QUESTIONS: &str = "explain, heads, versions and at";
    if params.bytes("timeout").is_some() || params::node_count(params, "read")? != Ack::Local {
        return Err(params::bad(format!("{QUESTIONS} ask only one node; leave out read and timeout")));
    }
    if headers.contains_key(IF_MATCH) {
        return Err(Problem::new(Code::BadHeader, format!("{QUESTIONS} cannot have If-Match")));
    }
    Ok(())
}

impl ApiState {
    /// The condition of a write: its causality token if it has one, otherwise `condition`.
    fn with_token(&self, headers: &HeaderMap, key: &Key, condition: Condition) -> Result<Condition, Problem> {
        match (self.context_key.read(headers, key)?, condition) {
            (None, condition) => Ok(condition),
            (Some(token), Condition::None) => Ok(Condition::Saw(token)),
            (Some(_), _) => {
                let detail =
                    "use either X-Reknit-Context or a conditional header (If-Match, If-None-Match), not both";
                Err(Problem::new(Code::BadHeader, detail))
            }
        }
    }

    /// Adds the causality token that lets the client's next write replace this one. The response has none if
    /// another write has already replaced this one, or if the key cannot be read now: the write is stored, and must not
    /// seem to have failed.
    async fn add_context(self: &Arc<Self>, headers: &mut HeaderMap, key: Option<&Key>, id: VersionId) {
        let Some(key) = key else { return };
        let token = Box::pin(self.store.token_after(key, id)).await.ok().flatten();
        if let Some(header) = token.and_then(|token| self.context_key.header(key, &token)) {
            headers.insert(CONTEXT, header);
        }
    }
}

/// Everything that a PUT specifies besides its body.
struct PutParams {
    key: Key,
    content_type: String,
    ttl: Option<Duration>,
    /// Position of the body within the value, for a partial write.
    offset: Option<u64>,
    write: WriteParams,
}

impl PutParams {
    fn read(request: &HttpRequest) -> Result<PutParams, Problem> {
        let key = key(request)?;
        let params = Params::parse(request.uri().query(), &["ack", "timeout", "ttl", "offset"])?;
        let ttl = params.duration("ttl", TTL_MAX)?;
        let offset = history::offset(&params)?;
        if offset.is_some() && ttl.is_some() {
            return Err(params::bad("a partial write (offset) cannot have a ttl".into()));
        }
        let content_type = media::of_request(request.headers())?;
        Ok(PutParams {
            key,
            content_type,
            ttl,
            offset,
            write: WriteParams::read(&params, request.headers())?,
        })
    }
}

/// The key of a request, from the raw path: the router would decode it as text, and keys are bytes.
fn key(request: &HttpRequest) -> Result<Key, Problem> {
    let path = request.uri().path().strip_prefix("/kv/").unwrap_or_default();
    Ok(Key::from_path(path)?)
}

#[cfg(test)]
#[path = "kv_tests.rs"]
mod tests;
