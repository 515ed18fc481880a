//! A list whose copies share the parts that neither has changed.
//!
//! The model copies a collection at each moment of each call, and compares the copies. With shared parts, both take a time
//! that follows the change instead of the size of the collection.

use std::cmp::Ordering;
use std::ops::Range;
use std::sync::Arc;

/// A part with more items is halved.
const PART_ITEMS_MAX: usize = 128;

#[derive(Clone, Debug)]
pub(super) struct SharedList<T> {
    /// None is empty.
    parts: Vec<Arc<Vec<T>>>,
    len: usize,
}

impl<T> SharedList<T> {
    pub const fn new() -> SharedList<T> {
        SharedList { parts: Vec::new(), len: 0 }
    }

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub fn iter(&self) -> impl Iterator<Item = &T> {
        self.parts.iter().flat_map(|part| part.iter())
    }

    pub fn get(&self, place: usize) -> Option<&T> {
        let (part, offset) = self.locate(place)?;
        Some(&self.parts[part][offset])
    }

    /// The number of items for which `is_before` holds. They must precede all others.
    pub fn partition_point(&self, is_before: impl Fn(&T) -> bool) -> usize {
        let whole = self.parts.partition_point(|part| part.last().is_some_and(&is_before));
        let before: usize = self.parts[..whole].iter().map(|part| part.len()).sum();
        before + self.parts.get(whole).map_or(0, |part| part.partition_point(is_before))
    }

    /// The items at the same places of both lists, with these places. It leaves out the parts that both share.
    pub fn unshared<'a>(&'a self, other: &'a SharedList<T>) -> impl Iterator<Item = (usize, &'a T, &'a T)> {
        let mut parts = [self.parts.iter(), other.parts.iter()];
        let mut rests: [&[T]; 2] = [&[], &[]];
        let mut place = 0;
        std::iter::from_fn(move || {
            loop {
                for (rest, parts) in rests.iter_mut().zip(&mut parts) {
                    if rest.is_empty() {
                        *rest = parts.next()?;
                    }
                }
                let [own, others] = rests;
                if std::ptr::eq(own, others) {
                    place += own.len();
                    rests = [&[], &[]];
                    continue;
                }
                rests = [&own[1..], &others[1..]];
                place += 1;
                return Some((place - 1, &own[0], &others[0]));
            }
        })
    }

    /// The part that has a place, and the offset in it.
    fn locate(&self, mut place: usize) -> Option<(usize, usize)> {
        for (number, part) in self.parts.iter().enumerate() {
            if place < part.len() {
                return Some((number, place));
            }
            place -= part.len();
        }
        None
    }
}

impl<T: Clone> SharedList<T> {
    /// Inserts an item at a place up to the length.
    pub fn insert(&mut self, place: usize, item: T) {
        if self.parts.is_empty() {
            self.parts.push(Arc::default());
        }
        let last = self.parts.len() - 1;
        let (number, offset) = self.locate(place).unwrap_or((last, self.parts[last].len()));
        let part = Arc::make_mut(&mut self.parts[number]);
        part.insert(offset, item);
        self.len += 1;
        if part.len() > PART_ITEMS_MAX {
            let upper = part.split_off(PART_ITEMS_MAX / 2);
            self.parts.insert(number + 1, Arc::new(upper));
        }
    }

    pub fn push(&mut self, item: T) {
        self.insert(self.len, item);
    }

    /// Removes the items at these places. Returns their number.
    pub fn remove(&mut self, places: Range<usize>) -> usize {
        let mut left = places.len();
        while left > 0 {
            let (number, offset) = self.locate(places.start).expect("the places are in the list");
            let count = left.min(self.parts[number].len() - offset);
            if count == self.parts[number].len() {
                self.parts.remove(number);
            } else {
                Arc::make_mut(&mut self.parts[number]).drain(offset..offset + count);
            }
            left -= count;
        }
        self.len -= places.len();
        places.len()
    }
}

/// For lists that are sorted.
impl<T: Clone + Ord> SharedList<T> {
    pub fn insert_sorted(&mut self, item: T) {
        self.insert(self.partition_point(|other| *other < item), item);
    }

    pub fn remove_sorted(&mut self, item: &T) {
        let place = self.partition_point(|other| other < item);
        if self.get(place) == Some(item) {
            self.remove(place..place + 1);
        }
    }
}

impl<T> Default for SharedList<T> {
    fn default() -> SharedList<T> {
        SharedList::new()
    }
}

impl<T: Eq> PartialEq for SharedList<T> {
    fn eq(&self, other: &SharedList<T>) -> bool {
        self.len == other.len && self.unshared(other).all(|(_, own, others)| own == others)
    }
}

impl<T: Eq> Eq for SharedList<T> {}

impl<T: Ord> PartialOrd for SharedList<T> {
    fn partial_cmp(&self, other: &SharedList<T>) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Shorter lists come first.
impl<T: Ord> Ord for SharedList<T> {
    fn cmp(&self, other: &SharedList<T>) -> Ordering {
        let first_difference = || {
            let mut orders = self.unshared(other).map(|(_, own, others)| own.cmp(others));
            orders.find(|order| order.is_ne()).unwrap_or(Ordering::Equal)
        };
        self.len.cmp(&other.len).then_with(first_difference)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn it_behaves_like_a_vector_and_leaves_its_copies_unchanged(
            edits in prop::collection::vec((any::<usize>(), 0..200_usize, any::<bool>()), 1..20)
        ) {
            let mut list = SharedList::new();
            let mut vector = Vec::new();
            for (place, count, inserts) in edits {
                let (old_list, old_vector) = (list.clone(), vector.clone());
                let place = place % (vector.len() + 1);
                if inserts {
                    (0..count).for_each(|item| list.insert(place, item));
                    vector.splice(place..place, (0..count).rev());
                } else {
                    let places = place..vector.len().min(place + count);
                    prop_assert_eq!(list.remove(places.clone()), vector.drain(places).count());
                }
                prop_assert!(list.iter().eq(&vector) && old_list.iter().eq(&old_vector));
                prop_assert_eq!(list.get(place), vector.get(place));
                prop_assert_eq!(list == old_list, vector == old_vector);
                prop_assert_eq!(list.cmp(&old_list), (vector.len(), &vector).cmp(&(old_vector.len(), &old_vector)));
            }
        }
    }

    #[test]
    fn a_comparison_visits_only_the_parts_that_have_changed() {
        let mut list = SharedList::new();
        (0..10_000).for_each(|item| list.insert_sorted(item * 2));
        let mut changed = list.clone();

        changed.remove_sorted(&5000);
        changed.insert_sorted(5001);

        assert!(list.unshared(&changed).count() <= 2 * PART_ITEMS_MAX);
        assert_eq!(list.unshared(&changed).find(|(_, old, new)| old != new), Some((2500, &5000, &5001)));
    }
}
