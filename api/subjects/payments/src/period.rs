//! The times to which a list or an export of money is restricted.

use std::ops::Range;

use agora_api_base::{
    endpoint::Call,
    response::{problem::ApiResult, time::ShopZone},
    shared::settings::settings_in,
};

pub struct Period {
    /// In milliseconds since the Unix epoch.
    pub times: Range<i64>,
    /// The shop's time zone, in which dates are meant.
    pub zone: ShopZone,
}

impl Period {
    /// Reads `created_gte`, `created_lt` and `created_lte`.
    ///
    /// # Errors
    /// 400 for a value that is neither a date nor a time.
    pub fn of(call: &Call) -> ApiResult<Self> {
        let query = call.query()?;
        let settings = settings_in(&call.api.shop.read_local()?, &call.api.shop)?;
        let zone = ShopZone::named(settings.time_zone.as_deref());
        let read =
            |name| query.read_given(name, "a date such as 2026-11-20, or a time in RFC 3339", |text| zone.period(text));
        let start = read("created_gte")?.map_or(i64::MIN, |(first, _)| first);
        let ends = [read("created_lt")?.map(|(first, _)| first), read("created_lte")?.map(|(_, after)| after)];
        Ok(Self { times: start..ends.into_iter().flatten().min().unwrap_or(i64::MAX), zone })
    }
}
