//! The names that docs/promises.md and docs/conflicts.md give to their guarantees, rules and limits.

/// Defines an enum with one variant for each name.
macro_rules! names {
    ($(#[$doc:meta])* $kind:ident, $prefix:literal { $($variant:ident = $name:literal,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $kind {
            $(#[doc = concat!("`", $prefix, $name, "`")] $variant,)*
        }

        impl $kind {
            /// All of them.
            pub const ALL: &[$kind] = &[$($kind::$variant),*];

            /// The name in the documents.
            pub fn name(self) -> &'static str {
                match self {
                    $($kind::$variant => concat!($prefix, $name),)*
                }
            }
        }
    };
}

names! {
    /// A guarantee or a rule whose violation the judge reports.
    Rule, "rule:" {
        Durable = "durable",
        Converge = "converge",
        StaysDeleted = "stays-deleted",
        OwnWrites = "own-writes",
        NewNode = "new-node",
        MajorityRead = "majority-read",
        ConfirmedEdit = "confirmed-edit",
        OneWinner = "one-winner",
        OneSuccessor = "one-successor",
        UniqueNumbers = "unique-numbers",
        OneTime = "one-time",
        WrongClock = "wrong-clock",
        OnlyWritten = "only-written",
        SpaceReturns = "space-returns",
        LastWriter = "last-writer",
        Vote = "vote",
        SiblingsStay = "siblings-stay",
        ContextReplaces = "context-replaces",
        Sum = "sum",
        Expires = "expires",
        LongestLife = "longest-life",
        StaysExpired = "stays-expired",
        Elements = "elements",
        PushOrder = "push-order",
        Types = "types",
        Edits = "edits",
        LargerSide = "larger-side",
        ForkFails = "fork-fails",
    }
}

names! {
    /// A documented limit. It excuses the answer to one read of one key, if the faults that it names can have caused that answer.
    Limit, "limit:" {
        StaleRead = "stale-read",
        AckTimeout = "ack-timeout",
        DisksLost = "disks-lost",
        MajorityLost = "majority-lost",
        WrongTime = "wrong-time",
        Orphaned = "orphaned",
        KeptWithoutEvidence = "kept-without-evidence",
        OrphanedWithoutEvidence = "orphaned-without-evidence",
        OldImport = "old-import",
        RemovedRenewal = "removed-renewal",
        CorruptCopy = "corrupt-copy",
        DeleteLost = "delete-lost",
        OrphanedBelow3 = "orphaned-below-3",
        TextHidesSum = "text-hides-sum",
        IncrementsLost = "increments-lost",
        IncrementsTwice = "increments-twice",
        RemovedReset = "removed-reset",
        ClockSetBack = "clock-set-back",
        RenewalRewrites = "renewal-rewrites",
        MissedRenewal = "missed-renewal",
        LargeElement = "large-element",
        StaleBranch = "stale-branch",
        OldPatch = "old-patch",
    }
}

/// Limits that excuse nothing, because the rules never demand more. The history has no error to explain.
pub const IMPLIED: &[&str] = &[
    "limit:local-conditions",
    "limit:unchecked-sum",
    "limit:old-window",
    "limit:late-renewal",
    "limit:shrinking",
    "limit:partial-hash",
    "limit:expired-space",
];

/// Entries that no value in an answer shows, each with the check of the simulator, or the search, that covers it.
pub const UNOBSERVED: &[(&str, &str)] = &[
    ("rule:complete-files", "file damage"),
    ("rule:conflict-events", "`EXPECT`"),
    ("limit:corrupt-listing", "`LIST`"),
    ("limit:corrupt-condition", "`REFUSAL`"),
    ("limit:corrupt-waits", "`NO-ROWS`"),
    ("limit:record-lost", "`ORD`"),
    ("limit:damaged-state", "file damage"),
    ("limit:damaged-log", "file damage"),
    ("limit:many-writers", "nothing: no run has that many"),
    ("limit:import-waits", "`REFUSAL`"),
    ("limit:resync-waits", "`CONV`"),
    ("limit:corrupt-element", "`ALIVE`"),
];

/// A set of limits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LimitSet(u64);

impl LimitSet {
    pub const ALL: LimitSet = LimitSet(u64::MAX);

    pub fn contains(self, limit: Limit) -> bool {
        self.0 & (1 << limit as u32) != 0
    }

    pub fn with(self, limit: Limit) -> LimitSet {
        LimitSet(self.0 | (1 << limit as u32))
    }

    pub fn without(self, limit: Limit) -> LimitSet {
        LimitSet(self.0 & !(1 << limit as u32))
    }

    pub fn iter(self) -> impl DoubleEndedIterator<Item = Limit> {
        Limit::ALL.iter().copied().filter(move |limit| self.contains(*limit))
    }
}
