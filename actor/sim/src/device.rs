//! The simulated disk of one node, with the faults that wait for its syncs.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

use reknit_actor::Disk;
use reknit_actor::parts::{Changes, Device, Rows, apply, open_disk};

use crate::parts::faults::{Moment, Trap};

/// The medium below a simulated disk. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct SimDevice(Arc<Mutex<DeviceState>>);

#[derive(Default)]
pub(crate) struct DeviceState {
    pub durable: Rows,
    /// The fault that waits for its moment.
    pub armed: Option<Trap>,
    /// The fault that has happened to this process.
    pub sprung: Option<Moment>,
    /// Whether the writes of a sync that returns an error become durable.
    pub keeps_failed_sync: bool,
    /// The number of syncs in the current turn.
    pub syncs: u32,
}

impl SimDevice {
    pub fn get(&self) -> MutexGuard<'_, DeviceState> {
        self.0.lock().expect("no panic with the lock held")
    }

    pub fn open(&self) -> Disk {
        open_disk(self.get().durable.clone(), Box::new(self.clone()))
    }

    /// A disk with the same values, whose writes do not reach this one.
    pub fn copy(&self) -> Disk {
        open_disk(self.get().durable.clone(), Box::new(SimDevice::default()))
    }
}

impl DeviceState {
    /// Whether the power has failed during a sync.
    pub fn has_lost_power(&self) -> bool {
        matches!(self.sprung, Some(Moment::BeforeSync | Moment::AfterSync))
    }
}

impl Device for SimDevice {
    fn commit(&mut self, changes: &Changes) -> io::Result<()> {
        let state = &mut *self.get();
        // The actor runs to the end of its turn, but nothing of that reaches the disk or the network.
        if state.has_lost_power() {
            return Ok(());
        }
        state.syncs += 1;
        let is_due = |trap: &mut Trap| {
            trap.moment != Moment::MidSend
                && trap.position.as_mut().is_none_or(|left| {
                    *left -= 1;
                    *left == 0
                })
        };
        let moment = state.armed.take_if(is_due).map(|trap| trap.moment);
        state.sprung = moment.or(state.sprung);
        let (is_kept, result) = match moment {
            Some(Moment::BeforeSync) => (false, Ok(())),
            Some(Moment::IoError) => (state.keeps_failed_sync, Err(io::Error::other("simulated disk error"))),
            Some(Moment::DiskFull) => (false, Err(io::ErrorKind::StorageFull.into())),
            Some(Moment::AfterSync | Moment::MidSend) | None => (true, Ok(())),
        };
        if is_kept {
            apply(changes, &mut state.durable);
        }
        result
    }
}
