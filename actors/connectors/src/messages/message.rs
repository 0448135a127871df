//! One message as a service receives it, and the ways in which sending it fails.

use std::collections::BTreeMap;

use agora_domain::messages::MessageFault;

use crate::provider::ProviderError;

/// Each service uses the parts that it knows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OutgoingMessage {
    /// An e-mail address, a phone number or an openid. Robots of group chats need none.
    pub recipient: String,
    /// The same in every attempt. It becomes the `Message-ID` or the `webhook-id`.
    pub id: String,
    /// Usually the shop's name. The channel's `from_name` takes precedence.
    pub sender_name: String,
    pub subject: String,
    /// Plain text. The clients escape it.
    pub text: String,
    pub html: Option<String>,
    /// The address at which a mail program ends a subscription with one click (RFC 8058).
    pub unsubscribe_url: Option<String>,
    /// The template at Aliyun or WeChat, which send no free text.
    pub template_id: Option<String>,
    pub parameters: BTreeMap<String, String>,
    /// The names of the parameters that would be wrong if they were shortened.
    pub exact_parameters: Vec<String>,
    pub attachments: Vec<MailAttachment>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MailAttachment {
    pub name: String,
    pub media_type: &'static str,
    pub bytes: Vec<u8>,
}

impl OutgoingMessage {
    pub(super) fn phone(&self) -> Result<String, SendFailure> {
        sms_number(&self.recipient).ok_or_else(|| {
            SendFailure::Final("the recipient is no phone number".into()).because(MessageFault::NoAddress)
        })
    }

    pub(super) fn template(&self) -> Result<&str, SendFailure> {
        let missing = || {
            SendFailure::Final("this service sends only its own templates: give the id of one".into())
                .because(MessageFault::NoTemplate)
        };
        self.template_id.as_deref().filter(|id| !id.is_empty()).ok_or_else(missing)
    }
}

/// Returns one phone number as digits, with its `+` if it has one. Gateways would read a text with
/// commas as several recipients.
pub fn sms_number(text: &str) -> Option<String> {
    let number = text.replace([' ', '-', '.', '(', ')'], "");
    let digits = number.strip_prefix('+').unwrap_or(&number);
    let is_number = (5..=15).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then_some(number)
}

/// The texts are for the merchant, and contain no secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SendFailure {
    /// This message will never be accepted, such as one to an unknown mailbox.
    #[error("{0}")]
    Final(SendReason),
    /// This message may be accepted later, and others now.
    #[error("{0}")]
    Temporary(SendReason),
    /// No message is accepted until the service is back, or the channel's settings are corrected.
    #[error("{0}")]
    Outage(SendReason),
}

impl SendFailure {
    pub fn reason(&self) -> &SendReason {
        let (Self::Final(reason) | Self::Temporary(reason) | Self::Outage(reason)) = self;
        reason
    }

    /// Names the fault that the text describes.
    #[must_use]
    pub fn because(mut self, fault: MessageFault) -> Self {
        let (Self::Final(reason) | Self::Temporary(reason) | Self::Outage(reason)) = &mut self;
        reason.fault = Some(fault);
        self
    }
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct SendReason {
    pub text: String,
    /// `None` if only the service's own words say what is wrong.
    pub fault: Option<MessageFault>,
}

impl<T: Into<String>> From<T> for SendReason {
    fn from(text: T) -> Self {
        Self { text: text.into(), fault: None }
    }
}

impl From<ProviderError> for SendFailure {
    fn from(error: ProviderError) -> Self {
        match error {
            ProviderError::Unavailable(cause) => {
                Self::Outage(format!("the service is unavailable: {cause}").into()).because(MessageFault::Unreachable)
            }
            ProviderError::Keys(cause) | ProviderError::Refused(cause) => Self::Outage(cause.into()),
        }
    }
}
