//! `/price-lists`: prices for certain customers, quantities and times.

use std::collections::BTreeSet;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    documents::{self, FieldChanges, change, change_under, json_text, path_id, show_written},
    endpoint::{Call, Endpoint, odd_answer},
    request::{
        as_of,
        as_sent::SentRequest,
        body::parse,
        check::Check,
        fields::{Whole, nullable, present},
        headers,
    },
    response::{
        page,
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{body, code, id, label, list, object, of, one_of, or_null, string, time},
        time::ShopZone,
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Answer, Command, SkuId,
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
use serde::Deserialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/price-lists";
const ONE: &str = "/api/v2/price-lists/{price_list_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createPriceList", create)
            .needs(Permission::CatalogWrite)
            .about("Creates a price list without prices. No other price list may have the same code.")
            .takes("NewPriceList")
            .makes("PriceList"),
        documents::list::<PriceList>(PATH, "listPriceLists", |_| Ok(ListKey::ALL))
            .needs(Permission::CatalogRead)
            .about("Lists price lists with their prices, oldest first.")
            .reads(&["limit", "cursor"])
            .gives("PriceListPage"),
        documents::read::<PriceList>(ONE, "getPriceList")
            .needs(Permission::CatalogRead)
            .about("Returns a price list.")
            .reads(&["as_of"])
            .shows_past(crate::past::price_list)
            .gives("PriceList"),
        Endpoint::write(Method::PATCH, ONE, "changePriceList", patch)
            .needs(Permission::CatalogWrite)
            .about("Changes a price list, but not its prices, if `If-Match` names its version.")
            .versioned()
            .takes("PriceListPatch")
            .gives("PriceList"),
        Endpoint::write(Method::PUT, "/api/v2/price-lists/{price_list_id}/prices", "replacePrices", replace_prices)
            .needs(Permission::CatalogWrite)
            .about("Replaces all prices of a price list, if `If-Match` names its version.")
            .versioned()
            .takes("ListPrices")
            .gives("PriceList"),
    ]
}

pub fn schemas() -> Value {
    let currency = || json!({"type": "string", "pattern": "^[A-Z]{3}$"});
    let codes = || json!({"type": "array", "items": code(PRICE_CODE_CHARS_MAX), "maxItems": LIST_CUSTOMERS_MAX});
    let bound = |what: &str| {
        json!({
            "type": ["string", "null"],
            "examples": ["2026-11-11", "2026-11-10T16:00:00Z"],
            "description": format!("A time, or a date in the time zone of the shop: the {what} day."),
        })
    };
    let fields = |code_name: &'static str, name: &'static str| {
        body([
            (code_name, code(PRICE_CODE_CHARS_MAX)),
            (name, label(NAME_CHARS_MAX)),
            ("currency?", currency()),
            ("customer_levels?", codes()),
            ("agent_tiers?", codes()),
            ("starts_at?", bound("first")),
            ("ends_at?", bound("last")),
            ("status?", of("PriceListStatus")),
        ])
    };
    let mut patch = fields("code?", "name?");
    patch["minProperties"] = 1.into();
    let strings = || json!({"type": "array", "items": string()});
    let price = |quantity: &'static str| {
        [
            ("sku_id", id("sku_")),
            (quantity, json!({"type": "integer", "minimum": 1, "maximum": QUANTITY_UNITS_MAX})),
            ("price_minor", json!({"type": "integer", "minimum": 0, "maximum": AMOUNT_MINOR_MAX})),
        ]
    };
    json!({
        "NewPriceList": fields("code", "name"),
        "PriceListPatch": patch,
        "PriceListStatus": one_of(&["ACTIVE", "PAUSED"]),
        "ListPrices": body([
            ("prices", json!({"type": "array", "items": body(price("min_quantity?")), "maxItems": LIST_PRICES_MAX})),
        ]),
        "ListPrice": object(price("min_quantity")),
        "PriceList": documents::schema::<PriceList>(as_of::with_fields(object([
            ("code", string()),
            ("name", string()),
            ("currency", currency()),
            ("customer_levels", strings()),
            ("agent_tiers", strings()),
            ("starts_at", or_null(time())),
            ("ends_at", or_null(time())),
            ("status", of("PriceListStatus")),
            ("prices", list("ListPrice")),
        ]))),
        "PriceListPage": page::schema("PriceList"),
    })
}

/// `POST /price-lists` and `PATCH /price-lists/{price_list_id}`
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PriceListBody {
    #[serde(default, deserialize_with = "present")]
    code: Option<String>,
    #[serde(default, deserialize_with = "present")]
    name: Option<String>,
    #[serde(default, deserialize_with = "present")]
    currency: Option<String>,
    #[serde(default, deserialize_with = "present")]
    customer_levels: Option<Vec<String>>,
    #[serde(default, deserialize_with = "present")]
    agent_tiers: Option<Vec<String>>,
    #[serde(default, deserialize_with = "nullable")]
    starts_at: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    ends_at: Option<Option<String>>,
    #[serde(default, deserialize_with = "present")]
    status: Option<PriceListStatus>,
}

/// `PUT /price-lists/{price_list_id}/prices`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ListPricesBody {
    prices: Vec<ListPriceBody>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ListPriceBody {
    sku_id: String,
    #[serde(default, deserialize_with = "present")]
    min_quantity: Option<Whole>,
    price_minor: Whole,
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
        for (name, is_missing) in [("code", self.code.is_none()), ("name", self.name.is_none())] {
            if is_new && is_missing {
                check.wrong(format_args!("/{name}"), "REQUIRED", format_args!("missing field `{name}`"));
            }
        }
        changes.set("code", self.code.map(|code| check.code(format_args!("/code"), &code, PRICE_CODE_CHARS_MAX)));
        changes.set("name", self.name.map(|name| check.label(format_args!("/name"), &name, NAME_CHARS_MAX)));
        let currency = self.currency.map(|currency| check.currency(format_args!("/currency"), &currency));
        changes.set("currency", currency.map(|currency| currency.map(|currency| currency.to_string())));
        for (name, codes) in [("customer_levels", self.customer_levels), ("agent_tiers", self.agent_tiers)] {
            changes.set(name, codes.map(|codes| checked_codes(&mut check, name, codes)));
        }
        changes.set("status", self.status);
        let (mut window, zone) = (current, ShopZone::named(settings.time_zone.as_deref()));
        for (name, given, field) in
            [("starts_at", self.starts_at, &mut window.starts_at), ("ends_at", self.ends_at, &mut window.ends_at)]
        {
            let Some(given) = given else { continue };
            *field =
                given.and_then(|text| check.window_bound(format_args!("/{name}"), &text, name == "ends_at", &zone));
            match field {
                Some(instant) => changes.set(name, Some(*instant)),
                None => changes.reset(name),
            }
        }
        if let (Some(start), Some(end)) = (window.starts_at, window.ends_at)
            && start >= end
        {
            check.wrong(format_args!("/ends_at"), "OUT_OF_RANGE", format_args!("must be after starts_at, {start}"));
        }
        changes.done(check)
    }
}

impl ListPricesBody {
    /// Converts the prices and sorts them by SKU and quantity.
    ///
    /// # Errors
    /// 400 with all errors of the body.
    fn into_prices(self, rows: &ReadView) -> ApiResult<Vec<ListPrice>> {
        let mut check = Check::default();
        let count = self.prices.len();
        if count > LIST_PRICES_MAX {
            let message = format_args!("must have at most {LIST_PRICES_MAX}, has {count}: use several price lists");
            check.wrong(format_args!("/prices"), "TOO_MANY", message);
        }
        let (mut prices, mut seen) = (Vec::new(), BTreeSet::new());
        for (row, price) in self.prices.into_iter().take(LIST_PRICES_MAX).enumerate() {
            let at = format!("/prices/{row}");
            let sku_id: Option<SkuId> = check.id(format_args!("{at}/sku_id"), &price.sku_id);
            let quantity = price.min_quantity.unwrap_or(Whole(Some(1)));
            let quantity = check.whole(format_args!("{at}/min_quantity"), quantity, 1, i64::from(QUANTITY_UNITS_MAX));
            let price_minor = check.whole(format_args!("{at}/price_minor"), price.price_minor, 0, AMOUNT_MINOR_MAX);
            let (Some(sku_id), Some(quantity), Some(price_minor)) = (sku_id, quantity, price_minor) else { continue };
            if rows.sku(sku_id)?.is_none() {
                check.wrong(format_args!("{at}/sku_id"), "NOT_FOUND", format_args!("SKU {sku_id} does not exist"));
            }
            let min_quantity = u32::try_from(quantity).unwrap_or(u32::MAX);
            if !seen.insert((sku_id, min_quantity)) {
                let message = format_args!("there is another price of this SKU from {min_quantity} units");
                check.wrong(format_args!("{at}"), "DUPLICATE", message);
            }
            prices.push(ListPrice { sku_id, min_quantity, price_minor });
        }
        prices.sort_unstable_by_key(|price| (price.sku_id, price.min_quantity));
        check.done(Some(prices))
    }
}

fn checked_codes(check: &mut Check, name: &str, codes: Vec<String>) -> Vec<String> {
    let count = codes.len();
    if count > LIST_CUSTOMERS_MAX {
        let message = format_args!("must have at most {LIST_CUSTOMERS_MAX}, has {count}");
        check.wrong(format_args!("/{name}"), "TOO_MANY", message);
    }
    for (row, code) in codes.iter().take(LIST_CUSTOMERS_MAX).enumerate() {
        check.code(format_args!("/{name}/{row}"), code, PRICE_CODE_CHARS_MAX);
    }
    codes
}

/// Returns the latest rows, which contain everything that a client can know.
async fn latest_rows(call: &Call) -> ApiResult<ReadView> {
    Ok(call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?)
}

async fn create(mut call: Call) -> ApiResult<Reply> {
    let bytes = call.body().await?;
    let (body, given): (PriceListBody, Value) = (parse(&bytes)?, parse(&bytes)?);
    let rows = latest_rows(&call).await?;
    let (sent, settings) = (SentRequest::find(&call, &rows, None, &given)?, settings_in(&rows, &call.api.shop)?);
    drop(rows);
    let written = match sent.answer()? {
        Some(written) => written,
        None => {
            let operation = DocumentOperation::Create(body.into_new(&settings)?);
            let request = DocumentRequest { kind: PriceList::KIND.number, id: None, if_version: None, operation };
            sent.write(&call, Command::Document(request)).await?
        }
    };
    let Answer::Document(document) = &written.answer else { return Err(odd_answer(&written)) };
    let location = format!("{PATH}/{}", DocumentId::<PriceList>::from(document.id));
    Ok(show_written::<PriceList>(&written, document, Success::Created)?.at(location))
}

async fn patch(mut call: Call) -> ApiResult<Reply> {
    let (id, expected) = (path_id::<PriceList>(&call)?, headers::if_match(&call.headers)?);
    let bytes = call.body().await?;
    let (body, given): (PriceListBody, Value) = (parse(&bytes)?, parse(&bytes)?);
    let rows = latest_rows(&call).await?;
    let sent = SentRequest::find(&call, &rows, Some((id.uid(), &expected)), &given)?;
    let written = match sent.answer()? {
        Some(written) => written,
        None => {
            let stored = rows.content::<PriceList>(id.uid())?;
            let window = stored.map(|list| Window { starts_at: list.starts_at, ends_at: list.ends_at });
            let changes = body.into_changes(false, window.unwrap_or_default(), &settings_in(&rows, &call.api.shop)?)?;
            let operation = DocumentOperation::Patch(changes.into_json());
            change_under(&call, sent.key_after_upgrade(&call), id, Some(&expected), operation).await?
        }
    };
    let Answer::Document(document) = &written.answer else { return Err(odd_answer(&written)) };
    show_written::<PriceList>(&written, document, Success::Ok)
}

async fn replace_prices(mut call: Call) -> ApiResult<Reply> {
    let (id, expected) = (path_id::<PriceList>(&call)?, headers::if_match(&call.headers)?);
    let body: ListPricesBody = parse(&call.body().await?)?;
    let prices = body.into_prices(&latest_rows(&call).await?)?;
    let operation = DocumentOperation::Patch(json_text(&json!({"prices": prices})));
    let written = change::<PriceList>(&call, id, Some(&expected), operation).await?;
    let Answer::Document(document) = &written.answer else { return Err(odd_answer(&written)) };
    show_written::<PriceList>(&written, document, Success::Ok)
}
