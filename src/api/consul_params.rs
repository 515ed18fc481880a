//! The parameters and headers of Consul's clients. Consul ignores those that it does not know. Here, each is obeyed or
//! refused, unless it cannot change the result.

use axum::http::request::Parts;
use axum::http::{HeaderMap, Uri};

use super::params::{self, Params};
use super::problem::{Code, Problem};

/// The name of the only datacenter.
pub(super) const DATACENTER: &str = "dc1";
/// The parameters that select other data, each with its header, and the name that it has for the data of this cluster.
const PLACES: [(&str, &str, &str); 5] = [
    ("dc", "x-consul-datacenter", DATACENTER),
    ("datacenter", "x-consul-datacenter", DATACENTER),
    ("ns", "x-consul-namespace", "default"),
    ("partition", "x-consul-partition", "default"),
    ("peer", "x-consul-peer", ""),
];
/// The further parameters of all requests. A client that is configured with one of them sends it with each request.
const COMMON: [&str; 7] = ["token", "consistent", "stale", "wait", "cached", "near", "pretty"];

/// The parameters of one request.
pub(super) struct ConsulParams {
    pub all: Params,
    /// Whether reads must include every write that any member has acknowledged.
    pub is_consistent: bool,
}

impl ConsulParams {
    /// Reads the common parameters, and those in `own`.
    ///
    /// # Errors
    /// A parameter is unknown, has two values, or names data that this cluster does not have.
    pub fn read(parts: &Parts, own: &[&'static str]) -> Result<ConsulParams, Problem> {
        let known = [own, &COMMON, &PLACES.map(|(name, ..)| name)].concat();
        let all = Params::parse(Some(&distinct_pairs(&parts.uri)), &known)?;
        for (name, header, here) in PLACES {
            check_place(name, all.bytes(name).unwrap_or_default(), here).map_err(params::bad)?;
            check_place_header(&parts.headers, header, here)?;
        }
        let mut params = ConsulParams { all, is_consistent: false };
        params.is_consistent = params.switch("consistent")?;
        if params.switch("stale")? && params.is_consistent {
            return Err(params::bad("use only one of stale and consistent".into()));
        }
        Ok(params)
    }

    /// A boolean, as the clients of several languages write it.
    pub fn switch(&self, name: &str) -> Result<bool, Problem> {
        match self.all.text(name)?.map(str::to_ascii_lowercase).as_deref() {
            None | Some("0" | "false" | "no") => Ok(false),
            Some("" | "1" | "true" | "yes") => Ok(true),
            Some(other) => Err(params::bad(format!("{name}={other} must be true or false"))),
        }
    }

    pub fn number(&self, name: &str) -> Result<Option<u64>, Problem> {
        let Some(text) = self.all.text(name)? else { return Ok(None) };
        text.parse().map(Some).map_err(|_| params::bad(format!("{name}={text} must be a number")))
    }
}

/// Refuses another datacenter, namespace, partition or peer than `here`. An empty name stands for that.
pub(super) fn check_place(name: &str, given: &[u8], here: &str) -> Result<(), String> {
    if given.is_empty() || given.eq_ignore_ascii_case(here.as_bytes()) {
        return Ok(());
    }
    let given = String::from_utf8_lossy(given);
    Err(format!(
        "{name} names {given:?}, which this cluster does not have; leave it out to use the keys of this cluster"
    ))
}

fn check_place_header(headers: &HeaderMap, name: &str, here: &str) -> Result<(), Problem> {
    let checked =
        headers.get_all(name).iter().try_for_each(|given| check_place(name, given.as_bytes(), here));
    checked.map_err(|detail| Problem::new(Code::BadHeader, detail))
}

/// The query without exact repetitions, and without the empty `index` of a client's first request.
fn distinct_pairs(uri: &Uri) -> String {
    let mut pairs =
        Vec::from_iter(uri.query().unwrap_or_default().split('&').filter(|pair| *pair != "index="));
    pairs.sort_unstable();
    pairs.dedup();
    pairs.join("&")
}
