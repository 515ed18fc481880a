use proptest::prelude::*;

use super::*;

#[test]
fn text_stands_for_itself() {
    for text in ["100%", "a%2Fb", "größe/ä b", "C:\\x41"] {
        assert_eq!(to_text(text.as_bytes()), text);
        assert_eq!(from_text(text.into()), Ok(text.into()));
    }
    assert_eq!(to_text(b"a\xFF'\n"), r"$'a\xFF\'\x0A'");
    assert!(from_text(br"$'\q'".to_vec()).is_err());
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn every_key_can_be_written(bytes in proptest::collection::vec(any::<u8>(), 0..20)) {
        prop_assert_eq!(from_text(to_text(&bytes).into_bytes()), Ok(bytes));
    }
}
