use proptest::prelude::*;

use super::*;
use crate::driver::tokio_world::ClusterCredentials;
use crate::testing::arbitrary;

fn key(text: &str) -> Key {
    Key::from_path(text).unwrap()
}

fn headers(text: &str) -> HeaderMap {
    HeaderMap::from_iter([(CONTEXT, HeaderValue::from_str(text).unwrap())])
}

fn refused(signer: &ContextKey, text: &str, at: &str) -> String {
    signer.read(&headers(text), &key(at)).expect_err("no token").to_string()
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn a_token_survives_encoding_and_decoding(context in arbitrary::wild_dot_set(), millis in 0..Stamp::MILLIS_MAX, counter: u16) {
        let token = Token { context, stamp: Stamp { millis, counter } };
        let signer = signer(1);
        let text = signer.text(&key("k"), &token).expect("a few origins fit");

        prop_assert_eq!(signer.read(&headers(&text), &key("k")).unwrap(), Some(token));
    }

    #[test]
    fn a_modified_token_is_refused(context in arbitrary::dot_set(), place: prop::sample::Index) {
        let signer = signer(1);
        let token = Token { context, stamp: Stamp::default() };
        let text = signer.text(&key("k"), &token).expect("a few origins fit");
        let mut changed = text.clone().into_bytes();
        let place = place.index(changed.len());
        changed[place] = if changed[place] == b'A' { b'B' } else { b'A' };
        let changed = String::from_utf8(changed).unwrap();

        // The token stays valid if only padding bits in its last character were changed.
        if let Ok(read) = signer.read(&headers(&changed), &key("k")) {
            prop_assert_eq!(read, Some(token));
        }
    }

    #[test]
    fn arbitrary_text_is_refused_without_a_panic(text in "[ -~]{0,80}") {
        let text = text.trim();
        prop_assert!(signer(1).read(&headers(text), &key("k")).is_err());
    }
}

fn signer(cluster: u8) -> ContextKey {
    ContextKey::new(ClusterIdentity::unstored(ClusterCredentials::new([cluster; 32], false)))
}

#[test]
fn a_token_is_valid_for_one_key_of_one_cluster() {
    let token = Token { context: DotSet::from_iter([Dot { origin: Origin(1), seq: 1 }]), ..Token::default() };
    let text = signer(1).text(&key("k"), &token).unwrap();

    let ours = signer(1);
    assert_eq!(refused(&ours, &text, "l"), "bad-context: the token belongs to another key");
    assert_eq!(refused(&signer(2), &text, "k"), "bad-context: the token belongs to another key");
    assert_eq!(refused(&ours, "AAAA", "k"), "bad-context: the token is truncated");
    let long = "A".repeat(TEXT_BYTES_MAX + 1);
    assert_eq!(refused(&ours, &long, "k"), "bad-context: the token has 4097 characters; the limit is 4096");
}

#[test]
fn a_context_that_is_too_large_has_no_token() {
    let context: DotSet = (1..=2_000).map(|origin| Dot { origin: Origin(origin), seq: 1 }).collect();

    assert_eq!(signer(1).header(&key("k"), &Token { context, stamp: Stamp::default() }), None);
}

#[test]
fn the_largest_context_fits_into_a_token() {
    let runs = crate::protocol::conflict::siblings::TOKEN_RUNS_MAX as u64;
    let dot = |origin| Dot { origin: Origin(u64::MAX - origin), seq: 1 << 40 };
    let context: DotSet = (0..=runs).map(dot).collect();

    assert!(signer(1).header(&key("k"), &Token { context, stamp: Stamp::default() }).is_some());
}

#[test]
fn a_token_of_format_1_counts_only_for_its_key_and_for_versions_from_before_the_conversion() {
    let dots = |last| (1..=last).map(|seq| Dot { origin: Origin(7), seq }).collect::<DotSet>();
    let stamp = |millis| Stamp { millis, counter: 0 };
    let old_text = |secret: &str, token: &Token| {
        let mut body = URL_SAFE_NO_PAD.decode(signer(2).text(&key("k"), token).unwrap()).unwrap();
        body.truncate(body.len() - MAC_BYTES);
        let mac = mac_of(
            &blake3::derive_key("reknit 2026-11 causality token", secret.as_bytes()),
            &key("k"),
            &body,
        );
        URL_SAFE_NO_PAD.encode([&body[..], &mac.as_bytes()[..MAC_BYTES]].concat())
    };
    let converted = signer(1);
    converted.0.set_converted(
        crate::storage::format1::ConvertedState { seen: dots(5), stamp: stamp(9) },
        &[b"ours".to_vec()],
    );
    let token = Token { context: dots(5), stamp: stamp(9) };

    for secret in ["", "ours"] {
        assert_eq!(
            converted.read(&headers(&old_text(secret, &token)), &key("k")).unwrap().as_ref(),
            Some(&token)
        );
    }
    refused(&converted, &old_text("theirs", &token), "k");
    refused(&converted, &old_text("", &token), "other");
    refused(&converted, &old_text("", &Token { context: dots(6), stamp: stamp(9) }), "k");
    refused(&converted, &old_text("", &Token { context: dots(5), stamp: stamp(10) }), "k");
    refused(&signer(1), &old_text("", &token), "k");
}
