//! The values that a problem has in addition to its code.

use agora_domain::{
    OrderStatus, SkuId,
    rejection::{InvalidCoupon, Shortage},
};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::{
    response::{money::MoneyView, text::Text},
    shared::{order_status::Transitions, sku_view::SkuView},
};

/// Every variant is serialized as its fields alone. A [`Self::Coded`] refusal may use the same names
/// for other values, so the schema has only the fields that always mean the same.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(untagged)]
#[schemars(description = "", extend("additionalProperties" = true))]
pub enum Details {
    /// All SKUs without enough stock, and all invalid coupons.
    Shortage {
        /// All SKUs with too few units.
        #[serde(serialize_with = "write_shortages")]
        #[schemars(with = "Vec<ShortageView>")]
        shortages: Vec<Shortage>,
        /// All coupons that do not apply.
        #[serde(serialize_with = "write_coupons")]
        #[schemars(with = "Vec<InvalidCouponView<'static>>")]
        invalid_coupons: Vec<InvalidCoupon>,
    },
    /// All invalid coupons.
    #[schemars(skip)]
    Coupons {
        /// `[{code, reason}]`
        #[serde(serialize_with = "write_coupons")]
        invalid_coupons: Vec<InvalidCoupon>,
    },
    /// The SKUs that do not exist or are not for sale.
    Skus {
        /// The SKUs that cause the rejection.
        #[serde(serialize_with = "write_ids")]
        sku_ids: Vec<SkuId>,
    },
    /// Another object, by id.
    #[schemars(skip)]
    Id {
        /// Kind of the object, such as `account` or `order`.
        kind: &'static str,
        id: String,
    },
    /// A change of status that is not allowed.
    Transition {
        #[schemars(skip)]
        order_no: String,
        /// Current status of the order.
        #[schemars(skip)]
        status: &'static str,
        /// Status that the order was to change to.
        #[schemars(skip)]
        requested: &'static str,
        /// The statuses that the order can reach next.
        #[schemars(with = "Vec<OrderStatus>")]
        allowed_transitions: Transitions,
    },
    /// A resource that was changed since the client read it.
    Version {
        /// With 412: the version that the request names.
        expected_version: u64,
        /// With 412: the version that the resource has.
        current_version: u64,
        /// The resource in its current version.
        #[schemars(skip)]
        current: SkuView,
    },
    /// A SKU code that another SKU already has.
    #[schemars(skip)]
    Duplicate {
        sku_code: String,
        /// Id of the SKU that has the code.
        existing_id: String,
    },
    /// An amount that exceeds the available one.
    #[schemars(skip)]
    Amounts { requested: MoneyView, available: MoneyView },
    /// Two amounts whose currencies differ.
    #[schemars(skip)]
    Currencies { left: MoneyView, right: MoneyView },
    /// A limit that would be exceeded.
    #[schemars(skip)]
    Limit {
        /// Name of the limited value.
        what: String,
        limit: u64,
    },
    /// The range of a feed whose beginning was deleted.
    #[schemars(skip)]
    Feed {
        /// The smallest `after` that the feed can still serve.
        oldest_after: u64,
        /// Index at which the feed ends.
        head_index: u64,
        /// Identity of the cluster's history.
        lineage: String,
        /// Tells the consumer how to continue.
        hint: &'static str,
    },
    /// The history of this cluster, for a consumer that knows another one.
    History {
        /// A more exact cause than `code`, such as `NO_PRICE`.
        reason: &'static str,
        /// Index at which the feed ends.
        head_index: u64,
        /// Identity of the cluster's history.
        lineage: String,
        /// Tells the consumer how to continue.
        hint: &'static str,
    },
    /// The details of a [`agora_domain::document::CodedRefusal`], which contains them as JSON.
    Coded(Value),
    /// The reasons why a node is not ready, or why an upgrade cannot be finished.
    Reasons {
        /// What prevents an upgrade from being finished, or why the node is not ready.
        reasons: Vec<String>,
    },
    /// The state of the rows of a node that cannot provide the requested freshness.
    #[schemars(skip)]
    Progress {
        /// Index of the last applied entry.
        #[serde(skip_serializing_if = "Option::is_none")]
        applied_index: Option<u64>,
        /// Age of the rows in milliseconds.
        #[serde(skip_serializing_if = "Option::is_none")]
        staleness_ms: Option<u64>,
    },
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Shortage")]
pub struct ShortageView {
    sku_id: Text<SkuId>,
    /// Units in all lines of the request together.
    requested: u64,
    /// Units that could still be reserved.
    available: u64,
    /// Always null: the shortage is at the location that the request names, or at all of them.
    location_id: Option<&'static str>,
}

#[derive(Default, Serialize, JsonSchema)]
#[schemars(rename = "InvalidCoupon")]
struct InvalidCouponView<'a> {
    /// The code of the coupon.
    code: &'a str,
    /// The first check that has failed, such as `MIN_SPEND`.
    reason: &'a str,
    /// The minimum that was missed, in units or minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    needed: Option<u64>,
    /// What counts towards `needed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    have: Option<u64>,
    /// The code of the promotion with which it cannot be combined.
    #[serde(skip_serializing_if = "Option::is_none")]
    by: Option<&'a str>,
}

pub fn write_shortages<S: Serializer>(shortages: &[Shortage], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(shortages.iter().map(|short| ShortageView {
        sku_id: Text(short.sku),
        requested: short.requested,
        available: short.available,
        location_id: None,
    }))
}

fn write_coupons<S: Serializer>(coupons: &[InvalidCoupon], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(coupons.iter().map(|coupon| InvalidCouponView {
        code: &coupon.code,
        reason: &coupon.reason,
        ..InvalidCouponView::default()
    }))
}

fn write_ids<S: Serializer>(ids: &[SkuId], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(ids.iter().map(|id| Text(*id)))
}
