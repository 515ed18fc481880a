//! See [`reknit_fuzz::cluster`].
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| reknit_fuzz::cluster::run(bytes));
