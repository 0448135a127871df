//! The products that a merchant has enabled at a payment provider.

use std::ops::Not;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::payment_request::PaymentScene;
use crate::{
    document::{CodedRefusal, RefusalCode},
    form,
    money::{AMOUNT_MINOR_MAX, Money},
    payment_method::PaymentMethod,
};

/// The numbers of monthly payments that Alipay accepts.
pub const HUABEI_MONTHS: [u8; 3] = [3, 6, 12];
/// WeChat Pay's limits for an AppID, the id of a transfer's scene, and the parts of a statement about it.
pub const APP_ID_CHARS_MAX: usize = 32;
pub const SCENE_ID_CHARS_MAX: usize = 36;
pub const INFO_TYPE_CHARS_MAX: usize = 15;
pub const INFO_CONTENT_CHARS_MAX: usize = 32;
/// Maximum number of AppIDs in an option.
pub const APPS_MAX: usize = 50;
/// Maximum number of statements about a transfer.
pub const INFOS_MAX: usize = 5;
/// The range of a limit of transfers, in fen: WeChat Pay's smallest transfer, and its limit for a month.
pub const LIMIT_MINOR_MIN: i64 = 10;
pub const LIMIT_MINOR_MAX: i64 = 3_000_000_000;

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(with = "i64", extend("enum" = HUABEI_MONTHS))]
pub struct HuabeiMonths(pub u8);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AccountOptions {
    /// The scenes that the contract includes. Default: all of the provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Vec<PaymentScene>", length(min = 1))]
    pub scenes: Option<Vec<PaymentScene>>,
    /// Alipay's instalment plans (花呗分期) that buyers can choose.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub huabei: Vec<HuabeiPlan>,
    /// Whether Alipay's QR codes use the product 订单码支付 instead of 当面付.
    #[serde(skip_serializing_if = "Not::not")]
    pub order_codes: bool,
    /// The AppIDs that are linked to the merchant at WeChat Pay, besides `app_id` of the keys.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = APPS_MAX), inner(length(min = 1, max = APP_ID_CHARS_MAX)))]
    pub app_ids: Vec<String>,
    /// The mini programs whose shipments the shop reports to WeChat (订单发货管理).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = APPS_MAX), inner(length(min = 1, max = APP_ID_CHARS_MAX)))]
    pub shipping_app_ids: Vec<String>,
    /// The purpose of payouts through WeChat Pay. Default: `1005` (佣金报酬).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "TransferScene")]
    pub transfer_scene: Option<TransferScene>,
    /// The limits that WeChat Pay has granted for payouts (转账额度). Default: ¥200 and ¥2,000 under
    /// the protection `wechat_payouts_limited`, otherwise none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "TransferLimits")]
    pub transfer_limits: Option<TransferLimits>,
}

/// The amounts that WeChat Pay lets a merchant transfer (转账额度), in fen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferLimits {
    /// The largest transfer, in fen.
    #[schemars(range(min = LIMIT_MINOR_MIN, max = LIMIT_MINOR_MAX))]
    pub max_minor: i64,
    /// The largest sum for one payee in a day of China, in fen.
    #[schemars(range(min = LIMIT_MINOR_MIN, max = LIMIT_MINOR_MAX))]
    pub daily_limit_minor: i64,
}

/// The limits of a company that has not applied for higher ones.
impl Default for TransferLimits {
    fn default() -> Self {
        Self { max_minor: 20_000, daily_limit_minor: 200_000 }
    }
}

/// The purpose for which WeChat Pay lets a merchant pay people (转账场景).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferScene {
    /// The id of a scene that WeChat Pay has granted to the merchant (转账场景).
    #[schemars(length(min = 1, max = SCENE_ID_CHARS_MAX))]
    pub scene_id: String,
    /// The statements that the scene requires. Payees do not see them.
    #[schemars(length(max = INFOS_MAX))]
    pub report_infos: Vec<SceneDetail>,
}

/// A statement about a transfer. The scene prescribes the types, and the merchant words the contents.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SceneDetail {
    /// The name that the scene prescribes, such as `岗位类型`.
    #[schemars(length(min = 1, max = INFO_TYPE_CHARS_MAX))]
    pub info_type: String,
    /// The merchant's own words.
    #[schemars(length(min = 1, max = INFO_CONTENT_CHARS_MAX))]
    pub info_content: String,
}

/// The scene for commissions (佣金报酬).
impl Default for TransferScene {
    fn default() -> Self {
        let details = [("岗位类型", "推广员"), ("报酬说明", "推广佣金")];
        let details = details.map(|(name, text)| SceneDetail { info_type: name.into(), info_content: text.into() });
        Self { scene_id: "1005".into(), report_infos: details.into() }
    }
}

/// Alipay's monthly payments (花呗分期). The shop receives the whole amount at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HuabeiPlan {
    /// The number of monthly instalments.
    #[schemars(with = "HuabeiMonths")]
    pub months: u8,
    /// Whether the shop pays Alipay's fee instead of the buyer.
    #[serde(default)]
    #[schemars(transform = form::optional)]
    pub interest_free: bool,
    /// The smallest payment for which the plan is offered, in minor units.
    #[serde(default)]
    #[schemars(range(min = 0, max = AMOUNT_MINOR_MAX), transform = form::optional)]
    pub min_minor: i64,
}

impl AccountOptions {
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// # Errors
    /// The merchant has not enabled the scene.
    pub fn check_scene(&self, provider: PaymentMethod, scene: PaymentScene) -> Result<(), CodedRefusal> {
        let Some(scenes) = self.scenes.as_ref().filter(|scenes| !scenes.contains(&scene)) else { return Ok(()) };
        let names = scenes.iter().map(|scene| scene.as_str()).collect::<Vec<_>>().join(" or ");
        let detail = format!("the scene {} is not enabled for {}: use {names}", scene.as_str(), provider.as_str());
        Err(unavailable(detail, &json!({"provider": provider, "reason": "SCENE", "scenes": scenes})))
    }

    /// # Errors
    /// The merchant offers no such plan for the amount.
    pub fn huabei_plan(&self, months: u8, amount: Money) -> Result<HuabeiPlan, CodedRefusal> {
        let offered = || self.huabei.iter().copied().filter(|plan| plan.min_minor <= amount.minor);
        offered().find(|plan| plan.months == months).ok_or_else(|| {
            let detail = format!("{amount} cannot be paid in {months} months: choose another plan, or pay at once");
            let others: Vec<u8> = offered().map(|plan| plan.months).collect();
            unavailable(
                detail,
                &json!({"provider": PaymentMethod::Alipay, "reason": "HUABEI", "huabei_months": others}),
            )
        })
    }
}

pub(super) fn unavailable(detail: String, details: &Value) -> CodedRefusal {
    CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, details)
}
