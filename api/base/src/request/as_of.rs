//! The parameter `as_of`: a point of the shop's past, given as a log index, a time or a day.

use agora_actors::{ReadView, read::ShopPast, spawn_blocking};
use agora_domain::ErrorText;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use crate::{
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters},
    response::{
        problem::{ApiResult, Code, FieldError, Problem, Success},
        reply::Reply,
        time::{ShopZone, Time},
    },
    shared::settings::settings_in,
};

/// The state after one log entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AsOf {
    pub index: u64,
    /// The requested time, or the log time of a requested index. Never in the future.
    pub time_ms: i64,
}

/// Returns the schema of the parameter.
pub fn parameter() -> Value {
    parameters::common_in_query("as_of").unwrap_or_default()
}

/// The fields that only the past of a resource has.
#[derive(Serialize, JsonSchema)]
pub struct PastFields {
    pub as_of_index: u64,
    pub as_of_time: Time,
}

impl Endpoint {
    /// Lets `show` respond on a worker thread if the request has `as_of`. The response has no `ETag`.
    pub fn shows_past(mut self, show: fn(&Call, &mut ShopPast<'_>) -> ApiResult<Value>) -> Self {
        self.wrap(move |call, next| async move {
            if !is_given(&call)? {
                return next(call).await;
            }
            let view = call.view(Reading::One).await?;
            let Some(at) = requested(&call, &view)? else { return next(call).await };
            let respond = move || -> ApiResult<Reply> {
                let mut body = show(&call, &mut view.past(at.index)?)?;
                body["as_of_index"] = at.index.into();
                body["as_of_time"] = json!(Time(at.time_ms));
                Ok(Reply::json(Success::Ok, &body).read(view.index(), view.staleness()))
            };
            spawn_blocking(respond).await.map_err(Problem::storage)?
        });
        self.returns_also::<PastFields>().may_fail_with(&[Code::AsOfOutOfRange])
    }
}

/// Whether a request is for the past.
///
/// # Errors
/// 400 for an invalid query.
pub fn is_given(call: &Call) -> ApiResult<bool> {
    Ok(call.query()?.given("as_of").is_some())
}

/// Returns the `as_of` of a request, with days in the shop's time zone.
///
/// # Errors
/// Those of [`parse`].
pub fn requested(call: &Call, view: &ReadView) -> ApiResult<Option<AsOf>> {
    if !is_given(call)? {
        return Ok(None);
    }
    read(call, view, &ShopZone::named(settings_in(view, &call.api.shop)?.time_zone.as_deref()))
}

/// Returns `None` if the query has no `as_of`.
///
/// # Errors
/// Those of [`parse`].
pub fn read(call: &Call, view: &ReadView, zone: &ShopZone) -> ApiResult<Option<AsOf>> {
    call.query()?.given("as_of").map(|text| parse(text, view, zone, call.api.shop.now_ms())).transpose()
}

/// Parses a log index, a time, or a day, which means its end. Today means now.
///
/// # Errors
/// 400 for any other text, for an index after that of `view`, and for the future.
pub fn parse(text: &str, view: &ReadView, zone: &ShopZone, now_ms: i64) -> ApiResult<AsOf> {
    let invalid =
        |code: &'static str, message: ErrorText| Problem::invalid(FieldError::parameter("as_of", code, message));
    if let Ok(index) = text.parse::<u64>() {
        if index > view.index() {
            return Err(invalid(
                "OUT_OF_RANGE",
                ErrorText::new("as_of must be a log index up to {max}").with("max", view.index()),
            ));
        }
        return Ok(AsOf { index, time_ms: log_time(view, index)? });
    }
    // An unescaped `+` of an offset arrives as a space.
    let Some((first_ms, after_ms)) = zone.period(text).or_else(|| zone.period(&text.replace(' ', "+"))) else {
        let message = "as_of must be a log index, a day such as 2026-11-20, or a time in RFC 3339";
        return Err(invalid("INVALID", message.into()));
    };
    let present_ms = now_ms.max(view.state().log_time_ms);
    if first_ms > present_ms {
        return Err(invalid("OUT_OF_RANGE", "as_of must not be in the future".into()));
    }
    let time_ms = (after_ms - 1).min(present_ms);
    Ok(AsOf { index: view.index_at(time_ms)?, time_ms })
}

/// Returns the log time of the last entry with events up to `index`; 0 before the first.
///
/// # Errors
/// 500 if the rows cannot be read.
pub fn log_time(view: &ReadView, index: u64) -> ApiResult<i64> {
    Ok(view.time_at(index)?.unwrap_or(0))
}

/// Returns the problem for an object that was created after the requested entry.
pub fn not_yet(kind: &'static str, id: impl std::fmt::Display, past: &ShopPast<'_>) -> Box<Problem> {
    let mut problem = Problem::not_found(kind, id.to_string());
    problem.detail = format!("{kind} {id} did not exist yet at log index {}", past.index()).into();
    problem
}
