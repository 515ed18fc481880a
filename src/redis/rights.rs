//! The rights of a client. Without the feature `server` there are no tokens, and everybody has all rights.

#[cfg(feature = "server")]
pub(super) use with_tokens::ClientRights;
#[cfg(not(feature = "server"))]
pub(super) use without_tokens::ClientRights;

/// Rights on their way to another node, which need not know the token. This is a wire format.
#[derive(Default, serde::Serialize, serde::Deserialize)]
pub(super) struct SentRights {
    name: Option<String>,
    scopes: Vec<String>,
    prefix: Vec<u8>,
}

/// The right that a command needs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum NeededRight {
    /// Not even a token.
    Nothing,
    /// Any token.
    Token,
    Read,
    /// It changes keys, and reveals at most their existence and length.
    Write,
    /// It changes keys, and returns or copies a stored value. Redis gives such keys the flag `ACCESS`.
    ReadWrite,
    Script,
    /// It shows or affects other clients, whatever their keys. So the token must have no prefix, either.
    Admin,
}

#[cfg(feature = "server")]
mod with_tokens {
    use std::sync::Arc;

    use super::{NeededRight, SentRights};
    use crate::store::{Cause, Grant, Store, StoreError, TokenScope};

    #[derive(Clone)]
    pub struct ClientRights(Arc<Grant>);

    impl ClientRights {
        /// The rights of a token, or of a client without one. `None` if it has none.
        pub fn of(store: &Store, token: Option<&[u8]>) -> Option<ClientRights> {
            // With a copy, sessions on different processors share no counter.
            Some(ClientRights(Arc::new(Grant::clone(&*store.tokens().authenticate(token).ok()?))))
        }

        pub fn to_sent(&self) -> SentRights {
            let (name, scopes, prefix) = self.0.to_parts();
            SentRights { name, scopes, prefix }
        }

        pub fn from_sent(sent: SentRights) -> ClientRights {
            ClientRights(Arc::new(Grant::from_parts(sent.name, &sent.scopes, sent.prefix)))
        }

        pub fn allow(&self, right: NeededRight) -> Result<(), StoreError> {
            if self.0.name().is_some() && self.0.revoked.is_cancelled() {
                return Err(StoreError::new(Cause::Unauthorized, "the token was revoked"));
            }
            self.0.allow(match right {
                NeededRight::Nothing | NeededRight::Token => return Ok(()),
                NeededRight::Read => TokenScope::Read,
                NeededRight::Write => TokenScope::Write,
                NeededRight::ReadWrite => self.0.allow(TokenScope::Write).map(|()| TokenScope::Read)?,
                NeededRight::Script => TokenScope::Script,
                NeededRight::Admin => self.0.allow_keys(b"").map(|()| TokenScope::Admin)?,
            })
        }

        /// Checks for access to all keys or channels that begin with these bytes.
        pub fn allow_keys(&self, begin: &[u8]) -> Result<(), StoreError> {
            self.0.allow_keys(begin)
        }

        pub async fn revoked(&self) {
            self.0.revoked.cancelled().await;
        }
    }
}

#[cfg(not(feature = "server"))]
mod without_tokens {
    use super::{NeededRight, SentRights};
    use crate::store::{Store, StoreError};

    pub type ClientRights = AllRights;

    #[derive(Clone)]
    pub struct AllRights;

    impl AllRights {
        pub fn of(_: &Store, _: Option<&[u8]>) -> Option<AllRights> {
            Some(AllRights)
        }

        pub fn to_sent(&self) -> SentRights {
            SentRights { scopes: vec!["admin".into()], ..SentRights::default() }
        }

        pub fn from_sent(_: SentRights) -> AllRights {
            AllRights
        }

        pub fn allow(&self, _: NeededRight) -> Result<(), StoreError> {
            Ok(())
        }

        pub fn allow_keys(&self, _: &[u8]) -> Result<(), StoreError> {
            Ok(())
        }

        pub async fn revoked(&self) {
            std::future::pending().await
        }
    }
}
