//! Lasting bad states of members. The verdict, the log and the metrics all take them from one list.

use serde::{Deserialize, Serialize};

use super::member::{NodeId, ProtocolRange};
use super::refused_connection::RefusedConnection;
use super::time::WallTime;

/// A lasting bad state of one member, which may be this node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Trouble {
    /// The member that needs attention.
    pub member: NodeId,
    /// Its state.
    pub kind: TroubleKind,
}

/// The state of a member that needs attention.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum TroubleKind {
    /// This many records are in quarantine, and the search for their versions goes on.
    CorruptRecords(u32),
    /// This many records are in quarantine, and no member has their versions.
    LostRecords(u32),
    /// The scrub has missed rows, and no sync session has ended since.
    MissingRows,
    /// The member has repaired its store this many times in a row, and still has the damaged file of the last repair.
    RepairedDisk(u8),
    /// The clock is this many milliseconds ahead of those of most members; negative if it is behind.
    WrongClock(i64),
    /// The clock is this many milliseconds ahead of the time of the cluster, by which its node goes.
    CorrectedClock(i64),
    /// The clock is this many milliseconds ahead of this node's, and no majority tells which one is wrong.
    DisputedClock(i64),
    /// The member has other policies or placement rules than this node.
    OtherSettings,
    /// The member has other `majority_prefixes` than this node.
    OtherMajorityPrefixes,
    /// The member can only work at these cluster levels, and this node at none of them.
    OtherLevel(ProtocolRange),
    /// A certificate of the member will soon expire, at this time.
    ExpiringCertificate(CertificateRole, WallTime),
    /// A certificate of the member has expired, at this time.
    ExpiredCertificate(CertificateRole, WallTime),
    /// The member and this node get no connection, because one refuses the other.
    Refused(RefusedConnection),
    /// This node cannot look up the host name in the address of the member.
    UnresolvedName,
    /// It was a member when the backup of this node was taken, and this node has not met that cluster since its restore.
    FormerMember,
    /// This node keeps its former policies and placement rules, until all members have those of its configuration.
    WaitingRules,
    /// The member has new policies or placement rules in its configuration, and this node lacks them.
    OtherNextRules,
    /// This node has begun with an empty disk, and has neither met its cluster nor founded one.
    UnmetCluster,
}

/// The place of a certificate in the chain of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum CertificateRole {
    /// It names the node.
    Node,
    /// It signs the certificate of the node, directly or through others.
    Authority,
}

/// The damage that a node knows of in all its replicas. Counts end at [`RowDamage::COUNT_MAX`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct RowDamage {
    pub corrupt: u32,
    pub lost: u32,
    pub has_missing_rows: bool,
}

impl RowDamage {
    pub const COUNT_MAX: u32 = 100;

    pub fn is_any(self) -> bool {
        self != RowDamage::default()
    }

    pub fn plus(self, other: RowDamage) -> RowDamage {
        RowDamage {
            corrupt: (self.corrupt + other.corrupt).min(RowDamage::COUNT_MAX),
            lost: (self.lost + other.lost).min(RowDamage::COUNT_MAX),
            has_missing_rows: self.has_missing_rows || other.has_missing_rows,
        }
    }

    pub fn troubles(self, member: &NodeId) -> impl Iterator<Item = Trouble> {
        let kinds = [
            (self.lost > 0).then_some(TroubleKind::LostRecords(self.lost)),
            (self.corrupt > 0).then_some(TroubleKind::CorruptRecords(self.corrupt)),
            self.has_missing_rows.then_some(TroubleKind::MissingRows),
        ];
        kinds.into_iter().flatten().map(|kind| Trouble { member: member.clone(), kind })
    }
}
