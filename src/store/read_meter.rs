//! Ends a read on a snapshot that outgrows its thread or its memory.

use std::sync::Arc;

use super::error::{Detour, StoreError};
use super::reply_room::ReplyRoom;

/// Maximum effort of a read on the thread of a connection, in bytes. It allows the largest value, or about 1,700 small rows.
const BRIEF_EFFORT_MAX: usize = 2 << 20;
/// Finding a row takes about as long as copying this many bytes.
const ROW_EFFORT: usize = 1 << 10;
/// A long read takes room in steps of this size.
const STEP_BYTES: usize = 256 << 10;
/// Maximum room of a long read. It cannot keep more than the largest reply, however much it reads.
const ROOM_BYTES_MAX: usize = 64 << 20;

/// The limit of one run of a transaction's code.
#[derive(Default)]
pub(super) enum ReadMeter {
    #[default]
    Unlimited,
    /// With the effort so far.
    Brief(usize),
    /// With the bytes so far.
    Long(Arc<ReplyRoom>, usize),
}

impl ReadMeter {
    /// Counts one access to the disk, and the bytes that it has brought.
    pub fn count(&mut self, bytes: usize) -> Result<(), StoreError> {
        match self {
            ReadMeter::Unlimited => {}
            ReadMeter::Brief(effort) => {
                *effort += ROW_EFFORT + bytes;
                if *effort > BRIEF_EFFORT_MAX {
                    return Err(Detour::LongRead.into());
                }
            }
            ReadMeter::Long(room, read) => {
                *read += bytes;
                let needed = read.next_multiple_of(STEP_BYTES).min(ROOM_BYTES_MAX);
                if !room.try_reserve(needed) {
                    // Doubling bounds the work of all further tries.
                    return Err(Detour::Room(ROOM_BYTES_MAX.min(2 * needed)).into());
                }
            }
        }
        Ok(())
    }
}
