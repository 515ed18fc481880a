use super::*;

#[test]
fn an_increment_needs_a_number_and_stays_within_64_bits() {
    let integer = |old: &str, delta| Amount::add_integer(Some(old.as_bytes()), delta);
    assert_eq!(Amount::add_integer(None, -3), Ok(Amount::from(-3)));
    assert_eq!(integer("-9223372036854775808", 1), Ok(Amount::from(i64::MIN + 1)));
    assert_eq!(integer("9223372036854775807", 1), Err(Refusal::Overflow));
    for old in ["", " 1", "1\n", "+1", "01", "-0", "1.5", "9223372036854775808"] {
        assert_eq!(integer(old, 1), Err(Refusal::NotInteger), "{old}");
    }

    let decimal = |old: &str, delta: &str| {
        let delta = Amount::parse(delta.as_bytes()).unwrap();
        Amount::add_decimal(Some(old.as_bytes()), delta).map(|sum| sum.to_string())
    };
    assert_eq!(decimal("0.1", "0.2").as_deref(), Ok("0.3"));
    assert_eq!(decimal("one", "1"), Err(Refusal::NotDecimal));
    assert_eq!(decimal("1.7e21", "1.7e21"), Err(Refusal::Overflow));
    assert_eq!(decimal("9223372036854775807", "0.1"), Err(Refusal::Overflow));
}
