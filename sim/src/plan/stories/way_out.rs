//! Keeps a changed story fair: when its faults end, the cluster must be able to recover.
//!
//! The simulator itself restores links, disks and power at the end. It does not undo the decisions of operators.

use std::collections::{BTreeMap, BTreeSet};

use reknit::internals::model::Labels;

use crate::referee::loss_notes::CLOCK_ERROR_MAX;
use crate::scenario::calls::CallKind;
use crate::scenario::{Boundary, PlacementStep, ProcessStep, Scenario, Step, Timed};

/// Whether the cluster has a member at all times, and ends connected, with an owner for each placement rule.
///
/// With rules, the last member must also keep its disk. An empty node cannot know that its seeds have left, and waits for their data.
pub(super) fn has_way_out(story: &Scenario) -> bool {
    let mut members: BTreeSet<&String> = story.nodes.iter().collect();
    let mut labels: BTreeMap<&String, &Labels> = BTreeMap::new();
    // New labels apply only from the next start of their node on. Until then, it has these.
    let mut former_labels: BTreeMap<&String, Option<&Labels>> = BTreeMap::new();
    let mut wiped = BTreeSet::new();
    let mut seeds: BTreeMap<&String, &String> = BTreeMap::new();
    let mut copies = BTreeSet::new();
    let mut has_copy_exported = false;
    let (mut crashed, mut was_cut) = (BTreeSet::new(), false);
    for timed in &story.timeline {
        match &timed.step {
            Step::Crash { node, .. } => _ = crashed.insert(node),
            Step::Restart(node) => _ = crashed.remove(node),
            Step::Cut { .. } => was_cut = true,
            // A later node may never have reached its only seed node.
            Step::Leave(node) if was_cut && story.nodes == [node.clone()] => return false,
            // The shops do not take back an empty hub that they have removed. It needs `reknit members join`, which is no step.
            Step::Wipe(node) if !members.contains(node) && is_only_dialled(story, node) => return false,
            // Without this delete, the data may never fit on the disk.
            Step::Delete { node, .. } | Step::Call { node, .. }
                if is_delete(&timed.step) && crashed.contains(node) && story.config.disk_size.is_some() =>
            {
                return false;
            }
            _ => {}
        }
        match &timed.step {
            Step::Wipe(node) | Step::Crash { node, boundary: Boundary::Damage } => _ = wiped.insert(node),
            Step::Copy { to, .. } => copies.extend(to),
            Step::Process(node, ProcessStep::Set(name, value)) if name == "seed_nodes" => {
                _ = seeds.insert(node, value)
            }
            // A clone takes the identity of a cluster along, so the two clusters would rightly merge.
            Step::Clone { from, to } if copies.contains(from) != copies.contains(to) => return false,
            // The files of a larger disk may not fit.
            Step::Clone { to, .. } if story.config.small_disk.as_ref() == Some(to) => return false,
            Step::Call { node, call } => match call.kind {
                CallKind::Export(_) => has_copy_exported |= copies.contains(node),
                // The checks follow only the clients of the original, so they would not know these writes.
                CallKind::Import if has_copy_exported && !copies.contains(node) => return false,
                _ => {}
            },
            Step::Join(node) | Step::Restart(node) => {
                members.insert(node);
                former_labels.remove(node);
            }
            Step::Leave(node) | Step::Remove(node) => _ = members.remove(node),
            Step::Placement(PlacementStep::Labels(node, own)) => {
                let former = labels.insert(node, own);
                if !timed.at.is_zero() && !crashed.contains(node) {
                    former_labels.entry(node).or_insert(former);
                }
            }
            _ => {}
        }
        if members.is_empty() {
            return false;
        }
    }
    let has_owner = |(name, value): &(String, String)| {
        let has_label = |own: Option<&Labels>| own.is_some_and(|own| own.get(name) == Some(value));
        members.iter().any(|node| {
            has_label(labels.get(node).copied()) && former_labels.get(node).is_none_or(|own| has_label(*own))
        })
    };
    let rules = story.placements().last().map_or(&[][..], |placement| placement.rules());
    let waits_for_good = !rules.is_empty() && members.len() == 1 && members.is_subset(&wiped);
    let has_owners = rules.iter().filter_map(|rule| rule.on.as_ref()).all(has_owner);
    // A new node waits for good if its only seed node never starts.
    let never_starts = |seed: &String| {
        story.later.contains(seed) && !story.timeline.iter().any(|it| it.step == Step::Join(seed.clone()))
    };
    !waits_for_good && !seeds.into_values().any(never_starts) && has_owners && are_connected(story, &members)
}

/// Whether a changed story still has the deletes that let the data fit on a small disk.
pub(super) fn frees_as_much(story: &Scenario, before: &Scenario) -> bool {
    let deletes = |story: &Scenario| story.timeline.iter().filter(|timed| is_delete(&timed.step)).count();
    story.config.disk_size.is_none() || deletes(story) >= deletes(before)
}

fn is_delete(step: &Step) -> bool {
    let Step::Call { call, .. } = step else { return matches!(step, Step::Delete { .. }) };
    let is_del = |words: &Vec<String>| words.first().is_some_and(|name| name == "DEL");
    matches!(&call.kind, CallKind::Redis(commands) if commands.iter().any(is_del))
}

fn is_only_dialled(story: &Scenario, node: &String) -> bool {
    let mut links = story.sites.links.iter();
    story.sites.are_used() && !links.any(|it| it.ends[0] == *node || it.is_mutual && it.ends[1] == *node)
}

/// Whether the links between sites join these members. The last hub may have left.
fn are_connected(story: &Scenario, members: &BTreeSet<&String>) -> bool {
    let mut reached = BTreeSet::from_iter(members.first().copied());
    for _ in members {
        for link in &story.sites.links {
            if link.ends.iter().all(|end| members.contains(end))
                && link.ends.iter().any(|end| reached.contains(end))
            {
                reached.extend(&link.ends);
            }
        }
    }
    story.sites.links.is_empty() || reached == *members
}

/// Appends the steps of an operator who makes all nodes writable, and corrects the clocks that are far off. Such nodes
/// rightly keep expired data.
pub(super) fn end_lasting_states(story: &mut Scenario) {
    let mut read_only = BTreeSet::new();
    let mut offsets: BTreeMap<&String, i64> = BTreeMap::new();
    for timed in &story.timeline {
        match &timed.step {
            Step::Mode { node, is_read_only: true } => _ = read_only.insert(node),
            Step::Mode { node, is_read_only: false } => _ = read_only.remove(node),
            Step::Skew(node, millis) => _ = offsets.insert(node, *millis),
            Step::Jump(node, millis) => *offsets.entry(node).or_default() += millis,
            _ => {}
        }
    }
    offsets.retain(|_, millis| u128::from(millis.unsigned_abs()) > CLOCK_ERROR_MAX.as_millis());
    let modes = read_only.into_iter().map(|node| Step::Mode { node: node.clone(), is_read_only: false });
    let clocks = offsets.into_keys().map(|node| Step::Skew(node.clone(), 0));
    let at = story.end();
    let steps = Vec::from_iter(modes.chain(clocks).map(|step| Timed { at, step }));
    story.timeline.extend(steps);
}
