//! When is a cache measured again? Its node follows the changes of its keys, which come in pages, and decides after each look at them.

/// A measurement that is due waits for at most this many looks.
const LOOKS_MAX: usize = 64;

/// The result of one look at the changes of a cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CacheLook {
    /// No page has come.
    Nothing,
    /// Changes were missed.
    Reset,
    /// A change has come, and the node's list of sizes is ten minutes old, and lacks expired elements that a renewal may have brought back.
    OldList,
    /// Some changes, with more to come.
    Part,
    /// All changes so far.
    Whole,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CacheStep {
    Measure,
    LookAgain,
    /// Waits until a key of the cache changes on this node. An idle cache thus sends no requests to peers.
    AwaitNews,
    /// Waits for the page that was asked for.
    AwaitStep,
}

/// `may_exceed`: the last size and all writes since then are above the limit. `overdue_looks` counts the looks in that state.
pub(super) fn step_after(look: CacheLook, may_exceed: bool, overdue_looks: usize) -> CacheStep {
    match look {
        CacheLook::Reset | CacheLook::OldList => CacheStep::Measure,
        // The rest of the changes may free space, but steady writers must not put the measurement off for ever.
        CacheLook::Part if overdue_looks < LOOKS_MAX => CacheStep::LookAgain,
        _ if may_exceed => CacheStep::Measure,
        CacheLook::Part | CacheLook::Whole => CacheStep::AwaitNews,
        CacheLook::Nothing => CacheStep::AwaitStep,
    }
}

#[cfg(test)]
mod tests {
    use super::CacheLook::*;
    use super::CacheStep::*;
    use super::*;

    #[test]
    fn a_cache_is_measured_once_it_may_exceed_its_limit_or_changes_were_missed() {
        for (look, may_exceed, overdue_looks, expected) in [
            (Nothing, false, 0, AwaitStep),
            (Nothing, true, 1, Measure),
            (Whole, false, 0, AwaitNews),
            (Whole, true, 1, Measure),
            (Part, false, 0, LookAgain),
            (Part, true, 63, LookAgain),
            (Part, true, 64, Measure),
            (Reset, false, 0, Measure),
            (OldList, false, 0, Measure),
        ] {
            assert_eq!(
                step_after(look, may_exceed, overdue_looks),
                expected,
                "{look:?} {may_exceed} {overdue_looks}"
            );
        }
    }
}
