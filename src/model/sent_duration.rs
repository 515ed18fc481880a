//! Reads the durations in messages. serde's own reader takes a billion nanoseconds or more, and carries them into the
//! seconds. A message would then have two encodings, and a wrong one would pass for another.

use std::time::Duration;

use serde::{Deserialize, Deserializer};

const NANOS_PER_SECOND: u32 = 1_000_000_000;

/// A duration as serde writes it.
#[derive(Deserialize)]
struct DurationFields {
    secs: u64,
    nanos: u32,
}

#[derive(Deserialize)]
#[serde(try_from = "DurationFields")]
struct SentDuration(Duration);

impl TryFrom<DurationFields> for SentDuration {
    type Error = &'static str;

    fn try_from(DurationFields { secs, nanos }: DurationFields) -> Result<SentDuration, Self::Error> {
        if nanos >= NANOS_PER_SECOND {
            return Err("the nanoseconds of a duration make a second or more");
        }
        Ok(SentDuration(Duration::new(secs, nanos)))
    }
}

pub(crate) fn plain<'de, D: Deserializer<'de>>(encoded: D) -> Result<Duration, D::Error> {
    SentDuration::deserialize(encoded).map(|sent| sent.0)
}

pub(crate) fn optional<'de, D: Deserializer<'de>>(encoded: D) -> Result<Option<Duration>, D::Error> {
    Ok(Option::<SentDuration>::deserialize(encoded)?.map(|sent| sent.0))
}

pub(crate) fn in_ticket<'de, D: Deserializer<'de>>(encoded: D) -> Result<Option<(u64, Duration)>, D::Error> {
    Ok(Option::<(u64, SentDuration)>::deserialize(encoded)?.map(|(process, sent)| (process, sent.0)))
}
