//! `kv`: the old name of the client `reknit`; see `docs/compatibility.md`.

fn main() -> std::process::ExitCode {
    reknit::cli::name_commit(reknit_commit::current!());
    reknit::old_programs::kv()
}
