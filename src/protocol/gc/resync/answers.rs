//! The peer's side of a resync: it answers the requests of a stale member.

use super::*;

impl Resync {
    /// Answers a peer's request for the GC watermarks after a chunk.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn on_gc_watermarks_request(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &Handshakes,
        from: &NodeId,
        GcWatermarksRequest { handshake_id, nonce, after }: GcWatermarksRequest,
    ) -> Result<(), StorageError> {
        if !self.accept(cx, handshakes, handshake_id) {
            return Ok(());
        }
        let mut chunks = rows::gc_watermarks(&cx.store)?;
        chunks.retain(|(chunk, _)| after.is_none_or(|after| after < *chunk));
        let is_last = chunks.len() <= GC_WATERMARKS_MAX;
        chunks.truncate(GC_WATERMARKS_MAX);
        cx.out.send(from, Message::GcWatermarks(GcWatermarks { nonce, chunks, is_last }));
        Ok(())
    }

    /// Decides about the versions of a stale member.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn on_resync_check(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &Handshakes,
        from: &NodeId,
        ResyncCheck { handshake_id, nonce, held }: ResyncCheck,
    ) -> Result<(), StorageError> {
        if !self.accept(cx, handshakes, handshake_id) {
            return Ok(());
        }
        let mut fates = Vec::with_capacity(held.len());
        for held in held.iter().take(QUESTION_VERSIONS_MAX) {
            let known = Known { seen: cx.replica.seen(), collected: cx.replica.collected() };
            fates.push(judge(&cx.store, known, cx.replica.policy(&held.key), held)?);
        }
        cx.out.send(from, Message::ResyncVerdicts(ResyncVerdicts { nonce, fates }));
        Ok(())
    }

    /// Answers a peer's request for a part of the evidence.
    pub(crate) fn on_evidence_request(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &Handshakes,
        from: &NodeId,
        EvidenceRequest { handshake_id, nonce, after }: EvidenceRequest,
    ) -> Result<(), StorageError> {
        if self.accept(cx, handshakes, handshake_id) {
            cx.out.send(from, Message::Evidence(evidence::part(&cx.store, nonce, after)?));
        }
        Ok(())
    }

    /// Whether this node answers a request. A request is outdated if this node has garbage-collected in the meantime. A node
    /// that carries out verdicts answers none, because it still holds deleted versions.
    fn accept(&mut self, cx: &mut Context<impl Storage>, handshakes: &Handshakes, handshake_id: u64) -> bool {
        if handshake_id != handshakes.handshake_id() || self.removal.is_some() {
            cx.out.count("gc_requests_late", 1);
            return false;
        }
        self.asked = Some(cx.now.mono);
        true
    }
}
