//! Deletes all keys with a prefix. The work belongs to the store, so it goes on if its client leaves.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot;

use super::error::{Cause, StoreError};
use super::requests::delete;
use super::row::KeyRow;
use super::scan::Visit;
use super::span::KeySpan;
use super::state::{PREFIX_DELETES_MAX, Store};
use crate::model::{Condition, HeadDeletion, Key};

/// Number of keys that the node deletes in one step, with one sync of its disk.
const STEP_KEYS_MAX: usize = 1024;

impl Store {
    /// Deletes the keys that start with `prefix`, and returns their number.
    pub(crate) async fn delete_all(&self, prefix: &[u8]) -> Result<u64, StoreError> {
        self.delete_all_except(prefix, None).await
    }

    /// Like [`Store::delete_all`], but spares the keys that start with `except`.
    pub(crate) async fn delete_all_except(
        &self,
        prefix: &[u8],
        except: Option<&'static [u8]>,
    ) -> Result<u64, StoreError> {
        let prefix_bytes = prefix.len();
        let permit = Arc::clone(&self.0.prefix_deletes).try_acquire_owned().map_err(|_| {
            let text = "too many prefixes are being deleted, or this node is stopping; nothing was changed";
            StoreError::new(Cause::Busy(PREFIX_DELETES_MAX as usize), text)
        })?;
        let (store, span, (sender, result)) =
            (self.clone(), KeySpan::prefix(prefix).without_values(), oneshot::channel());
        self.0.tasks.spawn(Box::pin(async move {
            let mut deleted = 0;
            let ended = store.delete_steps(span, prefix_bytes, except, &mut deleted).await.map_err(|error| {
                match deleted {
                    0 => error,
                    _ => {
                        let text =
                            format!("deleted {deleted} keys, but not all: {error}; repeat the request");
                        tracing::warn!(event = "prefix-not-deleted", "{text}");
                        StoreError::new(Cause::Stopped, text)
                    }
                }
            });
            drop((sender.send(ended.map(|()| deleted)), permit));
        }));
        result.await.unwrap_or_else(|_| Err(StoreError::panicked()))
    }

    async fn delete_steps(
        &self,
        mut span: KeySpan,
        prefix_bytes: usize,
        except: Option<&'static [u8]>,
        deleted: &mut u64,
    ) -> Result<(), StoreError> {
        let add = move |deletes: &mut Vec<(Key, Condition, bool)>, row: KeyRow| {
            if let Some(group) = except.filter(|group| row.key.as_bytes().starts_with(group)) {
                return Ok(Visit { is_full: false, group: Some(group.to_vec()) });
            }
            if let Some(owner) = row.key.owner() {
                let group =
                    (row.exists() && (row.is_corrupt() || row.key.element().is_some())).then(|| owner.head());
                // A prefix that ends with NUL also covers the rows of a shorter key.
                deletes.extend(
                    group
                        .clone()
                        .filter(|_| owner.as_bytes().len() >= prefix_bytes)
                        .map(|head| (head, Condition::None, false)),
                );
                return Ok(Visit {
                    is_full: deletes.len() >= STEP_KEYS_MAX,
                    group: group.map(|head| head.as_bytes().to_vec()),
                });
            }
            if row.needs_delete() {
                let exists = row.exists();
                // Another client may delete the key first. A condition finds no corrupt or expired value.
                let condition = if row.is_corrupt() || !exists { Condition::None } else { Condition::Exists };
                deletes.push((row.key, condition, exists));
            }
            Visit::until(deletes.len() >= STEP_KEYS_MAX)
        };
        loop {
            let page = self.scan_page(span.clone(), false, Vec::new(), add).await?;
            let _permit = self.reserve(page.found.len()).await;
            let mut sent = Vec::new();
            for (key, condition, exists) in page.found {
                sent.push((self.send_write(delete(key, condition)).await, exists));
            }
            let mut failure = None;
            for (reply, exists) in sent {
                match async { self.finish(reply?, Duration::ZERO).await }
                    .await
                    .map(|it| HeadDeletion::of(&it))
                {
                    Ok(Some(deletion)) => *deleted += u64::from(deletion.was_shown),
                    Ok(None) => *deleted += u64::from(exists),
                    Err(error) if error.is_condition_failed() => {}
                    Err(error) => failure = Some(error),
                }
            }
            failure.map_or(Ok(()), Err)?;
            let Some((last, _)) = page.next else { return Ok(()) };
            span = span.after(Some(&last));
        }
    }

    /// Waits for the prefixes that are being deleted, and refuses further ones.
    pub(crate) async fn finish_prefix_deletes(&self) {
        if let Ok(all) = self.0.prefix_deletes.acquire_many(PREFIX_DELETES_MAX).await {
            all.forget();
        }
    }
}
