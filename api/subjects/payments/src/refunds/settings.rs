//! `/config/refunds`: when refunds and credits to wallets need approval.

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::Endpoint,
    request::{
        check::Check,
        inputs::{Omittable, Ranged},
    },
    response::problem::ApiResult,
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
        only_document::patch::<RefundSettings, _>(PATH, "changeRefundSettings", RefundSettingsPatch::into_changes)
            .needs(Permission::SettingsWrite)
            .about("Changes when approval is needed. `null` removes a limit."),
    ]
}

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
}

impl RefundSettingsPatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let mut check = Check::default();
        let mut changes = FieldChanges::default();

        changes.read(&mut check, "approval_above_minor", self.approval_above_minor);
        changes.read(&mut check, "wallet_approval_above_minor", self.wallet_approval_above_minor);
        changes.read(&mut check, "waived_daily_limit_minor", self.waived_daily_limit_minor);
        changes.read(&mut check, "refunds_daily_limit_minor", self.refunds_daily_limit_minor);
        changes.set("four_eyes", self.four_eyes.0);
        changes.set("test_money_blocked", self.test_money_blocked);
        changes.set("wechat_payouts_limited", self.wechat_payouts_limited.0);
        changes.done(check)
    }
}
