//! The beginning of a connection, after that of TLS. Each part follows its length in four bytes.
//!
//! 1. The caller names the protocol, and the listener answers with a challenge.
//! 2. The caller sends its [`Greeting`] in the first Noise message, which needs the secret.
//! 3. The listener sends its [`Verdict`] in the second one, or an empty part if the secrets differ.

use std::hash::{BuildHasher, RandomState};
use std::io;

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::credentials::{Credentials, Secured, Stream};
use super::wire::{FRAME_BYTES_MAX, pack, unpack};
use crate::transport::{Frames, HANDSHAKE_BYTES_MAX, frames, read_payload, write_payload};
use crate::{Address, NodeId};

const PROTOCOL: &str = "reknit-actor/2";
const WRONG_SECRET: &str = "the secrets differ";

#[derive(Serialize, Deserialize)]
pub(super) enum Greeting {
    Peer { from: NodeId, to: NodeId, instance: u128 },
    Client,
}

/// The random number of the listener's process, or the reason for a refusal.
type Verdict = Result<u128, String>;

/// A number that others cannot predict.
pub(super) fn random() -> u128 {
    let keys = RandomState::new();
    u128::from(keys.hash_one(0)) << 64 | u128::from(keys.hash_one(1))
}

/// The caller's side. A refusal has the kind `PermissionDenied`.
pub(super) async fn call(
    stream: TcpStream,
    to: &Address,
    credentials: &Credentials,
    greeting: Greeting,
) -> io::Result<(Frames<Stream>, u128)> {
    let Secured { mut stream, may_be } = credentials.connect(to, stream).await?;
    if let Greeting::Peer { to, .. } = &greeting
        && !may_be(to)
    {
        return Err(refusal(no_certificate(to)));
    }
    write(&mut stream, PROTOCOL.as_bytes()).await?;
    let challenge = read(&mut stream).await?;
    let mut noise = credentials.key.noise(&prologue(&challenge), true);
    write(&mut stream, &write_payload(&mut noise, &pack(&greeting))).await?;
    let verdict = read_payload(&mut noise, &read(&mut stream).await?).ok_or_else(|| refusal(WRONG_SECRET))?;
    let instance = unpack::<Verdict>(&verdict.into()).flatten().map_err(refusal)?;
    Ok((frames(stream, credentials.key.frame_keys(noise), FRAME_BYTES_MAX), instance))
}

/// The listener's side. `admit` decides about a caller that knows the secret.
pub(super) async fn answer<T>(
    stream: TcpStream,
    credentials: &Credentials,
    instance: u128,
    admit: impl FnOnce(Greeting) -> Result<T, String>,
) -> io::Result<(Frames<Stream>, T)> {
    stream.set_nodelay(true)?;
    let Secured { mut stream, may_be } = credentials.accept(stream).await?;
    if read(&mut stream).await? != PROTOCOL.as_bytes() {
        return Err(other_protocol());
    }
    let challenge = random().to_le_bytes();
    write(&mut stream, &challenge).await?;
    let mut noise = credentials.key.noise(&prologue(&challenge), false);
    let Some(greeting) = read_payload(&mut noise, &read(&mut stream).await?) else {
        write(&mut stream, &[]).await?;
        return Err(refusal(WRONG_SECRET));
    };
    let admitted = unpack(&greeting.into()).and_then(|greeting| match &greeting {
        Greeting::Peer { from, .. } if !may_be(from) => Err(no_certificate(from)),
        _ => admit(greeting),
    });
    let verdict: Verdict = admitted.as_ref().map(|_| instance).map_err(String::clone);
    write(&mut stream, &write_payload(&mut noise, &pack(&verdict))).await?;
    Ok((frames(stream, credentials.key.frame_keys(noise), FRAME_BYTES_MAX), admitted.map_err(refusal)?))
}

/// The name of the protocol keeps a message from being valid at a store with the same secret.
fn prologue(challenge: &[u8]) -> String {
    format!("{PROTOCOL} {}", blake3::hash(challenge))
}

fn refusal(reason: impl AsRef<[u8]>) -> io::Error {
    io::Error::new(io::ErrorKind::PermissionDenied, crate::terminal::printable(reason))
}

fn no_certificate(id: &NodeId) -> String {
    format!("node {id} has shown no certificate for its name")
}

fn other_protocol() -> io::Error {
    refusal(format!("the other side does not speak {PROTOCOL}"))
}

async fn write(stream: &mut Stream, part: &[u8]) -> io::Result<()> {
    stream.write_all(&[&(part.len() as u32).to_be_bytes(), part].concat()).await?;
    stream.flush().await
}

/// Reads no byte beyond the part, because encrypted records may follow.
async fn read(stream: &mut Stream) -> io::Result<Vec<u8>> {
    let length = Some(stream.read_u32().await? as usize).filter(|length| *length <= HANDSHAKE_BYTES_MAX);
    let mut part = vec![0; length.ok_or_else(other_protocol)?];
    stream.read_exact(&mut part).await?;
    Ok(part)
}
