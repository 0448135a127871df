//! The table of codes. Only this file assigns HTTP status codes to them.

use agora_language::{Language, TextArea};
use http::StatusCode;

/// The kinds of success.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Success {
    Ok,
    Created,
    /// The work continues after the response.
    Accepted,
    /// The client already has the current version.
    NotModified,
}

impl Success {
    pub fn status(self) -> StatusCode {
        match self {
            Self::Ok => StatusCode::OK,
            Self::Created => StatusCode::CREATED,
            Self::Accepted => StatusCode::ACCEPTED,
            Self::NotModified => StatusCode::NOT_MODIFIED,
        }
    }
}

/// The code of an error, for programs. Codes are never translated or renamed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Code {
    /// A field, parameter or header has an invalid value.
    ValidationFailed,
    UnknownParameter,
    UnknownField,
    MalformedJson,
    IdempotencyKeyMissing,
    /// The idempotency key has an invalid form, or two different ones were sent.
    IdempotencyKeyInvalid,
    /// The bearer key is missing or unknown.
    Unauthenticated,
    /// The access token was valid and has expired.
    TokenExpired,
    /// The bearer key is known, but not valid for this endpoint.
    Forbidden,
    /// The bearer key may only use the data of one account, and the endpoint has data of others.
    RowScope,
    /// Signing in continues with a one-time password.
    MfaRequired,
    /// The object or the path does not exist.
    NotFound,
    /// The path exists, but does not support the method.
    MethodNotAllowed,
    /// The body did not arrive in time.
    RequestTimeout,
    PayloadTooLarge,
    /// Path and query together exceed the limit.
    UriTooLong,
    /// The body is compressed, is UTF-16 or is not declared as JSON.
    UnsupportedMedia,
    InventoryShortage,
    SkuNotSellable,
    CouponInvalid,
    CouponExhausted,
    CouponLocked,
    PriceChanged,
    QuoteStale,
    PurchaseCapExceeded,
    PresaleQuotaExceeded,
    PresaleMixed,
    FieldInvalid,
    CheckoutRule,
    NotDeliverable,
    PaymentMethodUnavailable,
    RefundExceedsCaptured,
    RefundInProgress,
    PaymentDisputed,
    ReservationExpired,
    ReservationNotHeld,
    DuplicateTrackingNo,
    DuplicateOptions,
    RefundWindowClosed,
    QuantityExceeded,
    NotReturnable,
    AftersaleOpen,
    AgentStockShortage,
    FourEyesRequired,
    SignatureInvalid,
    TimestampOutOfRange,
    ProviderError,
    ProviderUnavailable,
    QueueRequired,
    /// The buyer has not accepted the current terms.
    ConsentRequired,
    /// The current status does not allow the request.
    InvalidTransition,
    /// The first request with this idempotency key is still in progress.
    IdempotencyInFlight,
    /// Another SKU, or another document of the same kind, has this code.
    DuplicateExternalId,
    InsufficientBalance,
    /// A withdrawal is above the maximum or the daily limit.
    WithdrawalLimit,
    WithdrawalBelowMin,
    /// The agent owes money, or payouts are stopped after a restore.
    WithdrawalLocked,
    /// The request needs amounts of the same currency.
    CurrencyMismatch,
    /// A stored value would exceed its limit, or too many operations of this kind are running.
    LimitExceeded,
    /// Other resources name the one that was to be deleted.
    InUse,
    /// A resource cannot be below itself.
    ParentCycle,
    /// The customer has another referrer, or is an agent.
    AgentAlreadyBound,
    /// The membership change could leave the cluster without a quorum.
    WouldLoseQuorum,
    /// The id belongs or belonged to another node. Node ids are never reused.
    NodeIdReused,
    /// Another membership change is in progress; only one may run at a time.
    ConfigChangeInProgress,
    /// Some members do not support the new feature level.
    UpgradeBlocked,
    /// A step of a change of keys is not safe yet.
    KeyChangeBlocked,
    BackupRefused,
    /// The request needs an e-mail, and the shop cannot send any.
    MailUnavailable,
    /// The link of an e-mail has expired, was used, or is none.
    LinkExpired,
    /// The shop does not offer this way to sign in.
    SignInUnavailable,
    /// The code of an SMS or of WeChat is wrong, used or expired.
    SignInCodeInvalid,
    CursorExpired,
    AsOfOutOfRange,
    /// The requested part of the feed was deleted.
    FeedTruncated,
    /// The position in the feed belongs to a history that this cluster does not have.
    HistoryChanged,
    /// The resource was changed since the client read it.
    VersionMismatch,
    /// The idempotency key was used for a different request.
    IdempotencyKeyReused,
    /// The request needs `If-Match`.
    PreconditionRequired,
    /// Too many attempts in a short time.
    RateLimited,
    /// A bug or a broken disk.
    Internal,
    /// A majority of the nodes does not respond.
    NoQuorum,
    NoLeader,
    /// Too many requests are in progress, or the node is shutting down.
    Overloaded,
    /// This node's rows are older than the request allows.
    StaleRead,
    /// The node has not caught up with the cluster.
    Syncing,
    /// The request needs old events, and the backup store does not supply them.
    ArchiveUnavailable,
    /// The request needs a feature that the cluster only has after its upgrade.
    Upgrading,
    QuoteChanged,
    RatesUnavailable,
    /// A maintenance window is active.
    Maintenance,
    /// The write was not confirmed in time. It may have been applied, or may still be.
    OutcomeUnknown,
    /// Too little disk space is left for new writes.
    DiskGuard,
}

impl Code {
    /// All codes, for the documentation and the tests.
    pub const ALL: [Self; 93] = [
        Self::ValidationFailed,
        Self::UnknownParameter,
        Self::UnknownField,
        Self::MalformedJson,
        Self::IdempotencyKeyMissing,
        Self::IdempotencyKeyInvalid,
        Self::Unauthenticated,
        Self::TokenExpired,
        Self::Forbidden,
        Self::RowScope,
        Self::MfaRequired,
        Self::NotFound,
        Self::MethodNotAllowed,
        Self::RequestTimeout,
        Self::PayloadTooLarge,
        Self::UriTooLong,
        Self::UnsupportedMedia,
        Self::InventoryShortage,
        Self::SkuNotSellable,
        Self::CouponInvalid,
        Self::CouponExhausted,
        Self::CouponLocked,
        Self::PriceChanged,
        Self::QuoteStale,
        Self::PurchaseCapExceeded,
        Self::PresaleQuotaExceeded,
        Self::PresaleMixed,
        Self::FieldInvalid,
        Self::CheckoutRule,
        Self::NotDeliverable,
        Self::PaymentMethodUnavailable,
        Self::RefundExceedsCaptured,
        Self::RefundInProgress,
        Self::PaymentDisputed,
        Self::ReservationExpired,
        Self::ReservationNotHeld,
        Self::DuplicateTrackingNo,
        Self::DuplicateOptions,
        Self::RefundWindowClosed,
        Self::QuantityExceeded,
        Self::NotReturnable,
        Self::AftersaleOpen,
        Self::AgentStockShortage,
        Self::FourEyesRequired,
        Self::SignatureInvalid,
        Self::TimestampOutOfRange,
        Self::ProviderError,
        Self::ProviderUnavailable,
        Self::QueueRequired,
        Self::ConsentRequired,
        Self::InvalidTransition,
        Self::IdempotencyInFlight,
        Self::DuplicateExternalId,
        Self::InsufficientBalance,
        Self::WithdrawalLimit,
        Self::WithdrawalBelowMin,
        Self::WithdrawalLocked,
        Self::CurrencyMismatch,
        Self::LimitExceeded,
        Self::InUse,
        Self::ParentCycle,
        Self::AgentAlreadyBound,
        Self::WouldLoseQuorum,
        Self::NodeIdReused,
        Self::ConfigChangeInProgress,
        Self::UpgradeBlocked,
        Self::KeyChangeBlocked,
        Self::BackupRefused,
        Self::MailUnavailable,
        Self::LinkExpired,
        Self::SignInUnavailable,
        Self::SignInCodeInvalid,
        Self::CursorExpired,
        Self::AsOfOutOfRange,
        Self::FeedTruncated,
        Self::HistoryChanged,
        Self::VersionMismatch,
        Self::IdempotencyKeyReused,
        Self::PreconditionRequired,
        Self::RateLimited,
        Self::Internal,
        Self::NoQuorum,
        Self::NoLeader,
        Self::Overloaded,
        Self::StaleRead,
        Self::Syncing,
        Self::ArchiveUnavailable,
        Self::Upgrading,
        Self::QuoteChanged,
        Self::RatesUnavailable,
        Self::Maintenance,
        Self::OutcomeUnknown,
        Self::DiskGuard,
    ];

    /// Returns the HTTP status, the code and the English title.
    fn row(self) -> (u16, &'static str, &'static str) {
        match self {
            Self::ValidationFailed => (400, "VALIDATION_FAILED", "The request is invalid"),
            Self::UnknownParameter => (400, "UNKNOWN_PARAMETER", "Unknown query parameter"),
            Self::UnknownField => (400, "UNKNOWN_FIELD", "Unknown field"),
            Self::MalformedJson => (400, "MALFORMED_JSON", "The body is not valid JSON"),
            Self::IdempotencyKeyMissing => (400, "IDEMPOTENCY_KEY_MISSING", "The Idempotency-Key header is missing"),
            Self::IdempotencyKeyInvalid => (400, "IDEMPOTENCY_KEY_INVALID", "The Idempotency-Key header is invalid"),
            Self::Unauthenticated => (401, "UNAUTHENTICATED", "A valid bearer key is required"),
            Self::TokenExpired => (401, "TOKEN_EXPIRED", "The access token has expired"),
            Self::Forbidden => (403, "FORBIDDEN", "The bearer key does not allow this request"),
            Self::RowScope => (403, "ROW_SCOPE", "The bearer key may only use the data of one customer"),
            Self::MfaRequired => (403, "MFA_REQUIRED", "A one-time password is required"),
            Self::NotFound => (404, "NOT_FOUND", "Not found"),
            Self::MethodNotAllowed => (405, "METHOD_NOT_ALLOWED", "Method not allowed"),
            Self::RequestTimeout => (408, "REQUEST_TIMEOUT", "The body did not arrive in time"),
            Self::PayloadTooLarge => (413, "PAYLOAD_TOO_LARGE", "The body is too large"),
            Self::UriTooLong => (414, "URI_TOO_LONG", "The path and query are too long"),
            Self::UnsupportedMedia => (415, "UNSUPPORTED_MEDIA", "The format of the body is not supported"),
            Self::InventoryShortage => (409, "INVENTORY_SHORTAGE", "Not enough stock"),
            Self::SkuNotSellable => (409, "SKU_NOT_SELLABLE", "The SKU is not for sale"),
            Self::CouponInvalid => (409, "COUPON_INVALID", "The coupon is invalid"),
            Self::CouponExhausted => (409, "COUPON_EXHAUSTED", "No more coupons can be claimed"),
            Self::CouponLocked => (409, "COUPON_LOCKED", "An unpaid order uses the coupon"),
            Self::PriceChanged => (409, "PRICE_CHANGED", "The total has changed"),
            Self::QuoteStale => (409, "QUOTE_STALE", "The cart has changed"),
            Self::PurchaseCapExceeded => (409, "PURCHASE_CAP_EXCEEDED", "The purchase limit is reached"),
            Self::PresaleQuotaExceeded => (409, "PRESALE_QUOTA_EXCEEDED", "The presale is sold out"),
            Self::PresaleMixed => (409, "PRESALE_MIXED", "A presale must be ordered separately"),
            Self::FieldInvalid => (409, "FIELD_INVALID", "An own field is missing, or cannot have this value"),
            Self::CheckoutRule => (409, "CHECKOUT_RULE", "A rule of the shop rejects the order"),
            Self::NotDeliverable => (409, "NOT_DELIVERABLE", "The order cannot be shipped to this address"),
            Self::PaymentMethodUnavailable => {
                (409, "PAYMENT_METHOD_UNAVAILABLE", "This payment method is not available")
            }
            Self::RefundExceedsCaptured => {
                (409, "REFUND_EXCEEDS_CAPTURED", "The refund exceeds what is left of the payment")
            }
            Self::RefundInProgress => (409, "REFUND_IN_PROGRESS", "Another refund of this order waits for approval"),
            Self::PaymentDisputed => (409, "PAYMENT_DISPUTED", "The payment of this order is disputed"),
            Self::ReservationExpired => (409, "RESERVATION_EXPIRED", "The reservation has expired"),
            Self::ReservationNotHeld => (409, "RESERVATION_NOT_HELD", "The reservation no longer holds stock"),
            Self::DuplicateTrackingNo => (409, "DUPLICATE_TRACKING_NO", "Another shipment has this tracking number"),
            Self::DuplicateOptions => (409, "DUPLICATE_OPTIONS", "Two variants have the same options"),
            Self::RefundWindowClosed => (409, "REFUND_WINDOW_CLOSED", "The time for after-sales requests is over"),
            Self::QuantityExceeded => (409, "QUANTITY_EXCEEDED", "Fewer units are left than requested"),
            Self::NotReturnable => (409, "NOT_RETURNABLE", "The item cannot be returned"),
            Self::AftersaleOpen => (409, "AFTERSALE_OPEN", "The order has an open after-sales case"),
            Self::AgentStockShortage => (409, "AGENT_STOCK_SHORTAGE", "The agent has too few units"),
            Self::FourEyesRequired => (403, "FOUR_EYES_REQUIRED", "Another person must approve this"),
            Self::SignatureInvalid => (401, "SIGNATURE_INVALID", "The signature is not valid"),
            Self::TimestampOutOfRange => (401, "TIMESTAMP_OUT_OF_RANGE", "The signed time is too far from now"),
            Self::ProviderError => (502, "PROVIDER_ERROR", "The provider has rejected the request"),
            Self::ProviderUnavailable => (502, "PROVIDER_UNAVAILABLE", "The provider is not available"),
            Self::QueueRequired => (429, "QUEUE_REQUIRED", "The flash sale has a queue"),
            Self::ConsentRequired => (422, "CONSENT_REQUIRED", "The terms must be accepted"),
            Self::InvalidTransition => (409, "INVALID_TRANSITION", "The current status does not allow this request"),
            Self::IdempotencyInFlight => {
                (409, "IDEMPOTENCY_IN_FLIGHT", "The first request with this key is still in progress")
            }
            Self::DuplicateExternalId => (409, "DUPLICATE_EXTERNAL_ID", "The code is already in use"),
            Self::InsufficientBalance => (409, "INSUFFICIENT_BALANCE", "Insufficient balance"),
            Self::WithdrawalLimit => (409, "WITHDRAWAL_LIMIT", "The withdrawal exceeds a limit"),
            Self::WithdrawalBelowMin => (409, "WITHDRAWAL_BELOW_MIN", "The withdrawal is below the minimum"),
            Self::WithdrawalLocked => (409, "WITHDRAWAL_LOCKED", "The withdrawal cannot be paid now"),
            Self::CurrencyMismatch => (409, "CURRENCY_MISMATCH", "The currencies differ"),
            Self::LimitExceeded => (409, "LIMIT_EXCEEDED", "The request would exceed a limit"),
            Self::InUse => (409, "IN_USE", "Other resources still use this one"),
            Self::ParentCycle => (409, "PARENT_CYCLE", "A resource cannot be below itself"),
            Self::AgentAlreadyBound => (409, "AGENT_ALREADY_BOUND", "The customer already has an agent, or is one"),
            Self::WouldLoseQuorum => (409, "WOULD_LOSE_QUORUM", "The cluster would lose its quorum"),
            Self::NodeIdReused => (409, "NODE_ID_REUSED", "The node id was used before"),
            Self::ConfigChangeInProgress => {
                (409, "CONFIG_CHANGE_IN_PROGRESS", "Another membership change is in progress")
            }
            Self::UpgradeBlocked => (409, "UPGRADE_BLOCKED", "The upgrade cannot be finished yet"),
            Self::KeyChangeBlocked => (409, "KEY_CHANGE_BLOCKED", "The keys cannot be changed yet"),
            Self::BackupRefused => (409, "BACKUP_REFUSED", "The backups cannot be used for this"),
            Self::MailUnavailable => (409, "MAIL_UNAVAILABLE", "The shop cannot send e-mail"),
            Self::LinkExpired => (410, "LINK_EXPIRED", "The link has expired or was used"),
            Self::SignInUnavailable => (409, "SIGN_IN_UNAVAILABLE", "The shop does not offer this way to sign in"),
            Self::SignInCodeInvalid => (409, "SIGN_IN_CODE_INVALID", "The code is wrong, used or expired"),
            Self::CursorExpired => (410, "CURSOR_EXPIRED", "The cursor has expired"),
            Self::AsOfOutOfRange => (410, "AS_OF_OUT_OF_RANGE", "The history does not reach back that far"),
            Self::FeedTruncated => (410, "FEED_TRUNCATED", "The requested part of the feed was deleted"),
            Self::HistoryChanged => (410, "HISTORY_CHANGED", "The history of the cluster has changed"),
            Self::VersionMismatch => (412, "VERSION_MISMATCH", "The resource has changed since it was read"),
            Self::IdempotencyKeyReused => {
                (422, "IDEMPOTENCY_KEY_REUSED", "The idempotency key was used for a different request")
            }
            Self::PreconditionRequired => (428, "PRECONDITION_REQUIRED", "The If-Match header is missing"),
            Self::RateLimited => (429, "RATE_LIMITED", "Too many attempts; wait a moment"),
            Self::Internal => (500, "INTERNAL", "Internal error"),
            Self::NoQuorum => (503, "NO_QUORUM", "No majority of the nodes can be reached"),
            Self::NoLeader => (503, "NO_LEADER", "There is no leader at the moment"),
            Self::Overloaded => (503, "OVERLOADED", "The node cannot accept the request at the moment"),
            Self::StaleRead => (503, "STALE_READ", "The data of this node is not recent enough"),
            Self::ArchiveUnavailable => (503, "ARCHIVE_UNAVAILABLE", "Archived events cannot be read at the moment"),
            Self::Syncing => (503, "SYNCING", "The node is still catching up"),
            Self::Upgrading => (503, "UPGRADING", "The cluster is being upgraded"),
            Self::QuoteChanged => (503, "QUOTE_CHANGED", "The order has changed while its rates were requested"),
            Self::RatesUnavailable => (503, "RATES_UNAVAILABLE", "The shipping fee or the tax cannot be determined"),
            Self::Maintenance => (503, "MAINTENANCE", "The shop is under maintenance; try again later"),
            Self::OutcomeUnknown => (504, "OUTCOME_UNKNOWN", "The outcome is unknown; retry with the same key"),
            Self::DiskGuard => (507, "DISK_GUARD", "The shop cannot save anything new at the moment; try again later"),
        }
    }

    /// Returns the code with this name.
    pub fn find(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|code| code.as_str() == name)
    }

    pub fn status(self) -> StatusCode {
        StatusCode::from_u16(self.row().0).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    pub fn as_str(self) -> &'static str {
        self.row().1
    }

    /// A short English title.
    pub fn title(self) -> &'static str {
        self.row().2
    }

    /// Returns the message for the user of a client, in the given language.
    pub fn message(self, language: &Language) -> &str {
        language.text(TextArea::Errors, self.title())
    }

    /// Whether the same request may succeed later without any change to it.
    pub fn retryable(self) -> bool {
        matches!(
            self,
            Self::RateLimited
                | Self::IdempotencyInFlight
                | Self::ConfigChangeInProgress
                | Self::RequestTimeout
                | Self::Internal
                | Self::NoQuorum
                | Self::NoLeader
                | Self::Overloaded
                | Self::StaleRead
                | Self::Syncing
                | Self::ArchiveUnavailable
                | Self::Upgrading
                | Self::QuoteChanged
                | Self::RatesUnavailable
                | Self::Maintenance
                | Self::ProviderError
                | Self::ProviderUnavailable
                | Self::OutcomeUnknown
                | Self::DiskGuard
        )
    }
}
