//! Anti-entropy: two nodes compare their key ranges by fingerprint and repair what differs.

mod chunk_table;
pub mod chunks;
pub mod fingerprint;
pub mod key_range;
pub mod reconciler;
pub mod scheduler;
pub mod sync_message;
