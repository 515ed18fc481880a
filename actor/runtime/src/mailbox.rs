//! The way of requests `Q` to the loop, and of replies `R` back.

use tokio::sync::{mpsc, oneshot};

/// A client's request, on its way to the loop.
#[derive(Debug)]
pub struct RequestEnvelope<Q, R> {
    /// The request.
    pub request: Q,
    /// The channel for the reply. The client may have closed it.
    pub answer: oneshot::Sender<R>,
}

/// Maximum number of requests that wait for the loop. Further requests are refused.
pub const MAILBOX_MAX: usize = 4096;

/// Creates a mailbox: the end for clients, and the end for the loop.
pub fn mailbox<Q, R>() -> (Mailbox<Q, R>, mpsc::Receiver<RequestEnvelope<Q, R>>) {
    let (sender, receiver) = mpsc::channel(MAILBOX_MAX);
    (Mailbox { sender }, receiver)
}

/// Sends requests to the loop. Cheap to clone.
#[derive(Debug)]
pub struct Mailbox<Q, R> {
    sender: mpsc::Sender<RequestEnvelope<Q, R>>,
}

/// The reason why a request got no reply.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum NoAnswer {
    /// 4,096 requests wait for a turn, or 100,000 for the reply of a served actor. The request was not carried out.
    #[error("the node is busy")]
    Busy,
    /// The node stopped. The request may have been carried out.
    #[error("the node stopped before it answered")]
    Stopped,
}

/// The reason why a request to another process got no reply.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RemoteError {
    /// The node is unreachable or busy, or it has refused. The request had no effect.
    #[error("{0}")]
    NotCarriedOut(String),
    /// The connection or the actor ended. The request may have been carried out.
    #[error("{0}; the request may have been carried out")]
    OutcomeUnknown(String),
}

impl<Q, R> Clone for Mailbox<Q, R> {
    fn clone(&self) -> Self {
        Mailbox { sender: self.sender.clone() }
    }
}

impl<Q, R> Mailbox<Q, R> {
    /// Sends a request to the node and waits for the reply.
    ///
    /// # Errors
    /// Fails if too many requests are waiting, or if the node stops.
    pub async fn ask(&self, request: Q) -> Result<R, NoAnswer> {
        self.send(request)?.wait().await
    }

    /// Sends a request to the node. The node handles requests in the order in which they were sent.
    ///
    /// # Errors
    /// Fails if too many requests are waiting, or if the node has stopped.
    pub fn send(&self, request: Q) -> Result<PendingReply<R>, NoAnswer> {
        let (answer, reply) = oneshot::channel();
        self.sender.try_send(RequestEnvelope { request, answer }).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => NoAnswer::Busy,
            mpsc::error::TrySendError::Closed(_) => NoAnswer::Stopped,
        })?;
        Ok(PendingReply(reply))
    }
}

/// The reply to a request that the node has received.
#[derive(Debug)]
pub struct PendingReply<R>(oneshot::Receiver<R>);

impl<R> PendingReply<R> {
    /// Returns the result of [`PendingReply::wait`] if it is known already. Do not wait after that.
    pub fn try_take(&mut self) -> Option<Result<R, NoAnswer>> {
        match self.0.try_recv() {
            Err(oneshot::error::TryRecvError::Empty) => None,
            reply => Some(reply.map_err(|_| NoAnswer::Stopped)),
        }
    }

    /// Waits for the reply.
    ///
    /// # Errors
    /// Fails if the node stops.
    pub async fn wait(self) -> Result<R, NoAnswer> {
        self.0.await.map_err(|_| NoAnswer::Stopped)
    }
}
