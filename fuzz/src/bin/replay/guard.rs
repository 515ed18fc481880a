//! Runs one input, and keeps it if it fails: by a panic, by not ending, or by ending the process.

use std::fmt::Display;
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use reknit_fuzz::Target;

/// An input that runs for this time counts as endless.
const INPUT_TIME_MAX: Duration = Duration::from_secs(60);

/// Runs the inputs of one target.
pub struct Guard {
    target: Target,
    /// Holds the current input. It is written first, because a stack overflow or a failed allocation ends the process at once.
    file: File,
    path: PathBuf,
    /// Number of inputs that have begun.
    begun: Arc<AtomicU64>,
}

impl Guard {
    /// Creates the file for the current input, and starts a thread that watches for endless inputs.
    pub fn new(target: Target) -> Result<Guard> {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("artifacts").join(target.0);
        let path = folder.join(format!("running-{}", std::process::id()));
        let file = std::fs::create_dir_all(&folder).and_then(|()| File::create(&path));
        let file = file.with_context(|| format!("cannot create {}", path.display()))?;
        let begun = Arc::new(AtomicU64::new(0));
        let (watched, current) = (Arc::downgrade(&begun), path.clone());
        std::thread::spawn(move || {
            let mut before = None;
            while let Some(now) = watched.upgrade().map(|begun| begun.load(Ordering::Relaxed)) {
                if before.replace(now) == Some(now) {
                    let what = format!("an input that did not end within {INPUT_TIME_MAX:?}");
                    eprintln!("Error: {:#}", keep(target.0, &current, &what));
                    std::process::exit(1);
                }
                std::thread::sleep(INPUT_TIME_MAX);
            }
        });
        Ok(Guard { target, file, path, begun })
    }

    /// Runs an input. The error says `what` it was, and how to repeat it.
    pub fn run(&self, input: &[u8], what: &dyn Display) -> Result<()> {
        self.file.write_all_at(input, 0)?;
        self.file.set_len(input.len() as u64)?;
        self.begun.fetch_add(1, Ordering::Relaxed);
        catch_unwind(AssertUnwindSafe(|| (self.target.1)(input)))
            .map_err(|_| keep(self.target.0, &self.path, what))
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        // After a failure, the file has another name already.
        let _ = std::fs::remove_file(&self.path);
    }
}

/// Names the file of a failed input after its content. Returns the report.
fn keep(target: &str, current: &Path, what: &dyn Display) -> anyhow::Error {
    let rename = || {
        let hash = xxhash_rust::xxh3::xxh3_64(&std::fs::read(current)?);
        let kept = current.with_file_name(format!("crash-{hash:016x}"));
        std::fs::rename(current, &kept).map(|()| kept)
    };
    match rename() {
        Ok(kept) => {
            anyhow!("target {target} fails on {what}\nagain: .ci/fuzz.py {target} --input {}", kept.display())
        }
        Err(error) => anyhow!("target {target} fails on {what}, which cannot be saved: {error}"),
    }
}
