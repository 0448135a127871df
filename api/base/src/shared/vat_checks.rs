//! Checks a buyer's VAT id with VIES or HMRC before a sale, and stores the result for the quote.
//!
//! No failure here prevents an order. The buyer then pays tax, and a job repeats the request.

use std::{
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    time::Duration,
};

use agora_actors::{BoxFuture, Consistency, ReadView};
use agora_connectors::{HmrcClient, RegisterAnswer, ViesClient};
use agora_domain::{
    Document,
    buyers::{VatCheck, VatResult},
    document::{DocumentBody, DocumentRequest, TERMS_LEVEL},
    invoices::{InvoiceSettings, is_british_vat_number, issues_eu_vat_ids, official_vat_id, vat_id},
    time::Timestamp,
};

use crate::{
    access::identity,
    config::ApiConfig,
    endpoint::Call,
    parts::Part,
    prometheus::MetricsPage,
    response::problem::{ApiResult, Code},
    slots::WorkSlots,
    state::ApiState,
    vault::KeyVault,
};

/// Maximum time for which a request waits for a register.
const WAIT_MS_MAX: u64 = 5_000;
/// Maximum number of requests to registers that the buyers at one address cause in an hour.
const PER_HOUR_MAX: u64 = 30;
const CALL_SLOTS: WorkSlots = WorkSlots::new(8);

impl Part for ViesClient {
    fn new(config: &ApiConfig) -> Self {
        Self::at(&config.services.client, &config.services.vies)
    }
}

impl Part for HmrcClient {
    fn new(config: &ApiConfig) -> Self {
        Self::with(&config.services.client, &config.services.hmrc)
    }
}

/// Each pair counts VIES, then HMRC, so that the answers of one do not hide the outage of the other.
#[derive(Default)]
struct ViesCounts {
    answers: [AtomicU64; 2],
    failures: [AtomicU64; 2],
}

impl Part for ViesCounts {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let counts = api.part::<ViesCounts>();
    for (name, help, [vies, hmrc]) in [
        ("agora_vies_answers_total", "Answers of a register about a VAT id.", &counts.answers),
        ("agora_vies_failures_total", "Requests to a register of VAT ids without an answer.", &counts.failures),
    ] {
        page.head(name, "counter", help);
        page.sample(name, r#"register="vies""#, vies.load(Relaxed));
        page.sample(name, r#"register="hmrc""#, hmrc.load(Relaxed));
    }
}

/// The id of another member state than the shop's, or a British one in a shop that collects British VAT from
/// abroad. No other id can change a tax, so no other is checked.
pub struct ForeignVatId {
    plain: String,
    pub concealed: String,
    pub country: String,
}

impl ForeignVatId {
    pub fn new(api: &ApiState, typed: &str) -> Option<Self> {
        let plain = official_vat_id(typed)?;
        let country = plain.get(..2)?.replace("EL", "GR");
        let rules = api.shop.rules().ok()?;
        let set = rules.pricing.set();
        let policy = set.tax.policy.as_ref()?;
        let is_member = policy.members.contains(&country) && issues_eu_vat_ids(&country);
        let is_british = country == "GB" && policy.registration_at("GB", api.shop.now_ms()).is_some();
        if !(is_member || is_british) || country == set.trade.country {
            return None;
        }

        if api.shop.read_local().ok()?.seller_lacks_vat_id().ok()? {
            return None;
        }

        let mut concealed = vat_id(typed);
        KeyVault::new(&api.config.keyring).conceal(&mut concealed);
        Some(Self { plain, concealed: concealed?, country })
    }

    /// Returns the time for which a client's request may wait, so that half of its own remains for the order.
    pub fn wait_of(call: &Call) -> Duration {
        Duration::from_millis(WAIT_MS_MAX.min(call.api.config.request_timeout_ms / 2))
    }

    /// False if only staff can confirm the id.
    pub fn has_register(&self, api: &ApiState) -> bool {
        self.plain.strip_prefix("GB").is_none_or(|number| api.config.services.hmrc.can_check(number))
    }

    /// Asks the register. Also returns the registered name and address, which are never stored.
    pub fn ask<'a>(&'a self, api: &'a ApiState, wait: Duration) -> BoxFuture<'a, (VatCheck, Option<String>)> {
        Box::pin(async move {
            if !self.has_register(api) {
                let number = &self.plain["GB".len()..];
                let result = if is_british_vat_number(number) { VatResult::Unavailable } else { VatResult::Invalid };
                return (VatCheck { result, ..self.unanswered(api) }, None);
            }

            let register = usize::from(self.country == "GB");
            let answer = tokio::time::timeout(wait, self.request(api)).await;
            let mut check = self.unanswered(api);
            match answer.unwrap_or_else(|_| Err("no response in time".to_owned())) {
                Ok(answer) => {
                    check.result = if answer.is_valid { VatResult::Valid } else { VatResult::Invalid };
                    check.consultation_number = answer.consultation_number;
                    check.name_marks = check.marks_of(answer.name.as_deref().unwrap_or_default());
                    api.part::<ViesCounts>().answers[register].fetch_add(1, Relaxed);
                    (check, answer.holder)
                }
                Err(reason) => {
                    tracing::warn!(country = %self.country, %reason, "VAT register failed; the id stays unchecked");
                    api.part::<ViesCounts>().failures[register].fetch_add(1, Relaxed);
                    (check, None)
                }
            }
        })
    }

    async fn request(&self, api: &ApiState) -> Result<RegisterAnswer, String> {
        let _slot = CALL_SLOTS.take(api).await;
        if let Some(number) = self.plain.strip_prefix("GB") {
            return api.part::<HmrcClient>().check(number).await;
        }

        let own_id = own_vat_id(api);
        api.part::<ViesClient>().check(&self.plain, own_id.as_deref()).await
    }

    pub fn unanswered(&self, api: &ApiState) -> VatCheck {
        let now = Timestamp::clamped(api.shop.now_ms());
        VatCheck {
            order_id: None,
            vat_id: None,
            code: Some(VatCheck::code_of(&self.concealed)),
            country: self.country.clone(),
            result: VatResult::Unavailable,
            checked_at: now,
            asked_at: now,
            consultation_number: None,
            follow_up: None,
            confirmed_by_hand: None,
            name_marks: Vec::new(),
        }
    }

    fn stored(&self, view: &ReadView) -> ApiResult<Option<Document>> {
        Ok(view.document_by_code::<VatCheck>(&VatCheck::code_of(&self.concealed))?)
    }

    /// Returns the check that counts for a sale now. This node's rows have it afterwards.
    ///
    /// # Errors
    /// 429 for a buyer with too many checks, and the errors of a write.
    pub fn current<'a>(&'a self, call: &'a Call) -> BoxFuture<'a, ApiResult<VatCheck>> {
        Box::pin(async move {
            call.require_level(TERMS_LEVEL)?;
            let stored = self.stored(&call.api.shop.read_local()?)?;
            let known = stored.as_ref().map(Document::read::<VatCheck>).transpose()?;
            if let Some(fresh) = known.filter(|known| known.is_fresh(call.api.shop.now_ms())) {
                return Ok(fresh);
            }

            call.api.limits.count_vat_check(call.network, PER_HOUR_MAX)?;
            let (check, _) = self.ask(&call.api, Self::wait_of(call)).await;
            self.store(call, check).await
        })
    }

    async fn store(&self, call: &Call, check: VatCheck) -> ApiResult<VatCheck> {
        let stored = self.stored(&call.api.shop.read_local()?)?;
        let check = check.after(stored.as_ref().map(Document::read::<VatCheck>).transpose()?);
        let request = match stored {
            Some(old) => DocumentRequest::put(old.id, &check).if_version(old.version),
            None => DocumentRequest::create(&check),
        };

        // If another request has stored its result meanwhile, that one counts.
        if let Err(problem) = call.write_once(request).await
            && !matches!(problem.code, Code::VersionMismatch | Code::DuplicateExternalId)
        {
            return Err(problem);
        }
        let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
        Ok(self.stored(&view)?.as_ref().map(Document::read::<VatCheck>).transpose()?.unwrap_or(check))
    }
}

fn own_vat_id(api: &ApiState) -> Option<String> {
    let settings: InvoiceSettings = api.shop.read_local().ok()?.content(InvoiceSettings::KIND.only_id()).ok()??;
    official_vat_id(&settings.vat_id?).filter(|id| issues_eu_vat_ids(&id[..2]))
}

/// Prepares a quote for a buyer with a VAT id. After a failure, the quote has tax.
pub async fn verify(call: &Call, typed: Option<&str>) {
    if let Some(id) = typed.and_then(|typed| ForeignVatId::new(&call.api, typed)) {
        id.current(call).await.ok();
    }
}

/// Prepares an order. Too many checks and a failed write count as an outage, so that the job asks later.
pub fn verify_for_order<'a>(call: &'a Call, typed: &'a str) -> BoxFuture<'a, ()> {
    Box::pin(async move {
        let Some(id) = ForeignVatId::new(&call.api, typed) else { return };
        if id.current(call).await.is_ok() {
            return;
        }

        let is_known = call.api.shop.read_local().is_ok_and(|view| matches!(id.stored(&view), Ok(Some(_))));
        if !is_known {
            id.store(call, id.unanswered(&call.api)).await.ok();
        }
    })
}
