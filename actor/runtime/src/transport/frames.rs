//! Frames on an established connection: each one has a length prefix. If the handshake created keys, the byte
//! stream travels in encrypted and authenticated records.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use snow::StatelessTransportState;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio_util::codec::{Decoder, LengthDelimitedCodec};

use super::secret::FrameKeys;

/// Maximum size of an encrypted record in bytes, given by the Noise protocol.
const RECORD_BYTES_MAX: usize = 65_535;
/// The authentication tag at the end of each record.
const TAG_BYTES: usize = 16;
/// The length prefix of a record.
const PREFIX_BYTES: usize = 2;

/// Minimum space for a read from a connection without encryption.
const READ_BYTES: usize = 8 << 10;

/// Splits a byte stream into frames. A frame that is too long causes an error before any memory is allocated.
pub fn frame_codec(bytes_max: usize) -> LengthDelimitedCodec {
    LengthDelimitedCodec::builder().max_frame_length(bytes_max).new_codec()
}

/// The keys of one direction, and the number of the next record. A number is never used twice.
struct RecordKeys {
    keys: Arc<StatelessTransportState>,
    next: u64,
}

/// Reads frames.
pub struct FrameReader<R> {
    io: R,
    keys: Option<RecordKeys>,
    records: BytesMut,
    frames: BytesMut,
    codec: LengthDelimitedCodec,
}

/// Writes frames.
pub struct FrameWriter<W> {
    io: W,
    keys: Option<RecordKeys>,
    frames: BytesMut,
    records: Vec<u8>,
}

/// Any connection, encrypted or not.
pub trait Io: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Io for T {}

/// The two halves of a connection.
pub type Frames<T> = (FrameReader<ReadHalf<T>>, FrameWriter<WriteHalf<T>>);

/// Reads and writes frames of up to `bytes_max` on a connection.
pub fn frames<T: AsyncRead + AsyncWrite>(io: T, keys: FrameKeys, bytes_max: usize) -> Frames<T> {
    let (reader, writer) = tokio::io::split(io);
    let keys = || keys.clone().map(|keys| RecordKeys { keys, next: 0 });
    let reader = FrameReader {
        io: reader,
        keys: keys(),
        records: BytesMut::new(),
        frames: BytesMut::new(),
        codec: frame_codec(bytes_max),
    };
    (reader, FrameWriter { io: writer, keys: keys(), frames: BytesMut::new(), records: Vec::new() })
}

impl<R: AsyncRead + Unpin> FrameReader<R> {
    /// Like [`FrameReader::next`], but returns `None` once no byte has arrived for a whole `silence`. A long frame on a slow
    /// link may take longer.
    pub(crate) async fn next_within(&mut self, silence: Duration) -> Option<io::Result<Option<Bytes>>> {
        loop {
            let buffered = (self.records.len(), self.frames.len());
            let next = tokio::time::timeout(silence, self.next()).await.ok();
            if next.is_some() || buffered == (self.records.len(), self.frames.len()) {
                return next;
            }
        }
    }

    /// The next frame, or `None` at the end of the connection.
    ///
    /// # Errors
    /// The connection broke. The kind [`io::ErrorKind::InvalidData`] stands for a frame that is too long, or a
    /// record that was changed on its way.
    pub async fn next(&mut self) -> io::Result<Option<Bytes>> {
        loop {
            if let Some(frame) = self.codec.decode(&mut self.frames)? {
                return Ok(Some(frame.freeze()));
            }
            let (incoming, bytes) = match self.keys {
                Some(_) => (&mut self.records, PREFIX_BYTES + RECORD_BYTES_MAX),
                None => (&mut self.frames, READ_BYTES),
            };
            incoming.reserve(bytes);
            if self.io.read_buf(incoming).await? == 0 {
                let is_complete = self.records.is_empty() && self.frames.is_empty();
                return if is_complete { Ok(None) } else { Err(io::ErrorKind::UnexpectedEof.into()) };
            }
            if let Some(keys) = &mut self.keys {
                keys.open(&mut self.records, &mut self.frames)?;
            }
        }
    }
}

impl<W: AsyncWrite + Unpin> FrameWriter<W> {
    /// Writes frames.
    ///
    /// # Errors
    /// The connection broke.
    pub async fn write(&mut self, batch: &[Bytes]) -> io::Result<()> {
        self.frames.clear();
        for frame in batch {
            self.frames.put_u32(u32::try_from(frame.len()).expect("a frame is small"));
            self.frames.put_slice(frame);
        }
        let Some(keys) = &mut self.keys else {
            self.io.write_all(&self.frames).await?;
            return self.io.flush().await;
        };
        self.records.clear();
        for part in self.frames.chunks(RECORD_BYTES_MAX - TAG_BYTES) {
            keys.seal(part, &mut self.records);
        }
        self.io.write_all(&self.records).await?;
        self.io.flush().await
    }

    /// Closes the connection for writing.
    ///
    /// # Errors
    /// The connection broke.
    pub async fn close(&mut self) -> io::Result<()> {
        self.io.shutdown().await
    }
}

impl RecordKeys {
    /// Encrypts a part of the stream as a record.
    fn seal(&mut self, part: &[u8], records: &mut Vec<u8>) {
        let bytes = part.len() + TAG_BYTES;
        records.extend_from_slice(&u16::try_from(bytes).expect("a record is small").to_be_bytes());
        let start = records.len();
        records.resize(start + bytes, 0);
        let sealed = self.keys.write_message(self.next, part, &mut records[start..]);
        sealed.expect("the record fits");
        self.next += 1;
    }

    /// Decrypts all complete records.
    fn open(&mut self, records: &mut BytesMut, frames: &mut BytesMut) -> io::Result<()> {
        while let Some(prefix) = records.first_chunk::<PREFIX_BYTES>() {
            let bytes = usize::from(u16::from_be_bytes(*prefix));
            let Some(record) = records.get(PREFIX_BYTES..PREFIX_BYTES + bytes) else { break };
            let start = frames.len();
            frames.resize(start + bytes, 0);
            let opened = self.keys.read_message(self.next, record, &mut frames[start..]);
            let opened = opened.map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
            frames.truncate(start + opened);
            records.advance(PREFIX_BYTES + bytes);
            self.next += 1;
        }
        Ok(())
    }
}

#[cfg(test)]
#[path = "frames_tests.rs"]
mod tests;
