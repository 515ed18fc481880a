//! The bytes of an import or a backup, which are read twice: once to check them, and once to store them.

use std::cell::{Cell, RefCell};
use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::path::Path;

use tempfile::SpooledTempFile;

use crate::storage::backup::Rewind;
use crate::storage::file_steps;

/// The copy of a pipe moves from memory to a temporary file at this size, in bytes.
const MEMORY_BYTES_MAX: usize = 16 << 20;
/// Maximum size of that copy, in bytes. A regular file has no limit.
const COPY_BYTES_MAX: u64 = 64 << 30;

/// A file or a pipe. `&InputFile` reads it.
pub(super) struct InputFile {
    from: File,
    /// The copy of a pipe, as long as it may be needed.
    copy: RefCell<Option<SpooledTempFile>>,
    copied: Cell<u64>,
    is_rewound: Cell<bool>,
}

impl InputFile {
    /// Opens a file, or standard input for `-`.
    pub(super) fn open(path: &Path) -> io::Result<InputFile> {
        let from = crate::text::open(path)?;
        let can_rewind = from.metadata()?.is_file() && (&from).stream_position()? == 0;
        let copy = RefCell::new((!can_rewind).then(|| SpooledTempFile::new(MEMORY_BYTES_MAX)));
        Ok(InputFile { from, copy, copied: Cell::new(0), is_rewound: Cell::new(false) })
    }

    /// Gives up the copy of a pipe, which then can be read only once. Returns whether this is a pipe.
    pub(super) fn drop_copy(&self) -> bool {
        self.copy.take().is_some()
    }

    /// Reads a pipe to its end, so that its copy is complete.
    pub(super) fn read_rest(&self) -> io::Result<()> {
        let is_pipe = self.copy.borrow().is_some();
        if is_pipe { io::copy(&mut &*self, &mut io::sink()).map(drop) } else { Ok(()) }
    }

    /// Starts again at the first byte.
    pub(super) fn rewind(&self) -> io::Result<()> {
        self.is_rewound.set(true);
        self.copy.borrow_mut().as_mut().map_or_else(|| (&self.from).rewind(), Seek::rewind)
    }
}

impl Rewind for &InputFile {
    fn start_again(&mut self) -> io::Result<()> {
        self.rewind()
    }
}

impl Read for &InputFile {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        file_steps::count();
        let mut copy = self.copy.borrow_mut();
        let Some(copy) = copy.as_mut() else { return (&self.from).read(buffer) };
        if self.is_rewound.get() {
            return copy.read(buffer);
        }
        let count = (&self.from).read(buffer)?;
        self.copied.set(self.copied.get() + count as u64);
        if self.copied.get() > COPY_BYTES_MAX {
            return Err(io::Error::other(format!(
                "a pipe may have up to {} GiB; use a file",
                COPY_BYTES_MAX >> 30
            )));
        }
        copy.write_all(&buffer[..count]).map_err(|error| {
            let folder = std::env::temp_dir();
            io::Error::other(format!(
                "cannot keep a copy in {} ({error}); set TMPDIR, or use a file",
                folder.display()
            ))
        })?;
        Ok(count)
    }
}
