//! Builds rules, counters and a basket from an input in the form of the [`super::cases`].

use std::{collections::BTreeMap, iter::successors, sync::Arc};

use agora_domain::{
    AccountId, Money, Rejection, SkuId, Uid,
    catalogue::PriceList,
    pricing::{
        Article, ArticleFacts, Availability, Basket, Buyer, CatalogueTree, Coupon, EnteredCoupon, Priced, PricingRules,
        RuleSet, price,
    },
    quota::QuotaKey,
    shop::Rounding,
    time::Timestamp,
};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::cases::{each, rewrite, take};

const HOUR_MS: i64 = 3_600_000;

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

/// Returns the id for which a name stands.
pub fn id(name: &Value) -> Uid {
    Uid::hash_of(text(name).as_bytes())
}

/// A batch often has the code of its promotion, but needs another id.
pub fn batch_id(code: &Value) -> Uid {
    Uid(!id(code).0)
}

pub fn ms(time: &str) -> i64 {
    time.replace(":00Z", ":00.000Z").parse::<Timestamp>().unwrap().ms()
}

pub fn read<T: DeserializeOwned>(value: &Value) -> T {
    T::deserialize(value).unwrap_or_else(|error| panic!("{error} in {value}"))
}

pub fn merged(mut defaults: Value, given: &Value) -> Value {
    defaults.as_object_mut().unwrap().extend(given.as_object().cloned().unwrap_or_default());
    defaults
}

/// A shop as earlier orders have left it.
pub struct Setup {
    pub rules: RuleSet,
    pub used: BTreeMap<QuotaKey, u64>,
    pub coupons: Vec<(Uid, Coupon)>,
    stock: BTreeMap<SkuId, (Article, u64)>,
    parents: BTreeMap<Uid, Uid>,
    utc_offset_ms: i64,
}

impl Setup {
    pub fn new(given: &Value) -> Self {
        let mut settings = merged(json!({"currency": "CNY", "rounding": Rounding::HalfEven}), &given["settings"]);
        let currency = text(&take(&mut settings, "currency")).parse().unwrap();
        let mut rules = RuleSet::new(currency, read(&take(&mut settings, "rounding")));
        // Shanghai, or Los Angeles in winter. The API's tests use the real time zones.
        let utc_offset_ms = if take(&mut settings, "time_zone").is_null() { 8 * HOUR_MS } else { -8 * HOUR_MS };
        rules.trade = read(&settings);
        let parent = |category: &Value| Some((id(&category["id"]), id(category.get("parent_id")?)));
        let parents = each(&given["categories"]).iter().filter_map(parent).collect();
        let mut setup =
            Self { rules, used: BTreeMap::new(), coupons: Vec::new(), stock: BTreeMap::new(), parents, utc_offset_ms };
        each(&given["skus"]).iter().for_each(|sku| setup.add_sku(sku));
        let given = setup.resolve(given);
        setup.add_rules(&given);
        setup.add_coupons(&given);
        setup
    }

    /// Replaces names by ids, and dates by timestamps.
    pub fn resolve(&self, value: &Value) -> Value {
        rewrite(value, "", &|field, text| {
            let prefix = match field.trim_start_matches("except_") {
                "sku_id" | "sku_ids" => "sku_",
                "category_ids" => "cat_",
                "promotion_id" => "pro_",
                "customer_id" => "acc_",
                _ if field.ends_with("_at") && !text.contains('T') => {
                    let start = ms(&format!("{text}T00:00:00Z")) - self.utc_offset_ms;
                    let length = if field.ends_with("ends_at") { 24 * HOUR_MS } else { 0 };
                    return Some(Timestamp::from_ms(start + length)?.to_string());
                }
                _ => return None,
            };
            Some(format!("{prefix}{}", id(&text.into())))
        })
    }

    fn add_sku(&mut self, given: &Value) {
        let own_price = match &given["price"] {
            Value::Object(money) => Money::new(read(&money["amount"]), text(&money["currency"]).parse().unwrap()),
            minor => Money::new(read(minor), self.rules.currency),
        };
        let facts = Arc::new(ArticleFacts {
            categories: each(&given["category_ids"]).iter().flat_map(|name| self.path_of(id(name))).collect(),
            weight_g: given.get("weight_g").map_or(0, read),
            tax_class: read(&given["tax_class"]),
            ..ArticleFacts::default()
        });
        let sku = SkuId(id(&given["id"]));
        self.stock.insert(
            sku,
            (Article { sku, own_price, facts, entries: Vec::new() }, given["available"].as_u64().unwrap_or(u64::MAX)),
        );
    }

    fn add_rules(&mut self, given: &Value) {
        let currency = self.rules.currency.to_string();
        let named = |rule: &Value| merged(json!({"name": rule["code"], "currency": currency}), rule);
        self.rules.tax.classes = each(&given["tax_classes"]).iter().map(read).collect();
        for given in each(&given["price_lists"]) {
            let mut list = merged(json!({"customer_levels": [], "agent_tiers": [], "status": "ACTIVE"}), &named(given));
            list["prices"] = each(&given["prices"]).iter().map(|one| merged(json!({"min_quantity": 1}), one)).collect();
            let mut list: PriceList = read(&list);
            list.prices.sort_by_key(|price| (price.sku_id, price.min_quantity));
            self.rules.price_lists.insert(id(&given["code"]), Arc::new(list));
        }
        for mut promotion in each(&given["promotions"]).iter().map(named) {
            let id = id(&promotion["code"]);
            self.used.extend(take(&mut promotion, "spent_minor").as_u64().map(|spent| (QuotaKey::Budget(id), spent)));
            self.rules.promotions.insert(id, read(&promotion));
        }
        for sale in each(&given["flash_sales"]) {
            self.rules.flash_sales.insert(id(&sale["code"]), read(&named(sale)));
        }
        for method in each(&given["shipping_methods"]) {
            let id = id(&method["id"]);
            let template = merged(json!({"code": "POST", "currency": currency}), &method["template"]);
            self.rules.shipping_templates.insert(id, read(&template));
            let method = json!({"code": "POST", "name": "Post", "template_id": format!("stp_{id}")});
            self.rules.shipping_methods.insert(id, read(&method));
        }
    }

    fn add_coupons(&mut self, given: &Value) {
        for batch in each(&given["coupon_batches"]) {
            self.rules.batches.insert(batch_id(&batch["code"]), read(&merged(json!({"per_customer_max": 1}), batch)));
        }
        for coupon in each(&given["coupons"]) {
            let batch = batch_id(&coupon["batch"]);
            let new = Coupon::claimed(batch, &self.rules.batches[&batch], "", String::new(), None, 0);
            self.coupons.push((id(&coupon["code"]), read(&merged(json!(new), coupon))));
        }
    }

    /// Returns the basket of an input, and records the earlier uses of its customer.
    pub fn basket(&mut self, input: &Value) -> Basket {
        let (given, customer) = (&input["basket"], &input["customer"]);
        let mut lines: Vec<(Article, u32)> = Vec::new();
        for item in each(&given["items"]) {
            let (article, left) = self.stock.get_mut(&SkuId(id(&item["sku_id"]))).unwrap();
            let quantity: u32 = read(&item["quantity"]);
            *left = left.saturating_sub(quantity.into());
            match lines.iter_mut().find(|(known, _)| known.sku == article.sku) {
                Some((_, units)) => *units += quantity,
                None => lines.push((article.clone(), quantity)),
            }
        }
        let account = customer.get("id").map(|name| AccountId(id(name)));
        for (code, uses) in customer["uses"].as_object().into_iter().flatten() {
            self.used.insert(QuotaKey::CustomerUses(id(&json!(code)), account.unwrap()), read(uses));
        }
        let entered = |code: &Value| {
            let code = text(code).to_uppercase();
            let is_meant = |one: &Coupon| one.code == code || (one.batch == code && one.customer_id == account);
            EnteredCoupon { found: self.coupons.iter().filter(|(_, one)| is_meant(one)).cloned().collect(), code }
        };
        Basket {
            coupons_max: None,
            currency: given["currency"].as_str().map_or(self.rules.currency, |code| code.parse().unwrap()),
            lines,
            buyer: Buyer {
                account,
                level: read(&customer["level"]),
                agent_tier: read(&customer["agent_tier"]),
                ..Buyer::default()
            },
            coupons: each(&given["coupon_codes"]).iter().map(entered).collect(),
            country: read(&given["address"]["country"]),
            region: read(&given["address"]["region"]),
            postcode: String::new(),
            app_fee_minor: None,
            tax: agora_domain::pricing::TaxFacts::default(),
            shipping_method: given.get("shipping_method_id").map(id),
            admitted: each(&given["admitted"]).iter().map(id).collect(),
            now_ms: ms(input["now"].as_str().unwrap_or("2026-03-15T04:00:00Z")),
            is_simulation: false,
            manual: None,
            agreed: None,
        }
    }

    pub fn price(&self, basket: &Basket) -> Result<Priced, Rejection> {
        price(&PricingRules::new(self.rules.clone()), basket, self).inspect(|priced| priced.bill.check().unwrap())
    }
}

impl Availability for Setup {
    fn used(&self, quota: QuotaKey) -> u64 {
        self.used.get(&quota).copied().unwrap_or(0)
    }

    fn gift(&self, sku: SkuId, earlier: &[(SkuId, u32)]) -> Option<(Article, u64)> {
        let given: u64 = earlier.iter().filter(|(gift, _)| *gift == sku).map(|(_, units)| u64::from(*units)).sum();
        self.stock.get(&sku).map(|(article, left)| (article.clone(), left - given))
    }
}

impl CatalogueTree for Setup {
    fn categories_of(&self, sku: SkuId) -> Vec<Uid> {
        self.stock[&sku].0.facts.categories.clone()
    }

    fn path_of(&self, category: Uid) -> Vec<Uid> {
        successors(Some(category), |category| self.parents.get(category).copied()).collect()
    }
}
