//! `shiviz.log`: a log with vector clocks for ShiViz.

use reknit_actor_sim::parts::shiviz;
pub use reknit_actor_sim::parts::shiviz::EVENTS_MAX;

use super::page::for_export;
use super::recording::Recording;

/// The content of the file.
pub fn log(recording: &Recording) -> String {
    shiviz::log(&for_export(recording))
}
