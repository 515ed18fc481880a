//! The loop of one connection: reads commands, runs them in order, and writes the replies.

use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;
use tokio_io_timeout::TimeoutStream;

use super::RedisServer;
use super::reply::{Reply, ReplyError, encode, error};
use super::request::{REQUEST_BYTES_MAX, RequestReader, SMALL_BYTES_MAX};
use super::session::RedisSession;
use super::strings::Plan;
use super::write::PendingWrites;
use crate::driver::tokio_world::tls::Io;

/// Size of the read buffer, in bytes.
const READ_BYTES: usize = 16 << 10;
/// Replies are written once they have this many bytes.
const WRITE_BYTES: usize = 64 << 10;
/// Maximum time for which a client may read nothing while the server has something to write.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum time to receive the rest of a large request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum number of commands whose writes wait for the disk together.
const PIPELINED_MAX: usize = 512;

/// Serves a client until it disconnects or the node stops.
///
/// # Errors
/// The connection failed.
pub async fn serve(server: &Arc<RedisServer>, number: u64, stream: impl Io + 'static) -> io::Result<()> {
    let mut stream = TimeoutStream::new(stream);
    stream.set_write_timeout(Some(WRITE_TIMEOUT));
    let mut stream = Box::pin(stream);
    let mut session = RedisSession::new(server, number);
    let mut reader = RequestReader::default();
    let mut output = BytesMut::new();
    let mut input = BytesMut::with_capacity(READ_BYTES);
    let mut permit = None;
    // Each poll of a token locks it, so every connection has its own.
    let mut shutdown = pin!(server.shutdown.child_token().cancelled_owned());
    while !session.is_closing {
        let buffered = reader.buffered_bytes();
        let limit = if session.is_known() { REQUEST_BYTES_MAX } else { SMALL_BYTES_MAX };
        if buffered > limit {
            let problem = format!("ERR Protocol error: the request has more than {limit} bytes");
            encode(error(problem), session.protocol, &mut output);
            return stream.write_all(&output).await;
        }
        if buffered <= SMALL_BYTES_MAX {
            permit = None;
        } else if permit.is_none() {
            permit = Some(server.large_requests.acquire().await.expect("it is never closed"));
        }
        input.reserve(READ_BYTES);
        let received = async {
            match permit {
                None => stream.read_buf(&mut input).await,
                Some(_) => timeout(REQUEST_TIMEOUT, stream.read_buf(&mut input)).await?,
            }
        };
        let protocol = session.protocol;
        let count = tokio::select! {
            biased;
            count = received => count?,
            () = &mut shutdown => return Ok(()),
            messages = session.next_messages() => {
                let messages = messages.unwrap_or_else(|ReplyError(text)| vec![error(text)]);
                messages.into_iter().for_each(|message| encode(message, protocol, &mut output));
                stream.write_all(&output.split()).await?;
                stream.flush().await?;
                continue;
            }
        };
        if count == 0 {
            return Ok(());
        }
        reader.feed(input.split().freeze());
        run_commands(server, &mut session, &mut reader, &mut stream, &mut output).await?;
    }
    Ok(())
}

/// Runs all complete commands that have arrived.
async fn run_commands(
    server: &RedisServer,
    session: &mut RedisSession,
    reader: &mut RequestReader,
    stream: &mut (impl AsyncWriteExt + Unpin),
    output: &mut BytesMut,
) -> io::Result<()> {
    let mut pending: Vec<PendingWrites<'_>> = Vec::new();
    while !session.is_closing {
        let request = match reader.next() {
            Ok(Some(request)) if request.is_empty() => continue,
            Ok(Some(request)) => request,
            Ok(None) => break,
            Err(problem) => {
                session.is_closing = true;
                finish(server, session, &mut pending, output).await;
                write_reply(Err(problem), session, output);
                break;
            }
        };
        // A write waits for the disk together with the writes before it. All other commands run after these writes,
        // because a client must read what it has written.
        let result = match session.plan(request) {
            Ok((command, mut arguments, plan)) => match plan {
                Plan::Writes(writes) if writes.is_short() && pending.len() < PIPELINED_MAX => {
                    match server.try_send(writes).await {
                        Ok(sent) => {
                            pending.push(sent);
                            continue;
                        }
                        Err(writes) => {
                            finish(server, session, &mut pending, output).await;
                            server.write(writes).await
                        }
                    }
                }
                plan => {
                    finish(server, session, &mut pending, output).await;
                    match plan {
                        Plan::Writes(writes) => server.write(writes).await,
                        Plan::Set(commands, outcome) => server.set(commands, outcome).await,
                        Plan::Other if command.name.ends_with("subscribe") => {
                            session.subscribe(command.name, &mut arguments).await.map(|mut replies| {
                                let last = replies.pop().expect("every command has a reply");
                                replies.into_iter().for_each(|reply| write_reply(Ok(reply), session, output));
                                last
                            })
                        }
                        Plan::Other => session.run(command.name, arguments).await,
                    }
                }
            },
            Err(problem) => {
                finish(server, session, &mut pending, output).await;
                Err(problem)
            }
        };
        write_reply(result, session, output);
        if output.len() >= WRITE_BYTES {
            stream.write_all(&output.split()).await?;
        }
    }
    finish(server, session, &mut pending, output).await;
    stream.write_all(&output.split()).await?;
    stream.flush().await
}

/// Waits for all pending writes, and adds their replies.
async fn finish(
    server: &RedisServer,
    session: &RedisSession,
    pending: &mut Vec<PendingWrites<'_>>,
    output: &mut BytesMut,
) {
    for writes in pending.drain(..) {
        write_reply(server.finish(writes).await, session, output);
    }
}

fn write_reply(result: Result<Reply, ReplyError>, session: &RedisSession, output: &mut BytesMut) {
    let reply = result.unwrap_or_else(|ReplyError(text)| error(text));
    encode(reply, session.protocol, output);
}
