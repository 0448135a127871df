//! An order: what was bought, at which prices, and the steps it has gone through.
//!
//! ```text
//!    ┌─▶ DEPOSIT_PAID ─▶ AWAITING_BALANCE ─┐
//! CREATED ───────────────────────────────▶ PAID ─┬─▶ SHIPPED ─▶ (DELIVERED) ─▶ COMPLETED ─▶ CLOSED
//!    └─▶ CONFIRMED (cash on delivery) ───────────┘
//!
//! PAID, CONFIRMED ◀─▶ ON_HOLD            any status before SHIPPED ─▶ (REFUNDING) ─▶ CANCELLED
//! ```
//!
//! Invariants: an order makes only the transitions of [`Order::transitions`], and never receives
//! more than its total. A late timer never expires an order that was paid in time, because the same
//! entity decides both and the first one in the log wins. Steps and parts are only ever added, so
//! every earlier version can be restored.

mod command;
mod decide;
mod entity;
mod event;
mod parts;
mod payment;
mod progress;
mod settlement;
mod state;
mod status;

pub use command::{OrderAction, OrderCommand, OrderRefusal, StaffOrderAction};
pub use decide::{REVISIONS_MAX, STAFF_STEPS_MAX};
pub use event::OrderEvent;
pub use parts::{
    Holdings, LINE_PICTURES_LEVEL, LINES_MAX, Line, LinePictures, Overtimes, Part, ShippingDetails, StaffNote,
};
pub use payment::{Instalment, PaymentMethod, PaymentReceipt, PaymentRequest, Provider};
pub use settlement::Settlement;
pub use state::{Order, Step};
pub use status::{Cause, OrderStatus};
