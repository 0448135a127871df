//! `/config/refunds`: when refunds and credits to wallets need approval.

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::Endpoint,
    request::{
        check::Check,
        fields::{Whole, nullable, present},
    },
    response::{
        problem::ApiResult,
        schema::{body, boolean, maybe_whole, object},
    },
};
use agora_domain::{money::AMOUNT_MINOR_MAX, payments::RefundSettings, people::Permission};
use serde::Deserialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/config/refunds";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read::<RefundSettings>(PATH, "getRefundSettings")
            .needs(Permission::SettingsRead)
            .about("Returns when a second person must approve refunds and credits to wallets.")
            .gives("RefundSettings"),
        only_document::patch::<RefundSettings, _>(PATH, "changeRefundSettings", RefundSettingsPatch::into_changes)
            .needs(Permission::SettingsWrite)
            .about("Changes when approval is needed. `null` removes a limit.")
            .takes("RefundSettingsPatch")
            .gives("RefundSettings"),
    ]
}

pub fn schemas() -> Value {
    let fields = |limit| {
        [
            (limit, maybe_whole(0, AMOUNT_MINOR_MAX)),
            ("wallet_approval_above_minor?", maybe_whole(0, AMOUNT_MINOR_MAX)),
            ("waived_daily_limit_minor?", maybe_whole(0, AMOUNT_MINOR_MAX)),
            ("refunds_daily_limit_minor?", maybe_whole(0, AMOUNT_MINOR_MAX)),
            ("four_eyes?", boolean()),
            ("test_money_blocked?", boolean()),
            ("wechat_payouts_limited?", boolean()),
        ]
    };
    json!({
        "RefundSettings": only_document::schema(object(fields("approval_above_minor"))),
        "RefundSettingsPatch": body(fields("approval_above_minor?")),
    })
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct RefundSettingsPatch {
    /// `Some(None)` removes the limit.
    #[serde(default, deserialize_with = "nullable")]
    approval_above_minor: Option<Option<Whole>>,
    test_money_blocked: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    wechat_payouts_limited: Option<bool>,
    #[serde(default, deserialize_with = "nullable")]
    wallet_approval_above_minor: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    waived_daily_limit_minor: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    refunds_daily_limit_minor: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "present")]
    four_eyes: Option<bool>,
}

impl RefundSettingsPatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        for (name, given) in [
            ("approval_above_minor", self.approval_above_minor),
            ("wallet_approval_above_minor", self.wallet_approval_above_minor),
            ("waived_daily_limit_minor", self.waived_daily_limit_minor),
            ("refunds_daily_limit_minor", self.refunds_daily_limit_minor),
        ] {
            changes.set(name, given.map(|minor| check.whole(format_args!("/{name}"), minor?, 0, AMOUNT_MINOR_MAX)));
        }
        changes.set("four_eyes", self.four_eyes);
        changes.set("test_money_blocked", self.test_money_blocked);
        changes.set("wechat_payouts_limited", self.wechat_payouts_limited);
        changes.done(check)
    }
}
