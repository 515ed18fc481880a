//! An actor that does as it is told, and a system around it.

use std::time::Duration;

use reknit_actor::{Actor, Fatal, Input, MESSAGE_BYTES_MAX, NodeId, Now, Output, Start};
use reknit_actor_sim::{Cluster, Draws, Report, System, Verb, Violation, run};

pub struct Probe {
    start: Start<()>,
    outputs: Vec<Output<Self>>,
    pub received: u64,
    panics_on_drop: bool,
}

impl Drop for Probe {
    fn drop(&mut self) {
        assert!(!self.panics_on_drop);
    }
}

impl Probe {
    pub fn has_stored(&self) -> bool {
        self.start.disk.names("stored").next().is_some()
    }

    fn send(&mut self, message: &str) {
        let sends =
            self.start.peers.iter().map(|to| Output::Send { to: to.clone(), message: message.to_owned() });
        self.outputs.extend(sends);
    }

    #[expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "the simulator must notice them")]
    fn obey(&mut self, now: Now, order: &str) -> Result<u64, Fatal> {
        let stored = self.start.disk.get("stored")?.unwrap_or(0_u64);
        match order {
            "write" | "sync" => self.start.disk.put("stored", &(stored + 1))?,
            "once" if stored > 0 => return Ok(0),
            "once" => return self.obey(now, "sync"),
            "seed" => return Ok(self.start.seed),
            "received" => return Ok(self.received),
            "peers" => return Ok(self.start.peers.len() as u64),
            "log" => tracing::info!(stored, "as ordered"),
            "burst" => (0..2000).for_each(|_| self.send("")),
            "overflow" => (0..35).for_each(|_| self.send(&"x".repeat(MESSAGE_BYTES_MAX - 3))),
            "gamble" => assert_ne!(self.start.seed % 4, 0),
            "wall" => return Ok(now.wall.0 / 1000 % 3600),
            "mono" => return Ok(now.mono.0.as_secs()),
            "send" | "echo" | "multiply" => self.send(order),
            "real-time" => self.send(&format!("{:?}", std::time::Instant::now())),
            "hash-order" => self.send(&format!("{:?}", std::collections::HashSet::<u8>::from_iter(0..30))),
            "huge" => self.send(&"x".repeat(2 << 20)),
            "stranger" => self.outputs.push(Output::Send { to: NodeId::new("x")?, message: String::new() }),
            "panic" => panic!("</script>\u{1b}[2J"),
            "fail" => return Err("no way".into()),
            "hang" => loop {
                std::thread::park();
            },
            "swallow" => {
                self.start.disk.put("stored", &9_u64)?;
                self.start.disk.sync().unwrap_err();
            }
            "panic-on-drop" => self.panics_on_drop = true,
            "stop" => self.outputs.push(Output::Stop),
            _ => {}
        }
        if order == "sync" {
            self.start.disk.sync()?;
        }
        Ok(stored)
    }
}

impl Actor for Probe {
    type Config = ();
    type Message = String;
    type Request = String;
    type Reply = u64;

    fn open(start: Start<()>) -> Result<Self, Fatal> {
        Ok(Probe { start, outputs: Vec::new(), received: 0, panics_on_drop: false })
    }

    fn handle(&mut self, now: Now, input: Input<Self>) -> Result<(), Fatal> {
        match input {
            Input::Request { id, request } => {
                let reply = self.obey(now, &request)?;
                self.outputs.push(Output::Reply { id, reply });
                self.outputs.extend((request == "twice").then_some(Output::Reply { id, reply }));
            }
            Input::Message { message, .. } => {
                self.received += 1;
                let copies = usize::from(message == "echo") + 3 * usize::from(message == "multiply");
                (0..copies).for_each(|_| self.send(&message));
            }
            Input::Tick => {}
        }
        Ok(())
    }

    fn peers_changed(&mut self, _: Now, peers: Vec<NodeId>) -> Result<(), Fatal> {
        self.start.peers = peers;
        Ok(())
    }

    fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
        Ok(std::mem::take(&mut self.outputs))
    }
}

/// Random runs give harmless orders, and now and then `ORDERS[RARE]`.
#[derive(Default)]
pub struct Probes<const RARE: usize = 0>;

pub const ORDERS: [&str; 5] = ["sync", "panic", "read", "explode now", "gamble"];

impl<const RARE: usize> System for Probes<RARE> {
    type Actor = Probe;
    const NODES: std::ops::RangeInclusive<usize> = 2..=4;
    const VERBS: &[Verb<String>] =
        &[Verb { syntax: "do NODE ORDER", meaning: "Gives an order.", read: |line| line.take("an order") }];
    const SOMETIMES: &[&str] = &["synced-twice"];
    const REAL_TIME_MAX: Duration = Duration::from_secs(3);

    fn config(_: &NodeId) {}

    fn draw(&mut self, draws: &mut Draws) -> Option<String> {
        Some(format!("do {}", draws.weighted(&[(1, ORDERS[RARE]), (9, "send")])))
    }

    fn judge(&mut self, cluster: &Cluster<Probe>) -> Result<(), Violation> {
        cluster.sometimes("synced-twice", cluster.history().iter().any(|call| call.reply() == Some(&2)));
        Ok(())
    }
}

/// Runs the simulator with a folder for its files, and with a scenario unless `yaml` is empty.
pub fn sweep<S: System>(arguments: &str, yaml: &str) -> (Result<Report, String>, tempfile::TempDir) {
    let folder = tempfile::Builder::new().prefix("with blank").tempdir().unwrap();
    let file = folder.path().join("test.yaml");
    std::fs::write(&file, yaml).unwrap();
    let scenario = if yaml.is_empty() { String::new() } else { format!("\"scenario={}\"", file.display()) };
    (run::<S>(&format!("{arguments} {scenario} \"out={}\"", folder.path().display())), folder)
}

/// Plays steps, separated by commas, on two nodes.
pub fn play(steps: &str) -> Report {
    sweep::<Probes>("no-shrink", &format!("nodes: a b\ntimeline: [{steps}]")).0.unwrap()
}
