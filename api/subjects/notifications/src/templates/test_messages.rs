//! Sends a template with sample values, so that its editor can read it on a real device.
//!
//! The editor chooses the text. So that this is no relay for spam, e-mails go only to staff, each
//! message says that it is a test, and their number is limited.

use std::{collections::VecDeque, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    config::ApiConfig,
    endpoint::{Call, JsonBody},
    kinds::NotificationChannel,
    parts::Part,
    request::{headers::Reading, inputs::Omittable},
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        typed::Json,
    },
};
use agora_connectors::SendFailure;
use agora_domain::{
    document::DocumentId,
    id::PrefixedId,
    messages::Medium,
    people::{Staff, StaffStatus, email_key},
};
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::{defaults::default_text, drafts::TemplateDraft};
use crate::channels;

/// Maximum number of test messages that a node sends within [`WINDOW`].
const TESTS_MAX: usize = 30;
const WINDOW: Duration = Duration::from_secs(60 * 60);
/// Maximum length of a phone number or an openid, in bytes.
const RECIPIENT_BYTES_MAX: usize = 64;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct TemplateTest {
    /// A channel with the medium of the template. It may be disabled.
    #[schemars(with = "DocumentId<NotificationChannel>")]
    channel_id: String,
    /// The e-mail address of an active member of staff, a phone number or an openid. Omitted for group chats.
    #[serde(default)]
    recipient: Omittable<String>,
    /// The draft to send.
    template: TemplateDraft,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct TemplateTestResult {
    /// The service's response.
    receipt: String,
    /// Whether the carrier has confirmed the delivery within seconds. Only Aliyun reports this.
    delivered: bool,
}

/// The times of the latest test messages, oldest first.
#[derive(Default)]
struct TemplateTestTimes(Mutex<VecDeque<Instant>>);

impl Part for TemplateTestTimes {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

impl TemplateTestTimes {
    fn count(&self, now: Instant) -> ApiResult<()> {
        let mut times = self.0.lock();
        times.retain(|time| *time + WINDOW > now);
        if let Some(oldest) = times.front().filter(|_| times.len() >= TESTS_MAX) {
            let detail = format!("at most {TESTS_MAX} test messages are sent in an hour: use the preview until then");
            return Err(Problem::new(Code::RateLimited, detail).after(*oldest + WINDOW - now));
        }
        times.push_back(now);
        Ok(())
    }
}

fn invalid(pointer: &str, message: &'static str) -> Box<Problem> {
    Problem::invalid(FieldError::body(pointer, "INVALID", message))
}

fn checked_recipient(view: &ReadView, channel: &NotificationChannel, given: &str) -> ApiResult<String> {
    let (is_valid, rule) = match channel.medium {
        Medium::Email => {
            let email = email_key(given);
            let staff = view.document_by_code::<Staff>(&email)?.map(|document| document.read::<Staff>()).transpose()?;
            if staff.is_some_and(|staff| staff.status == StaffStatus::Active) {
                return Ok(email);
            }
            (false, "must be the e-mail address of an active member of staff")
        }
        Medium::Sms | Medium::Wechat | Medium::Alipay => {
            let is_word = given.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-_".contains(&byte));
            (is_word && (1..=RECIPIENT_BYTES_MAX).contains(&given.len()), "must be one phone number or openid")
        }
        Medium::Dingtalk | Medium::Wecom | Medium::Slack | Medium::Inbox => {
            (given.is_empty(), "must be omitted, because the message goes to the channel's group")
        }
    };
    if is_valid { Ok(given.to_owned()) } else { Err(invalid("/recipient", rule)) }
}

pub(super) async fn send_test(
    call: Call,
    JsonBody(test): JsonBody<TemplateTest>,
) -> ApiResult<Json<TemplateTestResult>> {
    let (channel, message) = {
        let view = call.view(Reading::One).await?;
        let id = DocumentId::<NotificationChannel>::parse_prefixed(&test.channel_id);
        let channel = id.map_or(Ok(None), |id| view.content::<NotificationChannel>(id.uid()))?;
        let channel = channel.filter(|channel| channel.medium == test.template.medium);
        let channel = channel.ok_or_else(|| invalid("/channel_id", "must be a channel with the template's medium"))?;
        let recipient = checked_recipient(&view, &channel, &test.recipient.0.unwrap_or_default())?;
        let mark = default_text(call.api.languages().get(test.template.language), "words", "test").to_owned();
        let mut content = test.template.preview("/template", &call.api, &view)?;
        let first = if content.subject.is_empty() { &mut content.text } else { &mut content.subject };
        first.insert_str(0, &format!("[{mark}] "));
        (channel, content.to(recipient, format!("test_{:032x}", call.api.new_trace())))
    };
    call.api.part::<TemplateTestTimes>().count(Instant::now())?;
    match channels::send_test(&call.api, &channel, &message).await {
        Ok((receipt, delivered)) => Ok(Json::new(&TemplateTestResult { receipt, delivered })),
        Err(SendFailure::Final(reason)) => Err(channels::test_problem(Code::ProviderError, &reason)),
        Err(SendFailure::Temporary(reason) | SendFailure::Outage(reason)) => {
            Err(channels::test_problem(Code::ProviderUnavailable, &reason))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn test_messages_are_limited_for_an_hour() {
        let (times, now) = (TemplateTestTimes::default(), Instant::now());
        for _ in 0..TESTS_MAX {
            assert!(times.count(now).is_ok());
        }
        let refused = times.count(now + WINDOW / 2).unwrap_err();
        assert_eq!((refused.code, refused.retry_after), (Code::RateLimited, Some(WINDOW / 2)));
        assert!(times.count(now + WINDOW).is_ok());
    }
}
