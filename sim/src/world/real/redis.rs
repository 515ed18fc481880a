//! The commands of one Redis connection, over TCP.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};

use bytes::Bytes;
use reknit::internals::redis::RedisReply;
use resp_rs::resp3::{Frame, Parser, frame_to_bytes};

use super::client::PATIENCE;

/// Sends all commands at once, and returns the replies that arrive. RESP3 tells sets and maps from lists.
pub(super) fn ask_all(port: u16, commands: &[Vec<String>]) -> Vec<RedisReply> {
    let mut replies = Vec::new();
    let mut talk = || {
        let mut connection = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).ok()?;
        connection.set_read_timeout(Some(PATIENCE)).ok()?;
        let frame = |words: &Vec<String>| {
            Frame::Array(Some(
                words.iter().map(|word| Frame::BulkString(Some(word.clone().into()))).collect(),
            ))
        };
        let hello = vec!["HELLO".to_owned(), "3".to_owned()];
        let bytes = Vec::from_iter(
            [&hello].into_iter().chain(commands).flat_map(|words| frame_to_bytes(&frame(words))),
        );
        connection.write_all(&bytes).ok()?;
        let (mut parser, mut buffer) = (Parser::new(), vec![0; 64 << 10]);
        while replies.len() <= commands.len() {
            match parser.next_frame().ok()? {
                Some(frame) => replies.push(reply_of(frame)),
                None => {
                    let count = connection.read(&mut buffer).ok().filter(|count| *count > 0)?;
                    parser.feed(Bytes::copy_from_slice(&buffer[..count]));
                }
            }
        }
        Some(())
    };
    talk();
    replies.into_iter().skip(1).collect()
}

fn reply_of(frame: Frame) -> RedisReply {
    let all = |frames: Vec<Frame>| frames.into_iter().map(reply_of).collect();
    match frame {
        Frame::SimpleString(text) => RedisReply::Status(text),
        Frame::Error(text) | Frame::BlobError(text) => {
            RedisReply::Error(String::from_utf8_lossy(&text).into_owned())
        }
        Frame::Integer(number) => RedisReply::Integer(number),
        Frame::VerbatimString { payload } => {
            RedisReply::Bulk(payload.slice("txt:".len().min(payload.len())..))
        }
        Frame::BulkString(Some(value)) | Frame::BigNumber(value) => RedisReply::Bulk(value),
        Frame::Double(number) => RedisReply::Double(number.to_string().into()),
        Frame::SpecialFloat(text) => RedisReply::Double(text),
        Frame::Boolean(is_true) => RedisReply::Boolean(is_true),
        Frame::Array(Some(items)) | Frame::Push(items) => RedisReply::Array(all(items)),
        Frame::Set(items) => RedisReply::Set(all(items)),
        Frame::Map(pairs) => RedisReply::Map(all(pairs.into_iter().flat_map(<[Frame; 2]>::from).collect())),
        _ => RedisReply::Null,
    }
}
