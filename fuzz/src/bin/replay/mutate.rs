//! Makes new inputs from committed ones.

use rand::seq::IndexedRandom;
use rand::{Rng, RngExt};
use rand_chacha::ChaCha8Rng;

/// Maximum length of a new input.
const INPUT_BYTES_MAX: usize = 4096;

/// Numbers at the limits of integer types, for inputs that are text.
const NUMBERS: [&str; 10] = [
    "0",
    "1",
    "-1",
    "65535",
    "4294967295",
    "281474976710656",
    "9223372036854775807",
    "-9223372036854775808",
    "18446744073709551615",
    "18446744073709551616",
];

/// Returns a committed input with a few changes, or random bytes.
pub fn variation(corpus: &[Vec<u8>], rng: &mut ChaCha8Rng) -> Vec<u8> {
    let mut input = corpus.choose(rng).expect("a corpus is not empty").clone();
    if rng.random_ratio(1, 4) {
        input = vec![0; rng.random_range(0..512)];
        rng.fill_bytes(&mut input);
    }
    for _ in 0..rng.random_range(1..6) {
        change(&mut input, corpus, rng);
    }
    input.truncate(INPUT_BYTES_MAX);
    input
}

fn change(input: &mut Vec<u8>, corpus: &[Vec<u8>], rng: &mut ChaCha8Rng) {
    // The first bytes often decide the shape of the whole run, so they change more often.
    let end = if rng.random_ratio(1, 4) { input.len().min(16) } else { input.len() };
    let at = rng.random_range(0..=end);
    match rng.random_range(0..8) {
        0 if at < input.len() => input[at] ^= 1 << rng.random_range(0..8),
        1 if at < input.len() => input[at] = rng.random(),
        2 => input.truncate(at),
        3 => drop(input.drain(at..input.len().min(at + rng.random_range(1..16)))),
        4 => {
            let other = corpus.choose(rng).expect("a corpus is not empty");
            let from = rng.random_range(0..=other.len());
            input.splice(at..at, other[from..rng.random_range(from..=other.len())].iter().copied());
        }
        5 | 6 => {
            let start = at + input[at..].iter().position(u8::is_ascii_digit).unwrap_or(0);
            let digits = input[start..].iter().take_while(|byte| byte.is_ascii_digit()).count();
            input.splice(start..start + digits, NUMBERS.choose(rng).expect("there are numbers").bytes());
        }
        _ => input.insert(at, rng.random()),
    }
}
