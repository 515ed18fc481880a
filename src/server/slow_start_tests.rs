use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::*;

#[tokio::test]
async fn a_slow_start_answers_only_liveness_probes_and_then_leaves_the_port_to_the_node() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let ask = async |path: &str| {
        let (mut stream, mut answer) = (TcpStream::connect(address).await.unwrap(), String::new());
        let request = format!("GET {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        stream.read_to_string(&mut answer).await.unwrap();
        answer
    };
    let probes = answer_probes(&listener, None, Duration::ZERO).unwrap();

    assert!(ask("/livez").await.starts_with("HTTP/1.1 200"));
    for path in ["/readyz", "/kv/a"] {
        let answer = ask(path).await;
        assert!(answer.starts_with("HTTP/1.1 503") && answer.contains("still opening its data"), "{answer}");
    }

    drop(probes);
    let client = TcpStream::connect(address).await.unwrap();
    assert_eq!(listener.accept().await.unwrap().1, client.local_addr().unwrap());
}
