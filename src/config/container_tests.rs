use std::path::Path;

use super::{Config, memory_limit};

fn limit(groups: &str, files: &[(&str, &str)]) -> Option<usize> {
    memory_limit(|path| match path.strip_prefix("/sys/fs/cgroup") {
        Ok(path) => {
            files.iter().find(|(name, _)| Path::new(name) == path).map(|(_, text)| format!("{text}\n"))
        }
        Err(_) => Some(groups.to_owned()),
    })
}

#[test]
fn the_lowest_limit_of_a_group_and_its_parents_counts() {
    assert_eq!(limit("0::/\n", &[("memory.max", "300")]), Some(300));
    assert_eq!(limit("0::/\n", &[("memory.max", "max")]), None);
    let nested = [("a/b/memory.max", "max"), ("a/memory.max", "300"), ("a/b/memory.high", "400")];
    assert_eq!(limit("0::/a/b\n", &nested), Some(300));
    let first_version = "5:cpu:/other\n4:memory:/docker/1f\n0::/\n";
    assert_eq!(limit(first_version, &[("memory/memory.limit_in_bytes", "200")]), Some(200));
    assert_eq!(limit(first_version, &[("memory/docker/1f/memory.limit_in_bytes", "100")]), Some(100));
}

#[test]
fn only_the_default_of_memory_follows_the_limit() {
    let memory = |settings: &[(&'static str, &'static str)], limit: usize| {
        Config::from_settings(settings.iter().copied()).unwrap().within(Some(limit << 20)).memory >> 20
    };
    assert_eq!([100, 256, 4096].map(|limit| memory(&[], limit)), [96, 128, 512]);
    assert_eq!(memory(&[("memory", "1GiB")], 256), 1024);
}
