use std::pin::pin;
use std::task::{Context, Waker};

use proptest::prelude::*;

use super::{ByteBudget, UNCOUNTED_BYTES_MAX};

const MIB: usize = 1 << 20;

fn budget(bytes_max: usize) -> ByteBudget {
    let budget = ByteBudget::default();
    budget.set_bytes_max(bytes_max);
    budget
}

fn is_ready(future: std::pin::Pin<&mut (impl Future + ?Sized)>) -> bool {
    future.poll(&mut Context::from_waker(Waker::noop())).is_ready()
}

#[test]
fn large_holders_leave_room_for_smaller_ones() {
    let budget = budget(32 * MIB);
    let large = Vec::from_iter((0..10).map(|_| budget.hold()).filter(|held| held.try_resize(8 * MIB)));
    assert_eq!(large.len(), 4, "three within the budget, and one with the pass");
    assert!(budget.hold().try_resize(MIB));
}

#[test]
fn the_pass_goes_to_waiting_clients_in_order() {
    let budget = budget(MIB);
    let [first, second, third] = [(); 3].map(|()| budget.hold());
    assert!(first.try_resize(2 * MIB));
    let (mut earlier, mut later) = (pin!(second.resize(2 * MIB)), pin!(third.resize(2 * MIB)));
    assert!(!is_ready(earlier.as_mut()) && !is_ready(later.as_mut()));
    first.set(0);
    assert!(!first.try_resize(2 * MIB) && !is_ready(later.as_mut()) && is_ready(earlier.as_mut()));
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn clients_that_grow_in_steps_all_finish_within_the_budget(
        clients in prop::collection::vec(prop::collection::vec((0_usize..2, 0..MIB), 1..6), 1..12),
    ) {
        let budget = budget(2 * MIB);
        let parts = Vec::from_iter(clients.iter().map(|_| budget.hold()).map(|held| [held.sibling(), held]));
        let mut running = Vec::from_iter(clients.iter().zip(&parts).map(|(steps, parts)| Box::pin(async move {
            for &(part, more) in steps {
                parts[part].resize(parts[part].bytes() + more).await;
                tokio::task::yield_now().await;
            }
            parts.iter().for_each(|part| part.set(0));
        })));
        // In each round, at least one client makes a step or ends.
        for _ in 0..=clients.iter().map(|steps| 2 * steps.len() + 2).sum() {
            running.retain_mut(|client| !is_ready(client.as_mut()));
            let within = parts.iter().flatten().filter(|part| !part.has_pass());
            let counted: usize = within.map(|part| part.bytes().saturating_sub(UNCOUNTED_BYTES_MAX)).sum();
            prop_assert!(counted <= 2 * MIB);
            prop_assert!(parts.iter().filter(|parts| parts[0].has_pass()).count() <= 1);
        }
        prop_assert!(running.is_empty() && budget.is_unused());
    }
}
