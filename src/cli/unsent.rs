//! `reknit unsent`: the writes that no other member is known to have.

use serde::{Deserialize, Serialize};

use super::failure::{CliFailure, not_understood};
use super::keys::api_to_text;
use super::options::OutputFormat;
use super::show::{PagedArray, PagedTable, time_text};
use crate::client::HttpClient;

/// The number of writes that one request asks for.
const PAGE_WRITES: &[u8] = b"1000";

#[derive(Deserialize)]
struct UnsentAnswer {
    items: Vec<UnsentRow>,
    next: Option<String>,
}

#[derive(Deserialize, Serialize)]
struct UnsentRow {
    key: String,
    timestamp: u64,
    deleted: bool,
}

/// Prints all unsent writes, page by page.
pub fn unsent(client: &HttpClient, output: OutputFormat) -> Result<(), CliFailure> {
    let mut table = PagedTable::new(&["KEY", "WRITTEN", "CHANGE"]);
    let mut list = (output != OutputFormat::Table).then(PagedArray::default);
    let mut start: Option<String> = None;
    loop {
        let mut parameters = vec![("limit", PAGE_WRITES.to_vec())];
        parameters.extend(start.map(|start| ("start", start.into_bytes())));
        let UnsentAnswer { items, next } =
            serde_json::from_slice(&client.read("/unsent", &parameters)?).map_err(not_understood)?;
        match &mut list {
            Some(list) => list.print(&items)?,
            None => table.print(items.iter().map(UnsentRow::cells))?,
        }
        start = next;
        if start.is_none() {
            return list.map_or(Ok(()), PagedArray::finish);
        }
    }
}

impl UnsentRow {
    fn cells(&self) -> Vec<String> {
        let change = if self.deleted { "delete" } else { "write" };
        vec![api_to_text(&self.key), time_text(Some(self.timestamp)), change.to_owned()]
    }
}
