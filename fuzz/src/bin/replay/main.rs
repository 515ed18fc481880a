//! Replays the committed fuzz inputs and random variations of them, with stable Rust.
//!
//! `replay [TARGET…] [runs=N] [seconds=N] [seed=N] [sample=N]` replays the corpus, or a sample of it. It then tries
//! variations until it has reached both the number and the time. `replay TARGET FILE` replays a single input. A failure
//! saves its input, and prints the command that repeats it.

mod guard;
mod mutate;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use guard::Guard;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use reknit_fuzz::{TARGETS, Target};

/// The length of the names that libFuzzer gives to inputs.
const HASH_DIGITS: usize = 40;

/// The inputs to try for each target.
struct Effort {
    /// Maximum number of committed inputs.
    sample: usize,
    runs: u64,
    time: Duration,
    seed: u64,
}

fn main() -> Result<()> {
    let (mut wanted, mut file) = (Vec::new(), None);
    let mut effort = Effort { sample: usize::MAX, runs: 0, time: Duration::ZERO, seed: 1 };
    for argument in std::env::args().skip(1) {
        let number = |text: &str| text.parse().with_context(|| format!("{argument} needs a whole number"));
        match (argument.split_once('='), TARGETS.iter().find(|(name, _)| *name == argument)) {
            (Some(("runs", text)), _) => effort.runs = number(text)?,
            (Some(("seconds", text)), _) => effort.time = Duration::from_secs(number(text)?),
            (Some(("seed", text)), _) => effort.seed = number(text)?,
            (Some(("sample", text)), _) => effort.sample = usize::try_from(number(text)?)?.max(1),
            (_, Some(target)) => wanted.push(*target),
            _ if Path::new(&argument).is_file() => file = Some(PathBuf::from(argument)),
            _ => {
                bail!("{argument} is no target, no file, and none of runs=N, seconds=N, seed=N and sample=N")
            }
        }
    }
    for target in if wanted.is_empty() { TARGETS } else { &wanted } {
        let guard = Guard::new(*target)?;
        match &file {
            Some(file) => {
                guard.run(&read(file)?, &file.display())?;
                println!("{:<10} {}: nothing found", target.0, file.display());
            }
            None => all(target, &guard, &effort)?,
        }
    }
    Ok(())
}

fn all((name, _): &Target, guard: &Guard, effort: &Effort) -> Result<()> {
    let mut corpus = Vec::new();
    for path in corpus_files(name)?.into_iter().take(effort.sample) {
        let input = read(&path)?;
        guard.run(&input, &format_args!("the committed input {}", path.display()))?;
        corpus.push(input);
    }
    let (began, mut rng, mut runs) = (Instant::now(), ChaCha8Rng::seed_from_u64(effort.seed), 0);
    while runs < effort.runs || began.elapsed() < effort.time {
        runs += 1;
        let input = mutate::variation(&corpus, &mut rng);
        guard.run(&input, &format_args!("new input {runs} of seed {}", effort.seed))?;
    }
    let seconds = began.elapsed().as_secs_f64();
    println!(
        "{name:<10} {:>4} committed inputs, {runs:>8} new ones in {seconds:.0} s: nothing found",
        corpus.len()
    );
    Ok(())
}

fn corpus_files(name: &str) -> Result<Vec<PathBuf>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(name);
    let entries = std::fs::read_dir(&folder).with_context(|| format!("cannot list {}", folder.display()))?;
    let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<PathBuf>>>()?;
    ensure!(!paths.is_empty(), "{} contains no input", folder.display());
    // Inputs with a name of their own have shown a fault, so a sample begins with them. The others are named by a hash.
    paths.sort_by_key(|path| (path.file_name().is_some_and(|name| name.len() == HASH_DIGITS), path.clone()));
    Ok(paths)
}

fn read(path: &Path) -> Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))
}
