//! A connection to a running Redis.

use std::error::Error;
use std::io::{self, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use reknit_actor::parts::transport::tls::crypto_provider;
use resp_rs::resp2::{Frame, Parser, frame_to_bytes};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};

use super::url::RedisUrl;
use crate::cli::import::record::ImportError;

const PEM_BYTES_MAX: u64 = 4 << 20;
const TLS_HINT: &str = "name the server's authority with ?ssl_ca_certs=FILE, and a client's certificate with \
    &ssl_certfile=FILE&ssl_keyfile=FILE";

trait RedisStream: Read + Write {}

impl<T: Read + Write> RedisStream for T {}

pub(super) struct RedisLink {
    stream: Box<dyn RedisStream>,
    parser: Parser,
}

impl RedisLink {
    /// Connects, and authenticates with the password in the URL or in `REDISCLI_AUTH`. `trusted` adds to the authorities of
    /// the system. `timeout` is the maximum time to connect, and to wait for the next bytes.
    pub fn open(
        url: &RedisUrl,
        trusted: &[CertificateDer<'static>],
        timeout: Duration,
    ) -> Result<RedisLink, ImportError> {
        let tls = url
            .has_tls
            .then(|| tls(url, trusted))
            .transpose()
            .map_err(|error| failure(&error.to_string()))?;
        let mut socket = Err(io::Error::other("the host has no address"));
        for address in (url.host.as_str(), url.port).to_socket_addrs()? {
            socket = socket.or_else(|_| TcpStream::connect_timeout(&address, timeout));
        }
        let socket = socket?;
        socket.set_read_timeout(Some(timeout))?;
        socket.set_write_timeout(Some(timeout))?;
        let stream: Box<dyn RedisStream> = match tls {
            Some(tls) => Box::new(StreamOwned::new(tls, socket)),
            None => Box::new(socket),
        };
        let mut link = RedisLink { stream, parser: Parser::default() };
        // Any answer shows that both sides speak the same protocol.
        let greeting = link.try_ask(&[vec![b"PING"]]).map_err(|error| {
            failure(&format!(
                "{error}; {}",
                if url.has_tls { TLS_HINT } else { "a server with TLS needs rediss://" }
            ))
        })?;
        // Such a server takes no password from this host, so it gets none.
        if let [Frame::Error(text)] = &greeting[..]
            && text.starts_with(b"DENIED")
        {
            return Err(refusal(text));
        }
        let variable = std::env::var("REDISCLI_AUTH").unwrap_or_default().into_bytes();
        let password = if url.password.is_empty() { &variable } else { &url.password };
        if !password.is_empty() {
            let words = [&b"AUTH"[..], &url.user, password].into_iter().filter(|word| !word.is_empty());
            if let [Frame::Error(text)] = &link.try_ask(&[words.collect()])?[..] {
                // The error for an unknown command repeats its arguments.
                return Err(refusal(if text.starts_with(b"ERR unknown") {
                    b"ERR unknown command AUTH"
                } else {
                    text
                }));
            }
        }
        Ok(link)
    }

    /// Sends commands together, and returns their replies, errors included.
    pub fn try_ask(&mut self, commands: &[Vec<&[u8]>]) -> Result<Vec<Frame>, ImportError> {
        let word = |word: &&[u8]| Frame::BulkString(Some(Bytes::copy_from_slice(word)));
        let request = commands
            .iter()
            .flat_map(|words| frame_to_bytes(&Frame::Array(Some(words.iter().map(word).collect()))));
        self.stream.write_all(&request.collect::<Vec<u8>>())?;
        let (mut replies, mut buffer) = (Vec::new(), vec![0; 64 << 10]);
        while replies.len() < commands.len() {
            match self.parser.next_frame().map_err(|_| not_redis())? {
                Some(reply) => replies.push(reply),
                None => match self.stream.read(&mut buffer)? {
                    0 => return Err(failure("the server has closed the connection")),
                    count => self.parser.feed(Bytes::copy_from_slice(&buffer[..count])),
                },
            }
        }
        Ok(replies)
    }

    /// Like [`RedisLink::try_ask`], for one command.
    pub fn ask(&mut self, command: &[&[u8]]) -> Result<Frame, ImportError> {
        self.try_ask(&[command.to_vec()])?.pop().ok_or_else(not_redis)
    }
}

fn tls(url: &RedisUrl, trusted: &[CertificateDer<'static>]) -> Result<ClientConnection, Box<dyn Error>> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(match &url.authority_file {
        Some(path) => read_pem(path)?,
        None => [&rustls_native_certs::load_native_certs().certs, trusted].concat(),
    });
    let config = ClientConfig::builder_with_provider(crypto_provider());
    let config = config.with_safe_default_protocol_versions()?.with_root_certificates(roots);
    let config = match &url.certificate_file {
        None => config.with_no_client_auth(),
        Some(path) => {
            let key: PrivateKeyDer<'_> = read_pem(url.key_file.as_ref().unwrap_or(path))?.swap_remove(0);
            config.with_client_auth_cert(read_pem(path)?, key)?
        }
    };
    Ok(ClientConnection::new(Arc::new(config), url.host.clone().try_into()?)?)
}

/// The certificates or keys in a file, at least one.
fn read_pem<T: PemObject>(path: &Path) -> Result<Vec<T>, String> {
    let failed = |reason: &dyn std::fmt::Display| format!("{}: {reason}", path.display());
    let text = crate::text::read_file(path, PEM_BYTES_MAX).map_err(|error| failed(&error))?;
    match T::pem_slice_iter(text.as_bytes()).collect::<Result<Vec<T>, _>>() {
        Ok(all) if all.is_empty() => Err(failed(&"the file lacks the expected certificate or key in PEM")),
        all => all.map_err(|error| failed(&error)),
    }
}

pub(super) fn failure(text: &str) -> ImportError {
    ImportError::File(text.to_owned())
}

/// The failure for a reply that is an error, or has the wrong form.
pub(super) fn unexpected(reply: &Frame) -> ImportError {
    if let Frame::Error(text) = reply { refusal(text) } else { not_redis() }
}

fn refusal(text: &[u8]) -> ImportError {
    match text.starts_with(b"NOAUTH") {
        true => failure("the server needs a password; set REDISCLI_AUTH, or put it into the URL"),
        false => failure(&format!("the server answers: {}", text.escape_ascii())),
    }
}

fn not_redis() -> ImportError {
    failure("the server does not answer as Redis does")
}
