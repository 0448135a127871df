//! The flow for products. A product, its SKUs and their codes change in one transaction.
//!
//! Orders never read products, so they cost the same with and without them. Instead, a SKU is not
//! sellable while its product is a draft or archived. The product remembers which SKUs it has
//! paused in this way, and publishing it makes exactly these sellable again.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use agora_apply::schema;
use agora_domain::{
    Change, Claim, ClaimEvent, Document, DocumentCommand, Entity, Kind, Rejection, Sku, SkuCommand, SkuEvent, SkuId,
    SkuTerms, Uid,
    catalogue::{
        PRODUCT_OLD_SKUS, PRODUCT_SKUS, Product, ProductFields, ProductStatus, ProductVariant, RequestedSku,
        SkuOfVariant, Translation, VariantSale, numbered_slug, sku_name, slug_of,
    },
    claim::SKU_CODES,
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentOperation, DocumentRequest, RefusalCode,
        TERMS_LEVEL,
    },
    id::PrefixedId,
    quota::QuotaKey,
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt, granted},
    flows::{
        annotations::index_product,
        basket::sku_changes,
        categories,
        document_grants::{failed, journal_applied, refused, use_document},
        documents::{pass_name, release_name, take_name, write, write_also},
        listing::set_listed,
        old_slugs::keep_old_slug,
        sales::{changed_sales, write_sales},
        stock,
    },
    ids::claim_id,
    refusals,
};

/// The slug of a product whose title has neither letters nor digits.
const SLUG_WITHOUT_TITLE: &str = "product";
/// Reason of the first stock movement of a SKU that is created with units on hand.
const OPENING_STOCK: &str = "opening stock";

/// Decides a request for one product.
pub(super) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let mut fields = ProductFields::requested(&request.operation);
    let translations = fields.as_mut().map(|fields| std::mem::take(&mut fields.translations)).unwrap_or_default();
    let has_sales = fields.as_ref().is_ok_and(|fields| !fields.sales.is_empty());
    let lock = if has_sales { Some(checkout.change_rules().await?) } else { None };
    let (mut decided, sales) = change(checkout, request, fields, false).await?;
    write_sales(checkout, &sales, &mut decided).await?;
    for translation in translations {
        Box::pin(add_translation(checkout, translation, &mut decided)).await?;
    }
    decided.grants.rules = lock;
    Ok(decided)
}

/// Gives a translation to the product that a transaction writes.
async fn add_translation(checkout: &Checkout<'_>, translation: Translation, decided: &mut Decided) -> FlowResult<()> {
    let Outcome::Document(product) = decided.outcome else { return Err(failed("no product is written".to_owned())) };
    let id = Translation::id_of(product, translation.language);
    let own = Translation { object_id: DocumentId::<Product>::from(product).to_string(), ..translation };
    write_also(checkout, id, &DocumentRequest::put(id, &own), decided).await
}

/// Decides all but the price lists, and returns the sales that change. `fields` are those of `request`;
/// unreadable ones fail only after the version was checked.
pub(super) async fn change(
    checkout: &Checkout<'_>,
    request: &DocumentRequest,
    fields: Result<ProductFields, String>,
    holds_skus: bool,
) -> FlowResult<(Decided, Vec<(SkuId, Option<VariantSale>)>)> {
    let new_id = || checkout.ids.next(checkout.now_ms, checkout.reign);
    let id = request.id.unwrap_or_else(new_id);
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let (mut before, mut own) = (None, Vec::new());
    if request.id.is_some() {
        let grant = use_document(checkout, request.kind, id).await?;
        let document = grant.terms.as_deref().ok_or_else(|| failed(format!("product {id} has no content")))?;
        check_version(checkout, document, request)?;
        before = Some(document.read::<Product>()?);
        own.push(grant.number());
        decided.grants.documents.push(grant);
    }
    let mut fields = fields.map_err(failed)?;
    let sales = std::mem::take(&mut fields.sales);
    if let Some(before) = &before {
        fields.keep_omitted(before);
    }
    let refuse = |refusal: CodedRefusal| Halt::Refuse(refusal.into(), checkout.rows.applied());
    fields.check_values(before.as_ref()).map_err(refuse)?;
    let restored = match &request.operation {
        DocumentOperation::Put(content) => Some(Product::parse(content).map_err(|error| failed(error.to_string()))?),
        _ => None,
    };
    let (mut after, skus) = fields.apply(restored.as_ref().or(before.as_ref()), || SkuId(new_id()));
    let sales = changed_sales(checkout, &sales, &skus)?;
    categories::set_matches(checkout, id, &mut after, &skus, &sales)?;
    let has_new_slug = after.slug.is_empty();
    if has_new_slug {
        after.slug = free_slug(checkout, &after.title, id)?;
    }
    after.check_size(checkout.journal.feature_level()).map_err(refuse)?;
    // Nodes of the previous release do not know the code of this refusal.
    if checkout.journal.feature_level() >= AUDIT_LEVEL {
        after.check_options(before.as_ref()).map_err(refuse)?;
    }
    after.paused_variants = change_skus(checkout, id, before.as_ref(), &after, skus, holds_skus, &mut decided).await?;
    if let Some(before) = &before {
        check_not_awaited(checkout, before, &after).await?;
    }
    let slug = claim_id(&Product::KIND.code_realm(), &after.slug);
    let operation = after.operation(before.as_ref(), &request.operation);
    let request = DocumentRequest { operation, ..request.clone() };
    match write(checkout, id, &request, own, &mut decided).await {
        // Another product has just got this slug. The next round finds another one.
        Err(Halt::Refuse(Rejection::Coded(refusal), _))
            if has_new_slug && refusal.code == RefusalCode::DuplicateExternalId.as_str() =>
        {
            Err(Halt::NotNow(Kind::Claim, slug.0.0))
        }
        written => {
            written?;
            index_product(checkout, id, before.as_ref(), &after, &mut decided).await?;
            keep_old_slug(checkout, id, before.as_ref(), &after, &mut decided).await.map(|()| (decided, sales))
        }
    }
}

/// Refuses a request that was made for another version, before it can be refused for anything else.
fn check_version(checkout: &Checkout<'_>, document: &Document, request: &DocumentRequest) -> FlowResult<()> {
    let operation = DocumentOperation::Patch("{}".to_owned());
    let request = DocumentRequest { operation, ..request.clone() };
    let command = DocumentCommand::Request { id: document.id, now_ms: checkout.now_ms, request };
    match Document::decide(Some(document), &command) {
        Ok(_) => Ok(()),
        Err(refusal) => Err(refused(refusal, checkout.rows.applied())),
    }
}

/// Returns a slug made from a title, for the product `id`. If others have the same one, it ends in
/// a number.
fn free_slug(checkout: &Checkout<'_>, title: &str, id: Uid) -> FlowResult<String> {
    let realm = Product::KIND.code_realm();
    let is_taken = |slug: &str| -> FlowResult<bool> {
        let claim = schema::load::<Claim>(checkout.rows.as_ref(), claim_id(&realm, slug).0.0);
        let owner = claim?.map(|claim| claim.owner);
        Ok(owner.is_some_and(|owner| owner != id))
    };
    let slug = Some(slug_of(title)).filter(|slug| !slug.is_empty()).unwrap_or_else(|| SLUG_WITHOUT_TITLE.to_owned());
    if !is_taken(&slug)? {
        return Ok(slug);
    }
    // A number that is free and follows one that is taken is found without trying all of them.
    let (mut taken, mut free) = (1, 2);
    while is_taken(&numbered_slug(&slug, free))? {
        (taken, free) = (free, free * 2);
    }
    while free - taken > 1 {
        let middle = taken.midpoint(free);
        if is_taken(&numbered_slug(&slug, middle))? {
            taken = middle;
        } else {
            free = middle;
        }
    }
    Ok(numbered_slug(&slug, free))
}

/// Adds to a transaction what a change of a product does to SKUs. Returns the positions of the
/// variants that are not sellable only because the product is not active.
async fn change_skus(
    checkout: &Checkout<'_>,
    product: Uid,
    before: Option<&Product>,
    after: &Product,
    skus: Vec<SkuOfVariant>,
    holds_skus: bool,
    decided: &mut Decided,
) -> FlowResult<Vec<u16>> {
    let was_active = before.is_some_and(|before| before.status == ProductStatus::Active);
    let is_active = after.status == ProductStatus::Active;
    let was_paused: BTreeSet<SkuId> = before.into_iter().flat_map(Product::paused_skus).collect();
    // The SKUs that the product had, with the names that it gave them.
    let mut left: BTreeMap<SkuId, String> = BTreeMap::new();
    if let Some(before) = before {
        let named = |variant: &ProductVariant| (variant.sku_id, sku_name(&before.title, &variant.options));
        left.extend(before.variants.iter().map(named));
    }
    let stored = load_skus(checkout, &skus, left.keys())?;
    let (mut paused, mut commands) = (Vec::new(), Vec::new());
    for (at, SkuOfVariant { id, name, requested, sellable: wanted }) in (0..).zip(skus) {
        let price = match requested {
            RequestedSku::Existing { price, .. } => price,
            RequestedSku::New { code, price, on_hand_units } => {
                let is_wanted = wanted.unwrap_or(true);
                let terms = SkuTerms { code, name, price, sellable: is_active && is_wanted };
                create_sku(checkout, product, id, terms, on_hand_units, decided).await?;
                paused.extend((!is_active && is_wanted).then_some(at));
                continue;
            }
        };
        let Some(sku) = stored.get(&id) else { continue };
        let name_before = left.remove(&id);
        let mut is_relisted = false;
        if name_before.is_none() {
            let used = |owner| {
                CodedRefusal::in_use("SKU", &id.to_string(), &DocumentId::<Product>::from(owner).to_string()).into()
            };
            take_name(checkout, PRODUCT_SKUS, &id.to_string(), product, used, decided).await?;
            is_relisted = set_listed(checkout, id, true, decided).await?;
        }
        let sellable = if is_active {
            wanted.or(was_paused.contains(&id).then_some(true))
        } else {
            (was_active || name_before.is_none()).then_some(false)
        };
        if !is_active && wanted.unwrap_or(was_paused.contains(&id) || (sellable == Some(false) && sku.terms.sellable)) {
            paused.push(at);
        }
        // A name that was changed by hand is kept.
        let renamed = name_before.as_ref().is_some_and(|before| *before == sku.terms.name && *before != name);
        let name = renamed.then_some(name);
        // A SKU that was just added is asked even if nothing changes, so that nobody can make it
        // sellable in the meantime.
        if is_relisted {
            commands.push((id, SkuCommand::Revise { expected_version: sku.version, price, name, sellable }));
        } else if name_before.is_none() || price.is_some() || name.is_some() || sellable.is_some() {
            commands.push((id, SkuCommand::Change { expected_version: sku.version, price, name, sellable }));
        }
    }
    for id in left.into_keys() {
        // A SKU that was off sale stays so, because it may never have been meant to be sold.
        release_name(checkout, PRODUCT_SKUS, &id.to_string(), product, decided).await?;
        if checkout.journal.feature_level() >= TERMS_LEVEL {
            let earlier = checkout.view()?.former_product_of(id)?.map(PrefixedId::uid);
            pass_name(checkout, PRODUCT_OLD_SKUS, &id.to_string(), earlier, product, decided).await?;
        }
        // A leader of the previous release would not list it again when it joins a product.
        if let Some(sku) = stored.get(&id).filter(|_| checkout.journal.feature_level() >= AUDIT_LEVEL) {
            set_listed(checkout, id, false, decided).await?;
            let expected_version = sku.version;
            commands.push((id, SkuCommand::Revise { expected_version, price: None, name: None, sellable: None }));
        }
    }
    change_terms(checkout, commands, holds_skus, decided).await?;
    Ok(paused)
}

/// Refuses to remove a variant that orders wait for. Without a policy, only the variant tells later
/// purchases to leave them their units.
pub(super) async fn check_not_awaited(checkout: &Checkout<'_>, before: &Product, after: &Product) -> FlowResult<()> {
    let backordered = before.variants.iter().filter(|variant| variant.can_backorder.is_some());
    let mut removed: Vec<SkuId> = backordered.map(|variant| variant.sku_id).collect();
    removed.retain(|sku| after.variants.iter().all(|variant| variant.sku_id != *sku));
    if removed.is_empty() {
        return Ok(());
    }
    journal_applied(checkout).await?;
    let (view, rules) = (checkout.view()?, checkout.applied_rules()?);
    for sku in removed {
        let units = view.quota_used(QuotaKey::Awaited(sku))?;
        if units > 0 && !rules.policies.contains_key(&sku) {
            let detail = format!(
                "orders wait for {units} units of {sku}: ship or cancel them before you remove this variant, or set sellable to false"
            );
            let details = json!({"reason": "BACKORDERS", "sku_id": sku.to_string(), "awaited": units});
            let refusal = CodedRefusal::new(RefusalCode::InUse, detail, &details);
            return Err(Halt::Refuse(refusal.into(), checkout.rows.applied()));
        }
    }
    Ok(())
}

/// Loads the SKUs that a request names or removes.
fn load_skus<'a>(
    checkout: &Checkout<'_>,
    skus: &'a [SkuOfVariant],
    removed: impl Iterator<Item = &'a SkuId>,
) -> FlowResult<BTreeMap<SkuId, Sku>> {
    let named = skus.iter().filter(|sku| matches!(sku.requested, RequestedSku::Existing { .. })).map(|sku| &sku.id);
    let (mut stored, mut missing) = (BTreeMap::new(), Vec::new());
    for id in named.chain(removed) {
        match schema::load::<Sku>(checkout.rows.as_ref(), id.0.0)? {
            Some(sku) => {
                stored.insert(*id, sku);
            }
            None => missing.push(*id),
        }
    }
    if missing.is_empty() {
        Ok(stored)
    } else {
        Err(Halt::Refuse(Rejection::SkusNotFound(missing), checkout.rows.applied()))
    }
}

/// Adds the creation of a SKU that belongs to a product.
async fn create_sku(
    checkout: &Checkout<'_>,
    product: Uid,
    id: SkuId,
    terms: SkuTerms,
    on_hand_units: u32,
    decided: &mut Decided,
) -> FlowResult<()> {
    let taken = |owner| Rejection::CodeTaken { code: terms.code.clone(), owner: SkuId(owner) };
    take_name(checkout, SKU_CODES, &terms.code, id.0, taken, decided).await?;
    // No other request can know the new id, so no grants are needed.
    decided.changes.push(Change::Sku(id, SkuEvent::Created { terms: Arc::new(terms), id }));
    if on_hand_units > 0 {
        let received = SkuEvent::Received { quantity: on_hand_units, reason: OPENING_STOCK.to_owned() };
        decided.changes.push(Change::Sku(id, received));
    }
    let name = format!("{PRODUCT_SKUS}:{id}");
    let claim = claim_id(PRODUCT_SKUS, &id.to_string());
    decided.changes.push(Change::Claim(claim, ClaimEvent::Taken { name, owner: product }));
    Ok(())
}

/// Changes the terms of several SKUs.
///
/// While many buyers order them, there is hardly a moment in which none of them is being reserved. So
/// each command waits in the queue of its SKU, although this request already has the grants of others.
/// Nothing can wait in a circle: orders never wait for a SKU while they hold grants, and only one
/// request at a time waits here. That one may wait for the SKUs of another product, so a request that
/// holds such SKUs does not wait for its turn.
pub(super) async fn change_terms(
    checkout: &Checkout<'_>,
    commands: Vec<(SkuId, SkuCommand)>,
    holds_skus: bool,
    decided: &mut Decided,
) -> FlowResult<()> {
    let Some((first, _)) = commands.first() else { return Ok(()) };
    let _turn = if holds_skus {
        checkout.hosts.terms_turn.try_lock().map_err(|_| Halt::NotNow(Kind::Sku, first.0.0))?
    } else {
        checkout.hosts.terms_turn.lock().await
    };
    let ask = |(id, command): (SkuId, SkuCommand)| {
        (id, checkout.hosts.skus.ask(checkout.asker(), id.0.0, command, Vec::new(), true))
    };
    let asked: Vec<_> = commands.into_iter().map(ask).collect();
    for (id, asked) in asked {
        let grant = match granted(id.0.0, asked, |refusal| refusals::sku(id, refusal)).await {
            // The SKU has changed since it was loaded.
            Err(Halt::Refuse(Rejection::VersionMismatch { .. }, _)) => return Err(Halt::NotNow(Kind::Sku, id.0.0)),
            answer => answer?,
        };
        decided.changes.extend(sku_changes(&grant));
        decided.grants.skus.push(grant);
    }
    Ok(())
}

/// Changes a SKU directly. While its product is not active, only the product decides whether it is
/// for sale.
pub(super) async fn change_sku(checkout: &Checkout<'_>, sku: SkuId, command: SkuCommand) -> FlowResult<Decided> {
    let takes_off_sale = matches!(
        command,
        SkuCommand::Change { sellable: Some(false), .. } | SkuCommand::Revise { sellable: Some(false), .. }
    );
    let mut decided = stock::one_sku(checkout, sku, command, Outcome::Sku(sku)).await?;
    Box::pin(categories::follow_prices(checkout, &mut decided)).await?;

    let was_sellable = decided.grants.skus.iter().all(|grant| grant.terms.sellable);
    let is_sellable = |change: &Change| matches!(change, Change::Sku(_, SkuEvent::Changed { terms }) if terms.sellable);
    let puts_on_sale = decided.changes.iter().any(is_sellable);
    if was_sellable || !(puts_on_sale || takes_off_sale) {
        return Ok(decided);
    }
    // A transaction that adds this SKU to a product also needs this actor. So it is either in the
    // journal already, or it has to wait for this one.
    journal_applied(checkout).await?;
    let Some((id, product)) = product_of(checkout, sku)? else { return Ok(decided) };
    // Publishing would put a paused SKU on sale again, although it was just taken off.
    let is_paused = || product.paused_skus().any(|paused| paused == sku);
    if product.status == ProductStatus::Active || !(puts_on_sale || is_paused()) {
        return Ok(decided);
    }
    let refusal = CodedRefusal::inactive_product(&sku.to_string(), &id.to_string());
    Err(Halt::Refuse(refusal.into(), checkout.rows.applied()))
}

/// Changes a SKU directly, and whether it is listed.
pub(super) async fn list_sku(
    checkout: &Checkout<'_>,
    sku: SkuId,
    command: SkuCommand,
    listed: bool,
) -> FlowResult<Decided> {
    let mut decided = change_sku(checkout, sku, command).await?;
    if !listed {
        // A transaction that adds this SKU to a product is in the journal, or waits for this one.
        journal_applied(checkout).await?;
        if let Some((product, _)) = product_of(checkout, sku)? {
            let detail = format!("{sku} is a variant of {product}: remove it there, or set sellable to false");
            let details = json!({"sku_id": sku.to_string(), "used_by": product});
            let refusal = CodedRefusal::new(RefusalCode::InUse, detail, &details);
            return Err(Halt::Refuse(refusal.into(), checkout.rows.applied()));
        }
    }
    set_listed(checkout, sku, listed, &mut decided).await?;
    Ok(decided)
}

/// Returns the product that a SKU belongs to.
fn product_of(checkout: &Checkout<'_>, sku: SkuId) -> FlowResult<Option<(DocumentId<Product>, Product)>> {
    let rows = checkout.rows.as_ref();
    let unreadable = |error: agora_storage::Error| failed(error.to_string());
    let claim = claim_id(PRODUCT_SKUS, &sku.to_string());
    let Some(claim) = schema::load::<Claim>(rows, claim.0.0).map_err(unreadable)? else { return Ok(None) };
    let Some(document) = schema::load::<Document>(rows, claim.owner.0).map_err(unreadable)? else { return Ok(None) };
    let product = document.read::<Product>()?;
    Ok(Some((document.id.into(), product)))
}
