//! Parsers for the values of the configuration. An error names the rule that a text violates.

use std::collections::BTreeSet;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;
use std::time::Duration;

use crate::model::{Address, ClusterLevel, Policy, key};

/// Minimum severity of logged events.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(missing_docs, reason = "these are the usual log levels")]
pub enum LogLevel {
    Trace,
    Debug,
    Info,
    Warn,
    Error,
}

/// Format of the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogFormat {
    /// Plain text.
    Text,
    /// One JSON object per line.
    Json,
}

/// Minimum length of the secret, in bytes.
const SECRET_BYTES_MIN: usize = 32;
/// Minimum number of different bytes in a secret. Repeated words have fewer.
const SECRET_DIFFERENT_BYTES_MIN: usize = 8;
/// Maximum length of the secret, in bytes.
const SECRET_BYTES_MAX: usize = 1024;
/// The start of a placeholder that copies of `deploy/kubernetes.yaml` have had.
const SECRET_PLACEHOLDER: &str = "REPLACE-THIS";
/// Minimum of `memory`, in bytes.
pub(super) const MEMORY_MIN: usize = 96 << 20;
/// Maximum of `bootstrap_max_age_hours`: a hundred years.
const HOURS_MAX: u64 = 876_000;
/// Maximum of `*_delay_ms`: an hour.
const DELAY_MS_MAX: u64 = 3_600_000;

pub(super) fn boolean(text: &str) -> Result<bool, String> {
    match text.to_ascii_lowercase().as_str() {
        "true" => Ok(true),
        "false" => Ok(false),
        _ => Err(format!("`{text}` must be true or false")),
    }
}

pub(super) fn ip(text: &str) -> Result<IpAddr, String> {
    if text == "localhost" {
        return Ok(IpAddr::V4(Ipv4Addr::LOCALHOST));
    }
    text.trim_start_matches('[')
        .trim_end_matches(']')
        .parse()
        .map_err(|_| format!("`{text}` is not an IP address, such as 127.0.0.1, 0.0.0.0 or ::1"))
}

/// Parses `host:port`. An IPv6 address needs brackets, because its last group could be the port.
pub(super) fn address(text: &str) -> Result<Address, String> {
    if let Some((scheme, _)) = text.split_once("://") {
        return Err(format!("`{text}` must be host:port, without `{scheme}://`"));
    }
    let address = Address::new(text).map_err(|error| error.to_string())?;
    let (host, port) = text.rsplit_once(':').expect("an address has a port");
    if host.contains([',', ';']) {
        return Err(format!("`{text}` must be one address; write a list as [a:8080, b:8080]"));
    }
    if host.contains(':') && !(host.starts_with('[') && host.ends_with(']')) {
        return Err(format!(
            "`{text}` is ambiguous; write an IPv6 address in brackets, such as [{host}]:{port}"
        ));
    }
    Ok(address)
}

/// The parser for a port on which the node listens.
pub(super) fn own_port(may_be_zero: bool) -> fn(&str) -> Result<u16, String> {
    if may_be_zero { |text| if text == "0" { Ok(0) } else { port(text) } } else { port }
}

pub(super) fn port(text: &str) -> Result<u16, String> {
    match text.parse() {
        Ok(port) if port > 0 => Ok(port),
        _ => Err(format!("`{text}` is not a port number (1 to 65535)")),
    }
}

pub(super) fn host_name(text: &str) -> Result<String, String> {
    let is_name =
        !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte));
    if is_name {
        Ok(text.to_owned())
    } else {
        Err(format!("`{text}` is not a host name, such as db.example"))
    }
}

pub(super) fn master(text: &str) -> Result<String, String> {
    host_name(text).map_err(|_| format!("`{text}` is not a name of letters, digits, `.`, `-` and `_`"))
}

pub(super) fn path(text: &str) -> Result<PathBuf, String> {
    if text.is_empty() {
        return Err("the path is empty".into());
    }
    Ok(PathBuf::from(text))
}

/// Checks a cluster secret. An empty text means that there is no secret.
pub(super) fn secret(text: &str) -> Result<String, String> {
    if text.to_ascii_uppercase().starts_with(SECRET_PLACEHOLDER) {
        return Err("this is the placeholder, which everybody knows; `reknit secret` creates a secret".into());
    }
    let different: BTreeSet<u8> = text.bytes().collect();
    if !text.is_empty() && (text.len() < SECRET_BYTES_MIN || different.len() < SECRET_DIFFERENT_BYTES_MIN) {
        return Err(format!(
            "the secret is too easy to guess; use at least {SECRET_BYTES_MIN} random bytes, for example from \
             `reknit secret`"
        ));
    }
    if text.len() > SECRET_BYTES_MAX {
        return Err(format!("the secret has {} bytes; the limit is {SECRET_BYTES_MAX}", text.len()));
    }
    Ok(text.to_owned())
}

pub(super) fn log_level(text: &str) -> Result<LogLevel, String> {
    match text.to_ascii_lowercase().as_str() {
        "trace" => Ok(LogLevel::Trace),
        "debug" => Ok(LogLevel::Debug),
        "info" => Ok(LogLevel::Info),
        "warn" | "warning" => Ok(LogLevel::Warn),
        "error" => Ok(LogLevel::Error),
        _ => Err(format!("unknown log level `{text}`; use trace, debug, info, warn or error")),
    }
}

pub(super) fn log_format(text: &str) -> Result<LogFormat, String> {
    match text.to_ascii_lowercase().as_str() {
        "text" => Ok(LogFormat::Text),
        "json" => Ok(LogFormat::Json),
        _ => Err(format!("unknown log format `{text}`; use text or json")),
    }
}

/// Parses `cart/=siblings` or `log/=history:fail`. The prefix is percent-encoded.
pub(super) fn policy(text: &str) -> Result<(Vec<u8>, Policy), String> {
    let (prefix, policy) = text.rsplit_once('=').ok_or_else(|| {
        format!("`{text}` must have the form PREFIX=POLICY, such as cart/=siblings or log/=history:fail")
    })?;
    let prefix = key::decode(prefix).map_err(|error| error.to_string())?;
    let prefix = prefix.strip_prefix(b"/").unwrap_or(&prefix).to_vec();
    let (name, strategy) = policy.split_once(':').map_or((policy, None), |(name, rest)| (name, Some(rest)));
    let policy = Policy::from_names(name, strategy).map_err(|error| error.to_string())?;
    Ok((prefix, policy))
}

/// The reverse of [`policy`].
pub(super) fn policy_text(prefix: &[u8], policy: Policy) -> String {
    let strategy = policy.strategy().map_or(String::new(), |strategy| format!(":{}", strategy.name()));
    format!("{}={}{strategy}", key::encode(prefix), policy.name())
}

pub(super) fn memory(text: &str) -> Result<usize, String> {
    size(text, MEMORY_MIN as u64).map(|bytes| usize::try_from(bytes).unwrap_or(usize::MAX))
}

/// Parses `cache/=2GiB`. The prefix is percent-encoded.
pub(super) fn cache_limit(text: &str) -> Result<(Vec<u8>, u64), String> {
    let (prefix, limit) = text
        .rsplit_once('=')
        .ok_or_else(|| format!("`{text}` must have the form PREFIX=SIZE, such as cache/=2GiB"))?;
    Ok((self::prefix(prefix)?, size(limit, 64 << 10)?))
}

/// A prefix of keys. `/` stands for all keys.
pub(super) fn prefix(text: &str) -> Result<Vec<u8>, String> {
    let prefix = key::decode(text).map_err(|error| error.to_string())?;
    Ok(prefix.strip_prefix(b"/").unwrap_or(&prefix).to_vec())
}

pub(super) fn prefix_text(prefix: &[u8]) -> String {
    if prefix.is_empty() { "/".to_owned() } else { key::encode(prefix) }
}

pub(super) fn cache_limit_text((prefix, bytes): &(Vec<u8>, u64)) -> String {
    format!("{}={}", key::encode(prefix), size_text(*bytes))
}

fn size(text: &str, min: u64) -> Result<u64, String> {
    let bytes = parse_size::parse_size(text).ok().filter(|bytes| *bytes >= min);
    bytes.ok_or_else(|| {
        format!("`{text}` must be a size of at least {}, such as 256MiB or 2GB", size_text(min))
    })
}

pub(super) fn size_text(bytes: u64) -> String {
    let unit = (bytes.trailing_zeros() / 10).min(3);
    format!("{}{}", bytes >> (10 * unit), ["B", "KiB", "MiB", "GiB"][unit as usize])
}

/// `None` stands for `latest`.
pub(super) fn cluster_level(text: &str) -> Result<Option<ClusterLevel>, String> {
    let oldest = ClusterLevel::OLDEST;
    let latest = ClusterLevel::LATEST;
    match text.parse() {
        _ if text == "latest" => Ok(None),
        Ok(number) if let Some(level) = ClusterLevel::new(number) => Ok(Some(level)),
        Ok(number) if (1..oldest.number()).contains(&number) => Err(format!(
            "this release works from cluster level {oldest} on. To go on, {}",
            ClusterLevel::WAY_FORWARD
        )),
        _ => Err(format!(
            "`{text}` is no cluster level of this release: use {oldest} to {latest}, or `latest`"
        )),
    }
}

pub(super) fn hours(text: &str) -> Result<u64, String> {
    whole(text, HOURS_MAX, "hours")
}

pub(super) fn delay_ms(text: &str) -> Result<u64, String> {
    whole(text, DELAY_MS_MAX, "milliseconds")
}

pub(super) fn clients(text: &str) -> Result<usize, String> {
    let count = text.parse().ok().filter(|count| (1..=1_000_000).contains(count));
    count.ok_or_else(|| format!("{text:?} is not a whole number from 1 to 1000000"))
}

fn whole(text: &str, max: u64, unit: &str) -> Result<u64, String> {
    match text.parse() {
        Ok(number) if number <= max => Ok(number),
        _ => Err(format!("`{text}` must be a whole number of {unit} from 0 to {max}")),
    }
}

/// Parses a duration with a unit, between `min` and `max`.
pub(super) fn duration(text: &str, min: &str, max: &str) -> Result<Duration, String> {
    if text.parse::<f64>().is_ok() {
        return Err(format!("`{text}` needs a unit, such as 500ms, 60s or 1h"));
    }
    let found =
        parsed(text).ok_or_else(|| format!("`{text}` is not a duration, such as 500ms, 60s or 1h"))?;
    within(text, found, min, max)
}

/// As [`duration`], but a number without a unit means seconds.
pub(super) fn seconds_or_duration(text: &str, min: &str, max: &str) -> Result<Duration, String> {
    let seconds = text.parse::<f64>().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    let found = seconds.or_else(|| parsed(text));
    let found =
        found.ok_or_else(|| format!("`{text}` must be a number of seconds or a duration, such as 60s"))?;
    within(text, found, min, max)
}

fn within(text: &str, found: Duration, min: &str, max: &str) -> Result<Duration, String> {
    let bound = |text| parsed(text).expect("the limits are valid durations");
    if found < bound(min) || found > bound(max) {
        return Err(format!("`{text}` must be between {min} and {max}"));
    }
    Ok(found)
}

fn parsed(text: &str) -> Option<Duration> {
    crate::model::duration::parse(text)
}

/// The reverse of [`duration`], in seconds or milliseconds.
pub(super) fn duration_text(duration: Duration) -> String {
    if duration.subsec_nanos() == 0 {
        format!("{}s", duration.as_secs())
    } else {
        format!("{}ms", duration.as_secs_f64() * 1000.0)
    }
}

impl fmt::Display for LogLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            LogLevel::Trace => "trace",
            LogLevel::Debug => "debug",
            LogLevel::Info => "info",
            LogLevel::Warn => "warn",
            LogLevel::Error => "error",
        })
    }
}

impl fmt::Display for LogFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            LogFormat::Text => "text",
            LogFormat::Json => "json",
        })
    }
}
