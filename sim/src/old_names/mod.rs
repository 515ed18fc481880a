//! Names that an earlier release of the simulator offered, as aliases of the current ones. See
//! `docs/compatibility.md`.

mod members;
pub(crate) mod paths;
pub(crate) mod words;
mod test_disk;
