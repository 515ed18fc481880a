use bytes::Bytes;
use proptest::prelude::*;

use super::*;
use crate::model::{Key, KeyError};

fn names() -> impl Strategy<Value = Vec<u8>> {
    prop::collection::vec(prop::sample::select(b"//..\0\x000db1a".to_vec()), 0..8)
}

#[test]
fn only_names_that_are_no_plain_paths_get_marks() {
    let cases = [
        (0, "users", "users"),
        (0, "dir/", "dir/"),
        (0, "/users", "%00/users"),
        (0, "", "%00"),
        (0, "view//news", "view/%00/news"),
        (0, "a/../b/.", "a/..%00/b/.%00"),
        (0, "a\0b", "a%000b"),
        (15, "users", "%00db15/users"),
    ];
    for (database, name, path) in cases {
        assert_eq!(Key::named(database, &Bytes::from(name)).unwrap().to_string(), path);
    }
}

#[test]
fn a_name_has_only_one_stored_form() {
    for path in ["a%00", "a%00/b", "%00db0/a", "%00db01/a", "%00db16/a", "%00db1/", "%00db1//a", "%00//"] {
        assert_eq!(Key::from_path(path), Err(KeyError::Nul), "{path}");
    }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn a_name_comes_back_from_its_path(database in 0..DATABASES, name in names()) {
        let key = Key::named(database, &name.clone().into()).unwrap();
        prop_assert_eq!(Key::from_path(&key.to_string()), Ok(key.clone()));
        prop_assert_eq!(key.name(), (database, Bytes::from(name.clone())));
        // Releases without marks know no key with a NUL byte.
        prop_assert!(key.is_marked() || database == 0 && key.as_bytes() == name);
    }

    #[test]
    fn marks_keep_prefixes(database in 0..DATABASES, prefix in names(), rest in names()) {
        let name = [prefix.clone(), rest].concat();
        prop_assert!(stored(database, &name).starts_with(&stored_prefix(database, &prefix)));
    }
}
