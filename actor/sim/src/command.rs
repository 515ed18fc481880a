//! The entry points: a test, a program, and a function that returns the report.

use std::io::Write;
use std::process::ExitCode;

use reknit_actor::parts::printable;

use crate::manual;
use crate::options::{Options, is_plain, quoted};
use crate::parts::words::words;
use crate::scenario::{NODES_MAX, Scenario};
use crate::sweep::{Report, Sweep};
use crate::system::System;
use crate::verb::Verb;

/// The environment variable that replaces the arguments of [`simulate`] and [`run`].
const VARIABLE: &str = "SIM";

/// Simulates a system inside a test. `arguments` are those of [`main`], such as `seeds=0..100` or `scenario=split.yaml`.
///
/// The environment variable `SIM` replaces them. So `SIM=seed=7 cargo test NAME` repeats one run.
///
/// # Panics
/// The simulation fails, or the arguments are invalid. The message is the report.
#[track_caller]
pub fn simulate<S: System>(arguments: &str) {
    match run::<S>(arguments) {
        Ok(report) if report.has_passed => println!("{}", report.text),
        Ok(Report { text, .. }) | Err(text) => panic!("\n{text}\n"),
    }
}

/// Like [`simulate`], but returns the report. Use it to prove that a check finds a known bug.
///
/// # Errors
/// The arguments, the scenario or the constants of the system are invalid, or a file cannot be written.
pub fn run<S: System>(arguments: &str) -> Result<Report, String> {
    let line = std::env::var(VARIABLE).unwrap_or_else(|_| arguments.to_owned());
    let words =
        words(&line).map_err(|error| printable(format!("invalid arguments '{line}': {}", error.message)))?;
    let test = std::thread::current()
        .name()
        .filter(|name| *name != "main")
        .map(|name| format!(" -- --exact {name} --nocapture"));
    let command = move |arguments: &[String]| {
        let line: Vec<String> = arguments.iter().map(|argument| quoted(argument)).collect();
        format!(
            "{VARIABLE}={} {}{}",
            for_shell(&line.join(" ")),
            cargo("test"),
            test.as_deref().unwrap_or_default()
        )
    };
    execute::<S>(&words.into_iter().map(|word| word.text).collect::<Vec<_>>(), &command, false)
}

/// Simulates a system as a program. The argument `help` lists the arguments and the verbs of scenarios.
///
/// The exit code is 0 if all runs pass, 1 if one fails, and 2 for invalid input.
pub fn main<S: System>() -> ExitCode {
    let arguments: Vec<String> =
        std::env::args_os().map(|argument| argument.to_string_lossy().into_owned()).collect();
    let program = program(arguments.first().map_or("", String::as_str));
    let command = |arguments: &[String]| {
        arguments.iter().fold(program.clone(), |line, next| line + " " + &for_shell(next))
    };
    // The reader may have closed the pipe, as in `sim help | head`.
    match execute::<S>(arguments.get(1..).unwrap_or_default(), &command, true) {
        Ok(report) => {
            let _ = writeln!(std::io::stdout(), "{}", report.text);
            ExitCode::from(u8::from(!report.has_passed))
        }
        Err(error) => {
            let _ = writeln!(std::io::stderr(), "error: {error}");
            ExitCode::from(2)
        }
    }
}

fn execute<S: System>(
    arguments: &[String],
    command: &(dyn Fn(&[String]) -> String + Sync),
    shows_progress: bool,
) -> Result<Report, String> {
    let report = check_constants::<S>().and_then(|()| Options::read(arguments)).and_then(|options| {
        let shows_progress = shows_progress && !options.is_quiet;
        let text = match options {
            Options { wants_help: true, .. } => manual::help::<S>(),
            Options { wants_schema: true, .. } => manual::schema::<S>(),
            _ => return Sweep::new::<S>(&Options { shows_progress, ..options }, command)?.run::<S>(),
        };
        Ok(Report { has_passed: true, failures: Vec::new(), text })
    });
    report.map_err(printable)
}

fn check_constants<S: System>() -> Result<(), String> {
    if S::NODES.is_empty() || *S::NODES.start() == 0 || S::NODES.end().saturating_add(S::LATER) > NODES_MAX {
        return Err(format!(
            "System::NODES is {:?}, but a cluster has 1 to {NODES_MAX} nodes, including LATER",
            S::NODES
        ));
    }
    Scenario::default()
        .add_nodes(S::NAMES.iter().copied())
        .map_err(|error| format!("System::NAMES: {error}"))?;
    let mut names: Vec<&str> = Vec::new();
    for name in S::VERBS.iter().map(Verb::name) {
        if names.contains(&name) {
            return Err(format!("System::VERBS cannot have '{name}': another verb has this name"));
        }
        names.push(name);
    }
    Ok(())
}

/// The command that starts this program. Under cargo, it also compiles the latest source.
fn program(path: &str) -> String {
    let path = std::path::Path::new(path);
    let Some(name) = path.file_stem().filter(|_| std::env::var_os("CARGO_PKG_NAME").is_some()) else {
        return for_shell(&path.to_string_lossy());
    };
    let kind =
        if path.parent().is_some_and(|folder| folder.ends_with("examples")) { "example" } else { "bin" };
    format!("{} --{kind} {} --", cargo("run"), name.display())
}

fn cargo(verb: &str) -> String {
    let package = std::env::var("CARGO_PKG_NAME").map_or(String::new(), |name| format!(" -p {name}"));
    format!("cargo {verb}{}{package}", if cfg!(debug_assertions) { "" } else { " --release" })
}

fn for_shell(text: &str) -> String {
    if is_plain(text) { text.to_owned() } else { format!("'{}'", text.replace('\'', "'\\''")) }
}
