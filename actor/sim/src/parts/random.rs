//! Random numbers, independent for each entity of a run. So the removal of one operation does not change the
//! draws of the others, which makes shrinking effective.
//!
//! Frequent draws, such as the delay of a frame, depend only on the entity and the time. They change only if the
//! event moves to another time.

use std::ops::RangeInclusive;
use std::time::Duration;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;

/// The random numbers of the entity called `name`, such as `node/b/disk` or `link/a/b`, in the run of `seed`.
pub fn stream(seed: u64, name: &str) -> ChaCha8Rng {
    ChaCha8Rng::from_seed(bytes(seed, name))
}

/// 32 random bytes for an entity.
pub fn bytes(seed: u64, name: &str) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_derive_key("reknit-sim 2026-11 stream of an entity");
    hasher.update(&seed.to_le_bytes());
    hasher.update(name.as_bytes());
    hasher.finalize().into()
}

/// The key of an entity for [`MomentRng::new`].
pub fn key(seed: u64, name: &str) -> u64 {
    let [a, b, c, d, e, f, g, h, ..] = bytes(seed, name);
    u64::from_le_bytes([a, b, c, d, e, f, g, h])
}

/// The random numbers of one entity at one time: SplitMix64, a few nanoseconds per draw.
#[derive(Clone, Debug)]
pub struct MomentRng(u64);

impl MomentRng {
    /// The random numbers of the entity with this [`key`] at virtual time `at`. `ordinal` distinguishes
    /// several events at that time.
    #[inline]
    pub fn new(key: u64, at: Duration, ordinal: u64) -> MomentRng {
        let mut mixed = MomentRng(key ^ nanos(at));
        MomentRng(mixed.draw() ^ ordinal)
    }

    /// 64 random bits.
    #[inline]
    pub fn draw(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        z ^ (z >> 31)
    }

    /// Whether an event with this probability (0 to 1) happens.
    #[inline]
    pub fn happens(&mut self, share: f64) -> bool {
        let unit = (self.draw() >> 11) as f64 / (1_u64 << 53) as f64;
        unit < share
    }

    /// A number below `bound`, which must not be 0.
    #[inline]
    pub fn below(&mut self, bound: u64) -> u64 {
        ((u128::from(self.draw()) * u128::from(bound)) >> 64) as u64
    }

    /// A uniformly distributed duration in `range`. If the range is inverted, returns its start.
    #[inline]
    pub fn within(&mut self, range: &RangeInclusive<Duration>) -> Duration {
        let width = nanos(range.end().saturating_sub(*range.start()));
        *range.start() + Duration::from_nanos(self.below(width.saturating_add(1)))
    }
}

/// A duration in nanoseconds; at most 584 years.
#[inline]
pub fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}
