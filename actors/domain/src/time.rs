//! Times and durations as documents contain them: text, in the form that the API returns.
//!
//! This crate must not use a time library, because those read the clock and the time zones of the
//! machine. Only UTC is needed here.

use std::{fmt, str::FromStr};

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::text_parser::parse_text;

pub const MINUTE_MS: i64 = 60_000;
pub const HOUR_MS: i64 = 60 * MINUTE_MS;
pub const DAY_MS: i64 = 24 * HOUR_MS;
/// The last millisecond of the year 9999, which RFC 3339 can still represent.
const TIMESTAMP_MS_MAX: i64 = 253_402_300_799_999;

/// A point in time from 1970 to 9999, written as `2026-11-10T16:00:00.000Z`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("format" = "date-time"))]
pub struct Timestamp(i64);

impl Timestamp {
    /// Returns `None` if the time is before 1970 or after 9999.
    pub fn from_ms(unix_ms: i64) -> Option<Self> {
        (0..=TIMESTAMP_MS_MAX).contains(&unix_ms).then_some(Self(unix_ms))
    }

    /// Returns the nearest time from 1970 to 9999.
    pub fn clamped(unix_ms: i64) -> Self {
        Self(unix_ms.clamp(0, TIMESTAMP_MS_MAX))
    }

    /// Returns a time in seconds since the Unix epoch. After 9999, it is the end of that year.
    pub fn from_s(unix_s: u64) -> Self {
        let unix_ms = i64::try_from(unix_s.saturating_mul(1_000)).unwrap_or(i64::MAX);
        Self(unix_ms.min(TIMESTAMP_MS_MAX))
    }

    /// Milliseconds since the Unix epoch.
    pub fn ms(self) -> i64 {
        self.0
    }

    /// Every document that is read or written needs this, and `write!` pads numbers slowly.
    fn ascii(self) -> [u8; 24] {
        let (year, month, day) = date(self.0 / DAY_MS);
        let ms = self.0 % DAY_MS;
        let mut text = *b"0000-00-00T00:00:00.000Z";
        let mut write_pair = |at: usize, number: i64| {
            let [number, ..] = number.to_le_bytes();
            text[at] = b'0' + number / 10;
            text[at + 1] = b'0' + number % 10;
        };

        write_pair(0, year / 100);
        write_pair(2, year % 100);
        write_pair(5, month);
        write_pair(8, day);
        write_pair(11, ms / HOUR_MS);
        write_pair(14, ms / MINUTE_MS % 60);
        write_pair(17, ms / 1_000 % 60);
        write_pair(20, ms % 1_000 / 10);
        write_pair(21, ms % 100);
        text
    }
}

/// Returns year, month and day of a day since the Unix epoch (H. Hinnant, `civil_from_days`).
fn date(day: i64) -> (i64, i64, i64) {
    // Years begin in March here, so that the leap day is the last day of a year.
    let day = day + 719_468;
    let (era, day_of_era) = (day.div_euclid(146_097), day.rem_euclid(146_097));
    let year_of_era = (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let from_march = (5 * day_of_year + 2) / 153;
    let month = if from_march < 10 { from_march + 3 } else { from_march - 9 };
    let year = year_of_era + era * 400 + i64::from(month <= 2);
    (year, month, day_of_year - (153 * from_march + 2) / 5 + 1)
}

/// Returns the day since the Unix epoch; the reverse of [`date`].
fn day((year, month, day): (i64, i64, i64)) -> i64 {
    let year = year - i64::from(month <= 2);
    let (era, year_of_era) = (year.div_euclid(400), year.rem_euclid(400));
    let from_march = if month > 2 { month - 3 } else { month + 9 };
    let day_of_year = (153 * from_march + 2) / 5 + day - 1;
    era * 146_097 + year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year - 719_468
}

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(str::from_utf8(&self.ascii()).map_err(|_| fmt::Error)?)
    }
}

/// The text is not a timestamp of the form that [`Timestamp`] is written in.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a timestamp: expected UTC with milliseconds, such as 2026-11-10T16:00:00.000Z")]
pub struct BadTimestamp;

impl FromStr for Timestamp {
    type Err = BadTimestamp;

    fn from_str(text: &str) -> Result<Self, BadTimestamp> {
        let number = |from: usize, to: usize| text.get(from..to)?.parse::<u32>().ok().map(i64::from);
        let read = || {
            let date = (number(0, 4)?, number(5, 7)?, number(8, 10)?);
            let seconds = number(11, 13)? * 3_600 + number(14, 16)? * 60 + number(17, 19)?;
            Self::from_ms(day(date) * DAY_MS + seconds * 1_000 + number(20, 23)?)
        };
        // A text with another separator or a date that does not exist is written differently.
        read().filter(|time| time.ascii() == text.as_bytes()).ok_or(BadTimestamp)
    }
}

/// A duration, written as a whole number of its largest possible unit: `15m`, `90s`, `2d`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, JsonSchema)]
#[schemars(inline, description = "", with = "String")]
pub struct TimeSpan {
    pub ms: u64,
}

/// Units with their length in milliseconds, the largest first.
const UNITS: [(&str, u64); 5] = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

impl fmt::Display for TimeSpan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let fits = |(_, unit_ms): &&(&str, u64)| self.ms > 0 && self.ms.is_multiple_of(*unit_ms);
        let (unit, unit_ms) = UNITS.iter().find(fits).unwrap_or(&("s", 1_000));
        write!(f, "{}{unit}", self.ms / unit_ms)
    }
}

/// The text is not a duration.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a duration: expected a whole number and a unit (ms, s, m, h, d), such as 15m")]
pub struct BadTimeSpan;

impl FromStr for TimeSpan {
    type Err = BadTimeSpan;

    fn from_str(text: &str) -> Result<Self, BadTimeSpan> {
        let (number, unit) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
        let unit_ms = UNITS.iter().find(|(name, _)| *name == unit).map(|(_, unit_ms)| *unit_ms);
        let ms = number.parse::<u64>().ok().zip(unit_ms).and_then(|(number, unit_ms)| number.checked_mul(unit_ms));
        ms.map(|ms| Self { ms }).ok_or(BadTimeSpan)
    }
}

impl Serialize for Timestamp {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Timestamp {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        parse_text(deserializer, str::parse)
    }
}

impl Serialize for TimeSpan {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for TimeSpan {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        parse_text(deserializer, str::parse)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn timestamps_are_rfc_3339_in_utc() {
        for (ms, text) in [
            (0, "1970-01-01T00:00:00.000Z"),
            (951_782_400_000, "2000-02-29T00:00:00.000Z"),
            (1_794_326_400_001, "2026-11-10T16:00:00.001Z"),
            (TIMESTAMP_MS_MAX, "9999-12-31T23:59:59.999Z"),
        ] {
            let time = Timestamp::from_ms(ms).unwrap();
            assert_eq!((time.to_string().as_str(), text.parse()), (text, Ok(time)));
        }
        assert_eq!((Timestamp::from_ms(-1), Timestamp::from_ms(TIMESTAMP_MS_MAX + 1)), (None, None));
        for bad in [
            "",
            "2026-11-10",
            "2026-11-10T16:00:00Z",
            "2026-02-29T00:00:00.000Z",
            "2026-11-10T24:00:00.000Z",
            "2026-11-10 16:00:00.000Z",
            "+026-11-10T16:00:00.000Z",
            "2026-11-10T16:00:00.000Zz",
            "二〇二六年十一月十日十六时",
        ] {
            assert_eq!(bad.parse::<Timestamp>(), Err(BadTimestamp), "{bad}");
        }
    }

    #[test]
    fn durations_have_their_largest_unit() {
        for (ms, text) in [(0, "0s"), (1, "1ms"), (90_000, "90s"), (900_000, "15m"), (172_800_000, "2d")] {
            assert_eq!((TimeSpan { ms }.to_string().as_str(), text.parse()), (text, Ok(TimeSpan { ms })));
        }
        assert_eq!("1440m".parse(), Ok(TimeSpan { ms: 86_400_000 }));
        for bad in ["", "15", "m", "-1m", "1.5h", "15 m", "99999999999999999d"] {
            assert_eq!(bad.parse::<TimeSpan>(), Err(BadTimeSpan), "{bad}");
        }
    }

    proptest! {
        #[test]
        fn every_timestamp_is_read_as_it_was_written(ms in 0..=TIMESTAMP_MS_MAX) {
            let time = Timestamp::from_ms(ms).unwrap();
            prop_assert_eq!(time.to_string().parse(), Ok(time));
        }
    }
}
