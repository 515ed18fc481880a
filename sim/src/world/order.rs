//! The orders by which the harness controls a world.

use std::time::Duration;

use reknit::internals::model::Request;
use reknit::internals::node::Output;
use reknit::internals::storage::{Read, Storage, backup};

use crate::scenario::Boundary;

/// An instruction from the harness to the world. Nodes are numbered in the order of the scenario.
#[derive(Clone, Debug)]
pub enum Order {
    /// Let virtual time pass until then.
    Until(Duration),
    /// Power a node on, with the settings of `Harness::node_started`.
    Start(usize),
    /// Let the power of a node fail at this point of its turn, then call `Harness::crashed`.
    Crash(usize, Boundary),
    /// Flip a bit in a record on a node's disk, then call `Harness::record_corrupted`. Without a key, choose a random
    /// record.
    Corrupt(usize, Option<Vec<u8>>),
    /// Cancel an ordered crash that has not happened yet.
    Disarm(usize),
    /// Pause the process of a node.
    Pause(usize),
    /// Resume a paused process.
    Resume(usize),
    /// Empty the disk of a node that is off, then call `Harness::disk_replaced`.
    Wipe(usize),
    /// Back up the durable state of a node's disk, as `reknit backup` does.
    Backup(usize),
    /// Restore the last backup, if there is one, of a node that is off. Then call `Harness::disk_replaced`.
    Restore(usize),
    /// Copy the durable disk of one node to another one that is off, then call `Harness::disk_replaced`.
    Clone {
        /// The node that is copied.
        from: usize,
        /// The node whose disk is overwritten.
        to: usize,
    },
    /// Pass a request to a running node; its reply goes to `Harness::answered`.
    Request {
        /// The node that gets the request.
        node: usize,
        /// Identifies the request in its reply.
        id: u64,
        /// The request.
        request: Request,
    },
    /// Compare the records of `Harness::judged_nodes`, then call `Harness::compared`.
    Compare,
    /// Read the disks of `Harness::inspected_nodes`: call `Harness::disk_judged` for each, then
    /// `Harness::inspected`.
    Inspect,
    /// End the run.
    Over,
    /// Let the store of a running node read its disk: call `Harness::serve`.
    Serve(usize),
    /// Read all disks, then call `Harness::disks_read`.
    ReadDisks,
    /// Pass the durable state of a node's disk to `Harness::exported`.
    Export(usize),
    /// Save the durable state of a node's disk as it is, in place of its backup.
    Snapshot(usize),
}

/// The number of outputs that a turn sends before its ordered crash. `None` if the node does not crash while it sends
/// these outputs.
pub fn outputs_before_crash(armed: Boundary, outputs: &[Output]) -> Option<usize> {
    match armed {
        Boundary::MidSend => {
            let sends = outputs.iter().any(|output| matches!(output, Output::Send { .. }));
            sends.then_some(outputs.len() / 2)
        }
        Boundary::On(point) => Some(1 + outputs.iter().position(|output| point.is_met_by(output))?),
        Boundary::BetweenTurns
        | Boundary::BeforePersist
        | Boundary::AfterPersist
        | Boundary::IoError
        | Boundary::DiskFull
        | Boundary::Damage => None,
    }
}

/// Fills an empty store with what a backup of `disk` and `reknit serve --restore` keep.
pub(super) fn restore_backup(disk: &dyn Read, empty: &mut impl Storage) {
    let mut bytes = Vec::new();
    backup::write(disk, &mut bytes).expect("the disk is intact");
    backup::restore(&mut bytes.as_slice(), empty).expect("the backup is intact");
}
