//! `/automations/try`: the past orders on which an automation would have had an effect.

use agora_actors::spawn_blocking;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, SentBody},
    forms::{NewBody, RuleWrite},
    request::{headers::Reading, parameters::with_default},
    response::{
        problem::{ApiResult, FieldError, Problem},
        schema::{about, whole},
        typed::Json,
    },
};
use agora_api_pricing::conditions::{ConditionTrialResult, TRIALS, check_sees_people, trial_result};
use agora_domain::{ErrorText, OrderId, Uid, automations::Automation, people::Permission, time::DAY_MS};
use http::Method;

use crate::form::{FORM, variables_of};

const DAYS_DEFAULT: i64 = 30;
const DAYS_MAX: i64 = 3_650;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/automations/try", "tryAutomation", try_automation)
            .needs(Permission::OrdersRead)
            .requires(Access::Shop)
            .about("Replays up to 1,000 past orders, newest first, up to an automation's first effect. It changes nothing.")
            .reads(&["days", "cursor"])
            .describes(|name| {
                let days = about(whole(1, DAYS_MAX), "The age of the oldest order that is tried.");
                (name == "days").then(|| with_default(days, DAYS_DEFAULT))
            }),
    ]
}

async fn try_automation(call: Call, sent: SentBody<NewBody<Automation>>) -> ApiResult<Json<ConditionTrialResult>> {
    let automation = RuleWrite::new(&call, &sent).await?.content(&FORM)?;
    if automation.is_about_carts() {
        return Err(Problem::invalid(FieldError::body("/trigger", "INVALID", "must be about orders for a trial")));
    }
    if automation.permissions.contains(&Permission::CustomersRead) {
        check_sees_people(&call)?;
    }

    let now_ms = call.api.shop.now_ms();
    let query = call.query()?;
    let days = query.read("days", ErrorText::new("a whole number from 1 to {max}").with("max", DAYS_MAX), |text| {
        text.parse::<i64>().ok().filter(|days| (1..=DAYS_MAX).contains(days))
    })?;
    let cursor =
        query.read_given("cursor", "the next_cursor of a trial", |text| OrderId::parse_number_or_id(text).ok())?;
    let start = Uid::new((now_ms - days.unwrap_or(DAYS_DEFAULT) * DAY_MS).max(0), 0, 0).0;
    let end = cursor.map_or(u128::MAX, |order| order.0.0.max(start));

    let slot = TRIALS.take(&call.api).await;
    let view = call.view(Reading::One).await?;
    let rules = call.api.shop.rules()?;
    let work = spawn_blocking(move || {
        let _slot = slot;
        let findings = view.try_automation(&rules, &automation, start..end, now_ms)?;
        let result = trial_result(&view, &variables_of(&automation, &rules.fields), &findings, start..u128::MAX)?;
        Ok(Json::new(&result).read(&view))
    });
    work.await.map_err(Problem::storage)?
}
