//! Where stock is kept, and how it is sold.

mod alert;
mod alert_settings;
mod allocation;
mod check;
mod check_books;
mod distance;
mod location;
mod policy;
mod request;
mod reservation;
mod safety;
mod safety_formula;
mod settings;
mod shortfall;
mod transfer;
mod transfer_moves;
mod transfer_request;

pub use alert::{AlertAction, AlertStatus, AlertType, StockAlert};
pub use alert_settings::AlertSettings;
pub use allocation::{LocationRanking, UnitsDifference};
pub use check::{
    CheckAction, CheckResult, CheckStatus, FigureSource, StockCheck, StockDifference, StockFigure, StockRepair,
};
pub use check_books::{DIFFERENCES_LISTED_MAX, StockBooks, StockSums};
pub use location::{LOCATION_CODE_CHARS_MAX, Location, LocationPlace};
pub use policy::{BUNDLE_COMPONENTS_MAX, BundleComponent, SkuPolicies, SkuPolicy, units_of};
pub use request::StockRequest;
pub use reservation::{
    NewReservation, RESERVATION_OWNERS, Reservation, ReservationAction, ReservationRequest, ReservationStatus,
};
pub use safety::{SAFETY_DAYS_MAX, SafetyLevel, SafetyMode, SafetyPolicy, WINDOW_DAYS_DEFAULT, WINDOW_DAYS_MIN};
pub use safety_formula::{SERVICE_LEVELS, service_factor};
pub use settings::{AllocationStrategy, DefaultLocation, StockSettings};
pub use shortfall::{MissingUnits, StockShortfall};
pub use transfer::{Transfer, TransferAction, TransferStatus};
pub use transfer_request::{NewTransfer, TransferCommand, TransferStep, TransferredUnits};
