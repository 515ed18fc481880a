//! Random values for property tests. Most are small, so that they collide, and some are extreme.

use proptest::collection::{btree_map, vec};
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;

use crate::model::keeper::{CallPiece, ClaimNote};
use crate::model::key_mark::{KeysReached, PassMark};
use crate::model::{
    Address, Causality, Counter, Deadline, Dot, DotSet, Edit, EditKind, Entry, Key, LogPosition, Member,
    MemberState, Mode, NodeId, Origin, Parent, Part, PartId, RetiredSum, Stamp, TransactionId, Version,
    WallTime,
};
use crate::protocol::Message;
use crate::protocol::anti_entropy::sync_message::SyncMessage;
use crate::protocol::conflict::counter::with_state;
use crate::protocol::gc::dot_digest::{DotDigest, DotRanges, DotSetKind};
use crate::protocol::wire::message::{
    CheckupNote, CheckupQuestion, ClockFacts, Dots, DotsRequest, Durable, GcWatermarks, GcWatermarksRequest,
    Gossip, Handshake, MemberFacts, MemberTable, Ping, Pong, ProbeReport, ProbeRequest, Pull, Push,
    ReadReply, ReadRequest, Refuse, Repair, ReservationState, ResyncCheck, ResyncVerdicts, Scope, Selection,
    StepEnd, StepPart, SyncEqual, SyncOpen, VoteReply, VoteRequest,
};
use crate::protocol::wire::message::{
    Evidence, EvidenceRequest, HeldVersion, Renewal, ResyncVerdict, RetiredRanges, VoteCount,
};

/// One of a few origins, so that dots collide.
pub fn origin() -> impl Strategy<Value = Origin> {
    (1_u64..=3).prop_map(Origin)
}

/// A dot with a small sequence number.
pub fn dot() -> impl Strategy<Value = Dot> {
    (origin(), 1_u64..=12).prop_map(|(origin, seq)| Dot { origin, seq })
}

/// A set of small dots.
pub fn dot_set() -> impl Strategy<Value = DotSet> {
    vec(dot(), 0..24).prop_map(|dots| dots.into_iter().collect())
}

/// Any dot set that the wire format permits, with ranges up to the maximum.
pub fn wild_dot_set() -> impl Strategy<Value = DotSet> {
    let number = prop_oneof![4 => 1_u64..20, 1 => Just(Dot::SEQ_MAX - 2), 1 => Just(Dot::SEQ_MAX)];
    let runs = vec((number.clone(), number), 1..4);
    btree_map(origin(), runs, 0..4).prop_map(|origins| {
        let mut set = DotSet::default();
        for (origin, runs) in origins {
            for (first, last) in runs {
                set.insert_run(origin, first.min(last), first.max(last));
            }
        }
        set
    })
}

/// One of a few keys.
pub fn key() -> impl Strategy<Value = Key> {
    select(vec!["k", "l", "home/room/socks"]).prop_map(|key| Key::from_path(key).expect("a test's key"))
}

fn counter() -> impl Strategy<Value = Counter> {
    let part = (0_u64..3, stamp(), 1_u64..4, -5_i64..5)
        .prop_map(|(origin, began, seq, sum)| (PartId { origin: Origin(origin), began }, Part { seq, sum }));
    let deadline =
        (stamp(), option::of(Just(WallTime(1_000_001)))).prop_map(|(set, at)| Deadline { set, at });
    let retired =
        (0_u32..2, stamp(), -5_i64..5).prop_map(|(below, began, sum)| RetiredSum { below, began, sum });
    let parts = vec(part, 0..3).prop_map(|parts| parts.into_iter().collect());
    (stamp(), deadline, retired, parts).prop_map(|(reset, deadline, retired, parts)| Counter {
        reset,
        deadline,
        retired,
        parts,
    })
}

fn stamp() -> impl Strategy<Value = Stamp> {
    (1_000_000_u64..1_000_003, 0_u16..2).prop_map(|(millis, counter)| Stamp { millis, counter })
}

/// The causal metadata of a version; mostly none, as under the default policy.
pub fn causality() -> impl Strategy<Value = Causality> {
    prop_oneof![
        8 => Just(Causality::None),
        1 => dot_set().prop_map(Causality::Replaces),
        1 => (dot_set(), stamp())
            .prop_map(|(dots, plain_until)| Causality::Succeeds(Box::new(crate::model::Succession { dots, plain_until }))),
        1 => edit().prop_map(|edit| Causality::Transaction(Box::new(edit))),
        1 => (0_u64..3, dot(), dot())
            .prop_map(|(member, had, lacked)| Causality::Side(Box::new(crate::model::SideNote { member, had, lacked }))),
        1 => (edit(), stamp()).prop_map(|(edit, latest)| Causality::of_edit(edit, Some(latest))),
        1 => (dot(), dot())
            .prop_map(|(had, lacked)| Causality::Together(Box::new(crate::model::SideNote { member: 0, had, lacked }))),
        1 => counter().prop_map(|counter| Causality::Counter(Box::new(counter))),
        1 => vec((any::<u64>().prop_map(crate::model::PartitionId), dot()), 1..3).prop_map(Causality::After),
    ]
}

/// The place of a transaction in a history.
pub fn edit() -> impl Strategy<Value = Edit> {
    let kind = prop_oneof![
        Just(EditKind::Full),
        Just(EditKind::Delete),
        (0_u64..3).prop_map(|offset| EditKind::Patch { offset })
    ];
    let parent = (0_u128..3, dot()).prop_map(|(id, dot)| Parent { id: TransactionId(id), dot });
    let vector = option::of(vec(dot(), 0..3).prop_map(|dots| dots.into_iter().collect()));
    (kind, vec(parent, 0..3), vector).prop_map(|(kind, parents, vector)| Edit { kind, parents, vector })
}

/// A version that a node could have written. Its fields often have the same values as those of other generated
/// versions.
pub fn version() -> impl Strategy<Value = Version> {
    let stamp = stamp();
    let names = (dot(), option::weighted(0.2, dot()), 0_u16..2);
    let value = prop_oneof![Just(None), "[a-b]{0,2}".prop_map(Some)];
    let times = (0_u64..2, option::weighted(0.2, 0_u64..2), causality());
    (stamp, names, value, times).prop_map(
        |(stamp, (dot, vote_winner, votes), value, (joined, expires_at, causality))| {
            let version = Version {
                stamp,
                dot,
                author_joined: WallTime(joined),
                causality,
                votes,
                vote_winner,
                tombstone: value.is_none(),
                expires_at: expires_at.map(WallTime),
                content_type: if value.is_some() { "text/plain".into() } else { String::new() },
                value: value.unwrap_or_default().into_bytes().into(),
            };
            match version.causality.clone() {
                Causality::Counter(counter) => with_state(*counter, version),
                _ => version,
            }
        },
    )
}

/// A version with extreme values that no node would write.
pub fn wild_version() -> impl Strategy<Value = Version> {
    let edges = vec![0, 1, 1_000_000, Stamp::MILLIS_MAX, Stamp::MILLIS_MAX + 1, u64::MAX];
    let millis = select(edges.clone());
    let counter = select(vec![0, 1, u16::MAX]);
    let seq = select(vec![0, 1, 2, 9, Dot::SEQ_MAX, u64::MAX]);
    let rest = (select(edges.clone()), option::of(select(edges)), any::<bool>(), any::<u16>());
    (version(), millis, counter, seq, rest).prop_map(
        |(version, millis, counter, seq, (joined, expires_at, tombstone, votes))| Version {
            stamp: Stamp { millis, counter },
            dot: Dot { seq, ..version.dot },
            author_joined: WallTime(joined),
            expires_at: expires_at.map(WallTime),
            tombstone,
            votes,
            ..version
        },
    )
}

/// A version under a key.
pub fn entry() -> impl Strategy<Value = Entry> {
    let version = prop_oneof![5 => version().boxed(), 1 => wild_version().boxed()];
    (key(), version).prop_map(|(key, version)| Entry { key, version })
}

/// One of the nodes a, b, c and d.
pub fn node_id() -> impl Strategy<Value = NodeId> {
    select(vec!["a", "b", "c", "d"]).prop_map(|name| NodeId::new(name).expect("a letter is a node id"))
}

/// A member record. Its counters may be at their maximum.
pub fn member() -> impl Strategy<Value = Member> {
    let state = select(vec![
        MemberState::Alive,
        MemberState::Suspect,
        MemberState::Down,
        MemberState::Left,
        MemberState::Forgotten,
    ]);
    let mode = select(vec![Mode::Normal, Mode::ReadOnly, Mode::Draining, Mode::Syncing]);
    let boot_count = select(vec![0, 1, 1, 2, 3, u64::MAX / 2, u64::MAX]);
    let incarnation = select(vec![0, 0, 1, 2, u32::MAX - 1, u32::MAX]);
    let joined = select(vec![0, 1_000_000, u64::MAX]);
    let rest = (joined, mode, option::of(origin()), any::<bool>());
    (node_id(), state, boot_count, incarnation, rest).prop_map(
        |(id, state, boot_count, incarnation, (joined, mode, origin, moved))| Member {
            address: Address::new(&format!("{id}:{}", if moved { 7001 } else { 7000 })).expect("an address"),
            id,
            boot_count,
            incarnation,
            state,
            joined: WallTime(joined),
            mode,
            down_ms: 0,
            quorum: Default::default(),
            origin,
            policies: 0,
            protocol: crate::protocol::wire::codec::PROTOCOL,
            placement: None,
        },
    )
}

/// Any message.
pub fn message() -> impl Strategy<Value = Message> {
    prop_oneof![7 => membership_message(), 6 => stream_message(), 3 => vote_message(), 14 => other_message()]
}

fn membership_message() -> impl Strategy<Value = Message> {
    let members = || vec(member(), 0..5);
    let seen = || prop_oneof![Just(0), any::<u64>()];
    prop_oneof![
        (members(), any::<bool>())
            .prop_map(|(members, answer)| Message::MemberTable(MemberTable { members, answer })),
        (0_u64..3, seen(), members()).prop_map(|(nonce, seen, rumours)| Message::Ping(Ping {
            nonce,
            seen,
            table: seen ^ nonce,
            rumours
        })),
        (0_u64..3, seen(), members()).prop_map(|(nonce, seen, rumours)| Message::Pong(Pong {
            nonce,
            seen,
            table: seen ^ nonce,
            rumours
        })),
        "[a-z ]{0,20}".prop_map(|reason| Message::Refuse(Refuse { reason })),
        (members(), vec(node_id(), 0..3))
            .prop_map(|(rumours, unreached)| Message::Gossip(Gossip { rumours, unreached })),
        (0_u64..3, node_id())
            .prop_map(|(nonce, target)| Message::ProbeRequest(ProbeRequest { nonce, target })),
        (0_u64..3, node_id(), any::<bool>()).prop_map(|(nonce, target, answered)| Message::ProbeReport(
            ProbeReport { nonce, target, answered }
        )),
    ]
}

fn stream_message() -> impl Strategy<Value = Message> {
    let entries = || vec(entry(), 0..4);
    let dots = || prop_oneof![4 => dot_set().boxed(), 1 => wild_dot_set().boxed()];
    prop_oneof![
        entries().prop_map(|entries| Message::Push(Push { entries })),
        dots().prop_map(|dots| Message::Durable(Durable { dots })),
        (0_u64..3, dots(), option::of(log_position()), selection(), select(vec![0, 1, 300, u32::MAX]))
            .prop_map(|(request, seen, position, selection, credit)| {
                Message::Pull(Pull { request, seen: DotDigest::Whole(seen), position, selection, credit })
            }),
        (0_u64..3, 0_u32..3, 0_u16..3, entries()).prop_map(|(request, answer, part, entries)| Message::Step(
            StepPart { request, answer, part, entries }
        )),
        (0_u64..3, 0_u32..3, 0_u16..3, log_position(), option::of(dots())).prop_map(
            |(request, answer, parts, position, seen)| {
                Message::StepEnd(StepEnd { request, answer, parts, position, seen })
            }
        ),
        (0_u64..3, dots(), option::of(log_position()), key_mark()).prop_map(
            |(request, seen, position, mark)| {
                let seen = DotDigest::Whole(seen);
                Message::KeyPull(
                    Pull { request, seen, position, selection: mark.selection, credit: 300 },
                    mark,
                )
            }
        ),
        (0_u64..3, 0_u32..3, 0_u16..3, log_position(), key_mark()).prop_map(
            |(request, answer, parts, position, mark)| {
                Message::KeyStepEnd(StepEnd { request, answer, parts, position, seen: None }, mark)
            }
        ),
    ]
}

fn key_mark() -> impl Strategy<Value = Box<PassMark>> {
    let reached = prop_oneof![
        Just(KeysReached::Start),
        entry().prop_map(|entry| KeysReached::Version(entry.key, entry.version.dot)),
        Just(KeysReached::End),
    ];
    (selection(), log_position(), reached, any::<bool>()).prop_map(
        |(selection, covers, reached, has_left_out)| {
            Box::new(PassMark { selection, covers, reached, has_left_out })
        },
    )
}

fn vote_message() -> impl Strategy<Value = Message> {
    prop_oneof![
        (0_u64..3, key(), [dot(), dot()]).prop_map(|(poll, key, pair)| Message::VoteRequest(VoteRequest {
            poll,
            key,
            pair
        })),
        (0_u64..3, option::of(dot()), option::of(any::<[u8; 16]>())).prop_map(|(poll, first, value)| {
            let reply = VoteReply { poll, first };
            match value {
                Some(value) => Message::ValueVote(reply, crate::protocol::wire::message::ValueDigest(value)),
                None => Message::VoteReply(reply),
            }
        }),
        (entry(), any::<[u8; 32]>())
            .prop_map(|(entry, hash)| Message::Renewal(Box::new(Renewal { entry, hash }))),
        (0_u64..3, option::of(dot())).prop_map(|(nonce, dot)| {
            Message::Claim(Box::new(ClaimNote { nonce, seen: dot.map(|dot| [dot].into_iter().collect()) }))
        }),
        (0_u64..3, any::<(bool, u32, u32)>()).prop_map(|(number, (is_answer, received, offset))| {
            let ticket = is_answer.then(|| (number, std::time::Duration::from_millis(offset.into())));
            Message::Call(Box::new(CallPiece {
                number,
                is_answer,
                ticket,
                received,
                offset,
                ..Default::default()
            }))
        }),
        (0_u64..3, any::<(u64, u64, u32, u64)>()).prop_map(|(run, (edition, wall, lost, asked))| {
            let question = Some(CheckupQuestion { run, asked: std::time::Duration::from_millis(asked) });
            let damage = crate::model::RowDamage { lost, ..Default::default() };
            let wall = crate::model::WallTime(wall);
            let note =
                Box::new(CheckupNote { run, edition, wall, damage, asks: question, answers: question });
            let facts =
                ClockFacts { correction: asked.cast_signed(), is_checked: true, ..ClockFacts::default() };
            let member = MemberFacts { prefixes: edition, repairs: run as u8 };
            if lost % 2 == 0 { Message::Checkup(note) } else { Message::TimedCheckup(note, facts, member) }
        }),
        dot().prop_map(|dot| Message::DurableRequest([dot].into_iter().collect())),
        (entry(), entry(), any::<bool>()).prop_map(|(one, other, is_tie)| Message::VoteCount(Box::new(
            VoteCount { key: one.key, winner: one.version, loser: other.version, is_tie }
        ))),
    ]
}

/// A message of a handshake, a sync session, a read or a resync.
fn other_message() -> impl Strategy<Value = Message> {
    let entries = || vec(entry(), 0..4);
    prop_oneof![
        meet(),
        (0_u64..3, which(), vec(any::<u64>(), 0..3), any::<u8>()).prop_map(
            |(handshake_id, which, digests, first)| Message::DotsRequest(DotsRequest {
                handshake_id,
                which,
                digests,
                first
            })
        ),
        (any::<u32>(), any::<u64>(), option::of(("[a-z]{0,4}", any::<bool>()))).prop_map(
            |(session, fingerprint, scope)| {
                let scope = scope.map(|(prefix, dry_run)| Box::new(Scope { prefix: prefix.into(), dry_run }));
                Message::SyncOpen(SyncOpen { session, fingerprint, scope })
            }
        ),
        any::<u32>().prop_map(|session| Message::SyncEqual(SyncEqual { session })),
        (
            any::<u32>(),
            0_u32..4,
            any::<u32>(),
            any::<u16>(),
            any::<bool>(),
            vec(any::<u8>(), 0..20),
            entries()
        )
            .prop_map(|(session, step, byte_budget, range_budget, more, parts, entries)| {
                let parts = parts.into();
                Message::Sync(Box::new(SyncMessage {
                    session,
                    step,
                    byte_budget,
                    range_budget,
                    more,
                    parts,
                    entries,
                }))
            }),
        (0_u64..3, key()).prop_map(|(poll, key)| Message::ReadRequest(ReadRequest { poll, key })),
        (0_u64..3, entries(), any::<bool>()).prop_map(|(poll, entries, is_copy)| {
            let reply = ReadReply { poll, entries, ahead: Vec::new() };
            if is_copy { Message::ReadReply(reply) } else { Message::NoCopyReply(reply) }
        }),
        entries().prop_map(|entries| Message::Repair(Repair { entries })),
        prop_oneof![4 => reservation(), 1 => revocations()],
        (0_u64..3, 0_u32..2, 0_u16..3, dot_set()).prop_map(|(request, answer, part, ranges)| {
            Message::RetiredRanges(RetiredRanges {
                part: StepPart { request, answer, part, entries: Vec::new() },
                ranges,
            })
        }),
        (0_u64..3, 0_u64..3, option::of(any::<u16>())).prop_map(|(handshake_id, nonce, after)| {
            Message::GcWatermarksRequest(GcWatermarksRequest { handshake_id, nonce, after })
        }),
        (0_u64..3, vec((any::<u16>(), stamp()), 0..3), any::<bool>()).prop_map(|(nonce, chunks, is_last)| {
            Message::GcWatermarks(GcWatermarks { nonce, chunks, is_last })
        }),
        (0_u64..3, 0_u64..3, option::of(any::<u64>())).prop_map(|(handshake_id, nonce, after)| {
            Message::EvidenceRequest(EvidenceRequest { handshake_id, nonce, after })
        }),
        (0_u64..3, vec((any::<u64>(), stamp()), 0..3), any::<bool>(), stamp(), stamp()).prop_map(
            |(nonce, keys, is_last, unrecorded, dropped)| {
                Message::Evidence(Evidence { nonce, keys, is_last, unrecorded, dropped })
            }
        ),
        (0_u64..3, 0_u64..3, vec(held(), 0..3)).prop_map(|(handshake_id, nonce, held)| Message::ResyncCheck(
            ResyncCheck { handshake_id, nonce, held }
        )),
        (
            0_u64..3,
            vec(select(vec![ResyncVerdict::Keep, ResyncVerdict::Remove, ResyncVerdict::Orphan]), 0..3)
        )
            .prop_map(|(nonce, fates)| Message::ResyncVerdicts(ResyncVerdicts { nonce, fates })),
        (0_u64..3, which(), part()).prop_map(|(handshake_id, which, part)| Message::Dots(Dots {
            handshake_id,
            which,
            part
        })),
    ]
}

fn log_position() -> impl Strategy<Value = LogPosition> {
    let place = || prop_oneof![0_u64..20, Just(u64::MAX)];
    (0_u64..3, place(), place()).prop_map(|(boot, at, end)| LogPosition { boot, at, end })
}

fn selection() -> impl Strategy<Value = Selection> {
    prop_oneof![
        Just(Selection::All),
        (0_u64..3).prop_map(|since| Selection::Recent { since }),
        (0_u64..3, log_position()).prop_map(|(since, until)| Selection::Rest { since, until }),
    ]
}

fn held() -> impl Strategy<Value = HeldVersion> {
    (dot(), key(), stamp(), any::<bool>(), dot_set()).prop_map(|(dot, key, stamp, tombstone, replaces)| {
        HeldVersion { dot, key, stamp, tombstone, replaces }
    })
}

fn digest() -> impl Strategy<Value = DotDigest> {
    prop_oneof![
        4 => dot_set().prop_map(DotDigest::Whole),
        1 => (dot_set(), any::<u64>()).prop_map(|(open, closed)| DotDigest::Parted { open, closed }),
    ]
}

fn which() -> impl Strategy<Value = DotSetKind> {
    select(vec![DotSetKind::Seen, DotSetKind::Collected])
}

fn part() -> impl Strategy<Value = DotRanges> {
    let range = select(vec![0, 0, 1, 255]);
    (range.clone(), range, vec(any::<u8>(), 0..3), dot_set())
        .prop_map(|(first, last, differing, dots)| DotRanges { first, last, differing, dots })
}

/// A handshake message. In most cases, its boot count is 1, as after a node's first start. Handshakes can then
/// succeed and stay open for a while.
fn meet() -> impl Strategy<Value = Message> {
    let boot_count = (select(vec![1, 1, 1, 2, u64::MAX]), 0_u64..2, 0_u32..2, 0_u64..2);
    let collected =
        prop_oneof![3 => Just(DotDigest::Whole(DotSet::default())).boxed(), 1 => digest().boxed()];
    (boot_count, 0_u64..2, stamp(), digest(), collected, any::<bool>()).prop_map(
        |((boot_count, run, draws, handshake_id), policies, clock, seen, collected, answer)| {
            Message::Handshake(Handshake {
                boot_count,
                run,
                draws,
                handshake_id,
                membership_digest: 0,
                quorum: 0,
                policies,
                clock,
                has_unconfirmed: answer,
                question: 0,
                owners: 0,
                origin: None,
                seen,
                collected,
                answer,
            })
        },
    )
}

/// A frame of zstd with this many zeros, built without reading them all. RFC 8878 calls its blocks RLE.
pub fn compressed_zeros(bytes: usize) -> Vec<u8> {
    const BLOCK: usize = 128 << 10;
    let head = [&b"\x28\xB5\x2F\xFD\x80\x38"[..], &(bytes as u32).to_le_bytes()].concat();
    let block = |start: usize| {
        (((bytes - start).min(BLOCK) << 3 | 2 | usize::from(bytes - start <= BLOCK)) as u32).to_le_bytes()
    };
    head.into_iter().chain((0..bytes).step_by(BLOCK).flat_map(block)).collect()
}

fn revocations() -> impl Strategy<Value = Message> {
    let revoked = (node_id(), select(vec![0, 1, u64::MAX]).prop_map(crate::model::WallTime));
    vec(revoked, 0..3).prop_map(|revoked| Message::Revocations(revoked.into()))
}

fn reservation() -> impl Strategy<Value = Message> {
    (0_u64..3, key(), stamp(), vec(entry(), 0..2), 0..5).prop_map(|(poll, key, stamp, entries, kind)| {
        let spared = entries.iter().map(|entry| entry.version.dot).collect();
        match kind {
            0 => Message::Reserve(ReadRequest { poll, key }, stamp, spared),
            1 => Message::ReservedWrite(Repair { entries }, poll),
            2 => Message::ReservationReply(poll, ReservationState::Overtaken(stamp)),
            3 => Message::ReservationReply(poll, ReservationState::Fulfilled),
            _ => Message::SparingReadRequest(ReadRequest { poll, key }, spared),
        }
    })
}
