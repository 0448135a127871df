//! Asks VIES or HMRC again about the orders that were taxed during an outage, and keeps the list for staff current.
//!
//! It is no lane, because the member states fail separately, and one of them must not open a breaker for all.

use std::{collections::BTreeMap, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    documents::own_writes::write_once,
    response::problem::{ApiResult, Problem},
    shared::{billing::revealed, vat_checks::ForeignVatId},
    state::ApiState,
    vault::KeyVault,
};
use agora_domain::{
    Command, Document, Order, OrderId,
    buyers::{VatCheck, VatFollowUp, VatResult},
    document::DocumentRequest,
    id::PrefixedId,
    invoices::OrderBilling,
    pricing::{TaxBasis, TaxCategory, TaxPolicy, TaxReason},
    time::{DAY_MS, HOUR_MS},
};
use tokio::time::Instant;

/// Interval between two pages of the open checks.
const PAUSE: Duration = Duration::from_secs(1);
/// Time before each open check, which limits the orders that are read while staff have not decided.
const CHECK_PAUSE: Duration = Duration::from_millis(250);
const CHECKS_PER_PAGE: usize = 20;
/// No buyer waits here, so a slow member state gets more time than at the checkout.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Time for which a state is not asked after a timeout, so that its orders do not delay those of others.
const HANGING_MS: i64 = 300_000;
/// Age of an order from which staff must decide, because VIES has never answered.
const RETRY_MS_MAX: i64 = 7 * DAY_MS;
/// Age of a British order from which staff must decide. They can look its number up on GOV.UK.
const BRITISH_RETRY_MS_MAX: i64 = DAY_MS;
/// Time after its expiry for which an order keeps its follow-up. A transfer can revive it as long.
const REVIVAL_MS_MAX: i64 = 30 * DAY_MS;

pub struct CheckedOrder {
    order: OrderId,
    /// The id that the billing data has now.
    pub vat_id: Option<ForeignVatId>,
    /// The stored result about that id.
    result: Option<VatResult>,
    /// The version of the order's check, or 0.
    version: u64,
    has_removable_tax: bool,
    /// Whether the buyer waits for a decision.
    is_open: bool,
}

impl CheckedOrder {
    pub fn read(api: &ApiState, view: &ReadView, id: OrderId) -> ApiResult<Option<Self>> {
        let Some(order) = view.order(id)? else { return Ok(None) };
        let typed = view.content::<OrderBilling>(id.0)?.and_then(|billing| revealed(api, billing.details).vat_id);

        let document = view.document::<VatCheck>(VatCheck::id_of(id).into())?;
        let mut stored = document.as_ref().map(Document::read::<VatCheck>).transpose()?;
        if let Some(check) = &mut stored {
            KeyVault::new(&api.config.keyring).reveal(&mut check.vat_id);
        }

        let rules = api.shop.rules()?;
        let policy = rules.pricing.set().tax.policy.as_ref();
        let is_british = typed.as_deref().is_some_and(|typed| typed.starts_with("GB"));
        Ok(Some(Self {
            order: id,
            vat_id: typed.as_deref().and_then(|typed| ForeignVatId::new(api, typed)),
            is_open: stored.as_ref().is_some_and(|check| check.follow_up.is_some()),
            result: stored.filter(|check| check.vat_id == typed).map(|check| check.result),
            version: document.map_or(0, |document| document.version),
            has_removable_tax: policy.is_some_and(|policy| has_removable_tax(&order, policy, is_british)),
        }))
    }

    /// Returns the request that stores a new result. A valid one is evidence, and is never replaced.
    pub fn record(&self, api: &ApiState, mut check: VatCheck) -> Option<DocumentRequest> {
        let id = self.vat_id.as_ref()?;
        let retry_ms_max = if id.country == "GB" { BRITISH_RETRY_MS_MAX } else { RETRY_MS_MAX };
        let is_overdue = check.asked_at.ms() - self.order.0.time_ms() > retry_ms_max;
        check.follow_up = match (self.result, check.result) {
            (Some(VatResult::Valid), _) | (Some(VatResult::Invalid), VatResult::Unavailable) => return None,
            (_, VatResult::Invalid) if !self.is_open => None,
            _ if !self.has_removable_tax => None,
            (_, VatResult::Unavailable) if !is_overdue && id.has_register(api) => Some(VatFollowUp::Retry),
            _ => Some(VatFollowUp::Review),
        };
        check.vat_id = Some(id.concealed.clone());
        Some(check.put_for(self.order, self.version))
    }
}

/// Whether the order is taxed as a sale to a consumer in another member state, or in Britain for a British id.
fn has_removable_tax(order: &Order, policy: &TaxPolicy, is_british: bool) -> bool {
    let is_removable = |basis: &TaxBasis| {
        let is_in_area = policy.members.iter().any(|member| basis.place.starts_with(member.as_str()));
        let is_abroad = basis.reason == TaxReason::HomeRate || (basis.reason == TaxReason::Destination && is_in_area);
        let fits_id = if is_british { basis.place == "GB" } else { is_abroad };
        fits_id && basis.category == TaxCategory::Standard
    };
    !order.status().is_cancelled() && order.tax().is_some_and(|tax| tax.lines.iter().any(is_removable))
}

pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_job("vat_checks", move |_| {
        let api = state.clone();
        async move { run(&api).await.map_err(|problem| problem.detail.to_string()) }
    });
}

async fn run(api: &ApiState) -> ApiResult<()> {
    let mut after = None;
    let mut hanging = BTreeMap::new();
    loop {
        api.shop.cluster().pause(PAUSE).await;
        let page = api.shop.read_local()?.documents::<VatCheck>(VatCheck::OPEN, after, CHECKS_PER_PAGE)?;
        after = page.items.last().filter(|_| page.more).map(|last| last.id);

        for document in &page.items {
            tokio::time::sleep(CHECK_PAUSE).await;
            let Some(request) = next_step(api, document, &mut hanging).await? else { continue };
            // It is rejected if staff have acted meanwhile.
            let request = request.if_version(document.version);
            api.shop.submit(write_once(api, Command::Document(request)), Instant::now() + TIMEOUT).await?;
        }
    }
}

/// A buyer keeps the promise of a refund while a late payment can revive the order, or the seller's id is missing.
fn is_suspended(api: &ApiState, id: OrderId) -> ApiResult<bool> {
    let view = api.shop.read_local()?;
    let Some(order) = view.order(id)? else { return Ok(false) };
    if order.status().is_cancelled() {
        return Ok(order.before_expiry().is_some() && api.shop.now_ms() - order.expire_ms <= REVIVAL_MS_MAX);
    }

    Ok(view.seller_lacks_vat_id()?)
}

/// `hanging` has the time until which each state is skipped.
async fn next_step(
    api: &ApiState,
    document: &Document,
    hanging: &mut BTreeMap<String, i64>,
) -> ApiResult<Option<DocumentRequest>> {
    let check: VatCheck = document.read()?;
    let order = OrderId::parse_prefixed(check.order_id.as_deref().unwrap_or_default()).map_err(Problem::storage)?;
    if is_suspended(api, order)? {
        return Ok(None);
    }
    if check.follow_up == Some(VatFollowUp::Name) {
        let is_cancelled = api.shop.read_local()?.order(order)?.is_none_or(|order| order.status().is_cancelled());
        return Ok(is_cancelled.then(|| VatCheck { follow_up: None, ..check }.put_for(order, document.version)));
    }

    let found = CheckedOrder::read(api, &api.shop.read_local()?, order)?.filter(|found| found.has_removable_tax);
    let Some(found @ CheckedOrder { vat_id: Some(id), .. }) = &found else {
        return Ok(Some(VatCheck { follow_up: None, ..check }.put_for(order, document.version)));
    };

    // Each pause is as long as all earlier ones together.
    let pause_ms = (document.updated_ms - document.created_ms).clamp(1_000, HOUR_MS);
    let hangs_until_ms = hanging.get(&id.country).copied().unwrap_or(0);
    let is_due = api.shop.now_ms() >= hangs_until_ms.max(check.asked_at.ms() + pause_ms);
    let lacks_answer = check.follow_up == Some(VatFollowUp::Retry) || found.result.is_none();
    if !is_due || !lacks_answer {
        return Ok(None);
    }

    let started = Instant::now();
    let (answer, _) = id.ask(api, TIMEOUT).await;
    if started.elapsed() >= TIMEOUT {
        hanging.insert(id.country.clone(), api.shop.now_ms() + HANGING_MS);
    }
    Ok(found.record(api, answer))
}
