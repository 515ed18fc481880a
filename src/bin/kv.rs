//! `kv`: the old name of the client `reknit`; see `docs/compatibility.md`.

fn main() -> std::process::ExitCode {
    reknit::old_programs::kv()
}
