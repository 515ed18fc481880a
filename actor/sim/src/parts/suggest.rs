//! Suggestions for misspelled words: "did you mean …?"

/// The end of an error message about an unknown word: a suggestion if one is close, and all known words.
pub fn instead<'a>(found: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    let known: Vec<&str> = known.into_iter().collect();
    let all = known.join(", ");
    match closest(found, known) {
        Some(word) => format!("did you mean '{word}'? Expected one of {all}"),
        None => format!("expected one of {all}"),
    }
}

/// The known word that is closest to `found`, if it is close enough.
pub fn closest<'a>(found: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let found = found.to_lowercase();
    let length = found.chars().count();
    // Every single letter is one edit away from every other, so a single letter must match exactly.
    let max = if length < 2 { 0 } else { (length / 3).max(1) };
    let ranked = known.into_iter().map(|word| (distance(&found, &word.to_lowercase()), word));
    ranked
        .filter(|(distance, _)| *distance <= max)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, word)| word)
}

/// Edit distance: the number of letters to insert, delete, replace, or swap with their neighbour.
fn distance(left: &str, right: &str) -> usize {
    let left: Vec<char> = left.chars().collect();
    let right: Vec<char> = right.chars().collect();
    let mut rows: Vec<Vec<usize>> = vec![(0..=right.len()).collect()];
    for (i, &a) in left.iter().enumerate() {
        let mut row = vec![i + 1];
        for (j, &b) in right.iter().enumerate() {
            let mut least = (rows[i][j] + usize::from(a != b)).min(rows[i][j + 1] + 1).min(row[j] + 1);
            if i > 0 && j > 0 && a == right[j - 1] && left[i - 1] == b {
                least = least.min(rows[i - 1][j - 1] + 1);
            }
            row.push(least);
        }
        rows.push(row);
    }
    rows[left.len()][right.len()]
}

#[cfg(test)]
#[path = "suggest_tests.rs"]
mod tests;
