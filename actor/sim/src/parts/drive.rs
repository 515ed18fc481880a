//! The drive below simulated files: its power, and the faults that wait for one of its writes or syncs.

use std::io;

use rand::RngExt;

use super::file::FileContent;
use super::random;

/// The drive of one machine.
#[derive(Debug, Default)]
pub struct Drive {
    seed: u64,
    /// The name of the machine.
    pub name: String,
    /// Whether some unsynced sectors survive a power failure.
    tears: bool,
    /// Incremented when the power goes on or off. Handles with another number are outdated.
    pub power: u64,
    pub is_on: bool,
    crashes: u64,
    /// Number of calls that change a file.
    pub calls: u64,
    /// Number of syncs. They count as calls too.
    pub syncs: u64,
    armed_crash: Option<ArmedCrash>,
    /// A fault, and the number of the call at which it begins.
    fault: Option<(u64, DiskFault)>,
    /// Whether the fault has made a call fail, other than for lack of space.
    has_failed: bool,
}

/// A failure of a disk that has power.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskFault {
    /// All writes fail, as on a full disk whose file system copies on write.
    WritesFail,
    /// No file can grow, as on a full disk whose file system overwrites in place.
    Full,
    /// All syncs fail.
    SyncsFail,
    /// All syncs report a full disk, as on a file system that allocates space late.
    SyncsFull,
}

/// A power failure that will happen at a call.
#[derive(Clone, Copy, Debug)]
struct ArmedCrash {
    at: CallNumber,
    when: SyncCrash,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum CallNumber {
    /// As counted by `Drive::calls`.
    Call(u64),
    /// As counted by `Drive::syncs`.
    Sync(u64),
}

/// The kind of a call that changes a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DiskCallKind {
    Write { grows: bool },
    Resize { grows: bool },
    Sync,
}

/// Whether the write or sync during which the power fails still takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncCrash {
    /// The power fails before the call takes effect.
    Before,
    /// The call takes effect, but its caller gets an error.
    After,
}

/// The effect of a call.
pub struct CallEffect {
    pub takes_effect: bool,
    pub power_fails: bool,
}

impl Drive {
    /// A drive without power.
    pub fn new(seed: u64, name: &str, tears: bool) -> Drive {
        Drive { seed, name: name.to_owned(), tears, ..Drive::default() }
    }

    /// Switches the power on. Returns the number for new handles.
    pub fn power_on(&mut self) -> u64 {
        (self.power, self.is_on) = (self.power + 1, true);
        self.power
    }

    /// Outdates all handles, and leaves the cache as it is.
    pub fn end_process(&mut self) {
        (self.power, self.is_on) = (self.power + 1, false);
        self.disarm();
    }

    /// Lets the power fail at the `count`-th sync from now on; 1 is the next one.
    pub fn crash_at_sync(&mut self, count: u64, when: SyncCrash) {
        self.armed_crash = Some(ArmedCrash { at: CallNumber::Sync(self.syncs + count), when });
    }

    /// Lets the power fail at the `count`-th write or sync from now on.
    pub fn crash_at_call(&mut self, count: u64, when: SyncCrash) {
        self.armed_crash = Some(ArmedCrash { at: CallNumber::Call(self.calls + count), when });
    }

    /// Starts a fault at the `count`-th write or sync from now on.
    pub fn fail_at_call(&mut self, count: u64, fault: DiskFault) {
        self.fault = Some((self.calls + count, fault));
    }

    /// Cancels the ordered power failure and the fault.
    pub fn disarm(&mut self) {
        (self.armed_crash, self.fault, self.has_failed) = (None, None, false);
    }

    /// Whether the ordered fault has made a call fail, other than for lack of space.
    pub fn has_failed(&self) -> bool {
        self.has_failed
    }

    /// Lets the power fail below these files. Does nothing if it is off.
    pub fn crash<'a>(&mut self, files: impl Iterator<Item = &'a mut FileContent>) {
        if !self.is_on {
            return;
        }
        self.end_process();
        self.crashes += 1;
        let name = format!("disk/{}/crash/{}", self.name, self.crashes);
        let mut rng = random::stream(self.seed, &name);
        // The share of sectors that survive is drawn too: few, half and nearly all lead to different
        // failures.
        let share = if self.tears { rng.random_range(0.0..1.0) } else { 0.0 };
        for file in files {
            file.lose_unsynced(|| self.tears && rng.random_bool(share));
        }
    }

    /// Counts a call. Fails if the disk has a fault that concerns it.
    pub fn count(&mut self, kind: DiskCallKind) -> io::Result<CallEffect> {
        self.calls += 1;
        let fault = self.fault.filter(|(from, _)| *from <= self.calls).map(|(_, fault)| fault);
        match (kind, fault) {
            (DiskCallKind::Sync, Some(DiskFault::SyncsFail)) => {
                self.has_failed = true;
                return Err(io::Error::other("the sync failed"));
            }
            (DiskCallKind::Write { .. }, Some(DiskFault::WritesFail))
            | (
                DiskCallKind::Write { grows: true } | DiskCallKind::Resize { grows: true },
                Some(DiskFault::Full),
            )
            | (DiskCallKind::Sync, Some(DiskFault::SyncsFull)) => {
                return Err(io::ErrorKind::StorageFull.into());
            }
            _ => {}
        }
        self.syncs += u64::from(kind == DiskCallKind::Sync);
        let armed = self.armed_crash.filter(|crash| match crash.at {
            CallNumber::Call(number) => number == self.calls,
            CallNumber::Sync(number) => kind == DiskCallKind::Sync && number == self.syncs,
        });
        Ok(match armed {
            Some(crash) => CallEffect { takes_effect: crash.when == SyncCrash::After, power_fails: true },
            None => CallEffect { takes_effect: true, power_fails: false },
        })
    }
}
