//! The cluster to which a node belongs, and its decision about each new connection.
//!
//! A cluster has a random id. Nodes with different ids refuse each other, so two clusters never merge because an address was reused.
//!
//! A node with a new disk cannot know whether its cluster exists already, so it draws an id. With seed nodes, that id is
//! *provisional* for [`SETTLE_TIME`]. A node that has found no established cluster by then is a *founder*, like one without seed
//! nodes. A founder still joins another cluster in two cases, and the members of its own follow:
//!
//! - It meets one of its seed nodes for the first time, whichever side dials.
//! - A peer has it as a seed node, and as a member with the same name and address. It has lost its disk then.
//!
//! A node that has never heard of another member belongs to nobody yet. It joins whatever cluster its seed nodes have now. So does one
//! that has its identity from a seed node which has not become its member.

mod credentials;
#[cfg(feature = "server")]
pub(crate) mod twins;

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::model::{Address, Member, MemberState, NodeId};
use crate::protocol::link::with_name;
pub use credentials::{ClusterCredentials, Comparison};

/// The interval at which a node with a connection calls [`Belonging::settle`].
pub const SETTLE_TIME: Duration = Duration::from_secs(60);
/// The time after a start in which the node's own seed nodes go before a peer that takes it for a member.
const SEEDS_FIRST_TIME: Duration = Duration::from_secs(10);

/// The cluster of one node. `cluster`, `founding` and `source` are stored beside its data, and are in no backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Belonging {
    pub(crate) cluster: ClusterCredentials,
    pub(crate) founding: Option<Founding>,
    seeds: Vec<Address>,
    /// The address of a node whose cluster an operator has asked this node to join.
    pub(crate) wish: Option<Address>,
    /// The seed node from which this node has its identity, until that one is a member.
    pub(crate) source: Option<(Address, NodeId)>,
}

/// The state of a founder.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Founding {
    /// `ID@HOST:PORT`. A node that moves is no founder any more: it may now stand in the place of a stranger.
    place: Address,
    /// The seed nodes to which it has never had a connection.
    unmet: Vec<Address>,
}

/// The settings of a node that decide about its cluster.
#[derive(Debug)]
pub struct OwnPlace {
    place: Address,
    seeds: Vec<Address>,
}

impl OwnPlace {
    /// The node's own address counts as no seed node.
    pub fn new(id: &NodeId, address: &Address, seeds: &[Address]) -> OwnPlace {
        OwnPlace {
            place: with_name(id, address),
            seeds: seeds.iter().filter(|seed| *seed != address).cloned().collect(),
        }
    }

    fn founding(&self) -> Founding {
        Founding { place: self.place.clone(), unmet: self.seeds.clone() }
    }
}

/// The words of a node that dials.
#[derive(Debug)]
pub struct Caller<'a> {
    /// The result of its [`Belonging::shown_to`].
    pub cluster: &'a ClusterCredentials,
    /// Its advertised address.
    pub address: &'a Address,
    /// The result of its [`Belonging::expected_at`].
    pub expects: Option<&'a Address>,
}

impl Belonging {
    /// The first start on a disk.
    pub fn found(own: OwnPlace, random: [u8; 32]) -> Belonging {
        let cluster = ClusterCredentials::new(random, !own.seeds.is_empty());
        Belonging::stored(cluster, Some(own.founding())).restarted(own)
    }

    pub(crate) fn stored(cluster: ClusterCredentials, founding: Option<Founding>) -> Belonging {
        Belonging { cluster, founding, seeds: Vec::new(), wish: None, source: None }
    }

    /// A later start, perhaps with other settings.
    pub fn restarted(self, own: OwnPlace) -> Belonging {
        let mut founding = if self.cluster.is_provisional {
            Some(own.founding())
        } else {
            self.founding.filter(|it| it.place == own.place)
        };
        if let Some(founding) = &mut founding {
            founding.unmet.retain(|seed| own.seeds.contains(seed));
        }
        Belonging { cluster: self.cluster, founding, seeds: own.seeds, wish: None, source: self.source }
    }

    /// The identity in use.
    pub fn cluster(&self) -> &ClusterCredentials {
        &self.cluster
    }

    /// The identity with which this node dials an address. It is provisional if the node would join the cluster there.
    pub fn shown_to(&self, address: &Address) -> ClusterCredentials {
        ClusterCredentials {
            is_provisional: self.cluster.is_provisional || self.seeks(address),
            ..self.cluster.clone()
        }
    }

    /// Like [`Belonging::shown_to`], for a node without any member or connection. The seed node from which it has its identity may
    /// have lost its disk before they had exchanged their tables.
    pub fn shown_by_stranger_to(&self, address: &Address) -> ClusterCredentials {
        let shown = self.shown_to(address);
        ClusterCredentials { is_provisional: shown.is_provisional || self.seeds.contains(address), ..shown }
    }

    fn seeks(&self, address: &Address) -> bool {
        self.wish.as_ref() == Some(address)
            || self.founding.as_ref().is_some_and(|it| it.unmet.contains(address))
    }

    /// The member for which this node takes the one that answers at `dialled`. `known` is the record with that node's name.
    pub fn expected_at(&self, dialled: &Address, known: Option<&Member>) -> Option<Address> {
        let member =
            known.filter(|member| member.state <= MemberState::Down && self.seeds.contains(dialled))?;
        Some(with_name(&member.id, &member.address))
    }

    /// Decides about a connection that a peer has opened.
    pub fn answer(&self, caller: &Caller<'_>, uptime: Duration) -> Comparison {
        let is_expected = self.founding.as_ref().is_some_and(|it| {
            caller.expects == Some(&it.place) && (it.unmet.is_empty() || uptime >= SEEDS_FIRST_TIME)
        });
        match self.cluster.compare(caller.cluster, false) {
            Comparison::Different | Comparison::NotJoined if is_expected || self.seeks(caller.address) => {
                Comparison::Join
            }
            comparison => comparison,
        }
    }

    /// Both sides have accepted a connection. `addresses` are the peer's own one, and the dialled one.
    pub fn connected(&mut self, comparison: Comparison, peer: &ClusterCredentials, addresses: &[&Address]) {
        assert!(
            !matches!(comparison, Comparison::Different | Comparison::NotJoined),
            "a refused peer has no connection"
        );
        let finds_established = self.cluster.is_provisional && !peer.is_provisional;
        if comparison == Comparison::Join || comparison == Comparison::Same && finds_established {
            self.cluster = self.cluster.joined(peer);
        }
        self.founding.take_if(|_| comparison == Comparison::Join && finds_established);
        if let Some(founding) = &mut self.founding {
            founding.unmet.retain(|seed| !addresses.contains(&seed));
        }
        self.wish.take_if(|wish| addresses.contains(&&*wish));
    }

    /// This node has dialled the node with this name, with this result.
    pub fn dialled(&mut self, comparison: Comparison, address: &Address, name: &NodeId) {
        if comparison == Comparison::Join && self.seeds.contains(address) {
            self.source = Some((address.clone(), name.clone()));
        }
    }

    /// Whether this node is a stranger to the seed node at this address, although it has other members. That one may have lost its
    /// disk before the two had exchanged their tables (regression `hub_is_lost_at_the_first_call`). It holds only right after
    /// [`Belonging::follow_members`].
    pub fn is_stranger_to(&self, address: &Address) -> bool {
        self.source.as_ref().is_some_and(|(seed, _)| seed == address)
    }

    /// Must be called before each dial, and at the interval of [`SETTLE_TIME`].
    pub fn follow_members(&mut self, is_member: impl Fn(&NodeId) -> bool) {
        if self.source.as_ref().is_some_and(|(_, name)| is_member(name)) {
            self.source = None;
        }
    }

    /// Ends the time in which any node with a lower id can replace this one.
    pub fn settle(&mut self) {
        self.cluster.is_provisional = false;
    }
}

#[cfg(test)]
mod tests;
