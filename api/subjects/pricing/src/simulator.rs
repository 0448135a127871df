//! `POST /promotions/simulate`: a quote at any time, for any kind of customer, and with promotions
//! that are not stored.

use std::{collections::BTreeMap, sync::Arc};

use agora_actors::{QuoteOptions, ReadView, Simulation};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{body::parse, check::Check, headers::Reading},
    response::{
        problem::{ApiResult, Problem},
        reply::Reply,
        schema::{body, code, count, id, of, or_null, time},
    },
    shared::{
        purchase_body::{PurchaseBody, purchase_fields},
        settings::settings_in,
    },
};
use agora_domain::{
    Uid,
    catalogue::PRICE_CODE_CHARS_MAX,
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    people::Permission,
    pricing::{PricingRules, Promotion, RuleSet},
    shop::GeneralSettings,
    time::Timestamp,
};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json, value::RawValue};

use crate::{promotions::read_promotion, quotes::quote_reply};

/// Maximum number of promotions in one request.
const SIMULATED_PROMOTIONS_MAX: usize = 200;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/promotions/simulate", "simulatePromotions", simulate)
            .needs(Permission::PromotionsRead)
            .requires(Access::Shop)
            .about("Returns a quote for any time and customer, with the stored promotions or others.")
            .takes("SimulationRequest")
            .gives("Quote"),
    ]
}

pub fn schemas() -> Value {
    let mut request = purchase_fields();
    for (name, schema) in simulation_fields() {
        request["properties"][name] = schema;
    }
    json!({"SimulationRequest": request})
}

/// Returns the schemas of the fields of [`SimulationBody`].
fn simulation_fields() -> [(&'static str, Value); 5] {
    let customer = body([
        ("level?", or_null(code(PRICE_CODE_CHARS_MAX))),
        ("agent_tier?", or_null(code(PRICE_CODE_CHARS_MAX))),
        ("uses?", json!({"type": "object", "additionalProperties": count()})),
    ]);
    [
        ("at", time()),
        ("customer", customer),
        ("promotions", json!({"type": "array", "items": of("NewPromotion"), "maxItems": SIMULATED_PROMOTIONS_MAX})),
        ("draft", of("NewPromotion")),
        ("draft_id", id(Promotion::KIND.id_prefix)),
    ]
}

/// The fields that a simulation has in addition to those of a quote.
#[derive(Deserialize)]
struct SimulationBody {
    at: Option<String>,
    customer: Option<SimulatedCustomer>,
    /// Replaces all stored promotions.
    promotions: Option<Vec<Value>>,
    /// Is added to the others, and replaces the one with the same code or with `draft_id`.
    draft: Option<Value>,
    draft_id: Option<DocumentId<Promotion>>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct SimulatedCustomer {
    level: Option<String>,
    agent_tier: Option<String>,
    /// Number of the customer's earlier orders with each promotion, by its code.
    uses: BTreeMap<String, u64>,
}

async fn simulate(mut call: Call) -> ApiResult<Reply> {
    let bytes = call.body().await?;
    let given: SimulationBody = parse(&bytes)?;
    let mut check = Check::default();
    let purchase = call.purchase(&mut check, "", parse::<PurchaseBody>(&without_simulation_fields(&bytes)?)?);
    let at = given.at.as_ref().and_then(|text| check.timestamp(format_args!("/at"), text));

    let (shop, view) = (&call.api.shop, call.view(Reading::One).await?);
    let stored = shop.rules()?;
    let rules = given.rules(&mut check, stored.pricing.set(), &view, &settings_in(&view, shop)?)?;
    let customer = given.customer.unwrap_or_default();
    let simulation = customer.into_simulation(&mut check, rules);
    let options = QuoteOptions {
        now_ms: at.map_or_else(|| shop.wall_ms(), Timestamp::ms),
        simulation: Some(simulation),
        for_visitor: false,
    };
    let mut purchase = check.done(purchase)?;
    purchase.currency.get_or_insert(stored.pricing.set().currency);
    quote_reply(shop, &view, &purchase, &options)
}

/// Returns the body of a quote. Flattening it into [`SimulationBody`] would accept unknown fields.
fn without_simulation_fields(bytes: &[u8]) -> ApiResult<Vec<u8>> {
    let mut fields: BTreeMap<String, &RawValue> = serde_json::from_slice(bytes).map_err(Problem::storage)?;
    for (name, _) in simulation_fields() {
        fields.remove(name);
    }
    Ok(serde_json::to_vec(&fields).unwrap_or_default())
}

impl SimulationBody {
    /// Returns the stored rules with the promotions of the request.
    fn rules(
        &self,
        check: &mut Check,
        stored: &RuleSet,
        view: &ReadView,
        settings: &GeneralSettings,
    ) -> ApiResult<RuleSet> {
        // With the id of a stored promotion, a simulated one has its coupons and counters.
        let id_of = |code: &str| promotion_id(stored, code).unwrap_or_else(|| Uid::hash_of(code.as_bytes()));
        let mut rules = stored.clone();
        if let Some(promotions) = &self.promotions {
            if promotions.len() > SIMULATED_PROMOTIONS_MAX {
                let message = format_args!("must have at most {SIMULATED_PROMOTIONS_MAX}, has {}", promotions.len());
                check.wrong(format_args!("/promotions"), "TOO_MANY", message);
            }
            rules.promotions.clear();
            for (row, given) in promotions.iter().take(SIMULATED_PROMOTIONS_MAX).enumerate() {
                let at = format!("/promotions/{row}");
                let Some(promotion) = read_promotion(check, &at, given, view, settings)? else { continue };
                if rules.promotions.insert(id_of(&promotion.code), Arc::new(promotion)).is_some() {
                    check.wrong(
                        format_args!("{at}/code"),
                        "DUPLICATE",
                        format_args!("another promotion has this code"),
                    );
                }
            }
        }
        if let Some(given) = &self.draft
            && let Some(draft) = read_promotion(check, "/draft", given, view, settings)?
        {
            let same_code = id_of(&draft.code);
            rules.promotions.remove(&same_code);
            rules.promotions.insert(self.draft_id.map_or(same_code, PrefixedId::uid), Arc::new(draft));
        }
        Ok(rules)
    }
}

impl SimulatedCustomer {
    fn into_simulation(self, check: &mut Check, rules: RuleSet) -> Simulation {
        let mut read = |name: &str, text: Option<String>| {
            check.code(format_args!("/customer/{name}"), &text?, PRICE_CODE_CHARS_MAX)
        };
        let (level, agent_tier) = (read("level", self.level), read("agent_tier", self.agent_tier));
        let used = |(id, promotion): (&Uid, &Arc<Promotion>)| Some((*id, *self.uses.get(&promotion.code)?));
        let uses: BTreeMap<Uid, u64> = rules.promotions.iter().filter_map(used).collect();
        if uses.len() < self.uses.len() {
            check.wrong(
                format_args!("/customer/uses"),
                "NOT_FOUND",
                format_args!("must name only codes of promotions"),
            );
        }
        Simulation { rules: Some(PricingRules::new(rules)), level, agent_tier, uses }
    }
}

fn promotion_id(rules: &RuleSet, code: &str) -> Option<Uid> {
    rules.promotions.iter().find(|(_, promotion)| promotion.code == code).map(|(id, _)| *id)
}
