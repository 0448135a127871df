//! `/payments/receipts`: the money that orders have received, in any way.
//!
//! Orders have their receipts, and the postings give the order of time. So the list needs no index.

use agora_actors::{ReadView, read::PlacedPosting};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{cursor::Cursor, headers::Reading, parameters},
    response::{
        download::{download, table_format},
        money::MoneyView,
        page::PageView,
        problem::ApiResult,
        reply::Reply,
        text::Text,
        time::Time,
        typed::Json,
    },
    shared::actor_view::{ActorNames, ActorView},
};
use agora_domain::{
    AccountId, ErrorText, Money, Uid,
    document::DocumentId,
    ledger::{LedgerAccount, Leg},
    order::PaymentMethod,
    payments::Payment,
    people::Permission,
};
use agora_tables::{TableColumn, TableWriter};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::entries::PostingSelection;

/// Numbers of postings and of orders after which a filtered page ends, even if it is not full.
const PAGE_POSTINGS_MAX: usize = 20_000;
const PAGE_ORDERS_MAX: usize = 2_000;

const COLUMNS: &[TableColumn] = &[
    TableColumn::code("received_at"),
    TableColumn::code("order_no"),
    TableColumn::code("short_no"),
    TableColumn::code("customer_id"),
    TableColumn::text("customer_name"),
    TableColumn::code("provider"),
    TableColumn::number("amount"),
    TableColumn::code("currency"),
    TableColumn::text("reference"),
    TableColumn::code("payment_id"),
    TableColumn::code("test"),
    TableColumn::code("actor"),
    TableColumn::text("actor_name"),
];

pub fn endpoints() -> Vec<Endpoint> {
    let endpoints = [
        Endpoint::get("/api/v2/payments/receipts", Access::Shop, "listReceipts", list)
            .needs(Permission::PaymentsRead)
            .about(
                "Lists the money that orders have received by transfer, in cash, from wallets and through providers.",
            )
            .reads(&["order_no", "provider_in", "created_gte", "created_lt", "created_lte", "limit", "cursor"]),
        Endpoint::get("/api/v2/exports/receipts", Access::Shop, "exportReceipts", export)
            .needs(Permission::PaymentsRead)
            .about("Returns the receipts of a list as a file, the newest first.")
            .reads(&["order_no", "provider_in", "created_gte", "created_lt", "created_lte", "format", "bom"]),
    ];
    endpoints.map(|endpoint| endpoint.describes(parameter)).into()
}

fn parameter(name: &str) -> Option<Value> {
    (name == "provider_in").then(|| {
        parameters::choices(
            &Vec::from_iter(PaymentMethod::every().map(PaymentMethod::as_str)),
            "Selects by payment method.",
        )
    })
}

/// Money that an order has received, also if it was refunded later.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "OrderReceipt")]
struct ListedReceipt {
    time: Time,
    #[schemars(with = "Text<Uid>")]
    order_no: String,
    /// The number of the order for people and transfers.
    short_no: String,
    #[schemars(with = "AccountId")]
    customer_id: String,
    /// Null without `customers:read`.
    customer_name: Option<String>,
    provider: PaymentMethod,
    #[serde(skip)]
    money: Money,
    amount: MoneyView,
    /// The provider's transaction id, or the reference that staff have entered. May be empty.
    reference: String,
    /// Null if the money came without an attempt to pay.
    payment_id: Option<DocumentId<Payment>>,
    /// True if it was paid with test keys or the mock.
    test: bool,
    /// The id of a member of staff, a key or an account, or `shop`, `guest`, `provider` or `timer`.
    #[serde(flatten)]
    actor: ActorView,
}

struct ReceiptSelection {
    postings: PostingSelection,
    methods: Vec<PaymentMethod>,
    has_names: bool,
}

impl ReceiptSelection {
    fn read(call: &Call) -> ApiResult<Self> {
        let choices = ErrorText::new("a list of {choices}").with("choices", PaymentMethod::choices());
        let mut methods = call.query()?.read_list("provider_in", choices, PaymentMethod::named)?;
        if methods.is_empty() {
            methods = PaymentMethod::every().collect();
        }
        Ok(Self { postings: PostingSelection::read(call)?, methods, has_names: call.may(Permission::CustomersRead) })
    }

    /// Returns a log index after which nothing is selected.
    fn last_index(&self, view: &ReadView) -> ApiResult<u64> {
        let end_ms = self.postings.period.times.end;
        Ok(if end_ms == i64::MAX { u64::MAX } else { view.index_at(end_ms)? })
    }

    /// Whether a posting of an order debits the account of a selected method in the period.
    fn may_have(&self, (_, posting): &PlacedPosting) -> bool {
        let is_of = |leg: &Leg, method: PaymentMethod| {
            let buyer = if let LedgerAccount::Wallet(holder) | LedgerAccount::GiftCard(holder) = leg.account {
                holder
            } else {
                AccountId::NOBODY
            };
            leg.account == method.payout_account(buyer)
                || (leg.account, method) == (LedgerAccount::MockPayments, PaymentMethod::Mock)
        };
        let mut debits = posting.legs.iter().filter(|leg| leg.amount.minor > 0);
        self.postings.period.times.contains(&posting.time_ms)
            && posting.order.is_some()
            && debits.any(|leg| self.methods.iter().any(|method| is_of(leg, *method)))
    }

    /// Returns the receipt that a posting books. An order takes one payment in an entry at most.
    fn receipt(&self, view: &ReadView, ((index, _), posting): &PlacedPosting) -> ApiResult<Option<ListedReceipt>> {
        let Some(order) = posting.order.map_or(Ok(None), |id| view.order(id))? else { return Ok(None) };
        let found = order.receipts().zip(0..).find(|((step, paid), _)| {
            step.index == *index && paid.amount.minor > 0 && self.methods.contains(&paid.method)
        });
        let Some(((step, paid), position)) = found else { return Ok(None) };
        let payment = order.source_of(position).map(|source| source.payment);
        let stored = payment.map_or(Ok(None), |id| view.content::<Payment>(id))?;
        Ok(Some(ListedReceipt {
            time: Time(step.at_ms),
            order_no: order.id.number(),
            short_no: view.short_number(order.id)?,
            customer_id: order.account.to_string(),
            customer_name: if self.has_names { view.listed_buyer_name(&order)? } else { None },
            provider: paid.method,
            money: paid.amount,
            amount: paid.amount.into(),
            reference: stored.and_then(|stored| stored.transaction_id).unwrap_or_else(|| step.note.clone()),
            payment_id: payment.map(DocumentId::from),
            test: paid.method == PaymentMethod::Mock || payment.is_some_and(|id| order.is_test_payment(id)),
            actor: ActorView::default(),
        }))
    }
}

async fn list(call: Call) -> ApiResult<Json<PageView<ListedReceipt>>> {
    let (query, selection) = (call.query()?, ReceiptSelection::read(&call)?);
    let (limit, name) = (query.limit()?, format!("receipts {:?} {:?}", query.given("order_no"), selection.methods));
    let cursor = call.cursor(&query, &name)?;
    let view = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let before = cursor.map_or((u64::MAX, u32::MAX), |cursor| ((cursor.after >> 32) as u64, cursor.after as u32));
    let postings = selection.postings.candidates(&view, before.0.min(selection.last_index(&view)?))?;
    let postings = postings.skip_while(|posting| posting.as_ref().is_ok_and(|(place, _)| *place >= before));
    let mut names = ActorNames::new(&view, call.caller);
    let (mut data, mut last, mut orders, mut has_more) = (Vec::new(), before, 0, false);
    for (read, posting) in postings.enumerate() {
        has_more = data.len() == limit || read == PAGE_POSTINGS_MAX || orders == PAGE_ORDERS_MAX;
        if has_more {
            break;
        }
        let placed = posting?;
        last = placed.0;
        if selection.may_have(&placed) {
            orders += 1;
            if let Some(receipt) = selection.receipt(&view, &placed)? {
                data.push(ListedReceipt { actor: names.view(placed.1.actor)?, ..receipt });
            }
        }
    }
    let next = Cursor { after: u128::from(last.0) << 32 | u128::from(last.1), index: view.index() };
    let next_cursor = has_more.then(|| call.api.cursors.seal(&name, next));
    let body = PageView { data, has_more, next_cursor, as_of_index: view.index() };
    Ok(Json::new(&body).read(&view))
}

async fn export(call: Call) -> ApiResult<Reply> {
    let format = table_format(&call.query()?)?;
    let (selection, caller) = (ReceiptSelection::read(&call)?, call.caller);
    let rows = call.view(Reading::Many).await?;
    download(&call, rows, "receipts", format, move |rows, output| {
        let mut file = TableWriter::begin(output, format, "Receipts", COLUMNS)?;
        let mut names = ActorNames::new(rows, caller);
        for placed in selection.postings.candidates(rows, selection.last_index(rows)?)? {
            let placed = placed?;
            let receipt = if selection.may_have(&placed) { selection.receipt(rows, &placed)? } else { None };
            let Some(receipt) = receipt else { continue };
            file.row(&[
                selection.postings.period.zone.local_text(receipt.time.0),
                receipt.order_no,
                receipt.short_no,
                receipt.customer_id,
                receipt.customer_name.unwrap_or_default(),
                receipt.provider.as_str().to_owned(),
                receipt.money.major().to_string(),
                receipt.money.currency.to_string(),
                receipt.reference,
                receipt.payment_id.map(|id| id.to_string()).unwrap_or_default(),
                receipt.test.to_string(),
                placed.1.actor.map(|actor| actor.to_string()).unwrap_or_default(),
                names.view(placed.1.actor)?.actor_name.unwrap_or_default(),
            ])?;
        }
        file.finish()
    })
    .await
}
