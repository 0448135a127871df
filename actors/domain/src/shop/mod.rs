//! What concerns the shop as a whole.

mod abandoned;
mod checkout;
mod export;
mod language;
mod link;
mod payment_choice;
mod queue_place;
mod redirect;
mod settings;
mod setup;
mod visitors;

pub use abandoned::{AbandonedHolds, HeldSupply, network_holds_too_much};
pub use checkout::CheckoutSettings;
pub use export::Export;
pub use language::{OfferedLanguages, ShopLanguage};
pub use link::WebLink;
pub use payment_choice::{MethodObstacle, PaymentCase};
pub use queue_place::{QUEUE_WAIT_S_MAX, QueuePlace};
pub use redirect::{FIXED_PAGES, REDIRECT_HOPS_MAX, Redirect};
pub use settings::{GeneralSettings, ORDER_OVERTIME_MAX, ORDER_OVERTIME_MIN, Rounding};
pub use setup::{PROTECTED, ProtectedSettings, ProtectionValue, ShopSetup, show_protections};
pub use visitors::{DeliveryGap, SHORT_HOLD_MS, ShippedGoods, UNPAID_ORDERS_MAX, VisitorRules, too_many_unpaid};
