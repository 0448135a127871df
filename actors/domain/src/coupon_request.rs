//! Requests that issue and revoke coupons. Orders lock and redeem them.

use serde::{Deserialize, Serialize};

use crate::{
    document::SELLING_LEVEL,
    id::{AccountId, Uid},
    pricing::Coupon,
};

/// A secret from which the codes of printed coupons are derived. It is never stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CodeSeed(pub [u8; 32]);

impl CodeSeed {
    /// Returns the code of a printed coupon. Anybody who knows it can use it, so it has 80 random
    /// bits, twice as many as that of a coupon with an owner.
    pub fn printed_code(&self, batch_code: &str, coupon: Uid) -> String {
        let Uid(random) = Uid::hash_of(&[&self.0[..], &coupon.0.to_be_bytes()].concat());
        Coupon::code_from(&Coupon::code_from(batch_code, random), random >> 64)
    }
}

/// Sent between nodes: append only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CouponRequest {
    /// Creates a batch together with its printed coupons.
    CreateBatch {
        /// The batch as JSON.
        content: String,
        seed: CodeSeed,
    },
    /// Adds coupons without an owner to a batch.
    Print { batch: Uid, count: u32, seed: CodeSeed },
    /// Issues a coupon to a customer.
    Claim {
        batch_code: String,
        customer: AccountId,
        /// Whether the batch may be one that is not public.
        is_by_staff: bool,
    },
    /// Revokes a coupon that is available.
    Revoke { coupon: Uid, reason: String },
}

impl CouponRequest {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::CreateBatch { .. } | Self::Print { .. } | Self::Claim { .. } | Self::Revoke { .. } => SELLING_LEVEL,
        }
    }
}
