//! The commands of a client that are on their way. Its writes, and the short reads between them, wait for the disk together.
//! Their replies keep their order.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use tokio::sync::SemaphorePermit;

use super::call::CallEffects;
use super::catalogue::CommandKind;
use super::clients::{ClientCounters, ClientEvent};
use super::job::{ClientJob, JobClient, JobOutcome, JobResult, RedisCommand, RedisJob};
use super::job_order::JobOrder;
use super::reply::{RedisReply, ReplyResult};
use super::shared::RedisShared;
use super::strings::sum_reply;
use super::{forward, split};
use crate::driver::PendingReply;
use crate::model::notice::Notice;
use crate::model::{Reply, Version};
use crate::store::{Cause, PendingTransaction, StoreError};

/// Maximum number of commands that are on their way.
const PIPELINED_MAX: usize = 512;
/// A longer write runs as a transaction, because other clients can overtake only those.
const BLIND_WORDS_MAX: usize = 64;
/// Maximum number of consecutive reads that travel. Further ones are cheaper on a snapshot, even after a wait.
const READS_IN_A_ROW_MAX: usize = 4;

pub(super) struct Pipeline<'a> {
    shared: &'a Arc<RedisShared>,
    counters: &'a ClientCounters,
    client_id: u64,
    pending: VecDeque<PendingJob<'a>>,
    /// Set while transactions are on their way.
    transactions: Option<JobOrder>,
    /// The number of reads among them.
    reads: usize,
    /// Messages that the other nodes have yet to get.
    notices: Vec<Notice>,
}

enum PendingJob<'a> {
    Done(RedisReply, CallEffects),
    /// A write that needs no old value, with the name of its command.
    Blind(&'static str, JobOutcome, Result<PendingReply, StoreError>, SemaphorePermit<'a>),
    Transaction(Arc<ClientJob>, PendingTransaction<JobOutcome>, SemaphorePermit<'a>),
}

impl PendingJob<'_> {
    fn is_write(&self) -> bool {
        match self {
            PendingJob::Done(..) => false,
            PendingJob::Blind(..) => true,
            PendingJob::Transaction(job, ..) => !job.job.is_read(),
        }
    }
}

impl<'a> Pipeline<'a> {
    pub fn new(shared: &'a Arc<RedisShared>, counters: &'a ClientCounters, client_id: u64) -> Pipeline<'a> {
        Pipeline {
            shared,
            counters,
            client_id,
            pending: VecDeque::new(),
            transactions: None,
            reads: 0,
            notices: Vec::new(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    pub fn is_full(&self) -> bool {
        self.pending.len() >= PIPELINED_MAX
    }

    /// Adds a reply that is known already.
    pub fn add_reply(&mut self, reply: RedisReply) {
        self.pending.push_back(PendingJob::Done(reply, CallEffects::default()));
    }

    /// Whether a read travels with the writes before it. Otherwise it waits until they are durable, and reads a snapshot.
    pub fn takes_read(&self, read: &RedisCommand) -> bool {
        let store = &self.shared.store;
        // The reply to a read must never be the one that exceeds the limit of a pipeline.
        let reads_max = store.byte_budget().pipeline_bytes_max() / 2 / Version::VALUE_BYTES_MAX;
        let mut last_jobs = self.pending.iter().rev().take(READS_IN_A_ROW_MAX);
        // With placement rules, a key of another node would make each later write wait alone.
        last_jobs.any(PendingJob::is_write)
            && self.reads < reads_max
            && read.reads_one_value()
            && !store.is_partitioned()
    }

    /// Sends a job to the node. If too many requests wait for it, the earlier replies go to `out` first.
    pub async fn send(
        &mut self,
        job: RedisJob,
        client: JobClient<'_>,
        out: &mut (impl FnMut(RedisReply) + Send),
    ) {
        let store = &self.shared.store;
        let permit = match store.try_reserve(1) {
            Some(permit) => permit,
            None => {
                Box::pin(self.finish(out)).await;
                store.reserve(1).await
            }
        };
        // A blind write would overtake a transaction that has to run again.
        if let (RedisJob::Single(command), None) = (&job, &self.transactions)
            && matches!(command.spec.kind, CommandKind::Blind(_))
            && command.words.len() <= BLIND_WORDS_MAX
            && let Some((outcome, request)) =
                store.plan_blind(|transaction| job.run(transaction, self.shared, client))
        {
            let pending = match request {
                Some(request) => {
                    PendingJob::Blind(command.spec.name, outcome, store.start(request).await, permit)
                }
                None => PendingJob::Done(outcome.reply, outcome.effects),
            };
            return self.pending.push_back(pending);
        }
        let order = self.transactions.get_or_insert_with(|| JobOrder::of_pipeline(self.shared));
        self.reads += usize::from(job.is_read());
        let job = ClientJob::new(job, client);
        let transaction = order.begin(self.shared, Arc::clone(&job));
        self.pending.push_back(PendingJob::Transaction(job, transaction, permit));
    }

    /// Runs a job in the node's turn, and waits for it. The pipeline must be empty.
    pub async fn run(
        &mut self,
        job: RedisJob,
        client: JobClient<'_>,
    ) -> Result<(RedisReply, u8), StoreError> {
        let (store, job) = (&self.shared.store, ClientJob::new(job, client));
        let permit = store.reserve(1).await;
        let result =
            store.commit(JobOrder::of_pipeline(self.shared).begin(self.shared, Arc::clone(&job))).await;
        drop(permit);
        let JobOutcome { reply, effects, database } = match result {
            Err(error) if error.is_put_off() => Box::pin(forward::run(self.shared, job, error)).await?,
            result => result?,
        };
        self.apply(effects);
        self.send_notices().await;
        Ok((reply, database))
    }

    /// Runs a job that only reads. The pipeline must be empty. Returns the reply and the client's database.
    pub async fn view(
        &mut self,
        job: RedisJob,
        client: JobClient<'_>,
    ) -> Result<(RedisReply, u8), StoreError> {
        let (shared, is_timed) = (&**self.shared, job.commands()[0].spec.collection().is_some());
        let run = if is_timed { RedisJob::run_timed } else { RedisJob::run };
        let read = shared.store.view_briefly(|transaction| run(&job, transaction, shared, client)).await;
        let outcome = match read {
            Ok(outcome) if client.room.admits_read(outcome.reply.size()) => outcome,
            first => Box::pin(finish_read(self.shared, ClientJob::new(job, client), first)).await?,
        };
        self.apply(outcome.effects);
        Ok((outcome.reply, outcome.database))
    }

    /// Waits for all jobs, and gives their replies to `out`.
    pub async fn finish(&mut self, out: &mut (impl FnMut(RedisReply) + Send)) {
        let store = &self.shared.store;
        while let Some(pending) = self.pending.pop_front() {
            let result = match pending {
                PendingJob::Done(reply, effects) => Ok((reply, effects)),
                PendingJob::Blind(_, _, Err(error), _) => Err(error),
                PendingJob::Blind(name, outcome, Ok(reply), _permit) => match store.finish_steps(reply).await
                {
                    // Only the node knows the sum of an increment.
                    Ok(Reply::Value(Some(sum))) => Ok((sum_reply(name, sum.value).into(), outcome.effects)),
                    reply => reply.map(|_| (outcome.reply, outcome.effects)),
                },
                PendingJob::Transaction(job, pending, permit) => {
                    let result = match Box::pin(store.try_commit(pending)).await {
                        Err(error) if error.is_put_off() => {
                            drop(permit);
                            Box::pin(self.run_put_off(job, error)).await
                        }
                        result => result,
                    };
                    result.map(|outcome| (outcome.reply, outcome.effects))
                }
            };
            let reply = result.map_err(|error| self.shared.refusal(error)).map(|(reply, effects)| {
                self.apply(effects);
                reply
            });
            out(reply.into());
        }
        (self.transactions, self.reads) = (None, 0);
        if !self.notices.is_empty() {
            Box::pin(self.send_notices()).await;
        }
    }

    /// Runs a job that the node has put off, and those that it has skipped since. Returns the result of the first.
    async fn run_put_off(&mut self, job: Arc<ClientJob>, error: StoreError) -> JobResult {
        let (mut jobs, mut places) = (vec![job], Vec::new());
        for place in &mut self.pending {
            if let PendingJob::Transaction(job, pending, _) = place
                && self.transactions.as_ref().is_some_and(|order| order.has_skipped(pending))
            {
                jobs.push(Arc::clone(job));
                // Other clients must not wait for its permit meanwhile.
                *place = PendingJob::Done(RedisReply::Null, CallEffects::default());
                places.push(place);
            }
        }
        let mut results = forward::run_all(self.shared, &jobs, error).await;
        for (place, result) in places.into_iter().zip(results.drain(1..)) {
            *place = match result {
                Ok(outcome) => PendingJob::Done(outcome.reply, outcome.effects),
                Err(error) => {
                    PendingJob::Done(Err(self.shared.refusal(error)).into(), CallEffects::default())
                }
            };
        }
        results.remove(0)
    }

    pub fn apply(&mut self, effects: CallEffects) {
        if let Some(slow) = effects.slow
            && let Some(client) = self.shared.clients.lock().connected.get(&self.client_id)
        {
            self.shared.slow_log.lock().add(self.shared.store.now(), *slow, client);
        }
        self.counters.add(ClientEvent::Hit, effects.hits);
        self.counters.add(ClientEvent::Miss, effects.misses);
        for (channel, message) in effects.published {
            self.shared.channels.lock().publish(&channel, &message);
            self.notices.push(Notice::Published { channel, message });
        }
    }

    async fn send_notices(&mut self) {
        let notices = std::mem::take(&mut self.notices);
        // Any other error means that the node stops.
        while !notices.is_empty()
            && let Err(error) = self.shared.store.broadcast(notices.clone()).await
            && matches!(error.cause(), Cause::Busy(_))
        {
            self.shared.store.sleep(std::time::Duration::from_millis(1)).await;
        }
    }
}

/// Goes on with a read that is long, needs another node, or has found no room for its reply.
async fn finish_read(shared: &Arc<RedisShared>, job: Arc<ClientJob>, mut result: JobResult) -> JobResult {
    loop {
        result = match result {
            Ok(outcome) => {
                let size = outcome.reply.size();
                if job.room.admits_read(size) {
                    return Ok(outcome);
                }
                drop(outcome);
                job.room.reserve(&shared.store, size).await?;
                job.view_at_length(shared).await
            }
            Err(error) if error.is_long_read() => job.view_at_length(shared).await,
            Err(error) if error.is_put_off() => {
                Ok(split::read_elsewhere(shared, Arc::clone(&job), error).await?)
            }
            Err(error) => return Err(error),
        };
    }
}

/// Runs the pieces of each command. The failure of a node is the reply to each command that has a piece there.
pub(super) async fn run_split(
    shared: &RedisShared,
    pipeline: &mut Pipeline<'_>,
    client: JobClient<'_>,
    commands: Vec<Vec<RedisCommand>>,
) -> ReplyResult {
    let pieces: Vec<&RedisCommand> = commands.iter().flatten().collect();
    let keys = pieces.iter().map(|piece| shared.key(client.rights, client.database, &piece.words[1]));
    let keys = keys.collect::<Result<Vec<_>, _>>()?;
    let mut replies = BTreeMap::new();
    for group in shared.store.group_by_node(&keys).await? {
        let commands = group.iter().map(|place| pieces[*place].clone()).collect();
        let own = match pipeline.run(RedisJob::Exec { commands, watched: BTreeMap::new() }, client).await {
            Ok((RedisReply::Array(own), _)) => own,
            Ok((other, _)) => unreachable!("a transaction without watched keys has answered {other}"),
            Err(error) => vec![Err(error.into()).into(); group.len()],
        };
        replies.extend(group.into_iter().zip(own));
    }
    let mut replies = replies.into_values();
    Ok(RedisReply::Array(
        commands.iter().filter_map(|own| replies.by_ref().take(own.len()).reduce(split::join)).collect(),
    ))
}
