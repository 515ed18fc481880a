//! Draws damaged pages for the image of a disk, and puts them into it.

use reknit_actor_sim::parts::file::SECTOR_BYTES;

use super::DiskImage;
use super::damage::{DamagedPage, PAGE_BYTES, PageFault, StoreFile};
use crate::random::MomentRng;

/// Maximum number of pages that one step of a scenario damages.
const DRAWN_PAGES_MAX: u64 = 3;
/// The content of 16 KiB of plain sectors.
const MENDED_BYTES_MAX: u64 = 32 * 511;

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
        DamagedPage { file, start, fault, bytes }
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

    /// Whether this damage can take the last turns of the log without a report, as `limit:damaged-log` says. Flipped bits cannot, unless
    /// the log still has records of a format before 12, and these are long or hit by several.
    pub(crate) fn may_hide_last_turns(&self, damage: &[DamagedPage]) -> bool {
        let in_log = Vec::from_iter(damage.iter().filter(|page| page.file != StoreFile::Database));
        let is_plain_record = |sector: &[u8]| sector[0] == 1 && sector[9] == 0;
        let mut sectors = self
            .log
            .iter()
            .flat_map(|file| file.as_chunks::<SECTOR_BYTES>().0.iter().map(|sector| &sector[..]));
        // Another page may contain zeros, or nothing but an end sector.
        in_log.iter().any(|page| page.fault != PageFault::FlippedBit)
            || !in_log.is_empty()
                && sectors.any(|sector| is_plain_record(sector) && (in_log.len() > 1 || is_long(sector)))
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

/// Whether the plain record that begins in this sector is too long for the search for a flipped bit.
fn is_long(sector: &[u8]) -> bool {
    let length = u64::from_be_bytes(*sector[9..].first_chunk().expect("a whole sector"));
    length > MENDED_BYTES_MAX
}

fn pick<T: Copy>(choices: &[T], rng: &mut MomentRng) -> T {
    choices[rng.below(choices.len() as u64) as usize]
}
