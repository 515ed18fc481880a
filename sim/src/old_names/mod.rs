//! Names that an earlier release of the simulator offered, as aliases of the current ones. `docs/old-names.md` lists
//! them.

mod members;
pub(crate) mod paths;
pub(crate) mod words;
mod test_disk;
