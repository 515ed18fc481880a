//! The memory limit of the container, or of the systemd unit, in which this process runs.

use std::path::Path;

use super::config::Config;
use super::values::MEMORY_MIN;

impl Config {
    /// Lowers the default of `memory` to half of the limit of this process. The other half is for the file cache, and for what
    /// `memory` does not bound.
    pub(crate) fn within_container(self) -> Config {
        self.within(memory_limit(|path| std::fs::read_to_string(path).ok()))
    }

    fn within(mut self, limit: Option<usize>) -> Config {
        if let Some(limit) = limit.filter(|_| !self.sources.contains_key("memory")) {
            self.memory = self.memory.min((limit / 2) >> 20 << 20).max(MEMORY_MIN);
        }
        self
    }
}

/// The lowest limit of the process's cgroups and their parents, in version 1 or 2. A container may see its own group as the root.
fn memory_limit(read: impl Fn(&Path) -> Option<String>) -> Option<usize> {
    let mut limits = Vec::new();
    for line in read("/proc/self/cgroup".as_ref())?.lines() {
        let (mount, files, group): (_, &[_], _) = match line.splitn(3, ':').collect::<Vec<_>>()[..] {
            [_, "", group] => ("/sys/fs/cgroup", &["memory.max", "memory.high"], group),
            [_, controllers, group] if controllers.split(',').any(|name| name == "memory") => {
                ("/sys/fs/cgroup/memory", &["memory.limit_in_bytes"], group)
            }
            _ => continue,
        };
        for group in Path::new(group.trim_start_matches('/')).ancestors() {
            let texts = files.iter().filter_map(|file| read(&Path::new(mount).join(group).join(file)));
            limits.extend(texts.filter_map(|text| text.trim().parse::<usize>().ok()));
        }
    }
    limits.into_iter().min()
}

#[cfg(test)]
#[path = "container_tests.rs"]
mod tests;
