//! The programs `kv` and `node`.
//!
//! `cargo build` builds both. The packages and the image have `kv` and `reknit-node` as links to `reknit`.
//! `node token` and `node cert dev` stand for the same commands of `reknit`, `export --aside` for `export
//! --orphaned`, and `just bench lives` for `just bench simulator`.

use std::env::args_os;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Command};

use crate::cli::serve::ServeArguments;
use crate::cli::{self, serve};

/// Runs the old program whose name this process has, if there is one. Packages install these names as links.
pub fn by_own_name() -> Option<ExitCode> {
    match PathBuf::from(args_os().next()?).file_name()?.to_str()? {
        "kv" => Some(kv()),
        "node" | "reknit-node" => Some(node()),
        _ => None,
    }
}

/// Runs `kv`, the client.
pub fn kv() -> ExitCode {
    super::kv::start();
    cli::main()
}

/// Runs `node`: `reknit serve`, with the commands `token`, `cert` and `help`.
pub fn node() -> ExitCode {
    let Some(word) = args_os().nth(1).filter(|word| word == "token" || word == "cert" || word == "help")
    else {
        return serve::main(args_os());
    };
    // A configuration file may have the name of a command. That it exists is not enough: `node token app 2>token`.
    let serves =
        || ServeArguments::augment_args(Command::new("node")).try_get_matches_from(args_os()).is_ok();
    if Path::new(&word).is_file() && serves() {
        serve::main(args_os())
    } else if word == "help" && args_os().len() == 2 {
        serve::main(args_os().take(1).chain(["--help".into()]))
    } else {
        cli::main()
    }
}
