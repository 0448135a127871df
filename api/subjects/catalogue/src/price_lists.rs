//! `/price-lists`: prices for certain customers, quantities and times.

use std::collections::BTreeSet;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    documents::{self, DocumentView, FieldChanges, write_expected},
    endpoint::{Call, Endpoint, JsonBody, SentBody},
    request::{
        as_sent::SentRequest,
        body::parse,
        check::{Check, check_window_bound},
        headers::Expected,
        inputs::{GivenCurrency, GivenId, Label, List, Omittable, Ranged, UpperCode},
    },
    response::{
        problem::ApiResult,
        text::Text,
        time::ShopZone,
        typed::{Created, Json},
    },
    shared::settings::settings_in,
};
use agora_domain::{
    ErrorText, SkuId,
    catalogue::{LIST_CUSTOMERS_MAX, LIST_PRICES_MAX, ListPrice, PRICE_CODE_CHARS_MAX, PriceList, PriceListStatus},
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    id::PrefixedId,
    money::AMOUNT_MINOR_MAX,
    people::Permission,
    shop::GeneralSettings,
    sku::QUANTITY_UNITS_MAX,
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/price-lists";
const ONE: &str = "/api/v2/price-lists/{price_list_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createPriceList", create)
            .needs(Permission::CatalogWrite)
            .about("Creates a price list without prices. No other price list may have the same code."),
        documents::list::<PriceList>(PATH, "listPriceLists", |_| Ok(ListKey::ALL))
            .needs(Permission::CatalogRead)
            .about("Lists price lists with their prices, oldest first."),
        documents::read::<PriceList>(ONE, "getPriceList")
            .needs(Permission::CatalogRead)
            .about("Returns a price list.")
            .reads(&["as_of"])
            .shows_past(crate::past::price_list),
        Endpoint::write(Method::PATCH, ONE, "changePriceList", patch)
            .needs(Permission::CatalogWrite)
            .about("Changes a price list, but not its prices, if `If-Match` names its version."),
        Endpoint::write(Method::PUT, "/api/v2/price-lists/{price_list_id}/prices", "replacePrices", replace_prices)
            .needs(Permission::CatalogWrite)
            .about("Replaces all prices of a price list, if `If-Match` names its version."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(extend("required" = ["code", "name"]))]
struct NewPriceList(PriceListBody);

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(extend("minProperties" = 1))]
struct PriceListPatch(PriceListBody);

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct PriceListBody {
    code: Omittable<UpperCode<PRICE_CODE_CHARS_MAX>>,
    name: Omittable<Label<NAME_CHARS_MAX>>,
    currency: Omittable<GivenCurrency>,
    customer_levels: Omittable<List<UpperCode<PRICE_CODE_CHARS_MAX>, LIST_CUSTOMERS_MAX>>,
    agent_tiers: Omittable<List<UpperCode<PRICE_CODE_CHARS_MAX>, LIST_CUSTOMERS_MAX>>,
    /// Inclusive; null for no start. A time, or a date in the time zone of the shop: the first day.
    #[schemars(extend("examples" = ["2026-11-11", "2026-11-10T16:00:00Z"]))]
    starts_at: Omittable<Option<String>>,
    /// Exclusive; null for no end. A time, or a date in the time zone of the shop: the last day.
    #[schemars(extend("examples" = ["2026-11-11", "2026-11-10T16:00:00Z"]))]
    ends_at: Omittable<Option<String>>,
    status: Omittable<PriceListStatus>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ListPrices")]
struct ListPricesBody {
    /// Replace all prices of the list.
    prices: List<ListPriceBody, LIST_PRICES_MAX>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
struct ListPriceBody {
    sku_id: GivenId<SkuId>,
    /// Units of the SKU that an order must have at least. Default: 1.
    #[serde(default)]
    min_quantity: Omittable<Ranged<u32, 1, { QUANTITY_UNITS_MAX as i64 }>>,
    /// For one unit, in minor units of the list's currency.
    price_minor: Ranged<i64, 0, AMOUNT_MINOR_MAX>,
}

/// The period in which a price list applies.
#[derive(Clone, Copy, Default)]
struct Window {
    starts_at: Option<Timestamp>,
    ends_at: Option<Timestamp>,
}

impl PriceListBody {
    /// Returns the content of a new price list without prices.
    ///
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_new(self, settings: &GeneralSettings) -> ApiResult<String> {
        let currency = settings.currency.map(|currency| currency.to_string());
        let changes = self.into_changes(true, Window::default(), settings)?;
        Ok(changes.into_content(json!({
            "currency": currency, "customer_levels": [], "agent_tiers": [], "status": PriceListStatus::Active, "prices": [],
        })))
    }

    /// Converts the fields that the body has. `current` is the stored window.
    ///
    /// # Errors
    /// 400 with all errors of the body.
    fn into_changes(self, is_new: bool, current: Window, settings: &GeneralSettings) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        for (name, is_missing) in [("code", self.code.0.is_none()), ("name", self.name.0.is_none())] {
            if is_new && is_missing {
                let message = ErrorText::new("missing field `{name}`").with("name", name);
                check.wrong(format_args!("/{name}"), "REQUIRED", message);
            }
        }

        changes.read(&mut check, "", "code", self.code);
        changes.read(&mut check, "", "name", self.name);
        changes.set("currency", self.currency.0.map(|currency| check.read("/currency", currency).map(Text)));
        changes.read(&mut check, "", "customer_levels", self.customer_levels);
        changes.read(&mut check, "", "agent_tiers", self.agent_tiers);
        changes.set("status", self.status.0);

        let (mut window, zone) = (current, ShopZone::named(settings.time_zone.as_deref()));
        for (name, given, field) in
            [("starts_at", self.starts_at, &mut window.starts_at), ("ends_at", self.ends_at, &mut window.ends_at)]
        {
            let Some(given) = given.0 else { continue };
            *field = given.and_then(|text| {
                check_window_bound(&mut check, format_args!("/{name}"), &text, name == "ends_at", &zone)
            });
            match field {
                Some(instant) => changes.set(name, Some(*instant)),
                None => changes.reset(name),
            }
        }
        if let (Some(start), Some(end)) = (window.starts_at, window.ends_at)
            && start >= end
        {
            let message = ErrorText::new("must be after starts_at, {start}").with("start", start);
            check.wrong("/ends_at", "OUT_OF_RANGE", message);
        }
        let changes = changes.not_empty(&mut check, "");
        Ok(check.done(changes)?)
    }
}

impl ListPricesBody {
    /// Converts the prices and sorts them by SKU and quantity.
    ///
    /// # Errors
    /// 400 with all errors of the body.
    fn into_prices(self, rows: &ReadView) -> ApiResult<Vec<ListPrice>> {
        let mut check = Check::default();
        let count = self.prices.0.len();
        if count > LIST_PRICES_MAX {
            let message = ErrorText::new("must have at most {max}, has {count}: use several price lists");
            check.wrong("/prices", "TOO_MANY", message.with("max", LIST_PRICES_MAX).with("count", count));
        }
        let (mut prices, mut seen) = (Vec::new(), BTreeSet::new());
        for (row, price) in self.prices.0.into_iter().take(LIST_PRICES_MAX).enumerate() {
            let at = format!("/prices/{row}");
            let sku_id = check.read(format_args!("{at}/sku_id"), price.sku_id);
            let quantity = check.read(format_args!("{at}/min_quantity"), price.min_quantity);
            let price_minor = check.read(format_args!("{at}/price_minor"), price.price_minor);
            let (Some(sku_id), Some(quantity), Some(price_minor)) = (sku_id, quantity, price_minor) else { continue };
            if rows.sku(sku_id)?.is_none() {
                let message = ErrorText::new("{what} does not exist").with("what", format_args!("SKU {sku_id}"));
                check.wrong(format_args!("{at}/sku_id"), "NOT_FOUND", message);
            }
            let min_quantity = quantity.unwrap_or(1);
            if !seen.insert((sku_id, min_quantity)) {
                let message = ErrorText::new("there is another price of this SKU from {min_quantity} units");
                check.wrong(&at, "DUPLICATE", message.with("min_quantity", min_quantity));
            }
            prices.push(ListPrice { sku_id, min_quantity, price_minor });
        }
        prices.sort_unstable_by_key(|price| (price.sku_id, price.min_quantity));
        Ok(check.done(Some(prices))?)
    }
}

/// Returns the latest rows, which contain everything that a client can know.
async fn latest_rows(call: &Call) -> ApiResult<ReadView> {
    Ok(call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?)
}

async fn create(call: Call, sent: SentBody<NewPriceList>) -> ApiResult<Created<DocumentView<PriceList>>> {
    let NewPriceList(body) = sent.parse()?;
    let given: Value = parse(sent.bytes())?;
    let rows = latest_rows(&call).await?;
    let (sent, settings) = (SentRequest::find(&call, &rows, None, &given)?, settings_in(&rows, &call.api.shop)?);
    drop(rows);
    let written = match sent.answer()? {
        Some(written) => written,
        None => {
            let operation = DocumentOperation::Create(body.into_new(&settings)?);
            sent.write(&call, DocumentRequest::of_kind(PriceList::KIND.number, None, operation).into()).await?
        }
    };
    documents::created(&written, PATH)
}

async fn patch(
    call: Call,
    id: DocumentId<PriceList>,
    expected: Expected,
    sent: SentBody<PriceListPatch>,
) -> ApiResult<Json<DocumentView<PriceList>>> {
    let PriceListPatch(body) = sent.parse()?;
    let given: Value = parse(sent.bytes())?;
    let rows = latest_rows(&call).await?;
    let sent = SentRequest::find(&call, &rows, Some((id.uid(), &expected)), &given)?;
    let written = match sent.answer()? {
        Some(written) => written,
        None => {
            let stored = rows.content::<PriceList>(id.uid())?;
            let window = stored.map(|list| Window { starts_at: list.starts_at, ends_at: list.ends_at });
            let changes = body.into_changes(false, window.unwrap_or_default(), &settings_in(&rows, &call.api.shop)?)?;
            let request = DocumentRequest::patch::<PriceList>(id.uid(), &changes);
            write_expected(&call, sent.key_after_upgrade(&call), request, Some(&expected)).await?
        }
    };
    documents::shown(&written)
}

async fn replace_prices(
    call: Call,
    id: DocumentId<PriceList>,
    expected: Expected,
    JsonBody(body): JsonBody<ListPricesBody>,
) -> ApiResult<Json<DocumentView<PriceList>>> {
    let prices = body.into_prices(&latest_rows(&call).await?)?;
    let request = DocumentRequest::patch::<PriceList>(id.uid(), &json!({"prices": prices}));
    documents::shown(&write_expected(&call, None, request, Some(&expected)).await?)
}
