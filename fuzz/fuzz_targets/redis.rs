//! See [`reknit_fuzz::redis`].
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| reknit_fuzz::redis::run(bytes));
