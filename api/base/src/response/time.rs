//! Times, durations and time zones in requests and responses.

use agora_domain::time::{TimeSpan, Timestamp};
use jiff::{
    SignedDuration,
    civil::Date,
    fmt::rfc2822::DateTimeParser,
    tz::{TimeZone, TimeZoneDatabase},
};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

/// Milliseconds since the Unix epoch, serialized as RFC 3339 in UTC with milliseconds.
#[derive(Clone, Copy, Debug, JsonSchema)]
#[schemars(inline, description = "", with = "Timestamp")]
pub struct Time(pub i64);

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let time = jiff::Timestamp::from_millisecond(self.0).unwrap_or(jiff::Timestamp::MAX);
        if let Some(since_1970) = Timestamp::from_ms(time.as_millisecond()) {
            return since_1970.serialize(serializer);
        }
        serializer.collect_str(&format_args!("{time:.3}"))
    }
}

/// Parses `Retry-After`: a number of seconds, or a date.
pub fn pause_ms(retry_after: &str, now_ms: i64) -> Option<i64> {
    let seconds = retry_after.parse::<i64>().ok().map(|seconds| seconds.saturating_mul(1_000));
    seconds.or_else(|| Some(DateTimeParser::new().parse_timestamp(retry_after).ok()?.as_millisecond() - now_ms))
}

/// Parses a time in RFC 3339, with any offset.
pub fn timestamp(text: &str) -> Option<Timestamp> {
    Timestamp::from_ms(text.parse::<jiff::Timestamp>().ok()?.as_millisecond())
}

/// Parses a duration such as `15m`, or `PT15M` as in ISO 8601.
pub fn time_span(text: &str) -> Option<TimeSpan> {
    if text.starts_with('P') {
        let duration: SignedDuration = text.parse().ok()?;
        return u64::try_from(duration.as_millis()).ok().map(|ms| TimeSpan { ms });
    }
    text.parse().ok()
}

/// Returns the name of a time zone as the IANA database writes it. `None` if there is no such time
/// zone. The database is part of the program, so that all nodes know the same names.
pub fn time_zone_name(text: &str) -> Option<String> {
    TimeZoneDatabase::bundled().get(text).ok()?.iana_name().map(str::to_owned)
}

/// The time zone of the shop, in which its days begin and end.
#[derive(Clone, Debug)]
pub struct ShopZone(TimeZone);

impl ShopZone {
    /// Returns the time zone with an IANA name, or UTC if there is none.
    pub fn named(name: Option<&str>) -> Self {
        Self(name.and_then(|name| TimeZoneDatabase::bundled().get(name).ok()).unwrap_or(TimeZone::UTC))
    }

    /// Returns the beginning of the day that is `days` after the day of a time. All times are in
    /// milliseconds since the Unix epoch.
    pub fn day_start(&self, time_ms: i64, days: i32) -> i64 {
        let day = jiff::Timestamp::from_millisecond(time_ms)
            .unwrap_or(jiff::Timestamp::MAX)
            .to_zoned_datetime(self.0.clone());
        let moved = day.date().checked_add(jiff::Span::new().days(days)).and_then(|date| self.start_of(date));
        moved.unwrap_or(time_ms)
    }

    /// Returns the beginning of the month that is `months` after the month of a time.
    pub fn month_start(&self, time_ms: i64, months: i32) -> i64 {
        let first = self.local(time_ms).date().first_of_month();
        first.checked_add(jiff::Span::new().months(months)).and_then(|date| self.start_of(date)).unwrap_or(time_ms)
    }

    /// Returns the same local time some months and days later. The beginning of a day stays one. A
    /// day that the month lacks, such as 30 February, becomes the beginning of the next month.
    pub fn shifted(&self, time_ms: i64, months: i32, days: i32) -> i64 {
        let local = self.local(time_ms);
        let shift = || -> Result<i64, jiff::Error> {
            let date = local.date().checked_add(jiff::Span::new().months(months))?;
            if date.day() != local.day() {
                return self.start_of(date.tomorrow()?);
            }
            let date = date.checked_add(jiff::Span::new().days(days))?;
            if time_ms == self.day_start(time_ms, 0) {
                return self.start_of(date);
            }
            Ok(self.0.to_timestamp(date.to_datetime(local.time()))?.as_millisecond())
        };
        shift().unwrap_or(time_ms)
    }

    /// Returns the milliseconds by which local time is ahead of UTC.
    pub fn offset_ms(&self, time_ms: i64) -> i64 {
        i64::from(self.local(time_ms).offset().seconds()) * 1_000
    }

    fn local(&self, time_ms: i64) -> jiff::ZonedDateTime {
        jiff::Timestamp::from_millisecond(time_ms).unwrap_or(jiff::Timestamp::MAX).to_zoned_datetime(self.0.clone())
    }

    fn start_of(&self, date: Date) -> Result<i64, jiff::Error> {
        Ok(date.to_zoned_datetime(self.0.clone())?.timestamp().as_millisecond())
    }

    /// Parses a date, which means the whole day in this time zone, or a time in RFC 3339. Returns its
    /// first millisecond, and the first one after it.
    pub fn period(&self, text: &str) -> Option<(i64, i64)> {
        if text.len() == "2026-11-20".len() {
            let date: Date = text.parse().ok()?;
            return Some((self.start_of(date).ok()?, self.start_of(date.tomorrow().ok()?).ok()?));
        }
        timestamp(text).map(|time| (time.ms(), time.ms() + 1))
    }

    /// Parses a time or a date. A date means the first instant of the day or, at the end of a window,
    /// the first instant after it.
    pub fn window_bound(&self, text: &str, is_end: bool) -> Option<Timestamp> {
        timestamp(text).or_else(|| {
            let (first, after) = self.period(text)?;
            Timestamp::from_ms(if is_end { after } else { first })
        })
    }

    /// Returns the instant of a local time that was read as if it were UTC.
    pub fn instant_of(&self, local_ms: i64) -> i64 {
        let local = jiff::Timestamp::from_millisecond(local_ms).map(|time| TimeZone::UTC.to_datetime(time));
        local.and_then(|local| self.0.to_timestamp(local)).map_or(local_ms, |time| time.as_millisecond())
    }

    /// Writes a time as spreadsheets read it, such as `2026-11-20 08:53:20`.
    pub fn local_text(&self, time_ms: i64) -> String {
        self.written(time_ms, "%Y-%m-%d %H:%M:%S")
    }

    /// Writes a time with a pattern of `strftime`.
    pub fn written(&self, time_ms: i64, pattern: &str) -> String {
        let time = jiff::Timestamp::from_millisecond(time_ms).unwrap_or(jiff::Timestamp::MAX);
        time.to_zoned_datetime(self.0.clone()).strftime(pattern).to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_a_number_of_seconds_or_a_date() {
        assert_eq!(pause_ms("120", 0), Some(120_000));
        assert_eq!(pause_ms("Thu, 01 Jan 1970 00:01:00 GMT", 10_000), Some(50_000));
        assert_eq!(pause_ms("soon", 0), None);
    }

    #[test]
    fn times_have_milliseconds_and_end_in_z() {
        let text = |ms| serde_json::to_string(&Time(ms)).unwrap();
        assert_eq!(text(0), "\"1970-01-01T00:00:00.000Z\"");
        assert_eq!(text(1_763_600_000_007), "\"2025-11-20T00:53:20.007Z\"");
        assert_eq!(text(i64::MAX), "\"9999-12-30T22:00:00.999Z\"");
    }

    #[test]
    fn the_domain_writes_times_in_the_same_form() {
        for ms in [0, 951_782_400_000, 1_763_600_000_007, 253_402_207_200_000] {
            let written = serde_json::to_string(&Time(ms)).unwrap();
            assert_eq!(serde_json::to_string(&Timestamp::from_ms(ms)).unwrap(), written);
        }
    }

    #[test]
    fn times_and_durations_are_read_in_every_form_of_the_standards() {
        for text in ["2025-11-20T00:53:20.007Z", "2025-11-20T08:53:20.007+08:00", "2025-11-20t00:53:20.0079z"] {
            assert_eq!(timestamp(text).map(Timestamp::ms), Some(1_763_600_000_007), "{text}");
        }
        for bad in ["", "2025-11-20", "2025-11-20T00:53:20", "1969-12-31T23:59:59Z", "2025-02-30T00:00:00Z", "now"] {
            assert_eq!(timestamp(bad), None, "{bad}");
        }
        for (text, ms) in [("15m", 900_000), ("PT15M", 900_000), ("PT1H30M", 5_400_000), ("250ms", 250)] {
            assert_eq!(time_span(text), Some(TimeSpan { ms }), "{text}");
        }
        for bad in ["", "15", "m", "-5m", "-PT5M", "P", "PT", "15 m", "99999999999999999999d"] {
            assert_eq!(time_span(bad), None, "{bad}");
        }
    }

    #[test]
    fn time_zones_are_those_of_the_iana_database() {
        for (text, name) in [("Asia/Shanghai", "Asia/Shanghai"), ("europe/berlin", "Europe/Berlin"), ("utc", "UTC")] {
            assert_eq!(time_zone_name(text).as_deref(), Some(name));
        }
        for bad in ["", "Asia", "Asia/Atlantis", "+08:00", "Etc/Unknown", "../etc/passwd"] {
            assert_eq!(time_zone_name(bad), None, "{bad}");
        }
    }

    #[test]
    fn a_window_covers_whole_days_of_any_length() {
        for (zone, day, from, until) in [
            ("America/New_York", "2026-03-08", "2026-03-08T05:00:00Z", "2026-03-09T04:00:00Z"),
            ("America/New_York", "2026-11-01", "2026-11-01T04:00:00Z", "2026-11-02T05:00:00Z"),
            // This day began at 01:00.
            ("America/Sao_Paulo", "2018-11-04", "2018-11-04T03:00:00Z", "2018-11-05T02:00:00Z"),
            ("Asia/Shanghai", "2028-02-29", "2028-02-28T16:00:00Z", "2028-02-29T16:00:00Z"),
            ("Asia/Shanghai", "2026-11-11T00:00:00+01:00", "2026-11-10T23:00:00Z", "2026-11-10T23:00:00Z"),
        ] {
            let window = [false, true].map(|is_end| ShopZone::named(Some(zone)).window_bound(day, is_end));
            assert_eq!(window, [from, until].map(timestamp), "{day} in {zone}");
        }
        for bad in ["2026-02-29", "2100-02-29", "1969-12-30", "9999-12-31", "2026-11-11T00:00:00", "20261111"] {
            assert_eq!(ShopZone::named(None).window_bound(bad, true), None, "{bad}");
        }
    }

    #[test]
    fn days_are_those_of_the_shop() {
        let ms = |text: &str| timestamp(text).unwrap().ms();
        let shanghai = ShopZone::named(Some("Asia/Shanghai"));
        let day = (ms("2026-11-19T16:00:00Z"), ms("2026-11-20T16:00:00Z"));
        assert_eq!(shanghai.period("2026-11-20"), Some(day));
        assert_eq!(shanghai.day_start(ms("2026-11-20T15:59:59Z"), 0), day.0);
        assert_eq!(shanghai.day_start(ms("2026-11-20T16:00:00Z"), 0), day.1);
        assert_eq!(shanghai.local_text(day.0), "2026-11-20 00:00:00");
        let time = ms("2026-11-20T08:00:00Z");
        assert_eq!(shanghai.period("2026-11-20T16:00:00+08:00"), Some((time, time + 1)));
        for bad in ["", "2026-11-31", "2026-11", "20 Nov 2026", "2026-11-20T08:00"] {
            assert_eq!(shanghai.period(bad), None, "{bad}");
        }
        // The day on which clocks go back has 25 hours.
        let (from, until) = ShopZone::named(Some("Europe/Berlin")).period("2026-10-25").unwrap();
        assert_eq!(until - from, 25 * 3_600_000);
        assert_eq!(ShopZone::named(None).day_start(time, -1), ms("2026-11-19T00:00:00Z"));
    }
}
