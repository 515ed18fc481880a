//! Reads the extensions of a certificate (RFC 5280, section 4.2), and writes the one that tells when it was issued.

use std::time::Duration;

use rcgen::{CustomExtension, date_time_ymd};
use yasna::models::{GeneralizedTime, ObjectIdentifier, TaggedDerValue};
use yasna::{ASN1Result, BERReader, BERReaderSeq, Tag};

use crate::model::WallTime;

/// The extension `privateKeyUsagePeriod` of RFC 3280, section 4.2.1.4. A certificate is valid from an earlier time, for the sake of
/// wrong clocks, but a revocation needs the true one.
const KEY_USAGE_PERIOD: [u64; 4] = [2, 5, 29, 16];

/// The extension for a key that is made at this time.
pub(crate) fn key_made_at(time: WallTime) -> CustomExtension {
    let time = GeneralizedTime::from_datetime(date_time_ymd(1970, 1, 1) + Duration::from_secs(time.0 / 1000));
    let period = yasna::construct_der(|whole| {
        whole.write_sequence(|fields| {
            fields.next().write_tagged_implicit(Tag::context(0), |start| start.write_generalized_time(&time));
        });
    });
    CustomExtension::from_oid_content(&KEY_USAGE_PERIOD, period)
}

/// The time from which the key of a certificate in DER may be used, if it names one.
pub(super) fn key_start(certificate: &[u8]) -> Option<WallTime> {
    let start = |fields: &mut BERReaderSeq<'_, '_>| {
        let start = fields.next().read_tagged_implicit(Tag::context(0), |it| it.read_generalized_time())?;
        let _end = fields.read_optional(|field| field.read_der())?;
        Ok(start)
    };
    let start = yasna::parse_der(&extension(certificate, &KEY_USAGE_PERIOD)?, |it| it.read_sequence(start));
    Some(WallTime(u64::try_from(start.ok()?.datetime().unix_timestamp()).ok()? * 1000))
}

/// The value of an extension of a certificate in DER. `None` if it lacks that extension, or is malformed.
pub(crate) fn extension(certificate: &[u8], wanted: &[u64]) -> Option<Vec<u8>> {
    let parts =
        yasna::parse_der(certificate, |whole| whole.collect_sequence_of(|part| part.read_der())).ok()?;
    let fields = sequence(parts.first()?)?;
    let extensions = fields.iter().find(|field| field.tag() == Tag::context(3))?;
    let extensions =
        yasna::parse_der(extensions.value(), |all| all.collect_sequence_of(id_and_value)).ok()?;
    extensions.into_iter().find(|(id, _)| id.components() == wanted).map(|(_, value)| value)
}

pub(crate) fn sequence(der: &[u8]) -> Option<Vec<TaggedDerValue>> {
    yasna::parse_der(der, |whole| whole.collect_sequence_of(|field| field.read_tagged_der())).ok()
}

fn id_and_value(reader: BERReader<'_, '_>) -> ASN1Result<(ObjectIdentifier, Vec<u8>)> {
    reader.read_sequence(|fields| {
        let id = fields.next().read_oid()?;
        let _is_critical = fields.read_optional(|field| field.read_bool())?;
        Ok((id, fields.next().read_bytes()?))
    })
}
