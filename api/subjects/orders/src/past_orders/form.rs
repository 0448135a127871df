//! The fields of a past order.

use agora_api_base::{
    documents::{
        self,
        forms::{
            form::{
                FieldType, FormField, SchemaPurpose, currency, flag, form_schema, optional, preset, required, several,
            },
            reader::{Form, without_faults},
        },
    },
    response::{page, problem::Problem},
};
use agora_domain::{AccountId, buyers::PastOrder, id::PrefixedId};
use serde_json::{Value, json};

pub const FORM: Form<PastOrder> = Form::new(fields, |order, reader| without_faults(order.with_code(), reader));

/// The fields that the customer does not see.
pub const STAFF_FIELDS: [&str; 2] = ["note", "payment_reference"];

const PAYMENT_STATUSES: &[&str] = &["UNKNOWN", "UNPAID", "PARTIALLY_PAID", "PAID", "PARTIALLY_REFUNDED", "REFUNDED"];
const SHIPPING_STATUSES: &[&str] = &["UNKNOWN", "UNSHIPPED", "PARTIALLY_SHIPPED", "SHIPPED"];

const ACCOUNT: FieldType = FieldType::Id {
    prefix: AccountId::PREFIX,
    kind: AccountId::KIND,
    exists: |rows, text| {
        let account = rows.account(AccountId::parse_prefixed(text).ok()?);
        Some(account.map(|account| account.is_some()).map_err(Problem::storage))
    },
};

pub fn schemas() -> Value {
    let response = |fields: &[FormField]| documents::schema::<PastOrder>(form_schema(fields, SchemaPurpose::Response));
    let mut own = fields();
    own.retain(|field| !STAFF_FIELDS.contains(&field.name));
    json!({
        "NewPastOrder": form_schema(&fields(), SchemaPurpose::New),
        "PastOrder": response(&fields()),
        "PastOrderPage": page::schema("PastOrder"),
        "MyPastOrder": response(&own),
        "MyPastOrderPage": page::schema("MyPastOrder"),
    })
}

/// A text that is empty if it is unknown.
fn text(name: &'static str, example: &'static str) -> FormField {
    preset(name, FieldType::Text(example), "")
}

fn amount(name: &'static str) -> FormField {
    preset(name, FieldType::PRICE, 0)
}

fn address() -> FieldType {
    FieldType::Object(vec![
        text("name", "Ada King"),
        text("phone", "+49 30 0000003"),
        text("country", "DE").about("ISO 3166-1 code, or empty."),
        optional("region", FieldType::Text("DE-BE")).about("ISO 3166-2 code, or a name."),
        text("city", "Berlin"),
        text("district", "Mitte"),
        text("line1", "Beispielweg 1").about("Street and number."),
        text("line2", "2nd floor").about("Building, floor or room."),
        text("postal_code", "10115"),
    ])
}

fn fields() -> Vec<FormField> {
    let line = FieldType::Object(vec![
        required("name", FieldType::Text("Green tea")),
        optional("sku_code", FieldType::Text("TEA-1")).about("The code in the old shop. No such SKU has to exist."),
        required("quantity", FieldType::QUANTITY),
        optional("unit_price_minor", FieldType::PRICE).about("For one unit, before discounts."),
    ]);
    let parcel = FieldType::Object(vec![text("carrier", "DHL"), required("tracking_no", FieldType::Text("JD0001"))]);
    vec![
        required("source", FieldType::Text("shopify")).about("Names the old shop, in up to 64 characters."),
        required("number", FieldType::Text("#1001")).about(
            "The number in the old shop, of up to 64 characters. It is unique within its source, ignoring case and a \
             leading `#`.",
        ),
        optional("customer_id", ACCOUNT).about("The account in which the order is shown."),
        text("email", "ada@example.com"),
        text("name", "Ada King").about("The name of the buyer."),
        text("phone", "+49 30 0000003").about("The telephone number of the buyer."),
        required("placed_at", FieldType::Start).about("When the old shop took the order."),
        optional("paid_at", FieldType::Start).about("When it was paid, if that is known."),
        optional("shipped_at", FieldType::Start).about("When it was shipped, if that is known."),
        optional("cancelled_at", FieldType::Start).about("When it was cancelled, if that is known."),
        flag("cancelled").about("Whether the order was cancelled."),
        preset("payment_status", FieldType::Choice(PAYMENT_STATUSES), "UNKNOWN").about("As in the old shop."),
        preset("shipping_status", FieldType::Choice(SHIPPING_STATUSES), "UNKNOWN").about("As in the old shop."),
        several("lines", line),
        currency(),
        amount("discount_minor").about("The sum of all discounts."),
        amount("shipping_minor").about("The shipping fee."),
        amount("tax_minor").about("The tax that the total contains."),
        required("total_minor", FieldType::PRICE).about("What the buyer was charged. The parts need not add up to it."),
        amount("refunded_minor").about("What the old shop has refunded."),
        several("coupon_codes", FieldType::Text("SPRING")).about("The codes that were used in the old shop."),
        optional("shipping_address", address()).about("Where the order was sent. Any part may be empty."),
        optional("billing_address", address()).about("Who was charged. Any part may be empty."),
        text("shipping_method", "Standard").about("Its name in the old shop."),
        text("payment_method", "Credit card").about("Its name in the old shop."),
        text("payment_reference", "c1001.1").about("Identifies the payment at its provider. Only for staff."),
        several("parcels", parcel).about("Carriers and tracking numbers. They are not tracked."),
        text("note", "Left with a neighbour").about("Only for staff."),
    ]
}
