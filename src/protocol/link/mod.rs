//! The link layer: carries the messages of all protocols over slow links and across hubs. `docs/design/links.md` has the reasons.
//!
//! Two nodes share one `pipe`: two `lane`s of bytes in each direction, which outlast connections and changes of the path. `pace`
//! measures the path, `routes` finds it, and the [`Switch`] moves the `packet`s. The protocols above only read the `view`.

mod packet;
mod lane;
mod pace;
mod pipe;
mod routes;
mod zones;
pub(crate) mod view;
mod remote;
mod switch;

pub use packet::close_frame;
pub use packet::{LinkFrame, can_be_dialled, named_address};
pub(crate) use packet::{no_address, with_name};
pub use reknit_actor::parts::dialling;
pub use switch::{Notary, Switch};
pub use view::{LinkView, Linking};
pub(crate) use zones::SharedZones;

#[cfg(test)]
mod tests;
