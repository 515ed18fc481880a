//! The file with the cluster secrets: one per line, with comments on lines of their own.

use std::path::Path;

use super::values;
use crate::text;

/// Maximum size of the file, in bytes.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// Reads the secrets in their order. An error names the path and the line, but never a secret.
pub(super) fn read(path: &Path) -> Result<Vec<Vec<u8>>, String> {
    let text = text::read_file(path, FILE_BYTES_MAX).map_err(|error| error.to_string());
    text.and_then(|text| parse(&text)).map_err(|reason| format!("{}: {reason}", path.display()))
}

fn parse(text: &str) -> Result<Vec<Vec<u8>>, String> {
    let has_spaces = |line: &str| line.contains(char::is_whitespace);
    let has_generated = text::entries(text).any(|(_, line)| !has_spaces(line));
    let secret = |line: &str| {
        if line.split_whitespace().any(|word| word.starts_with('#')) {
            return Err("a comment must stand on a line of its own".to_owned());
        }
        // Whoever guesses a heading could join the cluster.
        if has_generated && has_spaces(line) {
            return Err(
                "this looks like a heading and not like a secret; start a comment with `#`".to_owned()
            );
        }
        values::secret(line).map(String::into_bytes)
    };
    let secrets = text::entries(text)
        .map(|(number, line)| secret(line).map_err(|reason| format!("line {number}: {reason}")))
        .collect::<Result<Vec<_>, _>>()?;
    if secrets.is_empty() {
        return Err("the file contains no secret; a line that starts with `#` is a comment".into());
    }
    Ok(secrets)
}

#[cfg(test)]
#[path = "secrets_tests.rs"]
mod tests;
