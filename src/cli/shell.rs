//! `reknit shell`: runs one command per line, with history and completion.

use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};

use clap::{CommandFactory, Parser};
use rustyline::completion::{Completer, Pair};
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::history::FileHistory;
use rustyline::validate::Validator;
use rustyline::{Config, Context, Editor, Helper};

use super::arguments::ClientCommand;
use super::failure::CliFailure;
use super::keys::api_to_text;
use super::list::{self, KeyListing};
use super::session::ClientSession;
use super::shell_child::{LINE_BYTES_MAX, LINE_VARIABLE, ShellChild};
use super::shell_words;
use super::show::warn;

/// Maximum number of keys that a completion offers.
const COMPLETIONS_MAX: usize = 50;

/// One line of the shell.
#[derive(Parser)]
#[command(name = "", no_binary_name = true, disable_version_flag = true, disable_help_flag = true)]
struct ShellLine {
    #[command(subcommand)]
    command: ShellCommand,
}

#[derive(clap::Subcommand)]
enum ShellCommand {
    #[command(flatten)]
    Client(Box<ClientCommand>),
    /// Leave the shell
    #[command(alias = "quit")]
    Exit,
}

/// Reads and runs commands until the input ends. `authority` is the file of `--ca`. A script then fails if one of its lines has.
pub fn run(session: &ClientSession, authority: Option<&Path>) -> Result<(), CliFailure> {
    if let Ok(line) = std::env::var(LINE_VARIABLE) {
        if let Ok(Some(ShellCommand::Client(command))) = parse(&line)
            && let Err(failure) = session.run(&command)
        {
            warn(&failure.to_string());
        }
        return Ok(());
    }
    let failed = |error: ReadlineError| CliFailure::Io("the terminal".to_owned(), io::Error::other(error));
    // A script ends at Ctrl-C, like any other.
    // A child could not read the authority from a pipe again.
    let has_children = io::stdin().is_terminal() && authority.is_none_or(Path::is_file);
    let mut child = has_children.then(|| ShellChild::new(session, authority).ok()).flatten();
    let config = Config::builder().auto_add_history(true).build();
    let mut editor: Editor<Completions<'_>, FileHistory> = Editor::with_config(config).map_err(failed)?;
    editor.set_helper(Some(Completions { session }));
    let history = history_file();
    // Ignores an error, because the file does not exist at the first start.
    let _ = history.as_ref().map(|path| editor.load_history(path));
    eprintln!(
        "connected to {}; `help` lists the commands, Ctrl-D ends",
        session.client.endpoints().join(", ")
    );
    let mut first_failure = None;
    loop {
        let line = match editor.readline("reknit> ") {
            Ok(line) => line,
            Err(ReadlineError::Interrupted) => continue,
            Err(ReadlineError::Eof) => break,
            Err(error) => return Err(failed(error)),
        };
        let result = match (parse(&line), child.as_mut().filter(|_| line.len() <= LINE_BYTES_MAX)) {
            (Ok(None), _) => continue,
            (Ok(Some(ShellCommand::Exit)), _) => break,
            (Ok(Some(ShellCommand::Client(command))), None) => session.run(&command),
            (Ok(Some(ShellCommand::Client(_))), Some(child)) => child.run(&line).map_err(|error| {
                CliFailure::Argument(format!("cannot run the command: {error}; start the shell again"))
            }),
            (Err(failure), _) => Err(failure),
        };
        if let Err(failure) = result {
            warn(&failure.to_string());
            first_failure.get_or_insert(failure);
        }
    }
    if let Some(path) = history {
        let saved = std::fs::create_dir_all(path.parent().expect("it is a file in a directory"));
        if let Err(error) = saved.map_err(ReadlineError::from).and_then(|()| editor.save_history(&path)) {
            eprintln!("cannot save the history to {}: {error}", path.display());
        }
    }
    match first_failure.filter(|_| !io::stdin().is_terminal()) {
        Some(failure) => {
            Err(CliFailure::Stopped(Box::new(failure), "this was the first failure of the script".into()))
        }
        None => Ok(()),
    }
}

/// The command in a line. `None` if the line is empty, or asks for the help text, which is then printed.
fn parse(line: &str) -> Result<Option<ShellCommand>, CliFailure> {
    let words =
        shell_words::split(line).ok_or_else(|| CliFailure::Argument("a quotation mark is missing".into()))?;
    if words.is_empty() {
        return Ok(None);
    }
    match ShellLine::try_parse_from(words) {
        Ok(line) => Ok(Some(line.command)),
        Err(error) if error.use_stderr() => {
            Err(CliFailure::Argument(error.to_string().trim_end().to_owned()))
        }
        // clap also returns the help text as an error.
        Err(help) => {
            drop(help.print());
            Ok(None)
        }
    }
}

/// `$XDG_STATE_HOME/reknit/history`, or `~/.local/state/reknit/history` if the variable is not set.
fn history_file() -> Option<PathBuf> {
    let state = std::env::var_os("XDG_STATE_HOME").filter(|path| !path.is_empty()).map(PathBuf::from);
    let state = state.or_else(|| Some(std::env::home_dir()?.join(".local/state")));
    state.map(|state| state.join("reknit/history"))
}

/// Completes the names of commands and keys.
struct Completions<'a> {
    session: &'a ClientSession,
}

impl Completer for Completions<'_> {
    type Candidate = Pair;

    fn complete(&self, line: &str, at: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<Pair>)> {
        let typed = &line[..at];
        let start = typed.rfind(' ').map_or(0, |space| space + 1);
        let word = &typed[start..];
        let found = if start == 0 { commands(word) } else { self.keys(word) };
        Ok((start, found.into_iter().map(|text| Pair { display: text.clone(), replacement: text }).collect()))
    }
}

fn commands(word: &str) -> Vec<String> {
    let command = ShellLine::command();
    let names = command.get_subcommands().map(|command| command.get_name().to_owned());
    names.filter(|name| name.starts_with(word)).collect()
}

impl Completions<'_> {
    /// Keys that start with `word`, up to the next `/`. Returns an empty list if the node does not answer.
    fn keys(&self, word: &str) -> Vec<String> {
        let listing = KeyListing { prefix: word.as_bytes(), delimiter: Some("/"), ..KeyListing::default() };
        let mut found = Vec::new();
        let listed = listing.each_page(&self.session.client, COMPLETIONS_MAX, |page| {
            found.extend(page.iter().map(|entry| crate::text::printable(api_to_text(&list::name(entry)))));
            Ok(())
        });
        if listed.is_ok() { found } else { Vec::new() }
    }
}

impl Helper for Completions<'_> {}
impl Hinter for Completions<'_> {
    type Hint = String;
}
impl Highlighter for Completions<'_> {}
impl Validator for Completions<'_> {}
