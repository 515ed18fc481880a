//! HTTP client for the program `reknit` and for tests. It tries its endpoints in order.
//!
//! A read continues with the next endpoint after any connection failure. A write is sent to another node only if no
//! connection was established. Otherwise the first node may have stored it, and the second one would store it again.

mod collections;
mod increment;
mod lookup;
mod token_route;

use std::io::{self, Read};
use std::net::SocketAddr;
use std::time::Duration;

use reknit_actor::parts::transport::tls::crypto_provider;
use serde::Deserialize;
use ureq::http::{Response, header};
use ureq::tls::{Certificate, PemItem, RootCerts, TlsConfig, TlsProvider, parse_pem};
use ureq::unversioned::transport::DefaultConnector;
use ureq::{Agent, Body, SendBody};

use self::lookup::{LOOKUP_MAX, RememberingResolver};
use crate::model::{Amount, Key};

/// Size of the buffers for requests and responses.
const BUFFER_BYTES: usize = 16 << 10;
/// Maximum number of open connections without a request.
const IDLE_CONNECTIONS_MAX: usize = 1024;
/// Maximum size of a response, in bytes.
pub const ANSWER_BYTES_MAX: u64 = 256 << 20;
/// Maximum time for one endpoint to accept a connection.
pub const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The end of the message about a write whose outcome is unknown.
const MAY_BE_STORED: &str = "the write may have been stored";

/// An HTTP client that keeps its connections open. Clones share them.
#[derive(Clone)]
pub struct HttpClient {
    endpoints: Vec<String>,
    agent: Agent,
    /// The `Authorization` header of every request.
    authorization: Option<String>,
    pub(crate) has_insecure_tokens: bool,
    trust: EndpointTrust,
    pub(crate) timeout: Duration,
}

/// Leaves out the token.
impl std::fmt::Debug for HttpClient {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("HttpClient").field("endpoints", &self.endpoints).finish_non_exhaustive()
    }
}

/// The reason to trust the endpoints of a client.
#[derive(Clone)]
enum EndpointTrust {
    /// The caller has named them.
    Named,
    /// The endpoint is the name in a member's certificate, and leads to this `host:port`.
    Certificate(String),
    /// The endpoint proves itself before each request, since its address can change hands at any time.
    Proof { verifier: Box<HttpClient>, member: String, address: SocketAddr },
}

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// An endpoint does not have the form `http://host:port`.
    #[error("invalid endpoint `{0}`; use a URL such as http://127.0.0.1:8080")]
    Endpoint(String),
    /// The certificate authority is invalid, or missing for an `https://` endpoint.
    #[error("{0}")]
    Authority(String),
    /// No endpoint answered, or the response was cut off.
    #[error("no node answered: {0}")]
    Unreachable(String),
    /// The node answered with an error.
    #[error("{0}")]
    Refused(ProblemResponse),
    /// The key has several concurrent values.
    #[error(
        "the key has {count} concurrent values: `-o json` prints them, and `reknit resolve` or a write with --if-match {tag} replaces them"
    )]
    Siblings {
        /// Number of values.
        count: usize,
        /// The entity tag of all values together, for the header `If-Match`.
        tag: String,
        /// The values, as the JSON document from the node.
        document: Vec<u8>,
    },
    /// The response does not have the form of the API.
    #[error("unexpected response (is this a reknit node?): {0}")]
    Answer(String),
}

impl ClientError {
    /// Whether a node may have carried out the [`HttpClient::post`] that ended with this error.
    pub(crate) fn is_outcome_unknown(&self) -> bool {
        matches!(self, ClientError::Unreachable(reason) if reason.ends_with(MAY_BE_STORED))
            || matches!(self, ClientError::Answer(_))
    }
}

/// An error in the form `application/problem+json`.
#[derive(Clone, PartialEq, Eq, Debug, Default, Deserialize)]
#[serde(default)]
pub struct ProblemResponse {
    /// The HTTP status.
    pub status: u16,
    /// The stable name of the error.
    pub code: String,
    /// A short name for people.
    pub title: String,
    /// The details of this case.
    pub detail: String,
    /// Whether the same request may succeed later.
    pub retryable: bool,
}

impl std::fmt::Display for ProblemResponse {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let text = if self.detail.is_empty() { &self.title } else { &self.detail };
        write!(f, "{text} ({}, {})", self.status, self.code)
    }
}

/// A value with its metadata.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FetchedValue {
    /// The exact bytes.
    pub bytes: Vec<u8>,
    /// The media type.
    pub content_type: String,
    /// The version's uuid.
    pub uuid: String,
    /// The time of the write, in milliseconds since 1970.
    pub timestamp: u64,
}

/// The answer to a write.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
pub struct WriteAnswer {
    /// The version's uuid.
    pub uuid: String,
    /// The time of the write, in milliseconds since 1970.
    pub timestamp: u64,
    /// Number of nodes that have confirmed the write. Present only if the write requested confirmation by several
    /// nodes.
    #[serde(default)]
    pub acked: Option<u16>,
}

/// Options of a write, as pairs of a name and a value.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct RequestOptions {
    /// Query parameters, such as `("ack", "majority")`.
    pub query: Vec<(String, String)>,
    /// Headers, such as `("If-Match", "\"…\"")`.
    pub headers: Vec<(String, String)>,
}

enum Method {
    Get,
    Put,
    Delete,
    Post,
}

struct Call<'a> {
    method: Method,
    path: String,
    headers: &'a [(String, String)],
    body: &'a [u8],
}

impl HttpClient {
    /// A client for these endpoints, each `http://host:port` or `host:port`.
    ///
    /// # Errors
    /// An endpoint is invalid, or there is none.
    pub fn new(endpoints: &[String], timeout: Duration) -> Result<HttpClient, ClientError> {
        HttpClient::with(endpoints, timeout, None, None)
    }

    /// [`HttpClient::new`] with a bearer token, and with the certificate authority (PEM) of `https://`
    /// endpoints. The token goes to other hosts only over TLS, unless [`HttpClient::with_insecure_tokens`] allows more.
    ///
    /// # Errors
    /// An endpoint is invalid, or the authority is invalid or missing.
    pub fn with(
        endpoints: &[String],
        timeout: Duration,
        token: Option<String>,
        authority: Option<&str>,
    ) -> Result<HttpClient, ClientError> {
        let endpoints: Result<Vec<_>, _> = endpoints.iter().map(|text| endpoint(text)).collect();
        let endpoints = endpoints?;
        if endpoints.is_empty() {
            return Err(ClientError::Endpoint(String::new()));
        }
        let secure = endpoints.iter().find(|endpoint| endpoint.starts_with("https:"));
        if let (Some(endpoint), None) = (secure, authority) {
            let why = format!("{endpoint} requires a certificate authority: use --ca FILE or REKNIT_CA");
            return Err(ClientError::Authority(why));
        }
        let mut config = Agent::config_builder()
            .http_status_as_error(false)
            .timeout_resolve(Some(LOOKUP_MAX))
            .timeout_connect(Some(CONNECT_TIMEOUT.min(timeout)))
            .timeout_global(Some(timeout))
            // Several threads can share the client. Each of them needs a connection of its own.
            .max_idle_connections(IDLE_CONNECTIONS_MAX)
            .max_idle_connections_per_host(IDLE_CONNECTIONS_MAX)
            // The buffers are small, because they are allocated for each request.
            .input_buffer_size(BUFFER_BYTES)
            .output_buffer_size(BUFFER_BYTES)
            .proxy(None);
        if let Some(authority) = authority {
            let roots = authorities(authority)?;
            let tls = TlsConfig::builder()
                .provider(TlsProvider::Rustls)
                .unversioned_rustls_crypto_provider(crypto_provider())
                .root_certs(RootCerts::new_with_certs(&roots))
                .build();
            config = config.tls_config(tls);
        }
        Ok(HttpClient {
            endpoints,
            agent: Agent::with_parts(
                config.build(),
                DefaultConnector::default(),
                <RememberingResolver>::default(),
            ),
            authorization: token.filter(|token| !token.is_empty()).map(|token| format!("Bearer {token}")),
            has_insecure_tokens: false,
            trust: EndpointTrust::Named,
            timeout,
        })
    }

    /// The same client for a single endpoint, which gets the token. For an address that a node has told, use
    /// [`HttpClient::at_member`].
    ///
    /// # Errors
    /// The endpoint is invalid.
    pub fn at(&self, address: &str) -> Result<HttpClient, ClientError> {
        let scheme = self.endpoints[0].split_once("://").map_or("http", |(scheme, _)| scheme);
        let address =
            if address.contains("://") { address.to_owned() } else { format!("{scheme}://{address}") };
        Ok(HttpClient { endpoints: vec![endpoint(&address)?], ..self.clone() })
    }

    /// The certificate authorities that the client was given.
    pub(crate) fn authorities(&self) -> Vec<rustls::pki_types::CertificateDer<'static>> {
        let RootCerts::Specific(all) = self.agent.config().tls_config().root_certs() else {
            return Vec::new();
        };
        all.iter().map(|certificate| certificate.der().to_vec().into()).collect()
    }

    /// The endpoints, in order.
    pub fn endpoints(&self) -> &[String] {
        &self.endpoints
    }

    /// The bearer token of every request.
    pub(crate) fn token(&self) -> Option<&str> {
        self.authorization.as_deref()?.strip_prefix("Bearer ")
    }

    /// The time at the node, in whole seconds; `None` if no node tells it.
    pub(crate) fn time(&self) -> Option<jiff::Timestamp> {
        let call = Call { method: Method::Get, path: "/livez".into(), headers: &[], body: &[] };
        let date = header_text(&self.first_response(&call).ok()?, "date");
        jiff::fmt::rfc2822::DateTimeParser::new().parse_timestamp(date).ok()
    }

    /// Reads a key. `None` if it has no value.
    ///
    /// # Errors
    /// The node refused the request, no node answered, or the key has concurrent values.
    pub fn get(&self, key: &Key) -> Result<Option<FetchedValue>, ClientError> {
        self.get_with(key, &[])
    }

    /// [`HttpClient::get`] with query parameters, such as `("read", "majority")`.
    ///
    /// # Errors
    /// As [`HttpClient::get`].
    pub fn get_with(
        &self,
        key: &Key,
        parameters: &[(&str, &str)],
    ) -> Result<Option<FetchedValue>, ClientError> {
        // Concurrent values come as JSON, which is easier to parse than multipart.
        let headers = [("Accept".to_owned(), "*/*, application/json".to_owned())];
        let path = format!("/kv/{key}{}", query(parameters));
        let call = Call { method: Method::Get, path, headers: &headers, body: &[] };
        let response = self.first_response(&call)?;
        let header = |name| header_text(&response, name);
        if let Ok(count) = header("x-reknit-siblings").parse() {
            let tag = header("etag").trim_matches('"').to_owned();
            return Err(ClientError::Siblings { count, tag, document: bytes_of(response)? });
        }
        let response = match accepted(response) {
            Err(ClientError::Refused(problem)) if problem.code == "not-found" => return Ok(None),
            other => other?,
        };
        let header = |name| header_text(&response, name);
        Ok(Some(FetchedValue {
            content_type: header("content-type"),
            uuid: header("etag").trim_matches('"').to_owned(),
            timestamp: header("x-reknit-timestamp").parse().unwrap_or(0),
            bytes: bytes_of(response)?,
        }))
    }

    /// Writes a value.
    ///
    /// # Errors
    /// The node refused the write, or no node answered. Without an answer, the write may still have been
    /// stored.
    pub fn put(
        &self,
        key: &Key,
        value: &[u8],
        content_type: &str,
        options: &RequestOptions,
    ) -> Result<WriteAnswer, ClientError> {
        let mut headers = options.headers.clone();
        headers.push(("Content-Type".into(), content_type.into()));
        let path = format!("/kv/{key}{}", query(&options.query));
        let call = Call { method: Method::Put, path, headers: &headers, body: value };
        json_of(&bytes_of(self.call(&call)?)?)
    }

    /// Deletes a key.
    ///
    /// # Errors
    /// The same as those of [`HttpClient::put`].
    pub fn delete(&self, key: &Key, options: &RequestOptions) -> Result<(), ClientError> {
        let path = format!("/kv/{key}{}", query(&options.query));
        let call = Call { method: Method::Delete, path, headers: &options.headers, body: &[] };
        self.call(&call).map(drop)
    }

    /// Adds to the number in a key, and returns the sum on the node. `ttl` is a new time to live, as for
    /// [`HttpClient::expire`].
    ///
    /// # Errors
    /// The same as those of [`HttpClient::put`].
    pub fn add(&self, key: &Key, number: Amount, ttl: Option<&str>) -> Result<Amount, ClientError> {
        let hidden =
            || ClientError::Answer("the number was added, but its sum needs the scope `read`".into());
        self.increment(key, number, ttl)?.ok_or_else(hidden)
    }

    /// Like [`HttpClient::add`]. Returns `None` if the token may not read the sum.
    pub(crate) fn increment(
        &self,
        key: &Key,
        number: Amount,
        ttl: Option<&str>,
    ) -> Result<Option<Amount>, ClientError> {
        let mut parameters = vec![("add", number.to_string().into_bytes())];
        parameters.extend(ttl.map(|ttl| ("ttl", ttl.into())));
        let sum = self.post(&format!("/kv/{key}"), &parameters, b"")?;
        let parse = || Amount::parse(&sum).ok_or_else(|| ClientError::Answer("the sum is no number".into()));
        (!sum.is_empty()).then(parse).transpose()
    }

    /// Gives a key a new time to live, such as `10m` or `never`. Returns whether the key has a value.
    ///
    /// # Errors
    /// The same as those of [`HttpClient::put`].
    pub fn expire(&self, key: &Key, ttl: &str) -> Result<bool, ClientError> {
        match self.post(&format!("/kv/{key}"), &[("ttl", ttl.into())], b"") {
            Err(ClientError::Refused(problem)) if problem.code == "not-found" => Ok(false),
            answer => answer.map(|_| true),
        }
    }

    /// Gets any other path, and returns the body.
    ///
    /// # Errors
    /// The node refused the request, or no node answered.
    pub fn read(&self, path: &str, parameters: &[(&str, Vec<u8>)]) -> Result<Vec<u8>, ClientError> {
        let path = format!("{path}{}", query(parameters));
        bytes_of(self.call(&Call { method: Method::Get, path, headers: &[], body: &[] })?)
    }

    /// Posts JSON to a path, and returns the body of the response.
    ///
    /// # Errors
    /// The node refused the request, or no node answered. Without an answer, it may still have been executed.
    pub fn post(
        &self,
        path: &str,
        parameters: &[(&str, Vec<u8>)],
        body: &[u8],
    ) -> Result<Vec<u8>, ClientError> {
        self.post_with(format!("{path}{}", query(parameters)), None, body)
    }

    fn post_with(
        &self,
        path: String,
        header: Option<(String, String)>,
        body: &[u8],
    ) -> Result<Vec<u8>, ClientError> {
        let mut headers = vec![("Content-Type".to_owned(), "application/json".to_owned())];
        headers.extend(header);
        let response = self.first_response(&Call { method: Method::Post, path, headers: &headers, body })?;
        accepted(response).and_then(bytes_of).map_err(|error| match error {
            ClientError::Unreachable(reason) => {
                ClientError::Unreachable(format!("{reason}; {MAY_BE_STORED}"))
            }
            other => other,
        })
    }

    /// Lets the first endpoint run a sync session with a peer, for as long as a session may take. Returns its report.
    pub(crate) fn sync_with(&self, peer: &str) -> Result<Vec<u8>, ClientError> {
        self.check_token_route()?;
        let (endpoint, limit) = (&self.endpoints[0], self.timeout + crate::store::SESSION_TIME_MAX);
        let request = self.agent.post(format!("{endpoint}/sync{}", query(&[("peer", peer)])));
        let response = self.authorized(request.config().timeout_global(Some(limit)).build()).send(b"");
        bytes_of(accepted(
            response.map_err(|error| ClientError::Unreachable(failure_text(endpoint, &error)))?,
        )?)
    }

    /// Posts a stream of any length to the first endpoint that accepts a connection.
    ///
    /// # Errors
    /// As [`HttpClient::post`], or `body` cannot be read.
    pub fn post_stream(&self, path: &str, body: &mut dyn Read) -> Result<Vec<u8>, ClientError> {
        self.check_token_route()?;
        let mut reasons = Vec::new();
        for endpoint in &self.endpoints {
            let request = self.agent.post(format!("{endpoint}{path}")).content_type("application/x-ndjson");
            let request = request.config().timeout_global(None).build();
            match self.authorized(request).send(SendBody::from_reader(&mut *body)) {
                Ok(answer) => return bytes_of(accepted(answer)?),
                Err(error) => {
                    reasons.push(failure_text(endpoint, &error));
                    if !never_arrived(&error) {
                        break;
                    }
                }
            }
        }
        Err(ClientError::Unreachable(reasons.join("; ")))
    }

    /// Gets a path, and returns the body as a stream of any length.
    ///
    /// # Errors
    /// The node refused the request, or no node answered.
    pub fn open(
        &self,
        path: &str,
        parameters: &[(&str, Vec<u8>)],
    ) -> Result<Box<dyn Read + Send>, ClientError> {
        self.check_token_route()?;
        let path = format!("{path}{}", query(parameters));
        let mut reasons = Vec::new();
        for endpoint in &self.endpoints {
            let request = self.agent.get(format!("{endpoint}{path}")).config().timeout_global(None);
            let request = request.timeout_recv_response(Some(self.timeout)).build();
            match self.authorized(request).call() {
                Ok(response) => return Ok(Box::new(accepted(response)?.into_body().into_reader())),
                Err(error) => reasons.push(failure_text(endpoint, &error)),
            }
        }
        Err(ClientError::Unreachable(reasons.join("; ")))
    }

    fn authorized<B>(&self, mut request: ureq::RequestBuilder<B>) -> ureq::RequestBuilder<B> {
        if let EndpointTrust::Certificate(address) = &self.trust {
            // A node without tokens refuses the name in its certificate as a host.
            request = request.header(header::HOST, address);
        }
        match &self.authorization {
            Some(authorization) => request.header(header::AUTHORIZATION, authorization),
            None => request,
        }
    }

    fn call(&self, call: &Call<'_>) -> Result<Response<Body>, ClientError> {
        accepted(self.first_response(call)?)
    }

    /// Sends a request to the endpoints in order. Returns the first response, whatever its status.
    fn first_response(&self, call: &Call<'_>) -> Result<Response<Body>, ClientError> {
        self.check_token_route()?;
        let mut reasons = Vec::new();
        for endpoint in &self.endpoints {
            match self.send(endpoint, call) {
                Ok(response) => return Ok(response),
                Err(error) => {
                    reasons.push(failure_text(endpoint, &error));
                    if !matches!(call.method, Method::Get) && !never_arrived(&error) {
                        reasons.push(MAY_BE_STORED.into());
                        break;
                    }
                }
            }
        }
        Err(ClientError::Unreachable(reasons.join("; ")))
    }

    fn send(&self, endpoint: &str, call: &Call<'_>) -> Result<Response<Body>, ureq::Error> {
        let url = format!("{endpoint}{}", call.path);
        match call.method {
            Method::Get => self.authorized(with_headers(self.agent.get(&url), call.headers)).call(),
            Method::Delete => self.authorized(with_headers(self.agent.delete(&url), call.headers)).call(),
            Method::Put => self.authorized(with_headers(self.agent.put(&url), call.headers)).send(call.body),
            Method::Post => {
                self.authorized(with_headers(self.agent.post(&url), call.headers)).send(call.body)
            }
        }
    }
}

fn endpoint(text: &str) -> Result<String, ClientError> {
    let text = text.trim().trim_end_matches('/');
    let (scheme, host) = text.split_once("://").unwrap_or(("http", text));
    let is_host = !host.is_empty() && !host.contains(['/', '?', '#', ' ']);
    if !is_host || !["http", "https"].contains(&scheme) {
        return Err(ClientError::Endpoint(text.to_owned()));
    }
    Ok(format!("{scheme}://{host}"))
}

fn with_headers<B>(
    request: ureq::RequestBuilder<B>,
    headers: &[(String, String)],
) -> ureq::RequestBuilder<B> {
    headers.iter().fold(request, |request, (name, value)| request.header(name, value))
}

fn query(parameters: &[(impl AsRef<str>, impl AsRef<[u8]>)]) -> String {
    let pair = |(name, value): &(_, _)| {
        let (name, value): (&str, &[u8]) = (AsRef::as_ref(name), AsRef::as_ref(value));
        format!("{name}={}", percent_encoding::percent_encode(value, percent_encoding::NON_ALPHANUMERIC))
    };
    let pairs: Vec<_> = parameters.iter().map(pair).collect();
    if pairs.is_empty() { String::new() } else { format!("?{}", pairs.join("&")) }
}

/// Describes the failure of an endpoint and suggests a fix.
fn failure_text(endpoint: &str, error: &ureq::Error) -> String {
    use io::ErrorKind::{ConnectionRefused, InvalidData};
    let is_secure = endpoint.starts_with("https:");
    match error {
        ureq::Error::Io(error) if error.kind() == ConnectionRefused => {
            format!("{endpoint} refused the connection; is a node running there? `reknit serve` starts one")
        }
        ureq::Error::HostNotFound => {
            format!("{endpoint}: there is no host of this name, or no name server answers")
        }
        ureq::Error::Timeout(ureq::Timeout::Resolve) => {
            format!("{endpoint}: the look-up of its name took too long; check the name servers of this host")
        }
        ureq::Error::Timeout(timeout) => format!("{endpoint} did not answer in time ({timeout})"),
        ureq::Error::Io(error) if is_secure && error.kind() == InvalidData => {
            format!("{endpoint}: {error}; does this port use TLS, with a certificate of this authority?")
        }
        ureq::Error::Protocol(_) if !is_secure => {
            format!("{endpoint} does not speak HTTP; if this port uses TLS, name an https:// URL and --ca")
        }
        _ => format!("{endpoint}: {error}"),
    }
}

/// Whether the request cannot have reached the node, so that it is safe to send it to another one.
fn never_arrived(error: &ureq::Error) -> bool {
    use io::ErrorKind::{AddrNotAvailable, ConnectionRefused, HostUnreachable, NetworkUnreachable};
    match error {
        ureq::Error::HostNotFound | ureq::Error::ConnectionFailed => true,
        ureq::Error::Timeout(ureq::Timeout::Connect | ureq::Timeout::Resolve) => true,
        ureq::Error::Io(error) => {
            [AddrNotAvailable, ConnectionRefused, HostUnreachable, NetworkUnreachable].contains(&error.kind())
        }
        _ => false,
    }
}

fn accepted(response: Response<Body>) -> Result<Response<Body>, ClientError> {
    let status = response.status();
    if status.is_success() {
        return Ok(response);
    }
    let body = bytes_of(response)?;
    let problem = serde_json::from_slice(&body).unwrap_or_default();
    Err(ClientError::Refused(match problem {
        ProblemResponse { code, .. } if code.is_empty() => ProblemResponse {
            status: status.as_u16(),
            code: "no-problem-json".into(),
            title: status.to_string(),
            ..ProblemResponse::default()
        },
        problem => ProblemResponse { status: status.as_u16(), ..problem },
    }))
}

fn header_text(response: &Response<Body>, name: &str) -> String {
    let name = header::HeaderName::try_from(name).expect("names in this file are header names");
    let text = response.headers().get(name).and_then(|value| value.to_str().ok());
    text.unwrap_or_default().to_owned()
}

fn bytes_of(response: Response<Body>) -> Result<Vec<u8>, ClientError> {
    let mut bytes = Vec::new();
    let mut reader = response.into_body().into_reader().take(ANSWER_BYTES_MAX + 1);
    reader.read_to_end(&mut bytes).map_err(|error| ClientError::Unreachable(error.to_string()))?;
    if bytes.len() as u64 > ANSWER_BYTES_MAX {
        return Err(ClientError::Answer(format!("the response exceeds {ANSWER_BYTES_MAX} bytes")));
    }
    Ok(bytes)
}

fn json_of<T: for<'de> Deserialize<'de>>(bytes: &[u8]) -> Result<T, ClientError> {
    serde_json::from_slice(bytes).map_err(|error| ClientError::Answer(error.to_string()))
}

/// All certificates in a PEM file. The file contains several while a new authority replaces an old one.
fn authorities(pem: &str) -> Result<Vec<Certificate<'static>>, ClientError> {
    let mut certificates = Vec::new();
    for item in parse_pem(pem.as_bytes()) {
        let item = item.map_err(|error| ClientError::Authority(error.to_string()))?;
        if let PemItem::Certificate(certificate) = item {
            certificates.push(certificate);
        }
    }
    if certificates.is_empty() {
        return Err(ClientError::Authority("the file contains no certificate".into()));
    }
    Ok(certificates)
}

#[cfg(test)]
#[path = "client_tests.rs"]
mod tests;
