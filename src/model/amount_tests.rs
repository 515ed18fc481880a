use proptest::prelude::*;

use super::*;

fn read(text: &str) -> Option<String> {
    Amount::parse(text.as_bytes()).map(|amount| amount.to_string())
}

#[test]
fn numbers_are_read_in_all_usual_forms_and_rounded_to_17_places() {
    for (text, shortest) in [
        ("0", "0"),
        ("-0.0", "0"),
        ("+.50", "0.5"),
        ("7.", "7"),
        ("5.0e3", "5000"),
        ("-12E-4", "-0.0012"),
        ("0e9999", "0"),
        ("1e-9999", "0"),
        ("0.123456789012345675", "0.12345678901234568"),
        ("9223372036854775807.5", "9223372036854775807.5"),
    ] {
        assert_eq!(read(text).as_deref(), Some(shortest), "{text}");
    }
    for text in
        ["", ".", "-", "e3", "1e", "1.2.3", " 1", "1 ", "--1", "inf", "nan", "0x10", "1e22", "1e99999", "٣"]
    {
        assert_eq!(read(text), None, "{text}");
    }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn the_text_of_any_amount_reads_as_that_amount(units in prop_oneof![any::<i128>(), Just(i128::MIN), -99_i128..99]) {
        prop_assert_eq!(Amount::parse(Amount(units).to_string().as_bytes()), Some(Amount(units)));
    }
}
