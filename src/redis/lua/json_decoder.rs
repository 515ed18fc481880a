//! `cjson.decode`. Unlike serde_json, cjson takes any bytes in a string, and each number that C reads, such as `Infinity`.

use mlua::{Error, Lua, Value};

use super::budget::ScriptBudget;

/// Maximum nesting of arrays and objects.
const NESTING_MAX: usize = 128;

pub(super) fn decode(lua: &Lua, budget: &ScriptBudget, text: &[u8], depth_max: usize) -> mlua::Result<Value> {
    budget.check(text.len() as u64)?;
    let mut decoder = JsonDecoder { lua, budget, text, at: 0 };
    let value = decoder.value(depth_max.min(NESTING_MAX))?;
    if decoder.peek().is_some() { Err(decoder.expected("the end")) } else { Ok(value) }
}

struct JsonDecoder<'a> {
    lua: &'a Lua,
    budget: &'a ScriptBudget,
    text: &'a [u8],
    at: usize,
}

impl<'a> JsonDecoder<'a> {
    fn value(&mut self, depth_left: usize) -> mlua::Result<Value> {
        self.budget.spend(1)?;
        match self.peek() {
            Some(b'"') => self.string(),
            Some(b'[' | b'{') if depth_left == 0 => Err(Error::runtime(format!(
                "Found too many nested data structures at character {}",
                self.at + 1
            ))),
            Some(b'[') => self.table(b']', depth_left - 1),
            Some(b'{') => self.table(b'}', depth_left - 1),
            _ => self.word(),
        }
    }

    fn table(&mut self, end: u8, depth_left: usize) -> mlua::Result<Value> {
        let (table, is_array, mut count) = (self.lua.create_table()?, end == b']', 0);
        self.at += 1;
        while !self.skip(end) {
            if count > 0 && !self.skip(b',') {
                return Err(self.expected(if is_array {
                    "comma or array end"
                } else {
                    "comma or object end"
                }));
            }
            count += 1;
            let key = if is_array { Value::Integer(count) } else { self.key()? };
            table.raw_set(key, self.value(depth_left)?)?;
        }
        Ok(Value::Table(table))
    }

    fn key(&mut self) -> mlua::Result<Value> {
        if self.peek() != Some(b'"') {
            return Err(self.expected("object key string"));
        }
        let key = self.string()?;
        if self.skip(b':') { Ok(key) } else { Err(self.expected("colon")) }
    }

    fn string(&mut self) -> mlua::Result<Value> {
        let mut bytes = Vec::new();
        self.at += 1;
        loop {
            self.budget.spend(1)?;
            let rest = self.rest();
            let plain =
                memchr::memchr2(b'"', b'\\', rest).ok_or_else(|| self.expected("the end of a string"))?;
            bytes.extend_from_slice(&rest[..plain]);
            self.at += plain;
            if self.skip(b'"') {
                return self.budget.string(self.lua, &bytes);
            }
            let (character, length) = escape(self.rest()).ok_or_else(|| self.expected("an escape code"))?;
            bytes.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
            self.at += length;
        }
    }

    fn word(&mut self) -> mlua::Result<Value> {
        let is_end = |byte: &u8| !byte.is_ascii_alphanumeric() && !b"+-.".contains(byte);
        let word = self.rest().split(is_end).next().unwrap_or_default();
        let value = match word {
            b"null" => Some(Value::NULL),
            b"true" | b"false" => Some(Value::Boolean(word == b"true")),
            [b'.', ..] => None,
            // Lua reads numbers with the same function of C as cjson.
            _ => self.lua.coerce_number(self.budget.string(self.lua, word)?)?.map(Value::Number),
        };
        let value = value.ok_or_else(|| self.expected("value"))?;
        self.at += word.len();
        Ok(value)
    }

    fn rest(&self) -> &'a [u8] {
        &self.text[self.at..]
    }

    /// The next byte after white space.
    fn peek(&mut self) -> Option<u8> {
        self.at += self.rest().iter().take_while(|byte| b" \t\r\n".contains(byte)).count();
        self.rest().first().copied()
    }

    fn skip(&mut self, byte: u8) -> bool {
        let is_next = self.peek() == Some(byte);
        self.at += usize::from(is_next);
        is_next
    }

    fn expected(&self, what: &str) -> Error {
        let found = if self.rest().is_empty() { "T_END" } else { "invalid token" };
        Error::runtime(format!("Expected {what} but found {found} at character {}", self.at + 1))
    }
}

/// The character that a text begins with, after a backslash, and the length of its escape code.
fn escape(text: &[u8]) -> Option<(char, usize)> {
    if let Some(at) = memchr::memchr(*text.get(1)?, b"\"\\/bfnrt") {
        return Some((b"\"\\/\x08\x0c\n\r\t"[at].into(), 2));
    }
    let add = |unit: u16, digit: &u8| Some(unit << 4 | char::from(*digit).to_digit(16)? as u16);
    let units =
        text.as_chunks::<6>().0.iter().map_while(|code| code.strip_prefix(b"\\u")?.iter().try_fold(0, add));
    let character = char::decode_utf16(units).next()?.ok()?;
    Some((character, 6 * character.len_utf16()))
}
