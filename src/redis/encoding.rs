//! The pieces of RESP that replies consist of.

use bytes::BytesMut;

pub(super) fn header(out: &mut BytesMut, tag: u8, number: impl itoa::Integer) {
    out.extend_from_slice(&[tag]);
    out.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
    out.extend_from_slice(b"\r\n");
}

pub(super) fn line(out: &mut BytesMut, tag: u8, text: &[u8]) {
    out.extend_from_slice(&[tag]);
    let start = out.len();
    out.extend_from_slice(text);
    // A line break would end the text, and the client would read the rest as further replies.
    out[start..].iter_mut().filter(|byte| matches!(byte, b'\r' | b'\n')).for_each(|byte| *byte = b' ');
    out.extend_from_slice(b"\r\n");
}

pub(super) fn bulk(out: &mut BytesMut, value: &[u8]) {
    header(out, b'$', value.len());
    out.extend_from_slice(value);
    out.extend_from_slice(b"\r\n");
}
