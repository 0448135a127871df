//! The JSON of corrected orders, cash and reversals.

use agora_history::BooksOp;
use serde_json::{Value, json};

use super::{items, money, payments::number};

const CASH: &str = "cash_on_delivery";

/// Returns the path and the body of a `POST` request.
pub(super) fn shape(request: &BooksOp) -> (String, Value) {
    match request {
        BooksOp::PlaceForCash { account, items: lines } => {
            let address = json!({"name": "Buyer", "phone": "13800000000", "country": "CN", "line1": "1 Tea Road"});
            let mut body =
                json!({"user_id": account, "items": items(lines), "address": address, "payment_provider": CASH});
            for (at, (sku, _)) in lines.iter().enumerate() {
                if lines[..at].iter().any(|(earlier, _)| earlier == sku) {
                    body["items"][at]["fields"] = json!({"engraving": "Ada"});
                }
            }
            ("/orders".to_owned(), body)
        }
        BooksOp::OfferEngraving => {
            let surcharge = json!({"CNY": BooksOp::ENGRAVING.to_string()});
            let body = json!({
                "on": "line", "key": "engraving", "type": "text", "label": "Engraving", "access": "BUYER",
                "surcharge": surcharge,
            });
            ("/fields".to_owned(), body)
        }
        BooksOp::Remove { order, line, quantity } => {
            (format!("/orders/{order}/lines:remove"), json!({"lines": [{"line_id": line, "quantity": quantity}]}))
        }
        BooksOp::ReceiveCash { order, reference, amount } => {
            let body = json!({"provider": CASH, "reference": reference, "amount": money(*amount)});
            (format!("/orders/{order}/confirm-payment"), body)
        }
        BooksOp::Release { order } => (format!("/orders/{order}/release"), json!({})),
        BooksOp::Reverse { payment, reference, amount, status } => {
            let body = json!({"provider_ref": reference, "amount": money(*amount), "status": status});
            (format!("/payments/{}/reversals", number(payment)), body)
        }
    }
}
