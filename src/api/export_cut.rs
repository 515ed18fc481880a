//! Cuts a line of an export between two versions. The line of one history can be larger than the memory of its reader.

use serde::Deserialize;
use serde::de::IgnoredAny;

/// Closes the list of versions, and the object.
const END: &[u8] = b"]}";

/// An object of an export up to the bracket of its versions, with [`END`].
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(dead_code, reason = "only the shape matters")]
struct ExportLineHead {
    key: IgnoredAny,
    versions: [IgnoredAny; 0],
}

/// Takes the complete versions out of the beginning of an object `{"key":…,"versions":[…`, and returns them as a whole object with
/// that key. `begun` continues as another one. `None` if no version is complete, or if the key does not come first.
pub(crate) fn cut_off_versions(begun: &mut Vec<u8>) -> Option<Vec<u8>> {
    let (list, comma) = find_cut(begun)?;
    let head = &begun[..list];
    serde_json::from_slice::<ExportLineHead>(&[crate::text::without_mark(head), END].concat()).ok()?;
    let rest = [head, &begun[comma + 1..]].concat();
    let mut part = std::mem::replace(begun, rest);
    part.truncate(comma);
    part.extend_from_slice(END);
    Some(part)
}

/// The place after the bracket of the first list in an object, and that of the last comma between its items.
fn find_cut(json: &[u8]) -> Option<(usize, usize)> {
    let mut list = None;
    let mut comma = None;
    let mut depth = 0_usize;
    let mut at = 0;
    while let Some(&byte) = json.get(at) {
        match byte {
            b'"' => at = end_of_string(json, at + 1),
            b'{' | b'[' => {
                depth += 1;
                if byte == b'[' && depth == 2 {
                    list = Some(at + 1);
                }
            }
            b'}' | b']' if depth <= 2 => break,
            b'}' | b']' => depth -= 1,
            b',' if depth == 2 => comma = Some(at),
            _ => {}
        }
        at += 1;
    }
    list.zip(comma)
}

/// The place of the closing quote, or the end of `json`.
fn end_of_string(json: &[u8], mut at: usize) -> usize {
    while let Some(found) = json.get(at..).and_then(|rest| memchr::memchr2(b'"', b'\\', rest)) {
        at += found;
        if json[at] == b'"' {
            return at;
        }
        at += 2;
    }
    json.len()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn a_cut_at_any_byte_keeps_all_versions() {
        let versions = json!([{"text": "\"},{\\", "vote_winner": ["a", 1]}, {"text": "]}"}, {"seq": 3}]);
        let whole = json!({"key": "a[\",", "versions": versions});
        for line in [whole.to_string(), format!("{whole:#}")] {
            let mut cuts = 0;
            for end in 0..=line.len() {
                let mut begun = line.as_bytes()[..end].to_vec();
                let Some(part) = cut_off_versions(&mut begun) else { continue };
                begun.extend_from_slice(&line.as_bytes()[end..]);

                let parts = [part, begun].map(|part| serde_json::from_slice::<Value>(&part).unwrap());
                let found = parts.iter().flat_map(|part| part["versions"].as_array().unwrap());
                assert!(found.eq(versions.as_array().unwrap()));
                assert!(parts.iter().all(|part| part["key"] == whole["key"]));
                cuts += 1;
            }
            assert!(cuts > 20);
        }
    }

    #[test]
    fn other_objects_stay_whole() {
        for begun in [
            r#"{"versions":[{},{"#,
            r#"{"key":"a","value":[1,2"#,
            r#"{"key":"a","versions":[{"a":1,"#,
            "]]}[1,",
        ] {
            assert_eq!(cut_off_versions(&mut begun.into()), None, "{begun}");
        }
    }
}
