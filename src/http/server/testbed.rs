//! A server on a local port, for tests.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::{ConnectionLimits, ConnectionMetrics, RequestHandler, ServeOptions, serve};

/// Longer than anything in these tests should take.
pub const SOON: Duration = Duration::from_secs(10);

/// The end of a request's head after which the server closes the connection.
pub const CLOSE: &str = "HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";

pub struct TestServer {
    pub address: SocketAddr,
    pub shutdown: CancellationToken,
    pub metrics: ConnectionMetrics,
    task: JoinHandle<()>,
}

impl TestServer {
    pub async fn start(router: impl RequestHandler, limits: ConnectionLimits) -> TestServer {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let options = ServeOptions { limits, ..ServeOptions::default() };
        let (shutdown, metrics) = (options.shutdown.clone(), options.metrics.clone());
        let task = tokio::spawn(serve(listener, router, options));
        TestServer { address, shutdown, metrics, task }
    }

    pub async fn connect(&self) -> TcpStream {
        TcpStream::connect(self.address).await.unwrap()
    }

    /// Sends `text` on a new connection and reads until the server closes it.
    pub async fn exchange(&self, text: &str) -> String {
        let mut stream = self.connect().await;
        stream.write_all(text.as_bytes()).await.unwrap();
        read_to_end(&mut stream).await
    }

    /// Waits until the server has stopped.
    pub async fn stopped(self) {
        tokio::time::timeout(SOON, self.task).await.expect("the server stops").unwrap();
    }
}

/// Reads until the server closes the connection. A connection reset counts as an end, too.
pub async fn read_to_end(stream: &mut TcpStream) -> String {
    let mut bytes = Vec::new();
    let _ = tokio::time::timeout(SOON, stream.read_to_end(&mut bytes)).await.expect("the connection closes");
    String::from_utf8_lossy(&bytes).into_owned()
}
