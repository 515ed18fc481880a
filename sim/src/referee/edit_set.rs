//! A set of edits, with one bit for each. A long history has as many sets of ancestors as it has edits.

const BITS: usize = u64::BITS as usize;

#[derive(Clone, Default)]
pub(super) struct EditSet(Vec<u64>);

impl EditSet {
    pub fn contains(&self, place: usize) -> bool {
        self.0.get(place / BITS).is_some_and(|word| word & (1 << (place % BITS)) != 0)
    }

    pub fn insert(&mut self, place: usize) {
        self.0.resize(self.0.len().max(place / BITS + 1), 0);
        self.0[place / BITS] |= 1 << (place % BITS);
    }

    /// Adds an edit with its ancestors.
    pub fn add(&mut self, place: usize, ancestors: &EditSet) {
        self.insert(place);
        self.union(ancestors);
    }

    pub fn union(&mut self, other: &EditSet) {
        self.0.resize(self.0.len().max(other.0.len()), 0);
        for (own, theirs) in self.0.iter_mut().zip(&other.0) {
            *own |= theirs;
        }
    }

    pub fn subtract(&mut self, other: &EditSet) {
        for (own, theirs) in self.0.iter_mut().zip(&other.0) {
            *own &= !theirs;
        }
    }

    pub fn pop_last(&mut self) -> Option<usize> {
        let word = self.0.iter().rposition(|word| *word != 0)?;
        let bit = self.0[word].ilog2() as usize;
        self.0[word] &= !(1 << bit);
        Some(word * BITS + bit)
    }

    pub fn iter(&self) -> impl Iterator<Item = usize> {
        (0..self.0.len() * BITS).filter(|place| self.contains(*place))
    }
}
