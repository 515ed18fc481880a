//! Names under which the store's simulator has released these parts.
#![allow(missing_docs, reason = "the current names have the documentation")]
#![allow(non_upper_case_globals, reason = "a constant stands in for a variant")]

use std::time::Duration;

use bytes::Bytes;

use super::drive::DiskFault;
use super::links::{FrameCopy, SimLinks};
use super::page::Delivery;
use super::words::{SyntaxError, Word};

#[doc(hidden)]
impl Delivery {
    pub const CutOnItsWay: Delivery = Delivery::CutInFlight;
    pub const NobodyThere: Delivery = Delivery::ReceiverDown;
    pub const Damaged: Delivery = Delivery::Corrupt;
}

#[doc(hidden)]
impl SimLinks {
    pub fn fate(&mut self, at: Duration, from: usize, to: usize, frame: Bytes) -> [Option<FrameCopy>; 2] {
        self.transmit(at, from, to, frame)
    }
}

#[doc(hidden)]
impl Word {
    pub fn complain(&self, message: impl Into<String>) -> SyntaxError {
        self.error(message)
    }
}

#[doc(hidden)]
impl DiskFault {
    pub const AtWrite: DiskFault = DiskFault::WritesFail;
    pub const AtSync: DiskFault = DiskFault::SyncsFail;
}
