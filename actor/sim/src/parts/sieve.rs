//! Chooses the pieces to remove next, by probabilistic delta debugging (G. Wang et al., ESEC/FSE 2021).
//!
//! Each piece has a probability that the failure needs it. Any removal also changes the timing of a run, so a run may pass
//! by chance. A passing run therefore only raises the probabilities, and the same pieces can be tried again.

/// A piece stays once it is needed with this probability.
const NEEDED: f64 = 0.9;

/// The pieces of a scenario that are left.
pub struct Sieve {
    /// The positions of each piece in the timeline, and the probability that it is needed.
    pieces: Vec<(Vec<usize>, f64)>,
    /// Number of the first pieces that are being tried.
    tried: usize,
    /// How many runs have failed, and how many would have if timing did not matter.
    failures: (f64, f64),
}

impl Sieve {
    /// Takes the positions of each piece in the timeline, and the probability that it is needed.
    pub fn new(pieces: Vec<(Vec<usize>, f64)>) -> Sieve {
        Sieve { pieces, tried: 0, failures: (0.5, 1.0) }
    }

    /// The steps whose removal promises the greatest gain. `None` if all pieces are needed.
    pub fn choose(&mut self) -> Option<Vec<usize>> {
        // The sort is stable, so pieces that were tried together stay together.
        self.pieces.sort_by(|one, other| one.1.total_cmp(&other.1));
        let (mut chance, mut best) = (1.0, 0.0);
        self.tried = 0;
        for (count, (_, needed)) in (1_u32..).zip(&self.pieces).take_while(|(_, piece)| piece.1 < NEEDED) {
            chance *= 1.0 - needed;
            if chance * f64::from(count) > best {
                (best, self.tried) = (chance * f64::from(count), count as usize);
            }
        }
        (self.tried > 0).then(|| self.pieces[..self.tried].iter().flat_map(|piece| piece.0.clone()).collect())
    }

    /// Learns whether the run without the chosen steps has failed as before.
    pub fn learn(&mut self, has_failed: bool) {
        let chance: f64 = self.pieces[..self.tried].iter().map(|(_, needed)| 1.0 - needed).product();
        let repeats = (self.failures.0 / self.failures.1).clamp(0.1, 0.8);
        self.failures = (self.failures.0 + f64::from(has_failed), self.failures.1 + chance);
        if has_failed {
            self.pieces.drain(..self.tried);
        } else {
            self.pieces[..self.tried].iter_mut().for_each(|(_, needed)| *needed /= 1.0 - repeats * chance);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Sieve;

    #[test]
    fn the_sieve_finds_the_needed_pieces_although_most_runs_pass_by_chance() {
        let (needed, mut runs) = ([17, 140, 141, 299], 0);
        let mut sieve = Sieve::new((0..300).map(|step| (vec![step], 0.01)).collect());
        let mut left: Vec<usize> = (0..300).collect();

        while let Some(steps) = sieve.choose() {
            runs += 1;
            let has_failed = runs % 3 == 0 && !steps.iter().any(|step| needed.contains(step));
            left.retain(|step| !(has_failed && steps.contains(step)));
            sieve.learn(has_failed);
        }

        assert!(left.len() <= 8 && runs < 400, "{left:?} after {runs} runs");
    }
}
