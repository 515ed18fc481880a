//! The names of nodes, of their addresses and of requests.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// The name of a node in its cluster, such as `node1`. Cheap to clone.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(Arc<str>);

/// The address of a node, as `host:port`. Cheap to clone.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address(Arc<str>);

/// An invalid node id or address.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    /// The text is not a node id.
    #[error("`{0}` is no node id: 1 to 64 letters, digits, `.`, `_` or `-`")]
    NodeId(String),
    /// The text is not an address.
    #[error("`{0}` is no address: host:port with at most 255 bytes, such as 127.0.0.1:8080")]
    Address(String),
}

impl NodeId {
    /// Checks a node id.
    ///
    /// # Errors
    /// Returns [`NameError::NodeId`] unless the name has 1 to 64 letters, digits, `.`, `_` or `-`.
    #[inline]
    pub fn new(name: &str) -> Result<NodeId, NameError> {
        let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
        if name.is_empty() || name.len() > 64 || !name.bytes().all(allowed) {
            return Err(NameError::NodeId(name.to_owned()));
        }
        Ok(NodeId(name.into()))
    }

    /// The node id as text.
    #[inline]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Address {
    /// Checks an address.
    ///
    /// # Errors
    /// Returns [`NameError::Address`] unless the text has the form `host:port`.
    #[inline]
    pub fn new(text: &str) -> Result<Address, NameError> {
        let port = text.rsplit_once(':').filter(|(host, _)| !host.is_empty()).map(|(_, port)| port);
        let is_port = port.is_some_and(|port| port.parse::<u16>().is_ok_and(|port| port != 0));
        if !is_port || text.len() > 255 || !text.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(NameError::Address(text.to_owned()));
        }
        Ok(Address(text.into()))
    }

    /// The address as `host:port`.
    #[inline]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

macro_rules! text_type {
    ($name:ident) => {
        // These impls are written by hand, because the derived ones would copy the text once more. This matters,
        // because most messages contain node ids.
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(&self.0)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<$name, D::Error> {
                struct Text;

                impl de::Visitor<'_> for Text {
                    type Value = $name;

                    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                        f.write_str("a name")
                    }

                    fn visit_str<E: de::Error>(self, text: &str) -> Result<$name, E> {
                        $name::new(text).map_err(E::custom)
                    }
                }

                deserializer.deserialize_str(Text)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(&self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }
    };
}

text_type!(NodeId);
text_type!(Address);

/// Identifies one request since the start of the node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct RequestId(pub u64);

impl fmt::Display for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{}", self.0)
    }
}
