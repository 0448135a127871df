//! Days with a time, as other programs write them, and what the dates of a file say about the order of
//! day and month.

use agora_domain::{time::Timestamp, typed::plain_code};
use jiff::{
    civil::DateTime,
    tz::{Offset, TimeZone},
};

use crate::{
    dates::{self, DAYS_BEFORE_1970, DateOrder, SERIAL_DAYS},
    records::Moment,
};

/// Maximum length of a date with its time, in bytes.
const TEXT_BYTES_MAX: usize = 80;
/// Beginnings of the names of the months in English, German, French, Spanish, Italian, Portuguese, Dutch and Polish.
#[rustfmt::skip]
const MONTHS: [&[&str]; 12] = [
    &["jan", "ene", "gen", "sty"], &["feb", "fév", "fev", "lut"], &["mar", "mär", "mrz", "maa", "mrt"], &["apr", "avr", "abr", "kwi"], &["may", "mai", "mag", "mei", "maj"],
    &["jun", "juin", "giu", "cze"], &["jul", "juil", "lug", "lip"], &["aug", "aoû", "aou", "ago", "sie"], &["sep", "set", "wrz"],
    &["oct", "okt", "ott", "out", "paź"], &["nov", "lis"], &["dec", "dez", "déc", "dic", "gru"],
];
const FILLERS: [&str; 19] =
    ["t", "at", "st", "nd", "rd", "th", "um", "er", "à", "de", "a", "las", "年", "月", "日", "号", "년", "월", "일"];

/// How the dates of a file are read.
#[derive(Clone, Debug)]
pub struct Clock {
    pub order: DateOrder,
    /// Whether the user or the file has decided the order.
    pub is_order_known: bool,
    /// For times without an offset.
    zone: TimeZone,
}

impl Clock {
    pub fn new(order: DateOrder, zone: Option<&str>) -> Self {
        Self {
            order,
            is_order_known: false,
            zone: zone.and_then(|name| TimeZone::get(name).ok()).unwrap_or(TimeZone::UTC),
        }
    }

    /// Returns a day in the form `2026-12-31`, or `None` if the text is no day or could be two.
    pub fn day(&self, text: &str) -> Option<String> {
        let written = WrittenTime::of(text).filter(|written| self.is_order_known || !written.may_swap);
        let civil = written.and_then(|written| written.civil(self.order)).filter(|civil| civil.year() >= 1970);
        civil.map(|civil| civil.date().to_string()).or_else(|| dates::day(text))
    }

    /// Returns `None` if the text is no date from 1970 on. A day without a time means its beginning.
    pub fn read(&self, text: &str) -> Option<Moment> {
        let written = WrittenTime::of(text)?;
        let zone = written.offset.map_or_else(|| self.zone.clone(), TimeZone::fixed);
        Timestamp::from_ms(zone.to_timestamp(written.civil(self.order)?).ok()?.as_millisecond()).map(Moment)
    }
}

/// Returns the day of a text in words, such as `4 March 2026`.
pub fn day_in_words(text: &str, order: DateOrder) -> Option<String> {
    Some(WrittenTime::of(text)?.civil(order)?.strftime("%-d %B %Y").to_string())
}

/// What the dates of a file say about the order of day and month.
#[derive(Debug, Default)]
pub struct DateEvidence {
    has_day_first: bool,
    has_month_first: bool,
    /// A date that depends on the order: one with two meanings, if there is one.
    pub example: Option<String>,
    has_unclear: bool,
}

impl DateEvidence {
    pub fn add(&mut self, text: &str) {
        let Some(written) = WrittenTime::of(text) else { return };
        let [day_first, month_first] = [DateOrder::DayFirst, DateOrder::MonthFirst].map(|order| written.civil(order));
        if day_first == month_first {
            return;
        }
        // `26/03/04` could begin with the year, so the user has to see how it is read.
        self.has_day_first |= month_first.is_none() && !written.has_short_year;
        self.has_month_first |= day_first.is_none();
        let is_unclear = day_first.is_some() && month_first.is_some();
        if self.example.is_none() || is_unclear && !self.has_unclear {
            (self.example, self.has_unclear) = (Some(text.to_owned()), is_unclear);
        }
    }

    /// Returns the order that some dates prove and none contradicts.
    pub fn order(&self) -> Option<DateOrder> {
        match (self.has_day_first, self.has_month_first) {
            (true, false) => Some(DateOrder::DayFirst),
            (false, true) => Some(DateOrder::MonthFirst),
            (true, true) | (false, false) => None,
        }
    }
}

struct WrittenTime {
    year: i16,
    month: i8,
    day: i8,
    /// Whether month and day are the other way round in a file that has the month first.
    may_swap: bool,
    has_short_year: bool,
    time: [i8; 3],
    offset: Option<Offset>,
}

impl WrittenTime {
    fn of(text: &str) -> Option<Self> {
        if text.is_empty() || text.len() > TEXT_BYTES_MAX {
            return None;
        }
        let text = plain_code(text).trim_start_matches('\'').to_lowercase();
        let text = serial_day(&text).unwrap_or(text);
        let hour_at = text.find(':').map(|at| text[..at].trim_end_matches(|sign: char| sign.is_ascii_digit()).len());
        let (date, time) = text.split_at(hour_at.unwrap_or(text.len()));
        let half = [("上午", "am"), ("下午", "pm"), ("午前", "am"), ("午後", "pm")]
            .into_iter()
            .find_map(|(word, half)| Some((date.trim_end().strip_suffix(word)?, half)));
        let (date, half) = half.unwrap_or((date, ""));
        let (time, offset) = if time.is_empty() { ([0; 3], None) } else { time_of_day(&format!("{time}{half}"))? };

        let mut named_month = None;
        for word in date.split(|sign: char| !sign.is_alphabetic()).filter(|word| !word.is_empty()) {
            if !FILLERS.contains(&word) {
                let month = MONTHS.iter().zip(1..).find(|(names, _)| names.iter().any(|name| word.starts_with(name)));
                named_month = Some(month?.1);
            }
        }
        let numbers: Vec<&str> = date.split(|sign: char| !sign.is_ascii_digit()).filter(|n| !n.is_empty()).collect();
        let (year, month, day, may_swap) = match (numbers.as_slice(), named_month) {
            (&[year, day], Some(month)) if year.len() == 4 => (year, month, day, false),
            (&[day, year], Some(month)) => (year, month, day, false),
            (&[all], None) if all.len() == 8 => (&all[..4], all[4..6].parse().ok()?, &all[6..], false),
            (&[year, month, day], None) if year.len() == 4 || date.contains('年') => {
                (year, month.parse().ok()?, day, false)
            }
            (&[day, month, year], None) => (year, month.parse().ok()?, day, !date.contains('.')),
            _ => return None,
        };
        let century = match year.len() {
            2 => 2_000,
            4 => 0,
            _ => return None,
        };
        let (year, day) = (year.parse::<i16>().ok()? + century, day.parse().ok()?);
        Some(Self { year, month, day, may_swap, has_short_year: century > 0, time, offset })
    }

    fn civil(&self, order: DateOrder) -> Option<DateTime> {
        let is_swapped = self.may_swap && order == DateOrder::MonthFirst;
        let (month, day) = if is_swapped { (self.day, self.month) } else { (self.month, self.day) };
        let [hour, minute, second] = self.time;
        DateTime::new(self.year, month, day, hour, minute, second, 0).ok()
    }
}

/// Returns the number of a day in a workbook, such as `46387.5`, as `2026-12-31t12:00:00`.
fn serial_day(text: &str) -> Option<String> {
    let days: f64 = text.replace(',', ".").parse().ok()?;
    if !SERIAL_DAYS.contains(&(days as i64)) {
        return None;
    }
    let seconds = (days * 86_400.0).round() as i64 - DAYS_BEFORE_1970 * 86_400;
    Some(Timestamp::from_ms(seconds * 1_000)?.to_string().get(.."2026-12-31t12:00:00".len())?.to_lowercase())
}

/// Reads a time such as `8:30 pm` or `10:00:00.000 +0800`.
fn time_of_day(text: &str) -> Option<([i8; 3], Option<Offset>)> {
    let end = text.find(|sign: char| !sign.is_ascii_digit() && !":.".contains(sign)).unwrap_or(text.len());
    let numbers = text[..end].split('.').next()?.split(':').map(|number| number.parse().ok());
    let (mut hour, minute, second): (i8, i8, i8) = match *numbers.collect::<Option<Vec<i8>>>()? {
        [hour, minute] => (hour, minute, 0),
        [hour, minute, second] => (hour, minute, second),
        _ => return None,
    };
    let rest = text[end..].replace([' ', '.', ':'], "");
    let mut rest = rest.trim_start_matches("uhr");
    for (half, hours) in [("am", 0), ("pm", 12)] {
        if let Some(after) = rest.strip_prefix(half).filter(|_| hour <= 12) {
            (hour, rest) = (hour % 12 + hours, after);
        }
    }
    let offset = match ["z", "utc", "gmt"].into_iter().find_map(|name| rest.strip_prefix(name)).unwrap_or(rest) {
        _ if rest.is_empty() => None,
        "" => Some(Offset::UTC),
        signed if signed.starts_with(['+', '-']) => {
            let number = i32::from(signed.parse::<i16>().ok()?);
            let minutes = if signed.len() > 3 { number / 100 * 60 + number % 100 } else { number * 60 };
            Some(Offset::from_seconds(minutes * 60).ok()?)
        }
        _ => return None,
    };
    Some(([hour, minute, second], offset))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_without_an_offset_is_in_the_zone_of_the_shop() {
        let clock = Clock::new(DateOrder::MonthFirst, Some("Europe/Berlin"));
        for (text, expected) in [
            ("2026-02-20 10:00:00 +0800", Some("2026-02-20T02:00:00")),
            ("2026-02-20T10:00:00.123-03:30", Some("2026-02-20T13:30:00")),
            ("2026-02-20T10:00:00Z", Some("2026-02-20T10:00:00")),
            ("2026-02-20 10:00 GMT+8", Some("2026-02-20T02:00:00")),
            ("2026-02-20 8:30", Some("2026-02-20T07:30:00")),
            ("2026-07-20 8:30:00 PM", Some("2026-07-20T18:30:00")),
            ("2026-03-29 02:30", Some("2026-03-29T01:30:00")),
            ("3/4/26 12:05 a.m.", Some("2026-03-03T23:05:00")),
            ("3.4.2026, 14:00 Uhr", Some("2026-04-03T12:00:00")),
            ("June 18th, 2026 3:04 pm", Some("2026-06-18T13:04:00")),
            ("1er août 2026", Some("2026-07-31T22:00:00")),
            ("4 de enero de 2026", Some("2026-01-03T23:00:00")),
            ("２０２６年3月4日 下午3：00", Some("2026-03-04T14:00:00")),
            ("20260304", Some("2026-03-03T23:00:00")),
            ("46387.5", Some("2026-12-31T11:00:00")),
            ("2026-02-20 10:00 CST", None),
            ("Jun 18, 2026 purchase", None),
            ("31/12/2026", None),
            ("2026-02-30", None),
            ("0000-00-00 00:00:00", None),
        ] {
            let expected = expected.map(|time| format!("{time}.000Z"));
            assert_eq!(clock.read(text).map(|time| time.to_string()), expected, "{text}");
        }
    }
}
