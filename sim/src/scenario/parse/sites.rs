//! Parses the field `sites`.

use super::*;
use crate::scenario::sites::{SiteLink, Sites};

impl SourceText<'_> {
    pub(super) fn sites(&self, whole: &Spanned<Tree>, scenario: &Scenario) -> ParseResult<Sites> {
        let mut sites = Sites::default();
        for (key, value) in self.map(whole, "a mapping such as { links: [shop -> hub] }")? {
            match key.value.as_str() {
                "links" => {
                    for line in self.list(value)? {
                        sites.links.extend(self.figure(line, SiteLink::read_all)?);
                    }
                }
                "metered" => self.nodes(value, &mut sites.metered, &[])?,
                "private" => self.nodes(value, &mut sites.private, &[])?,
                "away" => self.nodes(value, &mut sites.away, &[])?,
                _ => return self.unknown("sites", key, &[]),
            }
            if let Some(name) = sites.names_mut().find(|name| !scenario.all_nodes().any(|node| node == *name))
            {
                let known = instead(name, scenario.all_nodes().map(String::as_str));
                return Err(self.error(value.referenced, 0, format!("unknown node '{name}', {known}")));
            }
        }
        if !sites.are_used() {
            return Err(self.error(whole.referenced, 0, "sites need links, as in 'links: [shop -> hub]'"));
        }
        Ok(sites)
    }
}
