//! `perfetto.json`: trace events for Perfetto.

use reknit_actor_sim::parts::perfetto;

use super::page::for_export;
use super::recording::Recording;

/// The content of the file.
pub fn json_of(recording: &Recording) -> String {
    perfetto::json_of(&for_export(recording))
}
