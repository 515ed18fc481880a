//! Linearizable registers on raft, and their checks.

mod register;

use reknit_actor::NodeId;
use reknit_actor_sim::{Cluster, Draws, Effect, Model, System, Verb, Violation, linearizable};

pub use register::Reads;
use register::{Replica, Reply, Request};

/// The system in which nodes serve reads in the way `READS`, a [`Reads`] as a number.
#[derive(Default)]
pub struct Registers<const READS: u8> {
    writes: u64,
}

impl<const READS: u8> System for Registers<READS> {
    type Actor = Replica;
    const REQUESTS_PER_SECOND: u32 = 10;
    const SETTLE_TIME: std::time::Duration = std::time::Duration::from_secs(10);
    const SOMETIMES: &[&str] = &["elected", "read-a-written-value", "unknown-outcome"];
    const VERBS: &[Verb<Request>] = &[
        Verb {
            syntax: "write NODE REGISTER VALUE",
            meaning: "Sets one of the registers 0 to 255.",
            read: |line| {
                Ok(Request::Write { register: line.take("a register")?, value: line.take("a value")? })
            },
        },
        Verb {
            syntax: "read NODE REGISTER",
            meaning: "Reads a register.",
            read: |line| Ok(Request::Read { register: line.take("a register")? }),
        },
    ];

    fn config(_: &NodeId) -> Reads {
        [Reads::Anywhere, Reads::AtLeader, Reads::Unconfirmed][usize::from(READS)]
    }

    fn draw(&mut self, draws: &mut Draws) -> Option<String> {
        let register = draws.number(1, 3);
        self.writes += 1;
        Some(if draws.chance(40) {
            format!("write {register} {}", self.writes)
        } else {
            format!("read {register}")
        })
    }

    fn judge(&mut self, cluster: &Cluster<Replica>) -> Result<(), Violation> {
        for reply in cluster.history().iter().filter_map(|call| call.reply()) {
            cluster.sometimes("read-a-written-value", matches!(reply, Reply::Value(1..)));
            cluster.sometimes("unknown-outcome", *reply == Reply::Unknown);
        }
        linearizable::<Register>(cluster.history())
    }

    fn state(replica: &Replica) -> String {
        replica.state()
    }
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Register(u64);

impl Model for Register {
    type Request = Request;
    type Reply = Reply;

    fn apply(&mut self, request: &Request) -> Reply {
        match *request {
            Request::Write { value, .. } => {
                self.0 = value;
                Reply::Written
            }
            Request::Read { .. } => Reply::Value(self.0),
        }
    }

    fn is_read(request: &Request) -> bool {
        matches!(request, Request::Read { .. })
    }

    fn effect(reply: &Reply) -> Effect {
        match reply {
            Reply::Written | Reply::Value(_) => Effect::Done,
            Reply::Refused => Effect::Refused,
            Reply::Unknown => Effect::Unknown,
        }
    }

    fn object(request: &Request) -> String {
        let (Request::Write { register, .. } | Request::Read { register }) = request;
        register.to_string()
    }
}
