//! Requests the erasure of the guests whose time is over.
//!
//! The guests of a day become due together, so the eraser reads the feed for all of them at once. No
//! position is stored: the next leader reads the list of customers again.

use std::collections::BTreeSet;

use agora_actors::ReadView;
use agora_api_base::{
    documents::row_steps::{StepResult, run},
    response::problem::{ApiResult, Code},
    state::ApiState,
};
use agora_domain::{
    AccountId, Command, Document, OrderId, Uid,
    buyers::{Customer, CustomerAction, CustomerStatus, Registration},
    document::{DocumentBody, DocumentRequest, Stored},
    invoices::OrderBilling,
    people::Actor,
    privacy::{Erasure, disputable_until_ms},
    shop::CheckoutSettings,
    time::{DAY_MS, Timestamp},
};

use super::{eraser::ERASURES_MAX, holdings::orders_of, obstacles::first_obstacle, settings::PrivacySettings};

/// Maximum number of customers that one step reads, and so of guests in one transaction.
const STEP_CUSTOMERS_MAX: usize = 50;

#[derive(Default)]
pub struct OldGuests {
    /// The cutoff of the last sweep that has reached the end of the list.
    swept_ms: Option<i64>,
}

#[derive(Default)]
struct GuestSweep {
    settings: PrivacySettings,
    now_ms: i64,
    /// Guests that were active at this time or later are kept.
    cutoff_ms: i64,
    /// The last customer that was read; `None` at both ends of the list.
    after: Option<Uid>,
    /// The guests with former addresses of customers. Only those customers know of them.
    inherited: BTreeSet<AccountId>,
    closed: usize,
}

fn settings_of(view: &ReadView) -> ApiResult<PrivacySettings> {
    Ok(view.content(PrivacySettings::KIND.only_id())?.unwrap_or_default())
}

impl OldGuests {
    /// Closes as many accounts as [`super::erase_due`] takes at once. It closes none while erasures run,
    /// so that one which a person has requested never waits behind a backlog.
    ///
    /// # Errors
    /// Those of reads and writes. The next call continues the work.
    pub async fn close(&mut self, api: &ApiState, now_ms: i64) -> ApiResult<()> {
        let settings = settings_of(&api.shop.read_local()?)?;
        let Some(days) = settings.guest_days else { return Ok(()) };
        let cutoff_ms = (now_ms / DAY_MS - i64::from(days)) * DAY_MS;
        let is_erasing = api.shop.read_local()?.latest::<Erasure>(Erasure::waiting_for(0))?.is_some();
        if self.swept_ms == Some(cutoff_ms) || is_erasing {
            return Ok(());
        }

        let sweep = GuestSweep { settings, now_ms, cutoff_ms, ..GuestSweep::default() };
        let (sweep, _) = run(api, sweep, GuestSweep::find_inherited).await?;
        let (sweep, _) = run(api, sweep, GuestSweep::close).await?;
        self.swept_ms = sweep.after.is_none().then_some(cutoff_ms);
        Ok(())
    }
}

impl GuestSweep {
    fn next_customers(&mut self, view: &ReadView) -> ApiResult<Vec<Document>> {
        let page = view.page_of_kind(&Customer::KIND, self.after, STEP_CUSTOMERS_MAX)?;
        self.after = page.items.last().filter(|_| page.more).map(|last| last.id);
        Ok(page.items)
    }

    fn find_inherited(&mut self, view: &ReadView) -> StepResult {
        for document in self.next_customers(view)? {
            let customer: Customer = document.read()?;
            self.inherited.extend(customer.former_guests.iter().map(|guest| guest.account_id));
        }
        Ok((None, self.after.is_none()))
    }

    fn close(&mut self, view: &ReadView) -> StepResult {
        // The merchant may have corrected a time that was too short.
        if settings_of(view)? != self.settings {
            return Ok((None, true));
        }

        let mut requests = Vec::new();
        for document in self.next_customers(view)? {
            if self.is_due(view, &document)? {
                let erasure = Erasure::new(AccountId(document.id), None, Actor::Timer.to_string());
                let action = CustomerAction::Erase { at: Timestamp::clamped(self.now_ms) };
                requests.push(DocumentRequest::create(&erasure));
                requests.push(Stored::<Customer>::of(&document)?.request(&action));
                self.closed += 1;
            }
        }

        let is_done = self.after.is_none() || self.closed + STEP_CUSTOMERS_MAX > ERASURES_MAX;
        Ok(((!requests.is_empty()).then_some(Command::Documents(requests)), is_done))
    }

    fn is_due(&self, view: &ReadView, document: &Document) -> ApiResult<bool> {
        let guest: Customer = document.read()?;
        // Erasing a disabled guest would unblock its address.
        let is_active_guest = guest.is_guest() && guest.status == CustomerStatus::Active;
        if !is_active_guest || document.updated_ms >= self.cutoff_ms || self.belongs_to_customer(view, &guest)? {
            return Ok(false);
        }

        let own = (guest.account_id, None);
        let orders = match orders_of(view, own) {
            // Such an account is no person's, and must not stop the sweep.
            Err(problem) if problem.code == Code::LimitExceeded => return Ok(false),
            orders => orders?,
        };
        for id in orders.into_iter().rev() {
            if self.needs_buyer(view, id)? {
                return Ok(false);
            }
        }
        Ok(first_obstacle(view, own)?.is_none())
    }

    fn belongs_to_customer(&self, view: &ReadView, guest: &Customer) -> ApiResult<bool> {
        let code = Registration::Registered.code(guest.email.as_deref().unwrap_or_default());
        let registered = view.document_by_code::<Customer>(&code)?.map(|one| one.read::<Customer>()).transpose()?;
        Ok(registered.is_some_and(|customer| customer.email_verified) || self.inherited.contains(&guest.account_id))
    }

    /// Whether an order that may be finished still needs the data of its buyer.
    fn needs_buyer(&self, view: &ReadView, id: OrderId) -> ApiResult<bool> {
        let orders = view.order_with_originals(id)?;
        let Some(order) = orders.first() else { return Ok(false) };
        if order.steps.last().is_some_and(|step| step.at_ms >= self.cutoff_ms) {
            return Ok(true);
        }

        let checkout: CheckoutSettings = view.content(CheckoutSettings::KIND.only_id())?.unwrap_or_default();
        let window = view.return_window(&orders, &checkout, self.now_ms)?;
        let is_returnable = window.obstacle.is_none();
        let is_disputable = disputable_until_ms(order, self.settings.dispute_days).is_some_and(|ms| ms > self.now_ms);

        let billing = view.content::<OrderBilling>(id.0)?.filter(|_| !order.status().is_cancelled());
        let awaits_fapiao = billing.is_some_and(|own| own.details.fapiao.is_some() && own.fapiao_no.is_none());
        Ok(is_returnable || is_disputable || awaits_fapiao)
    }
}
