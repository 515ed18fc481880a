//! Sends the requests of a running resync, and decides whether to stay with its peer.

use super::*;

impl Running {
    /// Continues with the peer's new handshake id if the peer can still decide. Returns whether the resync is still valid.
    pub(super) fn follow(&mut self, cx: &mut Context<impl Storage>, handshakes: &Handshakes) -> bool {
        let Some(handshake_id) = handshakes.handshake_id_of(&self.peer) else { return false };
        if handshake_id == self.handshake_id {
            return true;
        }
        match handshakes.collected_by(&self.peer) {
            // The peer's set of garbage-collected dots has not arrived completely yet.
            None => true,
            Some(collected) if handshakes.stays_reference(&cx.replica, &self.peer, &self.collected) => {
                self.handshake_id = handshake_id;
                self.collected = collected.clone();
                // The peer has ignored the requests with its old id.
                self.asking.on_heard();
                cx.out.count("resyncs_continued", 1);
                self.ask(&mut cx.out);
                true
            }
            Some(_) => false,
        }
    }

    /// Whether to leave a peer that does not answer. A new resync from the same peer would only lose the verdicts so far.
    pub(super) fn gives_up(&self, cx: &Context<impl Storage>, handshakes: &Handshakes) -> bool {
        self.asking.unanswered() > FAILURES_MAX && handshakes.find_ahead(cx).as_ref() != Some(&self.peer)
    }

    pub(super) fn ask(&self, out: &mut Outbox) {
        let (handshake_id, nonce) = (self.handshake_id, self.nonce);
        let message = match &self.question {
            Question::Horizons { after } => {
                Message::GcWatermarksRequest(GcWatermarksRequest { handshake_id, nonce, after: *after })
            }
            Question::Evidence { after } => {
                Message::EvidenceRequest(EvidenceRequest { handshake_id, nonce, after: *after })
            }
            Question::Versions { held } => {
                Message::ResyncCheck(ResyncCheck { handshake_id, nonce, held: held.clone() })
            }
            Question::Parts { parts, .. } => Message::ResyncCheck(ResyncCheck {
                handshake_id,
                nonce,
                held: parts.iter().map(parts::question).collect(),
            }),
        };
        out.send(&self.peer, message);
    }

    /// Sends the next request.
    pub(super) fn go_on(&mut self, cx: &mut Context<impl Storage>, silence_max: Duration) {
        self.nonce = cx.rng.next_u64();
        self.asking = Asking::sent(cx.now.mono, silence_max);
        self.ask(&mut cx.out);
    }
}
