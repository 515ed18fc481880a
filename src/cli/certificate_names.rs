//! Reads the host names and addresses of a certificate, so that a renewed one gets the same.

use std::net::IpAddr;

use yasna::models::{ObjectIdentifier, TaggedDerValue};
use yasna::{ASN1Result, BERReader, Tag};

/// The extension `subjectAltName` of RFC 5280, section 4.2.1.6.
const ALTERNATIVE_NAMES: [u64; 4] = [2, 5, 29, 17];

/// The DNS names and IP addresses of a certificate in DER. `None` if it is malformed or has no names.
pub(super) fn names_in(certificate: &[u8]) -> Option<Vec<String>> {
    let parts =
        yasna::parse_der(certificate, |whole| whole.collect_sequence_of(|part| part.read_der())).ok()?;
    let fields = sequence(parts.first()?)?;
    let extensions = fields.iter().find(|field| field.tag() == Tag::context(3))?;
    let extensions = yasna::parse_der(extensions.value(), |all| all.collect_sequence_of(extension)).ok()?;
    let (_, names) = extensions.into_iter().find(|(id, _)| *id.components() == ALTERNATIVE_NAMES)?;
    Some(sequence(&names)?.iter().filter_map(name_text).collect())
}

fn sequence(der: &[u8]) -> Option<Vec<TaggedDerValue>> {
    yasna::parse_der(der, |whole| whole.collect_sequence_of(|field| field.read_tagged_der())).ok()
}

/// The id and the value of an extension.
fn extension(reader: BERReader<'_, '_>) -> ASN1Result<(ObjectIdentifier, Vec<u8>)> {
    reader.read_sequence(|fields| {
        let id = fields.next().read_oid()?;
        let _is_critical = fields.read_optional(|field| field.read_bool())?;
        Ok((id, fields.next().read_bytes()?))
    })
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
