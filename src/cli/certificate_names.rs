//! Reads the host names and addresses of a certificate, so that a renewed one gets the same.

use std::net::IpAddr;

use yasna::Tag;
use yasna::models::TaggedDerValue;

use crate::driver::tokio_world::certificate_extensions::{extension, sequence};

/// The extension `subjectAltName` of RFC 5280, section 4.2.1.6.
const ALTERNATIVE_NAMES: [u64; 4] = [2, 5, 29, 17];

/// The DNS names and IP addresses of a certificate in DER. `None` if it is malformed or has no names.
pub(super) fn names_in(certificate: &[u8]) -> Option<Vec<String>> {
    let names = extension(certificate, &ALTERNATIVE_NAMES)?;
    Some(sequence(&names)?.iter().filter_map(name_text).collect())
}

fn name_text(name: &TaggedDerValue) -> Option<String> {
    let bytes = name.value();
    if name.tag() == Tag::context(2) {
        return String::from_utf8(bytes.to_vec()).ok();
    }
    let short = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    let address = short.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok()?;
    (name.tag() == Tag::context(7)).then(|| address.to_string())
}
