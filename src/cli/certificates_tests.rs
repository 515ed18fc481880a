use super::*;
use crate::driver::tokio_world::Tls;
use crate::model::Address;

fn write(directory: &Path, nodes: &[&str]) -> Result<(), String> {
    let nodes: Vec<_> = nodes.iter().map(|node| (*node).to_owned()).collect();
    write_dev(directory, &nodes, &[]).map_err(|failure| failure.to_string())
}

#[test]
fn a_second_run_adds_a_node_to_the_authority_and_replaces_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let [authority, certificate, key] = ["ca.pem", "b.pem", "b-key.pem"].map(|name| folder.path().join(name));
    write(folder.path(), &["a"]).unwrap();
    let before = std::fs::read(&authority).unwrap();

    assert!(write(folder.path(), &["b", "a"]).unwrap_err().contains("a.pem: this file would be replaced"));
    write(folder.path(), &["b"]).unwrap();

    let (id, address) = (NodeId::new("b").unwrap(), Address::new("localhost:1").unwrap());
    assert_eq!(Tls::read_for([&certificate, &key, &authority], &id, &address).unwrap().warnings(), [""; 0]);
    assert_eq!(std::fs::read(&authority).unwrap(), before);
}

#[test]
fn an_authority_without_its_own_key_signs_nothing() {
    let folder = tempfile::tempdir().unwrap();
    write(folder.path(), &["a"]).unwrap();

    std::fs::copy(folder.path().join("a-key.pem"), folder.path().join("ca-key.pem")).unwrap();
    assert!(write(folder.path(), &["b"]).unwrap_err().contains("has not made"));
    std::fs::remove_file(folder.path().join("ca-key.pem")).unwrap();
    assert!(write(folder.path(), &["b"]).unwrap_err().contains("ca-key.pem"));
    assert!(!folder.path().join("b.pem").exists());
}
