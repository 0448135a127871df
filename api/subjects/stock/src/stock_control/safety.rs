//! `/stock/safety-policies/{sku_id}`: the units of a SKU that are withheld from sale.

use agora_actors::Consistency;
use agora_api_base::{
    access::auth::Access,
    documents::write_expected,
    endpoint::{Call, Endpoint, JsonBody, written_document},
    request::{
        check::Check,
        headers::{Expected, Reading},
        inputs::{GivenId, Ranged},
    },
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{
    ErrorText, SkuId,
    document::DocumentRequest,
    people::Permission,
    sku::{LocationId, SKU_LOCATIONS_MAX},
    stock::{
        SAFETY_DAYS_MAX, SERVICE_LEVELS, SafetyLevel, SafetyMode, SafetyPolicy, WINDOW_DAYS_DEFAULT, WINDOW_DAYS_MIN,
        service_factor,
    },
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Number, json};

use crate::{
    GivenUnits,
    sku_document::{SkuDocumentView, existing_sku, show},
};

const PATH: &str = "/api/v2/stock/safety-policies/{sku_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getSafetyPolicy", read)
            .needs(Permission::StockRead)
            .about("Returns the safety stock of a SKU and its inputs. Before the first change, the version is 0."),
        Endpoint::write(Method::PUT, PATH, "replaceSafetyPolicy", put)
            .needs(Permission::StockWrite)
            .about("Sets a fixed or calculated safety stock, and the SKU's own threshold for alerts."),
    ]
}

async fn read(call: Call) -> ApiResult<Json<SkuDocumentView<SafetyPolicy>>> {
    let view = call.view(Reading::One).await?;
    let sku = existing_sku(&call, &view)?;
    let document = view.document::<SafetyPolicy>(SafetyPolicy::id_of(sku).into())?;
    Ok(show(document.as_ref(), SafetyPolicy::none(sku))?.read(&view))
}

async fn put(
    call: Call,
    expected: Expected,
    JsonBody(body): JsonBody<NewSafetyPolicy>,
) -> ApiResult<Json<SkuDocumentView<SafetyPolicy>>> {
    let sku = existing_sku(&call, &call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?)?;
    let request = DocumentRequest::put(SafetyPolicy::id_of(sku), &body.into_policy(sku)?);
    let written = write_expected(&call, None, request, Some(&expected)).await?;
    Ok(show(Some(written_document(&written)?), SafetyPolicy::none(sku))?.written(&written))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewSafetyPolicy {
    mode: SafetyMode,
    low_threshold: Option<GivenUnits>,
    /// For `MANUAL`: short for `locations` with only the default location.
    quantity: Option<GivenUnits>,
    #[schemars(length(max = SKU_LOCATIONS_MAX))]
    locations: Option<Vec<NewSafetyLevel>>,
    service_level: Option<Number>,
    lead_time_days: Option<Ranged<u32, 1, { SAFETY_DAYS_MAX as i64 }>>,
    window_days: Option<Ranged<u32, { WINDOW_DAYS_MIN as i64 }, { SAFETY_DAYS_MAX as i64 }>>,
    quantity_max: Option<GivenUnits>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "SafetyLevel")]
struct NewSafetyLevel {
    location_id: GivenId<LocationId>,
    quantity: GivenUnits,
}

impl NewSafetyPolicy {
    fn into_policy(self, sku: SkuId) -> ApiResult<SafetyPolicy> {
        let mut check = Check::default();
        self.check_mode(&mut check);
        let low_threshold = check.value("/low_threshold", self.low_threshold);
        let policy =
            SafetyPolicy { mode: self.mode, low_threshold: low_threshold.map(u64::from), ..SafetyPolicy::none(sku) };
        let policy = match self.mode {
            SafetyMode::Manual => policy.withholding(self.levels(&mut check)),
            SafetyMode::Dynamic => self.dynamic(policy, &mut check),
        };
        Ok(check.done(Some(policy))?)
    }

    fn check_mode(&self, check: &mut Check) {
        for (name, is_given, mode) in [
            ("quantity", self.quantity.is_some(), SafetyMode::Manual),
            ("locations", self.locations.is_some(), SafetyMode::Manual),
            ("service_level", self.service_level.is_some(), SafetyMode::Dynamic),
            ("lead_time_days", self.lead_time_days.is_some(), SafetyMode::Dynamic),
            ("window_days", self.window_days.is_some(), SafetyMode::Dynamic),
            ("quantity_max", self.quantity_max.is_some(), SafetyMode::Dynamic),
        ] {
            if is_given && mode != self.mode {
                let message = ErrorText::new("is only for the mode {mode}").with("mode", json!(mode));
                check.wrong(format_args!("/{name}"), "INVALID", message);
            }
        }
    }

    fn levels(self, check: &mut Check) -> Vec<SafetyLevel> {
        let at_default = check.value("/quantity", self.quantity);
        let mut levels =
            Vec::from_iter(at_default.map(|quantity| SafetyLevel { location_id: LocationId::DEFAULT, quantity }));
        let given = self.locations.unwrap_or_default();
        if given.len() > SKU_LOCATIONS_MAX {
            let message = ErrorText::new("must have at most {max}, has {count}");
            check.wrong("/locations", "TOO_MANY", message.with("max", SKU_LOCATIONS_MAX).with("count", given.len()));
            return levels;
        }
        for (row, level) in given.into_iter().enumerate() {
            let at = format!("/locations/{row}/location_id");
            let location = check.read(&at, level.location_id);
            if levels.iter().any(|earlier| Some(earlier.location_id) == location) {
                check.wrong(at, "DUPLICATE", "is listed twice: add the quantities");
            }
            let quantity = check.read(format_args!("/locations/{row}/quantity"), level.quantity);
            levels.extend(location.zip(quantity).map(|(location_id, quantity)| SafetyLevel { location_id, quantity }));
        }
        levels.retain(|level| level.quantity > 0);
        levels
    }

    fn dynamic(self, policy: SafetyPolicy, check: &mut Check) -> SafetyPolicy {
        if self.service_level.as_ref().and_then(service_factor).is_none() {
            let levels = SERVICE_LEVELS.map(|(level, _)| level).join(", ");
            check.wrong("/service_level", "INVALID", ErrorText::new("must be one of {values}").with("values", levels));
        }
        if self.lead_time_days.is_none() {
            check.wrong("/lead_time_days", "REQUIRED", "is required");
        }
        SafetyPolicy {
            service_level: self.service_level,
            lead_time_days: check.value("/lead_time_days", self.lead_time_days),
            window_days: check.value("/window_days", self.window_days).or(Some(WINDOW_DAYS_DEFAULT)),
            quantity_max: check.value("/quantity_max", self.quantity_max),
            computed: None,
            ..policy
        }
    }
}
