//! Checks the structure of the source code: which modules may use which, and which names must not appear. Reads the
//! files as text, so it reports the file and line of each violation, also in code that is not compiled on this
//! platform.
#![allow(clippy::unwrap_used, reason = "a file that cannot be read fails the test, and says which")]

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The modules of `src/` in reading order. Each uses only itself and the modules before it.
const LAYERS: &[&str] = &[
    "model",
    "storage",
    "protocol",
    "collections",
    "explain",
    "node",
    "partitioned",
    "testing",
    "text",
    "driver",
    "store",
    "http",
    "api",
    "redis",
    "config",
    "assembly",
    "server",
    "test_cluster",
    "client",
    "cli",
    "internals",
];

/// Names that code before `driver` must not use. They would bring in clocks, threads, sockets or locks.
const FORBIDDEN_BEFORE_DRIVER: &[&str] = &[
    "async fn",
    ".await",
    "tokio::",
    "std::net",
    "std::thread",
    "std::time::Instant",
    "SystemTime",
    "Mutex<",
    "RwLock<",
];

/// A line of code without its comment.
struct Line {
    file: PathBuf,
    number: usize,
    code: String,
}

impl Line {
    fn complain(&self, what: &str) -> String {
        format!("{}:{}: {what}: {}", self.file.display(), self.number, self.code.trim())
    }
}

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// All lines of the Rust files in these folders, without comments, ordered by path.
fn lines_under(folders: &[&str]) -> Vec<Line> {
    let mut files = Vec::new();
    for folder in folders {
        collect(&root().join(folder), &mut files);
    }
    files.sort();
    files.iter().flat_map(|path| lines_of(path)).collect()
}

fn collect(folder: &Path, files: &mut Vec<PathBuf>) {
    // A missing folder has no files to check.
    let Ok(entries) = fs::read_dir(folder) else { return };
    for entry in entries {
        let path = entry.unwrap().path();
        if path.is_dir() {
            collect(&path, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
}

fn lines_of(path: &Path) -> Vec<Line> {
    let text = fs::read_to_string(path).unwrap();
    let file = path.strip_prefix(root()).unwrap().to_path_buf();
    let code = |line: &str| match line.find("//") {
        // `http://` is part of a string, not a comment.
        Some(at) if !line[..at].ends_with(':') => line[..at].to_owned(),
        _ => line.to_owned(),
    };
    let lines = text.lines().enumerate();
    lines.map(|(index, line)| Line { file: file.clone(), number: index + 1, code: code(line) }).collect()
}

/// Test code may use anything.
fn is_test(file: &Path) -> bool {
    let stem = file.file_stem().unwrap().to_string_lossy();
    stem == "tests" || stem.ends_with("_tests")
}

/// The position in [`LAYERS`] of a file under `src/`.
fn layer(file: &Path) -> Option<usize> {
    let name = file.strip_prefix("src").ok()?.components().next()?.as_os_str().to_string_lossy();
    let name = name.strip_suffix(".rs").unwrap_or(&name);
    LAYERS.iter().position(|layer| *layer == name)
}

/// The names that directly follow `crate::`, including those in `crate::{a, b::c}`.
fn uses(code: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for (at, prefix) in code.match_indices("crate::") {
        let rest = &code[at + prefix.len()..];
        match rest.strip_prefix('{') {
            Some(group) => names.extend(first_names(group)),
            None => names.push(name_at(rest)),
        }
    }
    names
}

/// The first name of each item in a group. `group` begins after the opening brace.
fn first_names(group: &str) -> Vec<&str> {
    let mut names = vec![name_at(group)];
    let mut depth = 1;
    for (at, c) in group.char_indices() {
        match c {
            '{' => depth += 1,
            '}' => depth -= 1,
            ',' if depth == 1 => names.push(name_at(&group[at + 1..])),
            _ => {}
        }
        if depth == 0 {
            break;
        }
    }
    names
}

fn name_at(text: &str) -> &str {
    let text = text.trim_start();
    let end = text.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(text.len());
    &text[..end]
}

/// Whether the code contains the word, and not only as the beginning of a longer name.
fn has_word(code: &str, word: &str) -> bool {
    let goes_on = |rest: &str| rest.starts_with(|c: char| c.is_alphanumeric() || c == '_');
    let in_a_name = word.ends_with(|c: char| c.is_alphanumeric());
    code.match_indices(word).any(|(at, _)| !in_a_name || !goes_on(&code[at + word.len()..]))
}

/// The paths of a `use` tree: `a::{b, c::d}` has `a::b` and `a::c::d`.
fn paths(tree: &str) -> Vec<String> {
    let Some((head, group)) = tree.split_once('{') else {
        return vec![tree.split_once(" as ").map_or(tree, |(path, _)| path).trim().to_owned()];
    };
    let group = group.rsplit_once('}').map_or(group, |(group, _)| group);
    let mut depth = 0;
    let items = group.split(|c: char| {
        depth += i32::from(c == '{') - i32::from(c == '}');
        c == ',' && depth == 0
    });
    let items = items.filter(|item| !item.trim().is_empty()).flat_map(paths);
    items.map(|path| format!("{}{path}", head.trim())).collect()
}

/// The path of the module in a file: `src/a/b.rs` and `src/a/b/mod.rs` both contain `crate::a::b`.
fn module(file: &Path, root: &str) -> String {
    let path = file.strip_prefix(root).unwrap().with_extension("");
    let names = path.iter().map(|name| name.to_string_lossy().into_owned());
    let names = names.filter(|name| !["lib", "main", "mod"].contains(&name.as_str()));
    std::iter::once("crate".to_owned()).chain(names).collect::<Vec<_>>().join("::")
}

/// The paths from `crate` or `super` that stand in code, outside of `use` lines and visibilities.
fn written_paths(code: &str) -> Vec<String> {
    let code = code.replace("(in crate::", "(");
    let words = code.split(|c: char| !c.is_alphanumeric() && !"_:$".contains(c));
    words
        .filter(|word| word.starts_with("crate::") || word.starts_with("super::"))
        .map(str::to_owned)
        .collect()
}

/// The modules below `root`, each with the modules that it imports from or names. Re-exports of a module's own submodules, and
/// paths from `self`, do not count as imports.
fn imports(root: &str) -> BTreeMap<String, BTreeSet<String>> {
    let mut texts: BTreeMap<String, String> = BTreeMap::new();
    for line in lines_under(&[root]).iter().filter(|line| !is_test(&line.file)) {
        *texts.entry(module(&line.file, root)).or_default() += &format!("{} ", line.code.trim());
    }
    let imports_of = |own: &String, text: &String| {
        let mut found = BTreeSet::new();
        // Test code may use anything.
        let text = text.split_once("#[cfg(test)] mod tests {").map_or(text.as_str(), |(code, _)| code);
        for statement in text.split(';') {
            let is_import = |(before, _): &(&str, &str)| before.is_empty() || before.ends_with(' ');
            let (before, tree) = statement.rsplit_once("use ").filter(is_import).unwrap_or((statement, ""));
            for path in paths(tree).into_iter().chain(written_paths(before)) {
                let mut base = own.as_str();
                let mut rest = path.as_str();
                while let Some(after) = rest.strip_prefix("super::") {
                    (base, rest) = (base.rsplit_once("::").map_or(base, |(parent, _)| parent), after);
                }
                let absolute =
                    if rest.starts_with("crate::") { rest.to_owned() } else { format!("{base}::{rest}") };
                let ends = absolute.match_indices("::").map(|(at, _)| at).chain([absolute.len()]);
                let module = ends.map(|end| &absolute[..end]).filter(|path| texts.contains_key(*path)).last();
                let is_own = |module: &&str| {
                    module == own
                        || before.trim_end().ends_with(['b', ')']) && module.starts_with(own.as_str())
                };
                found.extend(module.filter(|module| !is_own(module)).map(str::to_owned));
            }
        }
        found
    };
    texts.iter().map(|(own, text)| (own.clone(), imports_of(own, text))).collect()
}

/// The modules that a module imports from, directly or through others.
fn reached<'a>(modules: &'a BTreeMap<String, BTreeSet<String>>, from: &'a str) -> BTreeSet<&'a str> {
    let (mut found, mut open) = (BTreeSet::new(), vec![from]);
    while let Some(module) = open.pop() {
        let imports = modules.get(module).into_iter().flatten().map(String::as_str);
        open.extend(imports.filter(|import| found.insert(*import)));
    }
    found
}

/// The imports that lie on a cycle.
fn cycles(modules: &BTreeMap<String, BTreeSet<String>>) -> Vec<String> {
    let reach: BTreeMap<_, _> = modules.keys().map(|module| (module, reached(modules, module))).collect();
    let edges =
        modules.iter().flat_map(|(module, imports)| imports.iter().map(move |import| (module, import)));
    edges
        .filter(|(module, import)| reach.get(import).is_some_and(|back| back.contains(module.as_str())))
        .map(|(module, import)| format!("{module} imports {import}"))
        .collect()
}

fn assert_none(broken: Vec<String>) {
    assert!(broken.is_empty(), "\n{}\n", broken.join("\n"));
}

#[test]
fn names_after_crate_are_found_alone_and_in_groups() {
    assert_eq!(uses("use crate::model::{Key, node};"), ["model"]);
    assert_eq!(uses("use crate::{model::{Key, api}, node::Node, wire};"), ["model", "node", "wire"]);
    assert_eq!(uses("let a: crate::storage::X = crate::driver::y();"), ["storage", "driver"]);
}

#[test]
fn paths_in_code_count_like_imports() {
    let code = "pub(in crate::node) fn f(a: Vec<super::b::B>) -> u8 { crate::c::g($crate::d::D, self::e) }";
    assert_eq!(written_paths(code), ["super::b::B", "crate::c::g"]);
}

#[test]
fn a_word_is_found_only_if_it_ends_there() {
    assert!(has_word("reply.await?", ".await"));
    assert!(has_word("held: Mutex<u8>", "Mutex<"));
    assert!(!has_word("poll.awaits_majority()", ".await"));
}

#[test]
fn the_library_lists_its_modules_in_reading_order() {
    let declared = |line: &Line| {
        Some(line.code.trim_start_matches("pub ").strip_prefix("mod ")?.strip_suffix(';')?.to_owned())
    };
    let modules: Vec<_> = lines_of(&root().join("src/lib.rs")).iter().filter_map(declared).collect();
    assert_eq!(modules, LAYERS);
}

#[test]
fn a_module_uses_only_what_stands_before_it() {
    let mut broken = Vec::new();
    for line in lines_under(&["src"]).iter().filter(|line| !is_test(&line.file)) {
        let Some(own) = layer(&line.file) else { continue };
        let later =
            |name: &&str| LAYERS.iter().position(|layer| layer == name).is_some_and(|used| used > own);
        for name in uses(&line.code).into_iter().filter(later) {
            broken.push(line.complain(&format!("{} uses {name}, which stands after it", LAYERS[own])));
        }
    }
    assert_none(broken);
}

#[test]
fn only_the_imports_on_a_cycle_are_named() {
    let of = |edges: [(&str, &str); 3]| {
        cycles(&edges.map(|(from, to)| (from.to_owned(), [to.to_owned()].into())).into())
    };
    assert_eq!(of([("x", "y"), ("y", "z"), ("z", "y")]), ["y imports z", "z imports y"]);
    assert_eq!(of([("x", "y"), ("y", "z"), ("z", "x")]).len(), 3);
    assert_none(of([("x", "z"), ("y", "z"), ("z", "w")]));
}

#[test]
fn files_do_not_import_each_other_in_a_cycle() {
    for root in ["src", "sim/src", "actor/runtime/src", "actor/sim/src"] {
        let modules = imports(root);
        assert_none(cycles(&modules).iter().map(|import| format!("{root}: {import}")).collect());
    }
}

#[test]
fn nothing_before_the_driver_knows_clocks_threads_sockets_or_locks() {
    let driver = LAYERS.iter().position(|layer| *layer == "driver").unwrap();
    let mut broken = Vec::new();
    for line in lines_under(&["src"]).iter().filter(|line| !is_test(&line.file)) {
        if layer(&line.file).is_some_and(|own| own < driver) {
            let named = FORBIDDEN_BEFORE_DRIVER.iter().filter(|word| has_word(&line.code, word));
            broken.extend(named.map(|word| line.complain(&format!("names `{word}`"))));
        }
    }
    assert_none(broken);
}

#[test]
fn the_protocols_are_siblings_over_the_store() {
    let rules: [(&str, &[&str]); 4] = [
        ("src/server", &["clap", "signal", "umask", "setrlimit", "tracing_subscriber"]),
        (
            "src/store",
            &[
                "axum::",
                "hyper::",
                "tokio::spawn",
                "tokio::task",
                "tokio::time",
                "std::thread",
                "tokio_world",
            ],
        ),
        ("src/api", &["crate::storage", "crate::protocol", "crate::partitioned"]),
        (
            "src/redis",
            &["crate::storage", "crate::protocol", "crate::partitioned", "crate::api", "crate::http"],
        ),
    ];
    let mut broken = Vec::new();
    for (folder, forbidden) in rules {
        let is_checked =
            |line: &&Line| !is_test(&line.file) && !line.file.to_string_lossy().contains("testbed");
        for line in lines_under(&[folder]).iter().filter(is_checked) {
            let modules: Vec<String> = uses(&line.code).iter().map(|name| format!("crate::{name}")).collect();
            let is_named =
                |word: &&&str| line.code.contains(**word) || modules.iter().any(|module| module == **word);
            broken.extend(
                forbidden.iter().filter(is_named).map(|word| line.complain(&format!("names `{word}`"))),
            );
        }
    }
    assert_none(broken);
}

#[test]
fn only_the_wire_names_bincode() {
    let names =
        |line: &&Line| line.code.contains("bincode") && line.file != Path::new("src/protocol/wire/codec.rs");
    let lines = lines_under(&["src", "sim/src"]);
    assert_none(lines.iter().filter(names).map(|line| line.complain("names bincode")).collect());
}

#[test]
fn only_the_conflict_modules_distinguish_conflict_policies() {
    let policies = ["Policy::Lww", "Policy::Siblings", "Policy::History"];
    let may = |file: &Path| {
        let folders = ["src/protocol/conflict", "src/testing"];
        folders.iter().any(|folder| file.starts_with(folder)) || file.ends_with("model/policy.rs")
    };
    let names = |line: &&Line| {
        !may(&line.file) && !is_test(&line.file) && policies.iter().any(|policy| line.code.contains(policy))
    };
    let lines = lines_under(&["src"]);
    assert_none(lines.iter().filter(names).map(|line| line.complain("distinguishes policies")).collect());
}

#[test]
fn each_type_name_is_used_once() {
    let mut places: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for line in lines_under(&["src", "sim/src"]).iter().filter(|line| !is_test(&line.file)) {
        let words: Vec<&str> = line.code.split_whitespace().collect();
        let kind = words.iter().position(|word| !word.starts_with("pub"));
        if let Some([kind, name, ..]) = kind.map(|at| &words[at..])
            && ["struct", "enum", "trait"].contains(kind)
        {
            let place = format!("{}:{}", line.file.display(), line.number);
            places.entry(name_at(name).to_owned()).or_default().push(place);
        }
    }
    let twice = places.into_iter().filter(|(_, places)| places.len() > 1);
    assert_none(
        twice.map(|(name, places)| format!("{name} names several types: {}", places.join(", "))).collect(),
    );
}

#[test]
fn every_select_is_biased() {
    let lines = lines_under(&["src", "sim/src", "sim/tests", "actor/runtime/src"]);
    let mut broken = Vec::new();
    for (index, line) in lines.iter().enumerate().filter(|(_, line)| line.code.contains("select!")) {
        let (_, head) = line.code.split_once("select!").expect("just found");
        let after: String = lines[index + 1..].iter().take(3).map(|next| next.code.as_str()).collect();
        let body = format!("{head}{after}").replace(char::is_whitespace, "");
        if !body.starts_with("{biased;") {
            broken.push(line.complain("a select! that is not biased does not replay"));
        }
    }
    assert_none(broken);
}

#[test]
fn the_cfg_of_the_simulator_is_set() {
    if cfg!(madsim) {
        return;
    }
    panic!(
        "built without --cfg madsim: a RUSTFLAGS variable, or build.rustflags in your own cargo configuration, \
         replaced the flags of .cargo/config.toml. Unset it, or append: RUSTFLAGS=\"... --cfg madsim\". \
         Without it the simulator's full world is not what is tested."
    );
}
