//! The field `policies`, in the syntax of a node's configuration file.

use reknit::internals::model::Policies;
use serde_saphyr::Spanned;

use super::super::figures::policies;
use super::super::tree::Tree;
use super::{ParseResult, SourceText};

impl SourceText<'_> {
    pub(super) fn policies(&self, value: &Spanned<Tree>) -> ParseResult<Policies> {
        if let Tree::Text(_) = value.value {
            return self.figure(value, policies);
        }
        let rules =
            self.list(value)?.iter().map(|item| self.policy(item)).collect::<ParseResult<Vec<_>>>()?;
        policies(&rules.join(" ")).map_err(|message| self.error(value.referenced, 0, message))
    }

    /// One rule as text.
    fn policy(&self, item: &Spanned<Tree>) -> ParseResult<String> {
        let Tree::Map(fields) = &item.value else { return Ok(self.text(item)?.to_owned()) };
        let [Some(prefix), Some(policy), strategy] =
            self.rule_fields(fields, ["prefix", "policy", "strategy"])?
        else {
            return Err(self.error(item.referenced, 0, "a rule needs a 'prefix' and a 'policy'"));
        };
        let strategy = strategy.map_or(String::new(), |strategy| format!(":{strategy}"));
        Ok(format!("{}={policy}{strategy}", prefix.replace(' ', "%20")))
    }
}
