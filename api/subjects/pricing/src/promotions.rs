//! `/promotions`: discounts, their usage, and conflicts between them.

use std::cell::OnceCell;

use agora_actors::{ReadView, conditions::ConditionPlace, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    documents,
    endpoint::{Call, Endpoint},
    forms::{Form, RuleReader, routes},
    request::{check::Check, headers::Reading},
    response::{
        money::MoneyView,
        problem::{ApiResult, Problem},
        typed::Json,
    },
    shared::conditions::check_condition,
};
use agora_domain::{
    Money, SkuId, Uid,
    catalogue::Product,
    check::CheckedRule,
    id::PrefixedId,
    people::Permission,
    pricing::{CatalogueTree, Promotion, PromotionConflict, conflicts},
    quota::QuotaKey,
    shop::GeneralSettings,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::lists::{self, ListedUsage};

const PATH: &str = "/api/v2/promotions";
const ONE: &str = "/api/v2/promotions/{promotion_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, PATH, "createPromotion")
            .needs(Permission::PromotionsWrite)
            .about("Creates a promotion. Its type determines which fields it has."),
        lists::list(PATH, "listPromotions", Some(usage))
            .needs(Permission::PromotionsRead)
            .about("Lists promotions with their usage, oldest first."),
        Endpoint::get("/api/v2/promotions/conflicts", Access::Shop, "listPromotionConflicts", list_conflicts)
            .needs(Permission::PromotionsRead)
            .about("Lists the pairs of active promotions whose order only their codes determine."),
        documents::read::<Promotion>(ONE, "getPromotion")
            .needs(Permission::PromotionsRead)
            .about("Returns a promotion.")
            .returns_also::<ListedUsage<PromotionUsage>>(),
        routes::patch(&FORM, ONE, "changePromotion")
            .needs(Permission::PromotionsWrite)
            .about("Changes, pauses or resumes a promotion, if `If-Match` names its version."),
        documents::delete::<Promotion>(ONE, "deletePromotion")
            .needs(Permission::PromotionsWrite)
            .about("Deletes a promotion that was never used and has no coupon batch."),
        lists::usage("/api/v2/promotions/{promotion_id}/usage", "getPromotionUsage", usage)
            .needs(Permission::PromotionsRead)
            .about("Returns the uses of a promotion and the state of its budget. Unpaid orders count."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct PromotionUsage {
    /// The orders that count.
    uses: u64,
    /// The sum of their discounts in the promotion's currency. `GET /reports/promotions/{promotion_id}`
    /// has the others.
    spent: MoneyView,
    /// The rest of the budget; null without one.
    left: Option<MoneyView>,
}

#[derive(Serialize, JsonSchema)]
struct PromotionConflicts {
    data: Vec<PromotionConflict>,
}

static FORM: Form<Promotion> = Form::new(checked).checking_changes(check_change);

fn checked(promotion: Promotion, reader: &mut RuleReader<'_>) -> ApiResult<Promotion> {
    reader.report(promotion.faults());
    check_condition(reader, "/condition", promotion.condition.as_deref(), ConditionPlace::Promotion, promotion.status)?;

    // A refund withholds the price of a gift only by the promotion's own minimums.
    let is_gift_returnable = !promotion.gifts.is_empty() && promotion.gift_is_kept != Some(true);
    let condition = promotion.condition.as_deref().unwrap_or_default();
    let has_sum = ["cart.subtotal_minor", "cart.quantity", "line.quantity"].iter().any(|sum| condition.contains(*sum));
    if is_gift_returnable && has_sum {
        let message = "a return would not take this gift back: use min_minor or min_quantity, or set gift_is_kept";
        reader.wrong("/condition", "INVALID", message);
    }
    Ok(promotion.with_defaults())
}

/// Removing the last item of a scope must not put the whole shop on sale.
fn check_change(after: &Promotion, before: &Promotion, given: &Value, reader: &mut RuleReader<'_>) {
    // Without a `get_scope`, buyers get the items of `scope`.
    for ((field, was), (_, is)) in before.scopes().chain([("get_scope", &before.scope)]).zip(after.scopes()) {
        if is.is_for_all() && !was.is_for_all() && given[field].is_object() && given[field]["all"] != true {
            let message = "would be empty, which covers all items: pause the promotion, or confirm with all: true";
            reader.wrong(format_args!("/{field}"), "INVALID", message);
        }
    }
}

/// Reads a new promotion that is the part `at` of a body. Returns `None` if `check` has errors.
///
/// # Errors
/// 400 for an unknown field, 500 when rows cannot be read.
pub fn read_promotion(
    check: &mut Check,
    at: &str,
    given: &Value,
    rows: &ReadView,
    settings: &GeneralSettings,
) -> ApiResult<Option<Promotion>> {
    RuleReader { check, root: at, rows, settings, languages: &[] }.rule(&FORM, given, &Value::Null)
}

fn usage(rows: &ReadView, id: Uid, promotion: &Promotion) -> ApiResult<PromotionUsage> {
    let used = |quota| rows.quota_used(quota).map_err(Problem::storage);
    let money = |minor| MoneyView::from(Money::new(minor, promotion.currency));
    let spent_minor = i64::try_from(used(QuotaKey::Budget(id))?).unwrap_or(i64::MAX);
    // A budget can be lowered below the spent amount.
    let left = promotion.budget_minor.map(|budget_minor| money((budget_minor - spent_minor).max(0)));
    Ok(PromotionUsage { uses: used(QuotaKey::Uses(id))?, spent: money(spent_minor), left })
}

/// The tree of categories in the rows. The domain expects no errors, so the first one is kept here.
struct StoredTree<'a> {
    rows: &'a ReadView,
    error: OnceCell<Box<Problem>>,
}

impl StoredTree<'_> {
    fn or_default<T: Default>(&self, read: Result<T, impl std::fmt::Display>) -> T {
        read.unwrap_or_else(|error| {
            self.error.get_or_init(|| Problem::storage(error));
            T::default()
        })
    }
}

impl CatalogueTree for StoredTree<'_> {
    fn categories_of(&self, sku: SkuId) -> Vec<Uid> {
        let id = self.or_default(self.rows.product_of(sku));
        let product = id.and_then(|id| self.or_default(self.rows.content::<Product>(id.uid())));
        product.map_or_else(Vec::new, |product| self.or_default(self.rows.with_ancestors(&product.all_categories())))
    }

    fn path_of(&self, category: Uid) -> Vec<Uid> {
        self.or_default(self.rows.with_ancestors(&[category.into()]))
    }
}

async fn list_conflicts(call: Call) -> ApiResult<Json<PromotionConflicts>> {
    let rows = call.view(Reading::One).await?;
    let rules = call.api.shop.rules()?;
    let now_ms = call.api.shop.now_ms();
    // All pairs are compared, which takes too long for a thread that serves requests.
    let compare = spawn_blocking(move || {
        let tree = StoredTree { rows: &rows, error: OnceCell::new() };
        let body = PromotionConflicts { data: conflicts(&rules.pricing, &tree, now_ms) };
        tree.error.into_inner().map_or(Ok(()), Err)?;
        Ok(Json::new(&body).read(&rows))
    });
    compare.await.map_err(Problem::storage)?
}
