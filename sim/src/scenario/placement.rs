//! The steps that place keys on nodes. The fields `placement`, `labels` and `capacity` stand for such steps at time 0.

use std::fmt;

use reknit::internals::model::placement::check_labels;
use reknit::internals::model::{Labels, Placement, placement_text};

use super::lexer::{LineReader, SyntaxError};
use super::{Scenario, Step};

/// A change of the settings with which nodes start from now on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlacementStep {
    /// `place =8x2 site/=1@site=x`: the rules of all nodes.
    Rules(Placement),
    /// `label N site=x zone=1`: all labels of a node.
    Labels(String, Labels),
    /// `capacity N 4`
    Capacity(String, u8),
}

impl PlacementStep {
    /// The node that the step is about.
    pub(crate) fn node_mut(&mut self) -> Option<&mut String> {
        match self {
            PlacementStep::Rules(_) => None,
            PlacementStep::Labels(node, _) | PlacementStep::Capacity(node, _) => Some(node),
        }
    }
}

impl fmt::Display for PlacementStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PlacementStep::Rules(placement) => {
                f.write_str("place")?;
                let tags = |rule| if placement.has_tags(rule) { "+tags" } else { "" };
                placement.rules().iter().try_for_each(|rule| write!(f, " {rule}{}", tags(rule)))
            }
            PlacementStep::Labels(node, labels) => {
                write!(f, "label {node}")?;
                labels.iter().try_for_each(|(name, value)| write!(f, " {name}={value}"))
            }
            PlacementStep::Capacity(node, capacity) => write!(f, "capacity {node} {capacity}"),
        }
    }
}

impl Scenario {
    /// All placement rules of the timeline, in order. Each divides the partitions of those before it, or keeps them.
    pub(crate) fn placements(&self) -> impl Iterator<Item = &Placement> {
        self.timeline.iter().filter_map(|timed| match &timed.step {
            Step::Placement(PlacementStep::Rules(placement)) => Some(placement),
            _ => None,
        })
    }
}

/// Parses rules that are separated by blanks.
pub(crate) fn rules(text: &str) -> Result<Placement, String> {
    let rules = text.split_whitespace().map(placement_text::rule_with_tags).collect::<Result<Vec<_>, _>>()?;
    Placement::with_tags(rules).map_err(|error| error.to_string())
}

/// Parses labels that are separated by blanks.
pub(crate) fn labels(text: &str) -> Result<Labels, String> {
    let labels = text.split_whitespace().map(placement_text::label).collect::<Result<Labels, _>>()?;
    check_labels(&labels).map_err(|error| error.to_string())?;
    Ok(labels)
}

pub(super) fn read_place(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let first = line.peek().ok_or_else(|| line.ends("a rule such as =8x2"))?;
    let placement = rules(&line.rest()).map_err(|message| first.error(message))?;
    Ok(vec![Step::Placement(PlacementStep::Rules(placement))])
}

pub(super) fn read_label(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let node = line.node()?;
    let at = line.peek().map_or(0, |first| first.at);
    let labels = labels(&line.rest()).map_err(|message| SyntaxError { at, message })?;
    Ok(vec![Step::Placement(PlacementStep::Labels(node, labels))])
}

pub(super) fn read_capacity(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let node = line.node()?;
    let capacity = line.figure("a capacity such as 4", placement_text::capacity)?;
    Ok(vec![Step::Placement(PlacementStep::Capacity(node, capacity))])
}

pub(super) fn read_import(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let (node, prefix) = (line.node()?, line.key()?);
    let count = line.figure("a number of keys", |text| {
        let count = text.parse().ok().filter(|count| (1..=LineReader::RANGE_MAX).contains(count));
        count.ok_or_else(|| format!("'{text}' is not a number of keys from 1 to {}", LineReader::RANGE_MAX))
    })?;
    Ok(vec![Step::ImportSparse { node, prefix, count }])
}

/// The backup from which a second cluster starts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CopySource {
    /// That of a node of the run.
    Node(String),
    /// The one that an earlier release has recorded in this format.
    Recorded(u16),
}

pub(super) fn read_recorded(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let formats = 2..=reknit::internals::model::ClusterLevel::LATEST.number() + 1;
    let format = line.figure("a format", |text| {
        let format = text.parse().ok().filter(|format| formats.contains(format));
        format.ok_or_else(|| format!("'{text}' is not a format from 2 to {}", formats.end()))
    })?;
    let mut to = vec![line.node()?];
    while line.peek().is_some() {
        to.push(line.node()?);
    }
    Ok(vec![Step::Copy { from: CopySource::Recorded(format), to, are_acquainted: false }])
}

pub(super) fn read_copy(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let (from, mut to) = (line.node()?, vec![line.node()?]);
    while line.peek().is_some_and(|word| !word.is("acquainted")) {
        to.push(line.node()?);
    }
    let are_acquainted = line.peek().is_some() && line.take_word("acquainted").is_ok();
    Ok(vec![Step::Copy { from: CopySource::Node(from), to, are_acquainted }])
}

#[cfg(test)]
#[path = "placement_tests.rs"]
mod tests;
