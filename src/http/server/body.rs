//! Request bodies are buffered within a memory budget, and drained if the handler does not read them. Response bodies
//! are counted until they are written.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::http::header::EXPECT;
use bytes::Bytes;
use futures_util::StreamExt;
use http_body_util::BodyExt;
use hyper::body::{Frame, Incoming, SizeHint};
use tokio::time::timeout;

use super::rejection::Rejection;
use crate::store::{ByteBudget, HeldBytes};

/// Maximum number of bytes of an unread request body that are read and dropped.
const DRAIN_BYTES_MAX: usize = 8 << 20;
/// Maximum time spent on draining an unread request body.
const DRAIN_TIME_MAX: Duration = Duration::from_secs(1);

/// The limit for one kind of body, within the byte budget of the node.
#[derive(Clone, Debug)]
pub struct MemoryBudget {
    whole: ByteBudget,
    /// The bytes of all bodies of this kind.
    used: Arc<AtomicUsize>,
    bytes_max: usize,
}

/// The memory of one body, until this is dropped.
#[derive(Debug)]
pub struct BodyMemory {
    held: HeldBytes,
    used: Arc<AtomicUsize>,
    bytes_max: usize,
}

impl MemoryBudget {
    /// A limit of `bytes_max` bytes.
    pub fn new(whole: ByteBudget, bytes_max: usize) -> MemoryBudget {
        MemoryBudget { whole, used: Arc::default(), bytes_max }
    }

    /// The lower of its own limit and that of the node, in bytes.
    pub fn bytes_max(&self) -> usize {
        self.bytes_max.min(self.whole.bytes_max())
    }

    /// The memory of a body that is still empty.
    pub fn empty(&self) -> BodyMemory {
        BodyMemory { held: self.whole.hold(), used: Arc::clone(&self.used), bytes_max: self.bytes_max }
    }

    /// Reserves `bytes`; `None` if there is no room.
    pub fn reserve(&self, bytes: usize) -> Option<BodyMemory> {
        Some(self.empty()).filter(|memory| memory.try_grow(bytes))
    }
}

impl BodyMemory {
    /// The size of the body so far.
    pub fn bytes(&self) -> usize {
        self.held.bytes()
    }

    /// Adds bytes if there is room.
    pub fn try_grow(&self, bytes: usize) -> bool {
        let has_room = self.used.fetch_add(bytes, Relaxed) + bytes <= self.bytes_max
            && self.held.try_resize(self.bytes() + bytes);
        if !has_room {
            self.used.fetch_sub(bytes, Relaxed);
        }
        has_room
    }

    /// Adds bytes that must not be dropped, also without room.
    pub fn grow(&self, bytes: usize) {
        self.used.fetch_add(bytes, Relaxed);
        self.held.set(self.bytes() + bytes);
    }
}

impl Drop for BodyMemory {
    fn drop(&mut self) {
        self.used.fetch_sub(self.bytes(), Relaxed);
    }
}

/// Reads a whole body of at most `bytes_max` bytes. Memory is reserved when bytes arrive. A client that declares a
/// large body but sends nothing therefore reserves no memory.
///
/// # Errors
/// The body is too large or incomplete, or the budget is used up.
pub async fn read_whole(
    mut body: Body,
    bytes_max: usize,
    budget: &MemoryBudget,
) -> Result<(Bytes, BodyMemory), Rejection> {
    let too_large = Rejection::BodyTooLarge { bytes_max };
    if body.size_hint().lower() > bytes_max as u64 {
        return Err(too_large);
    }
    let reserved = budget.empty();
    let mut bytes = Vec::new();
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| Rejection::BodyIncomplete(error.to_string()))?;
        let Ok(data) = frame.into_data() else { continue };
        if bytes.len() + data.len() > bytes_max {
            return Err(too_large);
        }
        if !reserved.try_grow(data.len()) {
            return Err(Rejection::RequestMemoryFull { bytes_max: budget.bytes_max() });
        }
        bytes.extend_from_slice(&data);
        if body.is_end_stream() {
            break;
        }
    }
    Ok((bytes.into(), reserved))
}

/// A request body whose unread rest is drained in the background once the handler drops it.
///
/// Without this type, hyper would close a connection with an unread body. A client that is still sending would then
/// see a connection reset instead of the response.
#[derive(Debug)]
pub struct DrainOnDrop(Option<Incoming>);

impl DrainOnDrop {
    /// Wraps the body of `request`, if it has one. Nothing is drained from a client that waits for `100
    /// Continue`.
    pub fn wrap(request: Request<Incoming>) -> Request {
        if request.body().is_end_stream() {
            return request.map(|_| Body::empty());
        }
        if request.headers().contains_key(EXPECT) {
            return request.map(Body::new);
        }
        request.map(|body| Body::new(DrainOnDrop(Some(body))))
    }
}

impl Drop for DrainOnDrop {
    fn drop(&mut self) {
        let Some(mut body) = self.0.take().filter(|body| !body.is_end_stream()) else { return };
        tokio::spawn(timeout(DRAIN_TIME_MAX, async move {
            let mut drained = 0;
            while let Some(Ok(frame)) = body.frame().await {
                drained += frame.data_ref().map_or(0, Bytes::len);
                if drained > DRAIN_BYTES_MAX {
                    break;
                }
            }
        }));
    }
}

impl HttpBody for DrainOnDrop {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let Some(body) = &mut self.0 else { return Poll::Ready(None) };
        let polled = Pin::new(body).poll_frame(cx).map_err(axum::Error::new);
        if matches!(polled, Poll::Ready(None | Some(Err(_)))) {
            // A finished body must not be polled again.
            self.0 = None;
        }
        polled
    }

    fn is_end_stream(&self) -> bool {
        self.0.as_ref().is_none_or(Incoming::is_end_stream)
    }

    fn size_hint(&self) -> SizeHint {
        self.0.as_ref().map_or(SizeHint::with_exact(0), Incoming::size_hint)
    }
}

/// A response body that holds a permit until its last bytes are written to the socket or the client is gone.
///
/// hyper drops a body as soon as its bytes are queued, and a client that reads nothing leaves them in the
/// queue. So the bytes hold the permit, too.
#[derive(Debug)]
pub struct PermitBody<T> {
    body: Body,
    permit: Arc<T>,
}

impl<T: Send + Sync + 'static> PermitBody<T> {
    /// Holds `permit` as long as `body` or any of its bytes live.
    pub fn wrap(body: Body, permit: T) -> Body {
        Body::new(PermitBody { body, permit: Arc::new(permit) })
    }
}

/// Bytes that hold a permit.
struct PermitBytes<T> {
    bytes: Bytes,
    _permit: T,
}

impl<T> AsRef<[u8]> for PermitBytes<T> {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl<T: Send + Sync + 'static> HttpBody for PermitBody<T> {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let PermitBody { body, permit } = self.get_mut();
        let hold = |bytes| Bytes::from_owner(PermitBytes { bytes, _permit: Arc::clone(permit) });
        Pin::new(body).poll_frame(cx).map_ok(|frame| frame.map_data(hold))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

/// A body of known size that is sent without a copy of its parts.
pub(crate) fn body_of_parts(parts: Vec<Bytes>) -> Body {
    Body::new(PartsBody(parts.into_iter()))
}

struct PartsBody(std::vec::IntoIter<Bytes>);

impl HttpBody for PartsBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        Poll::Ready(self.0.next().map(|part| Ok(Frame::data(part))))
    }

    fn is_end_stream(&self) -> bool {
        self.0.len() == 0
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.0.as_slice().iter().map(|part| part.len() as u64).sum())
    }
}

/// Counts each part of a streamed response against `budget` until it is written. The stream breaks off when
/// the budget is used up.
pub fn budgeted_stream(body: Body, budget: MemoryBudget) -> Body {
    Body::from_stream(body.into_data_stream().map(move |part| {
        let bytes = part?;
        let reserved = budget.reserve(bytes.len());
        let _permit = reserved.ok_or_else(|| {
            axum::Error::new(Rejection::ResponseMemoryFull { bytes_max: budget.bytes_max() })
        })?;
        // The buffer of the part may be twice as large as the bytes that were counted.
        let bytes = Bytes::copy_from_slice(&bytes);
        Ok::<_, axum::Error>(Bytes::from_owner(PermitBytes { bytes, _permit }))
    }))
}

#[cfg(test)]
#[path = "body_tests.rs"]
mod tests;
