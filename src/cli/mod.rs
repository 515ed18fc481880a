//! The program `reknit`: `serve` runs a node, and most other commands send requests to running nodes.

mod arguments;
mod backup;
mod authority;
mod bench;
mod certificate_names;
mod certificates;
mod check;
mod conflicts;
mod elements;
mod explain;
mod failure;
#[doc(hidden)]
pub mod import;
mod input;
mod items;
mod json_text;
mod keys;
mod list;
mod many;
mod options;
mod output;
mod progress;
pub mod serve;
mod session;
mod shell;
mod shell_child;
mod shell_words;
mod show;
mod sizes;
mod status;
mod transfer;
mod unsent;
mod value;
mod watch;

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::parser::ValueSource;
use clap::{ArgMatches, CommandFactory, FromArgMatches};

use crate::api;
use crate::client::{ClientError, HttpClient};
pub use crate::model::release::name_commit;
use crate::text;
use arguments::{Arguments, CliCommand, TokenArguments};
use failure::CliFailure;
use options::OutputFormat;
use session::ClientSession;

/// Maximum size of a file with a token or a certificate, in bytes.
const SECRET_BYTES_MAX: u64 = 1 << 20;

/// Runs the program with the arguments of the process.
pub fn main() -> ExitCode {
    // `serve` parses its own arguments, because the options of a client do not apply to it.
    if std::env::args_os().nth(1).is_some_and(|command| command == "serve") {
        return serve::main(std::env::args_os().skip(1));
    }
    let matches = Arguments::command().get_matches();
    let arguments = Arguments::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let checked = check_options(&arguments, &matches);
    if let (Ok(()), CliCommand::Serve(arguments)) = (&checked, &arguments.command) {
        return arguments.run();
    }
    match checked.and_then(|()| run(&arguments)) {
        Ok(()) => ExitCode::SUCCESS,
        // This is no failure: the reader of the output has closed the pipe, as in `reknit ls | head`.
        Err(CliFailure::Io(name, error))
            if name == output::STANDARD_OUTPUT && error.kind() == io::ErrorKind::BrokenPipe =>
        {
            ExitCode::SUCCESS
        }
        Err(failure) => {
            eprintln!("reknit: {}", text::printable(failure.to_string()));
            ExitCode::from(failure.exit_code())
        }
    }
}

/// Refuses the common options where their user would expect an effect that they do not have.
fn check_options(arguments: &Arguments, matches: &ArgMatches) -> Result<(), CliFailure> {
    let is_given = |id: &clap::Id| matches.value_source(id.as_str()) == Some(ValueSource::CommandLine);
    let reason = match arguments.command {
        CliCommand::Serve(_) if matches.ids().any(is_given) => {
            "the options before `serve` are those of a client; `reknit serve --help` lists the settings of a node"
        }
        CliCommand::Token(_) | CliCommand::Check(_) | CliCommand::Secret
            if arguments.output == OutputFormat::Json =>
        {
            "this command prints no JSON; leave out --output"
        }
        _ => return Ok(()),
    };
    Err(CliFailure::Argument(reason.into()))
}

fn run(arguments: &Arguments) -> Result<(), CliFailure> {
    match &arguments.command {
        CliCommand::Token(token) => make_token(token),
        CliCommand::Check(check) => check::run(check),
        CliCommand::Secret => {
            println!("{}", api::random_text(crate::server::rng()));
            Ok(())
        }
        CliCommand::Cert { command } => certificates::run(command),
        CliCommand::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(*shell, &mut Arguments::command(), "reknit", &mut script);
            show::print(&script)
        }
        CliCommand::Man { directory } => {
            let io = |error| CliFailure::Io(directory.display().to_string(), error);
            std::fs::create_dir_all(directory).map_err(io)?;
            clap_mangen::generate_to(Arguments::command(), directory).map_err(io)
        }
        CliCommand::Serve(_) => unreachable!("`main` runs it"),
        CliCommand::Shell => shell::run(&session(arguments)?, arguments.ca.as_deref()),
        CliCommand::Client(command) => session(arguments)?.run(command),
    }
}

fn make_token(arguments: &TokenArguments) -> Result<(), CliFailure> {
    let TokenArguments { name, scopes, prefix } = arguments;
    let (token, line) = api::new_token(name, scopes, prefix, crate::server::rng())
        .map_err(|why| CliFailure::Argument(why.to_string()))?;
    eprintln!("{token}");
    show::print(format!("{line}\n").as_bytes())
}

fn session(arguments: &Arguments) -> Result<ClientSession, CliFailure> {
    Ok(ClientSession { client: client(arguments)?, output: arguments.output, timeout: arguments.timeout })
}

fn client(arguments: &Arguments) -> Result<HttpClient, CliFailure> {
    // Arguments have precedence over variables.
    let (path, token) = match (arguments.token_file.clone(), arguments.token.clone()) {
        (None, None) => match variable("REKNIT_TOKEN") {
            None => (variable("REKNIT_TOKEN_FILE").map(PathBuf::from), None),
            token => (None, token),
        },
        given => given,
    };
    let token = match path {
        Some(path) => Some(token_in(&path)?),
        None => token,
    };
    let ca = arguments.ca.as_ref().map(|path| secret(path)).transpose()?;
    let token = token.map(|token| token.trim().to_owned());
    match (HttpClient::with(&arguments.nodes, arguments.timeout, token, ca.as_deref()), &arguments.ca) {
        (Err(ClientError::Authority(reason)), Some(path)) => {
            Err(CliFailure::Argument(format!("{}: {reason}", path.display())))
        }
        (client, _) if arguments.insecure_tokens => Ok(client?.with_insecure_tokens()),
        (client, _) => Ok(client?),
    }
}

/// The text of a file with a token or a certificate.
fn secret(path: &Path) -> Result<String, CliFailure> {
    text::read_file(path, SECRET_BYTES_MAX).map_err(|error| CliFailure::Io(path.display().to_string(), error))
}

/// The token in a file, which may have comments.
fn token_in(path: &Path) -> Result<String, CliFailure> {
    let text = secret(path)?;
    let mut lines = text::entries(&text);
    let reason = match (lines.next(), lines.next()) {
        (Some((number, line)), _) if line.split_whitespace().nth(2).is_some_and(|hash| hash.len() == 64) => {
            format!("line {number} is for the node's tokens_file; a client needs the token itself")
        }
        (Some(_), Some((number, _))) => format!("line {number}: the file must contain one token only"),
        // An empty file works with a node without tokens.
        (line, _) => return Ok(line.map_or("", |(_, token)| token).to_owned()),
    };
    Err(CliFailure::Argument(format!("{}: {reason}", path.display())))
}

/// An environment variable; an empty one counts as absent.
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|text| !text.is_empty())
}
