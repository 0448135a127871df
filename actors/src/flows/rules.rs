//! Changes of rules, with the checks that involve other rules or orders.
//!
//! Every change holds the exclusive lock of the rules, so all other rules are applied and stay as
//! they are.

use std::ops::Bound;

use agora_apply::schema;
use agora_domain::{
    Quota, Rejection, SkuId, Uid,
    document::{CodedRefusal, DocumentBody, DocumentKind, DocumentOperation, DocumentRequest, RefusalCode},
    id::PrefixedId,
    pricing::{CONDITIONS_MAX, FlashSale, Promotion, RuleStatus, TradeSettings},
    quota::QuotaKey,
    rule_request::RuleRequest,
    shop::{GeneralSettings, LanguageFile},
    sku::LocationId,
    stock::{Location, SkuPolicy},
};
use agora_storage::Keyspace;
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        document_grants::journal_applied,
        documents::{self, write_also, written},
        flat_fees,
        languages::{check_language_unused, check_languages_exist},
        queues,
        rule_checks::{check_room, refuse},
        setup,
    },
};

pub(super) async fn request(checkout: &Checkout<'_>, request: &RuleRequest) -> FlowResult<Decided> {
    match request {
        RuleRequest::ChangeTrade { trade, general } => {
            let lock = checkout.change_rules().await?;
            let mut decided = documents::request(checkout, trade).await?;
            write_also(checkout, GeneralSettings::KIND.only_id(), general, &mut decided).await?;
            decided.grants.rules = Some(lock);
            Ok(decided)
        }
        RuleRequest::SetUp(shop) => setup::set_up(checkout, shop, None).await,
        RuleRequest::ApplyCountry { request, setup: Some(shop) } => {
            setup::set_up(checkout, shop, Some(request.as_str())).await
        }
        RuleRequest::ApplyCountry { request, setup: None } => setup::apply_country(checkout, request).await,
        RuleRequest::ReviewDefaults(taken) => setup::review_defaults(checkout, taken).await,
        RuleRequest::AddFlatFee(fee) => flat_fees::add(checkout, fee).await,
        RuleRequest::JoinQueue { flash_sale, customer } => queues::join(checkout, *flash_sale, *customer).await,
    }
}

/// Decides a request for one rule. The caller must hold the exclusive lock.
pub(super) async fn document(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let mut decided = documents::request(checkout, request).await?;
    for (id, promotion) in documents::all_written::<Promotion>(&decided)? {
        check_room_for_condition(checkout, id, &promotion)?;
    }
    let Some(id) = request.id else {
        check_room(checkout, checkout.applied_rules()?.as_ref(), request.kind)?;
        return Ok(decided);
    };
    if request.operation == DocumentOperation::Remove
        && let Some(kind) = [Promotion::KIND, FlashSale::KIND].into_iter().find(|kind| kind.number == request.kind)
    {
        check_never_used(checkout, kind, id).await?;
    }
    if request.operation == DocumentOperation::Remove && request.kind == Location::KIND.number {
        check_never_stocked(checkout, id).await?;
    }
    if request.operation == DocumentOperation::Remove && request.kind == LanguageFile::KIND.number {
        check_language_unused(checkout, id)?;
    }
    if let Some((_, promotion)) = written(&decided)? {
        check_batches(checkout, id, &promotion)?;
    }
    if let Some((_, policy)) = written(&decided)? {
        check_policy(checkout, SkuId(id), &policy)?;
    }
    if let Some((_, file)) = written::<LanguageFile>(&decided)? {
        check_languages_exist(checkout, &file.parent)?;
    }
    if let Some((_, settings)) = written::<GeneralSettings>(&decided)? {
        check_languages_exist(checkout, settings.further_languages.iter().flatten().chain(&settings.language))?;
        renew_trade_version(checkout, settings, &mut decided).await?;
    }
    Ok(decided)
}

fn in_use(id: &str, user: &str, detail: String) -> CodedRefusal {
    CodedRefusal::new(RefusalCode::InUse, detail, &json!({"id": id, "used_by": user}))
}

/// The row of a quota remains when all uses are released, so cancelled orders count, too.
async fn check_never_used(checkout: &Checkout<'_>, kind: DocumentKind, id: Uid) -> FlowResult<()> {
    journal_applied(checkout).await?;
    if schema::load::<Quota>(checkout.rows.as_ref(), QuotaKey::Uses(id).id().0)?.is_none() {
        return Ok(());
    }
    let id = format!("{}{id}", kind.id_prefix);
    Err(refuse(checkout, in_use(&id, "orders", format!("{} {id} was used by orders: pause it instead", kind.name))))
}

/// Movements and orders name the location permanently. The caller holds its exclusive grant, so all
/// requests that bring units there are in the journal.
async fn check_never_stocked(checkout: &Checkout<'_>, id: Uid) -> FlowResult<()> {
    journal_applied(checkout).await?;
    let [from, to] = [0, u128::MAX].map(|sku| schema::sku_by_location(id, SkuId(Uid(sku))));
    let rows = checkout.rows.view()?;
    let first = rows.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), false).next().transpose()?;
    let Some(sku) = first.and_then(|(key, _)| schema::tail_id(&key)) else { return Ok(()) };
    let (id, sku) = (LocationId(id).to_string(), SkuId(Uid(sku)).to_string());
    Err(refuse(checkout, in_use(&id, &sku, format!("location {id} has or had stock of {sku}: leave it empty instead"))))
}

/// Limits the conditions that every quote evaluates.
fn check_room_for_condition(checkout: &Checkout<'_>, id: Uid, promotion: &Promotion) -> FlowResult<()> {
    let counts = |one: &Promotion| {
        let has_ended = one.ends_at.is_some_and(|end| end.ms() <= checkout.now_ms);
        one.condition.is_some() && one.status == RuleStatus::Active && !one.needs_coupon && !has_ended
    };

    let rules = checkout.applied_rules()?;
    let others = rules.pricing.set().promotions.iter().filter(|(other, one)| **other != id && counts(one));
    if counts(promotion) && others.count() >= CONDITIONS_MAX {
        return Err(refuse(checkout, CodedRefusal::limit("the automatic promotions with a condition", CONDITIONS_MAX)));
    }
    Ok(())
}

/// Checks that a promotion with coupons does not become one for everybody.
fn check_batches(checkout: &Checkout<'_>, id: Uid, promotion: &Promotion) -> FlowResult<()> {
    let rules = checkout.applied_rules()?;
    match rules.pricing.set().batches.values().find(|batch| batch.promotion_id.uid() == id) {
        Some(batch) if !promotion.needs_coupon => {
            let detail = format!("promotion {} has the batch {}: keep needs_coupon", promotion.code, batch.code);
            Err(refuse(checkout, in_use(&batch.promotion_id.to_string(), &batch.code, detail)))
        }
        _ => Ok(()),
    }
}

/// Checks that the SKU exists and may have a policy, and that no bundle would contain another one.
fn check_policy(checkout: &Checkout<'_>, sku: SkuId, policy: &SkuPolicy) -> FlowResult<()> {
    if checkout.view()?.sku(sku)?.is_none() {
        return Err(refuse(checkout, Rejection::SkusNotFound(vec![sku])));
    }
    let rules = checkout.applied_rules()?;
    if !rules.policies.contains_key(&sku) {
        check_room(checkout, &rules, SkuPolicy::KIND.number)?;
    }
    if policy.bundle.is_empty() {
        return Ok(());
    }
    let contains = |policy: &SkuPolicy, sku| policy.bundle.iter().any(|component| component.sku_id == sku);
    for (&other, other_policy) in rules.policies.iter().filter(|(_, policy)| !policy.bundle.is_empty()) {
        for (outer, outer_policy, inner) in [(sku, policy, other), (other, other_policy.as_ref(), sku)] {
            if contains(outer_policy, inner) {
                let detail = format!("bundle {outer} would contain the bundle {inner}: list its components instead");
                return Err(refuse(checkout, in_use(&inner.to_string(), &outer.to_string(), detail)));
            }
        }
    }
    Ok(())
}

/// Gives stored trade settings a new version when a general setting changes that clients read and
/// write with them. Otherwise a client that has read the old value would restore it unnoticed.
async fn renew_trade_version(checkout: &Checkout<'_>, after: GeneralSettings, decided: &mut Decided) -> FlowResult<()> {
    let shared = |settings: GeneralSettings| (settings.currency, settings.time_zone, settings.rounding);
    let (rows, id) = (checkout.view()?, TradeSettings::KIND.only_id());
    let before = rows.content(GeneralSettings::KIND.only_id())?.unwrap_or_default();
    let trade = rows.document::<TradeSettings>(id.into())?.filter(|_| shared(before) != shared(after));
    let Some(trade) = trade else { return Ok(()) };
    let operation = DocumentOperation::Put(trade.body.to_string());
    write_also(checkout, id, &DocumentRequest::of_kind(trade.kind, Some(id), operation), decided).await
}
