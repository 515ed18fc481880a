//! One value of `cmsgpack.pack` and `cmsgpack.unpack`.

use mlua::{Error, Lua, Value};
use rmpv::{Value as Packed, ValueRef};

use super::budget::{DEPTH_MAX, ScriptBudget};
use super::json::shape;

/// Maximum size of the bytes to unpack. Their tree takes many times as much outside the interpreter.
const DECODED_BYTES_MAX: usize = 4 << 20;
/// As in Redis, tables below this depth become nil.
const PACKED_DEPTH_MAX: usize = 16;

pub(super) fn pack(out: &mut Vec<u8>, budget: &ScriptBudget, value: Value, depth: usize) -> mlua::Result<()> {
    budget.check(4)?;
    budget.allow_bytes(out.len())?;
    let scalar = match value {
        Value::Boolean(value) => Packed::from(value),
        Value::Integer(number) => Packed::from(number),
        Value::Number(number) if f64::from(number as f32) == number => Packed::from(number as f32),
        Value::Number(number) => Packed::from(number),
        // A string of Lua need not be UTF-8, which rmpv would write as another type.
        Value::String(text) => {
            header(out, text.as_bytes().len(), 0xa0..0xc0, &[0xd9, 0xda, 0xdb]);
            out.extend_from_slice(&text.as_bytes());
            return Ok(());
        }
        Value::Table(table) if depth < PACKED_DEPTH_MAX => {
            let (count, greatest) = shape(&table, budget)?;
            if greatest == Some(count) {
                header(out, count, 0x90..0xa0, &[0xdc, 0xdd]);
                return (1..=count).try_for_each(|place| pack(out, budget, table.raw_get(place)?, depth + 1));
            }
            header(out, count, 0x80..0x90, &[0xde, 0xdf]);
            return table.for_each(|key, value| {
                [key, value].into_iter().try_for_each(|it| pack(out, budget, it, depth + 1))
            });
        }
        _ => Packed::Nil,
    };
    rmpv::encode::write_value(out, &scalar).map_err(Error::runtime)
}

/// Writes a length: inside a marker of the `short` range, or after the marker for 8, 16 or 32 bits.
fn header(out: &mut Vec<u8>, length: usize, short: std::ops::Range<u8>, markers: &[u8]) {
    if length < short.len() {
        return out.push(short.start + length as u8);
    }
    let mut forms = markers.iter().zip(&[1, 2, 4][3 - markers.len()..]);
    let (marker, bytes) = forms.find(|(_, bytes)| length >> (8 * **bytes) == 0).expect("memory is limited");
    out.push(*marker);
    out.extend(&(length as u32).to_be_bytes()[4 - *bytes..]);
}

/// Reads the value at an offset. Returns it with the offset of the next one.
pub(super) fn unpack(
    lua: &Lua,
    budget: &ScriptBudget,
    bytes: &[u8],
    offset: usize,
) -> mlua::Result<(Value, usize)> {
    if bytes.len() > DECODED_BYTES_MAX {
        return Err(budget.exceed_memory());
    }
    let mut rest = bytes.get(offset..).unwrap_or_default();
    let value = rmpv::decode::read_value_ref_with_max_depth(&mut rest, DEPTH_MAX);
    let end = bytes.len() - rest.len();
    budget.check(end.saturating_sub(offset) as u64)?;
    Ok((
        to_lua(lua, budget, value.map_err(|error| Error::runtime(format!("invalid MessagePack: {error}")))?)?,
        end,
    ))
}

fn to_lua(lua: &Lua, budget: &ScriptBudget, value: ValueRef<'_>) -> mlua::Result<Value> {
    budget.spend(1)?;
    Ok(match value {
        ValueRef::Nil => Value::Nil,
        ValueRef::Boolean(value) => Value::Boolean(value),
        ValueRef::Integer(number) => Value::Number(number.as_f64().unwrap_or(f64::NAN)),
        ValueRef::F32(number) => Value::Number(number.into()),
        ValueRef::F64(number) => Value::Number(number),
        ValueRef::String(text) => budget.string(lua, text.as_bytes())?,
        ValueRef::Binary(bytes) => budget.string(lua, bytes)?,
        ValueRef::Array(items) => {
            let table = lua.create_table()?;
            (1_usize..)
                .zip(items)
                .try_for_each(|(place, item)| table.raw_set(place, to_lua(lua, budget, item)?))?;
            Value::Table(table)
        }
        ValueRef::Map(pairs) => {
            let table = lua.create_table()?;
            pairs.into_iter().try_for_each(|(key, value)| {
                table.raw_set(to_lua(lua, budget, key)?, to_lua(lua, budget, value)?)
            })?;
            Value::Table(table)
        }
        ValueRef::Ext(..) => return Err(Error::runtime("invalid MessagePack: extensions are not supported")),
    })
}
