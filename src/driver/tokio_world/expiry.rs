//! The times at which certificates expire. TLS checks them only in a handshake, so open connections hide an expiry.

use std::collections::BTreeMap;
use std::io;

use reknit_actor::parts::transport::ROUTES_MAX;
use reknit_actor::parts::transport::tls::crypto_provider;
use rustls::CertificateError;
use rustls::pki_types::CertificateDer;
use yasna::tags::TAG_UTCTIME;
use yasna::{ASN1Result, BERReader, BERReaderSeq, Tag};

use super::certificate_extensions::key_start;
use crate::model::{Address, CertificateRole, NodeId, WallTime};

/// Maximum number of certificates between that of a node and its authority. TLS refuses a longer path.
const INTERMEDIATES_MAX: usize = 6;

/// The fields of a certificate that tell how long a chain is valid. Names are in DER.
struct CertificateLife {
    issuer: Vec<u8>,
    subject: Vec<u8>,
    start: WallTime,
    end: WallTime,
    public_key: Vec<u8>,
    signed_part: Vec<u8>,
    signature: Vec<u8>,
}

/// The certificates above another one. Of several such paths, TLS works as long as the greatest is valid.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct IssuerPath {
    reaches_authority: bool,
    /// The earliest expiry on the path.
    end: WallTime,
}

impl CertificateLife {
    /// An issuer needs the right name and the right key (RFC 5280, section 6.1.3).
    fn signs(&self, other: &CertificateLife) -> bool {
        let mut algorithms = crypto_provider().signature_verification_algorithms.all.iter();
        self.subject == other.issuer
            && algorithms
                .any(|it| it.verify_signature(&self.public_key, &other.signed_part, &other.signature).is_ok())
    }
}

/// The time at which a certificate expires. `None` if it is malformed.
pub(crate) fn expiry(certificate: &CertificateDer<'_>) -> Option<WallTime> {
    life(certificate).map(|life| life.end)
}

/// The time at which a certificate was issued. `None` if it is malformed.
pub(super) fn issued(certificate: &CertificateDer<'_>) -> Option<WallTime> {
    life(certificate).map(|life| life.start).max(key_start(certificate))
}

/// The expiry of a node's certificate, and the earliest of those above it. It verifies signatures, so keep its result.
///
/// While an authority is replaced, its file has several certificates. Only one that signs the chain counts, and of these the latest.
pub(super) fn chain_expiries(
    chain: &[CertificateDer<'_>],
    authorities: &[CertificateDer<'_>],
) -> Vec<(CertificateRole, WallTime)> {
    let mut chain = chain.iter().filter_map(life);
    let Some(own) = chain.next() else { return Vec::new() };
    // Clients use their own copy of a root, and ignore the one in a chain.
    let between: Vec<_> = chain.filter(|it| !it.signs(it)).collect();
    let roots: Vec<_> = authorities.iter().filter_map(life).collect();
    let path = best_path(&own, &between, &roots, INTERMEDIATES_MAX);
    let authority = path.map(|path| (CertificateRole::Authority, path.end));
    [(CertificateRole::Node, own.end)].into_iter().chain(authority).collect()
}

/// The best path above `signed` with at most `steps` certificates of `between`. `None` if no certificate signs it.
fn best_path(
    signed: &CertificateLife,
    between: &[CertificateLife],
    roots: &[CertificateLife],
    steps: usize,
) -> Option<IssuerPath> {
    let direct = roots.iter().filter(|root| root.signs(signed));
    let direct = direct.map(|root| IssuerPath { reaches_authority: true, end: root.end });
    let through = |issuer: &CertificateLife| match best_path(issuer, between, roots, steps - 1) {
        Some(above) => IssuerPath { end: above.end.min(issuer.end), ..above },
        None => IssuerPath { reaches_authority: false, end: issuer.end },
    };
    direct.chain(between.iter().filter(|issuer| steps > 0 && issuer.signs(signed)).map(through)).max()
}

/// Reads `Certificate` of RFC 5280, section 4.1.
fn life(certificate: &CertificateDer<'_>) -> Option<CertificateLife> {
    let parts = |parts: &mut BERReaderSeq<'_, '_>| {
        let signed_part = parts.next().read_der()?;
        let signature = bits_after_algorithm(parts)?;
        yasna::parse_der(&signed_part, |part| {
            part.read_sequence(|fields| {
                fields.read_optional(|version| {
                    version.read_tagged(Tag::context(0), |number| number.read_u8())
                })?;
                let _serial_number = fields.next().read_der()?;
                let _algorithm = fields.next().read_der()?;
                let issuer = fields.next().read_der()?;
                let validity =
                    |times: &mut BERReaderSeq<'_, '_>| Ok([time(times.next())?, time(times.next())?]);
                let [start, end] = fields.next().read_sequence(validity)?;
                let subject = fields.next().read_der()?;
                let public_key = fields.next().read_sequence(bits_after_algorithm)?;
                skip_rest(fields)?;
                Ok(CertificateLife {
                    issuer,
                    subject,
                    start,
                    end,
                    public_key,
                    signed_part: signed_part.clone(),
                    signature,
                })
            })
        })
    };
    yasna::parse_der(certificate, |whole| whole.read_sequence(parts)).ok()
}

/// Reads a signature or a public key.
fn bits_after_algorithm(fields: &mut BERReaderSeq<'_, '_>) -> ASN1Result<Vec<u8>> {
    let _algorithm = fields.next().read_der()?;
    Ok(fields.next().read_bitvec_bytes()?.0)
}

fn time(field: BERReader<'_, '_>) -> ASN1Result<WallTime> {
    let seconds = match field.lookahead_tag()? {
        TAG_UTCTIME => field.read_utctime()?.datetime().unix_timestamp(),
        _ => field.read_generalized_time()?.datetime().unix_timestamp(),
    };
    Ok(WallTime(u64::try_from(seconds).unwrap_or(0) * 1000))
}

fn skip_rest(fields: &mut BERReaderSeq<'_, '_>) -> ASN1Result<()> {
    while fields.read_optional(|field| field.read_der())?.is_some() {}
    Ok(())
}

/// The expiries of the certificates that peers have shown. A table with [`ROUTES_MAX`] entries drops one for each new one.
#[derive(Debug, Default)]
pub(super) struct PeerExpiries {
    /// By peer, at its last connection.
    pub accepted: BTreeMap<NodeId, WallTime>,
    /// By peer, the time at which that certificate was issued.
    pub issued: BTreeMap<NodeId, WallTime>,
    /// By address, if the last TLS handshake of a dial has failed for it.
    pub refused: BTreeMap<Address, WallTime>,
}

impl PeerExpiries {
    pub fn on_accepted(&mut self, peer: &NodeId, issued: WallTime, end: WallTime) {
        insert_bounded(&mut self.issued, peer.clone(), issued);
        insert_bounded(&mut self.accepted, peer.clone(), end);
    }

    /// The TLS handshake with a dialled address has ended, perhaps with an error.
    pub fn on_dialled(&mut self, address: &Address, error: Option<&io::Error>) {
        match error.and_then(|error| error.get_ref()?.downcast_ref()) {
            Some(rustls::Error::InvalidCertificate(CertificateError::ExpiredContext {
                not_after, ..
            })) => {
                insert_bounded(&mut self.refused, address.clone(), WallTime(not_after.as_secs() * 1000));
            }
            _ => _ = self.refused.remove(address),
        }
    }
}

fn insert_bounded<K: Ord>(table: &mut BTreeMap<K, WallTime>, key: K, end: WallTime) {
    if table.len() >= ROUTES_MAX && !table.contains_key(&key) {
        table.pop_first();
    }
    table.insert(key, end);
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, date_time_ymd};

    use super::*;

    fn params(name: &str, year: i32) -> CertificateParams {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.not_after = date_time_ymd(year, 1, 1);
        params
    }

    fn start_of(year: i32) -> WallTime {
        WallTime(date_time_ymd(year, 1, 1).unix_timestamp() as u64 * 1000)
    }

    #[test]
    fn only_the_authorities_that_sign_a_chain_limit_it() {
        let key = || KeyPair::generate().unwrap();
        let root = |name, year| CertifiedIssuer::self_signed(params(name, year), key()).unwrap();
        let [ours, namesake, unused] = [root("ours", 2040), root("ours", 2070), root("unused", 2001)];
        let renewed = params("ours", 2070).self_signed(ours.key()).unwrap();
        let between = CertifiedIssuer::signed_by(params("between", 2060), key(), &ours).unwrap();
        // From 2050 on, a certificate has another type of time.
        let own = params("a", 2080).signed_by(&key(), &between).unwrap();
        let chain = [own.der().clone(), between.der().clone()];
        let until =
            |year| [(CertificateRole::Node, start_of(2080)), (CertificateRole::Authority, start_of(year))];

        assert_eq!(chain_expiries(&chain, &[unused.der().clone(), ours.der().clone()]), until(2040));
        assert_eq!(chain_expiries(&chain, &[ours.der().clone(), renewed.der().clone()]), until(2060));
        assert_eq!(chain_expiries(&chain, &[ours.der().clone(), namesake.der().clone()]), until(2040));
        let former = params("between", 2002).signed_by(&key(), &ours).unwrap();
        let with_former = [own.der().clone(), former.der().clone(), between.der().clone()];
        assert_eq!(chain_expiries(&with_former, &[renewed.der().clone()]), until(2060));
        assert_eq!(chain_expiries(&chain, &[unused.der().clone()]), until(2060));
        assert_eq!(expiry(&CertificateDer::from(&own.der()[..40])), None);
    }
}
