//! Finds the first difference between the traces of two runs.

/// Maximum number of common lines shown before the difference.
const LINES_BEFORE: usize = 5;
/// Maximum number of lines of each trace shown after the first one that differs.
const LINES_AFTER: usize = 3;

/// Compares the lines of two traces. Returns a report, and whether they are equal.
///
/// # Errors
/// The first error among the lines.
pub fn first_difference<E, L: Iterator<Item = Result<String, E>>>(
    mut ours: L,
    mut theirs: L,
) -> Result<(String, bool), E> {
    let mut before: Vec<String> = Vec::new();
    for number in 1.. {
        let (left, right) = (ours.next().transpose()?, theirs.next().transpose()?);
        match (left, right) {
            (None, None) => return Ok((format!("equal: {} lines\n", number - 1), true)),
            (Some(left), Some(right)) if left == right => {
                if before.len() == LINES_BEFORE {
                    before.remove(0);
                }
                before.push(left);
            }
            (left, right) => {
                let mut text = format!("The traces differ from line {number} on.\n");
                before.iter().for_each(|line| text += &format!("  {line}\n"));
                for (mark, first, rest) in [('-', left, &mut ours), ('+', right, &mut theirs)] {
                    match first {
                        None => text += &format!("{mark} (ends here)\n"),
                        Some(first) => {
                            text += &format!("{mark} {first}\n");
                            for line in rest.take(LINES_AFTER) {
                                text += &format!("{mark} {}\n", line?);
                            }
                        }
                    }
                }
                return Ok((text, false));
            }
        }
    }
    unreachable!("traces end")
}
