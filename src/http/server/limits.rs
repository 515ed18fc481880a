//! Request limits, as layers for groups of routes.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::http::{Method, StatusCode};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use tokio::sync::Semaphore;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::body::{self, BodyMemory, MemoryBudget, PermitBody};
use super::connection_slot::WatcherSlots;
use super::handler::ConnectionClosing;
use super::rejection::Rejection;
use super::request_slots::{RequestSlots, Shed};
use crate::store::{ByteBudget, ReplyRoom, UNCOUNTED_BYTES_MAX};

/// Smaller responses are not counted against the memory for responses, because the number of connections limits their
/// total size.
pub(super) const COUNTED_RESPONSE_BYTES_MIN: u64 = UNCOUNTED_BYTES_MAX as u64;
/// Maximum size of a body that is read although all request slots are taken. Reading it keeps the connection usable
/// after the request is shed.
const SHED_BODY_BYTES_MAX: u64 = 64 << 10;
/// Time that a client has for the rest of its body once the reaper has asked its connection to close.
const CLOSING_BODY_TIMEOUT: Duration = Duration::from_secs(1);

/// Bounds of the requests that the server handles at once.
#[derive(Clone, Debug)]
pub struct RequestLimits {
    /// Maximum number of requests in progress, counted from when their body has arrived.
    pub requests_max: usize,
    /// Maximum time in which a request's body has to arrive.
    pub body_timeout: Duration,
    /// Maximum memory for request bodies, in bytes. The node's budget for all protocols applies as well.
    pub request_memory_max: usize,
    /// Maximum memory for large responses that clients have not read yet, in bytes. That budget applies here, too.
    pub response_memory_max: usize,
}

impl Default for RequestLimits {
    fn default() -> RequestLimits {
        RequestLimits {
            requests_max: 512,
            body_timeout: Duration::from_secs(30),
            request_memory_max: 128 << 20,
            response_memory_max: 256 << 20,
        }
    }
}

/// Applies [`RequestLimits`] to routes. Clones share their permits.
#[derive(Clone, Debug)]
pub struct RequestLimiter(Arc<Limiter>);

#[derive(Debug)]
struct Limiter {
    limits: RequestLimits,
    slots: Arc<RequestSlots>,
    watchers: WatcherSlots,
    request_memory: MemoryBudget,
    response_memory: MemoryBudget,
}

impl RequestLimiter {
    /// All permits are free at first. Bodies also take their bytes from `budget`.
    pub(crate) fn within(limits: RequestLimits, budget: &ByteBudget) -> RequestLimiter {
        RequestLimiter(Arc::new(Limiter {
            slots: Arc::new(RequestSlots::new(limits.requests_max)),
            watchers: WatcherSlots::new(),
            request_memory: MemoryBudget::new(budget.clone(), limits.request_memory_max),
            response_memory: MemoryBudget::new(budget.clone(), limits.response_memory_max),
            limits,
        }))
    }

    /// Bounds the requests in progress and sheds the others. The body of a PUT or POST, at most `body_bytes_max`
    /// bytes, is read before the request takes a slot. Slow senders therefore take no slot.
    pub fn limit_requests<S>(&self, routes: Router<S>, body_bytes_max: usize) -> Router<S>
    where
        S: Clone + Send + Sync + 'static,
    {
        self.limit_requests_and_watchers(routes, body_bytes_max, |_| false)
    }

    /// Like [`RequestLimiter::limit_requests`]. Requests that wait for changes take no slot, and have their own limit.
    pub(crate) fn limit_requests_and_watchers<S>(
        &self,
        routes: Router<S>,
        body_bytes_max: usize,
        is_watcher: fn(&Request) -> bool,
    ) -> Router<S>
    where
        S: Clone + Send + Sync + 'static,
    {
        let limiter = self.clone();
        routes.route_layer(from_fn(move |mut request: Request, next: Next| {
            let limiter = limiter.clone();
            let closing = request.extensions().get().map(|ConnectionClosing(closing)| closing.clone());
            async move {
                if is_watcher(&request) {
                    return limiter.0.run_watcher(request, next).await;
                }
                limiter
                    .run(&mut request, &closing.unwrap_or_default(), body_bytes_max, |request, body| {
                        if !body.is_empty() {
                            *request.body_mut() = body.into();
                        }
                        next.run(std::mem::take(request))
                    })
                    .await
            }
        }))
    }

    /// Calls `handler` with a request within the bounds of [`RequestLimiter::limit_requests`]. `closing` is cancelled
    /// once the connection of the request has to close. The body of a PUT or POST is the second argument of `handler`.
    pub async fn run<'a, F: Future<Output = Response>>(
        &self,
        request: &'a mut Request,
        closing: &CancellationToken,
        body_bytes_max: usize,
        handler: impl FnOnce(&'a mut Request, Bytes) -> F,
    ) -> Response {
        let limiter = &*self.0;
        let is_safe = request.method().is_safe();
        // The memory stays reserved until the handler is done.
        let (mut body, mut _memory) = (Bytes::new(), None);
        if matches!(*request.method(), Method::PUT | Method::POST) && !request.body().is_end_stream() {
            let is_large = request.body().size_hint().upper().is_none_or(|bytes| bytes > SHED_BODY_BYTES_MAX);
            if is_large && limiter.slots.are_taken() {
                return limiter.shed();
            }
            match limiter.buffer_body(request.body_mut(), closing, body_bytes_max).await {
                Ok((bytes, memory)) => (body, _memory) = (bytes, Some(memory)),
                Err(rejection) => return rejection.into_response(),
            }
        }
        let Some(slot) = limiter.slots.take() else { return limiter.shed() };
        let response = handler(request, body).await;
        drop(slot);
        limiter.slots.released();
        if is_safe { limiter.count_response(response) } else { limiter.count_write_response(response) }
    }

    /// Bounds the number of long-running requests, each counted until its response has been sent.
    pub fn limit_streams<S>(&self, routes: Router<S>, streams_max: usize) -> Router<S>
    where
        S: Clone + Send + Sync + 'static,
    {
        let slots = Arc::new(Semaphore::new(streams_max));
        routes.route_layer(from_fn(move |request: Request, next: Next| {
            let slot = Arc::clone(&slots).try_acquire_owned();
            async move {
                match slot {
                    Ok(slot) => next.run(request).await.map(|body| PermitBody::wrap(body, slot)),
                    Err(_) => Rejection::TooManyStreams { streams_max }.into_response(),
                }
            }
        }))
    }

    /// Bounds the requests that wait for changes, and the memory of the responses that their clients have not read yet.
    pub fn limit_watchers<S>(&self, routes: Router<S>) -> Router<S>
    where
        S: Clone + Send + Sync + 'static,
    {
        let limiter = Arc::clone(&self.0);
        routes.route_layer(from_fn(move |request: Request, next: Next| {
            let limiter = Arc::clone(&limiter);
            async move { limiter.run_watcher(request, next).await }
        }))
    }

    /// Memory for a response while its handler builds it. The finished response is counted anew.
    pub(crate) fn response_memory(&self) -> ResponseMemory {
        ResponseMemory { budget: self.0.response_memory.clone(), memory: self.0.response_memory.empty() }
    }
}

/// The part of the memory for responses that one response has.
pub(crate) struct ResponseMemory {
    budget: MemoryBudget,
    memory: BodyMemory,
}

impl ResponseMemory {
    pub fn bytes(&self) -> usize {
        self.memory.bytes()
    }

    /// Adds bytes, unless the memory for responses is full. A small response always has room.
    pub fn grow(&mut self, bytes: usize) -> Result<(), Rejection> {
        if self.bytes() + bytes < UNCOUNTED_BYTES_MAX {
            self.memory.grow(bytes);
        } else if !self.memory.try_grow(bytes) {
            return Err(Rejection::ResponseMemoryFull { bytes_max: self.budget.bytes_max() });
        }
        Ok(())
    }
}

/// Marks a response whose handler has taken its bytes from the budget.
#[derive(Clone)]
struct CountedResponse;

/// Lets a response keep the room for which its handler has waited. If it were counted anew, the next client would get that room first.
pub(crate) fn counted_in(mut response: Response, room: Arc<ReplyRoom>) -> Response {
    room.settle(HttpBody::size_hint(response.body()).lower() as usize);
    response.extensions_mut().insert(CountedResponse);
    response.map(|body| PermitBody::wrap(body, room))
}

impl Limiter {
    async fn run_watcher(&self, request: Request, next: Next) -> Response {
        match self.watchers.admit(request.extensions().get()) {
            Some(permit) => {
                self.count_response(next.run(request).await).map(|body| PermitBody::wrap(body, permit))
            }
            None => Rejection::TooManyStreams { streams_max: self.watchers.count }.into_response(),
        }
    }

    fn shed(&self) -> Response {
        let overloaded = Rejection::Overloaded { requests_max: self.limits.requests_max };
        (axum::Extension(Shed(Arc::clone(&self.slots))), overloaded).into_response()
    }

    /// Takes a body. Returns its bytes, and the permit for their memory.
    async fn buffer_body(
        &self,
        body: &mut Body,
        closing: &CancellationToken,
        bytes_max: usize,
    ) -> Result<(Bytes, BodyMemory), Rejection> {
        tokio::select! {
            biased;
            read = body::read_whole(std::mem::take(body), bytes_max, &self.request_memory) => read,
            // Most bodies arrive with their head. Their futures should not contain the timers.
            rejection = async { Box::pin(self.body_is_late(closing)).await } => Err(rejection),
        }
    }

    /// Waits until the time for a request's body is over.
    async fn body_is_late(&self, closing: &CancellationToken) -> Rejection {
        let timeout = self.limits.body_timeout;
        sleep(timeout.min(CLOSING_BODY_TIMEOUT)).await;
        tokio::select! {
            biased;
            () = sleep(timeout.saturating_sub(CLOSING_BODY_TIMEOUT)) => Rejection::BodyTimeout { seconds: timeout.as_secs() },
            () = closing.cancelled() => Rejection::BodyTooSlow,
        }
    }

    /// Counts the response to a write. It is always sent: its client would repeat the write otherwise.
    fn count_write_response(&self, response: Response) -> Response {
        let bytes = HttpBody::size_hint(response.body()).lower();
        if bytes < COUNTED_RESPONSE_BYTES_MIN {
            return response;
        }
        let memory = self.response_memory.empty();
        memory.grow(bytes as usize);
        response.map(|body| PermitBody::wrap(body, memory))
    }

    /// Counts a large or streamed response until the client has read it.
    fn count_response(&self, response: Response) -> Response {
        let budget = &self.response_memory;
        match HttpBody::size_hint(response.body()).exact() {
            Some(bytes) if bytes < COUNTED_RESPONSE_BYTES_MIN => response,
            Some(_) if response.extensions().get::<CountedResponse>().is_some() => response,
            Some(bytes) => match budget.reserve(usize::try_from(bytes).unwrap_or(usize::MAX)) {
                Some(reserved) => response.map(|body| PermitBody::wrap(body, reserved)),
                None => Rejection::ResponseMemoryFull { bytes_max: budget.bytes_max() }.into_response(),
            },
            None => response.map(|body| body::budgeted_stream(body, budget.clone())),
        }
    }
}

/// Middleware: finishes a request even if its client disconnects. The task holds the request's permits until
/// then.
pub async fn run_to_completion(request: Request, next: Next) -> Response {
    match tokio::spawn(next.run(request)).await {
        Ok(response) => response,
        Err(error) => match error.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            // The runtime is shutting down.
            Err(_) => StatusCode::SERVICE_UNAVAILABLE.into_response(),
        },
    }
}
