//! `reknit get` of a collection: prints its elements page by page.

use itertools::Itertools;

use super::failure::CliFailure;
use super::keys::to_text;
use super::options::OutputFormat;
use super::show::{PagedArray, PagedTable, print};
use crate::api::collection_json::{DescribedKey, JsonElement, entry_id_text};
use crate::client::HttpClient;
use crate::model::Key;
use crate::store::CollectionElement;

/// Prints a table, one JSON document, or one line of JSON for each element.
pub(super) fn get(client: &HttpClient, output: OutputFormat, key: &Key) -> Result<(), CliFailure> {
    let read = |cursor: &str| {
        client
            .collection_page(key, "cursor", cursor.as_bytes())?
            .ok_or_else(|| CliFailure::NoSuchKey(key.clone()))
    };
    let mut page = read("")?;
    let (mut table, mut array) = (PagedTable::new(columns(&page.head.kind)), PagedArray::default());
    if output == OutputFormat::Json {
        let head = serde_json::to_string(&DescribedKey { key: to_text(key.as_bytes()), ..page.head });
        print(
            format!("{},\"elements\":", head.expect("our structs serialize").trim_end_matches('}'))
                .as_bytes(),
        )?;
    }
    loop {
        let line = |element| serde_json::to_string(element).expect("our structs serialize") + "\n";
        match output {
            OutputFormat::Table => table.print(page.elements.iter().map(row))?,
            OutputFormat::Json => array.print(&page.elements)?,
            OutputFormat::Raw => print(page.elements.iter().map(line).join("").as_bytes())?,
        }
        let Some(cursor) = page.next else { break };
        page = read(&cursor)?;
    }
    if output == OutputFormat::Json { array.finish().and_then(|()| print(b"}\n")) } else { Ok(()) }
}

fn columns(kind: &str) -> &'static [&'static str] {
    match kind {
        "hash" => &["FIELD", "VALUE"],
        "set" => &["MEMBER"],
        "zset" => &["MEMBER", "SCORE"],
        "list" => &["ITEM"],
        _ => &["ID", "FIELDS"],
    }
}

fn row(JsonElement(element): &JsonElement) -> Vec<String> {
    match element {
        CollectionElement::Field(name, value) => vec![to_text(name), to_text(value)],
        CollectionElement::Member(bytes) | CollectionElement::Item(bytes) => vec![to_text(bytes)],
        CollectionElement::Scored(name, score) => {
            vec![to_text(name), format!("{score:?}").trim_end_matches(".0").into()]
        }
        CollectionElement::Entry(id, fields) => {
            let mut fields =
                fields.iter().map(|(name, value)| format!("{}={}", to_text(name), to_text(value)));
            vec![entry_id_text(*id), fields.join(" ")]
        }
    }
}
