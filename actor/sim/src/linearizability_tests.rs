use std::time::Duration;

use reknit_actor::NodeId;

use super::*;
use crate::Draws;

const REFUSED: u64 = 1000;
const TIMED_OUT: u64 = 1001;

/// `Some` writes and `None` reads. Both reply with the new value.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Register(u64);

impl Model for Register {
    type Request = Option<u64>;
    type Reply = u64;

    fn apply(&mut self, request: &Option<u64>) -> u64 {
        self.0 = request.unwrap_or(self.0);
        self.0
    }

    fn is_read(request: &Option<u64>) -> bool {
        request.is_none()
    }

    fn effect(reply: &u64) -> Effect {
        match *reply {
            REFUSED => Effect::Refused,
            TIMED_OUT => Effect::Unknown,
            _ => Effect::Done,
        }
    }
}

type Access = Call<Option<u64>, u64>;

fn call(from: u64, to: u64, request: Option<u64>, reply: u64) -> Access {
    let (asked, answer) = (Duration::from_secs(from), Some((Duration::from_secs(to), reply)));
    Call { node: NodeId::new("a").unwrap(), request, asked, answer }
}

fn code(history: &[Access]) -> Option<&'static str> {
    linearizable::<Register>(history).err().map(|violation| violation.code)
}

#[test]
fn a_stale_read_is_named_with_the_possible_replies() {
    let violation = linearizable::<Register>(&[call(1, 2, Some(5), 5), call(3, 4, None, 0)]).unwrap_err();

    assert_eq!(violation.text, "None to a at 3s got 0, but the model replies 5");
}

#[test]
fn a_refused_write_has_no_effect_and_one_that_timed_out_may_have_it_late() {
    let reads = |reply| code(&[call(1, 2, Some(5), reply), call(3, 4, None, 0), call(5, 6, None, 5)]);

    assert_eq!((reads(REFUSED), reads(TIMED_OUT)), (Some("not-linearizable"), None));
}

#[test]
fn many_writes_with_unknown_effect_are_decided() {
    let mut history: Vec<Access> = (1..100).map(|n| call(n, n, Some(n), TIMED_OUT)).collect();
    history.extend([call(200, 201, None, 7), call(202, 203, None, 9)]);
    assert_eq!(code(&history), None);

    history.push(call(204, 205, None, 7));
    assert_eq!(code(&history), Some("not-linearizable"));
}

#[test]
fn many_overlapping_requests_pass_if_an_order_is_easy_and_are_undecided_if_there_is_none() {
    let mut history: Vec<Access> = (1..40).map(|n| call(0, 9, Some(n), n)).collect();
    assert_eq!(code(&history), None);

    history.push(call(10, 11, None, 77));
    assert_eq!(code(&history), Some("undecided"));
}

/// Tries all orders.
fn has_order(value: u64, left: &[&Access]) -> bool {
    let end = |call: &Access| call.answer.filter(|(_, reply)| *reply != TIMED_OUT).map(|(at, _)| at);
    let can_be_next = |(index, next): (usize, &&Access)| {
        let value = next.request.unwrap_or(value);
        left.iter().all(|other| end(other).is_none_or(|end| end >= next.asked))
            && [Some(&value), Some(&TIMED_OUT)].contains(&next.reply())
            && has_order(value, &[&left[..index], &left[index + 1..]].concat())
    };
    left.iter().all(|call| end(call).is_none()) || left.iter().enumerate().any(can_be_next)
}

#[test]
fn the_checker_agrees_with_a_search_through_all_orders() {
    let mut draws = Draws::of(1, "histories");
    let mut linearizable = 0;
    for _ in 0..3000 {
        let access = |_| {
            let (from, value) = (draws.number(0, 12), draws.number(0, 2));
            let reply = if draws.chance(25) { TIMED_OUT } else { value };
            call(from, from + draws.number(0, 5), draws.chance(50).then_some(value), reply)
        };
        let history: Vec<Access> = (0..7).map(access).collect();
        let expected = has_order(0, &Vec::from_iter(&history));
        assert_eq!(code(&history).is_none(), expected, "{history:?}");
        linearizable += u32::from(expected);
    }
    assert!((500..2500).contains(&linearizable), "{linearizable}");
}
