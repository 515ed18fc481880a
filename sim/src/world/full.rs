//! The full world: runs the real driver on madsim's tasks, time and sockets, with redb on simulated disks.
//!
//! A power failure kills the tasks of the machine and discards the unsynced writes of its disk. Links, disk timing and
//! clocks come from the harness, so that both worlds have the same faults.

mod machine;
mod shared;

use std::time::Duration;

use reknit::internals::model::{NodeId, Request};
use reknit::internals::storage::engine::Engine;
use reknit_actor_sim::parts::hosts::{self, Hosts};

use self::shared::{MailboxClient, SharedWorld};
use super::order::restore_backup;
use super::{FinishedWorld, Harness, NodeSummary, Order};
use crate::disks::{DiskFault, DiskImage, SimDisk, SyncCrash};
use crate::scenario::{Boundary, OnCrash};

/// Runs the harness's scenario to its end.
///
/// # Panics
/// The simulator itself has a bug.
pub fn run(harness: Harness) -> FinishedWorld {
    let (seed, world) = (harness.seed(), SharedWorld::new(harness));
    let shared = world.clone();
    let (at, nodes) = hosts::simulate(seed, move || Conductor::run(shared));
    FinishedWorld { harness: world.into_harness(), at, nodes }
}

/// Runs the scenario, and returns the disk of its first node and the last snapshot of that disk.
pub(crate) fn disk_and_snapshot(harness: Harness) -> (DiskImage, DiskImage) {
    let (seed, world) = (harness.seed(), SharedWorld::new(harness));
    let shared = world.clone();
    hosts::simulate(seed, move || Conductor::run(shared));
    let machine = &world.state().machines[0];
    (machine.disk.image(), machine.backup.clone().unwrap_or_default())
}

/// Executes the harness's orders.
struct Conductor {
    world: SharedWorld,
    hosts: Hosts<SharedWorld>,
}

impl Conductor {
    async fn run(world: SharedWorld) -> (Duration, Vec<NodeSummary>) {
        let name = |name: &str| NodeId::new(name).expect("the parser checks names");
        let names = world.state().harness.names().map(name).collect();
        let mut conductor = Conductor { hosts: Hosts::new(world.clone(), names).await, world };
        let at = loop {
            let at = conductor.world.at();
            let order = conductor.world.state().harness.next(at);
            match order {
                Order::Over => break at,
                Order::Until(until) => conductor.world.pass(until).await,
                order => conductor.execute(order).await,
            }
        };
        let nodes = conductor.world.summaries();
        conductor.end().await;
        (at, nodes)
    }

    async fn execute(&mut self, order: Order) {
        let (world, at) = (&self.world, self.world.at());
        match order {
            Order::Start(node) => self.start(node),
            Order::Crash(node, boundary) => self.crash(node, boundary),
            // The power has failed in a flush, and the process would notice it only after the faults have ended.
            Order::Disarm(node) if !world.state().machines[node].disk.is_on() => {
                self.crash(node, Boundary::BetweenTurns)
            }
            // The same for an error of the disk, and for damage.
            Order::Disarm(node) if world.state().machines[node].is_doomed() => {
                let armed = world.state().machines[node].armed;
                self.hosts.kill(node);
                world.power_failed(node, armed);
            }
            Order::Disarm(node) => {
                let machine = &mut world.state().machines[node];
                machine.armed = Boundary::BetweenTurns;
                machine.disk.disarm();
            }
            // A page with a corrupt record fails its checksum, which is the step `damage`.
            Order::Corrupt(..) => {}
            Order::Pause(node) => self.hosts.pause(node),
            Order::Resume(node) => self.hosts.resume(node),
            Order::Wipe(node) => world.replace_disk(node, DiskImage::default()),
            Order::Backup(node) => {
                let machine = &mut world.state().machines[node];
                machine.backup = Some(restored_image(&machine.disk.image()));
            }
            Order::Snapshot(node) => {
                let machine = &mut world.state().machines[node];
                machine.backup = Some(machine.disk.image());
            }
            Order::Restore(node) => {
                let backup = world.state().machines[node].backup.clone();
                if let Some(backup) = backup {
                    world.replace_disk(node, backup);
                }
            }
            Order::Clone { from, to } => {
                let image = world.state().machines[from].disk.image();
                world.replace_disk(to, image);
            }
            Order::Request { node, id, request } => self.request(node, id, request).await,
            Order::Compare => {
                let state = &mut *world.state();
                let in_sync = state.are_in_sync(&state.harness.judged_nodes());
                state.harness.compared(at, in_sync);
            }
            Order::Inspect => world.state().inspect(at),
            Order::Serve(node) => {
                let state = &mut *world.state();
                state.harness.serve(at, node, &state.machines);
            }
            Order::ReadDisks => {
                let state = &mut *world.state();
                state.harness.disks_read(at, state.dumps());
            }
            Order::Export(node) => {
                let state = &mut *world.state();
                state.machines[node].read_durable(|store| {
                    state.harness.exported(store);
                    Ok(())
                });
            }
            Order::Until(_) | Order::Over => unreachable!("the caller executes them"),
        }
    }

    fn start(&self, node: usize) {
        let (world, at) = (&self.world, self.world.at());
        let state = &mut *world.state();
        if state.harness.waits_for_rules(node) {
            state.machines[node].read_durable(|disk| {
                state.harness.choose_rules(node, disk);
                Ok(())
            });
        }
        let start = state.harness.node_started(at, node);
        let machine = &mut state.machines[node];
        let disk = machine.disk.power_on();
        let (client, envelopes) = MailboxClient::new();
        machine.client = Some(client.clone());
        let process =
            machine::Process { node, start, disk, envelopes, client, network: self.hosts.network() };
        self.hosts.start(node, process.run(world.clone()));
    }

    fn crash(&self, node: usize, boundary: Boundary) {
        if boundary == Boundary::BetweenTurns {
            self.hosts.kill(node);
            self.world.power_failed(node, boundary);
            return;
        }
        let mut rng = self.world.state().harness.damage_rng(self.world.at(), node);
        let machine = &mut self.world.state().machines[node];
        machine.armed = boundary;
        match boundary {
            Boundary::BeforePersist => machine.disk.crash_at_sync(1, SyncCrash::Before),
            Boundary::AfterPersist => machine.disk.crash_at_sync(1, SyncCrash::After),
            // For these boundaries, `OutputReporter` crashes the node.
            Boundary::MidSend | Boundary::On(_) | Boundary::BetweenTurns => {}
            Boundary::IoError => machine.disk.fail(DiskFault::SyncsFail),
            Boundary::DiskFull => machine.disk.fail(DiskFault::WritesFail),
            Boundary::Damage => {
                let older = machine.backup.clone().unwrap_or_default();
                machine.disk.set_damage(machine.disk.image().draw_damage(&older, &mut rng));
            }
        }
    }

    /// Puts a request into the node's mailbox before it returns, so that simultaneous requests keep their order.
    async fn request(&self, node: usize, id: u64, request: Request) {
        let client = self.world.state().machines[node].client.clone();
        let client = client.expect("only running nodes get requests");
        let world = self.world.clone();
        let mut reply = Box::pin(async move { client.request(&world, node, id, request).await });
        let sent = std::future::poll_fn(|context| std::task::Poll::Ready(reply.as_mut().poll(context)));
        if sent.await.is_pending() {
            drop(hosts::spawn(reply));
        }
    }

    /// Ends all tasks, which releases everything that they hold.
    async fn end(self) {
        self.world.state().machines.iter().for_each(|machine| machine.disk.power_off());
        self.hosts.end().await;
    }
}

/// A new disk with the restored backup of another one.
fn restored_image(image: &DiskImage) -> DiskImage {
    let disk = SimDisk::new(0, "restored", OnCrash::LoseUnpersisted);
    if let Some(source) = image.open().expect("a disk opens after a power failure") {
        restore_backup(&source, &mut Engine::open_in(&disk.power_on()).expect("an empty disk opens"));
    }
    disk.image()
}

#[cfg(test)]
#[path = "full_tests.rs"]
mod tests;
