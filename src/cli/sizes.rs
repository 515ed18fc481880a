//! `reknit du`: keys and bytes by prefix, and the largest keys.

use std::io::{self, IsTerminal};

use clap::Args;
use serde::Serialize;

use super::failure::{CliFailure, not_understood};
use super::keys::{self, KeyPrefix, api_to_text};
use super::options::OutputFormat;
use super::show::{print, print_json, print_rows, size_text};
use crate::api::{KeysSize, LARGEST_MAX, NamedSize, SizesPage};
use crate::client::HttpClient;

/// The arguments of `reknit du`.
#[derive(Args)]
pub struct SizesArguments {
    /// Only keys that start with this prefix, such as users/
    #[arg(default_value = "", value_parser = keys::parse_prefix())]
    prefix: KeyPrefix,
    /// Group keys by their beginning up to this delimiter
    #[arg(short, long, default_value = "/", value_name = "TEXT")]
    delimiter: String,
    /// Maximum number of prefixes; the smaller ones count among the other keys
    #[arg(short = 'n', long, default_value = "50", value_name = "COUNT")]
    limit: usize,
}

#[derive(Default, Serialize)]
struct SizesReport {
    prefixes: Vec<NamedSize>,
    others: KeysSize,
    total: KeysSize,
    largest: Vec<NamedSize>,
}

impl SizesArguments {
    /// Reads the sizes page by page, and prints them.
    pub(super) fn run(&self, client: &HttpClient, output: OutputFormat) -> Result<(), CliFailure> {
        let (mut report, mut start) = (SizesReport::default(), Vec::new());
        let mut shows_progress = false;
        loop {
            let parameters = [
                ("prefix", self.prefix.0.clone()),
                ("delimiter", self.delimiter.clone().into()),
                ("start", start),
            ];
            let page: SizesPage =
                serde_json::from_slice(&client.read("/sizes", &parameters)?).map_err(not_understood)?;
            let next = page.next.as_deref().map(|next| crate::model::key::decode(next).unwrap_or_default());
            report.add(page, self.limit);
            let Some(next) = next else { break };
            start = next;
            shows_progress = io::stderr().is_terminal();
            if shows_progress {
                eprint!("\r{} keys", report.total.keys);
            }
        }
        if shows_progress {
            eprintln!("\r{} keys", report.total.keys);
        }
        report.prefixes.iter_mut().chain(&mut report.largest).for_each(|it| it.name = api_to_text(&it.name));
        if output == OutputFormat::Table { report.print_tables() } else { print_json(&report) }
    }
}

impl SizesReport {
    fn add(&mut self, page: SizesPage, limit: usize) {
        self.others += page.others;
        self.total += page.others;
        for prefix in page.prefixes {
            self.total += prefix.size;
            prefix.add_to(&mut self.prefixes);
        }
        // The last prefix may continue on the next page.
        let open = page.next.and_then(|_| self.prefixes.pop());
        NamedSize::keep_largest(&mut self.prefixes, limit)
            .into_iter()
            .for_each(|small| self.others += small.size);
        self.prefixes.extend(open);
        self.largest.extend(page.largest);
        NamedSize::keep_largest(&mut self.largest, LARGEST_MAX);
    }

    fn print_tables(self) -> Result<(), CliFailure> {
        let row =
            |name: &str, size: KeysSize| vec![name.to_owned(), size.keys.to_string(), size_text(size.bytes)];
        let mut rows: Vec<_> = self.prefixes.iter().map(|prefix| row(&prefix.name, prefix.size)).collect();
        rows.extend((self.others.keys > 0 && !rows.is_empty()).then(|| row("(other keys)", self.others)));
        rows.push(row("(total)", self.total));
        print_rows(&["PREFIX", "KEYS", "SIZE"], rows.into_iter())?;
        if self.largest.is_empty() {
            return Ok(());
        }
        print(b"\n")?;
        let largest = self.largest.into_iter().map(|key| vec![key.name, size_text(key.size.bytes)]);
        print_rows(&["LARGEST KEYS", "SIZE"], largest)
    }
}

#[cfg(test)]
#[path = "sizes_tests.rs"]
mod tests;
