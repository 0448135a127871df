//! The period that a reconciliation covers: a day in the provider's time zone, or the last hours.

use agora_actors::ReadView;
use agora_api_base::{
    request::{check::Check, inputs::GivenSpan},
    response::{
        problem::{ApiResult, FieldError, Problem},
        time::ShopZone,
    },
    shared::settings::settings_in,
    state::ApiState,
};
use agora_api_providers::registry::active_account;
use agora_domain::{
    ErrorText,
    app::{App, AppCapability},
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    order::PaymentMethod,
    payments::{OwnPaymentMethod, ProviderAccount, ReconciledPeriod},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub const PROVIDERS: &str = "one of wechat, alipay, stripe, paypal, unionpay, mock, app_N";
const WINDOW_MS_MIN: u64 = 60_000;
const WINDOW_MS_MAX: u64 = 24 * 3_600_000;
const DATE_CHARS: usize = "2026-11-20".len();

/// The days of one account at a provider.
pub struct ProviderDays {
    provider: PaymentMethod,
    account: Option<DocumentId<ProviderAccount>>,
    zone: ShopZone,
}

impl ProviderDays {
    pub fn new(
        api: &ApiState,
        view: &ReadView,
        provider: PaymentMethod,
        account: Option<DocumentId<ProviderAccount>>,
    ) -> ApiResult<Self> {
        let zone = match provider {
            PaymentMethod::Wechat | PaymentMethod::Alipay => ShopZone::named(Some("Asia/Shanghai")),
            // Its day ends at 23:00 in China, which is midnight at UTC+9.
            PaymentMethod::Unionpay => ShopZone::named(Some("Etc/GMT-9")),
            PaymentMethod::Stripe | PaymentMethod::Paypal | PaymentMethod::App(_) => ShopZone::named(Some("UTC")),
            _ => ShopZone::named(settings_in(view, &api.shop)?.time_zone.as_deref()),
        };
        Ok(Self { provider, account, zone })
    }

    /// Returns the day that is `days` after the day of a time. `None` before 1970.
    pub fn day(&self, time_ms: i64, days: i32) -> Option<ReconciledPeriod> {
        let (from_ms, to_ms) = (self.zone.day_start(time_ms, days), self.zone.day_start(time_ms, days + 1));
        let date = self.zone.local_text(from_ms).chars().take(DATE_CHARS).collect();
        Some(ReconciledPeriod { date: Some(date), ..self.window(from_ms, to_ms)? })
    }

    fn window(&self, from_ms: i64, to_ms: i64) -> Option<ReconciledPeriod> {
        let (from, to) = (Timestamp::from_ms(from_ms)?, Timestamp::from_ms(to_ms)?);
        Some(ReconciledPeriod { provider: self.provider, provider_account_id: self.account, date: None, from, to })
    }

    fn named(&self, date: &str, now_ms: i64) -> Option<ReconciledPeriod> {
        match date {
            "today" => self.day(now_ms, 0),
            "yesterday" => self.day(now_ms, -1),
            _ => self.day(
                self.zone.period(date).filter(|(from_ms, _)| date.len() == DATE_CHARS && *from_ms <= now_ms)?.0,
                0,
            ),
        }
    }
}

#[derive(Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewReconciliation {
    #[schemars(extend("enum" = Vec::from_iter(PaymentMethod::providers_and_apps())))]
    provider: String,
    /// Selects a disabled account. Default: the active one.
    #[schemars(with = "Option<DocumentId<ProviderAccount>>")]
    provider_account_id: Option<String>,
    /// Such as 2026-11-20, or today or yesterday.
    date: Option<String>,
    /// Instead of a date: from 1m to 24h.
    window: Option<String>,
}

impl NewReconciliation {
    /// # Errors
    /// 400 for an invalid field, 404 for an account that the provider does not have.
    pub fn period(&self, api: &ApiState, view: &ReadView) -> ApiResult<ReconciledPeriod> {
        let provider = PaymentMethod::provider_named(&self.provider).ok_or_else(|| {
            invalid("/provider", ErrorText::new("provider must be {choices}").with("choices", PROVIDERS))
        })?;
        let (days, now_ms) =
            (ProviderDays::new(api, view, provider, self.account(view, provider)?)?, api.shop.now_ms());
        match (&self.date, &self.window) {
            (Some(date), None) => days.named(date, now_ms).ok_or_else(|| {
                invalid(
                    "/date",
                    "date must be today, yesterday or a day such as 2026-11-20 that has begun at the provider",
                )
            }),
            (None, Some(window)) => {
                let mut check = Check::default();
                let span = check.read("/window", GivenSpan::<WINDOW_MS_MIN, WINDOW_MS_MAX>(window.to_owned()));
                // It includes the latest write, whose time may be ahead of this node's clock.
                let to_ms = now_ms.max(view.state().log_time_ms + 1);
                Ok(check.done(span.and_then(|span| days.window(to_ms.saturating_sub_unsigned(span.ms), to_ms)))?)
            }
            _ => Err(invalid("/date", "send either date or window")),
        }
    }

    fn account(&self, view: &ReadView, provider: PaymentMethod) -> ApiResult<Option<DocumentId<ProviderAccount>>> {
        if let Some(text) = &self.provider_account_id {
            let id = DocumentId::parse_prefixed(text).map_err(|error| invalid("/provider_account_id", error))?;
            return match view.content::<ProviderAccount>(id.uid())? {
                Some(account) if account.provider == provider => Ok(Some(id)),
                _ => Err(Problem::not_found(ProviderAccount::KIND.name, text)),
            };
        }
        if provider.is_app() {
            let own = view.own_method(provider)?.ok_or_else(|| invalid("/provider", "the shop has no such method"))?;
            if self.date.is_some() && app_with_statements(view, &own)?.is_none() {
                return Err(invalid("/provider", "the app lacks the capability STATEMENTS: add it, or send a window"));
            }
            return Ok(None);
        }
        match active_account(view, provider)? {
            None if provider != PaymentMethod::Mock => Err(invalid(
                "/provider",
                "the provider has no active account: connect one, or send provider_account_id",
            )),
            active => Ok(active.map(|account| account.id.into())),
        }
    }
}

/// Returns the app of a method, also a disabled one, if it lists the transfers of a day.
pub fn app_with_statements(view: &ReadView, method: &OwnPaymentMethod) -> ApiResult<Option<App>> {
    let Some(id) = method.app_id else { return Ok(None) };
    Ok(view.content::<App>(id.uid())?.filter(|app| app.capabilities.contains(&AppCapability::Statements)))
}

fn invalid(pointer: &str, message: impl Into<ErrorText>) -> Box<Problem> {
    Problem::invalid(FieldError::body(pointer, "INVALID", message))
}
