use super::*;

/// The seconds among these at which a node asks, if it looks once a second and its log stays the same.
fn questions(polling: &mut Polling, seconds: std::ops::Range<u64>, log_end: u64) -> Vec<u64> {
    seconds.filter(|second| polling.is_due(true, Instant(Duration::from_secs(*second)), log_end)).collect()
}

#[test]
fn a_lasting_need_is_asked_about_less_and_less_but_never_given_up() {
    let mut polling = Polling::default();
    assert_eq!(questions(&mut polling, 0..20, 7), [0, 1, 2, 3, 5, 8, 12, 18]);
    assert_eq!(questions(&mut polling, 1000..1100, 7), [1000, 1030, 1060, 1090]);
}

#[test]
fn a_new_version_or_a_new_need_is_asked_about_at_once() {
    let mut polling = Polling::default();
    questions(&mut polling, 0..20, 7);
    assert_eq!(questions(&mut polling, 20..22, 8), [20, 21]);
    questions(&mut polling, 22..40, 8);
    assert!(!polling.is_due(false, Instant(Duration::from_secs(40)), 8));
    assert_eq!(questions(&mut polling, 41..43, 8), [41, 42]);
}
