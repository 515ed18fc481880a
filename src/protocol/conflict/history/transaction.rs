//! A transaction of a history: a version, its hash, and its place in the graph.

use std::sync::LazyLock;

use blake3::hazmat::{ContextKey, HasherExt, hash_derive_key_context};

use crate::model::{
    Causality, Dot, Edit, EditKind, Parent, Stamp, TransactionId, Version, VersionVector, WallTime,
};
use crate::storage::{format1, rows};

use bytes::Bytes;

/// A full write, a patch or a delete, with references to the transactions it was made on top of.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Transaction {
    /// Hash of all other fields. Children store it to identify their parents.
    pub id: TransactionId,
    /// Dot of the version.
    pub dot: Dot,
    /// Time of the write, by the writer's hybrid clock.
    pub stamp: Stamp,
    /// Time when the writer joined the cluster. It ranks branches whose sides are equally large.
    pub author_joined: WallTime,
    /// The heads that the writer saw, in ascending order.
    pub parents: Vec<Parent>,
    /// All ancestors, if the transaction can be shown without them.
    pub vector: Option<VersionVector>,
    /// The effect on the value.
    pub kind: EditKind,
    /// Media type of the value.
    pub content_type: String,
    /// Deadline of the value.
    pub expires_at: Option<WallTime>,
    /// The client's bytes.
    pub bytes: Bytes,
    /// The timestamp of the latest majority edit among this one and its ancestors.
    pub(super) majority: Option<Stamp>,
    /// The causal metadata of a version that was written before the key had this policy.
    of_other_policy: Option<Causality>,
    /// Whether `bytes` may lack the value. Children then name the transaction by its dot alone.
    pub(super) is_outline: bool,
}

impl Transaction {
    /// Reads a version. A version written before the key had this policy counts as a full write or delete without
    /// parents.
    pub fn read(version: &Version) -> Transaction {
        let (kind, parents, vector) = match version.causality.edit() {
            Some(edit) => (edit.kind, edit.parents.clone(), edit.vector.clone()),
            None if version.tombstone => (EditKind::Delete, Vec::new(), None),
            None => (EditKind::Full, Vec::new(), None),
        };
        Transaction {
            id: id(version),
            dot: version.dot,
            stamp: version.stamp,
            author_joined: version.author_joined,
            parents,
            vector,
            kind,
            content_type: version.content_type.clone(),
            expires_at: version.expires_at,
            bytes: version.value.clone(),
            majority: version.causality.majority(),
            of_other_policy: version.causality.edit().is_none().then(|| version.causality.clone()),
            is_outline: false,
        }
    }

    /// Whether this is the transaction with this id. One that was converted from format 1 also has its id of then.
    pub(crate) fn has_id(&self, id: TransactionId) -> bool {
        self.is_outline || self.id == id || self.id_in_format_1() == id
    }

    fn id_in_format_1(&self) -> TransactionId {
        let edit = || Edit { kind: self.kind, parents: self.parents.clone(), vector: self.vector.clone() };
        format1::transaction_id(&Version {
            stamp: self.stamp,
            dot: self.dot,
            author_joined: self.author_joined,
            causality: self
                .of_other_policy
                .clone()
                .unwrap_or_else(|| Causality::Transaction(Box::new(edit()))),
            votes: 0,
            vote_winner: None,
            tombstone: self.of_other_policy.is_some() && self.kind == EditKind::Delete,
            expires_at: self.expires_at,
            content_type: self.content_type.clone(),
            value: self.bytes.clone(),
        })
    }

    /// The reference that a child stores.
    pub fn as_parent(&self) -> Parent {
        Parent { id: self.id, dot: self.dot }
    }
}

/// The causal metadata of a new transaction on top of `parents`, which may be in any order.
///
/// `vector` names all ancestors. It is left out for patches, for the first transaction of a key, and if it
/// has more than [`VersionVector::ORIGINS_MAX`] origins.
pub fn causality(kind: EditKind, parents: &[Parent], vector: &VersionVector) -> Causality {
    let mut parents = parents.to_vec();
    parents.sort();
    let can_stand_alone = !matches!(kind, EditKind::Patch { .. }) && !parents.is_empty();
    let vector = (can_stand_alone && vector.len() <= VersionVector::ORIGINS_MAX).then(|| vector.clone());
    Causality::Transaction(Box::new(Edit { kind, parents, vector }))
}

/// Whether a node can have written a transaction with this metadata and a value of `len` bytes.
pub fn is_well_formed(edit: &Edit, len: usize) -> bool {
    let is_effect_possible = match edit.kind {
        EditKind::Full => true,
        EditKind::Delete => len == 0,
        EditKind::Patch { offset } => {
            let end = offset.checked_add(len as u64);
            end.is_some_and(|end| end <= Version::VALUE_BYTES_MAX as u64)
        }
    };
    is_effect_possible
        && edit.parents.len() <= Edit::PARENTS_MAX
        && edit.parents.windows(2).all(|pair| pair[0] < pair[1])
        && edit.vector.as_ref().is_none_or(|vector| vector.len() <= VersionVector::ORIGINS_MAX)
}

/// The mark of a majority edit is no part of the id, so earlier releases can import such transactions without it.
fn id(version: &Version) -> TransactionId {
    static CONTEXT: LazyLock<ContextKey> =
        LazyLock::new(|| hash_derive_key_context("reknit 2026-12 id of a transaction"));
    let mut header = Vec::with_capacity(256);
    header.extend_from_slice(&version.stamp.millis.to_be_bytes());
    header.extend_from_slice(&version.stamp.counter.to_be_bytes());
    header.extend_from_slice(&rows::encode_dot(version.dot));
    header.extend_from_slice(&version.author_joined.0.to_be_bytes());
    header.extend_from_slice(&[u8::from(version.tombstone), u8::from(version.expires_at.is_some())]);
    header.extend_from_slice(&version.expires_at.map_or(0, |deadline| deadline.0).to_be_bytes());
    header.extend_from_slice(&(version.content_type.len() as u64).to_be_bytes());
    header.extend_from_slice(version.content_type.as_bytes());
    rows::encode_unmarked(&mut header, &version.causality);
    let mut hasher = blake3::Hasher::new_from_context_key(&CONTEXT);
    hasher.update(&(header.len() as u64).to_be_bytes());
    hasher.update(&header);
    hasher.update(&version.value);
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&hasher.finalize().as_bytes()[..16]);
    TransactionId(u128::from_be_bytes(bytes))
}
