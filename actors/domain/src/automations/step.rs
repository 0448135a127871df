//! One step of an automation.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    check::Check,
    document::DocumentId,
    error_text::ErrorText,
    form,
    id::{Uid, id_pattern},
    order::ORDER_TAG_CHARS_MAX,
    people::Permission,
    pricing::{CONDITION_CHARS_MAX, CouponBatch},
    time::{DAY_MS, TimeSpan},
};

pub const WAIT_MS_MAX: i64 = 365 * DAY_MS;
const TITLE_CHARS_MAX: usize = 100;
const TEXT_CHARS_MAX: usize = 1_500;
/// The kind of webhooks is declared above this crate.
const WEBHOOK_PREFIX: &str = "whk_";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum AutomationAction {
    Wait,
    WaitForStuckParcel,
    Check,
    Hold,
    Release,
    Tag,
    Untag,
    Cancel,
    MessageStaff,
    MessageBuyer,
    RequestReview,
    GiveCoupon,
    CallWebhook,
}

impl AutomationAction {
    pub fn is_wait(self) -> bool {
        matches!(self, Self::Wait | Self::WaitForStuckParcel)
    }

    /// Whether it fails once the author has lost a permission. A review continues, because staff can release a
    /// hold but cannot call back a parcel.
    pub fn needs_author(self) -> bool {
        !self.is_wait() && !matches!(self, Self::Check | Self::Hold)
    }

    /// Returns the permission that a person needs to do the same.
    pub fn permission(self) -> Permission {
        match self {
            Self::Wait | Self::WaitForStuckParcel | Self::Check => Permission::OrdersRead,
            Self::Hold | Self::Release | Self::Tag | Self::Untag | Self::Cancel => Permission::OrdersWrite,
            Self::MessageStaff | Self::MessageBuyer | Self::RequestReview => Permission::NotificationsWrite,
            Self::GiveCoupon => Permission::PromotionsWrite,
            Self::CallWebhook => Permission::WebhooksWrite,
        }
    }

    fn fields(self) -> &'static [&'static str] {
        match self {
            Self::Wait | Self::WaitForStuckParcel => &["duration"],
            Self::Check => &["condition"],
            Self::Hold | Self::Release | Self::Cancel | Self::RequestReview => &[],
            Self::Tag | Self::Untag => &["tag"],
            Self::MessageStaff | Self::MessageBuyer => &["title", "text", "translations"],
            Self::GiveCoupon => &["batch_id"],
            Self::CallWebhook => &["webhook_id"],
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AutomationStep {
    /// It decides which other fields the step has.
    pub action: AutomationAction,
    /// For `WAIT`. For `WAIT_FOR_STUCK_PARCEL`, the time without a tracking event. At most 365 days.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::duration)]
    pub duration: Option<TimeSpan>,
    /// For `CHECK`: the run stops unless it is true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = CONDITION_CHARS_MAX), transform = form::example("order.awaits_shipment"))]
    pub condition: Option<String>,
    /// For `TAG` and `UNTAG`. The order keeps its other tags.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = ORDER_TAG_CHARS_MAX))]
    pub tag: Option<String>,
    /// For a message: its subject.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = TITLE_CHARS_MAX))]
    pub title: Option<String>,
    /// For a message: plain text with variables such as `{{order_no}}`. The shop adds a link to the order, and for the buyer an earlier step's coupon.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = TEXT_CHARS_MAX))]
    pub text: Option<String>,
    /// For a message: its texts by language.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = form::by_language)]
    pub translations: BTreeMap<String, StepTranslation>,
    /// For `GIVE_COUPON`. The limits of the batch apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub batch_id: Option<DocumentId<CouponBatch>>,
    /// For `CALL_WEBHOOK`. It receives `shop.automation_run.called`, whatever its types.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("pattern" = id_pattern(WEBHOOK_PREFIX)))]
    pub webhook_id: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct StepTranslation {
    #[schemars(length(min = 1, max = TITLE_CHARS_MAX))]
    pub title: String,
    #[schemars(length(min = 1, max = TEXT_CHARS_MAX))]
    pub text: String,
}

impl AutomationStep {
    pub fn duration_ms(&self) -> i64 {
        self.duration.map_or(0, |span| i64::try_from(span.ms).unwrap_or(i64::MAX))
    }

    /// Returns the title and the text of a message, for the tag of a language.
    pub fn message_in(&self, language: &str) -> (String, String) {
        match self.translations.get(language) {
            Some(own) => (own.title.clone(), own.text.clone()),
            None => (self.title.clone().unwrap_or_default(), self.text.clone().unwrap_or_default()),
        }
    }

    pub fn webhook(&self) -> Option<Uid> {
        self.webhook_id.as_ref()?.strip_prefix(WEBHOOK_PREFIX)?.parse().ok()
    }

    pub(super) fn check(&self, at: &str, check: &mut Check) {
        for (name, is_given) in [
            ("duration", self.duration.is_some()),
            ("condition", self.condition.is_some()),
            ("tag", self.tag.is_some()),
            ("title", self.title.is_some()),
            ("text", self.text.is_some()),
            ("translations", !self.translations.is_empty()),
            ("batch_id", self.batch_id.is_some()),
            ("webhook_id", self.webhook_id.is_some()),
        ] {
            let is_own = self.action.fields().contains(&name);
            if is_own && !is_given && name != "translations" {
                check.wrong(
                    format_args!("{at}/{name}"),
                    "REQUIRED",
                    ErrorText::new("missing field `{name}`").with("name", name),
                );
            }
            check.require(is_own || !is_given, format_args!("{at}/{name}"), "belongs to another action: remove it");
        }

        let is_in_range = self.duration.is_none() || (1..=WAIT_MS_MAX).contains(&self.duration_ms());
        check.require(is_in_range, format_args!("{at}/duration"), "must be more than 0, and at most 365 days");
        if let Some(tag) = &self.tag {
            check.label(format_args!("{at}/tag"), tag, ORDER_TAG_CHARS_MAX);
        }

        check_message(at, self.title.as_deref(), self.text.as_deref(), check);
        for (language, own) in &self.translations {
            check_message(&format!("{at}/translations/{language}"), Some(&own.title), Some(&own.text), check);
        }
    }
}

fn check_message(at: &str, title: Option<&str>, text: Option<&str>, check: &mut Check) {
    if let Some(title) = title {
        check.line(format_args!("{at}/title"), title, TITLE_CHARS_MAX);
    }
    if let Some(text) = text {
        check.require(!text.trim().is_empty(), format_args!("{at}/text"), "must have a text");
        check.long_text(format_args!("{at}/text"), text.to_owned(), TEXT_CHARS_MAX);
    }
}
