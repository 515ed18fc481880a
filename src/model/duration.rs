//! The one grammar of durations, for requests and for the configuration.

use std::time::Duration;

use jiff::{Span, SpanRelativeTo};

/// Parses numbers with units, such as `500ms`, `1m30s`, `1.5s` or `7d`. A day has 24 hours. `None` for negative
/// durations, for months and years, and for anything else.
pub(crate) fn parse(text: &str) -> Option<Duration> {
    let span: Span = text.parse().ok()?;
    Duration::try_from(span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units_can_be_combined_and_days_count_24_hours() {
        let millis = |text| parse(text).map(|duration| duration.as_millis());
        let valid = ["500ms", "5m0s", "1m30s", "1.5s", "0s", "7d", "1d12h"];
        assert_eq!(valid.map(millis), [500, 300_000, 90_000, 1500, 0, 604_800_000, 129_600_000].map(Some));
        assert_eq!(
            ["", "5", "s", "-1s", "1s ago", "1mo", "1y", "99999999999999999999d"].map(millis),
            [None; 8]
        );
    }
}
