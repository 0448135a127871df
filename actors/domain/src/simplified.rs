//! Simplified Chinese characters, in which searches and imports compare texts.

use std::sync::LazyLock;

/// Traditional and Japanese characters with their simplified ones, sorted.
static SIMPLIFIED: LazyLock<Vec<(char, char)>> = LazyLock::new(|| {
    let lines = include_str!("simplified.txt").lines().filter(|line| !line.starts_with('#'));
    lines.flat_map(str::split_whitespace).filter_map(|pair| pair.chars().next().zip(pair.chars().nth(1))).collect()
});

/// Returns the simplified form of a traditional or Japanese character, and any other one unchanged.
pub fn simplified(letter: char) -> char {
    if letter < '\u{3400}' {
        return letter;
    }

    let at = SIMPLIFIED.binary_search_by_key(&letter, |(from, _)| *from).ok();
    at.and_then(|at| SIMPLIFIED.get(at)).map_or(letter, |(_, to)| *to)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_is_sorted() {
        assert!(SIMPLIFIED.is_sorted());
        assert_eq!(['龍', '龙', 'a'].map(simplified), ['龙', '龙', 'a']);
    }
}
