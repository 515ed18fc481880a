//! The way of requests to a served actor, from its own process and from others.

use std::pin::Pin;
use std::sync::{Arc, RwLock};

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::Semaphore;

use super::wire::Answer;
use crate::NoAnswer;
use crate::actor::{decode, encode};
use crate::mailbox::Mailbox;

/// Maximum number of clients that wait for a reply. One that has given up does not count.
const WAITING_MAX: usize = 100_000;

pub(super) struct Asks<Q, R> {
    mailbox: RwLock<Option<Mailbox<Q, R>>>,
    waiting: Semaphore,
}

/// Answers an encoded request.
pub(super) type RemoteAsks = Box<dyn Fn(Bytes) -> Pin<Box<dyn Future<Output = Answer> + Send>> + Send + Sync>;

impl<Q, R> Asks<Q, R> {
    pub fn new(mailbox: Mailbox<Q, R>) -> Arc<Self> {
        Arc::new(Asks { mailbox: RwLock::new(Some(mailbox)), waiting: Semaphore::new(WAITING_MAX) })
    }

    pub async fn ask(&self, request: Q) -> Result<R, NoAnswer> {
        let _room = self.waiting.try_acquire().map_err(|_| NoAnswer::Busy)?;
        let reply = self
            .mailbox
            .read()
            .expect("no holder panics")
            .as_ref()
            .ok_or(NoAnswer::Stopped)?
            .send(request)?;
        reply.wait().await
    }

    /// Lets the actor end after its current turn.
    pub fn close(&self) {
        self.mailbox.write().expect("no holder panics").take();
    }
}

impl<Q: DeserializeOwned + Send + 'static, R: Serialize + Send + 'static> Asks<Q, R> {
    pub fn remote(self: Arc<Self>) -> RemoteAsks {
        Box::new(move |request| Box::pin(self.clone().answer(request)))
    }

    async fn answer(self: Arc<Self>, request: Bytes) -> Answer {
        match decode(&request) {
            Err(error) => Answer::Refused(error),
            Ok(request) => match self.ask(request).await {
                Ok(reply) => encode(&reply).map_or_else(Answer::Lost, Answer::Reply),
                Err(error @ NoAnswer::Busy) => Answer::Refused(error.to_string()),
                Err(error @ NoAnswer::Stopped) => Answer::Lost(error.to_string()),
            },
        }
    }
}
