//! The settings that let an app give shipping fees or tax rates.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{app::App, document::DocumentId, form};

const MARKUP_BPS_MAX: u32 = 100_000;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum OnFailure {
    #[default]
    Fallback,
    Refuse,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct ShippingApp {
    /// An app with the capability `SHIPPING_RATES`.
    pub app_id: DocumentId<App>,
    /// The app's code for the carrier's product.
    #[schemars(transform = form::line("USPS:Priority"))]
    pub service: String,
    /// Added to the app's fee, in basis points: for packing, and for the tax if prices include it.
    #[serde(default)]
    #[schemars(range(max = MARKUP_BPS_MAX))]
    pub markup_bps: u32,
    /// While the app fails, `FALLBACK` charges the fee of the template, and `REFUSE` hides the method.
    #[serde(default)]
    pub on_failure: OnFailure,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct TaxApp {
    /// An app with the capability `TAX`.
    pub app_id: DocumentId<App>,
    /// While the app fails, `FALLBACK` uses the shop's own rates, and `REFUSE` accepts no order that needs it.
    #[serde(default)]
    pub on_failure: OnFailure,
}
