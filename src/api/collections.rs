//! `/collections/{key}`: reads and changes the elements of a collection.

use std::sync::Arc;

use axum::extract::{Request as HttpRequest, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;

use super::collection_json::{ChangedElements, CollectionPage, DescribedKey, JsonElement, RequestedChange};
use super::media::{self, json};
use super::params::{self, Params};
use super::problem::{Code, Problem};
use super::state::ApiState;
use crate::model::Key;
use crate::store::{
    CollectionAnswer, CollectionCall, Grant, PAGE_ELEMENTS_MAX, Store, StoreError, TokenScope,
};

pub(super) const PATH: &str = "/collections/";
/// Default number of elements on a page.
const LIMIT: usize = 100;

/// `GET /collections/{key}`
pub async fn get(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let key = key(&request)?;
    let params = Params::parse(request.uri().query(), &["limit", "cursor", "name", "describe"])?;
    let limit = params::limit(&params, LIMIT, PAGE_ELEMENTS_MAX)? as u32;
    let call = match (params.switch("describe")?, params.bytes("name"), params.bytes("cursor")) {
        (true, None, None) => CollectionCall::Describe,
        (false, Some(name), None) => CollectionCall::Find(Bytes::copy_from_slice(name)),
        (false, None, cursor) => {
            let bad = |_| Problem::new(Code::BadCursor, "the cursor was not issued by `next` of a page");
            let cursor = URL_SAFE_NO_PAD.decode(cursor.unwrap_or_default()).map_err(bad)?;
            CollectionCall::Page { cursor: cursor.into(), limit }
        }
        _ => return Err(params::bad("use only one of describe, name and cursor".into())),
    };
    let CollectionAnswer { head, elements, next, .. } = match state.store.ask_collection(&key, call).await {
        Ok(answer) => answer,
        Err(error) => return Err(with_directions(&state.store, &key, error).await),
    };
    let head =
        head.ok_or_else(|| Problem::new(Code::NotFound, format!("{key} has no value on this node")))?;
    let (elements, next) =
        (elements.into_iter().map(JsonElement).collect(), next.map(|it| URL_SAFE_NO_PAD.encode(it)));
    Ok(json(&CollectionPage { head: DescribedKey::of(&key, head), elements, next }))
}

/// `POST /collections/{key}`
pub async fn change(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let key = key(&request)?;
    let (parts, body) = request.into_parts();
    let lifetime = params::lifetime(Params::parse(parts.uri.query(), &["ttl"])?.text("ttl")?)?;
    let (body, bad) = (media::whole_body(body).await?, |detail: String| Problem::new(Code::BadBody, detail));
    let text = crate::text::decode(&body).map_err(|error| bad(error.to_string()))?;
    let change = RequestedChange::parse(&text, lifetime).map_err(bad)?;
    let may_read =
        parts.extensions.get::<Arc<Grant>>().is_none_or(|grant| grant.allow(TokenScope::Read).is_ok());
    match (state.store.change_collection(&key, change).await, may_read) {
        (Ok(outcome), true) => Ok(json(&ChangedElements::from(outcome))),
        (Ok(_), false) => Ok(StatusCode::NO_CONTENT.into_response()),
        (Err(error), true) => Err(with_directions(&state.store, &key, error).await),
        (Err(error), false) => Err(error.into()),
    }
}

/// The problem for an error. That of a wrong type names the key's type and its route.
pub(super) async fn with_directions(store: &Store, key: &Key, error: StoreError) -> Problem {
    if error.is_wrong_type()
        && let Ok(Some(found)) = store.describe(key).await
    {
        let (kind, path) = found.kind.map_or(("plain value", "/kv/"), |kind| (kind.name(), PATH));
        return Problem::new(Code::WrongType, format!("{key} holds a {kind}; GET {path}{key} reads it"));
    }
    error.into()
}

fn key(request: &HttpRequest) -> Result<Key, Problem> {
    Ok(Key::from_path(request.uri().path().strip_prefix(PATH).unwrap_or_default())?)
}
