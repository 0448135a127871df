//! `/config/refunds`: when refunds and credits to wallets need approval.

use agora_api_base::{
    documents::only_document,
    endpoint::Endpoint,
    request::{
        checked_body::{Patch, apply},
        inputs::{Omittable, Ranged},
    },
};
use agora_domain::{money::AMOUNT_MINOR_MAX, payments::RefundSettings, people::Permission};
use schemars::JsonSchema;
use serde::Deserialize;

const PATH: &str = "/api/v2/config/refunds";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read::<RefundSettings>(PATH, "getRefundSettings")
            .needs(Permission::SettingsRead)
            .about("Returns when a second person must approve refunds and credits to wallets."),
        only_document::patch::<RefundSettings, RefundSettingsPatch>(PATH, "changeRefundSettings")
            .needs(Permission::SettingsWrite)
            .about("Changes when approval is needed. `null` removes a limit."),
    ]
}

#[apply(Patch)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct RefundSettingsPatch {
    approval_above_minor: Omittable<Option<Ranged<i64, 0, AMOUNT_MINOR_MAX>>>,
    test_money_blocked: Option<bool>,
    wechat_payouts_limited: Omittable<bool>,
    wallet_approval_above_minor: Omittable<Option<Ranged<i64, 0, AMOUNT_MINOR_MAX>>>,
    waived_daily_limit_minor: Omittable<Option<Ranged<i64, 0, AMOUNT_MINOR_MAX>>>,
    refunds_daily_limit_minor: Omittable<Option<Ranged<i64, 0, AMOUNT_MINOR_MAX>>>,
    four_eyes: Omittable<bool>,
    card_sales_limited: Omittable<bool>,
}
