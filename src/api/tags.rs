//! Entity tags in `If-Match` and `If-None-Match` (RFC 9110, 13.1). The tag of a version is its uuid in double
//! quotes.

use axum::http::header::{IF_MATCH, IF_NONE_MATCH};
use axum::http::{HeaderMap, HeaderName};
use uuid::Uuid;

use super::problem::{Code, Problem};
use crate::model::Condition;

/// Maximum number of tags in one header.
pub const TAGS_MAX: usize = 100;

/// The value of a conditional header.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Tags {
    /// `*`: any live value.
    Any,
    /// One of these tags.
    List(Vec<EntityTag>),
}

/// One tag of a list.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EntityTag {
    weak: bool,
    /// `None` for a tag that is not a uuid and so matches no version.
    uuid: Option<Uuid>,
}

impl Tags {
    /// Reads a header. `None` if the request does not have it.
    ///
    /// # Errors
    /// The value is neither `*` nor a list of quoted tags, or the list is too long.
    pub fn read(headers: &HeaderMap, name: &HeaderName) -> Result<Option<Tags>, Problem> {
        if !headers.contains_key(name) {
            return Ok(None);
        }
        let bad = |what: String| Problem::new(Code::BadHeader, format!("the header {name} {what}"));
        let mut text = String::new();
        for value in headers.get_all(name) {
            let value =
                value.to_str().map_err(|_| bad("contains characters other than visible ASCII".into()))?;
            if !text.is_empty() {
                text.push(',');
            }
            text.push_str(value);
        }
        if text.trim() == "*" {
            return Ok(Some(Tags::Any));
        }
        let tags = list(&text).ok_or_else(|| bad("must be * or a list of tags in double quotes".into()))?;
        if tags.len() > TAGS_MAX {
            return Err(bad(format!("has more than {TAGS_MAX} tags")).with_limit(TAGS_MAX as u64));
        }
        Ok(Some(Tags::List(tags)))
    }

    /// Whether `uuid` matches, by weak comparison.
    pub fn names(&self, uuid: Uuid) -> bool {
        match self {
            Tags::Any => true,
            Tags::List(tags) => tags.iter().any(|tag| tag.uuid == Some(uuid)),
        }
    }

    /// Whether `uuid` matches, by strong comparison.
    pub fn names_strongly(&self, uuid: Uuid) -> bool {
        match self {
            Tags::Any => true,
            Tags::List(tags) => tags.iter().any(|tag| !tag.weak && tag.uuid == Some(uuid)),
        }
    }
}

/// The condition in the headers of a write.
///
/// # Errors
/// A header is invalid, or both headers are present.
pub fn condition(headers: &HeaderMap) -> Result<Condition, Problem> {
    let matches = Tags::read(headers, &IF_MATCH)?;
    let differs = Tags::read(headers, &IF_NONE_MATCH)?;
    Ok(match (matches, differs) {
        (None, None) => Condition::None,
        (Some(Tags::Any), None) => Condition::Exists,
        (Some(Tags::List(tags)), None) => {
            let strong = tags.into_iter().filter(|tag| !tag.weak);
            Condition::Matches(strong.filter_map(|tag| tag.uuid).collect())
        }
        (None, Some(Tags::Any)) => Condition::Absent,
        (None, Some(Tags::List(tags))) => {
            Condition::Differs(tags.into_iter().filter_map(|tag| tag.uuid).collect())
        }
        (Some(_), Some(_)) => {
            let detail = "use either If-Match or If-None-Match, not both";
            return Err(Problem::new(Code::BadHeader, detail));
        }
    })
}

/// Parses a comma-separated list of tags. A tag may contain commas.
fn list(text: &str) -> Option<Vec<EntityTag>> {
    let mut tags = Vec::new();
    let mut rest = text.trim_start_matches([' ', '\t', ',']);
    while !rest.is_empty() {
        let (weak, quoted) = match rest.strip_prefix("W/") {
            Some(quoted) => (true, quoted),
            None => (false, rest),
        };
        let (opaque, after) = quoted.strip_prefix('"')?.split_once('"')?;
        if opaque.contains(' ') {
            return None;
        }
        // Tags are compared byte by byte, so a uuid must be written exactly as reads return it.
        let uuid = Uuid::try_parse(opaque).ok().filter(|uuid| uuid.to_string() == opaque);
        tags.push(EntityTag { weak, uuid });
        let after = after.trim_start_matches([' ', '\t']);
        if !after.is_empty() && !after.starts_with(',') {
            return None;
        }
        rest = after.trim_start_matches([' ', '\t', ',']);
    }
    (!tags.is_empty()).then_some(tags)
}

#[cfg(test)]
#[path = "tags_tests.rs"]
mod tests;
