//! Macros that name the commit of a build.
//!
//! They read the files in `.git`, because `cargo install --git` also works without the program git. A build without that
//! folder can set the variable `SOURCE_COMMIT`. A build script would be simpler, but cargo compiles a whole package again
//! after its script has run, and so the library after each commit.

use std::path::{Path, PathBuf};

use proc_macro::TokenStream;

/// The length of a commit's name in all output.
const DIGITS: usize = 7;

/// The name of the checked-out commit as a `&str`, or `unknown`. A new commit compiles the calling crate again.
#[proc_macro]
pub fn current(_: TokenStream) -> TokenStream {
    let mut checkout = Checkout::default();
    let name = checkout.name();
    // Cargo watches the files that a crate includes.
    let watches: String =
        checkout.files.iter().map(|file| format!("let _ = include_bytes!({file:?});")).collect();
    expression(&watches, &name)
}

/// As [`current!`], but a new commit alone does not compile the calling crate again. Its source is that of both commits.
#[proc_macro]
pub fn when_compiled(_: TokenStream) -> TokenStream {
    expression("", &Checkout::default().name())
}

fn expression(watches: &str, name: &str) -> TokenStream {
    let code = format!("{{ let _ = option_env!(\"SOURCE_COMMIT\"); {watches} {name:?} }}");
    code.parse().expect("the texts are quoted")
}

/// The files that decide the name of the commit.
#[derive(Default)]
struct Checkout {
    files: Vec<PathBuf>,
}

impl Checkout {
    fn name(&mut self) -> String {
        let given = std::env::var("SOURCE_COMMIT").ok().filter(|commit| !commit.is_empty());
        let commit = given.or_else(|| self.head()).unwrap_or_default();
        let short = commit.get(..DIGITS).filter(|short| short.bytes().all(|digit| digit.is_ascii_hexdigit()));
        short.unwrap_or("unknown").to_owned()
    }

    fn head(&mut self) -> Option<String> {
        // The caller and this crate stand in one checkout.
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent()?.parent()?;
        // In a worktree or a submodule, `.git` is a file that names the folder.
        let link = self.read(root.join(".git"));
        let own = root.join(link.as_deref().and_then(|link| link.strip_prefix("gitdir: ")).unwrap_or(".git"));
        let head = self.read(own.join("HEAD"))?;
        let Some(branch) = head.strip_prefix("ref: ") else { return Some(head) };
        let common = own.join(self.read(own.join("commondir")).unwrap_or_default());
        self.read(common.join(branch)).or_else(|| {
            // The next commit creates the file of the branch, which cannot be watched yet. It also extends this log.
            self.read(own.join("logs/HEAD"));
            let packed = self.read(common.join("packed-refs"))?;
            packed.lines().find_map(|line| Some(line.strip_suffix(branch)?.strip_suffix(' ')?.to_owned()))
        })
    }

    fn read(&mut self, path: PathBuf) -> Option<String> {
        let bytes = std::fs::read(&path).ok()?;
        self.files.push(path);
        Some(String::from_utf8_lossy(&bytes).trim().to_owned())
    }
}
