//! Turns changed rows of a collection into notifications. The rows do not tell which command has changed them.

use std::collections::BTreeMap;

use crate::collections::{Element, Lives};
use crate::model::Key;
use crate::model::collection::{CollectionKind, LIFE, STREAM_MARK};
use crate::store::{KeyHead, KeyRow, KeySpan, Store, StoreError, Visit};

/// The events for a written and for a removed element, by type.
const EVENTS: [[&str; 2]; 5] =
    [["hset", "hdel"], ["sadd", "srem"], ["zadd", "zrem"], ["rpush", "lrem"], ["xadd", "xdel"]];

/// The changes of one collection that were not reported yet.
#[derive(Default)]
pub(super) struct ElementChanges {
    /// The time of the newest element, by whether it was removed, its type and its event.
    times: BTreeMap<(bool, CollectionKind, &'static str), u64>,
    has_new_life: bool,
}

#[derive(Default)]
pub(super) struct CollectionNews {
    pub events: Vec<&'static str>,
    /// The deadline that is still to be reported. It may have passed.
    pub deadline: Option<u64>,
}

impl ElementChanges {
    pub fn add(&mut self, row: &KeyRow) {
        if let Some((kind, name)) = row
            .key
            .element()
            .filter(|element| *element != (CollectionKind::Stream, STREAM_MARK) || !row.exists())
        {
            // The tombstone of an element keeps its timestamp.
            let time = row.versions().iter().map(|version| version.stamp.millis).max();
            let event = match (EVENTS[kind as usize][usize::from(!row.exists())], name) {
                // Pushes at the front get the lower half of the positions.
                ("rpush", [..0x80, ..]) => "lpush",
                (event, _) => event,
            };
            let newest = self.times.entry((!row.exists(), kind, event)).or_default();
            *newest = time.unwrap_or(0).max(*newest);
        }
        self.has_new_life |= is_life(&row.key) && row.exists();
    }

    /// Compares the changes with the key's state. Deadlines before `since` were reported. `None` if no node serves the key.
    pub async fn news(
        &self,
        store: &Store,
        owner: &Key,
        since: u64,
    ) -> Result<Option<CollectionNews>, StoreError> {
        let rows = KeySpan::prefix(owner.head().as_bytes());
        let whole =
            KeySpan::prefix(owner.as_bytes()).ending_before(Some(&[owner.as_bytes(), &[0, 2]].concat()));
        let own = owner.clone();
        let describe = move |head: &mut Option<KeyHead>, row: KeyRow| {
            *head = head.or(row.shown().filter(|_| row.key == own).as_ref().map(KeyHead::of));
            Ok(Visit::default())
        };
        let add_life = |lives: &mut Lives, row: KeyRow| {
            lives.add(&row.key, row.versions());
            Ok(Visit::default())
        };
        let head = read(store, whole.live().without_values(), describe).await?;
        let lives = read(store, KeySpan::prefix(owner.row(LIFE, &[]).as_bytes()), add_life).await?;
        let (Some(head), Some(lives)) = (head, lives) else { return Ok(None) };
        let (floor, _) = lives.bounds(store.millis()?);
        // A sweep removes expired elements, which is no news.
        let mut changes = self.times.iter().filter(|(_, time)| **time >= floor).map(|(change, _)| *change);
        let mut news = CollectionNews::default();
        if let Some(head) = head {
            let shown = changes.filter(|(_, kind, _)| head.kind == Some(*kind));
            news.events.extend(shown.map(|(.., event)| event));
            news.deadline = head.deadline.map(|deadline| deadline.0);
            // Refilling an empty collection also ends its old deadline.
            if self.has_new_life && head.kind.is_some() && (head.deadline.is_some() || news.events.is_empty())
            {
                news.events.push(if head.deadline.is_some() { "expire" } else { "persist" });
            }
        } else if changes.any(|(is_removed, ..)| is_removed)
            || self.has_new_life && lives.is_evicted_at(floor)
        {
            news.events.push("del");
        } else if floor >= since {
            // A deleted collection keeps its life rows, but does not expire.
            let find = |is_found: &mut bool, row: KeyRow| {
                *is_found |= Element::of_row(&row.key, row.versions()).is_some();
                Visit::until(*is_found)
            };
            let had_elements =
                !self.times.is_empty() || read(store, rows.without_values(), find).await? == Some(true);
            news.deadline = had_elements.then_some(floor);
        }
        Ok(Some(news))
    }
}

pub(super) fn is_life(key: &Key) -> bool {
    matches!(key.row_part(), Some([LIFE, ..]))
}

async fn read<T: Default + Send + 'static>(
    store: &Store,
    span: KeySpan,
    visit: impl Fn(&mut T, KeyRow) -> Result<Visit, StoreError> + Send + 'static,
) -> Result<Option<T>, StoreError> {
    let page = store.scan_page(span, true, T::default(), visit).await?;
    Ok(page.unserved.is_empty().then_some(page.found))
}
