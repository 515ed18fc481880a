//! The secret and the certificates of a node or a client.

use std::io;

use tokio::net::TcpStream;

#[cfg(feature = "tls")]
use crate::transport::tls::{FILE_BYTES_MAX, PeerCertificate, TlsKeys};
use crate::transport::{ClusterKey, Io};
use crate::{Address, Fatal, NodeId};

/// A shorter secret could be guessed from recorded traffic.
const SECRET_BYTES_MIN: usize = 32;

#[derive(Clone)]
pub(super) struct Credentials {
    pub key: ClusterKey,
    #[cfg(feature = "tls")]
    tls: Option<std::sync::Arc<TlsKeys>>,
}

pub(super) type Stream = Box<dyn Io>;

/// A connection after the handshake of TLS, if there is one.
pub(super) struct Secured {
    pub stream: Stream,
    /// Whether the other end may call itself by this name.
    pub may_be: Box<dyn Fn(&NodeId) -> bool + Send>,
}

impl Credentials {
    pub fn new(secret: Option<&[u8]>) -> Result<Credentials, Fatal> {
        if let Some(bytes @ ..SECRET_BYTES_MIN) = secret.map(<[u8]>::len) {
            return Err(
                format!("the secret has {bytes} bytes, but needs {SECRET_BYTES_MIN} random ones").into()
            );
        }
        Ok(Credentials {
            key: ClusterKey::of(secret.unwrap_or_default()),
            #[cfg(feature = "tls")]
            tls: None,
        })
    }

    #[cfg(feature = "tls")]
    pub fn with_tls(self, files: Option<[&std::path::Path; 3]>) -> Result<Credentials, Fatal> {
        let read = |path: &std::path::Path| {
            let text = std::fs::File::open(path)
                .and_then(|file| io::read_to_string(io::Read::take(file, FILE_BYTES_MAX)));
            text.map(|text| text.replace('\u{FEFF}', "")).map_err(|error| error.to_string())
        };
        Ok(Credentials {
            tls: files.map(|files| TlsKeys::read(files, read)).transpose()?.map(Into::into),
            ..self
        })
    }

    #[cfg_attr(not(feature = "tls"), expect(unused_variables, reason = "only TLS checks the host"))]
    pub async fn connect(&self, to: &Address, stream: TcpStream) -> io::Result<Secured> {
        #[cfg(feature = "tls")]
        if let Some(tls) = &self.tls {
            return Secured::by_tls(tls.connect(to.as_str(), stream).await?.into());
        }
        Ok(Secured::plain(stream))
    }

    pub async fn accept(&self, stream: TcpStream) -> io::Result<Secured> {
        #[cfg(feature = "tls")]
        if let Some(tls) = &self.tls {
            return Secured::by_tls(tls.accept(stream).await?.into());
        }
        Ok(Secured::plain(stream))
    }
}

impl Secured {
    fn plain(stream: TcpStream) -> Secured {
        Secured { stream: Box::new(stream), may_be: Box::new(|_| true) }
    }

    #[cfg(feature = "tls")]
    fn by_tls(stream: tokio_rustls::TlsStream<TcpStream>) -> io::Result<Secured> {
        let (_, state) = stream.get_ref();
        state.peer_certificates().ok_or_else(|| io::Error::other("it has shown no certificate"))?;
        let shown = PeerCertificate::of(state);
        Ok(Secured { stream: Box::new(stream), may_be: Box::new(move |id| shown.names(id)) })
    }
}
