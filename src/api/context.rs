//! Causality tokens (`X-Reknit-Context`). A read returns a token that names the versions of the key. A write with
//! this token replaces exactly these versions.
//!
//! A token contains a format byte, a hash of the key, the latest timestamp, the dots as ranges per origin, and a
//! keyed hash (MAC) over all of it. It is encoded as base64url. The MAC proves that a node of this cluster made the
//! token for this key. If a token would be longer than [`TEXT_BYTES_MAX`], the client gets none. A token with only
//! some of the dots would let replaced values reappear.

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use super::problem::{Code, Problem, single_header};
use crate::driver::tokio_world::cluster_identity::{ClusterIdentity, ConvertedCluster};
use crate::model::{Dot, DotSet, Key, Origin, Stamp, Token};

/// The header of a causality token, in responses and requests.
pub const CONTEXT: HeaderName = HeaderName::from_static("x-reknit-context");
/// Longest token, in bytes.
pub const TEXT_BYTES_MAX: usize = 4096;

const FORMAT: u8 = 1;
const MAC_BYTES: usize = 16;
const KEY_BYTES: usize = 8;

/// Signs the tokens with the random key of the cluster.
#[derive(Clone)]
pub struct ContextKey(ClusterIdentity);

impl ContextKey {
    /// Uses the key of this cluster. The key changes if the node joins another cluster.
    pub fn new(cluster: ClusterIdentity) -> ContextKey {
        ContextKey(cluster)
    }

    fn key(&self) -> [u8; 32] {
        blake3::derive_key("reknit 2026-12 causality token", &self.0.get().key)
    }

    /// Encodes a token as a header. `None` if it would be too long.
    pub fn header(&self, key: &Key, token: &Token) -> Option<HeaderValue> {
        let text = self.text(key, token)?;
        Some(HeaderValue::from_str(&text).expect("base64url is plain text"))
    }

    /// Reads and checks the token of a request for `key`.
    ///
    /// # Errors
    /// The token is malformed, or belongs to another key or cluster.
    pub fn read(&self, headers: &HeaderMap, key: &Key) -> Result<Option<Token>, Problem> {
        let Some(text) = single_header(headers, &CONTEXT)? else { return Ok(None) };
        let bad = |what: &str| Problem::new(Code::BadContext, what);
        if text.len() > TEXT_BYTES_MAX {
            let detail = format!("the token has {} characters; the limit is {TEXT_BYTES_MAX}", text.len());
            return Err(bad(&detail).with_limit(TEXT_BYTES_MAX as u64));
        }
        let bytes = URL_SAFE_NO_PAD.decode(text).map_err(|_| bad("the token is not base64url"))?;
        let Some((body, mac)) = bytes.split_last_chunk::<MAC_BYTES>() else {
            return Err(bad("the token is truncated"));
        };
        if let Some(token) = self.read_format_1(key, body, mac) {
            return Ok(Some(token));
        }
        // The key is checked before the MAC, so that the error can name the cause.
        if body.len() > KEY_BYTES && body[0] == FORMAT && body[1..=KEY_BYTES] != self.key_hash(key) {
            return Err(bad("the token belongs to another key"));
        }
        if mac_of(&self.key(), key, body) != constant_time_hash(*mac) {
            return Err(bad("the token was not issued by this cluster"));
        }
        decode(body).map(Some).ok_or_else(|| bad("the token was not issued by this cluster"))
    }

    /// Reads a token that release 14b3d3a issued. Without a cluster secret, anybody can sign one. So it may name only
    /// versions from before the conversion, which every writer may delete anyway.
    fn read_format_1(&self, key: &Key, body: &[u8], mac: &[u8; MAC_BYTES]) -> Option<Token> {
        let ConvertedCluster { secrets, state } = self.0.converted()?;
        let signers =
            secrets.iter().map(|secret| blake3::derive_key("reknit 2026-11 causality token", secret));
        signers
            .map(|signer| mac_of(&signer, key, body))
            .find(|signed| *signed == constant_time_hash(*mac))?;
        decode(body).filter(|token| token.stamp <= state.stamp && state.seen.includes(&token.context))
    }

    /// Encodes a token. `None` if it would be too long.
    fn text(&self, key: &Key, token: &Token) -> Option<String> {
        let mut body = vec![FORMAT];
        body.extend_from_slice(&self.key_hash(key));
        body.extend_from_slice(&token.stamp.millis.to_be_bytes());
        body.extend_from_slice(&token.stamp.counter.to_be_bytes());
        encode(&token.context, &mut body);
        let mac = mac_of(&self.key(), key, &body);
        body.extend_from_slice(&mac.as_bytes()[..MAC_BYTES]);
        let text = URL_SAFE_NO_PAD.encode(body);
        (text.len() <= TEXT_BYTES_MAX).then_some(text)
    }

    fn key_hash(&self, key: &Key) -> [u8; KEY_BYTES] {
        let hash = blake3::keyed_hash(&self.key(), key.as_bytes());
        let mut short = [0; KEY_BYTES];
        short.copy_from_slice(&hash.as_bytes()[..KEY_BYTES]);
        short
    }
}

/// The keyed hash, truncated to [`MAC_BYTES`].
fn mac_of(signer: &[u8; 32], key: &Key, body: &[u8]) -> blake3::Hash {
    let mut hasher = blake3::Hasher::new_keyed(signer);
    hasher.update(&(key.as_bytes().len() as u64).to_be_bytes());
    hasher.update(key.as_bytes());
    hasher.update(body);
    let mut short = [0; MAC_BYTES];
    short.copy_from_slice(&hasher.finalize().as_bytes()[..MAC_BYTES]);
    constant_time_hash(short)
}

/// A truncated hash as a [`blake3::Hash`], whose comparison takes constant time.
fn constant_time_hash(short: [u8; MAC_BYTES]) -> blake3::Hash {
    let mut hash = [0; 32];
    hash[..MAC_BYTES].copy_from_slice(&short);
    blake3::Hash::from_bytes(hash)
}

fn encode(context: &DotSet, out: &mut Vec<u8>) {
    let origins: Vec<Origin> = context.origins().collect();
    put_number(out, origins.len() as u64);
    for origin in origins {
        out.extend_from_slice(&origin.0.to_be_bytes());
        let runs = context.runs(origin);
        put_number(out, runs.len() as u64);
        let mut at = 0;
        for &(first, last) in runs {
            put_number(out, first - at);
            put_number(out, last - first);
            at = last;
        }
    }
}

fn decode(body: &[u8]) -> Option<Token> {
    let mut rest = body.get(1 + KEY_BYTES..)?;
    let (millis, counter) = (take(&mut rest)?, take(&mut rest)?);
    let stamp = Stamp { millis: u64::from_be_bytes(millis), counter: u16::from_be_bytes(counter) };
    let mut context = DotSet::default();
    for _ in 0..number(&mut rest)? {
        let origin = Origin(u64::from_be_bytes(take(&mut rest)?));
        let mut at: u64 = 0;
        for _ in 0..number(&mut rest)? {
            let first = at.checked_add(number(&mut rest)?)?;
            let last = first.checked_add(number(&mut rest)?)?;
            if first == 0 || last > Dot::SEQ_MAX {
                return None;
            }
            context.insert_run(origin, first, last);
            at = last;
        }
    }
    (rest.is_empty() && stamp.millis <= Stamp::MILLIS_MAX).then_some(Token { context, stamp })
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (taken, left) = rest.split_first_chunk::<N>()?;
    *rest = left;
    Some(*taken)
}

/// Writes a number in LEB128.
fn put_number(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

/// Reads a number in LEB128.
fn number(rest: &mut &[u8]) -> Option<u64> {
    let mut number = 0;
    for shift in (0..64).step_by(7) {
        let [byte] = take::<1>(rest)?;
        number |= u64::from(byte & 0x7f).checked_shl(shift)?;
        if byte < 0x80 {
            return Some(number);
        }
    }
    None
}

#[cfg(test)]
#[path = "context_tests.rs"]
mod tests;
