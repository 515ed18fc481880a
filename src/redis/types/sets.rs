//! Commands that add members to a set.

use bytes::Bytes;

use crate::model::collection::CollectionKind::Set;
use crate::redis::arguments::CommandArguments;
use crate::redis::call::CommandCall;
use crate::redis::reply::{ReplyResult, count};

/// `SADD`.
pub(in crate::redis) fn add(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (mut set, mut added) = (call.open(arguments.bytes()?, Set)?, 0);
    for member in arguments.rest() {
        added += u64::from(set.put(member, Bytes::new())?);
    }
    Ok(count(added))
}

/// `SMOVE`.
pub(in crate::redis) fn transfer(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (from, to) = (call.key(arguments.bytes()?)?, call.key(arguments.bytes()?)?);
    let (member, mut source) = (arguments.bytes()?, call.transaction.collection(&from, Set)?);
    if source.len() == 0 {
        return Ok(count(0));
    }
    let is_member = source.get(member)?.is_some();
    let mut target = call.transaction.collection(&to, Set)?;
    if is_member && from != to {
        target.put(member, Bytes::new())?;
        call.transaction.collection(&from, Set)?.remove(member)?;
    }
    Ok(count(is_member))
}
