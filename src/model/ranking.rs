//! The one order in which nodes are chosen: by Sentinel among those of a zone, and as the keeper among the holders of a queue.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::member::NodeId;
pub use super::offer::Burden;
use super::offer::RedisOffer;
use super::status::KeeperStatus;

/// A node that could be chosen.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Contender<'a> {
    pub id: &'a NodeId,
    pub burden: Burden,
    pub zone: Option<&'a str>,
    /// Set while it names itself to Sentinel clients.
    pub term: Option<u64>,
    /// Whether it has just returned, and lacks writes of the choosing node.
    pub is_lagging: bool,
}

impl<'a> Contender<'a> {
    pub fn new(id: &'a NodeId, burden: Burden, offer: Option<&'a RedisOffer>) -> Contender<'a> {
        let (zone, term) = offer.map_or((None, None), |offer| (offer.zone.as_deref(), offer.term));
        Contender { id, burden, zone, term, is_lagging: false }
    }
}

/// Puts the best first: by burden, then the named node of each zone, then by id. Only that node keeps its term.
///
/// Within a zone, the latest term is that of the larger side of a partition. Among zones, the earliest one goes first, so that a
/// failover in one zone leaves the keeper in another.
pub(crate) fn ranked(mut all: Vec<Contender<'_>>) -> Vec<Contender<'_>> {
    all.sort_by_key(|it| (it.is_lagging, it.burden, Reverse(it.term), it.id));
    let mut zones = BTreeSet::new();
    for contender in &mut all {
        contender.term = contender.term.filter(|_| zones.insert(contender.zone));
    }
    all.sort_by_key(|it| (it.burden, it.term.is_none(), it.term == Some(0), it.term, it.id));
    all
}

impl KeeperStatus {
    /// Explains the first of some ranked nodes, and names the first few that it has passed.
    pub(crate) fn of(ranked: &[Contender<'_>]) -> Option<KeeperStatus> {
        let (first, others) = ranked.split_first()?;
        let own = match first.term {
            _ if others.is_empty() => "it is the only node in reach",
            Some(_) => "Sentinel names it",
            None => "it has the lowest id among the fittest nodes",
        };
        let passed = others.iter().filter(|it| it.burden > first.burden).take(3);
        let passed: String = passed.flat_map(|it| ["; ", it.id.as_str(), " ", it.burden.text()]).collect();
        Some(KeeperStatus { id: first.id.clone(), reason: format!("{own}{passed}") })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burden_outweighs_the_choice_and_the_choice_outweighs_the_id() {
        let [a, b] = ["a", "b"].map(|name| NodeId::new(name).unwrap());
        for (burden, zone, terms, first) in [
            (Burden::None, None, [None, None], &a),
            (Burden::None, None, [None, Some(1)], &b),
            (Burden::None, None, [Some(1), Some(2)], &b),
            (Burden::None, Some("east"), [Some(2), Some(1)], &b),
            (Burden::SlowDisk, None, [Some(1), None], &b),
            (Burden::Metered, Some("ship"), [Some(1), Some(2)], &b),
        ] {
            let one = Contender { zone, term: terms[0], ..Contender::new(&a, burden, None) };
            let other = Contender { term: terms[1], ..Contender::new(&b, Burden::None, None) };
            assert_eq!([ranked(vec![one, other])[0].id, ranked(vec![other, one])[0].id], [first; 2]);
        }
    }
}
