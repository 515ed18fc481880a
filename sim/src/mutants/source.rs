//! Compiles a simulator whose node contains all mutants.
//!
//! The patched copy of the workspace stands in `target/mutants/`. Only files that differ are written, so that a second
//! build is short. The build shares the compiled dependencies of the simulator that sweeps use.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail};

use super::{ALL, SWITCH, patches};

/// The module with the switch, which the patches call.
const SWITCH_MODULE: &str = include_str!("../../mutants/switch.rs");

/// Folders that are not copied. Cargo also reads the `.cargo` of the outer workspace; a copy would repeat its flags.
const IGNORED: [&str; 3] = ["target", ".git", ".cargo"];

/// The name of the patched program. It stands beside the unpatched one.
const PROGRAM: &str = "sim-with-mutants";
const NODE_PROGRAM: &str = "reknit-with-mutants";

/// A mutant must be found by a check, and not by an assertion that releases lack. These settings also give the patched crates
/// other file names than the unpatched ones. Dependencies have their own settings, and are not compiled again.
const PROFILE: [&str; 6] = [
    "--profile",
    "checked",
    "--config",
    "profile.checked.debug-assertions=false",
    "--config",
    "profile.checked.overflow-checks=false",
];

/// The folder of the workspace that this program was compiled from.
pub fn workspace() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("sim/ stands in the workspace")
}

/// Compiles the patched simulator. Returns the path of the program.
///
/// # Errors
/// A patch does not apply, the patched source does not compile, or a file could not be written.
pub fn build() -> Result<PathBuf> {
    compile(&[&["--package", "reknit-sim", "--bin", PROGRAM], &PROFILE[..]].concat())?;
    Ok(workspace().join("target/checked").join(PROGRAM))
}

/// Compiles the patched program `reknit`, without optimization and without assertions. Returns its path.
///
/// # Errors
/// As for [`build`].
pub fn build_node() -> Result<PathBuf> {
    compile(&["--bin", NODE_PROGRAM, "--config", "profile.dev.package.reknit.debug-assertions=false"])?;
    Ok(workspace().join("target/debug").join(NODE_PROGRAM))
}

fn compile(arguments: &[&str]) -> Result<()> {
    let (root, copy) = (workspace(), workspace().join("target/mutants"));
    let mut files = files(root)?;
    for (path, source) in patches::apply(root, &ALL).map_err(anyhow::Error::msg)? {
        files.insert(path.into(), source.into_bytes());
    }
    files.insert("src/mutants.rs".into(), SWITCH_MODULE.into());
    let library = files.get_mut(Path::new("src/lib.rs")).context("src/lib.rs does not exist")?;
    library.extend_from_slice(b"\npub mod mutants;\n");
    let manifest = files.get_mut(Path::new("sim/Cargo.toml")).context("sim/Cargo.toml does not exist")?;
    *manifest =
        String::from_utf8_lossy(manifest).replace("name = \"sim\"", &format!("name = \"{PROGRAM}\"")).into();
    let manifest = files.get_mut(Path::new("Cargo.toml")).context("Cargo.toml does not exist")?;
    manifest.extend(format!("\n[[bin]]\nname = \"{NODE_PROGRAM}\"\npath = \"src/bin/reknit.rs\"\nrequired-features = [\"server\"]\n").bytes());
    write(&copy, &files)?;

    let mut cargo = Command::new("cargo");
    cargo.args(["build", "--quiet"]).args(arguments);
    let output =
        cargo.current_dir(&copy).env("CARGO_TARGET_DIR", root.join("target")).stdin(Stdio::null()).output();
    let output = output.context("cannot start cargo")?;
    if !output.status.success() {
        let text = String::from_utf8_lossy(&output.stderr);
        bail!("the source with all mutants does not compile; correct the patches in sim/mutants/:\n{text}");
    }
    Ok(())
}

/// The patched simulator with a mutant switched on, or with none.
pub fn command(program: &Path, mutant: Option<&str>) -> Command {
    let mut command = Command::new(program);
    command.env_remove(SWITCH).envs(mutant.map(|id| (SWITCH, id)));
    command
}

/// All files below a folder by relative path, except [`IGNORED`].
fn files(root: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let mut files = BTreeMap::new();
    let mut folders = vec![root.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in
            std::fs::read_dir(&folder).with_context(|| format!("cannot list {}", folder.display()))?
        {
            let path = entry?.path();
            let is_source = !IGNORED.iter().any(|name| path.ends_with(name));
            if path.is_dir() && is_source {
                folders.push(path);
            } else if path.is_file() && is_source {
                let name = path.strip_prefix(root).expect("it was found there").to_owned();
                files.insert(
                    name,
                    std::fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?,
                );
            }
        }
    }
    Ok(files)
}

/// Makes a folder contain exactly these files.
fn write(folder: &Path, wanted: &BTreeMap<PathBuf, Vec<u8>>) -> Result<()> {
    std::fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
    let present = files(folder)?;
    for path in present.keys().filter(|path| !wanted.contains_key(*path)) {
        std::fs::remove_file(folder.join(path))?;
    }
    for (path, bytes) in wanted.iter().filter(|(path, bytes)| present.get(*path) != Some(bytes)) {
        let path = folder.join(path);
        path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
        std::fs::write(&path, bytes).with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(())
}
