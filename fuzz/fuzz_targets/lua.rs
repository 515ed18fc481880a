//! See [`reknit_fuzz::lua`].
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| reknit_fuzz::lua::run(bytes));
