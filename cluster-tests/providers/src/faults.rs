//! The failures that a test can request from a provider.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outage {
    /// A proxy responds with 502 and HTML.
    ErrorPage,
    /// The provider responds with its own error for overload.
    Busy,
    /// Requests get no response.
    Silence,
    /// The provider executes the request, and then a proxy responds with 502.
    LostResponse,
    /// Responses and callbacks are signed with a wrong key. Stripe does not sign responses.
    BadSignature,
    /// The provider refuses the merchant's certificate or key.
    ExpiredCertificate,
    /// Stripe answers writes with 500, and stores that response under their idempotency key.
    StoredError,
    /// Stripe executes writes, and then behaves as with `StoredError`.
    StoredErrorAfterEffect,
}

/// A lasting property of a provider, or of the merchant's contract with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quirk {
    /// WeChat Pay has not granted H5, as for sole traders.
    WithoutH5,
    /// WeChat Pay has replaced its platform certificate, and signs everything with the new one.
    NewCertificate,
    /// The merchant's account for transfers at WeChat Pay (运营账户) is empty.
    NoTransferFunds,
    /// The merchant has Alipay's product 订单码支付 instead of 当面付.
    OrderCodes,
    /// Alipay signs a response before it escapes the slashes.
    SignsUnescaped,
    /// The applications at Alipay are in certificate mode.
    Certificates,
    /// Alipay does not let the application convert an `open_id`.
    WithoutIdConversion,
    /// A firewall blocks the address of plain HTTP that Alipay gives for a file by default.
    PlainHttpBlocked,
    /// PayPal executes orders, captures and refunds, and then a proxy responds with 504.
    LosesResponsesToWrites,
    /// The card behind the buyer's account at PayPal is declined.
    DeclinesCaptures,
    /// PayPal leaves captures pending.
    ReviewsCaptures,
    /// PayPal lists a transaction after three hours.
    SlowReports,
    /// The merchant's app at PayPal may read neither disputes nor transactions.
    OnlyPayments,
    /// The merchant's app at PayPal has the maximum number of webhooks.
    TooManyWebhooks,
    /// Another request creates each webhook at PayPal a moment earlier.
    WebhookCreatedMeanwhile,
    /// Stripe has disabled the webhook endpoint, as after days of failures.
    DisabledWebhook,
}

/// The result of new refunds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RefundMode {
    #[default]
    Succeed,
    /// Refunds stay in progress until the test finishes them.
    Pend,
    /// The merchant's balance is too low.
    Refuse,
    /// The money left the merchant and cannot reach the buyer. Only WeChat Pay reports this; the
    /// others report a refund in progress.
    Abnormal,
}

/// A defect for which a shop must refuse a callback about a successful payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Forgery {
    FlippedByte,
    /// The JSON has the same meaning and other white space. At Alipay, it is inside a parameter.
    Reserialised,
    OldTimestamp,
    FutureTimestamp,
    UnknownKey,
    /// The signature has the prefix with which WeChat Pay tests whether shops verify at all.
    Probe,
    /// The tag of the encryption is wrong. Without encryption, the signature is truncated.
    BadTag,
    /// The associated data of the encryption is wrong. Without encryption, the signature follows
    /// another scheme of the same provider.
    BadAssociatedData,
    OtherMerchant,
    OtherAmount,
    UnknownPayment,
    MissingSignature,
    /// Alipay's callbacks name no currency.
    OtherCurrency,
    /// It names another of the merchant's apps at WeChat Pay.
    OtherApp,
}

impl Forgery {
    /// The forgeries that exist for every provider.
    pub const ALL: [Forgery; 12] = [
        Self::FlippedByte,
        Self::Reserialised,
        Self::OldTimestamp,
        Self::FutureTimestamp,
        Self::UnknownKey,
        Self::Probe,
        Self::BadTag,
        Self::BadAssociatedData,
        Self::OtherMerchant,
        Self::OtherAmount,
        Self::UnknownPayment,
        Self::MissingSignature,
    ];
}

/// Returns the time that a callback claims, for a provider whose callbacks are valid for `valid_s`.
pub(crate) fn claimed_time_s(now_s: i64, valid_s: i64, forgery: Option<Forgery>) -> i64 {
    match forgery {
        Some(Forgery::OldTimestamp) => now_s - 3 * valid_s,
        Some(Forgery::FutureTimestamp) => now_s + 3 * valid_s,
        _ => now_s,
    }
}
