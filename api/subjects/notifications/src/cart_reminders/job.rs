//! Follows the timers of carts at the distance of each automation's wait. It reads no event, so a change
//! of a cart causes no work.
//!
//! Invariant: an e-mail is stored in one transaction with its [`CartReminder`]. So it exists once,
//! although the next leader examines the same carts again.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use agora_actors::{CartPosition, ReadView};
use agora_api_base::{
    access::mail_links::sends_mail,
    documents::row_steps::{self, StepResult},
    kinds::{CartReminder, Notification, Scene},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{
    Command, Document, Uid,
    automations::{Automation, AutomationStep},
    buyers::Cart,
    document::{DocumentId, DocumentRequest},
    messages::Medium,
    time::{DAY_MS, Timestamp},
};

use super::abandoned::AbandonedCart;
use crate::restock::job::has_backlog;

const ROUND_PAUSE: Duration = Duration::from_secs(1);
/// Maximum number of timers that one step reads.
const TIMERS_PER_STEP: usize = 50;
/// Maximum delay of a reminder after an outage or a pause, in milliseconds.
const DELAY_MS_MAX: i64 = DAY_MS;

struct ReminderSweep {
    api: ApiState,
    id: Uid,
    automation: Arc<Automation>,
    position: CartPosition,
    /// The beginning of the round.
    now_ms: i64,
}

pub async fn run(api: &ApiState) -> ApiResult<()> {
    let mut positions = BTreeMap::<Uid, CartPosition>::new();
    loop {
        api.shop.cluster().pause(ROUND_PAUSE).await;
        let rules = api.shop.rules()?;
        positions.retain(|id, _| rules.automations.contains_key(id));

        for (&id, automation) in &rules.automations {
            if automation.is_about_carts() && automation.is_active() {
                let position = match positions.get(&id) {
                    Some(position) => *position,
                    None => CartPosition::at(api.shop.read_local()?.time_returns()?.id_ms(id)),
                };
                let automation = Arc::clone(automation);
                let sweep = ReminderSweep { api: api.clone(), id, automation, position, now_ms: api.shop.now_ms() };
                let (sweep, _) = row_steps::run(api, sweep, ReminderSweep::step).await?;
                positions.insert(id, sweep.position);
            }
        }
    }
}

impl ReminderSweep {
    fn step(&mut self, view: &ReadView) -> StepResult {
        let Some(((wait_ms, message), lineage)) = self.automation.cart_reminder().zip(self.api.lineage()) else {
            return Ok((None, true));
        };
        if !self.may_send(view, lineage)? {
            return Ok((None, true));
        }

        let abandoned_ms = self.now_ms - wait_ms;
        let start = self.position.max(CartPosition::at(abandoned_ms - DELAY_MS_MAX));
        self.position = start;

        let mut by_address = BTreeMap::new();
        for cart in view.next_carts(&mut self.position, CartPosition::at(abandoned_ms), TIMERS_PER_STEP)? {
            if let Some(abandoned) = self.to_remind(view, &cart)? {
                by_address
                    .insert(abandoned.consent.email.clone(), self.requests(cart.id, abandoned, message, lineage)?);
            }
        }

        let requests = Vec::from_iter(by_address.into_values().flatten());
        Ok(((!requests.is_empty()).then_some(Command::Documents(requests)), self.position == start))
    }

    fn may_send(&self, view: &ReadView, lineage: u128) -> ApiResult<bool> {
        let automation = &self.automation;
        Ok(!automation.awaits_resumption(lineage)
            && view.has_manager(&automation.managed_by, &automation.permissions, self.now_ms)?
            && sends_mail(&self.api, view)?
            && !has_backlog(view, Scene::CartReminder)?)
    }

    fn to_remind(&self, view: &ReadView, document: &Document) -> ApiResult<Option<AbandonedCart>> {
        let Some(abandoned) = AbandonedCart::of(&self.api, view, document)? else { return Ok(None) };

        // The history that a restore has lost may have its reminder, or its order.
        let is_from_backup = document.index <= view.inherited_index()?;
        let has_reminder =
            view.document_by_code::<CartReminder>(&DocumentId::<Cart>::from(document.id).to_string())?.is_some();
        let latest = view.latest::<CartReminder>(CartReminder::to_address(&abandoned.consent.email))?;
        let returns = view.time_returns()?;
        let latest_ms = latest.map(|(id, latest)| latest.at.ms().min(returns.id_ms(id)));
        let is_too_soon = latest_ms.is_some_and(|latest_ms| self.now_ms < latest_ms + CartReminder::PERIOD_MS);
        if is_from_backup || has_reminder || is_too_soon {
            return Ok(None);
        }

        let Some(condition) = &self.automation.condition else { return Ok(Some(abandoned)) };
        let rules = self.api.shop.rules()?;
        let priced = self.api.shop.quote_cart(view, &abandoned.cart, true)?;
        Ok(view.cart_meets(&rules, condition, &priced, self.now_ms)?.then_some(abandoned))
    }

    fn requests(
        &self,
        cart_id: Uid,
        abandoned: AbandonedCart,
        message: &AutomationStep,
        lineage: u128,
    ) -> ApiResult<[DocumentRequest; 2]> {
        let rules = self.api.shop.rules()?;
        let offered = abandoned.consent.language().and_then(|language| rules.languages.named(language.tag()));
        let language = offered.unwrap_or(rules.languages.own);
        let (title, text) = message.message_in(language.tag());

        let reminder = CartReminder {
            automation_id: self.id.into(),
            cart_id: DocumentId::<Cart>::from(cart_id).to_string(),
            customer_id: abandoned.cart.account(),
            email: abandoned.consent.email,
            title,
            text,
            at: Timestamp::clamped(self.now_ms),
            restored_at: None,
        };
        let creation = DocumentRequest::create(&reminder);
        let mail = Notification {
            customer_id: reminder.customer_id,
            address: Some(reminder.email),
            language: Some(language),
            about_id: Some(reminder.cart_id),
            ..Notification::new(Scene::CartReminder, Medium::Email, lineage, self.now_ms)
        };
        Ok([creation, mail.create()])
    }
}
