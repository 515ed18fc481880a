//! Divides JSON of any length into its objects, without parsing them. They may follow each other, stand in an array, or
//! stand in the array `kvs` of a dump of etcd.

use std::io::BufRead;

use super::record::{FilePlace, FileRemarks, ImportError, RECORD_BYTES_MAX, quoted};
use crate::cli::json_text::{JsonNesting, compact};

/// The objects of a text.
pub(super) struct JsonObjects<R> {
    text: R,
    line: usize,
    /// The open array, and the place of its bracket.
    array: Option<(JsonArray, FilePlace)>,
    /// Number of objects so far.
    count: usize,
    /// The line in which the last object or array started.
    last_line: usize,
    /// Whether any objects stand in an array.
    pub has_array: bool,
    /// The rest of a long line of an export, whose first versions were returned as an object of their own.
    begun: Option<BegunObject>,
}

struct BegunObject {
    place: FilePlace,
    nesting: JsonNesting,
    text: Vec<u8>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum JsonArray {
    Outermost,
    Kvs,
}

impl<R: BufRead> JsonObjects<R> {
    pub(super) fn new(text: R) -> JsonObjects<R> {
        JsonObjects { text, line: 1, array: None, count: 0, last_line: 0, has_array: false, begun: None }
    }

    /// The text of the next object; `None` at the end.
    pub(super) fn next(
        &mut self,
        remarks: &mut FileRemarks,
    ) -> Result<Option<(FilePlace, String)>, ImportError> {
        if let Some(begun) = self.begun.take() {
            return Ok(Some((begun.place, self.rest_of_object(begun)?)));
        }
        loop {
            let next = self.skip_separators()?;
            let entry = (self.line == self.last_line).then_some(self.count + 1);
            let place = FilePlace { line: self.line, entry };
            self.last_line = self.line;
            match (next, self.array) {
                (None, None) => return Ok(None),
                (None, Some((_, start))) => {
                    return Err(start.fatal("the array is never closed; is the file cut off?"));
                }
                (Some(b'['), None) => {
                    self.text.consume(1);
                    self.has_array = true;
                    self.array = Some((JsonArray::Outermost, place));
                }
                (Some(b']'), Some((kind, _))) => {
                    self.text.consume(1);
                    if kind == JsonArray::Kvs {
                        remarks.has_more |= compact(&self.object(place, 1)?).contains("\"more\":true");
                    }
                    self.array = None;
                }
                (Some(b'{'), _) => {
                    let object = self.object(place, 0)?;
                    if object.ends_with('}') {
                        self.count += 1;
                        return Ok(Some((place, object)));
                    }
                    self.array = Some((JsonArray::Kvs, place));
                }
                (Some(_), _) => {
                    let rest = String::from_utf8_lossy(self.text.fill_buf()?);
                    let found = quoted(rest.lines().next().unwrap_or_default());
                    let expected = r#"a JSON object such as {"key": "a", "value": 1}"#;
                    return Err(place.fatal(format!("expected {expected}, but found {found}")));
                }
            }
        }
    }

    /// Skips white space, commas, byte order marks and comments up to the end of their line. Returns the next byte.
    fn skip_separators(&mut self) -> Result<Option<u8>, ImportError> {
        let (start, mut in_comment, mut last) = (FilePlace::line(self.line), false, 0);
        for _ in 0..RECORD_BYTES_MAX {
            let Some(&byte) = self.text.fill_buf()?.first() else { return Ok(None) };
            match byte {
                b'\r' | b'\n' => {
                    self.line += usize::from(!(byte == b'\n' && last == b'\r'));
                    in_comment = false;
                }
                _ if in_comment => {}
                b'#' => in_comment = true,
                b'/' if !self.text.fill_buf()?.starts_with(b"/*") => in_comment = true,
                b' ' | b'\t' | b',' | 0x1A => {}
                0xEF if self.text.fill_buf()?.starts_with("\u{FEFF}".as_bytes()) => self.text.consume(2),
                _ => return Ok(Some(byte)),
            }
            self.text.consume(1);
            last = byte;
        }
        Err(start.too_long())
    }

    /// Reads to the end of an object, of which `depth` levels are open already. Stops early, after the bracket, if it
    /// is a dump of etcd.
    fn object(&mut self, place: FilePlace, depth: usize) -> Result<String, ImportError> {
        let nesting = JsonNesting { depth, ..JsonNesting::default() };
        self.rest_of_object(BegunObject { place, nesting, text: Vec::new() })
    }

    fn rest_of_object(&mut self, begun: BegunObject) -> Result<String, ImportError> {
        let BegunObject { place, mut nesting, text: mut object } = begun;
        let mut may_be_dump = self.array.is_none() && object.is_empty();
        loop {
            let part = self.text.fill_buf()?;
            if part.is_empty() {
                return Err(place.fatal("the JSON object that starts here is never closed"));
            }
            let (mut count, mut is_done) = (0, false);
            while count < part.len() && !is_done {
                let byte = part[count];
                count += 1;
                if matches!(byte, b'\r' | b'\n') {
                    if nesting.in_string {
                        return Err(
                            FilePlace::line(self.line).fatal("a JSON string is not closed in its line")
                        );
                    }
                    self.line += usize::from(!(byte == b'\n' && object.ends_with(b"\r")));
                }
                object.push(byte);
                nesting.take(byte);
                // The entries are the first array of a dump.
                let is_first_array = may_be_dump && byte == b'[' && !nesting.in_string;
                may_be_dump &= !is_first_array;
                is_done = nesting.depth == 0 || is_first_array && nesting.depth == 2 && starts_dump(&object);
            }
            self.text.consume(count);
            if object.len() > RECORD_BYTES_MAX && !is_done {
                let part = crate::api::cut_off_versions(&mut object).ok_or_else(|| place.too_long())?;
                self.begun = Some(BegunObject { place, nesting, text: object });
                return Ok(String::from_utf8(part).expect("the text is UTF-8, and is cut at a comma"));
            }
            if nesting.depth == 0 && object.ends_with(b"]") {
                return Err(place.fatal("the JSON object that starts here ends with `]`"));
            }
            if is_done {
                return Ok(String::from_utf8(object).expect("the text is UTF-8, and is cut at brackets"));
            }
        }
    }
}

fn starts_dump(start: &[u8]) -> bool {
    let start = compact(&String::from_utf8_lossy(start));
    start.ends_with("\"kvs\":[") && !start.contains("\"key\":")
}
