//! Looks up the host names of endpoints. The HTTP library asks for that before each request, also on an open connection.
#![allow(clippy::disallowed_methods, reason = "real look-ups need the real clock")]

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::{DefaultResolver, ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::NextTimeout;
use ureq::{Error, Timeout};

/// Maximum time for one look-up. It leaves room for two silent name servers, which cost the C library 5 s each.
pub(super) const LOOKUP_MAX: Duration = Duration::from_secs(15);
/// A result is reused for this many times as long as its look-up has taken. So slow look-ups take a tenth of a client's time,
/// and fast ones show a new address at once.
const REUSE_FACTOR: u32 = 10;
/// Maximum number of remembered hosts. Beyond it, one is dropped for each new one.
const HOSTS_MAX: usize = 1024;

/// A resolver that uses the last result for a host while look-ups are slow or fail.
#[derive(Debug, Default)]
pub(super) struct RememberingResolver<R = DefaultResolver> {
    system: R,
    /// By scheme, host and port.
    known: Mutex<BTreeMap<String, KnownHost>>,
}

#[derive(Clone, Debug)]
struct KnownHost {
    sockets: ResolvedSocketAddrs,
    reuse_until: Instant,
}

impl<R: Resolver> Resolver for RememberingResolver<R> {
    fn resolve(
        &self,
        uri: &Uri,
        config: &Config,
        timeout: NextTimeout,
    ) -> Result<ResolvedSocketAddrs, Error> {
        let host = format!("{:?} {:?}", uri.scheme(), uri.authority());
        let began = Instant::now();
        let last = self.known.lock().expect("no holder panics").get(&host).cloned();
        if let Some(last) = last.as_ref().filter(|last| began < last.reuse_until) {
            return Ok(last.sockets.clone());
        }
        let sockets = match (self.system.resolve(uri, config, timeout), last) {
            (Ok(sockets), _) => sockets,
            (Err(_), Some(last)) => last.sockets,
            // These two errors tell the caller that nothing was sent, whichever limit or server has failed.
            (Err(Error::Timeout(_)), None) => return Err(Error::Timeout(Timeout::Resolve)),
            (Err(_), None) => return Err(Error::HostNotFound),
        };
        let reuse_until = Instant::now() + began.elapsed() * REUSE_FACTOR;
        let mut known = self.known.lock().expect("no holder panics");
        if known.len() >= HOSTS_MAX && !known.contains_key(&host) {
            known.pop_first();
        }
        known.insert(host, KnownHost { sockets: sockets.clone(), reuse_until });
        Ok(sockets)
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use super::*;

    /// Gives these results, the last one first: a port, or an error. Each takes `delay`.
    #[derive(Debug)]
    struct Scripted {
        results: Mutex<Vec<Result<u16, Error>>>,
        delay: Duration,
    }

    impl Resolver for Scripted {
        fn resolve(&self, _: &Uri, _: &Config, _: NextTimeout) -> Result<ResolvedSocketAddrs, Error> {
            std::thread::sleep(self.delay);
            let mut sockets = self.empty();
            sockets.push(SocketAddr::from(([127, 0, 0, 1], self.results.lock().unwrap().pop().unwrap()?)));
            Ok(sockets)
        }
    }

    fn resolver(results: Vec<Result<u16, Error>>, delay: Duration) -> RememberingResolver<Scripted> {
        let results = Mutex::new(results.into_iter().rev().collect());
        RememberingResolver { system: Scripted { results, delay }, known: Mutex::default() }
    }

    fn port(resolver: &impl Resolver) -> Result<u16, Error> {
        let uri = Uri::from_static("http://node.test/kv/a");
        Ok(resolver.resolve(&uri, &Config::default(), NextTimeout::default())?[0].port())
    }

    #[test]
    fn a_slow_look_up_is_not_repeated_for_each_request() {
        let resolver = resolver(vec![Ok(1), Ok(2)], Duration::from_millis(500));
        assert_eq!([port(&resolver).unwrap(), port(&resolver).unwrap()], [1, 1]);
    }

    #[test]
    fn the_last_address_outlasts_a_failing_look_up_until_there_is_a_new_one() {
        let resolver = resolver(vec![Ok(1), Err(Error::HostNotFound), Ok(2)], Duration::ZERO);
        for expected in [1, 1, 2] {
            assert_eq!(port(&resolver).unwrap(), expected);
            resolver.known.lock().unwrap().values_mut().for_each(|host| host.reuse_until = Instant::now());
        }
    }

    #[test]
    fn a_write_may_go_to_the_next_endpoint_after_any_failed_look_up() {
        for error in [Error::Timeout(Timeout::Global), Error::Io(std::io::Error::other("no name server"))] {
            let error = port(&resolver(vec![Err(error)], Duration::ZERO)).unwrap_err();
            assert!(crate::client::never_arrived(&error), "{error}");
        }
    }
}
