//! Load generator for all servers. Each connection sends its next request after the last response.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use hdrhistogram::Histogram;
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioIo;
use rand::{Rng, RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufStream};
use tokio::net::TcpStream;

use crate::etcd::EtcdClient;

/// Size of a value.
pub const VALUE_BYTES: usize = 200;
/// Maximum recorded response time, in microseconds.
const RESPONSE_MICROS_MAX: u64 = 60_000_000;

/// Protocol of a server.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Protocol {
    /// `PUT` and `GET /kv/{key}`.
    Rest,
    /// The same, and a majority of the nodes confirms each write.
    RestMajority,
    /// The gRPC service of etcd.
    Etcd,
    /// The protocol of redis.
    Redis,
}

/// Kind of request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LoadOperation {
    Put,
    /// A write with the condition that its key is absent.
    Create,
    Get,
}

/// Parameters of a load.
#[derive(Clone, Debug)]
pub struct Load {
    pub operation: LoadOperation,
    pub connections: usize,
    /// Number of keys that requests draw from.
    pub keys: u64,
    pub until: Until,
    pub seed: u64,
}

/// The end of a load.
#[derive(Clone, Debug)]
pub enum Until {
    /// After this time.
    After(Duration),
    /// After one request per key.
    AllKeys,
    /// When the flag is set.
    Stopped(Arc<AtomicBool>),
}

/// The result of a load.
#[derive(Debug)]
pub struct LoadResult {
    pub operations: u64,
    pub took: Duration,
    /// Response times in microseconds.
    pub times: Histogram<u64>,
}

impl LoadResult {
    pub fn rate(&self) -> f64 {
        self.operations as f64 / self.took.as_secs_f64()
    }
}

/// Returns the key with this number. Keys have 32 bytes, and their order differs from the order of the numbers.
pub fn key(number: u64) -> String {
    let shuffled = number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    format!("bench/{shuffled:016x}/{number:09}")
}

/// Runs a load. Connections are distributed over the ports.
pub fn run(protocol: Protocol, ports: &[u16], load: &Load) -> Result<LoadResult> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(drive(protocol, ports, load))
}

async fn drive(protocol: Protocol, ports: &[u16], load: &Load) -> Result<LoadResult> {
    let mut clients = Vec::new();
    for at in 0..load.connections {
        clients.push(LoadClient::open(protocol, ports[at % ports.len()]).await?);
    }
    let began = Instant::now();
    let tasks = clients.into_iter().enumerate().map(|(at, client)| {
        let load = load.clone();
        tokio::spawn(async move { one(client, at as u64, &load, began).await })
    });
    let tasks: Vec<_> = tasks.collect();
    let mut times = histogram()?;
    for task in tasks {
        times.add(task.await??)?;
    }
    Ok(LoadResult { operations: times.len(), took: began.elapsed(), times })
}

pub fn histogram() -> Result<Histogram<u64>> {
    Ok(Histogram::new_with_max(RESPONSE_MICROS_MAX, 3)?)
}

async fn one(mut client: LoadClient, at: u64, load: &Load, began: Instant) -> Result<Histogram<u64>> {
    let mut rng = ChaCha8Rng::seed_from_u64(load.seed ^ at);
    let mut times = histogram()?;
    let mut value = vec![0; VALUE_BYTES];
    rng.fill_bytes(&mut value);
    for byte in &mut value {
        *byte = b'a' + *byte % 26;
    }
    let value = Bytes::from(value);
    let mut next = at;
    loop {
        let number = match &load.until {
            Until::After(time) if began.elapsed() >= *time => break,
            Until::Stopped(is_over) if is_over.load(Ordering::Relaxed) => break,
            Until::AllKeys if next >= load.keys => break,
            Until::AllKeys => next,
            Until::After(_) | Until::Stopped(_) => rng.random_range(0..load.keys),
        };
        next += load.connections as u64;
        let asked = Instant::now();
        match load.operation {
            LoadOperation::Put => client.put(&key(number), &value).await?,
            LoadOperation::Create => client.create(&key(number), &value).await?,
            LoadOperation::Get => {
                ensure!(client.get(&key(number)).await?, "{} is not there", key(number));
            }
        }
        times.saturating_record(asked.elapsed().as_micros() as u64);
    }
    Ok(times)
}

/// One connection.
pub enum LoadClient {
    /// With the query of its writes.
    Rest(SendRequest<Full<Bytes>>, &'static str),
    Etcd(EtcdClient),
    Redis(BufStream<TcpStream>),
}

impl LoadClient {
    pub async fn open(protocol: Protocol, port: u16) -> Result<LoadClient> {
        let stream = TcpStream::connect(("127.0.0.1", port)).await?;
        stream.set_nodelay(true)?;
        if protocol == Protocol::Redis {
            return Ok(LoadClient::Redis(BufStream::new(stream)));
        }
        if protocol == Protocol::Etcd {
            return EtcdClient::open(stream).await.map(LoadClient::Etcd);
        }
        let (sender, connection) = handshake(TokioIo::new(stream)).await?;
        // The task ends with the connection. If the connection fails, the next request returns an error.
        tokio::spawn(connection);
        Ok(LoadClient::Rest(sender, if protocol == Protocol::RestMajority { "?ack=majority" } else { "" }))
    }

    pub async fn put(&mut self, key: &str, value: &Bytes) -> Result<()> {
        match self {
            LoadClient::Rest(sender, query) => {
                let (status, _) =
                    ask(sender, Method::PUT, &format!("/kv/{key}{query}"), value.clone()).await?;
                ensure!(status == StatusCode::OK, "a write was answered with {status}");
            }
            LoadClient::Etcd(client) => client.put(key, value).await?,
            LoadClient::Redis(stream) => {
                command(stream, &[b"SET", key.as_bytes(), value]).await?;
                ensure!(line(stream).await?.starts_with("+OK"), "a write was refused");
            }
        }
        Ok(())
    }

    /// Fails unless the key was absent.
    async fn create(&mut self, key: &str, value: &Bytes) -> Result<()> {
        let has_held = match self {
            LoadClient::Rest(sender, query) => {
                let request = Request::put(format!("/kv/{key}{query}")).header("if-none-match", "*");
                send(sender, request, value.clone()).await?.0 == StatusCode::OK
            }
            LoadClient::Etcd(client) => client.create(key, value).await?,
            LoadClient::Redis(stream) => {
                command(stream, &[b"SET", key.as_bytes(), value, b"NX"]).await?;
                line(stream).await?.starts_with("+OK")
            }
        };
        ensure!(has_held, "{key} was not created");
        Ok(())
    }

    /// Writes over HTTP and returns the status of the response.
    pub async fn try_put(&mut self, key: &str, value: &Bytes) -> Result<StatusCode> {
        let LoadClient::Rest(sender, _) = self else { bail!("only HTTP servers return a status") };
        Ok(ask(sender, Method::PUT, &format!("/kv/{key}"), value.clone()).await?.0)
    }

    /// Whether the key has a value.
    pub async fn get(&mut self, key: &str) -> Result<bool> {
        match self {
            LoadClient::Rest(sender, _) => {
                let (status, body) = ask(sender, Method::GET, &format!("/kv/{key}"), Bytes::new()).await?;
                Ok(status == StatusCode::OK && body.len() == VALUE_BYTES)
            }
            LoadClient::Etcd(client) => Ok(client.get(key).await? > VALUE_BYTES),
            LoadClient::Redis(stream) => {
                command(stream, &[b"GET", key.as_bytes()]).await?;
                let head = line(stream).await?;
                let bytes: i64 = head.trim_end().strip_prefix('$').context("a bulk string")?.parse()?;
                let Ok(bytes) = usize::try_from(bytes) else { return Ok(false) };
                let mut value = vec![0; bytes + 2];
                stream.read_exact(&mut value).await?;
                Ok(bytes == VALUE_BYTES)
            }
        }
    }
}

async fn ask(
    sender: &mut SendRequest<Full<Bytes>>,
    method: Method,
    path: &str,
    body: Bytes,
) -> Result<(StatusCode, Bytes)> {
    send(sender, Request::builder().method(method).uri(path), body).await
}

async fn send(
    sender: &mut SendRequest<Full<Bytes>>,
    request: hyper::http::request::Builder,
    body: Bytes,
) -> Result<(StatusCode, Bytes)> {
    let request = request.header("host", "localhost");
    let request = request.header("content-type", "text/plain").body(Full::new(body))?;
    sender.ready().await?;
    let response = sender.send_request(request).await?;
    let status = response.status();
    Ok((status, response.into_body().collect().await?.to_bytes()))
}

async fn command(stream: &mut BufStream<TcpStream>, words: &[&[u8]]) -> Result<()> {
    let mut bytes = format!("*{}\r\n", words.len()).into_bytes();
    for word in words {
        bytes.extend_from_slice(format!("${}\r\n", word.len()).as_bytes());
        bytes.extend_from_slice(word);
        bytes.extend_from_slice(b"\r\n");
    }
    stream.write_all(&bytes).await?;
    Ok(stream.flush().await?)
}

async fn line(stream: &mut BufStream<TcpStream>) -> Result<String> {
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    Ok(line)
}
