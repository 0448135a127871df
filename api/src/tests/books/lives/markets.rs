//! The countries of shops with a tax policy, the kinds of their buyers, and their electronic invoices.

use agora_domain::invoices::Invoice;

use super::*;
use crate::tests::invoices::electronic::{address_in, checked_xml};

pub(super) const FIRST_SEED: u64 = 10_000;

const EUROPE: &[&str] = &["DE 10115", "DE 10115", "AT 1010", "FR 75001", "CH 8001", "ES 38001"];
const CANADA: &[&str] = &["CA-QC H3Z 2Y7", "CA-QC H3Z 2Y7", "CA-ON K1A 0B1", "US-NY 10001"];
const USA: &[&str] = &["US-NY 10001", "US-NY 10001", "US-TX 73301", "CH 8001"];

/// Returns the places of a shop's buyers, its own first, and its policy.
fn market(seed: u64) -> Option<(&'static [&'static str], Value)> {
    let union = json!({
        "members": ["DE", "AT", "FR", "ES"], "deduct_tax": true,
        "territories": [{"name": "Canary Islands", "country": "ES", "postcodes": ["38"]}],
    });
    Some(match seed.checked_sub(FIRST_SEED)? % 7 {
        0 | 2 => (EUROPE, merge([union, json!({"destination_from": "2020-01-01T00:00:00Z"})])),
        1 => (CANADA, json!({"home_region": "CA-QC"})),
        3 => (EUROPE, merge([union, json!({"small_business": true})])),
        4 => (USA, json!({"home_region": "US-NY", "needs_registration": true, "collects_in": [{"place": "US-NY"}]})),
        _ => (EUROPE, union),
    })
}

pub(super) fn home(seed: u64) -> Value {
    market(seed).map_or(json!({}), |(places, _)| json!({"country": &places[0][..2]}))
}

pub(super) fn tax_settings(seed: u64, standard_ppm: u32) -> Value {
    let Some((places, policy)) = market(seed) else { return tax_rates(standard_ppm) };
    let rates = |ppm: u32| {
        let parts = json!([{"name": "GST", "rate_ppm": 50_000}, {"name": "QST", "rate_ppm": ppm - 50_250}]);
        json!([
            {"country": &places[0][..2], "rate_ppm": ppm},
            {"country": "AT", "rate_ppm": ppm + 10_000},
            {"country": "FR", "rate_ppm": ppm - 15_000},
            {"country": "CA", "region": "CA-QC", "rate_ppm": ppm - 250, "components": parts},
        ])
    };

    let reduced = match seed % 5 {
        2 => json!({"code": "reduced", "rates": rates(70_000), "digital": true}),
        3 => json!({"code": "reduced", "rates": []}),
        _ => json!({"code": "reduced", "rates": rates(70_000)}),
    };
    json!({"policy": policy, "classes": [{"code": "standard", "rates": rates(standard_ppm)}, reduced]})
}

/// Returns `None` unless the address was drawn here.
pub(super) fn address_of(order: &Order) -> Option<Value> {
    let address = order.address().filter(|address| address.country != "CN")?;
    Some(address_in(&format!("{} {}", address.region.as_ref().unwrap_or(&address.country), address.postal_code)))
}

impl RandomShop {
    /// Returns the fields of an order by a consumer, an exempt customer, or a business that VIES may know.
    pub(super) async fn draw_buyer(&self, customer: &str) -> Value {
        let Some((places, _)) = market(self.seed) else { return json!({}) };
        let address = address_in(self.pick(places));
        let verified = json!({"company": "Thé & Cie", "vat_id": "FR12345678901"});

        match self.below(8) {
            0 | 1 => json!({"address": address_in("FR 75001"), "billing": verified}),
            2 => json!({"address": address, "billing": verified}),
            3 => json!({"address": address, "billing": {"company": "Faux", "vat_id": "FR00000000000"}}),
            4 => {
                let exempt = json!({"tax_exemptions": [{"place": address["country"], "certificate": "A-1"}]});
                change(&self.bench, Method::PATCH, &format!("/api/v2/customers/{customer}"), exempt).await;
                json!({"address": address})
            }
            _ => json!({"address": address}),
        }
    }

    pub(super) async fn correct_tax(&self, order: &Order) -> Option<Value> {
        if self.below(4) == 0 {
            return self.attempt("orders/correct-tax", json!({"order_nos": [order.id.number()]})).await;
        }
        let plan = self.read(&format!("orders/{}/tax-correction", order.id.number())).await;
        self.act(order, "correct-tax", json!({"expected_difference_minor": plan["difference"]["amount"]})).await
    }

    /// Every document must have its XML.
    pub(super) async fn check_electronic_invoices(&self) {
        let ids = Vec::from_iter(self.rows().document_ids::<Invoice>(ListKey::ALL, None, false));
        for id in ids {
            let paper = self.read(&format!("invoices/{}", id.unwrap())).await;
            let parts = paper["details"]["components"].as_array().unwrap();
            let parts_minor: i64 = parts.iter().map(|part| part["tax_minor"].as_i64().unwrap()).sum();
            assert!(parts.is_empty() || paper["tax_minor"] == parts_minor, "{paper}");

            checked_xml(&self.bench, &paper, &format!("life-{}", self.seed)).await;
        }
    }
}
