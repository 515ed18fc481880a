//! Versions and values as violations show them.

use std::fmt;

use reknit::internals::model::Version;

/// Displays a version as `"red" @1000.0 000000000000000a:1`, or as `tombstone @…`.
pub struct VersionText<'a>(pub &'a Version);

impl fmt::Display for VersionText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let VersionText(version) = self;
        match version.tombstone {
            true => f.write_str("tombstone")?,
            false => ValueText(&version.value).fmt(f)?,
        }
        write!(f, " @{} {}", version.stamp, version.dot)?;
        if let Some(note) = version.side_note() {
            write!(f, " takes the side of {}", note.had)?;
        }
        if version.votes > 0 {
            write!(f, " votes {}", version.votes)?;
        }
        Ok(())
    }
}

/// Displays the beginning of a value as quoted text.
pub struct ValueText<'a>(pub &'a [u8]);

impl fmt::Display for ValueText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const BYTES_SHOWN_MAX: usize = 32;
        let beginning = &self.0[..self.0.len().min(BYTES_SHOWN_MAX)];
        write!(f, "{:?}", String::from_utf8_lossy(beginning))?;
        if self.0.len() > BYTES_SHOWN_MAX {
            write!(f, "… ({} bytes)", self.0.len())?;
        }
        Ok(())
    }
}
