//! Jobs as another node sends them. The bytes are those of cluster level 7.

use super::serve_jobs;
use super::tests::service;
use crate::api::testbed::Bed;
use crate::model::NodeId;
use crate::model::key_scope::KeyScope;
use crate::protocol::wire::codec::{decode_call, encode_call};
use crate::store::RemoteCaller;

#[tokio::test]
async fn a_forwarded_job_keeps_its_bytes_and_the_rights_of_its_token() {
    let bed = Bed::new();
    let answer = async |key: &str| {
        let call = format!("\x01\x01\x03\x04sadd\x01{key}\x01m\0\x01\x03app\x01\x05write\x01a\0\0");
        let caller = RemoteCaller { id: NodeId::new("b").unwrap(), held: KeyScope::all() };
        let results = serve_jobs::serve(service(&bed).0, decode_call(call.as_bytes()).unwrap(), caller).await;
        results.unwrap().remove(0).ok().unwrap()
    };
    super::tests::ask_store(&bed.state.store, "SADD first m").await;

    let mut allowed = answer("a").await;
    allowed.effects.slow = None;
    assert_eq!(encode_call(&allowed)[..], [2, 2, 0, 0, 0, 0, 0, 0, 0]);
    assert!(answer("b").await.reply.to_string().starts_with("(error) NOPERM"));
}

#[tokio::test]
#[cfg(feature = "lua")]
async fn a_keeper_asks_once_for_a_script_and_declines_keys_that_are_not_held() {
    let (bed, source) = (Bed::new(), "return redis.call('incr', 'n')");
    let (shared, id) = (service(&bed).0, super::script_cache::script_id(source.as_bytes()));
    let run = async |name: &str, script: &[u8], held: KeyScope| {
        let words = encode_call(&vec![vec![vec![name.as_bytes(), script, b"0"]]]);
        let jobs = decode_call(&[&words[..], b"\0\x01\x03app\x01\x05admin\0\0\0"].concat()).unwrap();
        match serve_jobs::serve(shared.clone(), jobs, RemoteCaller { id: NodeId::new("b").unwrap(), held })
            .await
        {
            Ok(mut results) => results.remove(0).ok().unwrap().reply.to_string(),
            Err(error) => format!("{:?}", error.detour().unwrap()),
        }
    };
    super::tests::ask_store(&bed.state.store, "INCR other").await;

    assert_eq!(run("+eval", &id, KeyScope::all()).await, "UnknownScript");
    assert!(run("eval", source.as_bytes(), KeyScope::default()).await.starts_with("Unheld"));
    assert_eq!(run("+eval", &id, KeyScope::all()).await, "1");
}
