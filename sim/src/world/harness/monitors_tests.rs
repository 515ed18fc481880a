use reknit::internals::model::Origin;

use super::*;

fn dots_up_to(last: u64) -> DotSet {
    let mut dots = DotSet::default();
    dots.insert_run(Origin::new(1, 7), 1, last);
    dots
}

#[test]
fn a_retirement_is_new_once_although_its_dots_were_collected_before() {
    let mut monitor = CollectionMonitor::default();
    let mut retirement = DotSet::default();
    retirement.adopt(dots_up_to(3).retired_below(2).unwrap());
    monitor.add(&dots_up_to(3));

    assert_eq!(monitor.add(&retirement), retirement);

    // A removed member returns with one more dot, and a node that has not retired the origin yet collects it.
    assert_eq!(monitor.add(&dots_up_to(4)), dots_up_to(4).minus(&dots_up_to(3)));
    assert!(monitor.add(&retirement).is_empty());
}
