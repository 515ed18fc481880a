//! An increment that can be repeated.

use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;

use super::{ClientError, HttpClient, ProblemResponse, json_of};
use crate::model::{Amount, Key};

/// The outcome of an `add` in a batch.
#[derive(Deserialize)]
struct AddedNumber {
    status: u16,
    sum: Option<Box<RawValue>>,
}

impl HttpClient {
    /// Like [`HttpClient::add`], but a repeat with the same `idempotency_key` within ten minutes adds nothing, and returns the
    /// first outcome. `None` if the token may not read the sum.
    ///
    /// Only one node knows the key, so the request goes only to the first endpoint. That must be no load balancer.
    ///
    /// # Errors
    /// The same as those of [`HttpClient::put`]. The code `answer-lost` means that the node has stopped during the first request.
    pub fn add_once(
        &self,
        key: &Key,
        number: Amount,
        ttl: Option<&str>,
        idempotency_key: &str,
    ) -> Result<Option<Amount>, ClientError> {
        // A node that would ignore the header of a single increment refuses this batch instead.
        let key = json!(key.to_string());
        let line = format!(r#"{{"op":"add","key":{key},"by":{number},"ttl":{}}}"#, json!(ttl));
        let header = ("Idempotency-Key".to_owned(), idempotency_key.to_owned());
        let answer =
            self.at(&self.endpoints[0])?.post_with("/batch".into(), Some(header), line.as_bytes())?;
        let AddedNumber { status, sum } = json_of(&answer)?;
        if status >= 300 {
            return Err(ClientError::Refused(json_of::<ProblemResponse>(&answer)?));
        }
        let no_number = || ClientError::Answer("the sum is no number".into());
        sum.map(|sum| Amount::parse(sum.get().as_bytes()).ok_or_else(no_number)).transpose()
    }
}
