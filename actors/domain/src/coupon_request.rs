//! Requests that issue and revoke coupons. Orders lock and redeem them.

use serde::{Deserialize, Serialize};

use crate::id::{AccountId, Uid};

/// Maximum number of codes that one request prints, so that all of them fit into one log entry.
pub const PRINTED_CODES_MAX: u64 = 1_000;

/// A secret from which the codes of new coupons are derived. It is never stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CodeSeed(pub [u8; 32]);

impl CodeSeed {
    /// Returns a number for the code of a coupon, which other codes and ids do not reveal.
    pub fn random(&self, coupon: Uid) -> u128 {
        Uid::hash_of(&[&self.0[..], &coupon.0.to_be_bytes()].concat()).0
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
    Print { batch: Uid, count: u64, seed: CodeSeed },
    /// Issues a coupon to a customer.
    Claim {
        batch_code: String,
        customer: AccountId,
        /// Whether the batch may be one that is not public.
        is_by_staff: bool,
        seed: CodeSeed,
    },
    /// Revokes a coupon that is available.
    Revoke { coupon: Uid, reason: String },
}
