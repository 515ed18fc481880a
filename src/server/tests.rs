use super::*;

#[tokio::test]
async fn servers_on_ports_that_the_system_chooses_form_a_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let start = async |id: &str, seeds: &str| {
        let data = folder.path().join(id).display().to_string();
        let settings =
            [("node_id", id), ("port", "0"), ("redis_port", "0"), ("data_dir", &data), ("seed_nodes", seeds)];
        Server::start(Config::from_settings(settings).unwrap()).await.unwrap()
    };
    let a = start("a", "").await;
    a.store().put("k", "v").await.unwrap();
    let b = start("b", &a.address().to_string()).await;
    b.caught_up().await.unwrap();

    assert_eq!(b.store().get("k").await.unwrap().unwrap().value, "v");
    assert_eq!(a.members().await.unwrap()[1].address.to_string(), b.address().to_string());
    tokio::net::TcpStream::connect(b.redis_address().unwrap()).await.unwrap();
    a.shut_down().await.unwrap();
    b.shut_down().await.unwrap();
}
