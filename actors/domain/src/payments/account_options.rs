//! The products that a merchant has enabled at a payment provider.

use std::ops::Not;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::payment_request::PaymentScene;
use crate::{
    document::{CodedRefusal, RefusalCode},
    money::Money,
    payment_method::PaymentMethod,
};

/// The numbers of monthly payments that Alipay accepts.
pub const HUABEI_MONTHS: [u8; 3] = [3, 6, 12];

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct AccountOptions {
    /// `None` means all scenes of the provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scenes: Option<Vec<PaymentScene>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub huabei: Vec<HuabeiPlan>,
    /// Whether Alipay's QR codes use the product 订单码支付 instead of 当面付.
    #[serde(skip_serializing_if = "Not::not")]
    pub order_codes: bool,
    /// The AppIDs that are linked to a merchant at WeChat Pay, besides `app_id` of its keys.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub app_ids: Vec<String>,
    /// The mini programs whose shipments are reported to WeChat.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub shipping_app_ids: Vec<String>,
    /// `None` means the default scene.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transfer_scene: Option<TransferScene>,
    /// `None` means the defaults under [`super::RefundSettings::wechat_payouts_limited`], and otherwise no limits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transfer_limits: Option<TransferLimits>,
}

/// The amounts that WeChat Pay lets a merchant transfer (转账额度), in fen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferLimits {
    pub max_minor: i64,
    /// Maximum sum for one payee in a day of China.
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
    pub scene_id: String,
    pub report_infos: Vec<SceneDetail>,
}

/// A statement about a transfer. The scene prescribes the types, and the merchant words the contents.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SceneDetail {
    pub info_type: String,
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
    pub months: u8,
    /// Whether the shop pays Alipay's fee instead of the buyer.
    #[serde(default)]
    pub interest_free: bool,
    /// Smallest payment for which the plan is offered.
    #[serde(default)]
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
