//! See [`reknit_fuzz::files`].
#![no_main]

libfuzzer_sys::fuzz_target!(
    // The engine may panic on a damaged file, and the store catches this. The default panic hook of the fuzzer would
    // end the process before the store can catch the panic.
    init: std::panic::set_hook(Box::new(|panic| eprintln!("{panic}"))),
    |bytes: &[u8]| reknit_fuzz::files::run(bytes)
);
