//! Whether an e-mail address may get offers, by its subscriber and its accounts.
//!
//! Invariant: only the reader of the mailbox can end an unsubscription.

use agora_actors::{Consistency, OrderFilter, ReadView, Written};
use agora_domain::{
    AccountId, Command, Document, Order, OrderId, Uid,
    buyers::{Customer, Registration, Subscriber, SubscriberStatus},
    document::{DocumentBody, DocumentRequest, TERMS_LEVEL},
    people::email_key,
    shop::ShopLanguage,
};
use serde_json::json;

use super::cart_access::customer_with;
use crate::{
    access::{identity::read, mail_links::sends_mail},
    endpoint::Call,
    kinds::NewsletterSettings,
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};

/// Maximum number of orders that are read of one account.
const ORDERS_MAX: usize = 10;

pub struct MailConsent {
    pub email: String,
    pub subscriber: Option<(Document, Subscriber)>,
    /// The registered customer and the guest with this address, as far as they exist.
    pub accounts: Vec<Customer>,
}

impl MailConsent {
    pub fn of(view: &ReadView, email: &str) -> ApiResult<Self> {
        let mut consent = Self { email: email_key(email), subscriber: None, accounts: Vec::new() };
        if let Some(document) = view.documents::<Subscriber>(Subscriber::with_email(email), None, 1)?.items.pop() {
            let subscriber = document.read()?;
            consent.subscriber = Some((document, subscriber));
        }
        for registration in [Registration::Registered, Registration::Guest] {
            consent.accounts.extend(customer_with(view, registration, email)?);
        }
        Ok(consent)
    }

    pub fn language(&self) -> Option<ShopLanguage> {
        let of_subscriber = self.subscriber.as_ref().and_then(|(_, subscriber)| subscriber.language);
        self.accounts.iter().find_map(|account| account.language).or(of_subscriber)
    }

    pub fn is_declined(&self) -> bool {
        self.subscriber.as_ref().is_some_and(|(_, subscriber)| subscriber.status == SubscriberStatus::Unsubscribed)
            || self.accounts.iter().any(|account| account.accepts_marketing == Some(false) && self.heeds(account))
    }

    /// Anybody can register with a subscriber's address. An older account shows the subscription as its own
    /// consent, so it must be able to withdraw it.
    fn heeds(&self, account: &Customer) -> bool {
        let created_ms = account.account_id.0.time_ms();
        let is_older = self.subscriber.as_ref().is_none_or(|(document, _)| created_ms < document.updated_ms);
        is_older || account.is_known_to_shop() || account.is_guest()
    }

    pub fn is_subscribed(&self) -> bool {
        self.subscriber.is_some() && !self.is_declined()
    }

    /// Whether there is consent, and the address has been proved.
    pub fn is_confirmed(&self) -> bool {
        let has_agreed = |account: &Customer| account.email_verified && account.accepts_marketing == Some(true);
        !self.is_declined() && (self.subscriber.is_some() || self.accounts.iter().any(has_agreed))
    }

    /// Returns the first orders with this address since a time, the oldest first.
    pub fn orders_since(&self, view: &ReadView, since_ms: i64) -> ApiResult<Vec<Order>> {
        let start = OrderId(Uid::new(since_ms, 0, 0));
        let mut orders = Vec::new();
        for account in &self.accounts {
            let filter = OrderFilter { account: Some(account.account_id), status: None };
            orders.extend(view.orders(filter, Some(start), false, ORDERS_MAX)?.0.items);
        }

        orders.sort_by_key(Order::created_ms);
        Ok(orders)
    }

    pub async fn store(&self, call: &Call, next: &Subscriber) -> ApiResult<()> {
        let request = match &self.subscriber {
            Some((document, _)) => DocumentRequest::put(document.id, next).if_version(document.version),
            None => DocumentRequest::create(next),
        };
        self.write(call, request, next.status == SubscriberStatus::Subscribed).await
    }

    /// Changes the subscriber, and in the same transaction `accepts_marketing` of the accounts.
    async fn write(&self, call: &Call, request: DocumentRequest, accepts: bool) -> ApiResult<()> {
        let patch = json!({"accepts_marketing": accepts});
        let mut requests = vec![request];
        for account in &self.accounts {
            requests.push(DocumentRequest::patch::<Customer>(account.account_id.0, &patch));
        }

        match call.write_once(Command::Documents(requests)).await {
            Err(problem) if matches!(problem.code, Code::VersionMismatch | Code::LimitExceeded) => {
                Err(Problem::new(Code::Overloaded, "another request has just changed this address: repeat this one"))
            }
            written => written.map(drop),
        }
    }

    pub async fn unsubscribe(&self, call: &Call) -> ApiResult<()> {
        let status = SubscriberStatus::Unsubscribed;
        let next = match &self.subscriber {
            Some((_, stored)) if stored.status == status => return Ok(()),
            Some((_, stored)) => Subscriber { status, ..stored.clone() },
            None => Subscriber { email: self.email.clone(), status, language: None, proof: None },
        };
        self.store(call, &next).await
    }

    /// Returns whether it has ended an unsubscription. A proof is renewed by a link, if the shop sends those.
    async fn resume(&self, call: &Call, sends_links: bool) -> ApiResult<bool> {
        let Some((document, stored)) = &self.subscriber else { return Ok(false) };
        if stored.proof.is_none() {
            let removal = DocumentRequest::remove::<Subscriber>(document.id).if_version(document.version);
            self.write(call, removal, true).await?;
        } else if self.is_declined() && !sends_links {
            self.store(call, &Subscriber { status: SubscriberStatus::Subscribed, ..stored.clone() }).await?;
        } else {
            return Ok(false);
        }
        Ok(true)
    }
}

/// Applies the `accepts_marketing` that an account has just got to its address. There a refusal outlasts
/// a restore, an import and a change of the account's address. Returns whether an unsubscription has ended.
pub async fn follow_choice(call: &Call, account: AccountId, written: &Written) -> ApiResult<bool> {
    if call.require_level(TERMS_LEVEL).is_err() {
        return Ok(false);
    }

    let follow = async {
        let view = read(&call.api, Consistency::Local, Some(written.index)).await?;
        let Some(customer) = view.content::<Customer>(account.0)? else { return Ok(false) };
        let Some((email, accepts)) = customer.email.zip(customer.accepts_marketing) else { return Ok(false) };

        let consent = MailConsent::of(&view, &email)?;
        let is_by_shop = call.caller.person().ok() != Some(account.0);
        let is_by_reader = !is_by_shop && customer.email_verified;
        let has_newsletter = offers_newsletter(&call.api, &view)?;
        if accepts {
            return Ok(is_by_reader && consent.resume(call, has_newsletter).await?);
        }

        let ends_subscription = consent.subscriber.is_some() && (is_by_shop || consent.is_declined());
        if ends_subscription || (is_by_reader && has_newsletter) {
            consent.unsubscribe(call).await?;
        }
        ApiResult::Ok(false)
    };
    follow.await.map_err(Problem::after_write)
}

pub fn offers_newsletter(api: &ApiState, view: &ReadView) -> ApiResult<bool> {
    let settings = view.content::<NewsletterSettings>(NewsletterSettings::KIND.only_id())?;
    Ok(settings.is_some_and(|settings| settings.enabled) && sends_mail(api, view)?)
}
