//! Tells from a failed TLS handshake which end has refused which, and why.
//!
//! The node that dials checks a certificate first, and shows its own only afterwards. It therefore also offers its name as an
//! application protocol (ALPN). That name is only a claim. It tells the listener that the caller is a node, and not a client.

use std::error::Error;
use std::io;

use rustls::server::Acceptor;
use rustls::{AlertDescription, CertificateError, InvalidMessage};

use super::tls::NODE_DOMAIN;
use crate::model::{NodeId, RefusalReason, RefusedConnection, RefusingEnd};

/// The beginning of the protocol name with which a node names itself. No listener selects it.
const CALLER_PREFIX: &str = "reknit-node/";
/// The first byte of a TLS record with a handshake message.
const HANDSHAKE_RECORD: u8 = 22;

/// The application protocols that this node offers when it dials.
pub(super) fn offered_protocols(me: &NodeId) -> Vec<Vec<u8>> {
    vec![b"http/1.1".to_vec(), format!("{CALLER_PREFIX}{me}").into_bytes()]
}

/// The name that a node claims, if the first bytes of its connection begin a TLS handshake.
pub(super) fn claimed_in_hello(mut first_bytes: &[u8]) -> Option<NodeId> {
    if first_bytes.first() != Some(&HANDSHAKE_RECORD) {
        return None;
    }
    let mut acceptor = Acceptor::default();
    acceptor.read_tls(&mut first_bytes).ok()?;
    let accepted = acceptor.accept().ok()??;
    let name =
        accepted.client_hello().alpn()?.find_map(|name| name.strip_prefix(CALLER_PREFIX.as_bytes()))?;
    NodeId::new(str::from_utf8(name).ok()?).ok()
}

/// The error of TLS among the causes of an error.
pub(super) fn tls_error<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a rustls::Error> {
    let mut causes = std::iter::successors(Some(error), |&error| error.source());
    causes.find_map(|cause| cause.downcast_ref::<io::Error>()?.get_ref()?.downcast_ref())
}

/// The refusal that an error of TLS means. `is_dialled` tells whether this node has opened the connection.
pub(super) fn refusal_of(error: &rustls::Error, is_dialled: bool) -> Option<RefusedConnection> {
    match error {
        rustls::Error::InvalidCertificate(defect) => {
            Some(reason_of(defect.clone().into(), is_dialled)?.by(RefusingEnd::ThisNode))
        }
        rustls::Error::AlertReceived(alert) => Some(reason_of(*alert, !is_dialled)?.by(RefusingEnd::Peer)),
        rustls::Error::InvalidMessage(InvalidMessage::InvalidContentType) if is_dialled => {
            Some(RefusalReason::NeedsTls.by(RefusingEnd::ThisNode))
        }
        rustls::Error::PeerIncompatible(_) => Some(RefusalReason::Version.by(RefusingEnd::ThisNode)),
        _ => None,
    }
}

/// Both ends derive the reason from the alert, so they name the same one. Only the end that has dialled checks a host.
fn reason_of(alert: AlertDescription, is_from_dialler: bool) -> Option<RefusalReason> {
    Some(match alert {
        // Two authorities with the same name differ only in their signatures.
        AlertDescription::UnknownCA | AlertDescription::DecryptError => RefusalReason::UnknownAuthority,
        AlertDescription::CertificateExpired => RefusalReason::CertificateDates,
        AlertDescription::BadCertificate if is_from_dialler => RefusalReason::CertificateHost,
        AlertDescription::BadCertificate
        | AlertDescription::UnsupportedCertificate
        | AlertDescription::CertificateUnknown => RefusalReason::CertificateInvalid,
        AlertDescription::HandshakeFailure | AlertDescription::ProtocolVersion => RefusalReason::Version,
        _ => return None,
    })
}

/// The node that a certificate belongs to, if it was refused only for its hosts.
pub(super) fn certified_node(error: &rustls::Error) -> Option<NodeId> {
    let rustls::Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented, .. }) = error
    else {
        return None;
    };
    // The names have the form `DnsName("a.node.reknit")`.
    let mut words = presented.iter().flat_map(|name| name.split('"'));
    NodeId::new(words.find_map(|word| word.strip_suffix(NODE_DOMAIN)?.strip_suffix('.'))?).ok()
}
