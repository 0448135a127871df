//! `POST /imports/preview`: shows what a file contains. Nothing is stored: the client sends the file
//! again with the answers to the questions.

use agora_actors::Consistency;
use agora_api_base::{
    endpoint::Call,
    request::{parameters, query::Query},
    response::{
        problem::{ApiResult, Problem},
        reply::Reply,
        schema::{about, boolean, currency, one_of, whole},
    },
};
use agora_domain::{Currency, document::DocumentBody, shop::GeneralSettings};
use agora_files::{AmountUnit, DecimalMark, ImportAnswers, TextEncoding};
use serde_json::Value;

use super::{packed, products};

/// Number of listed products, stock rows and price rows without the parameter `products`.
const LISTED_DEFAULT: usize = 50;
/// Maximum of the parameter `products`.
const LISTED_MAX: usize = 100_000;

pub(super) fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "encoding" => parameters::like("gb18030", "The encoding of a text file, if the preview asks for it."),
        "decimal" => about(one_of(&["point", "comma"]), "The decimal mark of the prices, if the preview asks for it."),
        "currency" => about(currency(), "The currency of prices that do not name one."),
        "unit" => {
            about(one_of(&["major", "minor"]), "Whether the prices of a file of Medusa 1 are in euros or in cents.")
        }
        "products" => parameters::with_default(
            about(whole(0, LISTED_MAX as i64), "Maximum number of products that the preview lists."),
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
    // A form sends the parameters that have no value, too.
    fn read<T: std::str::FromStr>(text: &str) -> Option<Option<T>> {
        if text.is_empty() { Some(None) } else { text.parse().ok().map(Some) }
    }
    Ok(ImportAnswers {
        encoding: query.read("encoding", encoding, read::<TextEncoding>)?.flatten(),
        decimal: query.read("decimal", "point or comma", read::<DecimalMark>)?.flatten(),
        currency: query.read("currency", "a currency such as EUR", read::<Currency>)?.flatten(),
        unit: query.read("unit", "major or minor", read::<AmountUnit>)?.flatten(),
        shop_currency: None,
    })
}

/// Returns the currency of the shop, as far as this node knows it.
pub async fn shop_currency(call: &Call) -> ApiResult<Option<Currency>> {
    let view = call.api.shop.read(Consistency::Local, None, call.deadline).await?;
    let document = view.document::<GeneralSettings>(GeneralSettings::KIND.only_id().into())?;
    let stored: Option<GeneralSettings> = document.map(|document| document.read()).transpose()?;
    Ok(stored.unwrap_or_default().or(&call.api.shop.default_settings()).currency)
}

pub async fn preview(mut call: Call) -> ApiResult<Reply> {
    let query = call.query()?;
    let listed = query.read("products", &format!("a whole number from 0 to {LISTED_MAX}"), |text| {
        text.parse().ok().filter(|listed| *listed <= LISTED_MAX)
    })?;
    let (mut answers, listed) = (answers(&query)?, listed.unwrap_or(LISTED_DEFAULT));
    let _permit = packed::permit()?;
    answers.shop_currency = shop_currency(&call).await?;
    let file = packed::receive(&mut call).await?;
    let rules = call.api.shop.rules()?;
    let (_, report) = file
        .read(&call.api.shop, answers, move |_, mut file| {
            products::rehearse(&mut file, &rules);
            serde_json::to_string(&file.report(listed))
        })
        .await?;
    Ok(Reply::text(report.map_err(Problem::storage)?, "application/json"))
}
