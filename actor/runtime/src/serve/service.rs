//! The settings of a served node, and its start.

use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::{Semaphore, oneshot, watch};

use super::asks::{Asks, RemoteAsks};
use super::credentials::Credentials;
use super::members::{Addresses, Members};
use super::node::Node;
use super::port::{CLIENTS_MAX, Port};
use super::running::Running;
use super::supervisor::{Restarts, Supervisor};
use crate::mailbox::mailbox;
use crate::transport::Registry;
use crate::{Actor, Address, Fatal, NodeId};

/// Maximum time for the last messages to leave their queues, and again for the connections to close.
const FAREWELL_MAX: Duration = Duration::from_secs(2);

/// Starts the node `id` of a cluster. `members` are the names and addresses of all nodes, including this one.
///
/// Its connections are neither authenticated nor encrypted, so use a network that you trust. A [`Service`] adds a secret,
/// supervision and clients in other processes.
///
/// # Errors
/// A name or an address is invalid, the address is in use, the disk cannot be opened, or [`Actor::open`] fails.
pub async fn serve<A>(
    id: &str,
    members: &[(&str, &str)],
    data_dir: impl AsRef<Path>,
    config: A::Config,
) -> Result<Running<A>, Fatal>
where
    A: Actor<Config: Send, Request: Send, Reply: Send> + 'static,
{
    Service { takes_clients: false, ..Service::new(id, members, data_dir).insecure() }.start(config).await
}

/// The settings of a node. The actor and its connections each get a thread. Events go to the crate `tracing`.
///
/// ```no_run
/// # use reknit_actor::{Actor, Fatal, Service};
/// # async fn run<Counter: Actor<Config = (), Request = u64, Reply = u64> + 'static>() -> Result<(), Fatal> {
/// let node = Service::<Counter>::new("b", &[("b", "10.0.0.2:7400")], "data")
///     .secret(std::fs::read("cluster.secret")?)
///     .supervised(10)
///     .remote_asks()
///     .start(())
///     .await?;
/// node.join("10.0.0.1:7400").await?;
/// node.ended().await
/// # }
/// ```
#[must_use]
pub struct Service<A: Actor> {
    id: String,
    members: Vec<(String, String)>,
    data_dir: PathBuf,
    listen: Option<String>,
    secret: Option<Vec<u8>>,
    tls: Option<[PathBuf; 3]>,
    is_insecure: bool,
    takes_clients: bool,
    restarts: Option<Restarts<A::Config>>,
    remote_asks: Option<fn(SharedAsks<A>) -> RemoteAsks>,
}

type SharedAsks<A> = Arc<Asks<<A as Actor>::Request, <A as Actor>::Reply>>;
/// A node whose threads run, and the signal that its actor has opened.
type Started<A> = Result<(Running<A>, oneshot::Receiver<()>), Fatal>;

impl<A: Actor<Config: Send, Request: Send, Reply: Send> + 'static> Service<A> {
    /// The node `id`. `members` are the names and addresses of the nodes that it begins with, including itself. Its own port
    /// may be 0; [`Running::address`] then has the one that the system chose.
    pub fn new(id: &str, members: &[(&str, &str)], data_dir: impl AsRef<Path>) -> Self {
        Service {
            id: id.to_owned(),
            members: members.iter().map(|&(id, address)| (id.into(), address.into())).collect(),
            data_dir: data_dir.as_ref().to_owned(),
            listen: None,
            secret: None,
            tls: None,
            is_insecure: false,
            takes_clients: true,
            restarts: None,
            remote_asks: None,
        }
    }

    /// Listens on another address than the one that peers use, such as `0.0.0.0:7400`.
    pub fn listen(self, address: &str) -> Self {
        Service { listen: Some(address.to_owned()), ..self }
    }

    /// Admits only peers and clients that know this secret of at least 32 random bytes, and encrypts all traffic. Each of them
    /// can change the members.
    pub fn secret(self, secret: impl Into<Vec<u8>>) -> Self {
        Service { secret: Some(secret.into()), ..self }
    }

    /// Uses TLS with these PEM files, which are read at the start. Needs the feature `tls`. Peers and clients must show a
    /// certificate of the authority, and each of them can change the members. That of a node names its host and `ID.node.reknit`.
    #[cfg(feature = "tls")]
    pub fn tls<P: AsRef<Path>>(self, certificate: P, key: P, authority: P) -> Self {
        Service { tls: Some([certificate, key, authority].map(|path| path.as_ref().to_owned())), ..self }
    }

    /// Allows a port that other hosts can reach without a secret or TLS.
    pub fn insecure(self) -> Self {
        Service { is_insecure: true, ..self }
    }

    /// Opens the actor again from its disk after an error or a panic, up to this many times in a row. The wait doubles from
    /// 100 ms to 10 s. A minute without a failure ends the row. Requests that the failed actor had got end with
    /// [`NoAnswer::Stopped`](crate::NoAnswer::Stopped), and new ones wait.
    pub fn supervised(self, restarts_max: u32) -> Self
    where
        A::Config: Clone,
    {
        Service { restarts: Some((restarts_max, Clone::clone)), ..self }
    }

    /// Answers the requests of a [`Remote`](crate::Remote), on up to 512 connections.
    pub fn remote_asks(self) -> Self
    where
        A::Request: DeserializeOwned,
        A::Reply: Serialize,
    {
        Service { remote_asks: Some(Asks::remote), ..self }
    }

    /// Starts the node, and waits until its actor has opened.
    ///
    /// # Errors
    /// Those of [`serve`]. Also fails if the secret is too short, or missing on a port that other hosts can reach.
    pub async fn start(self, config: A::Config) -> Result<Running<A>, Fatal> {
        let (started, has_started) = oneshot::channel();
        let thread = thread::Builder::new().name(format!("network {}", NodeId::new(&self.id)?));
        thread.spawn(move || {
            let mut started = Some(started);
            if let (Err(error), Some(started)) = (self.run(config, &mut started), started) {
                let _ = started.send(Err(error));
            }
        })?;
        let (running, has_opened) = has_started.await??;
        match has_opened.await {
            Ok(()) => Ok(running),
            Err(_) => Err(running.stop().await.expect_err("only an error comes before the opening")),
        }
    }

    /// Runs the connections until the actor has ended. They have a runtime of their own, so that a busy caller delays no keepalive.
    fn run(self, config: A::Config, started: &mut Option<oneshot::Sender<Started<A>>>) -> Result<(), Fatal> {
        let (id, credentials) = (NodeId::new(&self.id)?, Credentials::new(self.secret.as_deref())?);
        #[cfg(feature = "tls")]
        let credentials =
            credentials.with_tls(self.tls.as_ref().map(|files| files.each_ref().map(PathBuf::as_path)))?;
        let (listener, given) = self.bind()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let entered = runtime.enter();
        let listener = tokio::net::TcpListener::from_std(listener)?;
        let (node, inbox) = Node::new(id, Members::open(&self.data_dir, given)?, credentials)?;
        drop(entered);

        let (mailbox, requests) = mailbox();
        let ((opened, has_opened), (ended, has_ended)) = (oneshot::channel(), oneshot::channel());
        let supervisor = Supervisor::<A> {
            node: node.clone(),
            inbox,
            requests,
            data_dir: self.data_dir,
            opened: Some(opened),
        };
        let thread = thread::Builder::new().name(format!("actor {}", self.id));
        thread.spawn(move || drop(ended.send(supervisor.run(config, self.restarts))))?;

        let (asks, end) = (Asks::new(mailbox), watch::Sender::new(None));
        let clients = self.takes_clients.then(|| Arc::new(Semaphore::new(CLIENTS_MAX)));
        let port =
            Port { node: node.clone(), clients, asks: self.remote_asks.map(|remote| remote(asks.clone())) };
        let running = Running { asks, node: node.clone(), end: end.clone() };
        started.take().map(|started| started.send(Ok((running, has_opened))));
        let result = runtime.block_on(async {
            let listening = tokio::spawn(port.listen(listener));
            let result = has_ended.await;
            listening.abort();
            // Meanwhile, the tasks of clients write the last replies.
            let _ = listening.await;
            tokio::task::yield_now().await;
            node.transport.wait_while(FAREWELL_MAX, Registry::has_frames).await;
            node.transport.stop(FAREWELL_MAX).await;
            result
        });
        runtime.shutdown_timeout(FAREWELL_MAX);
        end.send_replace(Some(result.unwrap_or_else(|_| Err("the actor panicked".into()))));
        Ok(())
    }

    /// Checks the members and opens the port.
    fn bind(&self) -> Result<(TcpListener, Addresses), Fatal> {
        let Service { id, members, .. } = self;
        let own = members.iter().find(|(name, _)| name == id);
        let (_, own) = own.ok_or_else(|| format!("node {id} is not among the members {members:?}"))?;
        let any_port = own.strip_suffix(":0");
        if any_port.is_none() {
            Address::new(own)?;
        }
        let listen = self.listen.as_ref().unwrap_or(own);
        let listener =
            TcpListener::bind(listen).map_err(|error| format!("cannot listen on {listen}: {error}"))?;
        listener.set_nonblocking(true)?;
        let local = listener.local_addr()?;
        if self.secret.is_none() && self.tls.is_none() && !local.ip().to_canonical().is_loopback() {
            let risk = format!("everybody who reaches {local} can act as a member");
            if !self.is_insecure {
                return Err(format!("{risk}; call Service::secret, or Service::insecure").into());
            }
            tracing::warn!(node = %id, event = "no-secret", "{risk}; use Service::secret");
        }
        let chosen = any_port.map(|host| format!("{host}:{}", local.port()));
        let mut known = Addresses::new();
        for (name, address) in members {
            let address = Address::new(chosen.as_ref().filter(|_| name == id).unwrap_or(address))?;
            if known.values().any(|other| *other == address)
                || known.insert(NodeId::new(name)?, address.clone()).is_some()
            {
                return Err(
                    format!("the name or the address of member {name} at {address} is given twice").into()
                );
            }
        }
        Ok((listener, known))
    }
}
