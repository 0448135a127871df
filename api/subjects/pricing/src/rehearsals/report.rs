//! The report that the process of a rehearsal prints. The API passes it on unchanged.

use agora_api_base::response::money::MoneyView;
use schemars::JsonSchema;
use serde::Deserialize;

/// What the virtual buyers have got.
#[derive(Deserialize, JsonSchema)]
pub struct RehearsalReport {
    /// The quota at the beginning.
    pub units: u64,
    /// Units that were ordered at the price of the sale.
    pub sold: u64,
    /// Those of them that were paid.
    pub paid: u64,
    /// Units that were sold beyond the quota.
    pub oversold: u64,
    /// Time until the last unit of the quota or of the stock was ordered. `null` if some are left, or
    /// none was sold.
    pub sold_out_ms: Option<u64>,
    /// Time until all buyers had finished, or were stopped.
    pub duration_ms: u64,
    /// Buyers who have paid or failed. The others were still waiting.
    pub buyers_finished: u64,
    /// The buyers without a paid order, by reason.
    pub failures: Vec<RehearsalFailure>,
    /// Requests that were repeated after an overload or a rate limit.
    pub retries: u64,
    /// The totals of all orders.
    pub revenue: MoneyView,
    /// The sum of `discounts`.
    pub discount: MoneyView,
    /// What the sale and each promotion have given.
    pub discounts: Vec<RehearsalDiscount>,
    /// Response times, including retries and rejections.
    pub latency: Vec<RehearsalLatency>,
    /// The SKU, order or account with the highest rate of commands.
    pub busiest_actor: Option<RehearsalActor>,
}

#[derive(Deserialize, JsonSchema)]
pub struct RehearsalFailure {
    /// `SOLD_OUT`, `SALE_NOT_APPLIED`, `PAYMENT_FAILED`, `NO_RESPONSE`, or an error code of the API.
    pub code: String,
    /// The number of buyers with this reason.
    pub buyers: u64,
    /// The explanation for the first of them.
    pub detail: String,
}

#[derive(Deserialize, JsonSchema)]
pub struct RehearsalDiscount {
    /// The code of the flash sale or promotion.
    pub code: String,
    /// The number of orders to which it applied.
    pub orders: u64,
    /// Its discount in all of them.
    pub amount: MoneyView,
}

#[derive(Deserialize, JsonSchema)]
pub struct RehearsalLatency {
    /// Waiting in the queue and for the provider's callback is not included.
    #[schemars(extend("enum" = ["all", "cart", "queue", "checkout", "payment"]))]
    pub step: String,
    /// The number of measured requests.
    pub requests: u64,
    /// The median, in microseconds.
    pub p50_us: u64,
    /// The 99th percentile, in microseconds.
    pub p99_us: u64,
}

#[derive(Deserialize, JsonSchema)]
pub struct RehearsalActor {
    /// The kind of entity.
    #[schemars(extend("enum" = ["sku", "order", "account"]))]
    pub kind: String,
    /// The code of a SKU, or the number or id of another entity in the copy.
    pub name: String,
    /// The highest rate that was observed.
    pub commands_per_minute: u64,
    /// Time within which it answered 99 % of the commands, in microseconds.
    pub wait_p99_us: u64,
}
