//! Which events a webhook or a sink receives, and their messages.

use agora_actors::{FeedItem, ReadView};
use agora_api_base::{
    access::{
        auth::{Caller, Principal},
        code_masks::mask_for_staff,
        readers::may_read,
    },
    kinds::{ParkedDelivery, WaitingEvent, Webhook},
    response::{
        problem::{ApiResult, Problem},
        text::{Text, Trace},
        time::Time,
    },
    state::ApiState,
};
use agora_api_feed::events::{TypeFilter, event_at, pushed_event};
use agora_domain::{
    Change, DocumentEvent, EventId, Uid,
    automations::AutomationRun,
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    people::{Permission, Permissions, Staff},
};
use serde_json::{Map, Value, json};

use crate::message::{HISTORY_CHANGED, OwnMessage};

pub struct WebhookSubscription {
    api: ApiState,
    filter: TypeFilter,
    reader: Caller,
    lineage: u128,
    /// `None` for a sink.
    webhook: Option<Uid>,
}

impl WebhookSubscription {
    /// # Errors
    /// 500 if this release does not know one of its types.
    pub fn new(api: &ApiState, id: Uid, webhook: &Webhook) -> ApiResult<Self> {
        Ok(Self { webhook: Some(id), ..Self::of(api, &webhook.types, &webhook.permissions, &webhook.managed_by)? })
    }

    /// # Errors
    /// 500 if this release does not know one of the types.
    pub fn of(api: &ApiState, types: &[String], permissions: &[Permission], managed_by: &str) -> ApiResult<Self> {
        let reader = Caller {
            principal: Principal::Shop,
            permissions: Permissions::of(permissions),
            account: None,
            may_be_staff: DocumentId::<Staff>::parse_prefixed(managed_by).is_ok(),
            ..Caller::ANYONE
        };
        let filter = TypeFilter::parse(types).map_err(Problem::storage)?;
        Ok(Self { api: api.clone(), filter, reader, lineage: api.lineage().unwrap_or_default(), webhook: None })
    }

    pub fn selects(&self, item: &FeedItem) -> bool {
        let change = &item.fact.change;
        // The failures of such an event would cause the next one.
        let is_parking = matches!(change, Change::Document(_, event) if event.kind() == ParkedDelivery::KIND.number);
        !is_parking && self.is_called(change).unwrap_or_else(|| self.filter.selects(change)) && self.may_read(item)
    }

    /// The call of an automation reaches exactly the webhooks that it names. Returns `None` for other events.
    fn is_called(&self, change: &Change) -> Option<bool> {
        let Change::Document(_, event) = change else { return None };
        let DocumentEvent::Written { event_type, body, .. } = event.as_ref() else { return None };
        let own = self.webhook.filter(|_| event_type == AutomationRun::CALLED)?;

        let run = AutomationRun::parse(body).ok()?;
        Some(run.new_steps().any(|(_, step)| step.webhook() == Some(own)))
    }

    pub fn may_read(&self, item: &FeedItem) -> bool {
        may_read(self.reader, &item.fact.change)
    }

    /// # Errors
    /// 500 if the rows do not have the event.
    pub fn message(&self, view: &ReadView, event: WaitingEvent) -> ApiResult<Value> {
        if event.id == EventId::RESTORE {
            return Ok(self.history_message());
        }
        let mut message = self.event(view, &item_of(view, event.id)?)?;
        message["previous_id"] = json!(event.previous_id);
        Ok(message)
    }

    /// # Errors
    /// 500 for storage errors.
    pub fn event(&self, view: &ReadView, item: &FeedItem) -> ApiResult<Value> {
        let mut event = pushed_event(view, item, self.reader, self.lineage)?;
        mask_for_staff(&self.api, self.reader, &mut event)?;
        Ok(event)
    }

    pub fn history_message(&self) -> Value {
        self.own_message(&format!("history_{}", Trace(self.lineage)), HISTORY_CHANGED)
    }

    /// Returns a message that is not in the feed.
    pub fn own_message(&self, id: &str, event_type: &str) -> Value {
        json!(OwnMessage {
            id,
            event_type,
            timestamp: Time(self.api.shop.now_ms()),
            lineage: Text(Trace(self.lineage)),
            previous_id: None,
            data: Map::new(),
        })
    }
}

pub fn id_of(item: &FeedItem) -> EventId {
    EventId { index: item.index, sub: item.sub }
}

/// # Errors
/// 500 if the rows do not have the event.
pub fn item_of(view: &ReadView, id: EventId) -> ApiResult<FeedItem> {
    event_at(view, id.index, id.sub)?.ok_or_else(|| Problem::storage(format!("the feed does not have {id}")))
}
