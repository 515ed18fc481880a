//! Decides whether the members that stay have room for the partitions of a node that leaves.
//!
//! The leaving node asks them before it hands off anything, and again each second, because they take writes meanwhile.

use std::collections::BTreeMap;

use crate::model::NodeId;

/// The bytes that a member has yet to receive. The size of a partition is estimated from its share of the keys.
pub(super) type RoomNeeds = BTreeMap<NodeId, u64>;

/// The bytes that each member can take before its disk is nearly full; `None` if it knows no limit.
pub(super) type RoomAnswers = BTreeMap<NodeId, Option<u64>>;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum RoomVerdict {
    Enough,
    /// A member that can be reached has not answered yet.
    Open,
    /// The text names the members that lack room.
    Lacking(String),
}

/// A member that is down is not awaited. It receives nothing until it returns, and is asked then.
pub(super) fn judge_room(
    needs: &RoomNeeds,
    answers: &RoomAnswers,
    is_reachable: impl Fn(&NodeId) -> bool,
) -> RoomVerdict {
    let lack = |(id, need): (&NodeId, &u64)| {
        let spare = answers.get(id).copied().flatten().filter(|spare| spare < need)?;
        Some(match spare {
            0 => format!("the disk of {id} is nearly full"),
            _ => format!("{id} would get about {}, and has room for {}", size_text(*need), size_text(spare)),
        })
    };
    let lacks: Vec<String> = needs.iter().filter_map(lack).collect();
    if !lacks.is_empty() {
        let lacks = lacks.join("; ");
        return RoomVerdict::Lacking(format!(
            "this node stays: {lacks}; add a node or space first, or use force"
        ));
    }
    match needs.keys().any(|id| is_reachable(id) && !answers.contains_key(id)) {
        true => RoomVerdict::Open,
        false => RoomVerdict::Enough,
    }
}

fn size_text(bytes: u64) -> String {
    match bytes {
        ..10_000_000 => format!("{} kB", bytes / 1000),
        _ => format!("{} MB", bytes / 1_000_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(name: char) -> NodeId {
        NodeId::new(&name.to_string()).unwrap()
    }

    #[test]
    fn a_departure_needs_room_at_each_reachable_receiver() {
        let needs = RoomNeeds::from([(id('a'), 30_000_000), (id('b'), 1)]);
        let lacking = |text: &str| {
            RoomVerdict::Lacking(format!("this node stays: {text}; add a node or space first, or use force"))
        };
        for (answers, reachable, expected) in [
            (vec![('a', Some(30_000_000)), ('b', None)], "ab", RoomVerdict::Enough),
            (vec![('a', Some(30_000_000))], "ab", RoomVerdict::Open),
            (vec![('a', Some(30_000_000)), ('c', Some(0))], "ac", RoomVerdict::Enough),
            (
                vec![('a', Some(2_000_000))],
                "ab",
                lacking("a would get about 30 MB, and has room for 2000 kB"),
            ),
            (vec![('b', Some(0))], "ab", lacking("the disk of b is nearly full")),
        ] {
            let answers = RoomAnswers::from_iter(answers.into_iter().map(|(name, spare)| (id(name), spare)));
            let verdict = judge_room(&needs, &answers, |id| reachable.contains(id.as_str()));
            assert_eq!(verdict, expected, "{answers:?}");
        }
    }
}
