//! Days, as other programs write them.

use agora_domain::time::Timestamp;

/// Days that are taken for the number of a day in a workbook: 1982 to 2064.
pub const SERIAL_DAYS: std::ops::Range<i64> = 30_000..60_000;
/// The number of 1 January 1970 in a workbook.
pub const DAYS_BEFORE_1970: i64 = 25_569;

/// Whether `3/4/2026` is in April or in March.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DateOrder {
    DayFirst,
    MonthFirst,
}

impl DateOrder {
    pub fn name(self) -> &'static str {
        match self {
            Self::DayFirst => "dmy",
            Self::MonthFirst => "mdy",
        }
    }
}

/// The text is not the name of an order of day and month.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not an order of day and month: expected dmy (31/12/2026) or mdy (12/31/2026)")]
pub struct BadDateOrder;

impl std::str::FromStr for DateOrder {
    type Err = BadDateOrder;

    fn from_str(text: &str) -> Result<Self, BadDateOrder> {
        [Self::DayFirst, Self::MonthFirst].into_iter().find(|order| order.name() == text.trim()).ok_or(BadDateOrder)
    }
}

/// Returns a day in the form `2026-12-31`, or `None` if the text is no day or could be two.
///
/// The year comes first, or last after a day with points. Between slashes the month can be first or
/// second, which only numbers above 12 and a time such as `10:42 AM` decide. A workbook contains the
/// number of days since the end of 1899.
pub fn day(text: &str) -> Option<String> {
    let text = text.trim().trim_start_matches('\'');
    let end = text.find(|letter: char| !letter.is_ascii_digit() && !"-./".contains(letter)).unwrap_or(text.len());
    let (date, time) = text.split_at(end);
    let whole = date.split('.').next().and_then(|days| days.parse::<i64>().ok());
    if let Some(days) = whole.filter(|days| SERIAL_DAYS.contains(days) && time.is_empty()) {
        let day = Timestamp::from_ms((days - DAYS_BEFORE_1970) * 86_400_000)?;
        return Some(day.to_string().chars().take("2026-12-31".len()).collect());
    }
    let mark = date.chars().find(|letter| !letter.is_ascii_digit())?;
    let numbers: Vec<u32> = date.split(mark).map(|part| part.parse().ok()).collect::<Option<_>>()?;
    let &[first, second, third] = numbers.as_slice() else { return None };
    let is_american = time.to_ascii_uppercase().trim_end().ends_with(['M']) && time.contains(':');
    let (year, month, day) = match mark {
        _ if first > 99 => (first, second, third),
        '.' => (third, second, first),
        '/' if is_american || second > 12 => (third, first, second),
        '/' if first > 12 || first == second => (third, second, first),
        _ => return None,
    };
    let year = if year < 100 { year + 2_000 } else { year };
    let date = format!("{year:04}-{month:02}-{day:02}");
    format!("{date}T00:00:00.000Z").parse::<Timestamp>().is_ok().then_some(date)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_has_one_meaning_or_none() {
        for (text, expected) in [
            ("2030-01-01 0:00:00", Some("2030-01-01")),
            ("2026-11-01T00:00+01:00", Some("2026-11-01")),
            ("'2026-12-31", Some("2026-12-31")),
            ("2026/1/9", Some("2026-01-09")),
            ("31.12.2026", Some("2026-12-31")),
            ("2/26/19, 10:42 AM", Some("2019-02-26")),
            ("3/4/19, 10:42 AM", Some("2019-03-04")),
            ("26/2/2019", Some("2019-02-26")),
            ("5/5/2019", Some("2019-05-05")),
            ("46387", Some("2026-12-31")),
            ("46387.5", Some("2026-12-31")),
            ("3/4/2019", None),
            ("2026-02-30", None),
            ("01-02-2026", None),
            ("soon", None),
            ("", None),
        ] {
            assert_eq!(day(text).as_deref(), expected, "{text}");
        }
    }
}
