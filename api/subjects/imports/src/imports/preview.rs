//! `POST /imports/preview`: shows what a file contains. Nothing is stored: the client sends the file
//! again with the answers to the questions.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    endpoint::Call,
    request::{parameters, query::Query},
    response::{
        problem::{ApiResult, Problem},
        schema::{about, boolean, currency, one_of, whole},
        typed::Json,
    },
    shared::settings::settings_in,
};
use agora_domain::{Currency, ErrorText, catalogue::CompareAtKind, people::Permission};
use agora_files::{
    AmountUnit, ColumnField, ColumnMap, DateOrder, DecimalMark, FileReport, ImportAnswers, ImportKind,
    MarketCurrencies, PriceTag, ReadFile, TableMode, TextEncoding,
};
use serde_json::Value;

use super::{
    access, levels::ShopLocations, omissions, packed, price_lists, products, records::Records,
    settings::MissingSettings, tables,
};

/// Number of listed products, stock rows and price rows without the parameter `products`.
const LISTED_DEFAULT: usize = 50;
/// Maximum of the parameter `products`.
const LISTED_MAX: usize = 100_000;

pub(super) fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "encoding" => parameters::like("gb18030", "The encoding of a text file, if the preview asks for it."),
        "decimal" => about(one_of(&["point", "comma"]), "The decimal mark of the numbers, if the preview asks for it."),
        "currency" => about(currency(), "The currency of prices that do not name one."),
        "unit" => about(one_of(&["major", "minor"]), "Whether prices are in euros or in cents."),
        "map" => parameters::like(
            "default_code=sku,3=price",
            "The fields of columns of a plain table, by their names or their positions from 1. The shop remembers them \
             for the next table with the same header.",
        ),
        "mode" => about(
            one_of(&TableMode::ALL.map(TableMode::name)),
            "What a plain table has. `changes` are those of the stock and the prices of existing SKUs.",
        ),
        "dates" => about(one_of(&["dmy", "mdy"]), "Whether the day or the month comes first, if the preview asks."),
        "compare_at" => about(
            one_of(&["unknown", "prior", "recommended"]),
            "The meaning of compare-at prices. A shop with `prior_price_days` hides `unknown` ones.",
        ),
        "markets" => parameters::like("sweden=SEK,canada=CAD", "The currencies of the markets in a file of Shopify."),
        "products" => parameters::with_default(
            about(whole(0, LISTED_MAX as i64), "Maximum number of items in each list of the preview."),
            LISTED_DEFAULT,
        ),
        "update_prices" => {
            parameters::with_default(about(boolean(), "Whether the prices of existing SKUs change too."), false)
        }
        "pictures" => {
            parameters::with_default(about(boolean(), "Whether the pictures of new products are downloaded."), false)
        }
        "name" => parameters::like("products.csv", "The name of the file, for the list of imports."),
        _ => return None,
    })
}

/// Returns the answers in the query.
///
/// # Errors
/// 400 for a value that is no answer.
pub fn answers(query: &Query<'_>) -> ApiResult<ImportAnswers> {
    let encoding = "the name of an encoding, such as utf-8, gb18030 or windows-1252";
    let fields = ColumnField::ALL.map(ColumnField::name).join(", ");
    let map =
        ErrorText::new("a list such as default_code=sku,3=price, with the fields {fields}").with("fields", fields);
    // A form sends the parameters that have no value, too.
    fn read<T: std::str::FromStr>(text: &str) -> Option<Option<T>> {
        if text.is_empty() { Some(None) } else { text.parse().ok().map(Some) }
    }
    let kind =
        |text: &str| if ["", "unknown"].contains(&text) { Some(None) } else { CompareAtKind::named(text).map(Some) };
    Ok(ImportAnswers {
        encoding: query.read("encoding", encoding, read::<TextEncoding>)?.flatten(),
        decimal: query.read("decimal", "point or comma", read::<DecimalMark>)?.flatten(),
        currency: query.read("currency", "a currency such as EUR", read::<Currency>)?.flatten(),
        unit: query.read("unit", "major or minor", read::<AmountUnit>)?.flatten(),
        map: query.read("map", map, read::<ColumnMap>)?.flatten(),
        mode: query
            .read("mode", "products, changes, customers, orders, tracking, reviews or gift_cards", read::<TableMode>)?
            .flatten(),
        dates: query.read("dates", "dmy or mdy", read::<DateOrder>)?.flatten(),
        compare_at: query.read("compare_at", "unknown, prior or recommended", kind)?.flatten(),
        is_compare_at_unknown: query.get("compare_at").is_some_and(|text| text == "unknown"),
        markets: query
            .read("markets", "a list such as sweden=SEK", |text| text.parse::<MarketCurrencies>().ok())?
            .unwrap_or_default(),
        ..ImportAnswers::default()
    })
}

/// Returns a parameter that is true or false, if it is given.
///
/// # Errors
/// 400 for another value than true or false.
pub fn switch(query: &Query<'_>, name: &'static str) -> ApiResult<Option<bool>> {
    query.read_given(name, "true or false", |text| text.parse().ok())
}

/// Adds the currency and the time zone of the shop, as far as this node knows them.
pub async fn add_settings(call: &Call, answers: &mut ImportAnswers) -> ApiResult<()> {
    let view = call.api.shop.read(Consistency::Local, None, call.deadline).await?;
    let settings = settings_in(&view, &call.api.shop)?;
    (answers.shop_currency, answers.time_zone) = (settings.currency, settings.time_zone);
    answers.has_prior_prices = call.api.shop.rules()?.consumer.prior_price_days.is_some();
    Ok(())
}

/// Adds the present prices to the rows that the report lists, so that a slip of a decimal place stands out.
fn add_current_prices(file: &mut ReadFile, view: &ReadView, listed_max: usize) -> ApiResult<()> {
    for row in file.catalogue.prices.iter_mut().take(listed_max).filter(|row| row.list.is_none()) {
        row.current_price = view.sku_by_code(&row.sku_code)?.map(|sku| PriceTag(sku.terms.price));
    }
    Ok(())
}

enum Contents {
    /// The finished report.
    Goods(Box<Json<FileReport<'static>>>),
    Records(Box<ReadFile>),
}

pub async fn preview(mut call: Call) -> ApiResult<Json<FileReport<'static>>> {
    let query = call.query()?;
    let listed =
        query.read("products", ErrorText::new("a whole number from 0 to {max}").with("max", LISTED_MAX), |text| {
            text.parse().ok().filter(|listed| *listed <= LISTED_MAX)
        })?;
    let (mut answers, listed) = (answers(&query)?, listed.unwrap_or(LISTED_DEFAULT));
    let update_prices = switch(&query, "update_prices")?;
    let _permit = packed::permit(&call.api)?;
    add_settings(&call, &mut answers).await?;
    let file = packed::receive(&mut call).await?;
    let (shop, given, caller) = (call.api.shop.clone(), answers.clone(), call.caller);
    let rules = call.api.shop.rules()?;
    let adds_settings = access::may_also(&call, Permission::SettingsWrite);
    let adds_costs = access::may_also(&call, Permission::StockWrite);
    let may_change_stock = call.may(Permission::StockWrite);
    let request = tables::TableRequest { update_prices, may_change_stock, is_preview: true };
    let read = file.read(&call.api, answers, move |packed, file| -> ApiResult<Contents> {
        let (mut file, _) = tables::complete(&shop, packed, file, given.clone(), request)?;
        // Somebody who may import only customers must see the question too.
        let is_proposed = matches!(file.kind, ImportKind::Reviews | ImportKind::GiftCards) && file.has_open_mode();
        if is_proposed && access::check_may_write(caller, file.kind).is_err() {
            file = tables::read_as(TableMode::Customers, packed, given)?;
            file.ask_for_mode(true);
        }
        access::check_may_write(caller, file.kind)?;
        tables::doubt_mode(&mut file, &shop.read_local()?, update_prices)?;
        MissingSettings::find(&mut file, &rules, adds_settings);
        if access::has_records(file.kind) {
            return Ok(Contents::Records(Box::new(file)));
        }
        let locations = ShopLocations::of(&shop)?;
        file.check_locations(|name| locations.problem(name));
        products::rehearse(&mut file, &rules);
        omissions::report(&mut file, &shop.read_local()?, update_prices == Some(true), adds_costs)?;
        products::compare(&mut file, &shop.read_local()?)?;
        price_lists::rehearse(&mut file, &shop)?;
        add_current_prices(&mut file, &shop.read_local()?, listed)?;
        Ok(Contents::Goods(Box::new(Json::new(&file.report(listed)))))
    });
    let (_, contents) = read.await?;
    match contents? {
        Contents::Goods(report) => Ok(*report),
        Contents::Records(file) => {
            let records = Records::prepare(&call.api, &file, call.principal().public_name()).await?;
            let shop = call.api.shop.clone();
            let report = call.api.shop.run_blocking(move || -> ApiResult<Json<FileReport<'static>>> {
                Ok(Json::new(&records.preview(&shop.read_local()?, &file, listed)?))
            });
            report.await.map_err(Problem::storage)?
        }
    }
}
