//! Sends any member tables, gossip messages and probes to a node. The node must not panic, must send a limited number
//! of messages, and must remain a member itself. Records of members may only become newer.

use std::collections::BTreeMap;
use std::time::Duration;

use arbitrary::{Result, Unstructured};
use reknit::internals::model::{
    Address, Instant, Member, MemberState, Mode, NodeId, Now, Origin, ProtocolRange, Reply, Request,
    RequestId, WallTime,
};
use reknit::internals::node::{Input, Node, Output, Settings};
use reknit::internals::protocol::Message;
use reknit::internals::protocol::wire::message::{
    Gossip, MemberTable, Ping, Pong, ProbeReport, ProbeRequest,
};
use reknit::internals::storage::memory::Memory;

/// Maximum number of inputs to the node.
const INPUTS_MAX: usize = 60;
/// Maximum number of outputs per turn. It is far more than a table of this size needs.
const OUTPUTS_MAX: usize = 1_000;
const IDS: [&str; 5] = ["self", "a", "b", "c", "d"];
/// The cluster levels of members: of this release, of earlier and later ones, and impossible ones.
const LEVELS: [ProtocolRange; 8] = [
    ProtocolRange { min: 10, max: 11 },
    ProtocolRange { min: 11, max: 11 },
    ProtocolRange { min: 11, max: 12 },
    ProtocolRange { min: 10, max: 10 },
    ProtocolRange { min: 1, max: 10 },
    ProtocolRange { min: 12, max: 12 },
    ProtocolRange { min: 0, max: u16::MAX },
    ProtocolRange { min: 2, max: 1 },
];

pub fn run(bytes: &[u8]) {
    // The input may end early.
    let _ = play(&mut Unstructured::new(bytes));
}

/// Boot count, incarnation and state. The greatest rank of a member wins.
type Rank = (u64, u32, MemberState);

fn play(input: &mut Unstructured<'_>) -> Result<()> {
    // Without seed nodes, the node starts at the highest cluster level. With them, it starts at the lowest.
    let seeds = input.arbitrary::<bool>()?.then(|| Address::new("a:1").expect("an address"));
    let settings =
        Settings::new(id("self"), Address::new("self:1").expect("an address"), Vec::from_iter(seeds));
    let mut at = Instant(Duration::ZERO);
    let mut node =
        Node::open(Memory::default(), settings, [7; 32], time(at)).expect("a memory disk does not break");
    let mut known: BTreeMap<NodeId, Rank> = BTreeMap::new();
    for number in 0..input.int_in_range(1..=INPUTS_MAX)? {
        at = Instant(at.0 + Duration::from_millis(input.int_in_range(0..=3000)?));
        let what = one(input)?;
        node.handle(time(at), what).expect("a memory disk does not break");
        let request = Input::Request { id: RequestId(number as u64), request: Request::Members };
        node.handle(time(at), request).expect("a memory disk does not break");
        let outputs = node.flush(time(at)).expect("a memory disk does not break").outputs;
        assert!(outputs.len() <= OUTPUTS_MAX, "{} outputs of one turn", outputs.len());
        check(&outputs, &mut known);
    }
    Ok(())
}

fn check(outputs: &[Output], known: &mut BTreeMap<NodeId, Rank>) {
    let members = outputs.iter().find_map(|output| match output {
        Output::Reply { reply: Reply::Members(members), .. } => Some(members),
        _ => None,
    });
    let members = members.expect("exactly one reply to each request");
    assert!(members.len() <= IDS.len(), "more members than there are names");
    assert!(members.iter().any(|view| view.member.id == id("self")), "a node that is no member of itself");
    for view in members {
        let member = &view.member;
        let rank = (member.boot_count, member.incarnation, member.state);
        if let Some(before) = known.insert(member.id.clone(), rank) {
            assert!(before <= rank, "{} went from {before:?} back to {rank:?}", member.id);
        }
    }
    // A forgotten member may return with any rank.
    known.retain(|id, _| members.iter().any(|view| view.member.id == *id));
}

fn one(input: &mut Unstructured<'_>) -> Result<Input> {
    let from = id(input.choose(&IDS)?);
    let message = match input.int_in_range(0..=7_u8)? {
        0 => return Ok(Input::Tick),
        1 => Message::MemberTable(MemberTable { members: members(input)?, answer: input.arbitrary()? }),
        2 | 3 => Message::Gossip(Gossip { rumours: members(input)?, unreached: ids(input)? }),
        4 => Message::Ping(Ping {
            nonce: input.int_in_range(0..=9)?,
            seen: input.arbitrary()?,
            table: input.arbitrary()?,
            rumours: members(input)?,
        }),
        5 => Message::Pong(Pong {
            nonce: input.int_in_range(0..=9)?,
            seen: input.arbitrary()?,
            table: input.arbitrary()?,
            rumours: members(input)?,
        }),
        6 => Message::ProbeRequest(ProbeRequest {
            nonce: input.int_in_range(0..=9)?,
            target: id(input.choose(&IDS)?),
        }),
        _ => Message::ProbeReport(ProbeReport {
            nonce: input.int_in_range(0..=9)?,
            target: id(input.choose(&IDS)?),
            answered: input.arbitrary()?,
        }),
    };
    Ok(Input::Message { from, message })
}

fn members(input: &mut Unstructured<'_>) -> Result<Vec<Member>> {
    (0..input.int_in_range(0..=6)?).map(|_| member(input)).collect()
}

fn ids(input: &mut Unstructured<'_>) -> Result<Vec<NodeId>> {
    (0..input.int_in_range(0..=3)?).map(|_| Ok(id(input.choose(&IDS)?))).collect()
}

fn member(input: &mut Unstructured<'_>) -> Result<Member> {
    let states = [MemberState::Alive, MemberState::Suspect, MemberState::Down, MemberState::Left];
    let modes = [Mode::Normal, Mode::ReadOnly, Mode::Syncing, Mode::Draining];
    let number = |input: &mut Unstructured<'_>| {
        Ok(if input.ratio(1, 10)? { input.arbitrary::<u64>()? } else { input.int_in_range(0..=4)? })
    };
    Ok(Member {
        id: id(input.choose(&IDS)?),
        address: Address::new(&format!("{}:1", input.choose(&IDS)?)).expect("an address"),
        boot_count: number(input)?,
        incarnation: number(input)? as u32,
        state: *input.choose(&states)?,
        joined: WallTime(number(input)?),
        mode: *input.choose(&modes)?,
        down_ms: 0,
        quorum: Default::default(),
        origin: input.arbitrary::<Option<u8>>()?.map(|origin| Origin(u64::from(origin))),
        policies: number(input)?,
        protocol: *input.choose(&LEVELS)?,
        placement: None,
    })
}

fn id(name: &str) -> NodeId {
    NodeId::new(name).expect("a word is a node id")
}

fn time(mono: Instant) -> Now {
    Now { mono, wall: WallTime(1_000_000).after(mono.0) }
}
