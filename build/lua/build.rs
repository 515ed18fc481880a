//! Builds Lua 5.1 with `string_hash.h`.

use std::env;
use std::error::Error;
use std::path::Path;
use std::process::Command;

/// `lua.h` includes the file that `LUA_USER_H` names.
const FLAGS: &str = "-I. -DLUA_USER_H=<string_hash.h>";

fn main() -> Result<(), Box<dyn Error>> {
    // lua-src takes flags only from the environment, which safe code can set only for a new process.
    let flags = env::var("CFLAGS").unwrap_or_default();
    if !flags.ends_with(FLAGS) {
        let status = Command::new(env::current_exe()?).env("CFLAGS", format!("{flags} {FLAGS}")).status()?;
        return if status.success() { Ok(()) } else { Err("cannot build Lua".into()) };
    }
    let built = lua_src::Build::new().try_build(lua_src::Lua51)?;
    // Under its usual name, the search could find mlua's copy instead.
    let folder = env::var("OUT_DIR")?;
    std::fs::rename(built.lib_dir().join("liblua5.1.a"), Path::new(&folder).join("libreknit_lua.a"))?;
    println!("cargo::rustc-link-search=native={folder}");
    println!("cargo::rustc-link-lib=static:+whole-archive=reknit_lua");
    println!("cargo::rerun-if-changed=string_hash.h");
    Ok(())
}
