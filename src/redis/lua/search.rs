//! The search below `string.find`, `match`, `gmatch` and `gsub`. `sandbox.lua` builds these on it.

use mlua::{Error, IntoLuaMulti, Lua, LuaString, MultiValue, Value};

use super::budget::ScriptBudget;
use super::pattern::{PatternCapture, PatternMatcher};

/// The text, the pattern, the first place from 1, and the mode: `plain`, `here` for that place only, or none.
pub(super) type SearchArguments = (LuaString, LuaString, usize, Option<LuaString>);

/// Returns the first and the last place of the next match, and its captures; or nothing.
pub(super) fn search(
    lua: &Lua,
    budget: &ScriptBudget,
    arguments: SearchArguments,
) -> mlua::Result<MultiValue> {
    let (text, pattern, first, mode) = arguments;
    let (text, pattern, first) = (text.as_bytes(), pattern.as_bytes(), first.saturating_sub(1));
    let is_mode = |name: &str| mode.as_ref().is_some_and(|mode| *mode == name);
    if is_mode("plain") {
        let rest = text.get(first..).unwrap_or_default();
        let found = memchr::memmem::find(rest, &pattern);
        budget.check((found.unwrap_or(rest.len()) + pattern.len()) as u64 / 16)?;
        return found.map_or(Ok(MultiValue::new()), |at| {
            (first + at + 1, first + at + pattern.len()).into_lua_multi(lua)
        });
    }
    let mut matcher = PatternMatcher::new(&text, budget);
    for start in (first..=text.len()).take(if is_mode("here") { 1 } else { usize::MAX }) {
        let Some(end) = matcher.match_at(start, &pattern)? else { continue };
        let mut results = (start + 1, end).into_lua_multi(lua)?;
        for capture in &matcher.captures {
            results.push_back(match capture {
                PatternCapture::Text(range) => budget.string(lua, &matcher.text[range.clone()])?,
                PatternCapture::Place(place) => Value::Number((place + 1) as f64),
                PatternCapture::Open(_) => return Err(Error::runtime("unfinished capture")),
            });
        }
        return Ok(results);
    }
    Ok(MultiValue::new())
}
