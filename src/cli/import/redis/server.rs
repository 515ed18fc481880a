//! Reads the keys of a running Redis with `SCAN`. Unlike replication, hosted services allow this.

use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::time::Duration;

use axum::http::Uri;
use bytes::Bytes;
use resp_rs::resp2::{Frame, Parser, frame_to_bytes};

use super::item::{LARGE_VALUE, RedisItem, RedisItems};
use crate::cli::import::record::ImportError;
use crate::model::{Version, key};

const DEFAULT_PORT: u16 = 6379;
/// Maximum time to connect, and to wait for the next bytes.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The number of keys in one step of the scan.
const STEP_KEYS: &str = "200";
const FORM: &str = "write redis://HOST, or redis://USER:PASSWORD@HOST:PORT/DATABASE";

pub(in crate::cli::import) fn is_url(text: &str) -> bool {
    text.starts_with("redis://") || text.starts_with("rediss://")
}

/// A URL for messages.
pub(in crate::cli::import) fn without_password(url: &str) -> String {
    match (url.split_once("://"), url.rsplit_once('@')) {
        (Some((scheme, _)), Some((_, host))) => format!("{scheme}://{host}"),
        _ => url.to_owned(),
    }
}

/// The keys of the database in the URL, or of all. `now` gives milliseconds since 1970.
pub(super) fn items(url: &str, now: fn() -> u64) -> Result<RedisItems<'static>, ImportError> {
    let url: Uri = url.parse().map_err(|_| failure(FORM))?;
    if url.scheme_str() != Some("redis") {
        return Err(failure(
            "TLS is not supported here; make a dump with `redis-cli --tls --rdb FILE`, and import that",
        ));
    }
    let only = Some(url.path().trim_matches('/')).filter(|path| !path.is_empty());
    let only = only.map(str::parse::<u32>).transpose().map_err(|_| failure(FORM))?;
    let mut link = RedisLink::open(&url)?;
    let info =
        link.ask(&[vec![b"INFO"]])?.pop().and_then(|info| info.into_bulk_string().ok()).unwrap_or_default();
    let info = String::from_utf8_lossy(&info);
    if !info.contains("# Keyspace") {
        return Err(failure("its INFO does not name its databases"));
    }
    if info.contains("cluster_enabled:1") {
        crate::cli::show::warn("note: this server has only its own share of a cluster; import each master");
    }
    let databases = info.lines().filter_map(|line| line.strip_prefix("db")?.split_once(':')?.0.parse().ok());
    let databases = only.map_or_else(|| databases.collect(), |only| [only].into());
    let mut scan = RedisScan { link, now, databases, cursor: None, found: VecDeque::new() };
    Ok(Box::new(std::iter::from_fn(move || scan.next().transpose())))
}

struct RedisScan {
    link: RedisLink,
    now: fn() -> u64,
    /// The databases that are left, the current one first.
    databases: VecDeque<u32>,
    /// `None` before the first step in a database.
    cursor: Option<Bytes>,
    found: VecDeque<RedisItem>,
}

impl RedisScan {
    fn next(&mut self) -> Result<Option<RedisItem>, ImportError> {
        while let (true, Some(&database)) = (self.found.is_empty(), self.databases.front()) {
            if self.cursor.is_none() {
                self.link.ask(&[vec![b"SELECT", database.to_string().as_bytes()]])?;
            }
            let (cursor, names) = self.step()?;
            self.read(database, &names)?;
            self.cursor = Some(cursor).filter(|cursor| cursor != "0");
            if self.cursor.is_none() {
                self.databases.pop_front();
            }
        }
        Ok(self.found.pop_front())
    }

    fn step(&mut self) -> Result<(Bytes, Vec<Bytes>), ImportError> {
        let cursor = self.cursor.as_deref().unwrap_or(b"0");
        let reply = self.link.ask(&[vec![b"SCAN", cursor, b"COUNT", STEP_KEYS.as_bytes()]])?.pop();
        let Some(Frame::Array(Some(parts))) = reply else { return Err(not_redis()) };
        let Ok([Frame::BulkString(Some(cursor)), Frame::Array(Some(names))]) = <[Frame; 2]>::try_from(parts)
        else {
            return Err(not_redis());
        };
        let names = names.into_iter().map(|name| name.into_bulk_string().map_err(|_| not_redis()));
        Ok((cursor, names.collect::<Result<_, _>>()?))
    }

    /// Reads keys. One that is gone by now is left out in silence.
    fn read(&mut self, database: u32, names: &[Bytes]) -> Result<(), ImportError> {
        let kinds = self.link.ask(&names.iter().map(|name| vec![&b"TYPE"[..], name]).collect::<Vec<_>>())?;
        let mut strings = Vec::new();
        for (name, kind) in names.iter().zip(kinds) {
            match kind {
                Frame::SimpleString(kind) if kind == "string" => strings.push(name),
                Frame::SimpleString(kind) if kind == "none" => {}
                Frame::SimpleString(kind) => {
                    self.found.push_back(RedisItem::LeftOut(kind.escape_ascii().to_string()))
                }
                _ => return Err(not_redis()),
            }
        }
        // One byte beyond the limit shows that a value is too large. It may have 512 MiB.
        let last = Version::VALUE_BYTES_MAX.to_string();
        let commands = strings.iter().flat_map(|name| {
            [
                vec![&b"MULTI"[..]],
                vec![b"GETRANGE", name, b"0", last.as_bytes()],
                vec![b"PTTL", name],
                vec![b"EXEC"],
            ]
        });
        let (asked, replies) = ((self.now)(), self.link.ask(&commands.collect::<Vec<_>>())?);
        for (name, reply) in strings.into_iter().zip(replies.into_iter().skip(3).step_by(4)) {
            let Frame::Array(Some(results)) = reply else { return Err(not_redis()) };
            self.found.push_back(match results.as_slice() {
                [_, Frame::Integer(-2)] => continue,
                [Frame::BulkString(Some(value)), _] if value.len() > Version::VALUE_BYTES_MAX => {
                    RedisItem::LeftOut(LARGE_VALUE.into())
                }
                [Frame::BulkString(Some(value)), Frame::Integer(left)] => {
                    let deadline = u64::try_from(*left).ok().map(|left| asked.saturating_add(left));
                    RedisItem::Text { database, name: name.clone(), value: value.to_vec(), deadline }
                }
                _ => RedisItem::LeftOut("changed_type".into()),
            });
        }
        Ok(())
    }
}

struct RedisLink {
    stream: TcpStream,
    parser: Parser,
}

impl RedisLink {
    /// Connects, and authenticates with the password in the URL or in `REDISCLI_AUTH`.
    fn open(url: &Uri) -> Result<RedisLink, ImportError> {
        let host = url.host().filter(|host| !host.is_empty()).ok_or_else(|| failure(FORM))?;
        let mut stream = Err(io::Error::other("the host has no address"));
        for address in
            (host.trim_matches(['[', ']']), url.port_u16().unwrap_or(DEFAULT_PORT)).to_socket_addrs()?
        {
            stream = stream.or_else(|_| TcpStream::connect_timeout(&address, TIMEOUT));
        }
        let mut link = RedisLink { stream: stream?, parser: Parser::default() };
        link.stream.set_read_timeout(Some(TIMEOUT))?;
        link.stream.set_write_timeout(Some(TIMEOUT))?;
        let given =
            url.authority().and_then(|all| all.as_str().rsplit_once('@')).map_or("", |(given, _)| given);
        let (user, password) = given.split_once(':').unwrap_or(("", given));
        let decoded = |text| key::decode(text).map_err(|_| failure("write a `%` in the password as %25"));
        let password = match password {
            "" => std::env::var("REDISCLI_AUTH").unwrap_or_default().into_bytes(),
            password => decoded(password)?,
        };
        if !password.is_empty() {
            let user = decoded(user)?;
            link.ask(&[[&b"AUTH"[..], &user, &password]
                .into_iter()
                .filter(|word| !word.is_empty())
                .collect()])?;
        }
        Ok(link)
    }

    /// Sends commands together, and returns their replies. An error among them fails the import.
    fn ask(&mut self, commands: &[Vec<&[u8]>]) -> Result<Vec<Frame>, ImportError> {
        let word = |word: &&[u8]| Frame::BulkString(Some(Bytes::copy_from_slice(word)));
        let request = commands
            .iter()
            .flat_map(|words| frame_to_bytes(&Frame::Array(Some(words.iter().map(word).collect()))));
        self.stream.write_all(&request.collect::<Vec<u8>>())?;
        let (mut replies, mut buffer) = (Vec::new(), vec![0; 64 << 10]);
        while replies.len() < commands.len() {
            match self.parser.next_frame().map_err(|_| not_redis())? {
                Some(Frame::Error(text)) if text.starts_with(b"NOAUTH") => {
                    return Err(failure(
                        "the server needs a password; set REDISCLI_AUTH, or put it into the URL",
                    ));
                }
                Some(Frame::Error(text)) => {
                    return Err(failure(&format!("the server answers: {}", text.escape_ascii())));
                }
                Some(reply) => replies.push(reply),
                None => match self.stream.read(&mut buffer)? {
                    0 => return Err(failure("the server has closed the connection")),
                    count => self.parser.feed(Bytes::copy_from_slice(&buffer[..count])),
                },
            }
        }
        Ok(replies)
    }
}

fn failure(text: &str) -> ImportError {
    ImportError::File(text.to_owned())
}

fn not_redis() -> ImportError {
    failure("the server does not answer as Redis does")
}
