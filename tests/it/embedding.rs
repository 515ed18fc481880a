//! Nodes that run inside this process.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use reknit::{Config, MemberState, Server, StoreErrorKind};

use crate::server::free_port;

fn config(name: &str, folder: &Path, port: u16, seeds: &str) -> Config {
    let (port, data_dir) = (port.to_string(), folder.join(name));
    let settings =
        [("node_id", name), ("port", &port), ("data_dir", data_dir.to_str().unwrap()), ("seed_nodes", seeds)];
    Config::from_settings(settings).unwrap()
}

#[tokio::test]
async fn a_node_catches_up_reports_its_cluster_and_starts_again_after_its_shutdown() {
    let (folder, port) = (tempfile::tempdir().unwrap(), free_port());
    let first = Server::start(config("a", folder.path(), port, "")).await.unwrap();
    first.caught_up().await.unwrap();
    first.store().put("k", "1").await.unwrap();
    let taken = Server::start(config("c", folder.path(), port, "")).await.unwrap_err();
    assert!(taken.to_string().contains("cannot listen"), "{taken}");

    let settings = config("b", folder.path(), free_port(), &format!("127.0.0.1:{port}"));
    let second = Server::start(settings.clone()).await.unwrap();
    second.caught_up().await.unwrap();
    assert_eq!(second.store().get("k").await.unwrap().unwrap().value, "1");
    let members = second.members().await.unwrap().into_iter().map(|member| (member.id, member.state));
    assert_eq!(Vec::from_iter(members), ["a", "b"].map(|id| (id.to_owned(), MemberState::Alive)));
    assert_eq!(folder.path().join("b").metadata().unwrap().permissions().mode() & 0o777, 0o700);

    // Neither a clone of the store nor a watch keeps the node alive.
    let (store, mut events) = (second.store().clone(), second.events());
    let mut watch = store.watch("");
    assert!(watch.next().await.unwrap().is_current);
    let (stopped, ended) = tokio::join!(second.shut_down(), watch.next());
    stopped.unwrap();
    assert_eq!(
        [ended.unwrap_err().kind(), store.get("k").await.unwrap_err().kind()],
        [StoreErrorKind::Unconfirmed; 2]
    );
    let mut names = Vec::new();
    while let Some(event) = events.next().await {
        names.push(event.name);
    }
    assert!(names.contains(&"bootstrap-finished"), "{names:?}");

    first.shut_down().await.unwrap();
    let again = Server::start(settings).await.unwrap();
    assert!(again.store().get("k").await.unwrap().is_some());
    again.shut_down().await.unwrap();
}

#[tokio::test]
async fn a_new_node_calls_no_key_absent_before_it_has_met_its_cluster() {
    let (folder, port) = (tempfile::tempdir().unwrap(), free_port());
    let first = Server::start(config("a", folder.path(), port, "")).await.unwrap();
    first.store().put("k", "1").await.unwrap();

    let seeds = format!("127.0.0.1:{},127.0.0.1:{port}", free_port());
    let second = Server::start(config("b", folder.path(), free_port(), &seeds)).await.unwrap();

    match second.store().get("k").await {
        Ok(found) => assert_eq!(found.unwrap().value, "1"),
        Err(error) => assert_eq!(error.kind(), StoreErrorKind::Unavailable),
    }
}

#[path = "../../examples/service_registry.rs"]
mod service_registry;

#[test]
fn the_service_registry_runs() {
    service_registry::main().unwrap();
}
