//! The moves of faults and operators. [`editor`](super::editor) explains their variables.

/// The faults of one node of which pairs are made. Some last until a later move ends them.
pub(super) const PAIRED_AT_A_NODE: [&str; 8] = [
    "crash $n",
    "isolate $n",
    "corrupt $n $r",
    "crash $n, wipe $n, restart $n",
    "crash $n, restore $n, restart $n",
    "crash $n, remove $n, after 300ms isolate $n, restart $n",
    "skew $n +20s",
    "skew $n -20s",
];

/// The moves of the whole cluster of which pairs are made.
pub(super) const PAIRED_FOR_ALL: [&str; 5] = [MEND, COLLECT, "snapshot $*", "join $j", NEW_RULES];

const MEND: &str = "heal, restart $*";
/// Gives the cluster a tombstone, and the time to collect it.
const COLLECT: &str = "delete $n garbage, after 2500ms wait";
pub(super) const NEW_RULES: &str = "place =2x2, crash $*, restart $*";
/// With the small bounds of `stream_credit`, these starts make the cluster retire origins.
const MANY_STARTS: &str = "put $n starts $v, after 200ms crash $n, restart $n, \
    after 400ms put $n starts $v, after 100ms crash $n, restart $n, \
    after 400ms put $n starts $v, after 100ms crash $n, restart $n, \
    after 400ms put $n starts $v, after 100ms crash $n, restart $n, \
    after 400ms put $n starts $v, after 2s wait";

/// The faults that a variation adds, with their weights.
pub(super) const ADDED: [(u64, &str); 36] = [
    (3, "crash $n"),
    (4, "crash $n, restart $n"),
    (2, "crash $n, after 3s restart $n"),
    (1, "crash $n before-sync, after 300ms restart $n"),
    (1, "crash $n after-sync, after 300ms restart $n"),
    (1, "crash $n mid-send, after 300ms restart $n"),
    (2, "crash $n on $p, after 1s restart $n"),
    (1, "crash $*, restart $*"),
    (1, "stop $n, after 200ms restart $n"),
    (2, "pause $n, after 1500ms resume $n"),
    (1, "slow-disk $n 150ms"),
    (1, MANY_STARTS),
    (3, "isolate $n"),
    (2, "isolate $n, after 2s heal"),
    (2, "isolate $n on $p"),
    (2, "cut $n -> $o"),
    (3, MEND),
    (2, "drop 1st..3rd $m $n -> $o"),
    (2, "delay 1st..3rd $m $n -> $o by 2s"),
    (1, "duplicate 1st..3rd $m $n -> $o after 3s"),
    (1, "clog $n, after 1500ms unclog $n"),
    (4, "corrupt $n $r"),
    (3, "crash $n, wipe $n, restart $n"),
    (4, "crash $n, restore $n, restart $n"),
    (1, "crash $n, clone $o $n, restart $n"),
    (2, "crash $n, remove $n"),
    (2, "crash $n, remove $n, after 300ms isolate $n, restart $n"),
    (2, "leave $n"),
    (3, "join $j"),
    (1, "mode $n read-only, after 2s mode $n normal"),
    (2, COLLECT),
    (1, "skew $n +20s"),
    (1, "skew $n -20s"),
    (1, "skew $n +2s"),
    (1, "jump $n -2s"),
    (1, "freeze $n, after 2s thaw $n"),
];

/// The points at which a fault strikes.
pub(super) const POINTS: [&str; 8] =
    ["reply", "push", "durable", "pull", "step", "step-end", "handshake", "sync-message"];

/// The kinds of messages that are lost, late or repeated.
pub(super) const MESSAGES: [&str; 10] = [
    "push",
    "push",
    "durable",
    "pull",
    "step",
    "step-end",
    "handshake",
    "read-reply",
    "member-table",
    "message",
];
