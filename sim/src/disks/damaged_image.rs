//! Draws damaged pages for the image of a disk, and puts them into it.

use super::DiskImage;
use super::damage::{DamagedPage, PAGE_BYTES, PageFault, StoreFile};
use crate::random::MomentRng;

/// Maximum number of pages that one step of a scenario damages.
const DRAWN_PAGES_MAX: u64 = 3;

impl DiskImage {
    /// The starts of the pages that have ever been written.
    pub(crate) fn used_pages(&self, file: StoreFile) -> Vec<usize> {
        let pages = (0..).step_by(PAGE_BYTES).zip(self.file(file).chunks(PAGE_BYTES));
        pages.filter(|(_, page)| page.iter().any(|byte| *byte != 0)).map(|(start, _)| start).collect()
    }

    /// Damages a used page. `older` is an earlier image of the same disk.
    pub(crate) fn damaged_page(
        &self,
        file: StoreFile,
        start: usize,
        fault: PageFault,
        older: &DiskImage,
        rng: &mut MomentRng,
    ) -> DamagedPage {
        let mut bytes = self.page(file, start).to_vec();
        let length = bytes.len();
        match fault {
            PageFault::FlippedBit => {
                // A bit in the unused end of a page would do nothing.
                let used = bytes.iter().rposition(|byte| *byte != 0).map_or(1, |last| last + 1);
                bytes[rng.below(used as u64) as usize] ^= 1 << rng.below(8);
            }
            PageFault::Zeros => bytes.clear(),
            PageFault::OlderContent => bytes = older.page(file, start).to_vec(),
            PageFault::OtherPage => bytes = self.page(file, pick(&self.used_pages(file), rng)).to_vec(),
        }
        bytes.resize(length, 0);
        DamagedPage { file, start, bytes }
    }

    /// Damages a few pages, mostly of the database.
    pub(crate) fn draw_damage(&self, older: &DiskImage, rng: &mut MomentRng) -> Vec<DamagedPage> {
        let mut damage = Vec::new();
        for _ in 0..=rng.below(DRAWN_PAGES_MAX) {
            let file = if rng.below(5) == 0 { pick(&StoreFile::ALL[1..], rng) } else { StoreFile::Database };
            let pages = self.used_pages(file);
            if !pages.is_empty() {
                let (start, fault) = (pick(&pages, rng), pick(&PageFault::ALL, rng));
                damage.push(self.damaged_page(file, start, fault, older, rng));
            }
        }
        damage
    }

    pub(crate) fn with_damage(mut self, damage: &[DamagedPage]) -> DiskImage {
        for page in damage {
            match page.file {
                StoreFile::Database => page.show_in(0, self.store.as_deref_mut().unwrap_or_default()),
                StoreFile::Log(number) => page.show_in(0, &mut self.log[number]),
            }
        }
        self
    }

    fn file(&self, file: StoreFile) -> &[u8] {
        match file {
            StoreFile::Database => self.store.as_deref().unwrap_or_default(),
            StoreFile::Log(number) => &self.log[number],
        }
    }

    fn page(&self, file: StoreFile, start: usize) -> &[u8] {
        let rest = self.file(file).get(start..).unwrap_or_default();
        &rest[..rest.len().min(PAGE_BYTES)]
    }
}

fn pick<T: Copy>(choices: &[T], rng: &mut MomentRng) -> T {
    choices[rng.below(choices.len() as u64) as usize]
}
