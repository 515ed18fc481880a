//! Reads `tests/costs.txt`, whose first lines describe its form.

use std::collections::BTreeMap;

pub(super) struct CostTable {
    /// The small and the large size of each dimension.
    pub sizes: BTreeMap<String, [usize; 2]>,
    pub cases: Vec<CostCase>,
}

pub(super) struct CostCase {
    /// The whole line.
    pub name: String,
    /// A request that runs first, and is not measured.
    pub before: Option<String>,
    pub request: String,
    pub is_refused: bool,
    /// By dimension.
    pub excuses: BTreeMap<String, Excuse>,
}

/// The reason why a request may grow with a dimension.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Excuse {
    /// It asks for all of that, or the comparison says nothing for another reason. It does not run, which saves time.
    Skipped,
    /// It asks for all of that, and must grow.
    Witness,
    /// It should not grow, but does.
    Fault,
}

impl CostTable {
    pub fn read() -> CostTable {
        let text = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/costs.txt")).unwrap();
        let mut table = CostTable { sizes: BTreeMap::new(), cases: Vec::new() };
        let mut heading = "";
        for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            match line.strip_prefix("    ") {
                Some(items) => items.split(" ; ").for_each(|item| table.add(heading, item)),
                None => heading = line,
            }
        }
        table
    }

    fn add(&mut self, heading: &str, item: &str) {
        let (words, reason) = heading.split_once(':').expect("a heading has a colon");
        let mut words = words.split(' ');
        let excuse = match words.next() {
            Some("sizes") => return self.add_sizes(item),
            Some("cases") => return self.cases.push(CostCase::parse(item)),
            Some("asked" | "skipped") => Excuse::Skipped,
            Some("witness") => Excuse::Witness,
            Some("fault") => Excuse::Fault,
            _ => panic!("unknown heading {heading}"),
        };
        assert!(!reason.is_empty(), "{heading} needs a reason");
        let case = self.cases.iter_mut().find(|case| case.name == item);
        let case = case.unwrap_or_else(|| panic!("{item} is no case"));
        for dimension in words {
            assert!(self.sizes.contains_key(dimension), "{dimension} is no dimension");
            let earlier = case.excuses.insert(dimension.to_owned(), excuse);
            assert!(earlier.is_none(), "{item} has two excuses for {dimension}");
        }
    }

    fn add_sizes(&mut self, item: &str) {
        let [dimension, small, large] = item.split(' ').collect::<Vec<_>>()[..] else {
            panic!("{item} is not a dimension with two sizes");
        };
        self.sizes.insert(dimension.to_owned(), [small, large].map(|size| size.parse().unwrap()));
    }
}

impl CostCase {
    fn parse(line: &str) -> CostCase {
        let (before, request) = line.split_once(" > ").unzip();
        let request = request.unwrap_or(line);
        CostCase {
            name: line.to_owned(),
            before: before.map(str::to_owned),
            request: request.trim_start_matches('!').to_owned(),
            is_refused: request.starts_with('!'),
            excuses: BTreeMap::new(),
        }
    }

    /// The method or the command.
    pub fn verb(&self) -> &str {
        self.request.split(' ').next().unwrap_or_default()
    }

    /// Whether the request goes to the route with a path such as `/kv/{*key}`.
    pub fn has_route(&self, route: &str) -> bool {
        let path = self.request.split([' ', '?']).nth(1).unwrap_or_default();
        match route.strip_suffix("{*key}") {
            Some(start) => path.starts_with(start) && path != start,
            None => path == route,
        }
    }
}
