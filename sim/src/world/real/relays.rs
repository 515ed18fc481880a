//! The network between real nodes. Each node advertises the port of its relay, and dials from a loopback address of its own.
//!
//! A cut holds the bytes back, as a cable that is pulled out does to TCP. The nodes find out by their own timers.
//! TCP also hides the other faults of a network: it sends a lost or corrupt packet again, and discards a duplicate.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read, Write};
use std::net::{IpAddr, Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::sync_channel;
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Result;
use reknit_actor_sim::parts::random::MomentRng;

/// A relay holds this many pieces of one direction, and then stops reading.
const PIECES_MAX: usize = 64;
const PIECE_BYTES: usize = 16 << 10;
/// Linux waits at least this long before it sends a packet again.
const RETRANSMISSION: Duration = Duration::from_millis(200);
/// The further delay of a late packet.
const LATENESS: Duration = Duration::from_secs(1);

/// The speed and the faults of a link.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct LinePace {
    pub delay: Duration,
    pub bytes_per_second: Option<u64>,
    /// The shares of packets that are lost, corrupt, and late.
    pub loss: f64,
    pub corrupt: f64,
    pub late: f64,
}

/// One half of a connection.
#[derive(Clone, Copy)]
struct Direction {
    /// The node that has dialled, and the other one.
    line: (usize, usize),
    from: usize,
    to: usize,
}

#[derive(Default)]
pub(super) struct Wiring {
    /// By the node that dials, and the one that it dials. No other pair can connect.
    pub lines: BTreeMap<(usize, usize), LinePace>,
    /// Pairs of sender and receiver.
    pub cuts: BTreeSet<(usize, usize)>,
    /// Nodes that have restarted at the current moment of the story. Its other steps come before their first message.
    pub starting: BTreeSet<usize>,
    is_over: bool,
}

#[derive(Default)]
struct SharedWiring {
    wiring: Mutex<Wiring>,
    changed: Condvar,
}

/// All relays of a run. They end with this value.
pub(super) struct Relays {
    shared: Arc<SharedWiring>,
    /// By node.
    pub addresses: Vec<SocketAddr>,
}

/// The address from which a node dials.
pub(super) fn source_of(node: usize) -> Ipv4Addr {
    Ipv4Addr::from(u32::from(Ipv4Addr::new(127, 0, 1, 1)) + node as u32)
}

impl Relays {
    /// Opens one relay for each of the nodes, which listen at these ports.
    pub fn open(ports: &[u16]) -> Result<Relays> {
        let mut relays = Relays { shared: Arc::default(), addresses: Vec::new() };
        for (to, port) in ports.iter().copied().enumerate() {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
            relays.addresses.push(listener.local_addr()?);
            let (shared, nodes) = (relays.shared.clone(), ports.len());
            thread::spawn(move || {
                while let Ok((caller, address)) = listener.accept()
                    && !shared.lock().is_over
                {
                    let shared = shared.clone();
                    if let Some(from) = (0..nodes).find(|node| IpAddr::from(source_of(*node)) == address.ip())
                    {
                        thread::spawn(move || shared.connect(&caller, (from, to), port));
                    }
                }
            });
        }
        Ok(relays)
    }

    pub fn change<T>(&self, change: impl FnOnce(&mut Wiring) -> T) -> T {
        let result = change(&mut self.shared.lock());
        self.shared.changed.notify_all();
        result
    }
}

impl Drop for Relays {
    fn drop(&mut self) {
        self.change(|wiring| wiring.is_over = true);
        self.addresses.iter().for_each(|address| drop(TcpStream::connect(address)));
    }
}

impl SharedWiring {
    fn lock(&self) -> MutexGuard<'_, Wiring> {
        self.wiring.lock().expect("no panic with the lock held")
    }

    /// Waits until a direction carries bytes. `None` if it never will.
    fn await_line(&self, Direction { line, from, to }: Direction) -> Option<LinePace> {
        let is_held = |it: &mut Wiring| {
            let is_starting = it.starting.contains(&from) || it.starting.contains(&to);
            !it.is_over && (is_starting || it.cuts.contains(&(from, to)))
        };
        let wiring = self.changed.wait_while(self.lock(), is_held).expect("no panic with the lock held");
        wiring.lines.get(&line).copied().filter(|_| !wiring.is_over)
    }

    /// Waits until an attempt to send a packet succeeds. The first one arrives at `due`.
    fn await_arrival(&self, line: Direction, mut due: Instant, chance: &mut MomentRng) -> Option<()> {
        loop {
            thread::sleep(due.saturating_duration_since(Instant::now()));
            let pace = self.await_line(line)?;
            if !chance.happens(pace.loss) && !chance.happens(pace.corrupt) {
                return Some(());
            }
            due += RETRANSMISSION;
        }
    }

    fn connect(&self, caller: &TcpStream, line: (usize, usize), port: u16) -> Option<()> {
        let (there, back) =
            (Direction { line, from: line.0, to: line.1 }, Direction { line, from: line.1, to: line.0 });
        self.await_line(there)?;
        let callee = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).ok()?;
        thread::scope(|scope| {
            scope.spawn(|| self.carry(caller, &callee, there));
            self.carry(&callee, caller, back);
        });
        Some(())
    }

    fn carry(&self, mut source: &TcpStream, mut target: &TcpStream, line: Direction) {
        let (sender, pieces) = sync_channel::<(Instant, Vec<u8>)>(PIECES_MAX);
        let ends = [source, target];
        drop(target.set_nodelay(true));
        thread::scope(|scope| {
            scope.spawn(move || {
                let mut buffer = vec![0; PIECE_BYTES];
                while let Ok(count @ 1..) = source.read(&mut buffer)
                    && sender.send((Instant::now(), buffer[..count].to_vec())).is_ok()
                {}
            });
            let mut free_at = Instant::now();
            let mut chance =
                MomentRng::new(source.peer_addr().map_or(0, |it| it.port().into()), Duration::ZERO, 0);
            for (sent, bytes) in pieces {
                let Some(pace) = self.await_line(line) else { break };
                let time = pace.bytes_per_second.map_or(0.0, |rate| bytes.len() as f64 / rate as f64);
                free_at = free_at.max(sent) + Duration::from_secs_f64(time);
                let due =
                    free_at + pace.delay + if chance.happens(pace.late) { LATENESS } else { Duration::ZERO };
                if self.await_arrival(line, due, &mut chance).is_none() || target.write_all(&bytes).is_err() {
                    break;
                }
            }
            // The end of a connection crosses no cut either.
            self.await_line(line);
            ends.iter().for_each(|end| drop(end.shutdown(Shutdown::Both)));
        });
    }
}
