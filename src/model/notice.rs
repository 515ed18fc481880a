//! Notices: what the clients of one node tell those of all others. No node stores them.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// Maximum size of a notice, in bytes. It fits into a message between nodes.
pub(crate) const NOTICE_BYTES_MAX: usize = (1 << 20) + (64 << 10);

/// A notice. The order of the variants is part of the wire format.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Notice {
    /// A message for the subscribers of a channel.
    Published {
        /// The channel.
        channel: Bytes,
        /// The message.
        message: Bytes,
    },
    /// Messages did not reach this node: those of one channel, or of any.
    Lost(Option<Bytes>),
    /// Asks for subscriptions. Each node answers once.
    Question {
        /// Repeated in the answers.
        id: u64,
        /// The subscriptions of interest.
        query: TopicQuery,
    },
    /// The answer to a question.
    Answer {
        /// The id of the question.
        id: u64,
        /// Channels or patterns with their numbers of subscribers; `None` if they do not fit into a notice.
        counts: Option<Vec<(Bytes, u64)>>,
    },
    /// The last notice of the process with this boot count, which the node fills in.
    Farewell(u64),
}

/// A selection of subscriptions.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum TopicQuery {
    /// Those to these channels.
    Channels(Vec<Bytes>),
    /// Those to all channels that match this pattern.
    Matching(Bytes),
    /// Those to patterns.
    Patterns,
}

impl Notice {
    /// An upper bound for the size in a message.
    pub(crate) fn size(&self) -> usize {
        64 + match self {
            Notice::Published { channel, message } => channel.len() + message.len(),
            Notice::Lost(channel) => channel.as_ref().map_or(0, Bytes::len),
            Notice::Question { query: TopicQuery::Channels(names), .. } => {
                names.iter().map(|name| name.len() + 16).sum()
            }
            Notice::Question { query: TopicQuery::Matching(pattern), .. } => pattern.len(),
            Notice::Question { query: TopicQuery::Patterns, .. } | Notice::Farewell(_) => 0,
            Notice::Answer { counts, .. } => counts.iter().flatten().map(|(name, _)| name.len() + 16).sum(),
        }
    }
}
