//! `kv`: the old name of the client `reknit`; see `docs/old-names.md`.

fn main() -> std::process::ExitCode {
    reknit::old_programs::kv()
}
