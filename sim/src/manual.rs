//! Keeps the generated tables of sim/README.md up to date. `UPDATE_EXPECT=1 cargo test -p reknit-sim
//! manual` writes them.

use std::sync::Mutex;

/// Tests run in parallel, and all tables are in one file.
static FILE_LOCK: Mutex<()> = Mutex::new(());

/// Fails unless the manual has `table` between `<!-- NAME -->` and `<!-- end of NAME -->`.
pub fn assert_up_to_date(name: &str, table: &str) {
    let _guard = FILE_LOCK.lock();
    let (from, to) = (format!("<!-- {name} -->\n\n"), format!("\n<!-- end of {name} -->"));
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/README.md");
    let page = std::fs::read_to_string(path).expect("the manual");
    let (before, rest) = page.split_once(&from).expect("the beginning of the table");
    let (_, after) = rest.split_once(&to).expect("the end of the table");
    let expected = format!("{before}{from}{table}{to}{after}");
    if std::env::var_os("UPDATE_EXPECT").is_some() {
        std::fs::write(path, &expected).expect("written");
    } else {
        assert!(page == expected, "the table '{name}' is outdated; run the tests with UPDATE_EXPECT=1");
    }
}
