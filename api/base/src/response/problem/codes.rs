//! The table of codes. Only this file assigns HTTP status codes to them.

use http::StatusCode;

use crate::request::language::Language;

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
    /// A maintenance window is active.
    Maintenance,
    /// The write was not confirmed in time. It may have been applied, or may still be.
    OutcomeUnknown,
    /// Too little disk space is left for new writes.
    DiskGuard,
}

impl Code {
    /// All codes, for the documentation and the tests.
    pub const ALL: [Self; 89] = [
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
        Self::Maintenance,
        Self::OutcomeUnknown,
        Self::DiskGuard,
    ];

    /// Returns the HTTP status, the code, the English title and the Chinese message.
    fn row(self) -> (u16, &'static str, &'static str, &'static str) {
        match self {
            Self::ValidationFailed => (400, "VALIDATION_FAILED", "The request is invalid", "请求参数无效"),
            Self::UnknownParameter => (400, "UNKNOWN_PARAMETER", "Unknown query parameter", "未知的查询参数"),
            Self::UnknownField => (400, "UNKNOWN_FIELD", "Unknown field", "未知字段"),
            Self::MalformedJson => (400, "MALFORMED_JSON", "The body is not valid JSON", "请求体不是有效的 JSON"),
            Self::IdempotencyKeyMissing => {
                (400, "IDEMPOTENCY_KEY_MISSING", "The Idempotency-Key header is missing", "缺少幂等键")
            }
            Self::IdempotencyKeyInvalid => {
                (400, "IDEMPOTENCY_KEY_INVALID", "The Idempotency-Key header is invalid", "幂等键无效")
            }
            Self::Unauthenticated => (401, "UNAUTHENTICATED", "A valid bearer key is required", "未认证"),
            Self::TokenExpired => (401, "TOKEN_EXPIRED", "The access token has expired", "登录令牌已过期"),
            Self::Forbidden => (403, "FORBIDDEN", "The bearer key does not allow this request", "无权访问"),
            Self::RowScope => {
                (403, "ROW_SCOPE", "The bearer key may only use the data of one customer", "只能访问一位客户的数据")
            }
            Self::MfaRequired => (403, "MFA_REQUIRED", "A one-time password is required", "需要动态验证码"),
            Self::NotFound => (404, "NOT_FOUND", "Not found", "未找到"),
            Self::MethodNotAllowed => (405, "METHOD_NOT_ALLOWED", "Method not allowed", "不支持的请求方法"),
            Self::RequestTimeout => (408, "REQUEST_TIMEOUT", "The body did not arrive in time", "请求超时"),
            Self::PayloadTooLarge => (413, "PAYLOAD_TOO_LARGE", "The body is too large", "请求体过大"),
            Self::UriTooLong => (414, "URI_TOO_LONG", "The path and query are too long", "请求地址过长"),
            Self::UnsupportedMedia => {
                (415, "UNSUPPORTED_MEDIA", "The format of the body is not supported", "不支持的请求体格式")
            }
            Self::InventoryShortage => (409, "INVENTORY_SHORTAGE", "Not enough stock", "库存不足"),
            Self::SkuNotSellable => (409, "SKU_NOT_SELLABLE", "The SKU is not for sale", "商品不可售"),
            Self::CouponInvalid => (409, "COUPON_INVALID", "The coupon is invalid", "优惠券无效"),
            Self::CouponExhausted => {
                (409, "COUPON_EXHAUSTED", "No more coupons can be claimed", "优惠券已领完或已达领取上限")
            }
            Self::CouponLocked => (409, "COUPON_LOCKED", "An unpaid order uses the coupon", "优惠券已被待支付订单占用"),
            Self::PriceChanged => (409, "PRICE_CHANGED", "The total has changed", "价格已变动"),
            Self::QuoteStale => (409, "QUOTE_STALE", "The cart has changed", "购物车已变动"),
            Self::PurchaseCapExceeded => {
                (409, "PURCHASE_CAP_EXCEEDED", "The purchase limit is reached", "超出限购数量")
            }
            Self::PresaleQuotaExceeded => (409, "PRESALE_QUOTA_EXCEEDED", "The presale is sold out", "预售名额不足"),
            Self::PresaleMixed => (409, "PRESALE_MIXED", "A presale must be ordered separately", "预售商品须单独下单"),
            Self::NotDeliverable => {
                (409, "NOT_DELIVERABLE", "The order cannot be shipped to this address", "无法配送至该地址")
            }
            Self::PaymentMethodUnavailable => {
                (409, "PAYMENT_METHOD_UNAVAILABLE", "This payment method is not available", "该支付方式不可用")
            }
            Self::RefundExceedsCaptured => {
                (409, "REFUND_EXCEEDS_CAPTURED", "The refund exceeds what is left of the payment", "退款超出可退金额")
            }
            Self::RefundInProgress => {
                (409, "REFUND_IN_PROGRESS", "Another refund of this order waits for approval", "该订单有待审批的退款")
            }
            Self::PaymentDisputed => {
                (409, "PAYMENT_DISPUTED", "The payment of this order is disputed", "该订单的付款存在争议")
            }
            Self::ReservationExpired => (409, "RESERVATION_EXPIRED", "The reservation has expired", "库存预留已过期"),
            Self::ReservationNotHeld => {
                (409, "RESERVATION_NOT_HELD", "The reservation no longer holds stock", "库存预留已结束")
            }
            Self::DuplicateTrackingNo => {
                (409, "DUPLICATE_TRACKING_NO", "Another shipment has this tracking number", "运单号已被使用")
            }
            Self::DuplicateOptions => {
                (409, "DUPLICATE_OPTIONS", "Two variants have the same options", "两个规格的选项相同")
            }
            Self::RefundWindowClosed => {
                (409, "REFUND_WINDOW_CLOSED", "The time for after-sales requests is over", "已超过售后期限")
            }
            Self::QuantityExceeded => {
                (409, "QUANTITY_EXCEEDED", "Fewer units are left than requested", "数量超出剩余数量")
            }
            Self::NotReturnable => (409, "NOT_RETURNABLE", "The item cannot be returned", "该商品不支持退换"),
            Self::AftersaleOpen => {
                (409, "AFTERSALE_OPEN", "The order has an open after-sales case", "该订单有处理中的售后")
            }
            Self::AgentStockShortage => (409, "AGENT_STOCK_SHORTAGE", "The agent has too few units", "代理商库存不足"),
            Self::FourEyesRequired => (403, "FOUR_EYES_REQUIRED", "Another person must approve this", "需要另一人审批"),
            Self::SignatureInvalid => (401, "SIGNATURE_INVALID", "The signature is not valid", "签名无效"),
            Self::TimestampOutOfRange => {
                (401, "TIMESTAMP_OUT_OF_RANGE", "The signed time is too far from now", "时间戳超出范围")
            }
            Self::ProviderError => (502, "PROVIDER_ERROR", "The provider has rejected the request", "服务商拒绝了请求"),
            Self::ProviderUnavailable => {
                (502, "PROVIDER_UNAVAILABLE", "The provider is not available", "服务商暂时不可用")
            }
            Self::QueueRequired => (429, "QUEUE_REQUIRED", "The flash sale has a queue", "请先排队"),
            Self::ConsentRequired => (422, "CONSENT_REQUIRED", "The terms must be accepted", "请先同意条款"),
            Self::InvalidTransition => {
                (409, "INVALID_TRANSITION", "The current status does not allow this request", "当前状态不允许此操作")
            }
            Self::IdempotencyInFlight => (
                409,
                "IDEMPOTENCY_IN_FLIGHT",
                "The first request with this key is still in progress",
                "相同幂等键的请求正在处理",
            ),
            Self::DuplicateExternalId => (409, "DUPLICATE_EXTERNAL_ID", "The code is already in use", "编码已存在"),
            Self::InsufficientBalance => (409, "INSUFFICIENT_BALANCE", "Insufficient balance", "余额不足"),
            Self::WithdrawalLimit => (409, "WITHDRAWAL_LIMIT", "The withdrawal exceeds a limit", "超出提现限额"),
            Self::WithdrawalBelowMin => {
                (409, "WITHDRAWAL_BELOW_MIN", "The withdrawal is below the minimum", "低于最低提现金额")
            }
            Self::WithdrawalLocked => {
                (409, "WITHDRAWAL_LOCKED", "The withdrawal cannot be paid now", "该提现暂时无法打款")
            }
            Self::CurrencyMismatch => (409, "CURRENCY_MISMATCH", "The currencies differ", "币种不一致"),
            Self::LimitExceeded => (409, "LIMIT_EXCEEDED", "The request would exceed a limit", "超出上限"),
            Self::InUse => (409, "IN_USE", "Other resources still use this one", "仍在使用中，无法删除"),
            Self::ParentCycle => (409, "PARENT_CYCLE", "A resource cannot be below itself", "不能移动到自身或其下级"),
            Self::AgentAlreadyBound => (
                409,
                "AGENT_ALREADY_BOUND",
                "The customer already has an agent, or is one",
                "该客户已绑定代理，或本身已是代理",
            ),
            Self::WouldLoseQuorum => {
                (409, "WOULD_LOSE_QUORUM", "The cluster would lose its quorum", "集群将失去多数派")
            }
            Self::NodeIdReused => (409, "NODE_ID_REUSED", "The node id was used before", "节点编号已被使用"),
            Self::ConfigChangeInProgress => {
                (409, "CONFIG_CHANGE_IN_PROGRESS", "Another membership change is in progress", "成员变更正在进行")
            }
            Self::UpgradeBlocked => (409, "UPGRADE_BLOCKED", "The upgrade cannot be finished yet", "升级尚不能完成"),
            Self::KeyChangeBlocked => (409, "KEY_CHANGE_BLOCKED", "The keys cannot be changed yet", "密钥尚不能更换"),
            Self::BackupRefused => (409, "BACKUP_REFUSED", "The backups cannot be used for this", "备份无法用于此操作"),
            Self::MailUnavailable => (409, "MAIL_UNAVAILABLE", "The shop cannot send e-mail", "店铺无法发送电子邮件"),
            Self::LinkExpired => (410, "LINK_EXPIRED", "The link has expired or was used", "链接已过期或已被使用"),
            Self::SignInUnavailable => {
                (409, "SIGN_IN_UNAVAILABLE", "The shop does not offer this way to sign in", "店铺未开通此登录方式")
            }
            Self::SignInCodeInvalid => {
                (409, "SIGN_IN_CODE_INVALID", "The code is wrong, used or expired", "验证码错误或已失效")
            }
            Self::CursorExpired => (410, "CURSOR_EXPIRED", "The cursor has expired", "分页游标已过期"),
            Self::AsOfOutOfRange => {
                (410, "AS_OF_OUT_OF_RANGE", "The history does not reach back that far", "超出历史记录的范围")
            }
            Self::FeedTruncated => {
                (410, "FEED_TRUNCATED", "The requested part of the feed was deleted", "变更记录已被截断")
            }
            Self::HistoryChanged => {
                (410, "HISTORY_CHANGED", "The history of the cluster has changed", "集群历史已变更，请重新同步")
            }
            Self::VersionMismatch => {
                (412, "VERSION_MISMATCH", "The resource has changed since it was read", "版本不一致")
            }
            Self::IdempotencyKeyReused => (
                422,
                "IDEMPOTENCY_KEY_REUSED",
                "The idempotency key was used for a different request",
                "幂等键已用于其他请求",
            ),
            Self::PreconditionRequired => {
                (428, "PRECONDITION_REQUIRED", "The If-Match header is missing", "缺少 If-Match")
            }
            Self::RateLimited => (429, "RATE_LIMITED", "Too many attempts; wait a moment", "尝试过于频繁，请稍后再试"),
            Self::Internal => (500, "INTERNAL", "Internal error", "内部错误"),
            Self::NoQuorum => (503, "NO_QUORUM", "No majority of the nodes can be reached", "多数节点不可用"),
            Self::NoLeader => (503, "NO_LEADER", "There is no leader at the moment", "暂无主节点"),
            Self::Overloaded => (503, "OVERLOADED", "The node cannot accept the request at the moment", "系统繁忙"),
            Self::StaleRead => (503, "STALE_READ", "The data of this node is not recent enough", "数据不够新"),
            Self::ArchiveUnavailable => {
                (503, "ARCHIVE_UNAVAILABLE", "Archived events cannot be read at the moment", "暂时无法读取已归档的事件")
            }
            Self::Syncing => (503, "SYNCING", "The node is still catching up", "节点正在同步"),
            Self::Upgrading => (503, "UPGRADING", "The cluster is being upgraded", "系统正在升级，请稍后重试"),
            Self::Maintenance => {
                (503, "MAINTENANCE", "The shop is under maintenance; try again later", "店铺维护中，请稍后重试")
            }
            Self::OutcomeUnknown => (
                504,
                "OUTCOME_UNKNOWN",
                "The outcome is unknown; retry with the same key",
                "结果未知，请用同一幂等键重试",
            ),
            Self::DiskGuard => (
                507,
                "DISK_GUARD",
                "The shop cannot save anything new at the moment; try again later",
                "店铺暂时无法保存新内容，请稍后重试",
            ),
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
    pub fn message(self, language: Language) -> &'static str {
        match language {
            Language::Chinese => self.row().3,
            Language::English => self.row().2,
        }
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
                | Self::Maintenance
                | Self::ProviderError
                | Self::ProviderUnavailable
                | Self::OutcomeUnknown
                | Self::DiskGuard
        )
    }
}
