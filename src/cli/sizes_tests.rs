use super::*;

fn page(prefixes: &[(&str, u64)], has_next: bool) -> SizesPage {
    let named = |(name, bytes): &(&str, u64)| NamedSize {
        name: (*name).into(),
        size: KeysSize { keys: 1, bytes: *bytes },
    };
    SizesPage {
        prefixes: prefixes.iter().map(named).collect(),
        next: has_next.then(String::new),
        ..Default::default()
    }
}

#[test]
fn a_prefix_is_ranked_only_after_its_last_page() {
    let mut report = SizesReport::default();
    report.add(page(&[("a/", 5), ("b/", 3)], true), 1);
    report.add(page(&[], true), 1);
    report.add(page(&[("b/", 4), ("c/", 1)], false), 1);

    let shown: Vec<_> =
        report.prefixes.iter().map(|it| (it.name.as_str(), it.size.keys, it.size.bytes)).collect();
    assert_eq!(shown, [("b/", 2, 7)]);
    assert_eq!((report.others.bytes, report.total.bytes, report.total.keys), (6, 13, 4));
}
