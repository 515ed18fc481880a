//! Any bytes as Lua scripts, and as arguments of the pattern matcher and the decoders.
//!
//! Each line runs as a script, and must get one reply. A script that exceeds a limit must change nothing, and no script may
//! change what the next one sees. The two halves of each line are also a text and a pattern, for which some laws must hold.

use bytes::Bytes;
use reknit::internals::api::ApiState;
use reknit::internals::redis::{RedisReply, RedisService, RedisSession};

use crate::node::{self, Time, app};

/// Maximum number of lines of an input. Each may run for seconds.
const LINES_MAX: usize = 12;

/// Returns 1 if the libraries agree with each other about a text and a pattern.
const LAWS: &str = "
local text, pattern = ARGV[1], ARGV[2]
local is_valid, first, last = pcall(string.find, text, pattern)
if is_valid and first then assert(1 <= first and first <= last + 1 and last <= #text, 'a match is within its text') end
local is_replaced, same, count = pcall(string.gsub, text, pattern, '%0')
if is_replaced then assert(same == text, 'a match replaces itself') end
if is_valid and is_replaced and not pattern:find('%z') then assert((count > 0) == (first ~= nil), 'find and gsub agree') end
assert(cmsgpack.unpack(cmsgpack.pack({ text }))[1] == text, 'MessagePack keeps a string')
pcall(cmsgpack.unpack, text)
local is_json, value = pcall(cjson.decode, text)
if is_json and type(value) == 'string' then assert(cjson.decode(cjson.encode(value)) == value, 'JSON keeps a string') end
assert(redis.call('ECHO', text) == text and not pcall(function() return planted end), 'the globals are intact')
return 1";

pub fn run(bytes: &[u8]) {
    node::block_on(Time::Real, async {
        let session = &mut RedisService::new(ApiState::new(app(), None).into(), 1).connect();
        for line in bytes.split(|byte| *byte == b'\n').take(LINES_MAX) {
            let (shown, before) = (line.escape_ascii(), ask(session, &[b"GET", b"k"]).await);
            if is_limit(&ask(session, &[b"EVAL", line, b"1", b"k", b"7"]).await) {
                let after = ask(session, &[b"GET", b"k"]).await;
                // The key may have expired meanwhile.
                assert!(
                    after == before || after == RedisReply::Null,
                    "a stopped script has written: {shown}"
                );
            }
            let middle = line.iter().position(|byte| *byte == b'\t').unwrap_or(line.len() / 2);
            let (text, pattern) = line.split_at(middle);
            let reply =
                ask(session, &[b"EVAL", LAWS.as_bytes(), b"0", text, pattern.trim_ascii_start()]).await;
            assert!(reply == RedisReply::Integer(1) || is_limit(&reply), "{shown}: {reply}");
        }
    });
}

async fn ask(session: &mut RedisSession, words: &[&[u8]]) -> RedisReply {
    let replies = session.ask(words.iter().copied().map(Bytes::copy_from_slice).collect()).await;
    let [reply] = replies.try_into().expect("a command has one reply");
    reply
}

fn is_limit(reply: &RedisReply) -> bool {
    matches!(reply, RedisReply::Error(text) if text.starts_with("ERR the script exceeded its limit"))
}
