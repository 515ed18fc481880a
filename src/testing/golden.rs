//! Reads the golden data in `tests/golden`: files that earlier releases wrote.

use std::path::{Path, PathBuf};

use crate::model::{Policies, Policy, Strategy};

fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(name)
}

/// The content of a file, such as `format-1/alone/backup`.
///
/// # Panics
/// The file is missing.
pub fn read(name: &str) -> Vec<u8> {
    let file = std::fs::File::open(path(&format!("{name}.zst")));
    file.and_then(zstd::decode_all)
        .unwrap_or_else(|error| panic!("cannot read the golden file {name}: {error}"))
}

/// Writes the data directory of a node, such as `format-1/alone`, to `data_dir`.
///
/// # Panics
/// A file cannot be read or written.
pub fn unpack(node: &str, data_dir: &Path) {
    std::fs::create_dir_all(data_dir).expect("a folder for the data");
    for file in std::fs::read_dir(path(node).join("data")).expect("a golden data directory") {
        let path = file.expect("a golden file").path();
        let name = path.file_stem().and_then(|name| name.to_str()).expect("a plain name");
        std::fs::write(data_dir.join(name), read(&format!("{node}/data/{name}"))).expect("room for the data");
    }
}

/// The conflict policies with which the data of format 1 was written.
pub fn policies() -> Policies {
    let histories =
        Strategy::ALL.map(|strategy| (format!("{}/", strategy.name()).into(), Policy::History(strategy)));
    Policies::new(histories.into_iter().chain([("siblings/".into(), Policy::Siblings)]))
        .expect("distinct prefixes")
}
