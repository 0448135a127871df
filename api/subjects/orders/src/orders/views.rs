//! JSON views of orders. A plain order lacks most fields of a bill.

use agora_actors::{ReadView, Shop, ShopRules};
use agora_api_base::{
    access::auth::Caller,
    response::{
        money::MoneyView,
        problem::{ApiResult, ProblemView},
        text::Text,
        time::Time,
    },
    shared::{
        actor_view::ActorNames,
        bill_views::{BillLineView, BillTotalsView, BillView},
        entry_views::EnteredView,
        order_status::{Transitions, fulfilment_status, payment_and_refund_status, status_text},
    },
};
use agora_domain::{
    AccountId, Currency, Order, OrderId, OrderStatus, SkuId, Uid,
    agents::Agent,
    buyers::Customer,
    document::DocumentId,
    fields::FieldEntry,
    media::PictureHash,
    order::PaymentMethod,
    people::Permission,
    pricing::{Bill, DeliveryDays, RateOrigins},
};
use agora_language::Language;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use super::{
    agent_views::{OrderAgentView, agent_views},
    history::History,
    progress_views::{OrderProgressView, StaffRemarksView},
};

/// A plain order, which is paid from the wallet and has no address and no rule, omits most optional
/// fields.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Order")]
pub struct OrderView<'a> {
    id: Text<OrderId>,
    /// The id without its prefix.
    order_no: Text<Uid>,
    #[serde(skip_serializing_if = "Option::is_none")]
    short_no: Option<String>,
    user_id: Text<AccountId>,
    /// Another name for `user_id`.
    customer_id: Text<AccountId>,
    /// The buyer's present address, when staff or a program read the order. Masked like other
    /// contact data.
    #[serde(skip_serializing_if = "Option::is_none")]
    email: Option<String>,
    /// Only with `expand=customer`.
    #[serde(skip_serializing_if = "Option::is_none")]
    customer: Option<OrderCustomerView>,
    #[schemars(with = "OrderStatus")]
    status: &'static str,
    /// The status for people, in the language of `Accept-Language`.
    status_text: &'a str,
    /// `PARTIALLY_PAID` after a partial receipt or a deposit.
    #[schemars(extend("enum" = ["UNPAID", "PARTIALLY_PAID", "PAID", "REFUNDED"]))]
    payment_status: &'static str,
    /// `DELIVERED` once all its parcels are.
    #[schemars(extend("enum" = ["UNFULFILLED", "PARTIALLY_SHIPPED", "SHIPPED", "DELIVERED"]))]
    fulfilment_status: &'static str,
    /// `PENDING` if it is refunded in full, but not paid out yet.
    #[schemars(extend("enum" = ["NONE", "PARTIAL", "PENDING", "FULL"]))]
    refund_status: &'static str,
    /// The statuses that it can reach next.
    allowed_transitions: Transitions,
    #[serde(skip_serializing_if = "Option::is_none")]
    payment_provider: Option<PaymentMethod>,
    /// The present instructions of its manual payment method, while money is due. Only when one order is read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) payment_instructions: Option<String>,
    /// When the order expires if it is unpaid.
    expire_time: Time,
    #[serde(flatten)]
    prices: OrderPrices<'a>,
    /// The amount of the next payment. Absent once it is paid or cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    amount_due: Option<MoneyView>,
    /// True if it sells gift cards, or was refunded to a new one. Its `/gift-cards` lists them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_gift_cards: bool,
    /// The delivery time that the buyer was promised, in working days.
    #[serde(skip_serializing_if = "Option::is_none")]
    delivery_days: Option<DeliveryDays>,
    /// Present if an app is in charge of the shipping fee or of the tax rates.
    #[serde(skip_serializing_if = "Option::is_none")]
    rates_from: Option<RateOrigins>,
    /// As they were sold, followed by the gifts. Refunds and reductions do not change them.
    lines: Lines<'a>,
    /// The buyer's note.
    note: &'a str,
    #[serde(flatten)]
    entered: Option<EnteredView>,
    /// Present if it was placed with `POST /orders/manual`. Its buyer chooses the payment method.
    #[serde(skip_serializing_if = "Option::is_none")]
    manual: Option<ManualView>,
    /// The present carrier of its shipping method. Only when staff or a program read one order.
    #[serde(skip_serializing_if = "Option::is_none")]
    carrier: Option<String>,
    #[serde(flatten)]
    progress: Option<OrderProgressView>,
    #[serde(flatten)]
    remarks: Option<StaffRemarksView<'a>>,
    /// Those who earn with the order. Only in reads, with `agents:read`, and never for buyers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    agents: Vec<OrderAgentView>,
    /// The agent whose stock receives the goods.
    #[serde(skip_serializing_if = "Option::is_none")]
    restock_agent_id: Option<DocumentId<Agent>>,
    /// Its steps, oldest first. The buyer sees them.
    history: History<'a>,
    /// True if the order already had the result of the request.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    no_change: bool,
    version: u64,
    log_index: u64,
    created_at: Time,
    updated_at: Time,
}

/// The customer of an order, with the present name.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "OrderCustomer", description = "")]
struct OrderCustomerView {
    id: Text<AccountId>,
    name: String,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct ManualView {
    /// What own prices, the discount and an own shipping fee take off, in minor units.
    pub waived_minor: i64,
}

#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
enum OrderPrices<'a> {
    Plain {
        currency: Text<Currency>,
        /// As it was sold, before refunds and reductions.
        #[schemars(schema_with = "BillTotalsView::json_schema", extend("required" = ["items", "grand_total"]))]
        totals: TotalsView,
    },
    Billed(Box<BillView<'a>>),
}

#[derive(Serialize)]
struct TotalsView {
    items: MoneyView,
    grand_total: MoneyView,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "OrderLine")]
struct OrderLineView<'a> {
    #[serde(flatten)]
    sold: SoldTerms<'a>,
    /// The unit price of the buyer's tier, if the buyer is an agent who is credited the difference.
    #[serde(skip_serializing_if = "Option::is_none")]
    agent_price: Option<MoneyView>,
    picture: Option<Text<PictureHash>>,
    /// True if it sells gift cards, which nobody packs.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    gift_card: bool,
    #[serde(flatten)]
    entered: Option<EnteredView>,
    /// Units that were refunded.
    #[serde(skip_serializing_if = "Option::is_none")]
    refunded_quantity: Option<u32>,
    /// Units that reductions have taken out.
    #[serde(skip_serializing_if = "Option::is_none")]
    removed_quantity: Option<u32>,
    /// Units in parcels, including those that were refunded afterwards.
    #[serde(skip_serializing_if = "Option::is_none")]
    shipped_quantity: Option<u32>,
    /// Units that were neither shipped, refunded nor removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    unshipped_quantity: Option<u32>,
}

#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
enum SoldTerms<'a> {
    Billed {
        #[serde(flatten)]
        amounts: BillLineView<'a>,
        /// As at the time of the order.
        sku_code: &'a str,
        /// As at the time of the order.
        name: &'a str,
    },
    Plain {
        sku_id: Text<SkuId>,
        sku_code: &'a str,
        name: &'a str,
        quantity: u32,
        unit_price: MoneyView,
        total: MoneyView,
    },
}

#[derive(JsonSchema)]
#[schemars(inline, with = "Vec<OrderLineView<'static>>")]
struct Lines<'a> {
    order: &'a Order,
    bill: Option<&'a Bill>,
    reader: Option<Caller>,
}

impl Serialize for Lines<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { order, bill, reader } = self;
        let progress = if order.parcels().next().is_some() { order.line_progress() } else { Vec::new() };

        serializer.collect_seq(order.lines_with_pictures().enumerate().map(|(at, (line, picture))| {
            let line_id = at as u32 + 1;
            OrderLineView {
                sold: match bill {
                    Some(bill) => SoldTerms::Billed {
                        amounts: BillLineView::of(bill, order.tax(), at),
                        sku_code: &line.code,
                        name: &line.name,
                    },
                    None => SoldTerms::Plain {
                        sku_id: Text(line.sku),
                        sku_code: &line.code,
                        name: &line.name,
                        quantity: line.quantity,
                        unit_price: line.unit_price.into(),
                        total: line.total.into(),
                    },
                },
                agent_price: order.agent_price(line_id).map(MoneyView::from),
                picture: picture.map(Text),
                gift_card: order.is_gift_card(line_id),
                entered: show_entered(order.line_fields(at), *reader),
                refunded_quantity: Some(order.refunded_quantity(line_id)).filter(|units| *units > 0),
                removed_quantity: Some(order.removed_quantity(line_id)).filter(|units| *units > 0),
                shipped_quantity: progress.get(at).map(|line| line.shipped),
                unshipped_quantity: progress.get(at).map(|line| line.unshipped),
            }
        }))
    }
}

impl<'a> OrderView<'a> {
    /// `log_index` is the index of the write's entry, or for a read, of the entry that last changed
    /// the order.
    pub fn new(order: &'a Order, no_change: bool, log_index: u64, language: &'a Language) -> Self {
        let status = order.status();
        let (payment_status, refund_status) = payment_and_refund_status(order);
        let detailed = Some(order).filter(|order| !order.is_plain());
        let bill = detailed.and_then(Order::bill);
        let total = MoneyView::from(order.total);
        Self {
            id: Text(order.id),
            order_no: Text(order.id.0),
            short_no: None,
            user_id: Text(order.account),
            customer_id: Text(order.account),
            email: None,
            customer: None,
            status: status.as_str(),
            status_text: status_text(status, language),
            payment_status,
            fulfilment_status: fulfilment_status(order),
            refund_status,
            allowed_transitions: Transitions(order.allowed_transitions()),
            payment_provider: order.payment_method(),
            payment_instructions: None,
            expire_time: Time(order.expires_ms()),
            prices: match bill {
                Some(bill) => OrderPrices::Billed(Box::new(BillView::with_taxes(
                    bill,
                    order.fee_parts().unwrap_or_default(),
                    order.tax(),
                ))),
                None => OrderPrices::Plain {
                    currency: Text(order.total.currency),
                    totals: TotalsView { items: total, grand_total: total },
                },
            },
            amount_due: order.amount_due().map(MoneyView::from),
            has_gift_cards: order.has_gift_cards(),
            delivery_days: detailed.and_then(Order::delivery_days),
            rates_from: detailed.and_then(Order::rate_origins),
            lines: Lines { order, bill, reader: None },
            entered: EnteredView::of(order.order_fields(), false),
            note: &order.note,
            manual: order.manual_terms().map(|(_, waived_minor)| ManualView { waived_minor }),
            carrier: None,
            progress: detailed.map(OrderProgressView::from),
            remarks: None,
            agents: Vec::new(),
            restock_agent_id: order.restock_of().map(DocumentId::from),
            history: History(order, Vec::new()),
            no_change,
            version: order.version(),
            log_index,
            created_at: Time(order.created_ms()),
            updated_at: Time(order.steps.last().map_or(0, |step| step.at_ms)),
        }
    }

    /// Shows an order that was read, without the notes and tags of staff.
    pub fn for_buyer(order: &'a Order, language: &'a Language) -> Self {
        Self::new(order, false, last_index(order), language)
    }

    /// Adds the short number. Only orders that were placed after the upgrade from release 0.7 have one.
    pub fn numbered(self, shop: &Shop) -> Self {
        Self { short_no: shop.short_no(self.id.0), ..self }
    }

    /// Shows as much of the address, and of the notes and tags of staff, as the caller may see.
    pub fn seen_by(mut self, order: &'a Order, caller: Caller) -> Self {
        if let Some(progress) = &mut self.progress {
            progress.address = progress.address.take().map(|address| caller.shown_order_address(address));
        }
        self.lines.reader = Some(caller);
        self.entered = show_entered(order.order_fields(), Some(caller));
        Self { remarks: sees_remarks(caller).then(|| order.into()), ..self }
    }

    /// Adds the actor of each step.
    ///
    /// # Errors
    /// Storage errors.
    pub fn add_actors(&mut self, rows: &ReadView, caller: Caller) -> ApiResult<()> {
        let mut names = ActorNames::new(rows, caller);
        let actors = rows.actors_of(self.history.0)?;
        self.history.1 = actors.into_iter().map(|actor| names.view(actor)).collect::<ApiResult<_>>()?;
        Ok(())
    }

    /// Adds the buyer's present e-mail address, as far as staff or a program may see it.
    /// Only reads have it: a repeated write gets its first response, also from a node of release 0.7.
    ///
    /// # Errors
    /// Storage errors.
    pub fn add_email(&mut self, order: &Order, rows: &ReadView, caller: Caller) -> ApiResult<()> {
        if !caller.is_buyer() {
            let email = rows.content::<Customer>(order.account.0)?.and_then(|customer| customer.email);
            self.email = email.and_then(|email| caller.shown_cart_email(email));
        }
        Ok(())
    }

    /// Adds the agents who earn with the order, for staff and programs that may read agents.
    ///
    /// # Errors
    /// Storage errors.
    pub fn add_agents(&mut self, order: &Order, rows: &ReadView, caller: Caller) -> ApiResult<()> {
        if !caller.is_buyer() && sees_remarks(caller) && caller.permissions.has(Permission::AgentsRead) {
            self.agents = agent_views(order, rows)?;
        }
        Ok(())
    }

    /// Adds the present carrier of the shipping method, for staff and programs.
    pub fn add_carrier(&mut self, order: &Order, rules: &ShopRules, caller: Caller) {
        self.carrier = rules.carrier_of(order).filter(|_| !caller.is_buyer()).map(|code| code.as_str().to_owned());
    }

    /// Adds the name of the customer.
    ///
    /// # Errors
    /// Storage errors.
    pub fn add_customer(&mut self, order: &Order, rows: &ReadView) -> ApiResult<()> {
        self.customer = rows.listed_buyer_name(order)?.map(|name| OrderCustomerView { id: Text(order.account), name });
        Ok(())
    }
}

/// Whether a client sees the notes and tags of staff. One that is restricted to an account acts for
/// its buyer.
pub fn sees_remarks(caller: Caller) -> bool {
    caller.account.is_none() && caller.permissions.has(Permission::OrdersRead)
}

fn show_entered(entries: &[FieldEntry], reader: Option<Caller>) -> Option<EnteredView> {
    match reader {
        Some(caller) => EnteredView::of(&caller.shown_entries(entries), sees_staff_fields(caller)),
        None => EnteredView::of(entries, false),
    }
}

pub fn sees_staff_fields(caller: Caller) -> bool {
    !caller.is_buyer() && sees_remarks(caller)
}

/// Returns the index of the entry that last changed an order.
fn last_index(order: &Order) -> u64 {
    order.steps.last().map_or(0, |step| step.index)
}

/// The result of one order of a batch.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "OrderResult", description = "")]
pub struct BatchItemView<'a> {
    /// The HTTP status that it would have had as a single request.
    pub status: u16,
    /// Present if it was placed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order: Option<OrderView<'a>>,
    /// Present if it was rejected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<ProblemView<'a>>,
}

/// The results of a batch, in the order of the request.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "OrderResults", description = "")]
pub struct BatchView<'a> {
    /// One for each order, in the order of the request.
    pub results: Vec<BatchItemView<'a>>,
    /// Index of the log entry that contains the results.
    pub log_index: u64,
}

#[cfg(test)]
mod tests {
    use agora_domain::{
        Money, ShippingDetails,
        order::{Cause, Line, Part, Step},
    };

    use super::*;

    #[test]
    fn an_order_tells_all_of_itself() {
        let line = Line {
            sku: SkuId(Uid(1)),
            code: "T-1".into(),
            name: "shirt".into(),
            quantity: 2,
            unit_price: Money::new(500, Currency::CNY),
            total: Money::new(1_000, Currency::CNY),
        };
        let step = |status, index| Step { status, at_ms: 1, index, cause: Cause::Request, note: String::new() };
        let order = Order {
            id: OrderId(Uid(2)),
            account: AccountId(Uid(3)),
            lines: [line].into(),
            total: Money::new(1_000, Currency::CNY),
            held: true,
            expire_ms: 900_001,
            note: "leave at the door".into(),
            steps: vec![step(OrderStatus::Created, 7), step(OrderStatus::Paid, 9)],
            parts: Vec::new(),
        };
        let json = serde_json::to_string(&OrderView::new(
            &order,
            false,
            9,
            agora_texts::install().get(agora_domain::shop::ShopLanguage::CHINESE),
        ))
        .unwrap();
        assert_eq!(
            json,
            concat!(
                r#"{"id":"ord_00000000000000000000000002","order_no":"00000000000000000000000002","#,
                r#""user_id":"acc_00000000000000000000000003","customer_id":"acc_00000000000000000000000003","#,
                r#""status":"PAID","status_text":"待发货","#,
                r#""payment_status":"PAID","fulfilment_status":"UNFULFILLED","refund_status":"NONE","#,
                r#""allowed_transitions":["SHIPPED","CANCELLED"],"payment_provider":"balance","#,
                r#""expire_time":"1970-01-01T00:15:00.001Z","currency":"CNY","#,
                r#""totals":{"items":{"amount":1000,"currency":"CNY"},"grand_total":{"amount":1000,"currency":"CNY"}},"#,
                r#""lines":[{"sku_id":"sku_00000000000000000000000001","sku_code":"T-1","name":"shirt","quantity":2,"#,
                r#""unit_price":{"amount":500,"currency":"CNY"},"total":{"amount":1000,"currency":"CNY"},"picture":null}],"#,
                r#""note":"leave at the door","#,
                r#""history":[{"status":"CREATED","time":"1970-01-01T00:00:00.001Z","log_index":7,"cause":"REQUEST"},"#,
                r#"{"status":"PAID","time":"1970-01-01T00:00:00.001Z","log_index":9,"cause":"REQUEST"}],"#,
                r#""version":2,"log_index":9,"created_at":"1970-01-01T00:00:00.001Z","#,
                r#""updated_at":"1970-01-01T00:00:00.001Z"}"#
            )
        );
        // The history shows the shipment in addition to the note, which older clients read.
        let details = ShippingDetails { carrier: "SF".into(), tracking_no: "123".into(), note: String::new() };
        let sent = Step { note: details.text(), ..step(OrderStatus::Shipped, 11) };
        let steps = [order.steps, vec![sent]].concat();
        let order = Order { steps, parts: vec![(3, Part::ShippingDetails(details))], ..order };
        let json = serde_json::to_value(OrderView::new(
            &order,
            false,
            11,
            agora_texts::install().get(agora_domain::shop::ShopLanguage::CHINESE),
        ))
        .unwrap();
        assert_eq!(json["history"][2]["note"], "SF 123");
        assert_eq!(json["history"][2]["shipment"], serde_json::json!({"carrier": "SF", "tracking_no": "123"}));
        assert!(json["history"][1].get("shipment").is_none());
    }
}
