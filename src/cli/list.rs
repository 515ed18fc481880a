//! `reknit ls`: lists keys in order.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::failure::{CliFailure, not_understood};
use super::items::Item;
use super::keys::api_to_text;
use super::options::OutputFormat;
use super::show::{PagedArray, PagedTable, print, time_text, warn};
use crate::client::HttpClient;
use crate::model::key;

/// Maximum number of keys per request.
const PAGE_KEYS: usize = 1000;

/// Options of `reknit ls`.
#[derive(Default)]
pub struct KeyListing<'a> {
    /// Only keys that start with these bytes.
    pub prefix: &'a [u8],
    /// Groups keys that are equal up to the first delimiter after the prefix.
    pub delimiter: Option<&'a str>,
    /// Lists in descending order.
    pub reverse: bool,
    /// Lists the values, too.
    pub with_values: bool,
    /// Leaves out keys that no reachable node holds.
    pub is_partial: bool,
}

/// A key, or a group of keys.
#[derive(Serialize)]
#[serde(untagged)]
pub enum KeyOrPrefix {
    /// A key, with its value if it was requested.
    Key(Box<Item>),
    /// All keys with this prefix.
    Group {
        /// The prefix. It is percent-encoded until `readable` converts it.
        prefix: String,
    },
}

/// The percent-encoded name of an entry.
pub fn name(entry: &KeyOrPrefix) -> String {
    match entry {
        KeyOrPrefix::Key(item) => item.key.clone().unwrap_or_default(),
        KeyOrPrefix::Group { prefix } => prefix.clone(),
    }
}

impl KeyListing<'_> {
    /// Prints up to `limit` rows, page by page.
    pub fn print(&self, client: &HttpClient, output: OutputFormat, limit: usize) -> Result<(), CliFailure> {
        let head: &[&str] =
            if self.with_values { &["KEY", "VALUE", "WRITTEN"] } else { &["KEY", "WRITTEN", "TYPE"] };
        let (mut table, mut array) = (PagedTable::new(head), PagedArray::default());
        self.each_page(client, limit, |page| match output {
            OutputFormat::Raw => {
                print(page.into_iter().map(|entry| self.line(entry)).collect::<String>().as_bytes())
            }
            OutputFormat::Json => array.print(&page.into_iter().map(readable).collect::<Vec<_>>()),
            OutputFormat::Table => table.print(page.iter().map(|entry| self.row(entry))),
        })?;
        match output {
            OutputFormat::Raw => Ok(()),
            OutputFormat::Json => array.finish(),
            OutputFormat::Table => table.print(std::iter::empty()),
        }
    }

    /// One line of raw output: the key, or with values a line of JSON that `reknit import` reads.
    fn line(&self, entry: KeyOrPrefix) -> String {
        match entry {
            KeyOrPrefix::Key(item) if self.with_values => {
                serde_json::to_string(&item.readable()).expect("our structs serialize") + "\n"
            }
            entry => api_to_text(&name(&entry)) + "\n",
        }
    }

    fn row(&self, entry: &KeyOrPrefix) -> Vec<String> {
        let key = api_to_text(&name(entry));
        let KeyOrPrefix::Key(item) = entry else { return vec![key] };
        let written = time_text(item.timestamp);
        match self.with_values {
            true => vec![key, item.short(), written],
            false if item.count.is_some() => vec![key, written, item.short()],
            false => vec![key, written, item.content_type.clone().unwrap_or_default()],
        }
    }

    /// Calls `work` with each page, up to `limit` entries in all. Prints which partitions are missing, if there are any.
    pub fn each_page(
        &self,
        client: &HttpClient,
        limit: usize,
        mut work: impl FnMut(Vec<KeyOrPrefix>) -> Result<(), CliFailure>,
    ) -> Result<(), CliFailure> {
        let mut left = limit;
        let mut next: Option<String> = None;
        let mut unserved = BTreeMap::new();
        while left > 0 {
            let page = client.read("/kv", &self.parameters(left.min(PAGE_KEYS), next.as_deref()))?;
            let page: KeyPage = serde_json::from_slice(&page).map_err(not_understood)?;
            next = page.next.clone();
            unserved.extend(page.unserved.iter().map(|part| (part.partition.clone(), part.clone())));
            let mut found = self.in_order(page);
            found.truncate(left);
            left -= found.len();
            work(found)?;
            if next.is_none() {
                break;
            }
        }
        for UnservedPart { partition, prefix, reason } in unserved.into_values() {
            warn(&format!(
                "incomplete: partition {partition} of the prefix \"{prefix}\" is missing, because {reason}"
            ));
        }
        Ok(())
    }

    /// Merges the keys and groups of a page into one sorted list.
    fn in_order(&self, page: KeyPage) -> Vec<KeyOrPrefix> {
        let groups = page.prefixes.into_iter().map(|prefix| KeyOrPrefix::Group { prefix });
        let items =
            page.items.into_iter().chain(page.collections).map(|item| KeyOrPrefix::Key(Box::new(item)));
        let mut entries: Vec<_> = items.chain(groups).collect();
        // The names are percent-encoded, so they have to be decoded to sort by bytes.
        entries.sort_by_cached_key(|entry| key::decode(&name(entry)).unwrap_or_default());
        if self.reverse {
            entries.reverse();
        }
        entries
    }

    fn parameters(&self, limit: usize, next: Option<&str>) -> Vec<(&'static str, Vec<u8>)> {
        let keys_only = if self.with_values { "false" } else { "true" };
        let mut parameters = vec![
            ("prefix", self.prefix.to_owned()),
            ("limit", limit.to_string().into()),
            ("keys_only", keys_only.into()),
        ];
        parameters.extend(self.delimiter.map(|text| ("delimiter", text.into())));
        parameters.extend(self.reverse.then(|| ("reverse", "true".into())));
        parameters.extend(self.is_partial.then(|| ("partial", "true".into())));
        parameters.extend(next.map(|cursor| ("cursor", cursor.into())));
        parameters
    }
}

/// Converts an entry for display, like [`Item::readable`].
fn readable(entry: KeyOrPrefix) -> KeyOrPrefix {
    match entry {
        KeyOrPrefix::Key(item) => KeyOrPrefix::Key(Box::new(item.readable())),
        KeyOrPrefix::Group { prefix } => KeyOrPrefix::Group { prefix: api_to_text(&prefix) },
    }
}

/// One response to a listing.
#[derive(Deserialize)]
struct KeyPage {
    items: Vec<Item>,
    #[serde(default)]
    collections: Vec<Item>,
    prefixes: Vec<String>,
    next: Option<String>,
    #[serde(default)]
    unserved: Vec<UnservedPart>,
}

/// A partition whose keys are missing in a page.
#[derive(Clone, Deserialize)]
struct UnservedPart {
    partition: String,
    prefix: String,
    reason: String,
}
