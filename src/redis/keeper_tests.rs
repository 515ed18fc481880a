//! Jobs as another node sends them. The bytes are those of cluster level 7.

use super::keeper;
use super::tests::service;
use crate::api::testbed::Bed;
use crate::protocol::wire::codec::{decode_call, encode_call};

#[tokio::test]
async fn a_forwarded_job_keeps_its_bytes_and_the_rights_of_its_token() {
    let bed = Bed::new();
    let answer = async |key: &str| {
        let call = format!("\x01\x01\x03\x04sadd\x01{key}\x01m\0\x01\x03app\x01\x05write\x01a\0\0");
        let results = keeper::serve(service(&bed).0, decode_call(call.as_bytes()).unwrap()).await;
        results.unwrap().remove(0).ok().unwrap()
    };
    super::tests::ask_store(&bed.state.store, "SADD first m").await;

    let mut allowed = answer("a").await;
    allowed.effects.slow = None;
    assert_eq!(encode_call(&allowed)[..], [2, 2, 0, 0, 0, 0, 0, 0, 0]);
    assert!(answer("b").await.reply.to_string().starts_with("(error) NOPERM"));
}
