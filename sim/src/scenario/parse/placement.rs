//! The fields `placement`, `labels` and `capacity`, in the syntax of a node's configuration file.

use std::time::Duration;

use reknit::internals::model::placement_text;
use serde_saphyr::Spanned;

use super::super::placement::{PlacementStep, labels, rules};
use super::super::tree::Tree;
use super::super::{Scenario, Step, Timed};
use super::{MapEntry, ParseResult, SourceText, in_one_line};
use crate::suggest::instead;

/// The fields of a rule that is written as a mapping.
const RULE_FIELDS: [&str; 5] = ["prefix", "partitions", "replicas", "on", "tags"];

impl SourceText<'_> {
    /// Adds the steps for which the fields of `cluster` stand. Those of single nodes override those of `config`.
    pub(super) fn placement(&self, cluster: &[MapEntry], scenario: &mut Scenario) -> ParseResult<()> {
        let nodes: Vec<String> = scenario.all_nodes().cloned().collect();
        let mut steps = Vec::new();
        for (_, config) in cluster.iter().filter(|(key, _)| key.value == "config") {
            for (key, value) in self.map(config, "a mapping")? {
                match key.value.as_str() {
                    "placement" => steps.extend(self.rules(value)?),
                    field @ ("labels" | "capacity") => {
                        for node in &nodes {
                            steps.push(self.own_setting(field, node, value)?);
                        }
                    }
                    _ => {}
                }
            }
        }
        for (field, value) in
            cluster.iter().filter(|(key, _)| key.value == "labels" || key.value == "capacity")
        {
            for (node, value) in self.map(value, "a mapping with the names of nodes")? {
                if !nodes.contains(&node.value) {
                    let known = instead(&node.value, nodes.iter().map(String::as_str));
                    return Err(self.error(
                        node.referenced,
                        0,
                        format!("unknown node '{}', {known}", node.value),
                    ));
                }
                steps.push(self.own_setting(&field.value, &node.value, value)?);
            }
        }
        let timed = |step| Timed { at: Duration::ZERO, step: Step::Placement(step) };
        scenario.timeline = steps.into_iter().map(timed).collect();
        Ok(())
    }

    /// Returns `None` for an empty list of rules.
    fn rules(&self, value: &Spanned<Tree>) -> ParseResult<Option<PlacementStep>> {
        let texts = match &value.value {
            Tree::Text(text) => vec![text.clone()],
            _ => self.list(value)?.iter().map(|item| self.rule(item)).collect::<ParseResult<_>>()?,
        };
        let placement =
            rules(&texts.join(" ")).map_err(|message| self.error(value.referenced, 0, message))?;
        Ok((!placement.is_empty()).then_some(PlacementStep::Rules(placement)))
    }

    /// One rule as text.
    fn rule(&self, item: &Spanned<Tree>) -> ParseResult<String> {
        let Tree::Map(fields) = &item.value else { return Ok(self.text(item)?.to_owned()) };
        let [prefix, partitions, replicas, on, tags] = self.rule_fields(fields, RULE_FIELDS)?;
        let prefix =
            prefix.ok_or_else(|| self.error(item.referenced, 0, "a rule needs a 'prefix', such as \"\""))?;
        let replicas = replicas.map_or(String::new(), |replicas| format!("x{replicas}"));
        let on = on.map_or(String::new(), |label| format!("@{label}"));
        let tags = match tags {
            None | Some("false") => "",
            Some("true") => "+tags",
            Some(_) => return Err(self.error(item.referenced, 0, "'tags' is true or false")),
        };
        Ok(format!("{}={}{replicas}{on}{tags}", prefix.replace(' ', "%20"), partitions.unwrap_or("1")))
    }

    /// The texts of the fields with these names.
    pub(super) fn rule_fields<'t, const N: usize>(
        &self,
        fields: &'t [MapEntry],
        names: [&str; N],
    ) -> ParseResult<[Option<&'t str>; N]> {
        let mut texts = [None; N];
        for (key, value) in fields {
            let Some(place) = names.iter().position(|name| *name == key.value) else {
                let message =
                    format!("unknown field '{}' of a rule, {}", key.value, instead(&key.value, names));
                return Err(self.error(key.referenced, 0, message));
            };
            texts[place] = Some(self.text(value)?);
        }
        Ok(texts)
    }

    /// The labels or the capacity of one node.
    fn own_setting(&self, field: &str, node: &str, value: &Spanned<Tree>) -> ParseResult<PlacementStep> {
        if field == "capacity" {
            return Ok(PlacementStep::Capacity(
                node.to_owned(),
                self.figure(value, placement_text::capacity)?,
            ));
        }
        let text = match &value.value {
            Tree::Map(entries) => {
                let label = |(name, value): &MapEntry| Ok(format!("{}={}", name.value, self.text(value)?));
                entries.iter().map(label).collect::<ParseResult<Vec<_>>>()?.join(" ")
            }
            _ => self.text(&in_one_line(value))?.to_owned(),
        };
        let labels = labels(&text).map_err(|message| self.error(value.referenced, 0, message))?;
        Ok(PlacementStep::Labels(node.to_owned(), labels))
    }
}
