//! `POST /promotions/simulate`: a quote at any time, for any kind of customer, and with promotions
//! that are not stored.

use std::{collections::BTreeMap, sync::Arc};

use agora_actors::{QuoteOptions, ReadView, Simulation};
use agora_api_base::{
    access::auth::Access,
    documents::remove_fields,
    endpoint::{Call, Endpoint, SentBody},
    forms::NewBody,
    request::{
        body::parse,
        check::Check,
        headers::Reading,
        inputs::{GivenTime, UpperCode},
    },
    response::{
        problem::{ApiResult, FieldError, Problem},
        typed::Json,
    },
    shared::{bill_views::QuoteView, purchase_body::PurchaseBody, settings::settings_in},
};
use agora_domain::{
    ErrorText, Uid,
    catalogue::PRICE_CODE_CHARS_MAX,
    document::DocumentId,
    form,
    id::PrefixedId,
    people::Permission,
    pricing::{PricingRules, Promotion, RuleSet},
    shop::GeneralSettings,
    time::Timestamp,
};
use http::Method;
use schemars::{JsonSchema, Schema};
use serde::Deserialize;
use serde_json::{Value, value::RawValue};

use crate::{conditions::check_sees_people, promotions::read_promotion, quotes::quote_reply};

/// Maximum number of promotions in one request.
const SIMULATED_PROMOTIONS_MAX: usize = 200;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/promotions/simulate", "simulatePromotions", simulate)
            .needs(Permission::PromotionsRead)
            .requires(Access::Shop)
            .about("Returns a quote for any time and customer, with the stored promotions or others."),
    ]
}

/// The fields that a simulation has in addition to those of a quote.
const SIMULATION_FIELDS: [&str; 5] = ["at", "customer", "promotions", "draft", "draft_id"];

#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "SimulationRequest", deny_unknown_fields, transform = adapt_purchase)]
struct SimulationBody {
    /// It is parsed on its own; see [`without_simulation_fields`].
    #[serde(skip)]
    #[schemars(!skip, flatten, with = "PurchaseBody<'static>")]
    _purchase: (),
    /// The time of the order. Default: now.
    at: Option<GivenTime>,
    /// An imagined buyer, who takes precedence over `user_id`.
    customer: Option<SimulatedCustomer>,
    /// Replace all stored promotions.
    #[schemars(with = "Option<Vec<NewBody<Promotion>>>", length(max = SIMULATED_PROMOTIONS_MAX))]
    promotions: Option<Vec<Value>>,
    /// One more promotion, which replaces the one with the same code.
    #[schemars(with = "Option<NewBody<Promotion>>")]
    draft: Option<Value>,
    /// The stored promotion that `draft` replaces.
    draft_id: Option<DocumentId<Promotion>>,
}

fn adapt_purchase(schema: &mut Schema) {
    remove_fields(schema, &["agent_id"]);
    schema.ensure_object()["properties"]["currency"]["description"] = "Default: that of the shop.".into();
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
struct SimulatedCustomer {
    /// A code that promotions and price lists name.
    level: Option<UpperCode<PRICE_CODE_CHARS_MAX>>,
    /// A code that promotions and price lists name.
    agent_tier: Option<UpperCode<PRICE_CODE_CHARS_MAX>>,
    /// The number of the buyer's earlier orders with each promotion, by its code.
    #[schemars(transform = form::optional)]
    uses: BTreeMap<String, u64>,
}

async fn simulate(call: Call, sent: SentBody<SimulationBody>) -> ApiResult<Json<QuoteView<'static>>> {
    let given = sent.parse()?;
    let mut check = Check::default();
    let purchase = call.purchase(&mut check, "", parse::<PurchaseBody>(&without_simulation_fields(sent.bytes())?)?);
    let at = check.value("/at", given.at.clone());

    let mut drafts = given.promotions.iter().flatten().chain(&given.draft);
    let has_real_customer = purchase.as_ref().is_some_and(|purchase| purchase.account.is_some());
    if has_real_customer && drafts.any(|draft| draft["condition"].is_string()) {
        check_sees_people(&call)?;
    }

    let (shop, view) = (&call.api.shop, call.view(Reading::One).await?);
    let stored = shop.rules()?;
    let rules = given.rules(&mut check, stored.pricing.set(), &view, &settings_in(&view, shop)?)?;
    let customer = given.customer.unwrap_or_default();
    let simulation = customer.into_simulation(&mut check, rules);
    let options = QuoteOptions {
        now_ms: at.map_or_else(|| shop.now_ms(), Timestamp::ms),
        simulation: Some(simulation),
        for_visitor: false,
    };
    let mut purchase = check.done(purchase)?;
    purchase.currency.get_or_insert(stored.pricing.set().currency);
    quote_reply(&call, &view, &purchase, &options)
}

/// Returns the body of a quote. Flattening it into [`SimulationBody`] would accept unknown fields.
fn without_simulation_fields(bytes: &[u8]) -> ApiResult<Vec<u8>> {
    let mut fields: BTreeMap<String, &RawValue> = serde_json::from_slice(bytes)
        .map_err(|error| Problem::invalid(FieldError::body("", "INVALID", ErrorText::verbatim(&error))))?;
    for name in SIMULATION_FIELDS {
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
                let message = ErrorText::new("must have at most {max}, has {count}")
                    .with("max", SIMULATED_PROMOTIONS_MAX)
                    .with("count", promotions.len());
                check.wrong("/promotions", "TOO_MANY", message);
            }
            rules.promotions.clear();
            for (row, given) in promotions.iter().take(SIMULATED_PROMOTIONS_MAX).enumerate() {
                let at = format!("/promotions/{row}");
                let Some(promotion) = read_promotion(check, &at, given, view, settings)? else { continue };
                if rules.promotions.insert(id_of(&promotion.code), Arc::new(promotion)).is_some() {
                    check.wrong(format_args!("{at}/code"), "DUPLICATE", "another promotion has this code");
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
        let level = check.value("/customer/level", self.level);
        let agent_tier = check.value("/customer/agent_tier", self.agent_tier);

        let used = |(id, promotion): (&Uid, &Arc<Promotion>)| Some((*id, *self.uses.get(&promotion.code)?));
        let uses: BTreeMap<Uid, u64> = rules.promotions.iter().filter_map(used).collect();
        if uses.len() < self.uses.len() {
            check.wrong("/customer/uses", "NOT_FOUND", "must name only codes of promotions");
        }
        Simulation { rules: Some(PricingRules::new(rules)), level, agent_tier, uses }
    }
}

fn promotion_id(rules: &RuleSet, code: &str) -> Option<Uid> {
    rules.promotions.iter().find(|(_, promotion)| promotion.code == code).map(|(id, _)| *id)
}
