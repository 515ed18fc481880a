//! Keeps a transaction atomic at its client's node while another node runs it: other commands on its keys wait.
//!
//! Commands that run at the same node share their keys, because that node runs one after the other. The two kinds take turns.
//! A command that runs here needs a hold only after it has met one.
//!
//! A line that has failed can keep a transaction away for a minute. Pushes and reads pass its hold once that is *overdue*: they take
//! nothing, so they cannot make it give a wrong item, just like those of any other node.

use std::collections::BTreeMap;
use std::sync::{Arc, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::Duration;

use arc_swap::{ArcSwap, Guard};
use tokio::sync::oneshot;

use crate::model::NodeId;
use crate::model::key_scope::KeyScope;

/// The hold of a transaction that is away for this long is overdue.
pub(super) const OVERDUE_AFTER: Duration = Duration::from_secs(2);

/// The keys of a transaction that is away.
pub(super) struct AwayKeys {
    pub scope: Arc<KeyScope>,
    pub is_overdue: bool,
}

/// For how long a command waits for a transaction with its keys that is away.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum HoldWait {
    UntilAnswer,
    /// For pushes and reads.
    UntilOverdue,
}

/// The holds of one node. Each belongs to an open request of a client.
#[derive(Default)]
pub(super) struct HoldTable {
    /// In the order of their arrival.
    line: RwLock<BTreeMap<u64, HoldEntry>>,
    /// Changes only under that lock.
    away: ArcSwap<Vec<AwayKeys>>,
}

struct HoldEntry {
    /// `None` stands for this node.
    place: Option<NodeId>,
    scope: Arc<KeyScope>,
    wait: HoldWait,
    is_overdue: bool,
    /// Set while it waits.
    grant: Option<oneshot::Sender<()>>,
}

/// Keeps other nodes from running this node's commands on some keys, until it is dropped.
pub(crate) struct KeyHold(Arc<HoldTable>, u64);

impl HoldTable {
    /// Waits until commands on these keys may run at a node. The caller must have no other hold.
    pub async fn hold(self: &Arc<Self>, scope: KeyScope, place: Option<NodeId>, wait: HoldWait) -> KeyHold {
        let (grant, granted) = oneshot::channel();
        let hold = {
            let mut line = self.write();
            let number = line.last_key_value().map_or(0, |(last, _)| last + 1);
            line.insert(
                number,
                HoldEntry { place, scope: Arc::new(scope), wait, is_overdue: false, grant: Some(grant) },
            );
            self.grant(&mut line, number);
            KeyHold(Arc::clone(self), number)
        };
        granted.await.expect("an entry stays until its hold is dropped");
        hold
    }

    /// Each change gives another allocation.
    pub fn away(&self) -> Guard<Arc<Vec<AwayKeys>>> {
        self.away.load()
    }

    /// No hold begins or ends while the result lives.
    pub fn freeze(&self) -> RwLockReadGuard<'_, impl Sized + use<>> {
        self.line.read().expect("nothing panics while holding it")
    }

    fn write(&self) -> RwLockWriteGuard<'_, BTreeMap<u64, HoldEntry>> {
        self.line.write().expect("nothing panics while holding it")
    }

    /// Grants the holds from `first` on that no other is in the way of. One whose turn has come takes later ones for its node along.
    fn grant(&self, line: &mut BTreeMap<u64, HoldEntry>, first: u64) {
        let waiting =
            Vec::from_iter(line.range(first..).filter(|(_, it)| it.grant.is_some()).map(|(at, _)| *at));
        let (mut leader, mut grants) = (None, Vec::new());
        for number in waiting {
            let entry = &line[&number];
            let follows = leader.is_some_and(|leader| line[&leader].place == entry.place);
            let mut ahead = line.iter().filter(|(at, it)| match entry.wait {
                HoldWait::UntilAnswer => it.grant.is_none() || **at < number && !follows,
                // The holds that wait may do so for an overdue one.
                HoldWait::UntilOverdue => it.grant.is_none() && !it.is_overdue,
            });
            if !ahead.any(|(_, it)| it.place != entry.place && it.scope.overlaps(&entry.scope)) {
                grants.extend(line.get_mut(&number).and_then(|entry| entry.grant.take()));
                leader = Some(number);
            }
        }
        let away = line.values().filter(|it| it.grant.is_none() && it.place.is_some());
        let away = away.map(|it| AwayKeys { scope: Arc::clone(&it.scope), is_overdue: it.is_overdue });
        self.away.store(Arc::new(away.collect()));
        for grant in grants {
            // Its client may be leaving.
            let _ = grant.send(());
        }
    }
}

impl KeyHold {
    /// Lets pushes and reads pass from now on.
    pub(super) fn set_overdue(&self) {
        let mut line = self.0.write();
        line.get_mut(&self.1).expect("an entry stays until its hold is dropped").is_overdue = true;
        self.0.grant(&mut line, 0);
    }
}

impl Drop for KeyHold {
    fn drop(&mut self) {
        let mut line = self.0.write();
        line.remove(&self.1);
        self.0.grant(&mut line, 0);
    }
}

#[cfg(all(test, feature = "server"))]
mod tests {
    use futures_util::FutureExt;

    use super::*;
    use crate::model::Key;

    #[test]
    fn commands_for_one_node_share_a_key_and_take_turns_with_the_others() {
        let table = Arc::<HoldTable>::default();
        let hold = |key: &'static str, place| {
            Box::pin(table.hold(KeyScope::of(Key::new(key)), NodeId::new(place).ok(), HoldWait::UntilAnswer))
        };
        let away = [hold("q", "b"), hold("q", "b"), hold("other", "")].map(|it| it.now_or_never().unwrap());
        let mut waiting = [hold("q", ""), hold("q", "b"), hold("q", "")];
        assert!(waiting.iter_mut().all(|it| it.now_or_never().is_none()));

        drop(away);
        let granted = waiting.each_mut().map(|it| it.now_or_never());
        assert_eq!((granted.each_ref().map(Option::is_some), table.away().len()), ([true, false, true], 0));
        drop(granted);
        assert_eq!(table.away().len(), 1);
    }

    #[test]
    fn only_pushes_and_reads_pass_an_overdue_hold_and_the_commands_that_wait_for_it() {
        let table = Arc::<HoldTable>::default();
        let hold =
            |place, wait| Box::pin(table.hold(KeyScope::of(Key::new("q")), NodeId::new(place).ok(), wait));
        let pop = hold("b", HoldWait::UntilAnswer).now_or_never().unwrap();
        let [mut delete, mut next_pop, mut push] = [
            hold("", HoldWait::UntilAnswer),
            hold("b", HoldWait::UntilAnswer),
            hold("", HoldWait::UntilOverdue),
        ];
        let mut granted = || [&mut delete, &mut next_pop, &mut push].map(|it| it.now_or_never().is_some());
        assert_eq!(granted(), [false; 3]);

        pop.set_overdue();
        assert_eq!(granted(), [false, false, true]);
    }
}
