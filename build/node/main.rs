//! `cargo run --bin node` does the same as `reknit serve`.

use std::process::ExitCode;

/// Many small allocations on several threads take three times as long with the system's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    reknit::name_commit(reknit_commit::current!());
    reknit::serve(std::env::args_os())
}
