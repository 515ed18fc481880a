//! The reasons for which two nodes get no connection, each with its code, its explanation and its remedy.

/// Defines the reasons, and the code of each.
macro_rules! reasons {
    ($($(#[$doc:meta])* $name:ident = $code:literal,)+) => {
        /// The reason for refusing a connection.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum RefusalReason { $($(#[$doc])* $name,)+ }

        impl RefusalReason {
            pub(crate) const ALL: &[RefusalReason] = &[$(RefusalReason::$name),+];

            /// A stable code for programs: in the answers of `/peer`, in the log, and as the label `cause` of metrics.
            pub(crate) fn code(self) -> &'static str {
                match self { $(RefusalReason::$name => $code,)+ }
            }

            pub(crate) fn of_code(code: &str) -> Option<RefusalReason> {
                RefusalReason::ALL.iter().copied().find(|reason| reason.code() == code)
            }
        }
    };
}

reasons! {
    /// The request has no `Upgrade` header for this protocol.
    NoUpgrade = "upgrade-required",
    /// Headers are missing or invalid.
    Malformed = "malformed-handshake",
    /// The request answers no valid challenge. The response contains a new one.
    Challenged = "challenge",
    /// The nodes use different protocol versions.
    Version = "protocol-version",
    /// The refusing node has no secret, and has tokens or is on another host.
    NeedsSecret = "peers-need-secret",
    /// The refused node has shown no certificate for its node id.
    NeedsCertificate = "peers-need-certificate",
    /// Only the refusing node uses TLS.
    NeedsTls = "peers-need-tls",
    /// The authority of the refusing node has not signed the certificate.
    UnknownAuthority = "unknown-authority",
    /// The certificate has expired, or is not valid yet.
    CertificateDates = "certificate-dates",
    /// The certificate lacks the dialled host.
    CertificateHost = "certificate-host",
    /// The certificate is unfit in another way, as for lack of a key usage.
    CertificateInvalid = "certificate-invalid",
    /// An operator has revoked the certificate.
    Revoked = "certificate-revoked",
    /// The nodes have different secrets, or only one has a secret.
    WrongSecret = "wrong-secret",
    /// The nodes belong to different clusters.
    WrongCluster = "wrong-cluster",
    /// The refusing node has not reached its seed nodes yet.
    NotJoined = "not-joined",
    /// A node has dialled itself.
    Own = "self",
    /// Another running node has the id of the refused one.
    IdTaken = "id-taken",
    /// Another running node has the address of the refused one.
    AddressTaken = "address-taken",
    /// The refusing node has too many connections, or is stopping.
    Busy = "peers-busy",
    /// The answer to a dial is no step of the handshake.
    UnexpectedAnswer = "unexpected-answer",
    /// A refused dial to the address of a member has reached a node with another name.
    OtherNode = "other-node",
}

/// A refused connection, as one of its two ends sees it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RefusedConnection {
    pub(crate) reason: RefusalReason,
    pub(crate) by: RefusingEnd,
}

/// The end of a connection that has refused it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RefusingEnd {
    ThisNode,
    Peer,
}

impl RefusalReason {
    /// Whether the refusal is reported to operators. The others are a normal part of the handshake or of joining.
    pub(crate) fn is_notable(self) -> bool {
        !matches!(self, RefusalReason::Challenged | RefusalReason::NotJoined | RefusalReason::Own)
    }

    pub(crate) fn by(self, by: RefusingEnd) -> RefusedConnection {
        RefusedConnection { reason: self, by }
    }
}

impl RefusedConnection {
    /// Says which node refuses which, why, and what to do. `me` and `peer` are the words for the two ends.
    pub(crate) fn text(self, me: &str, peer: &str) -> String {
        let (refuser, refused) = match self.by {
            RefusingEnd::ThisNode => (me, peer),
            RefusingEnd::Peer => (peer, me),
        };
        let explanation = explanation(self.reason, refuser, refused);
        match self.reason {
            RefusalReason::UnexpectedAnswer | RefusalReason::OtherNode => explanation,
            _ => format!("{refuser} refuses connections with {refused}, because {explanation}"),
        }
    }
}

/// The cause and the remedy.
fn explanation(reason: RefusalReason, refuser: &str, refused: &str) -> String {
    match reason {
        RefusalReason::NoUpgrade | RefusalReason::Malformed => {
            "the handshake arrives incomplete; connect them without an HTTP proxy".into()
        }
        RefusalReason::Challenged => "the challenge is unanswered; the next request answers it".into(),
        RefusalReason::Version => "their protocol versions differ; run the same release on both".into(),
        RefusalReason::NeedsSecret => format!(
            "{refuser} has neither a cluster secret nor certificates, which peers need on other hosts or beside tokens; \
             give all nodes the same `cluster_secret`, or certificates, and restart them"
        ),
        RefusalReason::NeedsCertificate => format!(
            "the certificate of {refused} lacks the name NODE_ID.node.reknit; replace its two files with those for its \
             `node_id`, as from `reknit cert create NODE` once the old ones are deleted, and reload it with SIGHUP"
        ),
        RefusalReason::NeedsTls => format!(
            "only {refuser} uses TLS; give {refused} `tls_certificate`, `tls_key` and the same `tls_authority`, and restart it"
        ),
        RefusalReason::UnknownAuthority => format!(
            "the `tls_authority` of {refuser} has not signed the certificate of {refused}; give both the same authority and \
             certificates from it, and reload them with SIGHUP"
        ),
        RefusalReason::CertificateDates => format!(
            "the certificate of {refused} has expired or is not valid yet, by the clock of {refuser}; correct that clock, or \
             renew the certificate and reload its node with SIGHUP"
        ),
        RefusalReason::CertificateHost => format!(
            "the certificate of {refused} lacks the host that {refuser} dials; add that host, as with `reknit cert renew NODE \
             --host HOST`, and reload the node with SIGHUP"
        ),
        RefusalReason::CertificateInvalid => format!(
            "the certificate of {refused} is unfit for a node; give it one with the usages serverAuth and clientAuth, as from \
             `reknit cert renew NODE`, and reload it with SIGHUP"
        ),
        RefusalReason::Revoked => format!(
            "the certificate of {refused} is revoked; if that machine is in the right hands, give it a new one, as from \
             `reknit cert renew NODE`, and reload it with SIGHUP; the event `refused` tells from which date certificates count"
        ),
        RefusalReason::WrongSecret => {
            "their cluster secrets differ; give both the same secret, and restart the node that had another one".into()
        }
        RefusalReason::WrongCluster => "they belong to different clusters; to merge these, run `reknit members join ADDRESS` \
             at the node that is in the wrong one, with the address of the other node"
            .into(),
        RefusalReason::NotJoined => format!("{refuser} has not reached its seed nodes yet; start them"),
        RefusalReason::Own => "both are the same node; nothing needs to be done".into(),
        RefusalReason::IdTaken => {
            "two running nodes have the same `node_id`; restart the later one with an id of its own".into()
        }
        RefusalReason::AddressTaken => {
            format!("another node has the same address; restart {refused} with an `advertise_address` of its own")
        }
        RefusalReason::Busy => {
            format!("{refuser} is stopping or has too many connections; if this lasts, restart it, or run fewer nodes")
        }
        RefusalReason::UnexpectedAnswer => format!(
            "the address of {refused} answers, but not with the handshake of a node; see in its log whether it is still \
             starting or uses TLS, and whether another program has its port"
        ),
        RefusalReason::OtherNode => format!(
            "a node with another name answers at the address of {refused}; if it belongs to this cluster, the event `refused` \
             has the remedy"
        ),
    }
}
