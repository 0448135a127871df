//! Other spellings of a [folded](crate::text::folded) word: its singular or plural, and typing
//! errors; and the other lengths of a barcode.

/// Minimum length of another form of a word, in characters.
const FORM_CHARS_MIN: usize = 3;

/// An ending, and the one that the word may have in a product. The language of a text is unknown, so
/// all are tried. Plurals that only add letters are found by their beginning.
const ENDINGS: &[&[(&str, &str)]] = &[
    // English
    &[("s", ""), ("es", ""), ("ies", "y"), ("y", "ies"), ("ves", "f"), ("ves", "fe"), ("f", "ves"), ("fe", "ves")],
    &[
        ("mice", "mouse"),
        ("feet", "foot"),
        ("teeth", "tooth"),
        ("geese", "goose"),
        ("men", "man"),
        ("children", "child"),
    ],
    &[("mouse", "mice"), ("foot", "feet"), ("tooth", "teeth"), ("goose", "geese"), ("man", "men")],
    // German and Dutch
    &[("e", ""), ("n", ""), ("en", ""), ("er", "")],
    // French, Spanish and Portuguese
    &[("ux", "u"), ("aux", "al"), ("al", "aux"), ("ces", "z"), ("z", "ces"), ("oes", "ao"), ("ao", "oes")],
    // Italian
    &[("i", "o"), ("o", "i"), ("i", "e"), ("e", "a"), ("a", "e")],
    // Russian
    &[("ы", ""), ("и", ""), ("ы", "а"), ("и", "а"), ("а", "ы"), ("а", "и")],
];

/// Returns the other forms that a word may have. Most of them do not exist, and find nothing.
pub fn other_forms(word: &str) -> Vec<String> {
    // People without umlauts on their keyboard type "ae" for "ä".
    let plain = word.replace("ae", "a").replace("oe", "o").replace("ue", "u");
    let mut forms = vec![plain.clone()];
    for (ending, other) in ENDINGS.iter().copied().flatten() {
        let stems = [word, plain.as_str()].into_iter().filter_map(|word| word.strip_suffix(*ending));
        forms.extend(stems.map(|stem| format!("{stem}{other}")));
    }
    forms.retain(|form| form != word && form.chars().count() >= FORM_CHARS_MIN);
    forms.sort_unstable();
    forms.dedup();
    forms
}

/// Returns a code and, for a barcode, its equals: UPC, EAN-13 and GTIN-14 differ only in leading zeros.
pub fn code_forms(code: &str) -> Vec<String> {
    let lengths = 12..=14;
    if !lengths.contains(&code.len()) || !code.bytes().all(|byte| byte.is_ascii_digit()) {
        return vec![code.to_owned()];
    }
    let digits = code.trim_start_matches('0');
    lengths.filter(|length| *length >= digits.len()).map(|length| format!("{digits:0>length$}")).collect()
}

/// Whether at most one letter is missing, added, wrong, or swapped with the next.
pub fn is_one_error_apart(one: &str, other: &str) -> bool {
    let (mut one, mut other) = (one.chars(), other.chars());
    loop {
        let (from_one, from_other) = (one.as_str(), other.as_str());
        let (first, second) = (one.next(), other.next());
        if first.is_none() || first != second {
            return one.as_str() == other.as_str()
                || one.as_str() == from_other
                || other.as_str() == from_one
                || (one.next() == second && other.next() == first && one.as_str() == other.as_str());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_typing_error_is_forgiven_and_two_are_not() {
        for typed in ["kettle", "ketle", "kettl", "ettle", "kettlee", "kattle", "kettel", "kéttle"] {
            assert!(is_one_error_apart(typed, "kettle") && is_one_error_apart("kettle", typed), "{typed}");
        }
        for typed in ["", "kett", "katle", "ektlte", "cattle"] {
            assert!(!is_one_error_apart(typed, "kettle") && !is_one_error_apart("kettle", typed), "{typed}");
        }
    }
}
