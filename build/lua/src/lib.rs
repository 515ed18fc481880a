//! Links a Lua 5.1 that hashes all bytes of a string; `string_hash.h` has the reason. This crate has no items.
//!
//! Cargo ignores `[patch]` and `[env]` in a dependency, so they cannot change the Lua that mlua builds. This crate builds
//! the same sources again, and links all of them before mlua's copy, from which the linker then needs nothing. The feature
//! `external` of mlua-sys would spare that copy, but it breaks each program that uses mlua with `vendored` itself.

// The linker gets a crate before the crates that it uses.
use mlua as _;
