//! The values of a key under the policy `siblings`.

use bytes::Bytes;

use crate::case::{Breach, Case, Ruling};
use crate::history::{Context, Found};
use crate::keys::{Read, Seen, Write};
use crate::names::{Limit, Rule};
use crate::values::unwritten;

/// The number of replaced writes that are followed back from one value.
const ANCESTORS_MAX: usize = 8;

impl<'a> Case<'a> {
    /// All values stay, until a write that has seen them replaces them. Equal values may read as one.
    pub fn judge_siblings(&self, found: &[Bytes]) -> Ruling {
        let string = &self.subject.facts.string;
        let owed: Vec<&Write> = self.owed(&string.puts).chain(self.owed(&string.deletes)).collect();
        for value in found {
            self.judge_sibling(&owed, value)?;
            self.judge_ancestors(value, found)?;
        }
        let is_missing = |put: &&'a Write| put.value().is_some_and(|value| !found.contains(value));
        match owed.iter().copied().filter(is_missing).find(|put| !self.may_be_gone(put)) {
            Some(put) => Err(self.overlooked(put, Rule::SiblingsStay)),
            None => Ok(()),
        }
    }

    fn judge_sibling(&self, owed: &[&'a Write], value: &Bytes) -> Ruling {
        let puts: Vec<&Write> =
            self.possible(&self.subject.facts.string.puts).filter(|put| put.value() == Some(value)).collect();
        // The read of a context may have found an equal value that cannot have reached this read.
        let is_only_write = self.only_put_of(value).is_some();
        let mut breach = unwritten();
        for put in &puts {
            let replaces = |write: &&&'a Write| self.has_replaced_sibling(write, put, is_only_write);
            breach = match owed.iter().find(replaces) {
                Some(write) => self.overlooked(write, Rule::ContextReplaces),
                None if self.has_expired(put) => Breach {
                    rule: Rule::Expires,
                    text: format!("after the deadline of {}", self.describe(put)),
                },
                None => return Ok(()),
            };
        }
        Err(breach)
    }

    /// An answer with a value has none that the write of this value has replaced, directly or through others.
    fn judge_ancestors(&self, value: &Bytes, found: &[Bytes]) -> Ruling {
        let Some(last) = self.only_put_of(value).filter(|_| found.len() > 1) else { return Ok(()) };
        let mut open = vec![last];
        for _ in 0..ANCESTORS_MAX {
            let Some(write) = open.pop() else { break };
            let Context::Read(number) = write.context else { continue };
            let Some(Read { seen: Seen::String(Found::Values(values)), .. }) = self.context(number) else {
                continue;
            };
            for old in values.iter().filter_map(|value| self.only_put_of(value)) {
                if old.value().is_some_and(|old| found.contains(old))
                    && self.has_replaced_sibling(write, old, true)
                {
                    let text =
                        format!("although {} has replaced {}", self.describe(last), self.describe(old));
                    return Err(Breach { rule: Rule::ContextReplaces, text });
                }
                open.push(old);
            }
        }
        Ok(())
    }

    fn only_put_of(&self, value: &Bytes) -> Option<&'a Write> {
        let mut puts = self.subject.facts.string.puts.iter().filter(|put| put.value() == Some(value));
        puts.next().filter(|_| puts.next().is_none())
    }

    /// A context tells only the values that its read has returned, so it is certain only about a value with one write.
    fn has_replaced_sibling(&self, write: &'a Write, put: &'a Write, is_only_write: bool) -> bool {
        let has_seen = match write.context {
            Context::None => false,
            Context::Read(number) => {
                is_only_write && self.context(number).is_some_and(|read| shows(read, put))
            }
            Context::FormerPolicy => {
                write.at != put.at && put.is_former() && self.outranks(write, put).is_some()
            }
            Context::Held => write.at != put.at && self.saw(put, write.at) && !self.may_expire(put, write.at),
        };
        has_seen
            && !self.may_return(put)
            && !self.excuses(Limit::RenewalRewrites, || self.renewals_of(put).next().is_some())
    }

    fn may_be_gone(&self, put: &'a Write) -> bool {
        let facts = self.subject.facts;
        let may_replace = |write: &Write| match write.context {
            Context::None => false,
            // A write of the former policy loses to each later one that replaces anything.
            _ if put.is_former() && write.at != put.at && write.stamps.1 >= put.stamps.0 => true,
            Context::FormerPolicy => false,
            // A context also covers the values that its node hid as expired.
            Context::Read(number) => self.context(number).is_none_or(|read| {
                self.may_see(put, read.at) && (shows(read, put) || self.may_expire(put, read.at))
            }),
            Context::Held => self.may_see(put, write.at),
        };
        // A context carries the effect of a write to nodes that the write itself has not reached.
        self.earlier(&facts.string.puts).chain(self.earlier(&facts.string.deletes)).any(may_replace)
            || self.renewals_of(put).next().is_some()
            || self.may_have_ended(put)
    }

    fn context(&self, operation: usize) -> Option<&'a Read> {
        self.subject.contexts.get(&operation).copied()
    }
}

fn shows(read: &Read, put: &Write) -> bool {
    matches!((&read.seen, put.value()), (Seen::String(Found::Values(values)), Some(value)) if values.contains(value))
}
