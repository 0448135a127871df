//! The number of codes that the shop has sent by SMS today. It limits the bill that strangers can cause.

use agora_domain::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind},
    people::{AuditTopic, Permission},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// One in this many of a day's codes is reserved for numbers that have an account.
const RESERVED_ONE_IN: u32 = 5;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SmsCount {
    /// The beginning of the shop's day, in Unix milliseconds.
    day_ms: i64,
    /// The number of codes for signing in on that day.
    sent: u32,
}

/// Counts one more code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CountedSms {
    pub day_ms: i64,
    pub limit: u32,
    pub has_account: bool,
}

impl DocumentBody for SmsCount {
    const KIND: DocumentKind = DocumentKind {
        number: 74,
        name: "sms_count",
        id_prefix: "smn_",
        event_prefix: "buyers.sms_count",
        event_verbs: &["changed", "low", "exhausted"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Customers,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    type Action = CountedSms;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }

    /// A node whose clock is still in the previous day does not begin that day again.
    fn perform(
        self,
        CountedSms { day_ms, limit, has_account }: CountedSms,
    ) -> Result<(Self, &'static str), CodedRefusal> {
        let today = if day_ms > self.day_ms { Self { day_ms, sent: 0 } } else { self };
        let unreserved = limit - limit / RESERVED_ONE_IN;
        let allowed = if has_account { limit } else { unreserved };
        if today.sent >= allowed {
            return Err(CodedRefusal::limit("the number of codes in a day", allowed as usize));
        }
        let sent = today.sent + 1;
        let verb = if sent == limit {
            "exhausted"
        } else if sent == unreserved {
            "low"
        } else {
            "changed"
        };
        Ok((Self { sent, ..today }, verb))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_later_day_begins_at_zero() {
        let on = |day_ms| CountedSms { day_ms, limit: 1, has_account: false };
        let full = SmsCount::default().perform(on(5)).unwrap().0;
        assert_eq!([4, 5, 6].map(|day_ms| full.perform(on(day_ms)).is_ok()), [false, false, true]);
    }
}
