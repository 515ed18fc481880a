//! Types of options that several commands have.

use std::time::Duration;

use clap::{Args, ValueEnum};

/// How results are printed.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum OutputFormat {
    Table,
    Json,
    Raw,
}

/// Parses a duration such as `5s`.
pub fn duration(argument: &str) -> Result<Duration, String> {
    crate::model::duration::parse(argument)
        .filter(|duration| !duration.is_zero())
        .ok_or_else(|| "not a duration; use a number and a unit, such as 500ms, 5s or 1m".into())
}

/// The value that replaces concurrent values. Without an option, the command asks which value to keep.
#[derive(Args)]
pub struct Resolution {
    /// Keep the value with this number
    #[arg(long, value_name = "NUMBER")]
    pub keep: Option<usize>,
    /// Store this new value; `-` reads it from standard input, `@FILE` from a file
    #[arg(long, allow_hyphen_values = true, conflicts_with = "keep")]
    pub value: Option<String>,
}
