//! Suggestions for misspelt names.

/// Maximum number of characters of a word that are compared.
const COMPARED_CHARS_MAX: usize = 100;

/// Returns the most similar name, unless more than half of it differs.
pub fn closest<'a>(word: &str, known: &[&'a str]) -> Option<&'a str> {
    let word: String = word.chars().take(COMPARED_CHARS_MAX).collect();
    let (edits, name) = known.iter().map(|name| (edit_distance(&word, name), *name)).min()?;
    (edits <= name.len().div_ceil(2)).then_some(name)
}

/// The Levenshtein distance: the number of letters to change, add or remove. Both texts must be
/// short, because the time is proportional to the product of their lengths.
pub fn edit_distance(left: &str, right: &str) -> usize {
    let right: Vec<char> = right.chars().collect();
    let mut row: Vec<usize> = (0..=right.len()).collect();
    for (at, letter) in left.chars().enumerate() {
        let mut diagonal = row[0];
        row[0] = at + 1;
        for (column, other) in right.iter().enumerate() {
            let changed = diagonal + usize::from(letter != *other);
            diagonal = row[column + 1];
            row[column + 1] = changed.min(row[column] + 1).min(diagonal + 1);
        }
    }
    row[right.len()]
}
