//! The command line of both simulators: words in any order, as `seed=7` or `--seed 7`.

use std::ops::Range;

/// Each argument with its value. `keys` are those that need one. A number alone is a seed.
pub fn arguments(mut words: impl Iterator<Item = String>, keys: &[&str]) -> Vec<(String, Option<String>)> {
    let mut arguments = Vec::new();
    while let Some(word) = words.next() {
        let bare = word.strip_prefix("--").unwrap_or(&word);
        arguments.push(match bare.split_once('=') {
            Some((key, value)) => (key.to_owned(), Some(value.to_owned())),
            None if bare.parse::<u64>().is_ok() => ("seed".to_owned(), Some(bare.to_owned())),
            None if bare != word && keys.contains(&bare) => (bare.to_owned(), words.next()),
            None => (bare.to_owned(), None),
        });
    }
    arguments
}

/// Parses the value of `seed=`.
pub fn seed(text: &str) -> Result<u64, String> {
    let seed = text.parse().ok().filter(|seed| *seed < u64::MAX);
    seed.ok_or_else(|| match text.contains("..") {
        true => format!("'{text}' is not a seed, did you mean 'seeds={text}'?"),
        false => format!("'{text}' is not a seed; expected a whole number such as 7"),
    })
}

/// Parses the value of `seeds=`.
pub fn seeds(text: &str, count_max: u64) -> Result<Range<u64>, String> {
    let ends = text.split_once("..").and_then(|(low, high)| Some((low.parse().ok()?, high.parse().ok()?)));
    let (low, high): (u64, u64) =
        ends.ok_or_else(|| format!("'{text}' is not a range of seeds; expected a range such as 0..200"))?;
    if low >= high {
        return Err(format!("the range of seeds '{text}' is empty, because it does not include its end"));
    }
    if high - low > count_max {
        return Err(format!("'{text}' has more than {count_max} seeds"));
    }
    Ok(low..high)
}
