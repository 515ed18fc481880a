use super::*;

#[test]
fn a_misspelled_word_finds_the_intended_one() {
    for (found, intended) in [("krash", "crash"), ("hael", "heal"), ("partion", "partition"), ("Put", "put")]
    {
        assert_eq!(closest(found, ["put", "crash", "heal", "partition"]), Some(intended));
    }
}

#[test]
fn an_unrelated_word_gets_no_suggestion() {
    assert_eq!(closest("explode", ["put", "crash", "heal"]), None);
    assert_eq!(closest("", ["put"]), None);
}
