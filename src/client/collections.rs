//! Collections over HTTP.

use bytes::Bytes;

use super::{ClientError, HttpClient, ProblemResponse, json_of};
use crate::api::Code;
use crate::api::collection_json::{ChangedElements, CollectionPage, RequestedChange};
use crate::model::Key;
use crate::model::collection::CollectionKind;
use crate::store::{CollectionChange, CollectionElement, ElementPage, KeyDescription, PAGE_ELEMENTS_MAX};

/// These methods work like those of a [`Store`](crate::Store) with the same names. A change returns `None` if it was made
/// with a token that may not read.
///
/// # Errors
/// As [`HttpClient::put`]. A key of another type is refused with the code `wrong-type`.
impl HttpClient {
    /// The type, the size and the deadline of any key; `None` if it does not exist.
    pub fn describe(&self, key: &Key) -> Result<Option<KeyDescription>, ClientError> {
        let Some(page) = self.collection_page(key, "describe", b"")? else { return Ok(None) };
        Ok(Some(KeyDescription::of(key.clone(), page.head.head().map_err(ClientError::Answer)?)))
    }

    /// One page of a collection of any type. `cursor` is `None`, or the `next` of a page from this method.
    pub fn elements(&self, key: &Key, cursor: Option<Bytes>) -> Result<ElementPage, ClientError> {
        let page = self.collection_page(key, "cursor", &cursor.unwrap_or_default())?;
        Ok(page.map_or_else(ElementPage::default, |page| ElementPage {
            elements: page.elements.into_iter().map(|element| element.0).collect(),
            next: page.next.map(Bytes::from),
        }))
    }

    /// The value of a map's field.
    pub fn map_get(&self, key: &Key, field: impl AsRef<[u8]>) -> Result<Option<Bytes>, ClientError> {
        let found = self.find_element(key, CollectionKind::Hash, field.as_ref())?;
        Ok(if let Some(CollectionElement::Field(_, value)) = found { Some(value) } else { None })
    }

    /// Writes fields of a map, and returns the number of new ones.
    pub fn map_put(
        &self,
        key: &Key,
        fields: impl IntoIterator<Item = (impl Into<Bytes>, impl Into<Bytes>)>,
    ) -> Result<Option<u64>, ClientError> {
        Ok(self.change(key, CollectionChange::map_put(fields))?.map(|done| done.added))
    }

    /// Adds to the integer in a map's field, and returns the sum on the node.
    pub fn map_increment(
        &self,
        key: &Key,
        field: impl Into<Bytes>,
        by: i64,
    ) -> Result<Option<i64>, ClientError> {
        Ok(self
            .change(key, CollectionChange::map_increment(field.into(), by))?
            .and_then(|mut done| done.sums.pop()))
    }

    /// Removes fields of a map, and returns the number of those that existed.
    pub fn map_remove(
        &self,
        key: &Key,
        fields: impl IntoIterator<Item = impl Into<Bytes>>,
    ) -> Result<Option<u64>, ClientError> {
        Ok(self
            .change(key, CollectionChange::removal(CollectionKind::Hash, fields))?
            .map(|done| done.removed))
    }

    /// Whether a set has this member.
    pub fn set_contains(&self, key: &Key, member: impl AsRef<[u8]>) -> Result<bool, ClientError> {
        Ok(self.find_element(key, CollectionKind::Set, member.as_ref())?.is_some())
    }

    /// Adds members to a set, and returns the number of new ones.
    pub fn set_add(
        &self,
        key: &Key,
        members: impl IntoIterator<Item = impl Into<Bytes>>,
    ) -> Result<Option<u64>, ClientError> {
        Ok(self.change(key, CollectionChange::set_add(members))?.map(|done| done.added))
    }

    /// Removes members of a set, and returns the number of those that existed.
    pub fn set_remove(
        &self,
        key: &Key,
        members: impl IntoIterator<Item = impl Into<Bytes>>,
    ) -> Result<Option<u64>, ClientError> {
        Ok(self
            .change(key, CollectionChange::removal(CollectionKind::Set, members))?
            .map(|done| done.removed))
    }

    /// Reads a collection with one parameter. `None` if the key does not exist.
    pub(crate) fn collection_page(
        &self,
        key: &Key,
        name: &str,
        value: &[u8],
    ) -> Result<Option<CollectionPage>, ClientError> {
        let parameters = [(name, value.to_vec()), ("limit", PAGE_ELEMENTS_MAX.to_string().into())];
        match self.read(&format!("/collections/{key}"), &parameters) {
            Err(ClientError::Refused(problem)) if problem.code == Code::NotFound.name() => Ok(None),
            answer => json_of(&answer?).map(Some),
        }
    }

    fn find_element(
        &self,
        key: &Key,
        kind: CollectionKind,
        name: &[u8],
    ) -> Result<Option<CollectionElement>, ClientError> {
        let Some(mut page) = self.collection_page(key, "name", name)? else { return Ok(None) };
        if page.head.kind == kind.name() {
            return Ok(page.elements.pop().map(|element| element.0));
        }
        let (status, code) = (Code::WrongType.status().as_u16(), Code::WrongType.name().into());
        let detail = format!("{key} holds a {}", page.head.kind);
        Err(ClientError::Refused(ProblemResponse { status, code, detail, ..Default::default() }))
    }

    fn change(&self, key: &Key, change: CollectionChange) -> Result<Option<ChangedElements>, ClientError> {
        let answer =
            self.post(&format!("/collections/{key}"), &[], RequestedChange::text(change).as_bytes())?;
        (!answer.is_empty()).then(|| json_of(&answer)).transpose()
    }
}
