//! The URL of a Redis, as applications have it: in the forms of IANA's registration and of redis-py.

use std::path::PathBuf;

use axum::http::uri::Authority;

use crate::model::key;

const DEFAULT_PORT: u16 = 6379;
const FORM: &str = "write redis://HOST, or redis://USER:PASSWORD@HOST:PORT/DATABASE; rediss:// uses TLS";

#[derive(Default)]
pub(super) struct RedisUrl {
    pub host: String,
    pub port: u16,
    pub user: Vec<u8>,
    pub password: Vec<u8>,
    /// `None` stands for all.
    pub database: Option<u32>,
    pub has_tls: bool,
    pub authority_file: Option<PathBuf>,
    pub certificate_file: Option<PathBuf>,
    pub key_file: Option<PathBuf>,
    /// The names of parameters without an effect.
    pub ignored: Vec<String>,
}

/// Whether a text has any scheme. As the name of a file, an unknown kind of URL would show its password.
pub(in crate::cli::import) fn is_url(text: &str) -> bool {
    let is_scheme =
        |scheme: &str| scheme.bytes().all(|sign| sign.is_ascii_alphanumeric() || b"+-".contains(&sign));
    text.trim().split_once("://").is_some_and(|(scheme, _)| is_scheme(scheme))
}

/// A URL for messages, without its user, password and parameters.
pub(in crate::cli::import) fn without_password(url: &str) -> String {
    let (scheme, rest) = url.trim().split_once("://").unwrap_or_default();
    let (place, query) = rest.split_once('?').unwrap_or((rest, ""));
    // A `?` before a `@` may stand in a password, and so may that `@`.
    let place = if query.contains('@') { "…" } else { place.rsplit('@').next().unwrap_or_default() };
    format!("{scheme}://{place}")
}

impl RedisUrl {
    pub fn parse(text: &str) -> Result<RedisUrl, &'static str> {
        let (scheme, rest) = text.trim().split_once("://").ok_or(FORM)?;
        let has_tls = match scheme.to_ascii_lowercase().as_str() {
            "redis" | "valkey" => false,
            "rediss" | "valkeys" => true,
            _ => return Err(FORM),
        };
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        if query.contains('@') {
            return Err("write a `?` in the password as %3F, and a `@` in a parameter as %40");
        }
        let (login, rest) = rest.rsplit_once('@').unwrap_or(("", rest));
        let (user, password) = login.split_once(':').unwrap_or(("", login));
        let (place, path) = rest.split_once('/').unwrap_or((rest, ""));
        let place = place.parse::<Authority>().ok().filter(|place| !place.host().is_empty()).ok_or(FORM)?;
        let port =
            if place.as_str() == place.host() { DEFAULT_PORT } else { place.port_u16().ok_or(FORM)? };
        let (host, user, password) =
            (place.host().trim_matches(['[', ']']).into(), decoded(user)?, decoded(password)?);
        let mut url = RedisUrl { host, port, user, password, has_tls, ..RedisUrl::default() };
        url.set("db", path.trim_matches('/'))?;
        for parameter in query.split('&').filter(|parameter| !parameter.is_empty()) {
            let (name, value) = parameter.split_once('=').ok_or(FORM)?;
            url.set(name, value)?;
        }
        Ok(url)
    }

    fn set(&mut self, name: &str, value: &str) -> Result<(), &'static str> {
        let file = || decoded(value).map(|path| Some(String::from_utf8_lossy(&path).into_owned().into()));
        match name {
            _ if value.is_empty() => {}
            "db" | "database" => {
                let number = value.parse().map_err(|_| FORM)?;
                if self.database.replace(number).is_some_and(|other| other != number) {
                    return Err("the URL names two databases");
                }
            }
            "username" => self.user = decoded(value)?,
            "password" => self.password = decoded(value)?,
            "ssl" | "tls" => self.has_tls |= !value.eq_ignore_ascii_case("false") && value != "0",
            "ssl_ca_certs" => self.authority_file = file()?,
            "ssl_certfile" => self.certificate_file = file()?,
            "ssl_keyfile" => self.key_file = file()?,
            _ => self.ignored.push(name.into()),
        }
        Ok(())
    }
}

fn decoded(text: &str) -> Result<Vec<u8>, &'static str> {
    key::decode(text).map_err(|_| "write a `%` in the password as %25")
}

#[cfg(test)]
#[path = "url_tests.rs"]
mod tests;
