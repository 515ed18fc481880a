use super::*;

#[test]
fn each_deadline_is_reported_once_and_in_order_even_if_few_fit_into_memory() {
    let stored: Vec<(u64, Key)> = (0..20).map(|n| (n * 7 % 5, Key::new(format!("k{n}")).unwrap())).collect();
    let (mut deadlines, mut reported) = (Deadlines::after(0, 3), Vec::new());

    while deadlines.unread.is_some() {
        deadlines.add_page(stored.clone(), None);
        reported.extend(std::iter::from_fn(|| deadlines.pop_due(3)));
    }

    let due = BTreeSet::from_iter(stored.into_iter().filter(|(deadline, _)| (1..=3).contains(deadline)));
    assert_eq!(reported, Vec::from_iter(due.into_iter().map(|(_, key)| key)));
}
