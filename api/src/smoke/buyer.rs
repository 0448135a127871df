//! A new customer who signs in, orders and pays in a branch, through the routes that real ones use.

use std::time::Duration;

use agora_actors::ShopRules;
use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    response::problem::{ApiResult, Problem},
    state::ApiState,
};
use agora_domain::{
    Command, Uid,
    country::Country,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    fields::OwnField,
    id::PrefixedId,
    order::PaymentMethod,
    payments::RefundSettings,
    pricing::{CONDITIONS_MAX, CheckoutRule, RuleStatus, ShippingMethod},
    shop::{CheckoutSettings, MaintenancePlan, OpeningSettings},
};
use axum::{Router, body::Body};
use http::{Method, Request};
use http_body_util::BodyExt;
use serde_json::{Value, json};
use tokio::time::Instant;
use tower::ServiceExt;

use super::steps::{BRANCH, SmokeSteps, require};

/// Maximum number of pages of SKUs among which some are chosen.
const PAGES_MAX: usize = 10;
/// Maximum number of SKUs that are tried, and of deliveries for each. A rule may rightly refuse some.
const TRIED_MAX: usize = 6;

struct SmokeBuyer {
    api: ApiState,
    router: Router,
    session: Value,
    order: Value,
}

pub async fn buy(api: ApiState, router: Router, steps: &mut SmokeSteps) {
    let mut buyer = SmokeBuyer { api, router, session: Value::Null, order: Value::Null };
    if steps.add("branch", BRANCH, buyer.open().await)
        && steps.add("sign-in", BRANCH, buyer.sign_in().await)
        && steps.add("order", BRANCH, buyer.place().await)
    {
        steps.add("payment", BRANCH, buyer.pay().await);
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

impl SmokeBuyer {
    /// Sends a `POST`, or without a body a `GET`.
    async fn send(&self, bearer: &str, path: &str, body: Option<Value>) -> ApiResult<Value> {
        let request = Request::builder()
            .method(if body.is_some() { Method::POST } else { Method::GET })
            .uri(format!("/api/v2{path}"))
            .header("authorization", format!("Bearer {bearer}"))
            .header("content-type", "application/json")
            .header("idempotency-key", self.api.new_trace().to_string())
            .body(body.map_or_else(Body::empty, |body| Body::from(body.to_string())));
        let Ok(response) = self.router.clone().oneshot(request.map_err(Problem::storage)?).await;
        let is_success = response.status().is_success();
        let bytes = response.into_body().collect().await.map_err(Problem::storage)?.to_bytes();
        let body: Value = serde_json::from_slice(&bytes).unwrap_or_default();
        let field = text(&body["errors"][0]["pointer"]);
        require(is_success, &format!("{path}: {}{field}: {}", text(&body["code"]), text(&body["detail"])))?;
        Ok(body)
    }

    async fn as_shop(&self, path: &str, body: Option<Value>) -> ApiResult<Value> {
        self.send(&self.api.config.shop_key, path, body).await
    }

    async fn as_buyer(&self, path: &str, body: Option<Value>) -> ApiResult<Value> {
        self.send(text(&self.session["access_token"]), path, body).await
    }

    /// Lifts the settings that stop this buyer on purpose, and names them.
    async fn open(&self) -> ApiResult<String> {
        let shop = &self.api.shop;
        let rules = shop.rules()?;
        let refunds: RefundSettings = shop.read_local()?.content(RefundSettings::KIND.only_id())?.unwrap_or_default();
        let has_wallets = rules.checkout.payment_methods.contains(&PaymentMethod::Balance);
        let needs_approval = refunds.wallet_approval_above_minor.is_some();
        let mut lifted = Vec::new();
        for (is_needed, kind, patch, what) in [
            (shop.is_in_maintenance(), MaintenancePlan::KIND, r#"{"windows":[]}"#, "maintenance is over"),
            (!rules.opening.is_open(), OpeningSettings::KIND, r#"{"mode":"OPEN"}"#, "the shop is open"),
            (
                !rules.checkout.public_checkout,
                CheckoutSettings::KIND,
                r#"{"public_checkout":true}"#,
                "visitors can order",
            ),
            (!has_wallets, CheckoutSettings::KIND, r#"{"payment_methods":["balance"]}"#, "wallets are accepted"),
            (
                needs_approval,
                RefundSettings::KIND,
                r#"{"wallet_approval_above_minor":null}"#,
                "credits need no approval",
            ),
        ] {
            if is_needed {
                self.patch(kind.number, kind.only_id(), patch).await?;
                lifted.push(what);
            }
        }

        let required = Vec::from_iter(rules.fields.0.iter().filter(|(_, field)| field.required).map(|(id, _)| *id));
        for id in required {
            self.patch(OwnField::KIND.number, id, r#"{"required":false}"#).await?;
            lifted.push("own fields are optional");
        }

        let checkout_rules = shop.read_local()?.documents::<CheckoutRule>(ListKey::ALL, None, CONDITIONS_MAX)?.items;
        for rule in checkout_rules {
            self.patch(CheckoutRule::KIND.number, rule.id, r#"{"status":"PAUSED"}"#).await?;
            lifted.push("checkout rules are paused");
        }

        lifted.dedup();
        let except = if lifted.is_empty() { "" } else { ", except that " };
        Ok(format!("it has the data and rules of the live shop{except}{}", lifted.join(", ")))
    }

    async fn patch(&self, kind: u16, id: Uid, patch: &str) -> ApiResult<()> {
        let operation = DocumentOperation::Patch(patch.to_owned());
        let request = DocumentRequest::of_kind(kind, Some(id), operation);
        let deadline = Instant::now() + Duration::from_millis(self.api.config.request_timeout_ms);

        accepted(self.api.shop.submit(write_once(&self.api, Command::Document(request)), deadline).await?)?;
        Ok(())
    }

    async fn sign_in(&mut self) -> ApiResult<String> {
        let email = format!("smoke-{:x}@example.com", self.api.new_trace());
        let password = self.api.new_trace().to_string();
        self.send("", "/auth/register", Some(json!({"email": email, "password": password, "name": "Smoke test"})))
            .await?;
        self.session =
            self.send("", "/auth/customer/login", Some(json!({"email": email, "password": password}))).await?;
        Ok("a new customer registered, and signed in with the password".to_owned())
    }

    /// Returns the ids of some SKUs that visitors can buy, from different parts of the catalogue.
    fn goods(&self) -> ApiResult<Vec<String>> {
        let (rows, mut ids) = (self.api.shop.read_local()?, Vec::new());
        let mut after = None;
        for _ in 0..PAGES_MAX {
            for sku in rows.skus(after, usize::MAX)?.items {
                after = Some(sku.id);
                if sku.available_units() > 0 && sku.terms.price.minor > 0 && rows.is_for_sale(&sku, true)? {
                    ids.push(sku.id.to_string());
                }
            }
        }
        let step = ids.len().div_ceil(TRIED_MAX).max(1);
        Ok(ids.into_iter().step_by(step).collect())
    }

    async fn place(&mut self) -> ApiResult<String> {
        let (rules, mut goods) = (self.api.shop.rules()?, self.goods()?);
        let remark =
            if goods.is_empty() { ", which was made for the test because none was found in stock" } else { "" };
        if goods.is_empty() {
            let code = format!("SMOKE-{}", self.api.shop.now_ms());
            let price = json!({"amount": 10_000, "currency": rules.pricing.set().currency.to_string()});
            let variant = json!({"code": code, "price": price, "on_hand": 10});
            let product = json!({"title": code, "status": "ACTIVE", "variants": [variant]});
            goods.push(text(&self.as_shop("/products", Some(product)).await?["variants"][0]["sku_id"]).to_owned());
        }
        let mut refusals = Vec::new();
        for sku in &goods {
            for mut body in invented_deliveries(&rules) {
                body["user_id"] = self.session["customer"]["id"].clone();
                body["items"] = json!([{"sku_id": sku, "quantity": 1}]);
                match self.as_buyer("/orders", Some(body)).await {
                    Ok(order) => {
                        self.order = order;
                        let code = text(&self.order["lines"][0]["sku_code"]);
                        return Ok(format!("the customer ordered one unit of the SKU {code}{remark}"));
                    }
                    Err(problem) => refusals.push(problem),
                }
            }
        }
        Err(refusals.swap_remove(0))
    }

    async fn pay(&self) -> ApiResult<String> {
        let (total, path) =
            (&self.order["totals"]["grand_total"], format!("/orders/{}", text(&self.order["order_no"])));
        require(total["amount"] != 0, "the order is free, so nothing can be paid: check the promotions")?;
        let wallet = format!("/wallets/{}", text(&self.session["customer"]["id"]));
        self.as_shop(&format!("{wallet}/adjust"), Some(json!({"amount": total, "reason": "smoke test"}))).await?;
        self.as_buyer(&format!("{path}/pay"), Some(json!({"provider": "balance"}))).await?;
        let order = self.as_buyer(&path, None).await?;
        // A presale takes only its deposit.
        require(order["payment_status"] == "PAID" || order["status"] == "DEPOSIT_PAID", "the paid order is unpaid")?;
        require(self.as_shop(&wallet, None).await?["balance"] != *total, "the payment took nothing from the wallet")?;
        let books = self.as_shop("/ledger/trial-balance", None).await?;
        require(books["balanced"] == true, "debits and credits differ: run `agora audit books`")?;
        Ok(format!("the customer paid from a wallet, the order is {}, debits equal credits", text(&order["status"])))
    }
}

/// Returns orders without items: to places that the shipping methods reach, and last without a method.
pub fn invented_deliveries(rules: &ShopRules) -> Vec<Value> {
    let (set, countries) = (rules.pricing.set(), &rules.checkout.countries);
    let is_served = |place: &str| countries.is_empty() || countries.iter().any(|code| place.starts_with(code.as_str()));
    let home = countries.first().filter(|_| !is_served(&set.trade.country)).unwrap_or(&set.trade.country);
    let methods = set.shipping_methods.iter().filter(|(_, method)| method.status == RuleStatus::Active);
    let shipped = methods.filter_map(|(id, method)| {
        let zones = &set.shipping_templates.get(&method.template_id.uid())?.zones;
        let mut places = zones.iter().flat_map(|zone| &zone.regions).map(|one| if one == "*" { home } else { one });
        let (place, id) = (places.find(|place| is_served(place))?, DocumentId::<ShippingMethod>::from(*id));
        Some(json!({"shipping_method_id": id.to_string(), "address": address(place)}))
    });
    shipped.take(TRIED_MAX - 1).chain([json!({"address": address(home)})]).collect()
}

/// Invents an address in a country or a region.
fn address(place: &str) -> Value {
    let code = place.split('-').next().unwrap_or(place);
    let country = Country::of(code);
    // Where the post uses no regions, the first may have a tax of its own, as Åland and Aruba do.
    let with_regions = country.filter(|country| country.fields.contains('S'));
    let first =
        with_regions.and_then(|country| country.regions.first()?.first()).map(|region| format!("{code}-{region}"));
    let region = if code == place { first } else { Some(place.to_owned()) };
    let postal_code = country.map(|country| &country.postal_example);
    json!({
        "name": "Smoke test", "phone": "+12025550100", "line1": "1 Test Street", "city": "Test",
        "country": code, "region": region, "postal_code": postal_code,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invented_address_has_a_region_only_where_the_post_uses_one() {
        assert_eq!(address("NL")["region"], Value::Null);
        assert_eq!(address("US")["region"], "US-AL");
    }
}
