//! The verbs of scenarios.

use crate::parts::operands::Operands;
use crate::parts::words::SyntaxError;

/// An operation that scenarios can name. `R` is the request that it stands for.
#[derive(Debug)]
pub struct Verb<R> {
    /// The name and the operands, such as `add NODE AMOUNT`. The first operand is the node that gets the request.
    pub syntax: &'static str,
    /// One sentence for the help and the JSON schema.
    pub meaning: &'static str,
    /// Reads the operands after the node.
    pub read: fn(&mut Operands<'_>) -> Result<R, SyntaxError>,
}

impl<R> Verb<R> {
    pub(crate) fn name(&self) -> &'static str {
        self.syntax.split(' ').next().unwrap_or_default()
    }
}
