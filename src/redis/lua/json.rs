//! `cjson.encode`.

use mlua::{Error, Lua, Table, Value};

use super::budget::{DEPTH_MAX, ScriptBudget};

/// The number of entries of a table, and its greatest key if all keys are positive integers.
pub(super) fn shape(table: &Table, budget: &ScriptBudget) -> mlua::Result<(usize, Option<usize>)> {
    let (mut count, mut greatest) = (0, Some(0));
    table.for_each(|key: Value, _: Value| {
        count += 1;
        greatest = greatest.zip(key.as_usize().filter(|key| *key > 0)).map(|(old, new)| new.max(old));
        budget.check(4)
    })?;
    Ok((count, greatest))
}

/// Lua's strings are bytes, and its numbers have 14 digits, so serde_json cannot write them.
pub(super) struct JsonEncoder<'a> {
    pub lua: &'a Lua,
    pub budget: &'a ScriptBudget,
    pub text: Vec<u8>,
    pub depth_max: usize,
    /// Whether NaN and infinity are written.
    pub takes_any_number: bool,
}

impl JsonEncoder<'_> {
    pub fn value(&mut self, value: Value, depth: usize) -> mlua::Result<()> {
        self.budget.check(4)?;
        match value {
            _ if value.is_nil() || value.is_null() => self.text.extend(b"null"),
            Value::Boolean(value) => self.text.extend(value.to_string().bytes()),
            Value::Number(number) if !number.is_finite() && !self.takes_any_number => {
                return Err(cannot("number: must not be NaN or Inf"));
            }
            Value::Integer(_) | Value::Number(_) => {
                self.text
                    .extend(self.lua.coerce_string(value)?.iter().flat_map(|text| text.as_bytes().to_vec()));
            }
            Value::String(text) => self.string(&text.as_bytes())?,
            Value::Table(_) if depth >= self.depth_max.min(DEPTH_MAX) => {
                return Err(cannot("table: excessive nesting"));
            }
            Value::Table(table) => self.table(&table, depth + 1)?,
            _ => return Err(cannot(&format!("{}: type not supported", value.type_name()))),
        }
        self.budget.allow_bytes(self.text.len())
    }

    fn table(&mut self, table: &Table, depth: usize) -> mlua::Result<()> {
        let (count, greatest) = shape(table, self.budget)?;
        let Some(length) = greatest.filter(|length| *length > 0) else { return self.object(table, depth) };
        if length > 10 && length > 2 * count {
            return Err(cannot("table: excessively sparse array"));
        }
        for place in 1..=length {
            self.text.push(if place == 1 { b'[' } else { b',' });
            self.value(table.raw_get(place)?, depth)?;
        }
        self.text.push(b']');
        Ok(())
    }

    fn object(&mut self, table: &Table, depth: usize) -> mlua::Result<()> {
        self.text.push(b'{');
        let start = self.text.len();
        table.for_each(|key: Value, value: Value| {
            let key = self
                .lua
                .coerce_string(key)?
                .ok_or_else(|| cannot("table: a key must be a number or a string"))?;
            self.text.extend((self.text.len() > start).then_some(b','));
            self.string(&key.as_bytes())?;
            self.text.push(b':');
            self.value(value, depth)
        })?;
        self.text.push(b'}');
        Ok(())
    }

    fn string(&mut self, bytes: &[u8]) -> mlua::Result<()> {
        self.budget.spend(bytes.len() as u64 / 4)?;
        self.text.push(b'"');
        for byte in bytes {
            match b"\"\\/\x08\x0c\n\r\t".iter().position(|special| special == byte) {
                Some(at) => self.text.extend([b'\\', b"\"\\/bfnrt"[at]]),
                None if byte.is_ascii_control() => self.text.extend(format!("\\u{byte:04x}").bytes()),
                None => self.text.push(*byte),
            }
            self.budget.allow_bytes(self.text.len())?;
        }
        self.text.push(b'"');
        Ok(())
    }
}

fn cannot(what: &str) -> Error {
    Error::runtime(format!("Cannot serialise {what}"))
}
