//! `/skus`: the products for sale and their prices.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, Valid, odd_answer},
    request::{
        checked_body::{Checked, ValidFields, apply},
        cursor::Cursor,
        headers::{self, Expected, NO_VERSION, Reading},
        inputs::{Label, Omittable},
    },
    response::{
        money::GivenMoney,
        page::PageView,
        problem::{ApiResult, Code, FieldError, Problem},
        schema::{about, filled_text},
        typed::{Created, Json},
    },
    shared::sku_view::SkuView,
};
use agora_domain::{
    Answer, Command, Sku, SkuId,
    command::{CODE_CHARS_MAX, NAME_CHARS_MAX},
    id::{PrefixedId, Uid},
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

const LIST: &str = "skus";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/skus", "createSku", create).needs(Permission::CatalogWrite)
            .about("Creates a SKU without stock. No other SKU may have the same code."),
        Endpoint::get("/api/v2/skus", Access::Shop, "listSkus", list).needs(Permission::CatalogRead).for_one_account()
            .about("Lists SKUs, oldest first.")
            .reads(&["external_id", "limit", "cursor"]),
        Endpoint::get("/api/v2/skus/{sku_id}", Access::Shop, "getSku", read).needs(Permission::CatalogRead).for_one_account()
            .about("Returns a SKU.")
            .reads(&["as_of"])
            .shows_past(crate::past::sku),
        Endpoint::write(Method::PATCH, "/api/v2/skus/{sku_id}", "changeSku", change).needs(Permission::CatalogWrite)
            .about("Changes the name, the price, `sellable` or `listed` of a SKU, if `If-Match` names its current version."),
        Endpoint::write(Method::POST, "/api/v2/skus/{sku_id}/change-code", "changeSkuCode", change_code).needs(Permission::CatalogWrite)
            .about("Gives a SKU another code. Orders keep the former one, and imports still find the SKU by it.")
            .may_fail_with(&[Code::DuplicateExternalId]),
        Endpoint::get("/api/v2/skus/by-code/{code}", Access::Shop, "getSkuByCode", by_code).needs(Permission::CatalogRead).for_one_account()
            .about("Returns the SKU with the given code.")
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "code").then(|| about(filled_text(CODE_CHARS_MAX), "The `sku_code`."))
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewSku {
    sku_code: Label<CODE_CHARS_MAX>,
    name: Label<NAME_CHARS_MAX>,
    price: GivenMoney,
    sellable: Option<bool>,
}

#[apply(ValidFields)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("minProperties" = 1))]
struct SkuPatch {
    name: Omittable<Label<NAME_CHARS_MAX>>,
    price: Omittable<GivenMoney>,
    sellable: Omittable<bool>,
    listed: Omittable<bool>,
}

async fn create(call: Call, Valid(given): Valid<NewSku>) -> ApiResult<Created<SkuView>> {
    let sellable = given.sellable.unwrap_or(true);
    let command = Command::CreateSku { code: given.sku_code, name: given.name, price: given.price, sellable };
    let written = call.write(command).await?;
    let Answer::Sku(sku) = &written.answer else { return Err(odd_answer(&written)) };
    let reply = Created::new(&SkuView::new(sku, written.index).listed(Some(true)));
    Ok(reply.version(sku.version).at(format!("/api/v2/skus/{}", sku.id)).written(&written))
}

async fn change(call: Call, sku: SkuId, expected: Expected, Valid(given): Valid<SkuPatch>) -> ApiResult<Json<SkuView>> {
    let Checked::<SkuPatch> { name, price, sellable, listed } = given;
    let is_empty = name.is_none() && price.is_none() && sellable.is_none() && listed.is_none();
    if is_empty && !call.has_annotation() {
        return Err(Problem::invalid(FieldError::body("", "REQUIRED", "must have name, price, sellable or listed")));
    }

    let expected_version = expected.fingerprint();
    let mut command = match listed {
        Some(listed) => Command::ListSku { sku, expected_version, price, name, sellable, listed },
        None => Command::ChangeSku { sku, expected_version, price, name, sellable },
    };
    let key = call.key(&command)?;
    if let Command::ChangeSku { expected_version, .. } | Command::ListSku { expected_version, .. } = &mut command {
        *expected_version = version_to_expect(&call, sku, &expected).await?;
    }
    let written = call.write_under(key, command).await?;
    let Answer::Sku(sku) = &written.answer else { return Err(odd_answer(&written)) };
    let reply = Json::new(&SkuView::new(sku, written.index).listed(listed));
    Ok(reply.version(sku.version).written(&written))
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewSkuCode {
    /// A code that no other SKU has or has had.
    sku_code: Label<CODE_CHARS_MAX>,
}

async fn change_code(call: Call, sku: SkuId, Valid(given): Valid<NewSkuCode>) -> ApiResult<Json<SkuView>> {
    let written = call.write(Command::RecodeSku { sku, code: given.sku_code }).await?;
    let Answer::Sku(sku) = &written.answer else { return Err(odd_answer(&written)) };
    Ok(Json::new(&SkuView::new(sku, written.index)).version(sku.version).written(&written))
}

/// Returns the one version that the shop compares with the current one. For a list or `*` it is the
/// current version if that is allowed. If another request changes the SKU between this read and the
/// decision, the response is 412, as for every lost update.
async fn version_to_expect(call: &Call, sku: SkuId, expected: &Expected) -> ApiResult<u64> {
    if let Expected::Version(version) = expected {
        return Ok(*version);
    }
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let current = view.sku(sku)?.map_or(NO_VERSION, |sku| sku.version);
    Ok(expected.choose(current))
}

async fn read(call: Call, id: SkuId) -> ApiResult<Json<SkuView>> {
    let view = call.view(Reading::One).await?;
    let sku = view.sku(id)?.ok_or_else(|| Problem::not_found(SkuId::KIND, id.to_string()))?;
    Ok(show(&call, &view, &sku)?.read(&view))
}

async fn by_code(call: Call) -> ApiResult<Json<SkuView>> {
    let code = call.param("code");
    let view = call.view(Reading::One).await?;
    let sku = view.sku_by_code(code)?;
    let sku = sku.ok_or_else(|| Problem::not_found("SKU with the code", code.chars().take(80).collect::<String>()))?;
    Ok(show(&call, &view, &sku)?.read(&view))
}

fn show(call: &Call, view: &ReadView, sku: &Sku) -> ApiResult<Json<SkuView>> {
    if headers::has_already(&call.headers, sku.version) {
        return Ok(Json::not_modified(sku.version));
    }
    Ok(Json::new(&stored(view, sku)?).version(sku.version))
}

fn stored(view: &ReadView, sku: &Sku) -> ApiResult<SkuView> {
    Ok(SkuView::new(sku, sku.index).listed(Some(view.is_listed(sku.id)?)))
}

async fn list(call: Call) -> ApiResult<Json<PageView<SkuView>>> {
    let query = call.query()?;
    let limit = query.limit()?;
    let cursor = call.cursor(&query, LIST)?;
    let view = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let after = cursor.map(|cursor| SkuId(Uid(cursor.after)));
    let page = view.skus(after, limit)?;
    let last = page.items.last().filter(|_| page.more).map(|sku| sku.id.0.0);
    let body = PageView {
        data: page.items.iter().map(|sku| stored(&view, sku)).collect::<ApiResult<_>>()?,
        has_more: page.more,
        next_cursor: last.map(|after| call.api.cursors.seal(LIST, Cursor { after, index: view.index() })),
        as_of_index: view.index(),
    };
    Ok(Json::new(&body).read(&view))
}
