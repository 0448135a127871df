//! Endpoints that read and change the stock of particular SKUs.

use agora_actors::read::ShopPast;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, Valid, odd_answer},
    request::{
        as_of::not_yet,
        headers::{self, Reading},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{Answer, Command, Entity, SkuId, StockLevel, id::PrefixedId, people::Permission, sku::MoveKind};
use http::Method;
use serde_json::{Value, json};

use super::{
    bodies::{
        CountedUnits, DamagedUnits, StockAdjustment, StockReceipt, adjust_command, count_command, damage_command,
        receive_command,
    },
    views::{ReceiptView, StockView},
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/skus/{sku_id}/stock", Access::Shop, "getStock", read)
            .needs(Permission::StockRead)
            .about("Returns the stock of a SKU.")
            .reads(&["as_of"])
            .shows_past(read_past),
        Endpoint::write(Method::POST, "/api/v2/stock/adjust", "adjustStock", adjust)
            .needs(Permission::StockWrite)
            .about("Adds `delta` to the units of a SKU. Reserved units cannot be removed."),
        Endpoint::write(Method::POST, "/api/v2/stock/receive", "receiveStock", receive)
            .needs(Permission::StockWrite)
            .about("Adds received units to the stock of all given SKUs, or of none."),
        Endpoint::write(Method::POST, "/api/v2/stock/set", "countStock", count)
            .needs(Permission::StockWrite)
            .about("Sets the units on hand at a location, if it still has the expected quantity or version.")
            .may_fail_with(&[Code::VersionMismatch, Code::PreconditionRequired]),
        move_damaged("/api/v2/stock/damage", "damageStock", MoveKind::Damaged)
            .needs(Permission::StockWrite)
            .about("Marks units on hand as damaged. They must not be reserved."),
        move_damaged("/api/v2/stock/restore", "restoreStock", MoveKind::Repaired)
            .needs(Permission::StockWrite)
            .about("Returns damaged units to the units on hand."),
        move_damaged("/api/v2/stock/write-off", "writeOffStock", MoveKind::WrittenOff)
            .needs(Permission::StockWrite)
            .about("Removes damaged units."),
    ]
}

async fn read(call: Call, id: SkuId) -> ApiResult<Json<StockView>> {
    let view = call.view(Reading::One).await?;
    let sku = view.sku(id)?.ok_or_else(|| Problem::not_found(SkuId::KIND, id.to_string()))?;
    let reply = if headers::has_already(&call.headers, sku.stock_version) {
        Json::not_modified(sku.stock_version)
    } else {
        let body = StockView::of_totals(StockLevel::from(&sku), sku.extension(), sku.index);
        Json::new(&body).version(sku.stock_version)
    };
    Ok(reply.read(&view))
}

fn read_past(call: &Call, past: &mut ShopPast<'_>) -> ApiResult<Value> {
    let id = call.id::<SkuId>("sku_id")?;
    let sku = past.rows().sku(id)?.ok_or_else(|| Problem::not_found(SkuId::KIND, id.to_string()))?;
    let stock = past.stock(&sku)?.ok_or_else(|| not_yet(SkuId::KIND, id, past))?;
    Ok(json!(StockView::of_totals(stock.level, stock.locations.as_ref(), sku.index.min(past.index()))))
}

async fn adjust(call: Call, Valid(given): Valid<StockAdjustment>) -> ApiResult<Json<StockView>> {
    change_one(&call, adjust_command(given, call.principal().public_name())).await
}

async fn count(call: Call, Valid(given): Valid<CountedUnits>) -> ApiResult<Json<StockView>> {
    change_one(&call, count_command(given, call.principal().public_name())?).await
}

fn move_damaged(path: &'static str, operation: &'static str, kind: MoveKind) -> Endpoint {
    let handler = move |call: Call, Valid(given): Valid<DamagedUnits>| async move {
        change_one(&call, damage_command(given, kind, call.principal().public_name())).await
    };
    Endpoint::write(Method::POST, path, operation, handler)
}

async fn change_one(call: &Call, command: Command) -> ApiResult<Json<StockView>> {
    let written = call.write(command).await?;
    let views = StockView::of_answer(&written.answer, written.index);
    let Some([view]) = views.as_deref() else { return Err(odd_answer(&written)) };
    let mut reply = Json::new(view);
    // The ETag of a SKU's stock is the version of its totals.
    if let Answer::Stocks(totals) = &written.answer {
        reply = reply.version(totals[0].version);
    }
    Ok(reply.written(&written))
}

async fn receive(call: Call, Valid(given): Valid<StockReceipt>) -> ApiResult<Json<ReceiptView<'static>>> {
    let written = call.write(receive_command(given, call.principal().public_name())).await?;
    let views = StockView::of_answer(&written.answer, written.index).ok_or_else(|| odd_answer(&written))?;
    let receipt = match views.as_slice() {
        lines @ [stock] => ReceiptView::Single { stock, lines },
        lines => ReceiptView::Several { lines, log_index: written.index },
    };
    Ok(Json::new(&receipt).written(&written))
}
