//! A client of etcd's own protocol, gRPC. Its two requests are short enough to encode without a code generator.

use anyhow::{Result, ensure};
use bytes::Bytes;
use h2::client::SendRequest;
use hyper::{Request, Uri};
use tokio::net::TcpStream;

/// The tags of the fields in `PutRequest` and `RangeRequest`.
const KEY: u8 = 1 << 3 | 2;
const VALUE: u8 = 2 << 3 | 2;
const SERIALIZABLE: u8 = 7 << 3;

/// One connection.
pub struct EtcdClient(SendRequest<Bytes>);

impl EtcdClient {
    pub async fn open(stream: TcpStream) -> Result<EtcdClient> {
        let (sender, connection) = h2::client::handshake(stream).await?;
        tokio::spawn(connection);
        Ok(EtcdClient(sender))
    }

    pub async fn put(&mut self, key: &str, value: &[u8]) -> Result<()> {
        let message = [field(KEY, key.as_bytes()), field(VALUE, value)].concat();
        self.call("http://localhost/etcdserverpb.KV/Put", &message).await.map(drop)
    }

    /// Returns the size of the response. The read is serializable: like one of Reknit, it asks no other member.
    pub async fn get(&mut self, key: &str) -> Result<usize> {
        let mut message = field(KEY, key.as_bytes());
        message.extend([SERIALIZABLE, 1]);
        self.call("http://localhost/etcdserverpb.KV/Range", &message).await
    }

    async fn call(&mut self, method: &'static str, message: &[u8]) -> Result<usize> {
        let request = Request::post(Uri::from_static(method)).header("content-type", "application/grpc");
        std::future::poll_fn(|cx| self.0.poll_ready(cx)).await?;
        let (response, mut stream) =
            self.0.send_request(request.header("te", "trailers").body(())?, false)?;
        // The first byte says that the message is not compressed.
        stream.send_data([&[0][..], &(message.len() as u32).to_be_bytes(), message].concat().into(), true)?;
        let (head, mut body) = response.await?.into_parts();
        let mut bytes = 0;
        while let Some(data) = body.data().await.transpose()? {
            bytes += data.len();
            body.flow_control().release_capacity(data.len())?;
        }
        let end = body.trailers().await?.unwrap_or(head.headers);
        ensure!(end.get("grpc-status").is_some_and(|status| status == "0"), "etcd answered with {end:?}");
        Ok(bytes)
    }
}

/// A field of bytes in Protocol Buffers.
fn field(tag: u8, bytes: &[u8]) -> Vec<u8> {
    let (mut field, mut length) = (vec![tag], bytes.len());
    while length >= 0x80 {
        field.push(length as u8 | 0x80);
        length >>= 7;
    }
    field.push(length as u8);
    field.extend(bytes);
    field
}
