//! Tables for pairs of small numbers. Neighbours are close in memory, which makes them several times as fast
//! as a large hash table.

use std::{collections::HashMap, hint::black_box};

/// Maximum number of values in the arrays of a grid of keys, such as agents and regions.
pub const KEY_PAIRS_MAX: usize = 100_000;
/// Number of values by which a line grows, and as which it counts itself.
const LINE_STEP: usize = 8;

pub type NumberMap<K, V> = HashMap<K, V, ahash::RandomState>;

/// Has an array for each line while there is room, and further values in a hash table.
pub struct PairGrid<T> {
    absent: T,
    lines: Vec<Vec<T>>,
    /// Number of values by which the arrays can still grow.
    room: usize,
    /// The room that is kept for the lines that have begun. The first ones are mostly the busiest.
    reserve: usize,
    others: NumberMap<(u32, u32), T>,
}

impl<T: Copy + PartialEq> PairGrid<T> {
    pub fn new(absent: T, room: usize) -> Self {
        Self { absent, lines: Vec::new(), room, reserve: room / 2, others: NumberMap::default() }
    }

    #[inline]
    pub fn value(&mut self, line: u32, at: u32) -> &mut T {
        if self.lines.get(line as usize).is_some_and(|values| (at as usize) < values.len()) {
            return &mut self.lines[line as usize][at as usize];
        }
        self.value_beyond_arrays(line, at)
    }

    /// A line that was refused once never grows again, so no pair is in both places.
    #[inline(never)]
    fn value_beyond_arrays(&mut self, line: u32, at: u32) -> &mut T {
        let lines = self.lines.len().max(line as usize + 1);
        let length = (at as usize + 1).next_multiple_of(LINE_STEP);
        let old_length = self.lines.get(line as usize).map_or(0, Vec::len);
        let may_grow = old_length > 0 || self.room > self.reserve;
        if may_grow {
            self.room = self.room.saturating_sub((lines - self.lines.len()) * LINE_STEP + length - old_length);
        }
        if !may_grow || self.room == 0 {
            return self.others.entry((line, at)).or_insert(self.absent);
        }

        self.lines.resize_with(lines, Vec::new);
        let values = &mut self.lines[line as usize];
        values.resize(length, self.absent);
        &mut values[at as usize]
    }

    /// Loads values into the processor's cache. In so short a loop, it waits for many of them at once.
    pub fn prefetch(&self, pairs: impl Iterator<Item = (u32, u32)>) {
        let values = pairs.filter_map(|(line, at)| self.lines.get(line as usize)?.get(at as usize));
        black_box(values.filter(|value| **value == self.absent).count());
    }

    /// Returns the values that are not absent, after their line and position.
    pub fn entries(&self) -> impl Iterator<Item = (u32, u32, T)> {
        let lines = (0..).zip(&self.lines);
        let of_arrays = lines.flat_map(|(line, values)| (0..).zip(values).map(move |(at, value)| (line, at, *value)));
        let others = self.others.iter().map(|(&(line, at), value)| (line, at, *value));
        of_arrays.chain(others).filter(|(.., value)| *value != self.absent)
    }
}

/// Numbers pairs from 0, in the order in which they first occur.
pub struct PairNumbering {
    numbers: PairGrid<u32>,
    pairs: Vec<(u32, u32)>,
}

impl PairNumbering {
    pub fn new(room: usize) -> Self {
        Self { numbers: PairGrid::new(u32::MAX, room), pairs: Vec::new() }
    }

    pub fn count(&self) -> usize {
        self.pairs.len()
    }

    pub fn pairs(&self) -> &[(u32, u32)] {
        &self.pairs
    }

    #[inline]
    pub fn number(&mut self, line: u32, at: u32) -> u32 {
        let number = self.numbers.value(line, at);
        if *number == u32::MAX {
            *number = self.pairs.len() as u32;
            self.pairs.push((line, at));
        }
        *number
    }

    /// Returns the pairs by their numbers, and begins again at 0.
    pub fn take(&mut self) -> Vec<(u32, u32)> {
        for &(line, at) in &self.pairs {
            *self.numbers.value(line, at) = u32::MAX;
        }
        self.numbers.others.clear();
        std::mem::take(&mut self.pairs)
    }
}
