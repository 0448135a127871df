//! The time of another server, from the `Date` header of any response.

use std::{sync::Arc, time::Duration};

use http::header::{AGE, DATE, HeaderMap};
use jiff::fmt::rfc2822::DateTimeParser;
use rustls::{pki_types::UnixTime, time_provider::TimeProvider};

use crate::{
    client::{OutboundClient, http_client},
    targets::{TargetClient, TargetRules},
};

#[derive(Debug)]
struct AssumedTime(UnixTime);

impl TimeProvider for AssumedTime {
    fn current_time(&self) -> Option<UnixTime> {
        Some(self.0)
    }
}

/// Returns the time of the server at `address`, in milliseconds since the Unix epoch. Its certificate must be
/// valid at `assumed_ms`, because this host's clock is in question.
pub async fn witnessed_ms(
    outbound: &OutboundClient,
    rules: TargetRules,
    address: &str,
    assumed_ms: i64,
) -> Option<i64> {
    let assumed = UnixTime::since_unix_epoch(Duration::from_millis(assumed_ms.try_into().ok()?));
    let mut tls = outbound.tls();
    tls.time_provider = Arc::new(AssumedTime(assumed));

    let proxied = outbound.through_proxy().map(|client| client.tls_backend_preconfigured(tls.clone()).build());
    let client = TargetClient::build(rules, http_client().tls_backend_preconfigured(tls), proxied.transpose().ok()?);
    let response = client.get(address).await.ok()?.send().await.ok()?;
    date_ms(response.headers())
}

/// A cache repeats the date of the response that it has stored, so such a response shows nothing.
fn date_ms(headers: &HeaderMap) -> Option<i64> {
    if headers.get(AGE).is_some_and(|age| age != "0") {
        return None;
    }

    let date = DateTimeParser::new().parse_timestamp(headers.get(DATE)?).ok()?;
    Some(date.as_millisecond())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_fresh_response_with_a_valid_date_is_a_witness() {
        let read = |date: &str, age: &str| {
            date_ms(&HeaderMap::from_iter([(DATE, date.parse().unwrap()), (AGE, age.parse().unwrap())]))
        };
        assert_eq!(read("Thu, 01 Jan 1970 00:01:00 GMT", "0"), Some(60_000));
        assert_eq!(read("Thu, 01 Jan 1970 00:01:00 GMT", "86400"), None);
        assert_eq!(read("yesterday", "0"), None);
        assert_eq!(date_ms(&HeaderMap::new()), None);
    }
}
