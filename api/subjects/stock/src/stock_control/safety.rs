//! `/stock/safety-policies/{sku_id}`: the units of a SKU that are withheld from sale.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::auth::Access,
    documents::{self, json_text, only_document},
    endpoint::{Call, Endpoint, written_document},
    request::{
        body::parse,
        check::Check,
        fields::Whole,
        headers::{self, Reading},
    },
    response::{
        problem::{ApiResult, Problem, Success},
        reply::Reply,
        schema::{
            self, body, count, id, list, list_of, location_id, maybe_count, maybe_whole, merge, object, of, one_of,
            or_null,
        },
        time::Time,
    },
};
use agora_domain::{
    Document, SkuId,
    document::DocumentOperation,
    id::PrefixedId,
    people::Permission,
    sku::{LocationId, QUANTITY_UNITS_MAX, SKU_LOCATIONS_MAX},
    stock::{
        SAFETY_DAYS_MAX, SERVICE_LEVELS, SafetyLevel, SafetyMode, SafetyPolicy, WINDOW_DAYS_DEFAULT, WINDOW_DAYS_MIN,
        service_factor,
    },
};
use http::Method;
use serde::Deserialize;
use serde_json::{Number, Value, json};

const PATH: &str = "/api/v2/stock/safety-policies/{sku_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getSafetyPolicy", read)
            .needs(Permission::StockRead)
            .about("Returns the safety stock of a SKU and its inputs. Before the first change, the version is 0.")
            .gives("SafetyPolicy"),
        Endpoint::write(Method::PUT, PATH, "replaceSafetyPolicy", put)
            .needs(Permission::StockWrite)
            .about("Sets a fixed or calculated safety stock, and the SKU's own threshold for alerts.")
            .versioned()
            .takes("NewSafetyPolicy")
            .gives("SafetyPolicy"),
    ]
}

pub fn schemas() -> Value {
    let units_max = i64::from(QUANTITY_UNITS_MAX);
    let (number, mode) = (|| json!({"type": "number"}), || one_of(&["MANUAL", "DYNAMIC"]));
    json!({
        "SafetyLevel": object([("location_id", location_id()), ("quantity", schema::whole(0, units_max))]),
        "SafetyInputs": object([
            ("location_id", location_id()),
            ("days", count()),
            ("units_sold", count()),
            ("daily_mean", number()),
            ("daily_deviation", number()),
            ("service_factor", number()),
            ("lead_time_demand", count()),
        ]),
        "SafetyPolicy": only_document::schema(object([
            ("sku_id", id(SkuId::PREFIX)),
            ("mode", mode()),
            ("low_threshold", maybe_count()),
            ("service_level", or_null(number())),
            ("lead_time_days", maybe_count()),
            ("window_days", maybe_count()),
            ("quantity_max", maybe_count()),
            ("locations", list("SafetyLevel")),
            ("inputs", list("SafetyInputs")),
            ("computed", maybe_count()),
        ])),
        "NewSafetyPolicy": body([
            ("mode", mode()),
            ("low_threshold?", maybe_whole(0, units_max)),
            ("quantity?", schema::whole(0, units_max)),
            ("locations?", list_of(of("SafetyLevel"), 0, SKU_LOCATIONS_MAX)),
            ("service_level?", number()),
            ("lead_time_days?", schema::whole(1, SAFETY_DAYS_MAX.into())),
            ("window_days?", schema::whole(WINDOW_DAYS_MIN.into(), SAFETY_DAYS_MAX.into())),
            ("quantity_max?", maybe_whole(0, units_max)),
        ]),
    })
}

async fn read(call: Call) -> ApiResult<Reply> {
    let view = call.view(Reading::One).await?;
    let sku = existing_sku(&call, &view)?;
    let document = view.document::<SafetyPolicy>(SafetyPolicy::id_of(sku).into())?;
    Ok(show(sku, document.as_ref())?.read(view.index(), view.staleness()))
}

async fn put(mut call: Call) -> ApiResult<Reply> {
    let expected = headers::if_match(&call.headers)?;
    let body: NewSafetyPolicy = parse(&call.body().await?)?;
    let sku = existing_sku(&call, &call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?)?;
    let operation = DocumentOperation::Put(json_text(&body.into_policy(sku)?));
    let written =
        documents::change::<SafetyPolicy>(&call, SafetyPolicy::id_of(sku).into(), Some(&expected), operation).await?;
    Ok(show(sku, Some(written_document(&written)?))?.written(written.index, written.replayed))
}

pub fn existing_sku(call: &Call, view: &ReadView) -> ApiResult<SkuId> {
    let id: SkuId = call.id("sku_id")?;
    view.sku(id)?.map(|_| id).ok_or_else(|| Problem::not_found(SkuId::KIND, id.to_string()))
}

fn show(sku: SkuId, document: Option<&Document>) -> ApiResult<Reply> {
    let policy = document.map_or_else(|| Ok(SafetyPolicy::none(sku)), Document::read)?;
    let (version, log_index) = document.map_or((0, 0), |document| (document.version, document.index));
    let updated_at = document.map(|document| Time(document.updated_ms));
    let metadata = json!({"version": version, "log_index": log_index, "updated_at": updated_at});
    Ok(Reply::json(Success::Ok, &merge([json!(policy), metadata])).version(version))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewSafetyPolicy {
    mode: SafetyMode,
    low_threshold: Option<Whole>,
    /// Short for `locations` with only the default location.
    quantity: Option<Whole>,
    locations: Option<Vec<NewSafetyLevel>>,
    service_level: Option<Number>,
    lead_time_days: Option<Whole>,
    window_days: Option<Whole>,
    quantity_max: Option<Whole>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewSafetyLevel {
    location_id: String,
    quantity: Whole,
}

impl NewSafetyPolicy {
    fn into_policy(self, sku: SkuId) -> ApiResult<SafetyPolicy> {
        let mut check = Check::default();
        self.check_mode(&mut check);
        let low_threshold = whole(&mut check, "low_threshold", self.low_threshold, 0, QUANTITY_UNITS_MAX);
        let policy =
            SafetyPolicy { mode: self.mode, low_threshold: low_threshold.map(u64::from), ..SafetyPolicy::none(sku) };
        let policy = match self.mode {
            SafetyMode::Manual => policy.withholding(self.levels(&mut check)),
            SafetyMode::Dynamic => self.dynamic(policy, &mut check),
        };
        check.done(Some(policy))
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
                check.wrong(format_args!("/{name}"), "INVALID", format_args!("is only for the mode {}", json!(mode)));
            }
        }
    }

    fn levels(self, check: &mut Check) -> Vec<SafetyLevel> {
        let at_default = whole(check, "quantity", self.quantity, 0, QUANTITY_UNITS_MAX);
        let mut levels =
            Vec::from_iter(at_default.map(|quantity| SafetyLevel { location_id: LocationId::DEFAULT, quantity }));
        let given = self.locations.unwrap_or_default();
        if given.len() > SKU_LOCATIONS_MAX {
            check.wrong(
                format_args!("/locations"),
                "TOO_MANY",
                format_args!("must have at most {SKU_LOCATIONS_MAX}, has {}", given.len()),
            );
            return levels;
        }
        for (row, level) in given.into_iter().enumerate() {
            let at = format!("/locations/{row}/location_id");
            let location = check.location(format_args!("{at}"), &level.location_id);
            if levels.iter().any(|earlier| Some(earlier.location_id) == location) {
                check.wrong(format_args!("{at}"), "DUPLICATE", format_args!("is listed twice: add the quantities"));
            }
            let quantity =
                whole(check, &format!("locations/{row}/quantity"), Some(level.quantity), 0, QUANTITY_UNITS_MAX);
            levels.extend(location.zip(quantity).map(|(location_id, quantity)| SafetyLevel { location_id, quantity }));
        }
        levels.retain(|level| level.quantity > 0);
        levels
    }

    fn dynamic(self, policy: SafetyPolicy, check: &mut Check) -> SafetyPolicy {
        if self.service_level.as_ref().and_then(service_factor).is_none() {
            let levels = SERVICE_LEVELS.map(|(level, _)| level).join(", ");
            check.wrong(format_args!("/service_level"), "INVALID", format_args!("must be one of {levels}"));
        }
        if self.lead_time_days.is_none() {
            check.wrong(format_args!("/lead_time_days"), "REQUIRED", format_args!("is required"));
        }
        SafetyPolicy {
            service_level: self.service_level,
            lead_time_days: whole(check, "lead_time_days", self.lead_time_days, 1, SAFETY_DAYS_MAX),
            window_days: whole(check, "window_days", self.window_days, WINDOW_DAYS_MIN, SAFETY_DAYS_MAX)
                .or(Some(WINDOW_DAYS_DEFAULT)),
            quantity_max: whole(check, "quantity_max", self.quantity_max, 0, QUANTITY_UNITS_MAX),
            computed: None,
            ..policy
        }
    }
}

fn whole(check: &mut Check, name: &str, given: Option<Whole>, min: u32, max: u32) -> Option<u32> {
    check.whole(format_args!("/{name}"), given?, min.into(), max.into())?.try_into().ok()
}
