//! An order: what was bought, at which prices, and the steps it has gone through.
//!
//! ```text
//!    ┌─▶ DEPOSIT_PAID ─▶ AWAITING_BALANCE ─┐
//! CREATED ───────────────────────────────▶ PAID ─┬─▶ SHIPPED ─▶ (DELIVERED) ─▶ COMPLETED ─▶ CLOSED
//!    └─▶ CONFIRMED (cash on delivery) ───────────┘
//!
//! PAID, CONFIRMED ◀─▶ ON_HOLD            any status before SHIPPED ─▶ (REFUNDING) ─▶ CANCELLED
//! CREATED ◀─▶ PAYING                     any status from SHIPPED   ─▶ (REFUNDING) ─▶ REFUNDED
//! ```
//!
//! `PAYING` continues like `CREATED`, and so does an expired order whose payment arrives late.
//! Between its first and its last parcel, an order is `PARTIALLY_SHIPPED`. It can then be held and
//! refunded, but no longer cancelled. A `PAID` order that keeps its fee and none of its units becomes
//! `CLOSED`, and can still be cancelled.
//!
//! Invariants: an order makes only these transitions, never receives more than its total, and never
//! refunds more than it has received. A late timer never expires an order that was paid in time,
//! because the same entity decides both and the first one in the log wins. Steps and parts are only
//! ever added, so every earlier version can be restored.

mod added_steps;
mod additions;
mod agents;
mod balance;
mod cash_on_delivery;
mod command;
mod commissions;
mod decide;
mod decide_case;
mod decide_parcel;
mod decide_payment;
mod decide_receipt;
mod decide_reduction;
mod decide_refund;
mod decide_reversal;
mod decision;
mod entity;
mod event;
mod gift_cards;
mod goods;
mod goods_check;
mod held_stock;
mod hold_reason;
mod holds;
mod kept_benefits;
mod last_change;
mod late_money;
mod line_progress;
mod origins;
mod own_fields;
mod part_effect;
mod parts;
mod payment;
mod personalised_stock;
mod progress;
mod received_stock;
mod reduced;
mod reduction;
mod refund_calculation;
mod refund_shares;
mod replacement;
mod sale_booking;
mod savings;
mod settlement;
mod shortfalls;
mod state;
mod status;
mod tax_correction;
mod taxes;
mod terms_dates;
mod unpaid;
mod unsold;
mod used_limits;
mod won_dispute;

pub use additions::AdditionStep;
pub use agents::{AgentCredit, LevelAgent, OrderAgents};
pub use command::{OrderAction, OrderCommand, OrderCorrection, OrderRefusal, ParcelRequest, Removal, StaffOrderAction};
pub use commissions::{LevelCommission, LineCommission};
pub use decide::REVISIONS_MAX;
pub use decide_payment::ATTEMPTS_MAX;
pub use decide_refund::REFUNDS_MAX;
pub use decide_reversal::disputed;
pub use decision::STAFF_STEPS_MAX;
pub use event::OrderEvent;
pub use gift_cards::GiftCardObstacle;
pub use goods::{CaseHold, CaseUnits, LineUnits, Parcel, Replaces, Withdrawn};
pub use hold_reason::{HoldReason, ShortfallMark, ShortfallSource};
pub use last_change::changes_sale;
pub use late_money::transit_deadline_ms;
pub use line_progress::LineProgress;
pub use part_effect::PartEffect;
pub use parts::{
    Holdings, LINE_PICTURES_LEVEL, LINES_MAX, Line, LinePictures, Overtimes, Part, ShippingDetails, StaffNote,
    VisitorOrder,
};
pub use payment::{
    CapturedPayment, Instalment, OfferedCard, OpenAttempt, OrderPayout, OrderRefund, PaidOut, PaymentMethod,
    PaymentReceipt, PaymentRequest, Provider, ReceiptSource, RefundOrder, ReversalMark,
};
pub use reduction::Reduction;
pub use refund_calculation::Refundable;
pub use refund_shares::{LineShare, RefundScope, RefundShares, Share};
pub use sale_booking::SaleBooking;
pub use savings::{Savings, unpriced_units};
pub use settlement::Settlement;
pub use state::{Order, Step};
pub use status::{Cause, OrderStatus};
pub use tax_correction::{TaxObstacle, TaxPlan, TaxedCharge};
pub use terms_dates::{TermsDate, TermsDates};

/// Maximum number of tags of one order.
pub const ORDER_TAGS_MAX: usize = 20;
pub const ORDER_TAG_CHARS_MAX: usize = 40;
