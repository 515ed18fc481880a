//! The ways on which a token may leave the client.
//!
//! It crosses no network in plain text unless the caller has allowed that. An address that the caller has not named gets it
//! only after a proof of membership, because another program may listen there: a member may have stopped, or have a private
//! address.

use std::net::{IpAddr, ToSocketAddrs};

use ureq::Agent;
use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::{ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::{DefaultConnector, NextTimeout};

use super::lookup::RememberingResolver;
use super::{ClientError, EndpointTrust, HttpClient, ProblemResponse};
use crate::api::{Code, PROOF_PATH, random_text};
use crate::driver::tokio_world::tls::NODE_DOMAIN;

impl HttpClient {
    /// Lets the token go to `http://` endpoints on other hosts, for a network that encrypts by itself. Otherwise, requests
    /// with a token fail with the code `forbidden`, and nothing is sent.
    #[must_use]
    pub fn with_insecure_tokens(mut self) -> HttpClient {
        self.has_insecure_tokens = true;
        self
    }

    /// The same client for the member with this name, at the address that `/members/` shows. Unlike with
    /// [`HttpClient::at`], only that member gets the token.
    ///
    /// # Errors
    /// The address is invalid, or its proof fails. With TLS, the requests fail instead.
    pub fn at_member(&self, member: &str, address: &str) -> Result<HttpClient, ClientError> {
        let direct = self.at(address)?;
        if direct.endpoints[0].starts_with("https:") {
            let invalid = |_| ClientError::Endpoint(address.to_owned());
            let resolver =
                FixedAddress(direct.endpoints[0].parse().map_err(invalid)?, RememberingResolver::default());
            let agent = Agent::with_parts(self.agent.config().clone(), DefaultConnector::default(), resolver);
            let named = self.at(&format!("https://{member}.{NODE_DOMAIN}"))?;
            return Ok(HttpClient { agent, trust: EndpointTrust::Certificate(address.to_owned()), ..named });
        }
        if self.authorization.is_none() {
            return Ok(direct);
        }
        let mut failure = ClientError::Unreachable(format!("{address}: there is no host of this name"));
        for address in address.to_socket_addrs().into_iter().flatten() {
            let trust =
                EndpointTrust::Proof { verifier: Box::new(self.clone()), member: member.to_owned(), address };
            let client = HttpClient { trust, ..self.at(&format!("http://{address}"))? };
            match client.check_token_route() {
                Ok(()) => return Ok(client),
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }

    /// Fails if the next request must not carry the token.
    pub(super) fn check_token_route(&self) -> Result<(), ClientError> {
        let is_guarded = self.authorization.is_some() && !self.has_insecure_tokens;
        if is_guarded && let Some(endpoint) = self.endpoints.iter().find(|endpoint| is_exposed(endpoint)) {
            let detail = format!(
                "the token was not sent, because it would reach {endpoint} in plain text: use https://, or \
                 --insecure-tokens if the network encrypts the connection"
            );
            let status = Code::Forbidden.status().as_u16();
            let code = Code::Forbidden.name().into();
            return Err(ClientError::Refused(ProblemResponse { status, code, detail, ..Default::default() }));
        }
        let EndpointTrust::Proof { verifier, member, address } = &self.trust else { return Ok(()) };
        let unproven = || {
            ClientError::Unreachable(format!(
                "{address} has not proved that it is {member}, so it gets no token; if it is, add its URL to --node"
            ))
        };
        let or_unproven =
            |error| if matches!(error, ClientError::Unreachable(_)) { error } else { unproven() };
        let anonymous = HttpClient { authorization: None, trust: EndpointTrust::Named, ..self.clone() };
        let challenge = ("challenge", random_text(crate::server::rng()).into_bytes());
        let proof = anonymous.read(PROOF_PATH, std::slice::from_ref(&challenge)).map_err(or_unproven)?;
        blake3::Hash::from_hex(&proof).map_err(|_| unproven())?;
        let claim = [
            challenge,
            ("member", member.clone().into()),
            ("address", address.to_string().into()),
            ("proof", proof),
        ];
        verifier.read(PROOF_PATH, &claim).map(drop).map_err(or_unproven)
    }
}

/// Whether others could read the requests to an endpoint. Only `localhost` is known to be this host without a lookup.
pub(super) fn is_exposed(endpoint: &str) -> bool {
    let Ok(url) = endpoint.parse::<Uri>() else { return true };
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    let is_own = |ip: IpAddr| ip.to_canonical().is_loopback() || ip.is_unspecified();
    url.scheme_str() != Some("https")
        && !host.eq_ignore_ascii_case("localhost")
        && !host.parse().is_ok_and(is_own)
}

/// Connects to one URL, whichever name the certificate must have.
#[derive(Debug)]
struct FixedAddress(Uri, RememberingResolver);

impl Resolver for FixedAddress {
    fn resolve(
        &self,
        _: &Uri,
        config: &Config,
        timeout: NextTimeout,
    ) -> Result<ResolvedSocketAddrs, ureq::Error> {
        self.1.resolve(&self.0, config, timeout)
    }
}
