//! Keeps long reads off the threads of connections.
//!
//! A read begins on the thread of its client. Once its [meter](super::read_meter) calls it long, it begins again on a blocking
//! thread. The meter counts rows and bytes, not time, so a simulated node decides as a real one does.

use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

use tokio::sync::Notify;

use super::error::{Detour, StoreError};
use super::read_meter::ReadMeter;
use super::reply_room::ReplyRoom;
use super::state::Store;
use super::transaction::KeyTransaction;

#[derive(Default)]
struct WakeSignal(Notify);

impl Store {
    /// Like [`Store::view`], but fails with [`Detour::LongRead`] in place of a long read.
    pub(crate) fn view_briefly<T>(
        &self,
        code: impl Fn(&mut KeyTransaction<'_>) -> T,
    ) -> impl Future<Output = Result<T, StoreError>> {
        self.view(move |transaction| {
            transaction.set_meter(ReadMeter::Brief(0));
            code(transaction)
        })
    }

    /// Like [`Store::view`], on a blocking thread. The bytes that it reads take `room`.
    pub(crate) async fn view_at_length<T: Send + 'static>(
        &self,
        room: &Arc<ReplyRoom>,
        code: impl Fn(&mut KeyTransaction<'_>) -> T + Clone + Send + Sync + 'static,
    ) -> Result<T, StoreError> {
        loop {
            let (store, own, code) = (self.clone(), Arc::clone(room), code.clone());
            let metered = move |transaction: &mut KeyTransaction<'_>| {
                transaction.set_meter(ReadMeter::Long(Arc::clone(&own), 0));
                code(transaction)
            };
            let result = self.on_blocking_threads(async move { store.view(metered).await }).await?;
            match result.as_ref().err().and_then(StoreError::detour) {
                Some(&Detour::Room(bytes)) => room.reserve(self, bytes).await?,
                _ => return result,
            }
        }
    }

    /// Polls `work` on blocking threads. It occupies none while it waits, for example for the keys of other nodes.
    async fn on_blocking_threads<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, StoreError> {
        let (mut work, signal) = (Box::pin(work), Arc::<WakeSignal>::default());
        loop {
            let permit = Arc::clone(&self.0.long_reads).acquire_owned().await.expect("it is never closed");
            let waker = Waker::from(Arc::clone(&signal));
            let poll = move |_: &Store| {
                let _permit = permit;
                Ok((work.as_mut().poll(&mut Context::from_waker(&waker)), work))
            };
            match self.blocking(poll).await? {
                (Poll::Ready(result), _) => return Ok(result),
                (Poll::Pending, rest) => work = rest,
            }
            signal.0.notified().await;
        }
    }
}

impl Wake for WakeSignal {
    fn wake(self: Arc<Self>) {
        self.0.notify_one();
    }
}
