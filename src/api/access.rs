//! Authorization of HTTP requests.
//!
//! Once a node has tokens, they guard every route except a few that reveal no data. The table of routes gives
//! each its [`RouteAccess`].

use std::net::IpAddr;
use std::sync::Arc;

use axum::http::header::{AUTHORIZATION, HOST, ORIGIN};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method};

use super::problem::{Code, Problem};
use crate::model::key;
use crate::store::{Grant, PLAIN_REFUSAL, Store, TokenScope, Tokens};

/// Longest accepted token, in bytes.
const TOKEN_BYTES_MAX: usize = 256;
/// The header in which clients of Consul send their token.
const CONSUL_TOKEN: &str = "x-consul-token";

impl Tokens {
    /// The rights of a request, from its `Authorization` header.
    ///
    /// # Errors
    /// The header is missing or malformed, or the token is unknown.
    pub fn grant(&self, headers: &HeaderMap) -> Result<Arc<Grant>, Problem> {
        if self.is_empty() {
            return Ok(Grant::everything());
        }
        let unknown = |detail: &str| Problem::new(Code::Unauthorized, detail);
        if let Some(token) = headers.get(CONSUL_TOKEN).filter(|_| !headers.contains_key(AUTHORIZATION)) {
            return self.grant_token(Some(token.as_bytes()));
        }
        let given = headers.get(AUTHORIZATION).ok_or_else(|| {
            unknown("this node requires a token: send the header `Authorization: Bearer TOKEN`")
        })?;
        let given = given.as_bytes();
        let token = given.get(..7).filter(|scheme| scheme.eq_ignore_ascii_case(b"bearer "));
        let token = token.map(|_| given[7..].trim_ascii()).filter(|token| token.len() <= TOKEN_BYTES_MAX);
        let token =
            token.ok_or_else(|| unknown("the header Authorization must have the form `Bearer TOKEN`"))?;
        self.grant_token(Some(token))
    }

    /// The rights that a token gives. Without a token, a client has rights only on a node without tokens.
    ///
    /// # Errors
    /// The token is missing or unknown.
    pub fn grant_token(&self, token: Option<&[u8]>) -> Result<Arc<Grant>, Problem> {
        Ok(self.authenticate(token)?)
    }
}

/// Request extension: the address of a client that [needs TLS](Tokens::needs_tls), and has none.
#[derive(Clone, Copy)]
pub(super) struct PlainClient(pub IpAddr);

/// Takes all rights from a [`PlainClient`]. It is also refused without a token, so that it can ask before it sends one.
pub(super) fn refuse_plain(
    store: &Store,
    parts: &Parts,
    grant: Result<Arc<Grant>, Problem>,
) -> Result<Arc<Grant>, Problem> {
    let Some(PlainClient(client)) = parts.extensions.get() else { return grant };
    if let Some(name) = grant.as_ref().ok().and_then(|grant| grant.name()) {
        store.tokens().plain.report(name, *client, store.uptime());
    }
    Err(Problem::new(Code::Forbidden, PLAIN_REFUSAL))
}

/// The token that a route requires. Unless a variant says otherwise, the method decides between `read` and `write`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RouteAccess {
    /// None.
    Public,
    /// One with any prefix, because the route names no key.
    NoKeys,
    /// One for the key in the path.
    Key,
    /// One for the parameter `prefix`.
    Prefix,
    /// One that reads or writes. The handler checks each operation.
    EachOperation,
    /// One without a prefix.
    AllKeys,
    /// One with the scope `admin`, for the parameter `prefix`.
    AdminOfPrefix,
    /// One with the scope `admin`, and without a prefix.
    Admin,
}

impl RouteAccess {
    /// The scope for a method; `None` for a public route.
    pub fn scope(self, method: &Method) -> Option<TokenScope> {
        match self {
            RouteAccess::Public => None,
            RouteAccess::Admin | RouteAccess::AdminOfPrefix => Some(TokenScope::Admin),
            RouteAccess::EachOperation => Some(TokenScope::Write),
            _ if *method == Method::GET || *method == Method::HEAD => Some(TokenScope::Read),
            _ => Some(TokenScope::Write),
        }
    }
}

/// Refuses writes and transfers that a browser sends for a page of another site (cross-site request forgery).
///
/// # Errors
/// The request is of this kind.
pub(super) fn check_origin(parts: &Parts, access: RouteAccess) -> Result<(), Problem> {
    let site = || parts.headers.get("sec-fetch-site").map(HeaderValue::as_bytes);
    let is_foreign = || site().is_some_and(|site| site != b"same-origin" && site != b"none");
    let is_costly = access.scope(&parts.method) == Some(TokenScope::Admin);
    if is_costly && is_foreign() && !parts.headers.contains_key(AUTHORIZATION) {
        return Err(Problem::new(Code::Forbidden, "web pages of other sites cannot use this route"));
    }
    if parts.method == Method::GET
        || parts.method == Method::HEAD
        || parts.headers.contains_key(AUTHORIZATION)
    {
        return Ok(());
    }
    let Some(origin) = parts.headers.get(ORIGIN) else { return Ok(()) };
    let site = origin.to_str().ok().and_then(|origin| origin.split_once("://")).map(|(_, site)| site);
    let host = parts.headers.get(HOST).and_then(|host| host.to_str().ok());
    if site.is_some() && site == host {
        return Ok(());
    }
    Err(Problem::new(Code::Forbidden, "web pages of other sites cannot write to this node"))
}

impl Grant {
    /// Checks for a scope. `admin` includes all others.
    ///
    /// # Errors
    /// The token does not have the scope.
    pub fn check(&self, scope: TokenScope) -> Result<(), Problem> {
        Ok(self.allow(scope)?)
    }

    /// Checks for access to all keys that start with `begin`.
    ///
    /// # Errors
    /// The token is limited to another prefix.
    pub fn check_keys(&self, begin: &[u8]) -> Result<(), Problem> {
        Ok(self.allow_keys(begin)?)
    }

    pub(super) fn check_access(&self, parts: &Parts, access: RouteAccess) -> Result<(), Problem> {
        let Some(scope) = access.scope(&parts.method) else { return Ok(()) };
        if access == RouteAccess::EachOperation {
            return self.check(TokenScope::Read).or_else(|_| self.check(scope));
        }
        self.check(scope)?;
        if !self.has_prefix() {
            return Ok(());
        }
        match access {
            RouteAccess::Key => {
                let path = parts.uri.path().trim_start_matches("/v1");
                let path = path
                    .strip_prefix("/kv/")
                    .or(path.strip_prefix(super::collections::PATH))
                    .unwrap_or_default();
                // The handler decodes the key before it removes a leading slash. This check must do the same, because
                // the slash can be encoded as `%2F`.
                let key = key::decode(path).unwrap_or_default();
                self.check_keys(key.strip_prefix(b"/").unwrap_or(&key))
            }
            RouteAccess::Prefix | RouteAccess::AdminOfPrefix => {
                let query = parts.uri.query().unwrap_or_default();
                let prefix = query.split('&').find_map(|pair| pair.strip_prefix("prefix="));
                let prefix = key::decode(&prefix.unwrap_or_default().replace('+', " ")).unwrap_or_default();
                self.check_keys(prefix.strip_prefix(b"/").unwrap_or(&prefix))
            }
            RouteAccess::NoKeys => Ok(()),
            _ => Err(Problem::new(
                Code::Forbidden,
                "a token that is limited to a key prefix cannot use this route",
            )),
        }
    }
}

#[cfg(test)]
#[path = "auth_tests.rs"]
mod tests;
