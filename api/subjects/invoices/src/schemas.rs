//! The schemas of invoices, their counter, and billing data.

use agora_api_base::{
    documents,
    response::{
        page,
        schema::{
            self, body, boolean, count, currency, id, integer, label, list, object, of, one_of, or_null, order_no,
            string, text,
        },
    },
};
use agora_domain::{
    command::{CODE_CHARS_MAX, NAME_CHARS_MAX},
    document::DocumentBody,
    invoices::{Invoice, InvoiceType},
    payments::Refund,
};
use serde_json::{Value, json};

/// Maximum number of series whose last numbers an owner states.
pub const STATED_NUMBERS_MAX: usize = 20;

fn array(items: Value) -> Value {
    json!({"type": "array", "items": items})
}

fn maybe_text() -> Value {
    or_null(string())
}

pub fn of_invoices() -> Value {
    let corrected = object([("number", string()), ("issued_on", string()), ("is_cancelled", boolean())]);
    let invoice = object([
        ("type", one_of(&InvoiceType::ALL.map(InvoiceType::as_str))),
        ("number", string()),
        ("issued_on", string()),
        ("supplied_on", maybe_text()),
        ("paid_on", maybe_text()),
        ("order_id", id("ord_")),
        ("order_no", order_no()),
        ("order_number", string()),
        ("order_version", count()),
        ("customer_id", id("acc_")),
        ("corrects", or_null(of("CorrectedInvoice"))),
        ("cancelled_by", maybe_text()),
        ("refund_id", or_null(id(Refund::KIND.id_prefix))),
        ("language", schema::language()),
        ("seller", of("InvoiceParty")),
        ("buyer?", of("InvoiceParty")),
        ("currency", currency()),
        ("lines", list("InvoiceLine")),
        ("rates", list("RateTotal")),
        ("net_minor", integer()),
        ("tax_minor", integer()),
        ("gross_minor", integer()),
        ("exemption_note", maybe_text()),
        ("footer", maybe_text()),
    ]);
    let line = object([
        ("type", one_of(&["ITEM", "SHIPPING", "WITHHELD"])),
        ("line_id", count()),
        ("sku_code", string()),
        ("name", string()),
        ("quantity", integer()),
        ("unit_price_minor", integer()),
        ("discount_minor", integer()),
        ("tax_rate_ppm", count()),
        ("tax_minor", integer()),
        ("gross_minor", integer()),
    ]);
    let party = object([
        ("name", string()),
        ("company", maybe_text()),
        ("address_lines", array(string())),
        ("country", string()),
        ("tax_no", maybe_text()),
        ("vat_id", maybe_text()),
    ]);
    let rate = object([
        ("tax_rate_ppm", count()),
        ("net_minor", integer()),
        ("tax_minor", integer()),
        ("gross_minor", integer()),
    ]);
    let counter = object([
        ("series", array(object([("prefix", string()), ("last", count())]))),
        ("last_numbers", array(string())),
        ("next_invoice_number?", string()),
        ("next_credit_note_number?", string()),
        ("is_held", boolean()),
        ("lineage", maybe_text()),
        ("resumed_by", maybe_text()),
        ("enabled_after?", count()),
    ]);
    let stated = json!({"type": "array", "items": string(), "maxItems": STATED_NUMBERS_MAX});
    json!({
        "Invoice": documents::schema::<Invoice>(invoice),
        "InvoicePage": page::schema("Invoice"),
        "InvoiceLine": line,
        "InvoiceParty": party,
        "CorrectedInvoice": corrected,
        "RateTotal": rate,
        "NewInvoice": body([("order_no", order_no())]),
        "InvoiceCorrection": body([("billing?", of("NewBillingDetails"))]),
        "InvoiceCounter": counter,
        "InvoiceResumption": body([("last_numbers", stated)]),
    })
}

pub fn of_billing() -> Value {
    let line = || or_null(text(NAME_CHARS_MAX));
    let title = body([
        ("kind?", one_of(&["ORDINARY", "SPECIAL"])),
        ("holder", one_of(&["PERSON", "COMPANY"])),
        ("title", text(NAME_CHARS_MAX)),
        ("tax_no?", maybe_text()),
        ("registered_address?", line()),
        ("registered_phone?", line()),
        ("bank_name?", line()),
        ("bank_account?", line()),
        ("email?", maybe_text()),
    ]);
    let details = |address: &str| {
        body([
            ("address?", or_null(of(address))),
            ("company?", line()),
            ("vat_id?", maybe_text()),
            ("fapiao?", or_null(of("FapiaoTitle"))),
        ])
    };
    let order = object([
        ("number", string()),
        ("status", string()),
        ("is_paid", boolean()),
        ("is_invoiced", boolean()),
        ("currency", currency()),
        ("gross_minor", integer()),
        ("rates", list("RateTotal")),
    ]);
    let billing = object([
        ("order_id", id("ord_")),
        ("order_no", order_no()),
        ("details", or_null(of("BillingDetails"))),
        ("fapiao_no", maybe_text()),
        ("fapiao_gross_minor", or_null(integer())),
        ("order?", order),
        ("version?", count()),
        ("log_index?", count()),
    ]);
    json!({
        "FapiaoTitle": title,
        "NewBillingDetails": details("NewAddress"),
        "BillingDetails": details("Address"),
        "OrderBilling": billing,
        "OrderBillingPage": page::schema("OrderBilling"),
        "FapiaoNumber": body([("fapiao_no", or_null(label(CODE_CHARS_MAX)))]),
    })
}
