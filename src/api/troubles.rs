//! The words for each [`Trouble`]: its name in the log and the metrics, and its text with the remedy.

use std::time::Duration;

use crate::model::{
    CertificateRole, MemberView, NodeId, RowDamage, RuleWait, Status, Trouble, TroubleKind, WallTime,
};
use crate::store::SharedSettings;

/// A certificate needs attention for this long before it expires.
const EXPIRY_WARNING: Duration = Duration::from_secs(14 * 86_400);

/// Defines the name of each kind, and the list of all names.
macro_rules! names {
    ($($($kind:ident)|+ $name:literal,)+) => {
        pub(super) const TROUBLE_NAMES: &[&str] = &[$($name),+];

        /// The event in the log, and the label `kind` of the metric `reknit_problems`.
        pub(super) fn trouble_name(kind: TroubleKind) -> &'static str {
            match kind {
                $($(TroubleKind::$kind { .. })|+ => $name,)+
            }
        }
    };
}

names! {
    CorruptRecords "records-corrupt",
    LostRecords "records-lost",
    MissingRows "rows-unrepaired",
    RepairedDisk "disk-repaired",
    WrongClock | CorrectedClock "clock-wrong",
    DisputedClock "clock-disputed",
    OtherSettings "settings-differ",
    OtherMajorityPrefixes "prefixes-differ",
    OtherLevel "level-differs",
    ExpiringCertificate "certificate-expiring",
    ExpiredCertificate "certificate-expired",
    Refused "connection-refused",
    UnresolvedName "name-unresolved",
    FormerMember "backup-member-unmet",
    UnmetCluster "cluster-unmet",
    WaitingRules "rules-wait",
    OtherNextRules "rules-lag",
}

/// The time at which a certificate of a member expires.
#[derive(Clone, Debug)]
pub(super) struct CertificateExpiry {
    pub member: NodeId,
    pub role: CertificateRole,
    pub end: WallTime,
}

impl CertificateExpiry {
    pub fn trouble(&self, now: WallTime) -> Option<Trouble> {
        let kind = if self.end < now {
            TroubleKind::ExpiredCertificate(self.role, self.end)
        } else if self.end <= now.after(EXPIRY_WARNING) {
            TroubleKind::ExpiringCertificate(self.role, self.end)
        } else {
            return None;
        };
        Some(Trouble { member: self.member.clone(), kind })
    }
}

/// Says what is wrong with which member, and what to do. `status` is that of the node that says it.
pub(super) fn trouble_text(
    trouble: &Trouble,
    status: &Status,
    members: &[MemberView],
    now: WallTime,
) -> String {
    let (id, me) = (&trouble.member, &status.me);
    let who = if *id == me.id { format!("this node ({id})") } else { id.to_string() };
    let from_now = |time: WallTime| span_text(Duration::from_millis(time.0.abs_diff(now.0)));
    match trouble.kind {
        TroubleKind::CorruptRecords(count) => format!(
            "{who} has {} in quarantine, waiting for a repair by a peer; start the members that are down, and check its disk; \
             `reknit conflicts` at {id} lists the keys",
            records_text(count, "corrupt")
        ),
        TroubleKind::LostRecords(count) => format!(
            "{who} has {} that no member can repair; `reknit conflicts` at {id} lists the keys; write or delete them, \
             or restore them from a backup",
            records_text(count, "lost")
        ),
        TroubleKind::MissingRows => format!(
            "rows are missing from the disk of {who}, and no peer has replaced them yet; start the members that are down, \
             or restore a backup, and check its disk"
        ),
        TroubleKind::RepairedDisk(count) => repaired_disk_text(&who, count),
        TroubleKind::WrongClock(lead) => wrong_clock_text(&who, lead),
        TroubleKind::CorrectedClock(lead) => format!(
            "the clock of {who} is {} the time of the cluster, so the node uses the cluster's time; correct the clock, as with NTP, \
             because the node would follow it after a start without its peers",
            lead_text(lead)
        ),
        TroubleKind::DisputedClock(lead) => format!(
            "the clock of {id} is {} that of this node ({}), and no majority of clocks tells which one is wrong; \
             compare both with the true time, and correct it, as with NTP",
            lead_text(lead),
            me.id
        ),
        TroubleKind::OtherSettings => {
            let theirs = members.iter().find(|view| view.member.id == *id);
            let difference =
                theirs.and_then(|view| SharedSettings::of(&view.member).difference(SharedSettings::of(me)));
            format!(
                "unlike this node, {id} has {}; they exchange no data until both have the same",
                difference.unwrap_or("other `policies` or `placement` rules")
            )
        }
        TroubleKind::OtherMajorityPrefixes => format!(
            "{id} has other `majority_prefixes` than this node; a lock below them can have two holders until all nodes have the same"
        ),
        TroubleKind::Refused(refusal) => refusal.text(&format!("this node ({})", me.id), id.as_str()),
        TroubleKind::UnresolvedName => unresolved_text(id, members),
        TroubleKind::FormerMember => format!(
            "this node was restored from a backup, and has not met its member {id} or that cluster since; until then it frees no \
             deleted or expired data, and keeps its cluster level; if it is a separate cluster, run `reknit members remove {id}`"
        ),
        TroubleKind::UnmetCluster => format!(
            "this node is new and has not met its cluster; it takes writes, but cannot tell whether a key is absent; start its \
             seed nodes, or to found a new cluster, add its own address {} to `seed_nodes`",
            me.address
        ),
        TroubleKind::WaitingRules => status.rule_wait.as_ref().map(RuleWait::text).unwrap_or_default(),
        TroubleKind::OtherNextRules => format!(
            "{id} has new `policies` or `placement` rules, which wait for this node; restart it with the same, or {id} with the former"
        ),
        TroubleKind::OtherLevel(levels) if levels.meets(me.protocol) => format!(
            "{id} has risen to cluster level {} alone, and this node stays at {} for the members of an earlier release; upgrade \
             or remove these, or export the writes of {id} and start it with an empty `data_dir`",
            levels.min, me.protocol.min
        ),
        TroubleKind::OtherLevel(levels) => format!(
            "{id} works at cluster level {levels}, and this node at {}; they exchange no data until {} runs a later \
             release, or has a higher `max_cluster_level`",
            me.protocol,
            if levels.max < me.protocol.min { id.as_str() } else { "this node" }
        ),
        TroubleKind::ExpiringCertificate(role, end) => {
            let (what, remedy) = certificate_words(role, id);
            format!("{what} of {who} expires in {}; {remedy}", from_now(end))
        }
        TroubleKind::ExpiredCertificate(role, end) => {
            let (what, remedy) = certificate_words(role, id);
            format!("{what} of {who} expired {} ago, so new connections fail; {remedy}", from_now(end))
        }
    }
}

fn repaired_disk_text(who: &str, count: u8) -> String {
    let times = if count > 1 { format!(" {count} times in a row") } else { String::new() };
    format!(
        "{who} has repaired its damaged store{times}, so its disk may be failing; check or replace the disk, and then delete \
         `reknit.redb.damaged-{count}` in its `data_dir`"
    )
}

fn unresolved_text(id: &NodeId, members: &[MemberView]) -> String {
    let view = members.iter().find(|view| view.member.id == *id);
    let address = view.map_or("", |view| view.member.address.as_str());
    format!(
        "this node cannot look up the name in the address {address} of {id}; check the name servers of this host, and \
         that they have this name"
    )
}

fn wrong_clock_text(who: &str, lead: i64) -> String {
    let effect = match lead > 0 {
        true => "its writes beat later ones, and values expire early there",
        false => "the values that it writes expire early, and its writes can lose to earlier ones",
    };
    format!("the clock of {who} is {} the others': {effect}; correct it, as with NTP", lead_text(lead))
}

fn records_text(count: u32, state: &str) -> String {
    match count {
        1 => format!("1 {state} record"),
        RowDamage::COUNT_MAX.. => format!("{count} or more {state} records"),
        _ => format!("{count} {state} records"),
    }
}

/// Such as `14 h ahead of`. It rounds, because a reading of one hour is often a millisecond less.
fn lead_text(lead: i64) -> String {
    let span = Duration::from_millis(lead.unsigned_abs());
    let (_, unit) = unit_of(span);
    let side = if lead > 0 { "ahead of" } else { "behind" };
    format!("{} {side}", span_text(span + Duration::from_secs(unit) / 2))
}

fn certificate_words(role: CertificateRole, id: &NodeId) -> (&'static str, String) {
    match role {
        CertificateRole::Node => {
            ("the certificate", format!("renew `tls_certificate` of {id}, and reload that node with SIGHUP"))
        }
        CertificateRole::Authority => (
            "the certificate of the authority",
            "renew the authority at all nodes and clients, and reload the nodes with SIGHUP".to_owned(),
        ),
    }
}

/// A duration in its largest unit, such as `5 min`.
pub(crate) fn span_text(span: Duration) -> String {
    let (name, seconds) = unit_of(span);
    format!("{} {name}", span.as_secs() / seconds)
}

fn unit_of(span: Duration) -> (&'static str, u64) {
    match span.as_secs() {
        0..120 => ("s", 1),
        120..7200 => ("min", 60),
        7200..172_800 => ("h", 3600),
        _ => ("days", 86_400),
    }
}
