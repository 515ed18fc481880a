//! Causal metadata: the versions of a key that the writer of a new version had seen.
//!
//! The policy `lww` (last writer wins) needs no causal metadata, because it orders versions by their timestamps. The
//! other conflict policies store it with each version, so a version can be merged without any information beside it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::cell::Cell;
use super::counter::Counter;
use super::dot::{Dot, Origin};
use super::dots::DotSet;
use super::placement::PartitionId;
use super::time::Stamp;

/// The causal metadata of a version, as far as the conflict policy of its key needs it.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub enum Causality {
    /// Policy `lww`: the order of versions decides. Versions that were written before their key got another policy
    /// have no metadata either.
    #[default]
    None,
    /// Policy `siblings`: the dots of all versions that this version replaces.
    Replaces(DotSet),
    /// Policy `history`: the version is a transaction in a graph.
    Transaction(Box<Edit>),
    /// Policy `counter` below cluster level 3: the state of the counter.
    Counter(Box<Counter>),
    /// Policies `lww` and `counter`: increments and changes of the deadline.
    Cell(Box<Cell>),
    /// The item of a queue: the last write of its transaction in each other partition, in the order of
    /// these. It does not change the order of versions.
    After(Vec<(PartitionId, Dot)>),
    /// Policy `history`: the version is no transaction, but tells a member's side in a fork.
    Side(Box<SideNote>),
    /// Policy `history`: a transaction that is a majority edit, or is based on one.
    Majority(Box<MajorityEdit>),
    /// Policy `history`: the version is no transaction, but the word of a member that two branches
    /// come from one side.
    Together(Box<SideNote>),
    /// Policy `siblings`, from cluster level 11 on: like [`Causality::Replaces`], and also replaces plain versions.
    Succeeds(Box<Succession>),
}

/// The versions that a sibling replaces.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Succession {
    /// Their dots.
    pub dots: DotSet,
    /// It also replaces each [plain](Causality::is_plain) version up to this timestamp. A plain version does not name those that it
    /// has replaced, so no later write could name them either.
    pub plain_until: Stamp,
}

impl Causality {
    /// Whether the version was written under `lww` or `counter`, where its timestamp decides.
    pub fn is_plain(&self) -> bool {
        matches!(self, Causality::None | Causality::After(_) | Causality::Cell(_))
    }

    /// The dots that the version replaces, if it was written under `siblings`.
    pub fn replaced_dots(&self) -> Option<&DotSet> {
        match self {
            Causality::Replaces(dots) => Some(dots),
            Causality::Succeeds(succession) => Some(&succession.dots),
            _ => None,
        }
    }

    /// The timestamp up to which a sibling replaces plain versions, if it does.
    pub fn plain_until(&self) -> Option<Stamp> {
        if let Causality::Succeeds(succession) = self { Some(succession.plain_until) } else { None }
    }

    /// The content, if this is the metadata of a transaction.
    pub fn edit(&self) -> Option<&Edit> {
        match self {
            Causality::Transaction(edit) => Some(edit),
            Causality::Majority(marked) => Some(&marked.edit),
            _ => None,
        }
    }

    /// The timestamp of the latest majority edit among a transaction and its ancestors.
    pub fn majority(&self) -> Option<Stamp> {
        if let Causality::Majority(marked) = self { Some(marked.latest) } else { None }
    }

    /// The metadata of a transaction that has this [`majority`](Causality::majority).
    pub(crate) fn of_edit(edit: Edit, majority: Option<Stamp>) -> Causality {
        match majority {
            Some(latest) => Causality::Majority(Box::new(MajorityEdit { edit, latest })),
            None => Causality::Transaction(Box::new(edit)),
        }
    }

    /// The nearest metadata that cluster level 9 knows; `None` if that level knows this one.
    pub(crate) fn unranked(&self) -> Option<Causality> {
        match self {
            Causality::Majority(marked) => Some(Causality::of_edit(marked.edit.clone(), None)),
            Causality::Together(note) => {
                Some(Causality::Side(Box::new(SideNote { had: Dot::NEVER, ..**note })))
            }
            _ => None,
        }
    }

    /// Approximate encoded size in bytes; 0 for [`Causality::None`].
    pub fn size(&self) -> usize {
        match self {
            Causality::None => 0,
            Causality::Replaces(dots) => dots.run_count() * 24,
            Causality::Succeeds(succession) => succession.dots.run_count() * 24 + size_of::<Stamp>(),
            Causality::Transaction(edit) => edit.size(),
            Causality::Majority(marked) => marked.edit.size() + size_of::<Stamp>(),
            Causality::Counter(counter) => 64 + counter.parts.len() * 34,
            Causality::Cell(cell) => 128 + cell.shares.len() * 160,
            Causality::After(writes) => writes.len() * size_of::<(PartitionId, Dot)>(),
            Causality::Side(_) | Causality::Together(_) => size_of::<SideNote>(),
        }
    }
}

/// The word of a member that it had one branch of a history when a concurrent one arrived.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SideNote {
    /// Hash of the member's id.
    pub member: u64,
    /// The first transaction of the branch that it had. A member that had none names a dot that no version has.
    pub had: Dot,
    /// The first transaction of the branch that arrived.
    pub lacked: Dot,
}

impl SideNote {
    /// Whether the member says that it received `lacked` only after that branch had met a rival.
    pub fn is_abstention(&self) -> bool {
        self.had == Dot::NEVER
    }

    /// The transaction with which the note is truncated.
    pub(crate) fn subject(&self) -> Dot {
        if self.is_abstention() { self.lacked } else { self.had }
    }
}

/// A transaction with the latest *majority edit* among itself and its ancestors. A majority edit is one whose writer has first
/// read the key from a majority of the members.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MajorityEdit {
    /// The transaction.
    pub edit: Edit,
    /// The timestamp of that majority edit. Later transactions repeat it, because their ancestors are truncated one day.
    pub latest: Stamp,
}

/// The causal metadata of a transaction: its effect on the value, and its ancestors.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Edit {
    /// The effect on the value.
    pub kind: EditKind,
    /// The heads (transactions without children) that the writer saw, in ascending order. At most
    /// [`Edit::PARENTS_MAX`].
    pub parents: Vec<Parent>,
    /// All ancestors. Reads can show a transaction that stores it even if its ancestors are missing: a full write, a
    /// delete, or the first patch after a delete. Without parents, it also stands for all earlier deletes.
    pub vector: Option<VersionVector>,
}

impl Edit {
    /// Maximum number of parents.
    pub const PARENTS_MAX: usize = 64;

    fn size(&self) -> usize {
        16 + self.parents.len() * 32 + self.vector.as_ref().map_or(0, |vector| vector.len() * 16)
    }
}

/// The effect of a transaction on the value.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum EditKind {
    /// Replaces the value.
    Full,
    /// Overwrites a part of the value. A gap between the old end and the offset is filled with zeros.
    Patch {
        /// First byte to overwrite.
        offset: u64,
    },
    /// Deletes the value.
    Delete,
}

impl EditKind {
    /// The name in listings.
    pub fn word(self) -> &'static str {
        match self {
            EditKind::Full => "full",
            EditKind::Patch { .. } => "patch",
            EditKind::Delete => "delete",
        }
    }
}

/// Identifies a transaction by a hash of its content.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
pub struct TransactionId(pub u128);

/// A reference from a transaction to one of its parents.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Parent {
    /// The parent's hash.
    pub id: TransactionId,
    /// The parent's dot.
    pub dot: Dot,
}

/// A version vector of the transactions of one key. For each origin, it contains all transactions up to a sequence
/// number.
///
/// One number per origin is enough, because all earlier writes of a process are ancestors of its next write.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(try_from = "Vec<Dot>", into = "Vec<Dot>")]
pub struct VersionVector(BTreeMap<Origin, u64>);

impl VersionVector {
    /// Maximum number of origins in the vector of a transaction.
    pub const ORIGINS_MAX: usize = 256;

    /// Whether the vector includes this transaction.
    pub fn covers(&self, dot: Dot) -> bool {
        self.0.get(&dot.origin).is_some_and(|last| dot.seq <= *last)
    }

    /// Adds a transaction and all earlier ones of its origin.
    pub fn insert(&mut self, dot: Dot) {
        let last = self.0.entry(dot.origin).or_default();
        *last = dot.seq.max(*last);
    }

    /// Number of origins.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the vector includes nothing.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The last transaction of each origin, in ascending order.
    pub fn dots(&self) -> impl Iterator<Item = Dot> + '_ {
        self.0.iter().map(|(origin, seq)| Dot { origin: *origin, seq: *seq })
    }
}

impl FromIterator<Dot> for VersionVector {
    fn from_iter<T: IntoIterator<Item = Dot>>(dots: T) -> VersionVector {
        let mut vector = VersionVector::default();
        dots.into_iter().for_each(|dot| vector.insert(dot));
        vector
    }
}

/// The dots of an encoded vector are not in ascending order of their origins, or an origin occurs twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a canonical version vector")]
pub struct BadVector;

impl TryFrom<Vec<Dot>> for VersionVector {
    type Error = BadVector;

    fn try_from(dots: Vec<Dot>) -> Result<VersionVector, BadVector> {
        let is_ordered = dots.windows(2).all(|pair| pair[0].origin < pair[1].origin);
        if is_ordered { Ok(dots.into_iter().collect()) } else { Err(BadVector) }
    }
}

impl From<VersionVector> for Vec<Dot> {
    fn from(vector: VersionVector) -> Self {
        vector.dots().collect()
    }
}
