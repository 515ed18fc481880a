//! Random distributions for plans. They avoid floating-point library functions, which differ between
//! platforms, so that a seed gives the same plan everywhere.

use std::time::Duration;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::random::stream;

/// The random stream of one entity of a plan.
pub struct Draws(ChaCha8Rng);

impl Draws {
    /// The stream `plan/name` of `seed`. The draws depend on the name, so renaming a stream changes the random runs.
    pub fn of(seed: u64, name: &str) -> Draws {
        Draws(stream(seed, &format!("plan/{name}")))
    }

    /// True with this probability.
    pub fn chance(&mut self, percent: u32) -> bool {
        self.0.random_range(0..100) < percent
    }

    /// A uniform number from `low` to `high`, both included.
    pub fn number(&mut self, low: u64, high: u64) -> u64 {
        self.0.random_range(low..=high)
    }

    /// A uniform number from 0 to 1, excluding 1.
    fn unit(&mut self) -> f64 {
        self.0.random::<f64>()
    }

    /// A uniform share in steps of a thousandth.
    pub fn share(&mut self, low_thousandths: u64, high_thousandths: u64) -> f64 {
        self.number(low_thousandths, high_thousandths) as f64 / 1000.0
    }

    /// A uniform choice.
    pub fn pick<'a, T>(&mut self, choices: &'a [T]) -> &'a T {
        &choices[self.0.random_range(0..choices.len())]
    }

    /// A weighted choice.
    pub fn weighted<T: Copy>(&mut self, choices: &[(u64, T)]) -> T {
        let mut left = self.number(1, choices.iter().map(|(weight, _)| weight).sum());
        for (weight, choice) in choices {
            match left.checked_sub(*weight) {
                None | Some(0) => return *choice,
                Some(rest) => left = rest,
            }
        }
        unreachable!("the draw is at most the sum of the weights")
    }

    /// A random permutation.
    pub fn shuffled<T: Clone>(&mut self, items: &[T]) -> Vec<T> {
        let mut items = items.to_vec();
        for last in (1..items.len()).rev() {
            items.swap(last, self.0.random_range(0..=last));
        }
        items
    }

    /// A uniform duration from `low` to `high`.
    pub fn between(&mut self, low: Duration, high: Duration) -> Duration {
        rounded(self.number(nanos(low), nanos(high)))
    }

    /// A log-uniform duration: 1 s to 2 s is as likely as 10 s to 20 s. The logarithm is approximated linearly
    /// between powers of two.
    pub fn log_between(&mut self, low: Duration, high: Duration) -> Duration {
        let (low, high) = (nanos(low).max(1), nanos(high).max(1));
        let (from, to) = (linear_log2(low), linear_log2(high));
        rounded(linear_exp2(from + (to - from) * self.unit()).clamp(low, high))
    }

    /// An exponentially distributed duration (von Neumann, 1951).
    pub fn exponential(&mut self, mean: Duration) -> Duration {
        let mut whole = 0.0;
        loop {
            let first = self.unit();
            let (mut last, mut falling) = (first, 1);
            loop {
                let next = self.unit();
                if next > last {
                    break;
                }
                (last, falling) = (next, falling + 1);
            }
            if falling % 2 == 1 {
                return rounded((nanos(mean) as f64 * (whole + first)) as u64);
            }
            whole += 1.0;
        }
    }

    /// A duration near one of these timers: 0.2 to 3 times its length, and in a fifth of the draws within 1
    /// ms of it.
    pub fn around(&mut self, timers: &[Duration]) -> Duration {
        let timer = *self.pick(timers);
        if self.chance(20) {
            let tick = Duration::from_millis(1);
            return [timer - tick, timer, timer + tick][self.0.random_range(0..3)];
        }
        self.log_between(timer / 5, timer * 3)
    }
}

fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).expect("plans are shorter than centuries")
}

/// Rounds to a tenth of a millisecond, because people read plans.
pub fn readable(duration: Duration) -> Duration {
    rounded(nanos(duration))
}

fn rounded(nanos: u64) -> Duration {
    Duration::from_micros(nanos / 100_000 * 100)
}

fn linear_log2(number: u64) -> f64 {
    let power = number.ilog2();
    f64::from(power) + (number as f64 / (1u64 << power) as f64 - 1.0)
}

fn linear_exp2(log: f64) -> u64 {
    let power = log as u32;
    ((1u64 << power) as f64 * (1.0 + log - f64::from(power))) as u64
}

#[cfg(test)]
#[path = "draws_tests.rs"]
mod tests;
