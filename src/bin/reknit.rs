//! `reknit`: runs a node with `reknit serve`, and reads and writes keys as a client.

use std::process::ExitCode;

/// Many small allocations on several threads take three times as long with the system's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    reknit::name_commit(reknit_commit::current!());
    reknit::main()
}
