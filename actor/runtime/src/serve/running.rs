//! The handle of a served node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tokio::sync::watch;

use super::asks::Asks;
use super::node::Node;
use super::remote::Remote;
use crate::{Actor, Address, Fatal, NoAnswer, NodeId};

/// A node that [`serve`](crate::serve) or a [`Service`](crate::Service) has started. Dropping it stops the node without waiting.
pub struct Running<A: Actor> {
    pub(super) asks: Arc<Asks<A::Request, A::Reply>>,
    pub(super) node: Arc<Node>,
    /// The result of the actor, once its disk and its port are closed.
    pub(super) end: watch::Sender<Option<Result<(), Fatal>>>,
}

impl<A: Actor> Running<A> {
    /// Sends a request and waits for the reply. Drop the future to give up.
    ///
    /// # Errors
    /// Too many requests are waiting, or the actor has failed or ended. [`Running::ended`] returns the cause of its end.
    pub async fn ask(&self, request: A::Request) -> Result<A::Reply, NoAnswer> {
        self.asks.ask(request).await
    }

    /// The address under which others reach this node. In place of port 0, it has the port that the system chose.
    pub fn address(&self) -> &Address {
        &self.node.transport.address
    }

    /// The members that this node knows, including itself.
    pub fn members(&self) -> BTreeMap<NodeId, Address> {
        self.node.addresses.borrow().clone()
    }

    /// Tells this node of a member, or of its new address. The change is durable, and overrides the members of later starts.
    ///
    /// # Errors
    /// The name or the address is invalid or taken, the cluster has 128 members, or the disk fails.
    pub async fn add_member(&self, id: &str, address: &str) -> Result<(), Fatal> {
        self.node.set_member(NodeId::new(id)?, Some(Address::new(address)?)).await?;
        Ok(())
    }

    /// Lets this node durably forget a member, for example one that has died. The other nodes need the same call.
    ///
    /// # Errors
    /// The name is invalid or that of this node, or the disk fails.
    pub async fn remove_member(&self, id: &str) -> Result<(), Fatal> {
        self.node.set_member(NodeId::new(id)?, None).await?;
        Ok(())
    }

    /// Joins the cluster of the [`Service`](crate::Service) at `host:port`: this node and all its members add each other. A
    /// member with a new address announces it in the same way.
    ///
    /// # Errors
    /// A member is unreachable or refuses. The others have added this node; repeat the call later.
    pub async fn join(&self, address: &str) -> Result<(), Fatal> {
        let (mut waiting, mut result) = (vec![Address::new(address)?], Ok(()));
        let mut known = BTreeSet::from([self.node.id().clone()]);
        while let Some(next) = waiting.pop() {
            let members = self.tell(next, Some(self.address().clone())).await;
            for (id, address) in members.map_err(|error| result = Err(error)).unwrap_or_default() {
                if known.insert(id.clone()) {
                    self.node.set_member(id, Some(address.clone())).await?;
                    waiting.push(address);
                }
            }
        }
        result
    }

    /// Leaves the cluster: this node and all its members remove each other. The actor runs on alone.
    ///
    /// # Errors
    /// A member is unreachable or refuses. The others have removed this node; repeat the call later.
    pub async fn leave(&self) -> Result<(), Fatal> {
        let mut result = Ok(());
        for (id, address) in self.members().into_iter().filter(|(id, _)| id != self.node.id()) {
            match self.tell(address, None).await {
                Ok(_) => drop(self.node.set_member(id, None).await?),
                Err(error) => result = Err(error),
            }
        }
        result
    }

    async fn tell(&self, member: Address, own: Option<Address>) -> Result<BTreeMap<NodeId, Address>, Fatal> {
        Ok(Remote::<()>::with_credentials(member, self.node.credentials.clone())
            .set_member(self.node.id().clone(), own)
            .await?)
    }

    /// Counts since the start, such as `restarts`, `connections_refused`, `peer_frames_dropped_queue_full` and
    /// `peer_frames_dropped_unreachable`.
    pub fn counters(&self) -> BTreeMap<&'static str, u64> {
        let own = [("restarts", &self.node.restarts), ("connections_refused", &self.node.refusals)];
        let shared = self.node.transport.counters.all().into_iter();
        // Only the store tells the reasons of refusals apart.
        let shared = shared.filter(|(name, _)| !name.starts_with("peer_refused_"));
        shared.chain(own.map(|(name, count)| (name, count.load(Ordering::Relaxed)))).collect()
    }

    /// Waits until the actor has stopped itself or has failed for good, and its disk and its port are closed. Cancel safe.
    ///
    /// # Errors
    /// The text of the error that ended the actor.
    pub async fn ended(&self) -> Result<(), Fatal> {
        match &*self.end.subscribe().wait_for(Option::is_some).await? {
            Some(Err(error)) => Err(error.to_string().into()),
            _ => Ok(()),
        }
    }

    /// Stops the actor after its current turn, and closes its disk and its port. Its last messages get up to 4 s to leave.
    ///
    /// # Errors
    /// The actor had ended with an error or a panic.
    pub async fn stop(self) -> Result<(), Fatal> {
        self.asks.close();
        let text = self.ended().await;
        self.end.send_replace(None).unwrap_or(text)
    }
}

impl<A: Actor> Drop for Running<A> {
    fn drop(&mut self) {
        self.asks.close();
    }
}
