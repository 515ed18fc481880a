//! The bytes of a value that has patches (docs/conflicts.md, Histories).

use crate::case::{Breach, Case, Ruling};
use crate::history::Change;
use crate::keys::Write;
use crate::names::{Limit, Rule};
use crate::values::unwritten;

/// The size up to which each byte of a value is traced to an edit.
const TRACED_BYTES_MAX: usize = 4096;

impl<'a> Case<'a> {
    /// Each byte is that of one full write, or of a patch of the same generation.
    pub fn judge_bytes(&self, value: &[u8]) -> Ruling {
        if value.len() > TRACED_BYTES_MAX {
            return Ok(());
        }
        let string = &self.subject.facts.string;
        let patches = Vec::from_iter(self.possible(&string.patches));
        let mut breach = unwritten();
        for base in self.possible(&string.puts).map(Some).chain([None]) {
            let old = base.and_then(Write::value).map_or(&[][..], |old| old);
            if !is_made_of(value, old, &patches) {
                continue;
            }
            let (stale, current): (Vec<&Write>, Vec<&Write>) = patches
                .iter()
                .partition(|patch| base.is_some_and(|base| self.has_missed_delete(patch, base)));
            if is_made_of(value, old, &current) {
                return Ok(());
            }
            let text = format!("with {}, although that had missed a delete", self.describe(stale[0]));
            breach = Breach { rule: Rule::Edits, text };
        }
        Err(breach)
    }

    /// Whether a patch knew neither a full write, nor a delete before that.
    fn has_missed_delete(&self, patch: &'a Write, base: &'a Write) -> bool {
        let is_missed = |delete: &Write| self.saw(delete, base.at) && !self.may_see(delete, patch.at);
        let has_returned = || self.cluster.nodes[patch.at.node].was_outsider_by(self.read.at.ended);
        !self.may_see(base, patch.at)
            && self.earlier(&self.subject.facts.string.deletes).any(|it| !it.is_observed && is_missed(it))
            && !self.excuses(Limit::OldPatch, || has_returned() && self.cluster.settings.may_lack_evidence)
    }
}

/// Whether each byte of a value is that of `base` or of a patch. A patch beyond the end fills the gap with zeros.
fn is_made_of(value: &[u8], base: &[u8], patches: &[&Write]) -> bool {
    let is_patched = |at: usize| {
        patches.iter().any(|patch| match &patch.change {
            Change::Patch(offset, bytes) => {
                at.checked_sub(*offset).and_then(|at| bytes.get(at)) == Some(&value[at])
            }
            _ => false,
        })
    };
    value.len() >= base.len()
        && (0..value.len()).all(|at| value[at] == *base.get(at).unwrap_or(&0) || is_patched(at))
}
