//! What one socket receives: its position in the feed, and the frames that follow it.

use std::sync::Arc;

use agora_actors::{Consistency, FeedItem};
use agora_api_base::{
    access::{
        auth::{Caller, Principal},
        identity::read,
        readers::may_read,
        tickets,
    },
    endpoint::Call,
    response::{
        problem::{ApiResult, Code, Problem},
        text::{Text, Trace},
    },
    state::ApiState,
};
use agora_language::Language;
use serde_json::{Value, json};

use super::{
    hub::{LiveNews, LiveSubscription},
    listeners::LiveTopic,
    notices::{LiveNotice, OrderNotice},
    pushed, replay,
};
use crate::events::TypeFilter;

pub enum LiveMode {
    /// The orders of an account, or one order.
    Own(LiveTopic),
    AllOrders,
    Hints(TypeFilter),
    Events(TypeFilter),
}

/// The end of what a client has received on an earlier socket.
#[derive(Clone, Copy)]
pub struct ResumePoint {
    pub after: u64,
    pub lineage: Option<u128>,
}

pub struct LiveSession {
    pub api: ApiState,
    pub subscription: LiveSubscription,
    /// Log index up to which the client has been sent everything.
    pub after: u64,
    /// True for `/ws/state`, whose clients know no other frames.
    pub is_status_only: bool,
    caller: Caller,
    language: Arc<Language>,
    lineage: u128,
    mode: LiveMode,
}

impl LiveSession {
    /// Subscribes at the end of the feed.
    ///
    /// # Errors
    /// 429 and 503 if there is no room, 503 if this node is joining.
    pub fn open(call: &Call, caller: Caller, mode: LiveMode) -> ApiResult<Self> {
        let api = call.api.clone();
        let lineage =
            api.lineage().ok_or_else(|| Problem::new(Code::Syncing, "this node has not joined its cluster"))?;
        let topic = match &mode {
            LiveMode::Own(topic) => Some((*topic, TypeFilter::default())),
            LiveMode::Hints(types) => Some((LiveTopic::Hints, types.clone())),
            LiveMode::AllOrders | LiveMode::Events(_) => None,
        };
        let subscription = LiveSubscription::open(call, caller, topic)?;
        let after = api.shop.read_local()?.index();
        Ok(Self {
            api,
            subscription,
            after,
            is_status_only: false,
            caller,
            language: Arc::clone(&call.language),
            lineage,
            mode,
        })
    }

    /// Checks that the client may still receive frames.
    pub fn check(&self) -> ApiResult<()> {
        tickets::recheck(&self.api, &self.api.shop.read_local()?, self.caller)
    }

    /// Returns the first frames.
    pub async fn begin(&mut self, from: Option<ResumePoint>) -> ApiResult<Vec<Value>> {
        let mut frames = match from {
            Some(from) => self.resume(from).await?,
            None => Vec::new(),
        };
        if !self.is_status_only {
            let (after, lineage) = match from {
                // A client that resumes from `ready` must get the gap again.
                Some(from) if frames.last().is_some_and(|frame| frame["event"] == "gap") => {
                    (from.after, from.lineage.unwrap_or(self.lineage))
                }
                Some(from) => (from.after.min(self.after), self.lineage),
                None => (self.after, self.lineage),
            };
            frames.insert(0, json!({"event": "ready", "resume_after": after, "lineage": Text(Trace(lineage))}));
        }
        Ok(frames)
    }

    /// Goes back to an earlier position. Returns a buyer's missed frames; other clients read theirs from
    /// the feed.
    pub async fn resume(&mut self, from: ResumePoint) -> ApiResult<Vec<Value>> {
        let mut view = self.api.shop.read_local()?;
        // The client may come from a node that is ahead of this one.
        if from.after > view.index() {
            view = read(&self.api, Consistency::Linearizable, None).await?;
        }
        let is_known = from.after <= view.index() && from.lineage.is_none_or(|lineage| lineage == self.lineage);
        let (notices, is_complete) = match self.mode {
            LiveMode::Hints(_) => return Ok(Vec::new()),
            LiveMode::AllOrders | LiveMode::Events(_) if is_known => {
                self.after = from.after;
                return Ok(Vec::new());
            }
            LiveMode::Own(topic) if is_known => replay::missed(&view, topic, from.after).await?,
            LiveMode::Own(_) | LiveMode::AllOrders | LiveMode::Events(_) => (Vec::new(), false),
        };
        self.after = view.index();
        let mut frames = self.frames_of(notices);
        if !is_complete {
            let lineage = Text(Trace(self.lineage));
            frames.push(json!({"event": "gap", "use": "/changes", "resume_after": self.after, "lineage": lineage}));
        }
        Ok(frames)
    }

    /// Returns the frames that the client has not received yet, and moves its position past them.
    pub fn take(&mut self, news: LiveNews) -> ApiResult<Vec<Value>> {
        let (last, frames) = match news {
            LiveNews::Notices((index, _)) if index <= self.after => return Ok(Vec::new()),
            LiveNews::Notices((index, notices)) => {
                (index, self.frames_of(notices.into_iter().map(|notice| (index, notice))))
            }
            LiveNews::Batch(batch) => (batch.last, self.frames_of_feed(batch.items_after(self.after))?),
        };
        self.after = last;
        Ok(frames)
    }

    fn frames_of_feed(&self, items: &[FeedItem]) -> ApiResult<Vec<Value>> {
        let readable = items.iter().filter(|item| may_read(self.caller, &item.fact.change));
        let LiveMode::Events(types) = &self.mode else {
            let notices = readable.filter_map(|item| Some((item.index, LiveNotice::Order(OrderNotice::of(item)?))));
            return Ok(self.frames_of(notices));
        };
        let items: Vec<_> = readable.filter(|item| types.selects(&item.fact.change)).collect();
        let events = pushed::events(&self.api, self.caller, self.lineage, &items)?;
        let frames = events.into_iter().zip(items).map(|((index, event), item)| {
            (index, json!({"event": "event", "data": event, "version": item.fact.version}))
        });
        Ok(positioned(frames.collect()))
    }

    fn frames_of(&self, notices: impl IntoIterator<Item = (u64, LiveNotice)>) -> Vec<Value> {
        let wanted = notices.into_iter().filter(|(_, notice)| self.wants(notice));
        positioned(wanted.map(|(index, notice)| (index, notice.frame(&self.language))).collect())
    }

    fn wants(&self, notice: &LiveNotice) -> bool {
        match notice {
            LiveNotice::Order(notice) => !self.is_status_only || notice.status.is_some(),
            // Others can listen to a customer's orders, too.
            LiveNotice::Inbox(_) if matches!(self.mode, LiveMode::Own(_)) => {
                !self.is_status_only && matches!(self.caller.principal, Principal::Customer(_))
            }
            LiveNotice::Inbox(_) | LiveNotice::Hint { .. } => true,
        }
    }
}

fn positioned(frames: Vec<(u64, Value)>) -> Vec<Value> {
    let frames = pushed::with_ends(frames).map(|(index, mut frame, is_last)| {
        frame["index"] = index.into();
        frame["resume_after"] = (index - u64::from(!is_last)).into();
        frame
    });
    frames.collect()
}
