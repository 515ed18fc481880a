//! `reknit watch`: prints changes as they happen, by polling `/changes`.
//!
//! A cursor is valid at every node. If a node fails, the watch continues at the next endpoint without a gap.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::failure::{CliFailure, not_understood};
use super::items::Item;
use super::keys::api_to_text;
use super::options::OutputFormat;
use super::show::{print, time_text, warn};
use crate::client::{ClientError, HttpClient};

/// Maximum waiting time of one poll.
const WAIT_MAX: Duration = Duration::from_secs(30);
/// Maximum number of changes per poll.
const CHANGES_MAX: usize = 500;
/// Pause between two attempts while no node answers.
const PAUSE: Duration = Duration::from_secs(1);

#[derive(Deserialize)]
struct ChangesAnswer {
    changes: Vec<Item>,
    next: String,
    reset: bool,
}

/// Options of `reknit watch`.
pub struct ChangeFilter<'a> {
    /// Only keys that start with these bytes.
    pub prefix: &'a [u8],
    /// The position to start from: a cursor, `now` or `start`.
    pub since: &'a str,
    /// Maximum number of changes to print.
    pub limit: usize,
    /// Whether collections are followed, too.
    pub collections: bool,
    /// Whether the watch starts over after a reset. It then misses the deletes in between.
    pub may_be_partial: bool,
}

/// Prints changes until the limit is reached.
pub fn watch(
    client: &HttpClient,
    output: OutputFormat,
    filter: &ChangeFilter<'_>,
    timeout: Duration,
) -> Result<(), CliFailure> {
    let ChangeFilter { prefix, since, limit, collections, may_be_partial } = *filter;
    let wait = WAIT_MAX.min(timeout / 2).max(Duration::from_millis(1));
    let mut cursor = (since != "start").then(|| since.to_owned());
    let (mut left, mut has_answered) = (limit, false);
    while left > 0 {
        let mut parameters =
            vec![("prefix", prefix.to_vec()), ("wait", format!("{}ms", wait.as_millis()).into_bytes())];
        // Requests only as many changes as are printed. The next cursor would skip changes that were requested but
        // not printed.
        parameters.push(("limit", left.min(CHANGES_MAX).to_string().into_bytes()));
        parameters.extend(cursor.iter().map(|cursor| ("since", cursor.clone().into_bytes())));
        parameters.extend(collections.then(|| ("collections", Vec::new())));
        let polled: ChangesAnswer = match client.read("/changes", &parameters) {
            Ok(answer) => serde_json::from_slice(&answer).map_err(not_understood)?,
            Err(error) if has_answered && is_retryable(&error) => {
                warn(&format!("reknit: {error}; retrying in 1 s"));
                pause();
                continue;
            }
            Err(error) => return Err(error.into()),
        };
        has_answered = true;
        if polled.reset && !may_be_partial {
            let text = "the node cannot continue from this cursor, so deletes may be missing; begin anew with --since \
                        start, or pass --partial to start over by itself";
            return Err(CliFailure::Incomplete(text.into()));
        }
        if polled.reset {
            eprintln!("reknit: the node cannot continue from this cursor; starting over with all keys");
        }
        cursor = Some(polled.next.clone());
        left -= polled.changes.len().min(left);
        let count = polled.changes.len();
        for (change, number) in polled.changes.into_iter().zip(1..) {
            let next = (number == count).then_some(polled.next.as_str());
            print(line(output, change, next).as_bytes())?;
        }
    }
    Ok(())
}

/// Whether a retry may succeed.
fn is_retryable(error: &ClientError) -> bool {
    match error {
        ClientError::Unreachable(_) => true,
        ClientError::Refused(problem) => problem.retryable,
        ClientError::Endpoint(_)
        | ClientError::Authority(_)
        | ClientError::Answer(_)
        | ClientError::Siblings { .. } => false,
    }
}

#[allow(clippy::disallowed_methods, reason = "there is nothing else to do until a node is back")]
fn pause() {
    std::thread::sleep(PAUSE);
}

/// A change with `-o json`. The last change of a response includes the cursor.
#[derive(Serialize)]
struct ChangeLine<'a> {
    change: Item,
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<&'a str>,
}

/// One change as a line.
fn line(output: OutputFormat, change: Item, next: Option<&str>) -> String {
    let json = match output {
        OutputFormat::Table => {
            let (kind, key) =
                (change.kind.as_deref().unwrap_or_default(), change.key.as_deref().unwrap_or_default());
            let last = change.short();
            let line = format!("{:<24} {kind:<8} {} {last}", time_text(change.timestamp), api_to_text(key));
            return line.trim_end().to_owned() + "\n";
        }
        OutputFormat::Raw => serde_json::to_string(&change.readable()),
        OutputFormat::Json => serde_json::to_string(&ChangeLine { change: change.readable(), next }),
    };
    json.expect("our structs serialize") + "\n"
}
