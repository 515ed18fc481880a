//! A client of etcd's own protocol, gRPC. Its three requests are short enough to encode without a code generator.

use anyhow::{Result, ensure};
use bytes::Bytes;
use h2::client::SendRequest;
use hyper::{Request, Uri};
use tokio::net::TcpStream;

/// The tags of the fields in `PutRequest` and `RangeRequest`.
const KEY: u8 = 1 << 3 | 2;
const VALUE: u8 = 2 << 3 | 2;
const SERIALIZABLE: u8 = 7 << 3;

/// The tags in `TxnRequest` and `RequestOp`.
const COMPARE: u8 = 1 << 3 | 2;
const SUCCESS: u8 = 2 << 3 | 2;
const REQUEST_PUT: u8 = 2 << 3 | 2;
/// The key of a `Compare`, and its other fields: the revision at which that key was created is 0.
const COMPARED_KEY: u8 = 3 << 3 | 2;
const IS_ABSENT: [u8; 4] = [2 << 3, 1, 5 << 3, 0];
/// The field `succeeded` of a `TxnResponse`, and the tag of the one after it.
const SUCCEEDED: [u8; 3] = [2 << 3, 1, 3 << 3 | 2];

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

    /// Puts a value if its key is absent. Returns whether it was.
    pub async fn create(&mut self, key: &str, value: &[u8]) -> Result<bool> {
        let compare = [&field(COMPARED_KEY, key.as_bytes())[..], &IS_ABSENT].concat();
        let put = field(REQUEST_PUT, &[field(KEY, key.as_bytes()), field(VALUE, value)].concat());
        let message = [field(COMPARE, &compare), field(SUCCESS, &put)].concat();
        let response = self.call("http://localhost/etcdserverpb.KV/Txn", &message).await?;
        Ok(response.array_windows().any(|bytes| *bytes == SUCCEEDED))
    }

    /// Returns the size of the response. The read is serializable: like one of Reknit, it asks no other member.
    pub async fn get(&mut self, key: &str) -> Result<usize> {
        let mut message = field(KEY, key.as_bytes());
        message.extend([SERIALIZABLE, 1]);
        self.call("http://localhost/etcdserverpb.KV/Range", &message).await.map(|response| response.len())
    }

    async fn call(&mut self, method: &'static str, message: &[u8]) -> Result<Vec<u8>> {
        let request = Request::post(Uri::from_static(method)).header("content-type", "application/grpc");
        std::future::poll_fn(|cx| self.0.poll_ready(cx)).await?;
        let (response, mut stream) =
            self.0.send_request(request.header("te", "trailers").body(())?, false)?;
        // The first byte says that the message is not compressed.
        stream.send_data([&[0][..], &(message.len() as u32).to_be_bytes(), message].concat().into(), true)?;
        let (head, mut body) = response.await?.into_parts();
        let mut bytes = Vec::new();
        while let Some(data) = body.data().await.transpose()? {
            bytes.extend_from_slice(&data);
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
