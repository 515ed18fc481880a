//! Rights of clients: bearer tokens with scopes, stored as hashes. A token can be limited to a key prefix. Members
//! authenticate each other with the cluster's secret instead.

use std::fmt;
use std::net::IpAddr;
use std::path::Path;
use std::sync::{Arc, LazyLock};

use arc_swap::ArcSwap;
use subtle::ConstantTimeEq;
use tokio_util::sync::CancellationToken;

use super::error::{Cause, StoreError};
use super::plain_tokens::PlainTokens;
use crate::model::{key, key_space};

/// Maximum number of tokens of a node.
pub const TOKENS_MAX: usize = 1000;
/// Maximum size of the tokens file, in bytes.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// A right of a token.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TokenScope {
    /// Read and watch keys, see members and metrics.
    Read,
    /// Write and delete keys.
    Write,
    /// Everything, including changes of the members, backups, imports and exports.
    Admin,
    /// Run Lua scripts. Their commands need the other scopes as usual.
    Script,
}

/// One line of the tokens file: `name scopes hash [prefix]`.
#[derive(Clone, Debug)]
struct BearerToken {
    hash: [u8; 32],
    grant: Arc<Grant>,
}

/// Why a tokens file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TokensError {
    /// The file cannot be read.
    #[error("cannot read {0}: {1}")]
    Unreadable(String, std::io::Error),
    /// A line is invalid.
    #[error("{0}: line {1}: {2}")]
    Line(String, usize, String),
    /// The file contains no token.
    #[error(
        "{0} contains no token; add one with `reknit token NAME`, or remove `tokens_file` to allow everybody"
    )]
    Empty(String),
}

/// The tokens of a node. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Tokens {
    known: Arc<ArcSwap<Vec<BearerToken>>>,
    pub(crate) plain: Arc<PlainTokens>,
}

/// The rights of a caller. On a node without tokens, everybody has all rights.
#[derive(Clone, Debug)]
pub struct Grant {
    name: Option<String>,
    scopes: Vec<TokenScope>,
    prefix: Vec<u8>,
    /// Cancelled once the token is no longer valid. Responses in progress then end.
    pub revoked: CancellationToken,
}

impl Tokens {
    /// Reads a tokens file. Empty lines and lines that start with `#` are ignored.
    ///
    /// # Errors
    /// The file cannot be read, has an invalid line, or contains no token.
    pub fn read(path: &Path) -> Result<Tokens, TokensError> {
        let tokens = Tokens::default();
        tokens.reload(path)?;
        Ok(tokens)
    }

    /// Reads the file again. Tokens that it no longer contains are revoked. After an error, the old tokens stay
    /// in use.
    ///
    /// # Errors
    /// The same as those of [`Tokens::read`].
    pub fn reload(&self, path: &Path) -> Result<(), TokensError> {
        let name = path.display().to_string();
        let unreadable = |error| TokensError::Unreadable(name.clone(), error);
        let text = crate::text::read_file(path, FILE_BYTES_MAX).map_err(unreadable)?;
        let mut tokens = parse(&text).map_err(|(line, why)| TokensError::Line(name.clone(), line, why))?;
        // An empty file must not silently give everybody all rights.
        if tokens.is_empty() {
            return Err(TokensError::Empty(name));
        }
        let (current, mut revoked) = (self.known.load_full(), Vec::new());
        for old in current.iter() {
            match tokens.iter_mut().find(|new| new.is_same(old)) {
                Some(new) => new.grant = old.grant.clone(),
                None => revoked.push(&old.grant.revoked),
            }
        }
        self.known.store(Arc::new(tokens));
        revoked.into_iter().for_each(CancellationToken::cancel);
        Ok(())
    }

    /// Parses the content of a tokens file.
    ///
    /// # Errors
    /// The number of the first invalid line, and what is wrong with it.
    pub fn parse(text: &str) -> Result<Tokens, (usize, String)> {
        Ok(Tokens { known: Arc::new(ArcSwap::from_pointee(parse(text)?)), plain: Arc::default() })
    }

    /// Whether the node has no tokens, so that everybody has all rights.
    pub fn is_empty(&self) -> bool {
        self.known.load().is_empty()
    }

    /// Whether a client at this address is refused without TLS, because it needs a token that others could read.
    pub(crate) fn needs_tls(&self, client: IpAddr) -> bool {
        self.plain.refuses(client) && !self.is_empty()
    }

    /// The rights that a token gives. Without a token, a client has rights only on a node without tokens.
    ///
    /// # Errors
    /// The token is missing or unknown.
    pub(crate) fn authenticate(&self, token: Option<&[u8]>) -> Result<Arc<Grant>, StoreError> {
        let tokens = self.known.load();
        if tokens.is_empty() {
            return Ok(Grant::everything());
        }
        let unknown = |detail: &str| StoreError::new(Cause::Unauthorized, detail);
        let token = token.ok_or_else(|| unknown("this node requires a token"))?;
        let hash = hash(token);
        // All tokens are compared, each in constant time, so that the duration reveals nothing.
        let mut found = None;
        for known in tokens.iter() {
            if bool::from(known.hash.ct_eq(&hash)) {
                found = Some(known);
            }
        }
        let token = found.ok_or_else(|| unknown("this node does not know the token"))?;
        Ok(token.grant.clone())
    }
}

fn parse(text: &str) -> Result<Vec<BearerToken>, (usize, String)> {
    let mut tokens: Vec<BearerToken> = Vec::new();
    for (number, line) in crate::text::entries(text) {
        let token = BearerToken::parse(line).map_err(|why| (number, why))?;
        if tokens.iter().any(|known| known.grant.name == token.grant.name) {
            return Err((
                number,
                format!("the name {} is used twice", token.grant.name().unwrap_or_default()),
            ));
        }
        if let Some(first) = tokens.iter().find(|known| known.hash == token.hash) {
            let name = first.grant.name().unwrap_or_default();
            return Err((
                number,
                format!(
                    "this is the token of {name} again; a token has one line, so create another one for other rights"
                ),
            ));
        }
        tokens.push(token);
        if tokens.len() > TOKENS_MAX {
            return Err((number, format!("the file has more than {TOKENS_MAX} tokens")));
        }
    }
    Ok(tokens)
}

impl BearerToken {
    fn parse(line: &str) -> Result<BearerToken, String> {
        let mut words = line.split_ascii_whitespace();
        let (Some(name), Some(scopes), Some(hash)) = (words.next(), words.next(), words.next()) else {
            return Err("a line must have the form `name scopes hash [prefix]`".into());
        };
        let scopes: Result<Vec<_>, _> = scopes.split(',').map(TokenScope::parse).collect();
        let scopes = scopes?;
        let hash = blake3::Hash::from_hex(hash)
            .map_err(|_| "the hash must have 64 hexadecimal digits".to_owned())?;
        let prefix = key::decode(words.next().unwrap_or_default()).map_err(|error| error.to_string())?;
        // The leading slash of a key is optional.
        let prefix = match prefix.strip_prefix(b"/") {
            Some(rest) if !rest.is_empty() => rest.to_vec(),
            _ => prefix,
        };
        if words.next().is_some() {
            return Err("a line must have the form `name scopes hash [prefix]`".into());
        }
        let grant = Grant { name: Some(name.to_owned()), scopes, prefix, revoked: CancellationToken::new() };
        Ok(BearerToken { hash: *hash.as_bytes(), grant: Arc::new(grant) })
    }

    /// Whether both lines give the same rights to the same token.
    fn is_same(&self, other: &BearerToken) -> bool {
        let (own, others) = (&self.grant, &other.grant);
        (self.hash, &own.name, &own.scopes, &own.prefix)
            == (other.hash, &others.name, &others.scopes, &others.prefix)
    }
}

impl TokenScope {
    fn parse(name: &str) -> Result<TokenScope, String> {
        match name {
            "read" => Ok(TokenScope::Read),
            "write" => Ok(TokenScope::Write),
            "admin" => Ok(TokenScope::Admin),
            "script" => Ok(TokenScope::Script),
            _ => Err(format!("unknown scope `{name}`; use read, write, script or admin")),
        }
    }
}

impl fmt::Display for TokenScope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            TokenScope::Read => "read",
            TokenScope::Write => "write",
            TokenScope::Admin => "admin",
            TokenScope::Script => "script",
        })
    }
}

/// The hash of a token, for the file. Tokens are long and random, so they need no slow password hash.
pub(crate) fn hash(token: &[u8]) -> [u8; 32] {
    blake3::derive_key("reknit 2026-11 hash of a bearer token", token)
}

/// Encodes random bytes as text, for a token or a cluster secret.
pub fn random_text(random: [u8; 32]) -> String {
    use base64::Engine as _;
    base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(random)
}

/// Makes a token from `random` bytes. Returns the token, and its line for the tokens file.
///
/// # Errors
/// The name, a scope or the prefix is invalid.
pub fn new_token(
    name: &str,
    scopes: &str,
    prefix: &str,
    random: [u8; 32],
) -> Result<(String, String), String> {
    if name.is_empty() || name.starts_with('#') || name.contains(char::is_whitespace) {
        return Err("the name must be one word that does not start with `#`".into());
    }
    if prefix.contains(char::is_whitespace) {
        return Err("write a space in the prefix as %20".into());
    }
    let token = random_text(random);
    let hash = blake3::Hash::from_bytes(hash(token.as_bytes())).to_hex();
    let line = format!("{name} {scopes} {hash} {prefix}").trim_end().to_owned();
    BearerToken::parse(&line)?;
    Ok((token, line))
}

impl Grant {
    /// All rights, which everybody has on a node without tokens.
    pub fn everything() -> Arc<Grant> {
        static EVERYTHING: LazyLock<Arc<Grant>> = LazyLock::new(|| {
            let scopes = vec![TokenScope::Read, TokenScope::Write, TokenScope::Admin];
            Arc::new(Grant { name: None, scopes, prefix: Vec::new(), revoked: CancellationToken::new() })
        });
        EVERYTHING.clone()
    }

    /// The name, the scopes and the prefix, for another node that acts for the client.
    pub(crate) fn to_parts(&self) -> (Option<String>, Vec<String>, Vec<u8>) {
        // A build without tokens sends only `admin`, too. A seed then has the same trace in both.
        let scopes =
            if self.scopes.contains(&TokenScope::Admin) { &[TokenScope::Admin] } else { &self.scopes[..] };
        (self.name.clone(), scopes.iter().map(TokenScope::to_string).collect(), self.prefix.clone())
    }

    pub(crate) fn from_parts(name: Option<String>, scopes: &[String], prefix: Vec<u8>) -> Grant {
        let scopes = scopes.iter().filter_map(|scope| TokenScope::parse(scope).ok()).collect();
        Grant { name, scopes, prefix, revoked: CancellationToken::new() }
    }

    /// The name of the token, if the node has tokens.
    pub fn name(&self) -> Option<&str> {
        self.name.as_deref()
    }

    /// Checks for a scope. `admin` includes all others.
    ///
    /// # Errors
    /// The token does not have the scope.
    pub(crate) fn allow(&self, scope: TokenScope) -> Result<(), StoreError> {
        if self.scopes.contains(&scope) || self.scopes.contains(&TokenScope::Admin) {
            return Ok(());
        }
        Err(StoreError::new(
            Cause::Forbidden,
            format!("this request requires a token with the scope `{scope}`"),
        ))
    }

    /// Checks for access to all keys that start with `begin`. A prefix that names no database holds in each of them.
    ///
    /// # Errors
    /// The token is limited to another prefix.
    pub(crate) fn allow_keys(&self, begin: &[u8]) -> Result<(), StoreError> {
        if begin.starts_with(&self.prefix) || key_space::split_database(begin).1.starts_with(&self.prefix) {
            return Ok(());
        }
        let detail = format!("this token is limited to keys that start with {}", key::encode(&self.prefix));
        Err(StoreError::new(Cause::Forbidden, detail))
    }

    /// Whether the token is limited to some keys.
    pub(crate) fn has_prefix(&self) -> bool {
        !self.prefix.is_empty()
    }
}
