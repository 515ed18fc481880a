//! A history that has been saved often, so that it has a shelf.

use std::time::Duration;

use super::Cluster;
use crate::model::{Key, Policies, Policy, Strategy};

pub(crate) const DOCUMENT_PATH: &str = "log/k";
/// Size of each save.
pub(crate) const DOCUMENT_BYTES: usize = 50_000;

pub(crate) fn document_key() -> Key {
    Key::from_path(DOCUMENT_PATH).expect("it is a key")
}

pub(crate) fn history_policies() -> Policies {
    Policies::new([(b"log/".to_vec(), Policy::History(Strategy::PreferNetwork))]).expect("it is one rule")
}

/// The content with this number.
pub(crate) fn document(number: usize) -> String {
    format!("{number:04}{}", "x".repeat(DOCUMENT_BYTES - 4))
}

/// A cluster in which `a` has saved these contents. `b` is away, so that nothing is truncated.
pub(crate) fn with_saves(contents: impl IntoIterator<Item = usize>) -> Cluster {
    let mut cluster = Cluster::with_policies("a b", 7, history_policies());
    cluster.run(Duration::from_secs(60));
    cluster.partition("a | b");
    for number in contents {
        cluster.put('a', DOCUMENT_PATH, &document(number));
    }
    cluster
}
