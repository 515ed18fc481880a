//! The view of a key under the policy `history`.
//!
//! A view ends with a *head*: an edit that no other one is based on. An answer is right if some edit can be that head.

use bytes::Bytes;

use crate::case::{Breach, Case, Ruling};
use crate::history::{Change, Found, Strategy};
use crate::keys::Write;
use crate::names::{Limit, Rule};
use crate::values::unwritten;

/// The number of edits up to which each read of a patched value is compared with their replay. A final read always is.
const REPLAYED_MAX: usize = 64;

impl<'a> Case<'a> {
    pub fn judge_view(&self, strategy: Strategy, found: &Found) -> Ruling {
        let string = &self.subject.facts.string;
        let value = match found {
            Found::Values(values) if values.len() <= 1 => values.first(),
            _ => return self.judge_fork(strategy),
        };
        let has_patches = self.earlier(&string.patches).next().is_some();
        if has_patches {
            self.judge_replay(value)?;
            value.map_or(Ok(()), |value| self.judge_bytes(value))?;
        }
        let owed: Vec<&Write> = string.lists().into_iter().flat_map(|edits| self.owed(edits)).collect();
        let explains = |edit: &&'a Write| match (value, &edit.change) {
            (Some(value), Change::Patch(offset, bytes)) => {
                value.get(*offset..offset + bytes.len()) == Some(bytes)
            }
            (Some(_), _) => edit.value() == value,
            (None, change) => *change == Change::Delete || self.may_have_ended(edit),
        };
        // A patch keeps the deadline of the full write before it.
        let may_be_last_put = |put: &Write| value.is_none() && has_patches && put.value().is_some();
        let mut first_breach = None;
        for head in string.lists().into_iter().flat_map(|edits| self.possible(edits)).filter(explains) {
            let mut rivals = owed.iter().filter(|_| !may_be_last_put(head));
            let breach = match rivals.find_map(|edit| Some((edit, self.displaces(strategy, edit, head)?))) {
                Some((edit, rule)) => self.overlooked(edit, rule),
                None if value.is_some() && self.has_expired(head) => Breach {
                    rule: Rule::Expires,
                    text: format!("after the deadline of {}", self.describe(head)),
                },
                None => return Ok(()),
            };
            first_breach.get_or_insert(breach);
        }
        match (value, owed.iter().find(|edit| edit.change != Change::Delete && !self.may_await_parent(edit)))
        {
            (None, None) => Ok(()),
            (None, Some(edit)) => Err(first_breach.unwrap_or_else(|| self.overlooked(edit, Rule::Durable))),
            (Some(_), _) => Err(first_breach.unwrap_or_else(unwritten)),
        }
    }

    /// The rule by which a view cannot end with `head` once `edit` has arrived.
    fn displaces(&self, strategy: Strategy, edit: &'a Write, head: &'a Write) -> Option<Rule> {
        if edit.at == head.at || self.may_await_parent(edit) {
            return None;
        }
        let was_shown = !edit.is_observed || edit.change != Change::Delete || !self.may_expire(head, edit.at);
        let rule = if edit.is_former() && head.is_former() {
            self.outranks(edit, head)
        } else if self.saw(head, edit.at) && !self.may_await_parent(head) {
            was_shown.then_some(Rule::Edits)
        } else if edit.is_former() || head.is_former() {
            // Members note no side for a write of the former policy that has lost before.
            None
        } else if self.undoes_confirmed(strategy, edit, head) {
            Some(Rule::ConfirmedEdit)
        } else {
            self.decides_fork(strategy, edit, head)
        };
        let is_rewritten = || self.renewals_of(head).next().is_some();
        rule.filter(|_| !self.may_return(head) && !self.excuses(Limit::RenewalRewrites, is_rewritten))
    }

    /// An edit is hidden until all that it is based on have arrived. Only the disk of its author certainly has them.
    fn may_await_parent(&self, edit: &'a Write) -> bool {
        let string = &self.subject.facts.string;
        let is_parent = |other: &Write| other.at != edit.at && self.may_see(other, edit.at);
        let has_parent = || string.lists().into_iter().flat_map(|edits| self.earlier(edits)).any(is_parent);
        let lives = &self.cluster.nodes;
        let is_lost = |node: usize| {
            let is_gone = self.is_final() && !lives[node].is_final_member && !lives[node].starts.is_empty();
            is_gone
                || lives[node]
                    .losses_of(self.subject.key)
                    .any(|loss| (edit.at.began..=self.read.at.ended).contains(&loss.at))
        };
        let is_author_lost =
            || if self.is_placed(edit.at) { (0..lives.len()).any(is_lost) } else { is_lost(edit.at.node) };
        self.excuses(Limit::DisksLost, || is_author_lost() && has_parent())
    }

    /// Whether a view that ends with `head` undoes a confirmed edit, although `head` neither followed nor overlapped it.
    fn undoes_confirmed(&self, strategy: Strategy, edit: &'a Write, head: &'a Write) -> bool {
        let is_asked = self.is_final() || self.read.is_majority;
        let is_unprotected = || strategy != Strategy::PreferNetwork;
        // Once a delete is collected, only its timestamp can tell which edits of a returning node came before it.
        let seems_later = || {
            let has_returned = self.cluster.nodes[head.at.node].was_outsider_by(self.read.at.ended);
            edit.change == Change::Delete && has_returned && head.stamps.1 >= edit.stamps.0
        };
        is_asked
            && self.is_confirmed(edit)
            && head.at.ended < edit.at.began
            && !self.may_rest_on_rival(head, edit)
            && !self.excuses(Limit::StaleBranch, is_unprotected)
            && !self.excuses(Limit::WrongTime, seems_later)
            && !self.excuses(Limit::MajorityLost, || {
                [head, edit].iter().any(|it| self.cluster.did_rules_differ(self.subject.key, it.at.began))
            })
    }

    /// Whether `head` may be based on a majority edit that overlapped `edit`. That one may undo `edit`, and its branch then stays whole.
    fn may_rest_on_rival(&self, head: &'a Write, edit: &'a Write) -> bool {
        let overlaps = |rival: &Write| !rival.is_acknowledged() || rival.at.ended >= edit.at.began;
        let is_rival = |rival: &Write| {
            rival.at != head.at
                && self.may_be_confirmed(rival)
                && overlaps(rival)
                && self.may_see(rival, head.at)
        };
        self.subject.facts.string.lists().into_iter().flat_map(|edits| self.earlier(edits)).any(is_rival)
    }

    /// Judges a fork of single edits: of two, or of one beside two that have raced.
    fn decides_fork(&self, strategy: Strategy, edit: &'a Write, head: &'a Write) -> Option<Rule> {
        let string = &self.subject.facts.string;
        let are_concurrent = !self.may_see(edit, head.at) && !self.may_see(head, edit.at);
        let is_common = |other: &Write| {
            other.at == edit.at || other.at == head.at || self.saw(other, edit.at) && self.saw(other, head.at)
        };
        let are_lasting_puts = [edit, head].iter().all(|it| it.value().is_some() && it.ttl().is_none());
        if !self.is_final() || !are_concurrent || !self.is_owed(head) {
            return None;
        }
        let is_patch = |write: &Write| matches!(write.change, Change::Patch(..));
        if is_patch(edit) || is_patch(head) {
            return None;
        }
        let edits = string.lists().into_iter().flat_map(|edits| self.earlier(edits));
        let mut further = edits.filter(|other| !is_common(other));
        if let Some(racer) = further.next() {
            let is_beside_head = !self.may_see(racer, head.at) && !self.may_see(head, racer.at);
            let ends_with_network = matches!(strategy, Strategy::PreferNetwork | Strategy::NetworkOverLocal);
            let is_outnumbered = further.next().is_none()
                && !is_patch(racer)
                && is_beside_head
                && !self.may_be_confirmed(head)
                && self.are_of_network([edit, racer], head);
            return (ends_with_network && is_outnumbered).then_some(Rule::LargerSide);
        }
        match strategy {
            Strategy::Fail => are_lasting_puts.then_some(Rule::ForkFails),
            Strategy::PreferNetwork | Strategy::NetworkOverLocal => {
                // A confirmed edit outranks the sides.
                (!self.may_be_confirmed(head) && self.is_of_network(edit, head)).then_some(Rule::LargerSide)
            }
            Strategy::PreferLocal | Strategy::LocalOverNetwork => {
                self.is_of_network(head, edit).then_some(Rule::LargerSide)
            }
        }
    }

    fn may_be_confirmed(&self, edit: &Write) -> bool {
        self.is_confirmed(edit) || !edit.is_acknowledged()
    }

    /// A fork needs the strategy `fail`, and two edits that may be heads.
    fn judge_fork(&self, strategy: Strategy) -> Ruling {
        let string = &self.subject.facts.string;
        let edits = || string.lists().into_iter().flat_map(|edits| self.possible(edits));
        let is_rival = |one: &'a Write, other: &'a Write| {
            let is_based_on = |later: &'a Write, earlier: &'a Write| {
                self.saw(earlier, later.at) && earlier.at.node == later.at.node && !self.may_return(earlier)
            };
            one.at != other.at && !is_based_on(one, other) && !is_based_on(other, one)
        };
        if strategy == Strategy::Fail && edits().any(|one| edits().any(|other| is_rival(one, other))) {
            return Ok(());
        }
        Err(Breach { rule: Rule::ForkFails, text: "although no fork can be the reason".to_owned() })
    }

    /// Replays all edits, if they are few, and each was based on the one before it.
    fn judge_replay(&self, found: Option<&Bytes>) -> Ruling {
        let facts = self.subject.facts;
        if facts.string.len() > REPLAYED_MAX && !self.is_final() {
            return Ok(());
        }
        let mut edits: Vec<&Write> =
            facts.string.lists().into_iter().flat_map(|edits| self.earlier(edits)).collect();
        edits.sort_by_key(|edit| edit.at.began);
        let is_chain = edits.windows(2).all(|pair| self.saw(pair[0], pair[1].at));
        let is_plain =
            facts.renewals.is_empty() && edits.iter().all(|edit| edit.ttl().is_none() && self.is_owed(edit));
        let Some(last) = edits.last().filter(|last| is_chain && is_plain && !self.may_await_parent(last))
        else {
            return Ok(());
        };
        let view = edits.iter().fold(None, |view, edit| edited(view, &edit.change));
        if view.as_deref() == found.map(|value| &value[..]) {
            Ok(())
        } else {
            Err(self.overlooked(last, Rule::Edits))
        }
    }
}

/// The value after an edit. A patch beyond the end fills the gap with zeros.
fn edited(view: Option<Vec<u8>>, change: &Change) -> Option<Vec<u8>> {
    match change {
        Change::Put(value, _) => Some(value.to_vec()),
        Change::Patch(offset, bytes) => {
            let mut value = view.unwrap_or_default();
            let end = offset + bytes.len();
            value.resize(value.len().max(end), 0);
            value[*offset..end].copy_from_slice(bytes);
            Some(value)
        }
        Change::Delete => None,
        Change::Add(..) | Change::Expire(_) => view,
    }
}
