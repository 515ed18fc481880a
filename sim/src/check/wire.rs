//! WIRE: a message survives encoding and decoding unchanged.

use reknit::internals::protocol::Message;
use reknit::internals::protocol::wire::codec::{Assembler, encode};

/// Encodes a message, decodes its frames and compares the results.
pub fn judge(message: &Message) -> Option<String> {
    let frames = match encode(message, 1) {
        Ok(frames) => frames,
        Err(error) => return Some(format!("cannot encode a message: {error}")),
    };
    let mut assembler = Assembler::default();
    let mut decoded = None;
    for frame in frames {
        match assembler.push(frame) {
            Ok(message) => decoded = decoded.or(message),
            Err(error) => return Some(format!("cannot decode a frame that was just encoded: {error}")),
        }
    }
    match decoded {
        None => Some("the frames of a message did not result in a message".to_owned()),
        Some(same) if same == *message => None,
        Some(other) => Some(format!("{message:?} was decoded as {other:?}")),
    }
}

#[cfg(test)]
mod tests {
    use reknit::internals::protocol::wire::message::Refuse;

    use super::*;

    // The mutant `wire-drops` shows that the check can fail. A test cannot show this, because it cannot break the
    // codec.
    #[test]
    fn a_message_is_decoded_as_it_was_encoded() {
        assert_eq!(judge(&Message::Refuse(Refuse { reason: "because".into() })), None);
    }
}
