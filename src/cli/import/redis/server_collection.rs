//! Reads the collections of a running Redis, page by page.

use std::collections::VecDeque;

use bytes::Bytes;
use resp_rs::resp2::Frame;

use super::item::{CONSUMER_GROUPS, EXPIRING_FIELD, RedisItem, elements};
use super::link::{RedisLink, unexpected};
use crate::api::collection_json::{entry_id_text, parse_entry_id};
use crate::cli::import::record::ImportError;
use crate::model::collection::CollectionKind;
use crate::store::CollectionElement;

/// Maximum number of elements on a page.
const PAGE_ELEMENTS_MAX: usize = 250;
/// The replies of one round trip should have about this many bytes.
pub(super) const PAGE_BYTES: usize = 4 << 20;
/// The number of elements on a first page that fits however large they are.
const CAUTIOUS_ELEMENTS: usize = 4;
/// The beginning of the error with which Reknit refuses a page.
const TOO_LARGE: &[u8] = b"ERR these elements have more than";

pub(super) struct ServerCollection {
    name: Bytes,
    kind: CollectionKind,
    /// The start of the next page: a cursor, an index or an id. `None` after the last one.
    start: Option<Bytes>,
    /// The number of elements so far.
    read: usize,
    /// The number of elements on the next page, and their expected size.
    count: usize,
    bytes: usize,
    /// The items that nobody has taken yet.
    pub items: VecDeque<RedisItem>,
}

impl ServerCollection {
    /// `bytes` is the size of the whole collection, if the server has told it.
    pub fn new(
        database: u32,
        name: Bytes,
        kind: CollectionKind,
        deadline: Option<u64>,
        bytes: Option<usize>,
    ) -> ServerCollection {
        let items = [RedisItem::Collection { database, name: name.clone(), kind, deadline }].into();
        let (count, bytes) = match bytes {
            Some(bytes) if bytes <= PAGE_BYTES => (PAGE_ELEMENTS_MAX, bytes),
            Some(_) => (CAUTIOUS_ELEMENTS, PAGE_BYTES),
            // Most collections are small, and a round trip for each would take long.
            None => (CAUTIOUS_ELEMENTS, PAGE_BYTES / 16),
        };
        ServerCollection { name, kind, start: Some("0".into()), read: 0, count, bytes, items }
    }

    pub fn is_complete(&self) -> bool {
        self.start.is_none()
    }

    /// Reads the next page of the last collection, and the first pages of as many before it as fit.
    pub fn read_next(link: &mut RedisLink, all: &mut [ServerCollection]) -> Result<(), ImportError> {
        let mut bytes = 0;
        let fits = |it: &&ServerCollection| {
            bytes += it.bytes;
            bytes <= PAGE_BYTES && it.start.as_ref().is_some_and(|start| start == "0")
        };
        let first = all.len() - all.iter().rev().take_while(fits).count().max(1);
        ServerCollection::read_pages(link, &mut all[first..])
    }

    /// Reads the next page of each collection, in two round trips for all.
    fn read_pages(link: &mut RedisLink, all: &mut [ServerCollection]) -> Result<(), ImportError> {
        let replies = ask(link, &Vec::from_iter(all.iter().map(Self::page_command)))?;
        let is_too_large = |reply: &Frame| matches!(reply, Frame::Error(text) if text.starts_with(TOO_LARGE));
        if let Some((it, _)) =
            all.iter_mut().zip(&replies).find(|(it, reply)| it.count > 1 && is_too_large(reply))
        {
            (it.count, it.bytes) = (1, PAGE_BYTES);
            return Ok(());
        }
        let pages =
            all.iter_mut().zip(&replies).map(|(it, reply)| it.page(reply).ok_or_else(|| unexpected(reply)));
        let pages = pages.collect::<Result<Vec<_>, _>>()?;
        let commands = Vec::from_iter(all.iter().zip(&pages).map(|(it, page)| it.details_command(page)));
        let mut replies = ask(link, &Vec::from_iter(commands.iter().flatten().cloned()))?.into_iter();
        for ((collection, page), command) in all.iter_mut().zip(pages).zip(commands) {
            match command.and_then(|_| replies.next()) {
                Some(Frame::Array(Some(details))) => collection.add(page, &details),
                // Earlier servers do not know the command, and a stream may be gone.
                Some(Frame::Error(text)) if text.starts_with(b"ERR ") => collection.add(page, &[]),
                Some(other) => return Err(unexpected(&other)),
                None => collection.add(page, &[]),
            }
        }
        Ok(())
    }

    fn page_command(&self) -> Vec<Bytes> {
        let (count, last) = (self.count.to_string(), (self.read + self.count - 1).to_string());
        let (command, rest): (_, &[&str]) = match self.kind {
            CollectionKind::Hash => ("HSCAN", &["COUNT", &count]),
            CollectionKind::Set => ("SSCAN", &["COUNT", &count]),
            CollectionKind::SortedSet => ("ZSCAN", &["COUNT", &count]),
            CollectionKind::List => ("LRANGE", &[&last]),
            CollectionKind::Stream => ("XRANGE", &["+", "COUNT", &count]),
        };
        let rest = rest.iter().map(|word| Bytes::from(word.to_string()));
        [command.into(), self.name.clone()].into_iter().chain(self.start.clone()).chain(rest).collect()
    }

    /// The elements in a reply. Moves the start past them.
    fn page(&mut self, reply: &Frame) -> Option<Vec<RedisItem>> {
        let parts = array(reply)?;
        let is_full = parts.len() == self.count;
        let fitting = self.count * PAGE_BYTES / size(reply).max(1);
        self.count = fitting.min(self.count * 4).clamp(1, PAGE_ELEMENTS_MAX);
        match (self.kind, parts) {
            (CollectionKind::List, _) => {
                self.read += parts.len();
                self.start = is_full.then(|| self.read.to_string().into());
                elements(self.kind, &words(reply)?)
            }
            (CollectionKind::Stream, _) => {
                self.start = None;
                let entry = |entry| {
                    let [id, fields] = array(entry)? else { return None };
                    let id @ (millis, sequence) = id_of(id)?;
                    let next = sequence
                        .checked_add(1)
                        .map(|next| (millis, next))
                        .or(millis.checked_add(1).zip(Some(0)));
                    self.start = next.filter(|_| is_full).map(|next| entry_id_text(next).into());
                    Some(RedisItem::Element(CollectionElement::entry(id, words(fields)?)))
                };
                parts.iter().map(entry).collect()
            }
            (_, [cursor, found]) => {
                self.start = Some(word(cursor)?).filter(|cursor| cursor != "0");
                elements(self.kind, &words(found)?)
            }
            _ => None,
        }
    }

    /// Asks for the deadlines of fields, or for the last id and the groups of a stream.
    fn details_command(&self, page: &[RedisItem]) -> Option<Vec<Bytes>> {
        if self.kind == CollectionKind::Stream && self.is_complete() {
            return Some(vec!["XINFO".into(), "STREAM".into(), self.name.clone()]);
        }
        let mut command =
            vec!["HPTTL".into(), self.name.clone(), "FIELDS".into(), page.len().to_string().into()];
        for item in page {
            let RedisItem::Element(CollectionElement::Field(name, _)) = item else { return None };
            command.push(name.clone());
        }
        (!page.is_empty()).then_some(command)
    }

    fn add(&mut self, page: Vec<RedisItem>, details: &[Frame]) {
        for (number, item) in page.into_iter().enumerate() {
            match details.get(number).filter(|_| self.kind == CollectionKind::Hash) {
                Some(Frame::Integer(0..)) => self.items.push_back(RedisItem::PartLeftOut(EXPIRING_FIELD)),
                Some(Frame::Integer(-2)) => {}
                _ => self.items.push_back(item),
            }
        }
        let fact =
            |name: &str| details.chunks(2).find(|pair| word(&pair[0]).is_some_and(|it| it == name))?.get(1);
        if let Some(Frame::Integer(1..)) = fact("groups") {
            self.items.push_back(RedisItem::PartLeftOut(CONSUMER_GROUPS));
        }
        if self.is_complete() {
            self.items.push_back(RedisItem::End(fact("last-generated-id").and_then(id_of)));
        }
    }
}

fn ask(link: &mut RedisLink, commands: &[Vec<Bytes>]) -> Result<Vec<Frame>, ImportError> {
    link.try_ask(&Vec::from_iter(commands.iter().map(|words| words.iter().map(|word| &word[..]).collect())))
}

/// The bytes of all strings in a reply.
fn size(frame: &Frame) -> usize {
    match frame {
        Frame::BulkString(Some(bytes)) => bytes.len(),
        other => array(other).unwrap_or_default().iter().map(size).sum(),
    }
}

fn array(frame: &Frame) -> Option<&[Frame]> {
    if let Frame::Array(parts) = frame { parts.as_deref() } else { None }
}

fn word(frame: &Frame) -> Option<Bytes> {
    frame.clone().into_bulk_string().ok()
}

fn words(frame: &Frame) -> Option<Vec<Bytes>> {
    array(frame)?.iter().map(word).collect()
}

fn id_of(frame: &Frame) -> Option<(u64, u64)> {
    parse_entry_id(str::from_utf8(&word(frame)?).ok()?).ok()
}
