//! Query parameters and headers of requests, as the OpenAPI document describes them.

use serde_json::{Value as Json, json};

use super::operation::Parameter;
use crate::api::{changes, conflicts, history, list};

const fn query(name: &'static str, about: &'static str, shape: fn() -> Json) -> Parameter {
    Parameter { name, place: "query", about, shape }
}

const fn header(name: &'static str, about: &'static str) -> Parameter {
    Parameter { name, place: "header", about, shape: text }
}

fn text() -> Json {
    json!({ "type": "string" })
}

fn switch() -> Json {
    json!({ "type": "string", "enum": ["", "true", "false", "1", "0"] })
}

fn duration() -> Json {
    json!({ "type": "string", "pattern": "^([0-9.]+(ms|s|m|h|d))+$", "examples": ["20ms", "5s"] })
}

fn nodes() -> Json {
    json!({ "type": "string", "pattern": "^(local|majority|[1-9][0-9]*)$", "examples": ["local", "majority", "2"] })
}

fn up_to<const MAX: usize>() -> Json {
    json!({ "type": "integer", "minimum": 1, "maximum": MAX })
}

fn offset() -> Json {
    json!({ "type": "integer", "minimum": 0 })
}

pub static ACK: Parameter =
    query("ack", "Number of nodes that have to store the write before the answer", nodes);
pub static READ: Parameter = query("read", "Number of nodes to read from; the newest value wins", nodes);
pub static TIMEOUT: Parameter = query("timeout", "Maximum time to wait for the other nodes", duration);
pub static JOIN_WAIT: Parameter = query(
    "wait",
    "Maximum time to wait until the node has joined; without it, the answer comes at once",
    duration,
);
pub static TTL: Parameter = query("ttl", "Time to live: the value expires after this time", duration);
pub static ADD: Parameter =
    query("add", "The number to add, such as -3 or 2.5", || json!({ "type": "number" }));
pub static NEW_TTL: Parameter = query(
    "ttl",
    "The new time to live, or `never`; it is required without `add`",
    || json!({ "type": "string", "pattern": "^(never|([0-9.]+(ms|s|m|h|d))+)$", "examples": ["5s", "never"] }),
);
pub static ATOMIC: Parameter = query("atomic", "Executes all operations on one node, or none", switch);
pub static OFFSET: Parameter =
    query("offset", "Policy history: replaces the value's bytes from this position on", offset);
pub static HEADS: Parameter = query("heads", "Policy history: the transactions without a successor", switch);
pub static VERSIONS: Parameter =
    query("versions", "Policy history: the transactions of the key, the latest first", switch);
pub static EXPLAIN: Parameter =
    query("explain", "All stored versions of the key, and the rules that decided between them", switch);
pub static LIMIT_CONFLICTS: Parameter =
    query("limit", "Maximum number of keys", up_to::<{ conflicts::LIMIT_MAX }>);
pub static AT: Parameter = query(
    "at",
    "Policy history: the value right after this transaction",
    || json!({ "type": "string", "pattern": "^[0-9a-f]{32}$" }),
);
pub static LIMIT_KEYS: Parameter =
    query("limit", "Maximum number of items, collections and prefixes", up_to::<{ list::LIMIT_MAX }>);
pub static LIMIT_CHANGES: Parameter =
    query("limit", "Maximum number of keys", up_to::<{ changes::KEYS_MAX }>);
pub static LIMIT_TRANSACTIONS: Parameter = query(
    "limit",
    "Maximum number of transactions; without it, all are listed",
    up_to::<{ history::LIMIT_MAX }>,
);
pub static PREFIX: Parameter = query("prefix", "Only keys that start with these bytes", text);
pub static DELIMITER: Parameter = query(
    "delimiter",
    "Groups keys by their beginning up to this delimiter",
    || json!({ "type": "string", "maxLength": 16 }),
);
pub static START: Parameter = query("start", "The smallest key to list", text);
pub static END: Parameter = query("end", "Only keys smaller than this one", text);
pub static REVERSE: Parameter = query("reverse", "Lists keys in descending order", switch);
pub static KEYS_ONLY: Parameter = query("keys_only", "Omits the values", switch);
pub static PARTIAL: Parameter =
    query("partial", "Leaves out keys that no reachable node holds, and names them in `unserved`", switch);
pub static PARTIAL_EXPORT: Parameter = query(
    "partial",
    "Accepts an export that lacks its last line, and lets an import leave out invalid versions",
    switch,
);
pub static ORPHANED_START: Parameter = query(
    "orphaned_start",
    "`orphaned_next` of the previous page; the page then has only orphaned versions",
    text,
);
pub static CURSOR: Parameter =
    query("cursor", "`next` of the previous page; all other parameters must stay the same", text);
pub static SINCE: Parameter = query("since", "`next` of the last answer, an event id, or `now`", text);
pub static WAIT: Parameter = query("wait", "Maximum time to wait for a change", duration);
pub static WITHOUT: Parameter = query("without", "Shows the owners as if this member had left", text);
pub static PEER: Parameter = query("peer", "The name of the member to sync with", text);
pub static ORPHANED: Parameter =
    query("orphaned", "Exports orphaned versions instead: old versions that could be deleted data", switch);
pub static DRY_RUN: Parameter = query("dry_run", "Only counts the differences", switch);
pub static EVENTS_SINCE: Parameter = query("since", "The `id` of the last known event, or `now`", text);
pub static EVENT: Parameter = query("event", "Only events with this name", text);
pub static IF_MATCH: Parameter =
    header("If-Match", "Succeeds only if the value has one of these ETags; `*` means any value");
pub static IF_NONE_MATCH: Parameter = header(
    "If-None-Match",
    "Succeeds only if the value has none of these ETags; `*` means that there is no value",
);
pub static CONTEXT: Parameter = header(
    "X-Reknit-Context",
    "Policy siblings: the token of the last read; the write replaces the values of that read",
);
pub static IDEMPOTENCY_KEY: Parameter =
    header("Idempotency-Key", "Identifies the write: this node does not execute it again for ten minutes");
pub static LAST_EVENT_ID: Parameter =
    header("Last-Event-ID", "Same as `since`; browsers send it when they reconnect");
pub static BACKUP_PARTITIONS: Parameter = query(
    "partitions",
    "Only these partitions, as far as this node serves them: ids with commas between them, and 0 for the keys without a rule",
    text,
);
pub static STREAM: Parameter = query(
    "stream",
    "Begins at once, without `Content-Length` and `X-Reknit-Rows`, which take a first pass",
    switch,
);
pub static OVERWRITE: Parameter =
    query("overwrite", "Also replaces the values of keys that have one now", switch);
pub static LIMIT_ELEMENTS: Parameter =
    query("limit", "Maximum number of elements", up_to::<{ crate::store::PAGE_ELEMENTS_MAX }>);
pub static NAME: Parameter = query("name", "Only the field or member with this name", text);
pub static DESCRIBE: Parameter =
    query("describe", "No elements; the key can also hold a plain value", switch);
pub static COLLECTION_TTL: Parameter =
    query("ttl", "The new time to live of the whole collection, or `never`", NEW_TTL.shape);
pub static COLLECTIONS: Parameter = query(
    "collections",
    "Also names the keys whose collection has changed, with the type `collection`",
    switch,
);
