use super::*;
use crate::storage::memory::Memory;

#[test]
fn a_busy_client_displaces_its_own_cursors_and_not_that_of_an_idle_one() {
    let cursor = |number: u8| Bytes::from(vec![number; 300 << 10]);
    let mut kept = KeptCursors::default();
    kept.keep(cursor(0), None);
    kept.keep(cursor(1), None);
    for number in 2..=120 {
        kept.keep(cursor(number), Some(CursorId::of(&cursor(number - 1))));
    }
    let mut store = Memory::default();
    kept.save(&mut store).unwrap();

    let has =
        |kept: &KeptCursors| [0, 1, 100, 120].map(|number| kept.get(CursorId::of(&cursor(number))).is_some());
    assert_eq!(has(&kept), [true, false, true, true]);
    assert_eq!(has(&KeptCursors::load(&store).unwrap()), [true, false, false, true]);
}
