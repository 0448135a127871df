//! `/promotions`: discounts, their usage, and conflicts between them.

use std::cell::OnceCell;

use agora_actors::{ReadView, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    documents::{
        self,
        forms::{
            form::{FieldType, FormField, currency, flag, name, optional, preset, required, several, status},
            reader::{Form, RuleReader},
            routes,
        },
    },
    endpoint::{Call, Endpoint},
    request::{check::Check, headers::Reading},
    response::{
        money::MoneyView,
        problem::{ApiResult, Problem, Success},
        reply::Reply,
        schema::{count, list, object, of, one_of, or_null, string},
    },
};
use agora_domain::{
    Money, SkuId, Uid,
    catalogue::{Category, LIST_CUSTOMERS_MAX, LIST_PRICES_MAX, Product},
    id::PrefixedId,
    people::Permission,
    pricing::{CatalogueTree, CheckedRule, Promotion, PromotionType, conflicts},
    quota::QuotaKey,
    shop::GeneralSettings,
};
use serde_json::{Value, json};

const PATH: &str = "/api/v2/promotions";
const ONE: &str = "/api/v2/promotions/{promotion_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, PATH, "createPromotion")
            .needs(Permission::PromotionsWrite)
            .about("Creates a promotion. Its type determines which fields it has.")
            .takes("NewPromotion")
            .makes("Promotion"),
        routes::list(&FORM, PATH, "listPromotions", Some(usage))
            .needs(Permission::PromotionsRead)
            .about("Lists promotions with their usage, oldest first.")
            .gives("PromotionPage"),
        Endpoint::get("/api/v2/promotions/conflicts", Access::Shop, "listPromotionConflicts", list_conflicts)
            .needs(Permission::PromotionsRead)
            .about("Lists the pairs of active promotions whose order only their codes determine.")
            .gives("PromotionConflicts"),
        documents::read::<Promotion>(ONE, "getPromotion")
            .needs(Permission::PromotionsRead)
            .about("Returns a promotion.")
            .gives("Promotion"),
        routes::patch(&FORM, ONE, "changePromotion")
            .needs(Permission::PromotionsWrite)
            .about("Changes, pauses or resumes a promotion, if `If-Match` names its version.")
            .takes("PromotionPatch")
            .gives("Promotion"),
        documents::delete::<Promotion>(ONE, "deletePromotion")
            .needs(Permission::PromotionsWrite)
            .about("Deletes a promotion that was never used and has no coupon batch."),
        routes::usage("/api/v2/promotions/{promotion_id}/usage", "getPromotionUsage", usage)
            .needs(Permission::PromotionsRead)
            .about("Returns the uses of a promotion and the state of its budget. Unpaid orders count.")
            .gives("PromotionUsage"),
    ]
}

pub fn schemas() -> Value {
    let usage = object([("uses", count()), ("spent", of("Money")), ("left", or_null(of("Money")))]);
    let mut all = routes::schemas(&FORM, "Promotion", Some(usage));
    all["PromotionConflict"] = object([("a", string()), ("b", string()), ("why", one_of(&["SAME_PRIORITY"]))]);
    all["PromotionConflicts"] = object([("data", list("PromotionConflict"))]);
    all
}

const FORM: Form<Promotion> = Form::new(fields, checked).checking_changes(check_change);

fn fields() -> Vec<FormField> {
    let scope = FieldType::Object(vec![
        several("sku_ids", FieldType::SKU),
        several("category_ids", FieldType::document::<Category>()).items(0..=100),
        several("except_sku_ids", FieldType::SKU),
        several("except_category_ids", FieldType::document::<Category>()).items(0..=100),
        optional("all", FieldType::Flag),
    ]);
    let percentage = FieldType::Whole(1..=10_000);
    let tier = vec![
        optional("min_minor", FieldType::POSITIVE_AMOUNT),
        optional("min_quantity", FieldType::QUANTITY),
        optional("off_minor", FieldType::POSITIVE_AMOUNT),
        optional("off_bps", percentage.clone()),
    ];
    let per_sku =
        |fields: &[FormField]| FieldType::Object([&[required("sku_id", FieldType::SKU)], fields].concat()).list();
    let of_all_types = vec![
        required("code", FieldType::Code),
        name(),
        required("type", FieldType::Choice(&PromotionType::NAMES)).fixed(),
        status(),
        // The spent budget is counted in it.
        currency().fixed(),
        preset("scope", scope.clone(), json!({})),
        optional("starts_at", FieldType::Start),
        optional("ends_at", FieldType::End),
        several("customer_levels", FieldType::Code).items(0..=LIST_CUSTOMERS_MAX),
        several("agent_tiers", FieldType::Code).items(0..=LIST_CUSTOMERS_MAX),
        optional("stage", FieldType::Choice(&["PRESALE", "PRICE", "ITEM", "ORDER", "GIFT", "SHIPPING"])),
        preset("priority", FieldType::Whole(i32::MIN.into()..=i32::MAX.into()), 0),
        optional("stack_group", FieldType::Line("seasonal")),
        flag("exclusive"),
        flag("needs_coupon"),
        flag("goes_first"),
        optional("budget_minor", FieldType::PRICE),
        optional("uses_max", FieldType::COUNT),
        optional("uses_per_customer_max", FieldType::COUNT),
        optional("released_on_cancel", FieldType::Flag),
    ];
    let of_some_types = vec![
        optional("off_max_minor", FieldType::PRICE),
        optional("unit_min_minor", FieldType::POSITIVE_AMOUNT),
        optional("except_components", FieldType::Flag),
        optional("each", FieldType::Flag),
        optional("prices", per_sku(&[required("price_minor", FieldType::PRICE)])).items(0..=LIST_PRICES_MAX),
        optional("buy_quantity", FieldType::QUANTITY),
        optional("get_quantity", FieldType::QUANTITY),
        optional("get_off_bps", percentage),
        optional("get_scope", scope),
        optional("times_max", FieldType::COUNT),
        optional("allocation", FieldType::Choice(&["SPREAD", "GET_LINES"])),
        optional("covers", FieldType::Choice(&["PARCEL", "ITS_LINES"])),
        optional("tiers", FieldType::Object(tier.clone()).list()).items(0..=20),
        optional("repeat", FieldType::Flag),
        optional(
            "gifts",
            per_sku(&[preset("quantity", FieldType::QUANTITY, 1), optional("value_minor", FieldType::PRICE)]),
        )
        .items(0..=10),
        optional("gift_is_kept", FieldType::Flag),
        optional("minimum_after_coupons", FieldType::Flag),
        optional("deposit_minor", FieldType::POSITIVE_AMOUNT),
        optional("worth_minor", FieldType::POSITIVE_AMOUNT),
        optional("balance_starts_at", FieldType::Start),
        optional("balance_ends_at", FieldType::End),
        optional("missed", FieldType::Choice(&["FORFEIT", "REFUND", "FORFEIT_ALWAYS"])),
    ];
    [of_all_types, tier, of_some_types].concat()
}

fn checked(promotion: Promotion, reader: &mut RuleReader<'_>) -> ApiResult<Promotion> {
    reader.report(promotion.faults());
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

fn usage(rows: &ReadView, id: Uid, promotion: &Promotion) -> ApiResult<Value> {
    let used = |quota| rows.quota_used(quota).map_err(Problem::storage);
    let money = |minor| MoneyView::from(Money::new(minor, promotion.currency));
    let spent_minor = i64::try_from(used(QuotaKey::Budget(id))?).unwrap_or(i64::MAX);
    // A budget can be lowered below the spent amount.
    let left = promotion.budget_minor.map(|budget_minor| money((budget_minor - spent_minor).max(0)));
    Ok(json!({"uses": used(QuotaKey::Uses(id))?, "spent": money(spent_minor), "left": left}))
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
        product.map_or_else(Vec::new, |product| self.or_default(self.rows.with_ancestors(&product.category_ids)))
    }

    fn path_of(&self, category: Uid) -> Vec<Uid> {
        self.or_default(self.rows.with_ancestors(&[category.into()]))
    }
}

async fn list_conflicts(call: Call) -> ApiResult<Reply> {
    let rows = call.view(Reading::One).await?;
    let rules = call.api.shop.rules()?;
    let now_ms = call.api.shop.wall_ms();
    // All pairs are compared, which takes too long for a thread that serves requests.
    let compare = spawn_blocking(move || {
        let tree = StoredTree { rows: &rows, error: OnceCell::new() };
        let body = json!({"data": conflicts(&rules.pricing, &tree, now_ms)});
        tree.error.into_inner().map_or(Ok(()), Err)?;
        Ok(Reply::json(Success::Ok, &body).read(rows.index(), rows.staleness()))
    });
    compare.await.map_err(Problem::storage)?
}
