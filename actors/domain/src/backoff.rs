//! The pause between retries, which doubles up to a maximum.

use std::ops::Add;

/// `T` is a duration, or a number of milliseconds. It must be able to hold twice `max`.
#[derive(Clone, Copy, Debug)]
pub struct Backoff<T> {
    pub first: T,
    pub max: T,
}

impl<T: Copy + Ord + Add<Output = T>> Backoff<T> {
    /// Returns the pause that follows `previous`, or else the first one.
    pub fn after(self, previous: Option<T>) -> T {
        previous.map_or(self.first, |pause| pause + pause).min(self.max)
    }

    /// Returns the pause that follows `count` earlier ones.
    pub fn nth(self, count: u32) -> T {
        // No pause needs more doublings to reach its maximum.
        (0..count.min(u64::BITS)).fold(self.after(None), |pause, _| self.after(Some(pause)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_doubles_and_never_exceeds_the_maximum() {
        let backoff = Backoff { first: 250_i64, max: 1_500 };
        assert_eq!([0, 1, 2, 3, 4, u32::MAX].map(|count| backoff.nth(count)), [250, 500, 1_000, 1_500, 1_500, 1_500]);
        assert_eq!([None, Some(250), Some(1_000)].map(|previous| backoff.after(previous)), [250, 500, 1_500]);
        assert_eq!(Backoff { first: 9, max: 5 }.nth(0), 5);
    }
}
