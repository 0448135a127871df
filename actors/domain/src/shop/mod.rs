//! What concerns the shop as a whole.

mod abandoned;
mod applied_country;
mod checkout;
mod consumer_rules;
mod country_settings;
mod first_rules;
mod front_end;
mod invoice_terms;
mod language;
mod language_file;
mod link;
mod maintenance;
mod names;
mod opening;
mod order_numbers;
mod payment_choice;
mod queue_place;
mod script;
mod settings;
mod setup;
mod visitors;
mod web;

pub use abandoned::{AbandonedHolds, HeldSupply, network_holds_too_much};
pub use applied_country::{AppliedCountry, CountryRequest, CountrySource, CountryValues};
pub use checkout::CheckoutSettings;
pub use consumer_rules::{ConsumerRules, PRIOR_PRICE_DAYS_MAX, WithdrawalRight};
pub use country_settings::{CountryDifference, CountrySettings};
pub use first_rules::{FlatFee, HomeTax, ManualPayment};
pub use front_end::FrontEnd;
pub use invoice_terms::InvoiceTerms;
pub use language::{OfferedLanguages, ShopLanguage};
pub use language_file::LanguageFile;
pub use link::{KEY_PARAMETERS_MAX, WebLink};
pub use maintenance::{MaintenanceAction, MaintenancePlan, MaintenanceWindow};
pub use names::TranslatedNames;
pub use opening::{OpeningMode, OpeningSettings};
pub use order_numbers::{
    FIRST_ORDER_NUMBER, NumberingChange, ORDER_NUMBER_START_MAX, ORDER_PREFIX_CHARS_MAX, OrderNumbering, bare_number,
};
pub use payment_choice::{MethodObstacle, PaymentCase};
pub use queue_place::{QUEUE_WAIT_S_MAX, QueuePlace};
pub use script::{OWN_SOURCE_CHARS_MAX, ScriptPurpose, ScriptService, ShopCss, ShopScript};
pub use settings::{GeneralSettings, ORDER_OVERTIME_MAX, ORDER_OVERTIME_MIN, Rounding};
pub use setup::{PROTECTED, ProtectedSettings, ProtectionValue, ShopSetup, protection_names, show_protections};
pub use visitors::{DeliveryGap, SHORT_HOLD_MS, ShippedGoods, UNPAID_ORDERS_MAX, VisitorRules, too_many_unpaid};
pub use web::{ConsoleSettings, WebRules};
