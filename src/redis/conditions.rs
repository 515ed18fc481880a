//! Decides which commands depend on a read, and so run at the keeper. `docs/conditions.md` lists them.

use bytes::Bytes;

use super::catalogue::CommandSpec;

/// Whether a write depends on the value that it finds, or hands that value out. Increments and pushes merge, so they do not count.
pub(super) fn is_conditional(spec: &CommandSpec, words: &[Bytes]) -> bool {
    let is_any =
        |word: &Bytes, options: &[&str]| options.iter().any(|it| word.eq_ignore_ascii_case(it.as_bytes()));
    match spec.name {
        "set" => words[3..].iter().any(|word| is_any(word, &["NX", "XX", "GET", "KEEPTTL"])),
        "expire" | "pexpire" | "expireat" | "pexpireat" => words.len() > 3,
        "zadd" => {
            let options = words[2..].iter().take_while(|word| word.iter().all(u8::is_ascii_alphabetic));
            options.into_iter().any(|word| is_any(word, &["NX", "XX", "GT", "LT"]))
        }
        "append" | "copy" | "getdel" | "getset" | "move" | "rename" | "setrange" | "smove" => true,
        name => name.ends_with("nx") || name.ends_with("store"),
    }
}

/// Whether a transaction reads some key beside its writes.
pub(super) fn reads_and_writes<'a>(
    commands: impl Iterator<Item = (&'a CommandSpec, &'a [Bytes])> + Clone,
) -> bool {
    let on_keys = commands.filter(|(spec, words)| spec.key_names(words).next().is_some());
    on_keys.clone().any(|(spec, _)| spec.writes()) && on_keys.into_iter().any(|(spec, _)| !spec.writes())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::catalogue::find;

    #[test]
    fn only_writes_that_depend_on_a_read_are_conditional() {
        let conditional = "SET k v nx,SET k v EX 9 GET,SETNX k v,HSETNX k f v,ZADD k CH GT 1 m,EXPIRE k 9 NX,SUNIONSTORE k l";
        let plain =
            "SET k NX,SET k v EX 9,ZADD k 1 NX,ZADD k INCR 1 m,EXPIRE k 9,INCR k,DEL k,RPUSH k v,GET k";
        for (commands, expected) in [(conditional, true), (plain, false)] {
            for command in commands.split(',') {
                let words =
                    Vec::from_iter(command.split(' ').map(|word| Bytes::copy_from_slice(word.as_bytes())));
                assert_eq!(is_conditional(find(&words[0]).unwrap(), &words), expected, "{command}");
            }
        }
    }
}
