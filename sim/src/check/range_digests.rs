//! MERK: the range digests stored on a disk equal those computed from its records.

use reknit::internals::model::Policies;
use reknit::internals::protocol::anti_entropy::chunks;
use reknit::internals::protocol::anti_entropy::fingerprint::FingerprintKey;
use reknit::internals::storage::Read;

/// Computes the range digests of a store again and compares them. All simulated nodes use the empty secret.
pub fn judge(store: &(impl Read + ?Sized)) -> Option<String> {
    judge_under(store, &Policies::default())
}

/// Like [`judge`], for a node with these policies.
pub(crate) fn judge_under(store: &(impl Read + ?Sized), policies: &Policies) -> Option<String> {
    match chunks::judge(store, &FingerprintKey::new(b"").under(policies)) {
        Ok(difference) => difference,
        Err(error) => Some(format!("cannot read the range digests: {error}")),
    }
}
