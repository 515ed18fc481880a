//! The number of an increment. Unlike Redis, HTTP has one operation for integers and fractions.

use crate::model::{Amount, Key, Lifetime, Refusal, Version};
use crate::store::{Cause, NumberIncrement, Store, StoreError};

/// Reads a number such as `-3` or `2.5`. The error calls it `name`.
pub(super) fn parse(name: &str, text: &str) -> Result<NumberIncrement, String> {
    if let Ok(delta) = text.parse() {
        return Ok(NumberIncrement::Integer(delta));
    }
    let decimal = Amount::parse(text.as_bytes()).filter(|_| text.contains('.'));
    let invalid = || format!("{name}={text} must be a whole number of 64 bits, or one such as 2.5");
    decimal.map(NumberIncrement::Decimal).ok_or_else(invalid)
}

/// Adds to a key, and returns its new version.
pub(super) async fn add(
    store: &Store,
    key: Key,
    increment: NumberIncrement,
    lifetime: Lifetime,
) -> Result<Version, StoreError> {
    match increment {
        NumberIncrement::Decimal(delta) => store.add_decimal(key, delta, lifetime).await,
        NumberIncrement::Integer(delta) => match store.add(key.clone(), delta, lifetime).await {
            Err(error) if meets_fraction(&error) => store.add_decimal(key, delta.into(), lifetime).await,
            result => result,
        },
    }
}

/// Whether an integer was refused, but may be added as a decimal number.
pub(super) fn meets_fraction(error: &StoreError) -> bool {
    *error.cause() == Cause::Refused(Refusal::NotInteger)
}
