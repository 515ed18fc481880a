//! The descriptions to which the table of routes refers.

use schemars::{Schema, SchemaGenerator};
use serde_json::json;

use super::operation::{ApiOperation, BodyShape, Parameter, RequestBody, ResponseSpec, of};
use super::parameters::*;
use crate::api::lines::{EVENT_STREAM, NDJSON};
use crate::api::problem::Code;
use crate::api::{
    batch, changes, cluster, collection_json, conflicts, events, explain, health, history, list, media,
    merkle, partitions, restore, scrape, siblings, sizes, sync, transfer, written,
};

const HTML: &str = "text/html";

/// Errors of query parameters.
const PARAMETERS: &[Code] = &[Code::BadParameter];
const HEADERS: &[Code] = &[Code::BadHeader];
const KEYS: &[Code] = &[Code::BadKey, Code::KeyTooLong];
const CONDITIONS: &[Code] = &[Code::ConditionFailed];
const REPEATS: &[Code] = &[Code::IdempotencyKeyReused, Code::AnswerLost, Code::StorageFailed];
const BODIES: &[Code] = &[Code::ValueTooLarge, Code::BodyTimeout, Code::BadBody];
/// Errors of requests to the node's loop.
const NODE: &[Code] = &[Code::Busy, Code::Unserved, Code::Stopped, Code::NoAnswer, Code::Internal];
/// Errors of reads from disk.
const DISK: &[Code] = &[
    Code::Stopped,
    Code::Syncing,
    Code::NotMember,
    Code::Unserved,
    Code::StorageFailed,
    Code::CorruptRecord,
    Code::Internal,
];
const WRITES: &[Code] = &[
    Code::ReadOnly,
    Code::NotMember,
    Code::DiskFull,
    Code::Draining,
    Code::Syncing,
    Code::AckAboveMembers,
    Code::AckTimeout,
    Code::TooManyPending,
    Code::CorruptRecord,
    Code::HistoryHeads,
    Code::HistoryFull,
    Code::PolicyRefused,
    Code::TooManyOrigins,
    Code::Siblings,
    Code::TooManySiblings,
    Code::BadContext,
    Code::WrongType,
];
const OPERATOR_REQUESTS: &[Code] =
    &[Code::BadBody, Code::InvalidJson, Code::ValueTooLarge, Code::BodyTimeout, Code::MemberRefused];

const VALUE_HEADERS: &[(&str, &str)] = &[
    ("ETag", "The uuid of the version, in quotes"),
    ("X-Reknit-Timestamp", "Time of the write, in milliseconds since 1970"),
    ("X-Reknit-Node", "The node that sent the response"),
    ("X-Reknit-Context", "Policy siblings: the causality token for the next write"),
];

/// Headers of a read, with and without a value.
const READER_HEADERS: &[(&str, &str)] = &[VALUE_HEADERS[2], VALUE_HEADERS[3]];
const REPLAYED: (&str, &str) =
    ("Idempotency-Replayed", "`true` if an earlier request has executed the write");
const WRITE_HEADERS: &[(&str, &str)] = &[
    ("ETag", "The uuid of the version, in quotes"),
    ("X-Reknit-Acked", "Number of nodes that are known to have stored the write"),
    ("X-Reknit-Context", "Policy siblings: the causality token for the next write"),
    REPLAYED,
];
const DELETE_HEADERS: &[(&str, &str)] = &[
    ("X-Reknit-Timestamp", "Time of the delete, in milliseconds since 1970"),
    WRITE_HEADERS[1],
    WRITE_HEADERS[2],
    REPLAYED,
];
const READ_PARAMETERS: &[&Parameter] =
    &[&READ, &TIMEOUT, &HEADS, &VERSIONS, &LIMIT_TRANSACTIONS, &AT, &EXPLAIN, &IF_MATCH, &IF_NONE_MATCH];
const READ_PROBLEMS: &[&[Code]] = &[
    KEYS,
    PARAMETERS,
    HEADERS,
    CONDITIONS,
    NODE,
    DISK,
    &[
        Code::NotFound,
        Code::AckAboveMembers,
        Code::ReadTimeout,
        Code::TooManyPending,
        Code::HistoryHeads,
        Code::PolicyRefused,
        Code::WrongType,
    ],
];
const NOT_MODIFIED: ResponseSpec = ResponseSpec {
    status: 304,
    about: "The client has the current value already",
    content: &[],
    headers: VALUE_HEADERS,
};
const NO_VALUE: ResponseSpec =
    ResponseSpec { status: 404, about: "The key has no value", content: &[], headers: READER_HEADERS };
const OTHER_VERSION: ResponseSpec = ResponseSpec {
    status: 412,
    about: "The value has another version",
    content: &[],
    headers: READER_HEADERS,
};
const SIBLINGS: &[(&str, &str)] = &[
    ("X-Reknit-Siblings", "Number of concurrent values"),
    ("ETag", "Identifies the set of values, in quotes"),
    VALUE_HEADERS[2],
    VALUE_HEADERS[3],
];

pub const KEY: &[ApiOperation] = &[
    ApiOperation {
        method: "put",
        id: "put",
        about: "Stores the body and its Content-Type under a key",
        parameters: &[&ACK, &TIMEOUT, &TTL, &OFFSET, &IF_MATCH, &IF_NONE_MATCH, &CONTEXT, &IDEMPOTENCY_KEY],
        body: Some(RequestBody {
            media_type: "*/*",
            about: "The value. With a JSON type, or without a type, it must be valid JSON",
            shape: BodyShape::Bytes,
            is_required: true,
        }),
        responses: &[ResponseSpec {
            status: 200,
            about: "Stored",
            content: &[(media::JSON, BodyShape::Json(of::<written::WrittenVersion>))],
            headers: WRITE_HEADERS,
        }],
        problems: &[
            KEYS,
            PARAMETERS,
            HEADERS,
            CONDITIONS,
            BODIES,
            NODE,
            WRITES,
            REPEATS,
            &[Code::InvalidJson],
        ],
    },
    ApiOperation {
        method: "get",
        id: "get",
        about: "Returns the value of a key byte for byte, or its history",
        parameters: READ_PARAMETERS,
        body: None,
        responses: &[
            ResponseSpec {
                status: 200,
                about: "The value",
                content: &[("*/*", BodyShape::Bytes), (media::JSON, BodyShape::Json(history_or_value))],
                headers: VALUE_HEADERS,
            },
            NOT_MODIFIED,
            NO_VALUE,
            OTHER_VERSION,
            ResponseSpec {
                status: 409,
                about: "Policy siblings: all concurrent values, as JSON if the client accepts it",
                content: &[
                    ("multipart/mixed", BodyShape::Bytes),
                    (media::JSON, BodyShape::Json(of::<siblings::SiblingsDocument<'_>>)),
                ],
                headers: SIBLINGS,
            },
        ],
        problems: READ_PROBLEMS,
    },
    ApiOperation {
        method: "head",
        id: "head",
        about: "Returns the headers of a read, without the value",
        parameters: READ_PARAMETERS,
        body: None,
        responses: &[
            ResponseSpec { status: 200, about: "The key has a value", content: &[], headers: VALUE_HEADERS },
            NOT_MODIFIED,
            NO_VALUE,
            OTHER_VERSION,
            ResponseSpec {
                status: 409,
                about: "Policy siblings: the key has concurrent values",
                content: &[],
                headers: SIBLINGS,
            },
        ],
        problems: READ_PROBLEMS,
    },
    ApiOperation {
        method: "post",
        id: "add",
        about: "Adds to the value of a key, or changes its time to live",
        parameters: &[&ADD, &NEW_TTL, &IDEMPOTENCY_KEY],
        body: None,
        responses: &[
            ResponseSpec {
                status: 200,
                about: "The new value",
                content: &[(media::JSON, BodyShape::Json(of::<f64>)), ("*/*", BodyShape::Bytes)],
                headers: &[VALUE_HEADERS[0], VALUE_HEADERS[1], VALUE_HEADERS[2], REPLAYED],
            },
            ResponseSpec {
                status: 204,
                about: "The time to live was changed, or the token may not read the sum",
                content: &[],
                headers: &[REPLAYED],
            },
        ],
        problems: &[
            KEYS,
            PARAMETERS,
            HEADERS,
            BODIES,
            NODE,
            WRITES,
            REPEATS,
            &[Code::MethodNotAllowed, Code::NotFound, Code::Siblings],
        ],
    },
    ApiOperation {
        method: "delete",
        id: "delete",
        about: "Deletes a key by writing a tombstone, even if it has no value",
        parameters: &[&ACK, &TIMEOUT, &IF_MATCH, &IF_NONE_MATCH, &CONTEXT, &IDEMPOTENCY_KEY],
        body: None,
        responses: &[ResponseSpec { status: 204, about: "Deleted", content: &[], headers: DELETE_HEADERS }],
        problems: &[KEYS, PARAMETERS, HEADERS, CONDITIONS, NODE, WRITES, REPEATS],
    },
];

pub const COLLECTION: &[ApiOperation] = &[
    ApiOperation {
        method: "get",
        id: "elements",
        about: "Returns the elements of a hash, set, sorted set, list or stream, page by page",
        parameters: &[&LIMIT_ELEMENTS, &CURSOR, &NAME, &DESCRIBE],
        body: None,
        responses: &[ResponseSpec::new(
            200,
            "A page",
            &[(media::JSON, BodyShape::Json(of::<collection_json::CollectionPage>))],
        )],
        problems: &[
            KEYS,
            PARAMETERS,
            NODE,
            DISK,
            &[Code::NotFound, Code::WrongType, Code::BadCursor],
            &[Code::Siblings, Code::HistoryHeads, Code::PolicyRefused, Code::ReadTimeout],
        ],
    },
    ApiOperation {
        method: "post",
        id: "change",
        about: "Writes, increments and removes elements of a collection, all or none",
        parameters: &[&COLLECTION_TTL, &IDEMPOTENCY_KEY],
        body: Some(RequestBody {
            media_type: media::JSON,
            about: "At most 10,000 elements with about 1 MiB together",
            shape: BodyShape::Json(of::<collection_json::RequestedChange>),
            is_required: true,
        }),
        responses: &[
            ResponseSpec {
                status: 200,
                about: "Stored",
                content: &[(media::JSON, BodyShape::Json(of::<collection_json::ChangedElements>))],
                headers: &[REPLAYED],
            },
            ResponseSpec {
                status: 204,
                about: "Stored, with a token that may not read",
                content: &[],
                headers: &[REPLAYED],
            },
        ],
        problems: &[KEYS, PARAMETERS, BODIES, NODE, DISK, WRITES, REPEATS, &[Code::ReadTimeout]],
    },
];

pub const LIST: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "list",
    about: "Lists keys in order, page by page",
    parameters: &[&PREFIX, &DELIMITER, &START, &END, &LIMIT_KEYS, &REVERSE, &KEYS_ONLY, &CURSOR, &PARTIAL],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "A page. In NDJSON, one line per key and the cursor in the last line",
        &[
            (media::JSON, BodyShape::Json(of::<list::Listing>)),
            (NDJSON, BodyShape::JsonStream(of::<list::ListingLine>)),
        ],
    )],
    problems: &[PARAMETERS, DISK, &[Code::KeyTooLong, Code::BadCursor]],
}];

pub const CONFLICTS: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "conflicts",
    about: "Lists conflicts, orphaned versions and corrupt records",
    parameters: &[&PREFIX, &START, &LIMIT_CONFLICTS, &ORPHANED_START],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "A page",
        &[(media::JSON, BodyShape::Json(of::<conflicts::Conflicts>))],
    )],
    problems: &[PARAMETERS, DISK, &[Code::KeyTooLong]],
}];

pub const UNSENT: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "unsent",
    about: "Lists the writes that no other member is known to have",
    parameters: &[&START, &LIMIT_CONFLICTS],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "A page",
        &[(media::JSON, BodyShape::Json(of::<crate::api::unsent::Unsent>))],
    )],
    problems: &[PARAMETERS, DISK],
}];

pub const BATCH: &[ApiOperation] = &[ApiOperation {
    method: "post",
    id: "batch",
    about: "Executes up to 1000 operations, each on its own, or all or none",
    parameters: &[&ACK, &TIMEOUT, &ATOMIC, &IDEMPOTENCY_KEY],
    body: Some(RequestBody {
        media_type: NDJSON,
        about: "One operation per line",
        shape: BodyShape::JsonStream(of::<batch::BatchOperation>),
        is_required: true,
    }),
    responses: &[ResponseSpec {
        status: 200,
        about: "One outcome per line, in the order of the operations",
        content: &[(NDJSON, BodyShape::JsonStream(of::<batch::BatchOutcome>))],
        headers: &[REPLAYED],
    }],
    problems: &[KEYS, PARAMETERS, HEADERS, CONDITIONS, BODIES, NODE, WRITES, REPEATS, &[Code::InvalidJson]],
}];

pub const CHANGES: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "changes",
    about: "Returns the keys that changed since a cursor, as a long poll or a stream",
    parameters: &[&SINCE, &PREFIX, &WAIT, &LIMIT_CHANGES, &COLLECTIONS, &LAST_EVENT_ID],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "The changes, as server-sent events if the client accepts them",
        &[
            (media::JSON, BodyShape::Json(of::<changes::ChangesPage>)),
            (EVENT_STREAM, BodyShape::JsonStream(of::<changes::ChangedKey>)),
        ],
    )],
    problems: &[PARAMETERS, HEADERS, DISK, &[Code::BadCursor, Code::KeyTooLong, Code::Busy, Code::Draining]],
}];

pub const EXPORT: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "export",
    about: "Exports all versions with their metadata, tombstones included",
    parameters: &[&PREFIX, &ORPHANED],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "One line per key, for /import",
        &[(NDJSON, BodyShape::JsonStream(of::<transfer::ExportedKey>))],
    )],
    problems: &[PARAMETERS, DISK, &[Code::KeyTooLong, Code::Busy]],
}];

pub const IMPORT: &[ApiOperation] = &[ApiOperation {
    method: "post",
    id: "import",
    about: "Imports the versions of an export that this node has not seen",
    parameters: &[&PARTIAL_EXPORT],
    body: Some(RequestBody {
        media_type: NDJSON,
        about: "The lines of an export",
        shape: BodyShape::JsonStream(of::<transfer::ExportedKey>),
        is_required: true,
    }),
    responses: &[ResponseSpec::new(
        200,
        "Number of versions by outcome",
        &[(media::JSON, BodyShape::Json(of::<transfer::ImportSummary>))],
    )],
    problems: &[
        PARAMETERS,
        BODIES,
        NODE,
        &[
            Code::ReadOnly,
            Code::NotMember,
            Code::DiskFull,
            Code::Draining,
            Code::Syncing,
            Code::PolicyRefused,
        ],
    ],
}];

pub const BACKUP: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "backup",
    about: "Returns a snapshot of the whole disk, for `reknit serve --restore FILE`",
    parameters: &[&BACKUP_PARTITIONS, &STREAM],
    body: None,
    responses: &[ResponseSpec {
        status: 200,
        about: "The backup, with a checksum at its end",
        content: &[("application/vnd.reknit.backup", BodyShape::Bytes)],
        headers: &[
            ("X-Reknit-Rows", "Number of rows in the backup"),
            ("X-Reknit-Partial", "Present if the node lacks keys of its cluster; says which"),
        ],
    }],
    problems: &[PARAMETERS, DISK],
}];

pub const RESTORE: &[ApiOperation] = &[ApiOperation {
    method: "post",
    id: "restore",
    about: "Writes the values of an export again, as new writes, to keys that have no value",
    parameters: &[&OVERWRITE, &PARTIAL_EXPORT],
    body: Some(RequestBody {
        media_type: NDJSON,
        about: "The lines of an export",
        shape: BodyShape::JsonStream(of::<transfer::ExportedKey>),
        is_required: true,
    }),
    responses: &[ResponseSpec::new(
        200,
        "Number of keys by outcome",
        &[(media::JSON, BodyShape::Json(of::<restore::RestoreSummary>))],
    )],
    problems: &[PARAMETERS, BODIES, NODE, WRITES],
}];

pub const SIZES: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "sizes",
    about: "Counts keys and bytes by prefix, and names the largest keys",
    parameters: &[&PREFIX, &DELIMITER, &START],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "The sizes of one page of keys",
        &[(media::JSON, BodyShape::Json(of::<sizes::SizesPage>))],
    )],
    problems: &[PARAMETERS, DISK, &[Code::KeyTooLong]],
}];

pub const MEMBERS: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "members",
    about: "Lists the members as this node sees them, itself included",
    parameters: &[],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "One entry per member",
        &[(media::JSON, BodyShape::Json(of::<Vec<cluster::MemberDocument>>))],
    )],
    problems: &[PARAMETERS, NODE],
}];

pub const JOIN: &[ApiOperation] = &[ApiOperation {
    method: "post",
    id: "join",
    about: "Makes this node join the cluster of the node at an address",
    parameters: &[&JOIN_WAIT],
    body: Some(RequestBody {
        media_type: media::JSON,
        about: "The address of any member",
        shape: BodyShape::Json(of::<cluster::JoinRequest>),
        is_required: true,
    }),
    responses: &[
        ResponseSpec::new(
            200,
            "The node has joined within `wait`",
            &[(media::JSON, BodyShape::Json(of::<cluster::OperatorDone>))],
        ),
        ResponseSpec::new(
            202,
            "Started; `/members` shows when the node has joined",
            &[(media::JSON, BodyShape::Json(of::<cluster::OperatorDone>))],
        ),
    ],
    problems: &[PARAMETERS, OPERATOR_REQUESTS, NODE, &[Code::PeerUnreachable]],
}];

pub const LEAVE: &[ApiOperation] = &[ApiOperation {
    method: "post",
    id: "leave",
    about: "Makes this node leave the cluster and stop",
    parameters: &[],
    body: Some(RequestBody {
        media_type: media::JSON,
        about: "Options",
        shape: BodyShape::Json(of::<cluster::LeaveRequest>),
        is_required: false,
    }),
    responses: &[ResponseSpec::new(
        200,
        "The node has left",
        &[(media::JSON, BodyShape::Json(of::<cluster::OperatorDone>))],
    )],
    problems: &[PARAMETERS, OPERATOR_REQUESTS, NODE],
}];

pub const STAY: &[ApiOperation] = &[ApiOperation {
    method: "post",
    id: "stay",
    about: "Cancels the departure of this node",
    parameters: &[],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "The node stays",
        &[(media::JSON, BodyShape::Json(of::<cluster::OperatorDone>))],
    )],
    problems: &[PARAMETERS, OPERATOR_REQUESTS, NODE],
}];

pub const REVOKE: &[ApiOperation] = &[ApiOperation {
    method: "post",
    id: "revoke",
    about: "Locks out all certificates that a node has had so far, and removes it",
    parameters: &[],
    body: Some(RequestBody {
        media_type: media::JSON,
        about: "The name of the node",
        shape: BodyShape::Json(of::<cluster::RevokeRequest>),
        is_required: true,
    }),
    responses: &[ResponseSpec::new(
        200,
        "Revoked",
        &[(media::JSON, BodyShape::Json(of::<cluster::OperatorDone>))],
    )],
    problems: &[PARAMETERS, OPERATOR_REQUESTS, NODE],
}];

pub const REMOVE: &[ApiOperation] = &[ApiOperation {
    method: "post",
    id: "remove",
    about: "Removes a member that is down and will not return",
    parameters: &[],
    body: Some(RequestBody {
        media_type: media::JSON,
        about: "The name of the member",
        shape: BodyShape::Json(of::<cluster::RemoveRequest>),
        is_required: true,
    }),
    responses: &[ResponseSpec::new(
        200,
        "Removed",
        &[(media::JSON, BodyShape::Json(of::<cluster::OperatorDone>))],
    )],
    problems: &[PARAMETERS, OPERATOR_REQUESTS, NODE],
}];

pub const MODE: &[ApiOperation] = &[ApiOperation {
    method: "post",
    id: "mode",
    about: "Makes this node read-only, or normal again, until its next start",
    parameters: &[],
    body: Some(RequestBody {
        media_type: media::JSON,
        about: "The mode",
        shape: BodyShape::Json(of::<cluster::ModeRequest>),
        is_required: true,
    }),
    responses: &[ResponseSpec::new(
        200,
        "The node has the new mode",
        &[(media::JSON, BodyShape::Json(of::<cluster::OperatorDone>))],
    )],
    problems: &[PARAMETERS, OPERATOR_REQUESTS, NODE],
}];

pub const EVENTS: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "events",
    about: "Returns the node's events, as a list or a stream",
    parameters: &[&EVENTS_SINCE, &EVENT, &LAST_EVENT_ID],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "The events, as server-sent events if the client accepts them",
        &[
            (media::JSON, BodyShape::Json(of::<events::Events>)),
            (EVENT_STREAM, BodyShape::JsonStream(of::<events::EventDocument>)),
        ],
    )],
    problems: &[PARAMETERS, HEADERS, &[Code::Busy, Code::Draining]],
}];

pub const SYNC: &[ApiOperation] = &[ApiOperation {
    method: "post",
    id: "sync",
    about: "Compares this node with a peer now, and repairs the differences",
    parameters: &[&PEER, &PREFIX, &DRY_RUN],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "The result of the sync session",
        &[(media::JSON, BodyShape::Json(of::<sync::SyncReportDocument>))],
    )],
    problems: &[PARAMETERS, BODIES, NODE, &[Code::MemberRefused, Code::KeyTooLong]],
}];

pub const ROOT: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "root",
    about: "Returns a digest that is equal on nodes with the same live versions",
    parameters: &[],
    body: None,
    responses: &[ResponseSpec::new(200, "The digest", &[(media::JSON, BodyShape::Json(of::<merkle::Root>))])],
    problems: &[PARAMETERS, DISK],
}];

pub const PARTITIONS: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "partitions",
    about: "Lists the partitions with their owners and replicas; none without placement rules",
    parameters: &[&WITHOUT],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "The partitions",
        &[(media::JSON, BodyShape::Json(of::<Vec<partitions::PartitionDocument>>))],
    )],
    problems: &[PARAMETERS, NODE],
}];

pub const HEALTH: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "health",
    about: "Returns a summary of the node's state",
    parameters: &[],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "The node answers",
        &[(media::JSON, BodyShape::Json(of::<health::Health>))],
    )],
    problems: &[NODE],
}];

pub const LIVEZ: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "livez",
    about: "Liveness probe: fails only if a restart helps",
    parameters: &[],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "The node is alive",
        &[(media::JSON, BodyShape::Json(of::<health::ProbeOk>))],
    )],
    problems: &[&[Code::Stopped]],
}];

pub const READYZ: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "readyz",
    about: "Readiness probe: whether a load balancer should send clients to this node",
    parameters: &[],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "The node is ready",
        &[(media::JSON, BodyShape::Json(of::<health::ProbeOk>))],
    )],
    problems: &[NODE, &[Code::Draining, Code::Syncing, Code::NotMember, Code::DiskFull]],
}];

pub const VERSION: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "version",
    about: "Returns the version of the program and its routes",
    parameters: &[],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "The version",
        &[(media::JSON, BodyShape::Json(of::<health::ProgramVersion>))],
    )],
    problems: &[],
}];

pub const STATUS: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "status",
    about: "Returns the node's replication state, peers and counters",
    parameters: &[],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "The status",
        &[(media::JSON, BodyShape::Json(of::<health::NodeStatus>))],
    )],
    problems: &[PARAMETERS, NODE],
}];

pub const METRICS: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "metrics",
    about: "Returns metrics for Prometheus",
    parameters: &[],
    body: None,
    responses: &[ResponseSpec::new(
        200,
        "OpenMetrics if the client accepts it, otherwise the older text format",
        &[(scrape::OPEN_METRICS, BodyShape::Bytes), (scrape::PLAIN, BodyShape::Bytes)],
    )],
    problems: &[PARAMETERS],
}];

pub const UI: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "ui",
    about: "A web page that shows the node and its cluster",
    parameters: &[],
    body: None,
    responses: &[ResponseSpec::new(200, "The page", &[(HTML, BodyShape::Bytes)])],
    problems: &[],
}];

pub const OPENAPI: &[ApiOperation] = &[ApiOperation {
    method: "get",
    id: "openapi",
    about: "Returns this document",
    parameters: &[],
    body: None,
    responses: &[ResponseSpec::new(200, "The document", &[(media::JSON, BodyShape::Bytes)])],
    problems: &[],
}];

/// The answer to `heads`, `versions` and `explain`, or a JSON value of any kind.
fn history_or_value(generator: &mut SchemaGenerator) -> Schema {
    let (heads, versions) =
        (of::<history::HistoryHeads>(generator), of::<history::HistoryVersions>(generator));
    let explained = of::<explain::Explained>(generator);
    json!({ "anyOf": [heads, versions, explained, true] }).try_into().expect("an object is a schema")
}
