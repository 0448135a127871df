//! The events that create a new shop with the rules and the stock that one flash sale needs.
//!
//! Only the kinds that this file names are copied. So the copy has no customer, order, coupon code,
//! key, webhook, channel or account at a provider, and its size does not grow with the shop's history.

use std::{collections::BTreeSet, sync::Arc};

use agora_actors::{ReadView, ShopRules, checkout::claim_id};
use agora_api::RehearsalRequest;
use agora_domain::{
    Change, ClaimEvent, DocumentEvent, QuotaEvent, SkuEvent, SkuId, SkuTerms, Uid,
    catalogue::{Category, PRODUCT_SKUS, PriceList, Product, ProductStatus},
    document::{DocumentBody, DocumentRules, state::version_before, to_json},
    id::PrefixedId,
    order::PaymentMethod,
    pricing::{FlashSale, Promotion, RuleStatus},
    quota::QuotaKey,
    shop::{CheckoutSettings, GeneralSettings},
    sku::{LocationId, MoveKind, StockMovement},
    stock::{Location, units_of},
    time::Timestamp,
};
use agora_load::rush::RushPlan;
use agora_storage::codec;
use anyhow::{Context, ensure};

/// Maximum size of the events, in bytes. They are sent as one encoded value.
const BYTES_MAX: usize = codec::FRAME_BYTES_MAX / 2;

pub struct ShopCopy {
    pub changes: Vec<Change>,
    /// The differences from the live shop that let the sale run now.
    pub assumptions: BTreeSet<&'static str>,
    pub rush: RushPlan,
}

struct Copier<'a> {
    rows: &'a ReadView,
    rules: &'a ShopRules,
    /// Time until the sale starts. All rules begin and end this much earlier.
    ahead_ms: i64,
    copy: ShopCopy,
}

/// `defaults` are the general settings in the node's configuration.
pub fn of(
    rows: &ReadView,
    rules: &ShopRules,
    defaults: &GeneralSettings,
    request: RehearsalRequest,
    now_ms: i64,
) -> anyhow::Result<ShopCopy> {
    let id = request.flash_sale_id.uid();
    let sale: FlashSale = rows.content(id)?.context("the flash sale was deleted")?;
    let start_ms = sale.starts_at.map_or(now_ms, |start| start.ms().max(now_ms));
    let lasts_ms = sale.ends_at.map_or(i64::MAX, |end| end.ms() - start_ms);
    ensure!(lasts_ms > 0, "the flash sale has ended");
    let units = request.units.unwrap_or(sale.quota.saturating_sub(rows.quota_used(QuotaKey::Uses(id))?));
    let rush = RushPlan {
        sale_id: request.flash_sale_id.to_string(),
        sale_code: sale.code.clone(),
        sku_id: sale.sku_id.to_string(),
        currency: sale.currency.to_string(),
        units,
        has_queue: sale.queue,
        has_customers: sale.queue || !rules.checkout.public_checkout,
        delivery: agora_api::invented_deliveries(rules).swap_remove(0),
        buyers: request.buyers,
        at_once: request.at_once,
        duration_ms_max: lasts_ms.unsigned_abs().min(request.seconds * 1_000),
    };
    let copy = ShopCopy { changes: Vec::new(), assumptions: BTreeSet::new(), rush };
    let mut copier = Copier { rows, rules, ahead_ms: start_ms - now_ms, copy };
    copier.assume("STARTED", start_ms > now_ms);
    copier.assume("RESUMED", sale.status != RuleStatus::Active);
    copier.assume("OPEN", !rules.opening.is_open());
    copier.settings(defaults)?;
    let skus = copier.goods(sale.sku_id, request.units.unwrap_or(0))?;
    copier.prices(id, &skus)?;
    // The rush ends the sale, so that the time for starting the copy does not shorten it.
    copier.document(
        id,
        &FlashSale { quota: units, starts_at: None, ends_at: None, status: RuleStatus::Active, ..sale },
    )?;
    check_size(&copier.copy.changes)?;
    Ok(copier.copy)
}

fn check_size(changes: &[Change]) -> anyhow::Result<()> {
    let bytes: usize = changes.iter().map(|change| codec::encode(change).len()).sum();
    ensure!(bytes <= BYTES_MAX, "rules and gifts have {bytes} bytes, at most {BYTES_MAX}: pause some promotions");
    Ok(())
}

/// No buyer has a coupon, and the code of a promotion is often that of its coupons.
fn is_automatic(rule: &Promotion) -> bool {
    rule.status == RuleStatus::Active && !rule.needs_coupon
}

impl Copier<'_> {
    fn assume(&mut self, assumption: &'static str, is_needed: bool) {
        self.copy.assumptions.extend(is_needed.then_some(assumption));
    }

    fn document<T: DocumentBody>(&mut self, id: Uid, content: &T) -> anyhow::Result<()> {
        let kind = T::KIND.number;
        let rules = DocumentRules::find(kind).context("an unknown kind of document")?;
        ensure!(rules.secrets.is_empty(), "a {} has secrets, and must not be copied", T::KIND.name);
        let (body, keys) = rules.stored_form(&to_json(content)?)?;
        let (version, event_type) = (version_before(None, kind, id) + 1, T::KIND.event_type(T::KIND.event_verbs[0]));
        let written = DocumentEvent::Written { kind, id, version, event_type, body: body.into(), keys, due: None };
        self.copy.changes.push(Change::Document(id, written.into()));
        Ok(())
    }

    fn only<T: DocumentBody>(&mut self, content: &T) -> anyhow::Result<()> {
        self.document(T::KIND.only_id(), content)
    }

    fn quotas(&mut self, keys: &[QuotaKey]) -> anyhow::Result<()> {
        for key in keys {
            let amount = self.rows.quota_used(*key)?;
            let used = QuotaEvent::Used { by: Uid(0), amount, limit: u64::MAX };
            self.copy.changes.extend((amount > 0).then(|| Change::Quota(key.id(), used)));
        }
        Ok(())
    }

    fn advance<const N: usize>(&self, times: [&mut Option<Timestamp>; N]) {
        for time in times.into_iter().flatten() {
            *time = Timestamp::clamped(time.ms() - self.ahead_ms);
        }
    }

    fn settings(&mut self, defaults: &GeneralSettings) -> anyhow::Result<()> {
        let (rules, set) = (self.rules, self.rules.pricing.set());
        let general: GeneralSettings = self.rows.content(GeneralSettings::KIND.only_id())?.unwrap_or_default();
        self.only(&GeneralSettings { public_url: None, ..general.or(defaults) })?;
        let payment_methods = vec![PaymentMethod::Mock];
        self.only(&CheckoutSettings { payment_methods, bank_details: String::new(), ..rules.checkout.clone() })?;
        self.only(&set.trade)?;
        self.only(&set.tax)?;
        self.only(&rules.levels)?;
        let mut stock = rules.stock.clone();
        stock.default_location.address.clear();
        self.only(&stock)?;
        for (id, location) in &rules.locations {
            self.document(id.0, &Location { address: String::new(), ..Location::clone(location) })?;
        }
        set.shipping_templates.iter().try_for_each(|(id, template)| self.document(*id, template.as_ref()))?;
        set.shipping_methods.iter().try_for_each(|(id, method)| self.document(*id, method.as_ref()))
    }

    /// Copies all rules for prices but the sale itself.
    fn prices(&mut self, sale: Uid, skus: &BTreeSet<SkuId>) -> anyhow::Result<()> {
        let set = self.rules.pricing.set();
        for (id, list) in &set.price_lists {
            let mut list = PriceList::clone(list);
            list.prices.retain(|price| skus.contains(&price.sku_id));
            self.advance([&mut list.starts_at, &mut list.ends_at]);
            self.document(*id, &list)?;
        }
        for (id, rule) in set.promotions.iter().filter(|(_, rule)| is_automatic(rule)) {
            let mut rule = Promotion::clone(rule);
            self.advance([
                &mut rule.starts_at,
                &mut rule.ends_at,
                &mut rule.balance_starts_at,
                &mut rule.balance_ends_at,
            ]);
            self.document(*id, &rule)?;
            self.quotas(&[QuotaKey::Uses(*id), QuotaKey::Budget(*id)])?;
        }
        for (id, other) in set.flash_sales.iter().filter(|(id, other)| **id != sale && skus.contains(&other.sku_id)) {
            let mut other = FlashSale::clone(other);
            self.advance([&mut other.starts_at, &mut other.ends_at]);
            self.document(*id, &other)?;
            self.quotas(&[QuotaKey::Uses(*id)])?;
        }
        Ok(())
    }

    /// Copies the SKU on sale with stock for at least `units_min`, all gifts, and their components and
    /// products. Returns the copied SKUs.
    fn goods(&mut self, on_sale: SkuId, units_min: u64) -> anyhow::Result<BTreeSet<SkuId>> {
        let (rows, rules) = (self.rows, self.rules);
        let gifts =
            rules.pricing.set().promotions.values().filter(|rule| is_automatic(rule)).flat_map(|rule| &rule.gifts);
        let mut pending: Vec<SkuId> = gifts.map(|gift| gift.sku_id).chain([on_sale]).collect();
        let needed = units_of(&rules.policies, [(on_sale, 1)]);
        let (mut skus, mut documents) = (BTreeSet::new(), BTreeSet::new());
        while let Some(id) = pending.pop() {
            if !skus.insert(id) {
                continue;
            }
            self.sku(id, id == on_sale, needed.get(&id).map_or(0, |each| each * units_min))?;
            if let Some(policy) = rules.policies.get(&id) {
                self.document(id.0, policy.as_ref())?;
                pending.extend(policy.bundle.iter().map(|component| component.sku_id));
            }
            let Some(owner) = rows.product_of(id)?.map(PrefixedId::uid) else { continue };
            let taken = ClaimEvent::Taken { name: format!("{PRODUCT_SKUS}:{id}"), owner };
            self.copy.changes.push(Change::Claim(claim_id(PRODUCT_SKUS, &id.to_string()), taken));
            if !documents.insert(owner) {
                continue;
            }
            let product: Product = rows.content(owner)?.context("the product of a SKU is missing")?;
            pending.extend(product.variants.iter().map(|variant| variant.sku_id));
            for category in rows.with_ancestors(&product.all_categories())? {
                if let Some(content) = rows.content::<Category>(category)?.filter(|_| documents.insert(category)) {
                    self.document(category, &content)?;
                }
            }
            let status = if id == on_sale { ProductStatus::Active } else { product.status };
            self.document(owner, &Product { status, ..product })?;
        }
        Ok(skus)
    }

    /// Copies only the available units: the orders that hold the others are not copied.
    fn sku(&mut self, id: SkuId, is_on_sale: bool, units_min: u64) -> anyhow::Result<()> {
        let sku = self.rows.sku(id)?.with_context(|| format!("{id} is missing"))?;
        let missing = units_min.saturating_sub(sku.available_units());
        self.assume("PUBLISHED", is_on_sale && !self.rows.is_for_sale(&sku, true)?);
        self.assume("RESTOCKED", missing > 0);
        let terms = Arc::new(SkuTerms { sellable: is_on_sale || sku.terms.sellable, ..SkuTerms::clone(&sku.terms) });
        self.copy.changes.push(Change::Sku(id, SkuEvent::Created { id, terms }));
        for stock in sku.locations().iter() {
            let units = stock.available() + if stock.location == LocationId::DEFAULT { missing } else { 0 };
            let received = StockMovement::new(MoveKind::Received, stock.location, i64::try_from(units)?);
            self.copy.changes.extend((units > 0).then(|| Change::Sku(id, SkuEvent::Moved(Arc::new(received)))));
        }
        self.quotas(&[QuotaKey::Awaited(id), QuotaKey::Backordered(id), QuotaKey::Presold(id)])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_that_the_codec_would_panic_on_is_an_error() {
        let taken = ClaimEvent::Taken { name: "x".repeat(1 << 20), owner: Uid(1) };
        let changes = vec![Change::Claim(Uid(1).into(), taken); 17];
        assert!(check_size(&changes[..7]).is_ok() && check_size(&changes).is_err());
    }
}
