//! After-sales cases: refunds without goods, returns, exchanges and claims.
//!
//! A case holds neither money nor stock. Its order records which units it has, refunds move the
//! money, and the replacement of an exchange is an order of its own.
//!
//! A parameter `orders` has the order of the case, then the one that it replaces, and so on.
//!
//! Reading order: `status`, `case`, `opening` (what a buyer may request), `steps`, `payback`.

mod case;
mod exchange;
mod exchange_gains;
mod exchange_prices;
mod grants;
mod inspection;
mod kept_units;
mod loss;
mod opening;
mod payback;
mod request;
mod revocation;
mod settings;
mod shortfall;
mod status;
mod steps;
mod withholding;

pub use self::{
    case::{
        Aftersale, CaseEntry, CaseFlag, CaseLine, CaseRefund, CaseType, ExchangeLine, InspectedUnits, RestockedUnits,
        ReturnParcel,
    },
    exchange::exchange_line,
    exchange_prices::ExchangePrices,
    grants::StepObstacle,
    kept_units::{KeptUnits, UnitsFate},
    loss::{EndedCase, LossAmounts, PurchaseLoss, ShippedOrder},
    opening::{CaseObstacle, ReturnWindow},
    payback::{Payback, line_history},
    request::{
        AftersaleRequest, BUYER, CASE_LINES_MAX, CaseCommand, CaseStep, Disposition, EVIDENCE_MAX, Findings, NewCase,
        NewCaseLine, RefundTerms, SYSTEM,
    },
    revocation::{CaseRevocation, OrderRevocation, RevocationDoubt, RevocationStatus},
    settings::AftersaleSettings,
    shortfall::{Shortfall, ShortfallCause, ShortfallStatus},
    status::CaseStatus,
    steps::CaseContext,
};
