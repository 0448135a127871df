//! Money that moves through providers: their accounts, payments, refunds and reversals, and their
//! reconciliation with the providers' records.

mod account;
pub mod account_options;
mod approval;
mod collectable;
mod comparison;
mod difference;
mod gift_card;
mod own_method;
mod payment;
mod payment_request;
mod payment_status;
mod reconciliation;
mod refund;
mod refund_creation;
mod refund_payout;
mod refund_request;
mod refund_settings;
mod refund_steps;
mod reversal;
mod reversal_booking;
mod reversal_id;
mod rounding;
mod set_off;
mod sign_off;
mod statement;
mod wallet_credit;

pub use account::ProviderAccount;
pub use account_options::{AccountOptions, HUABEI_MONTHS, HuabeiPlan, SceneDetail, TransferLimits, TransferScene};
pub use approval::{ApprovalRules, own_request};
pub use comparison::{Comparison, LocalBooks, LocalTransfer, StatementSource, TOLERANCE_MS, TransferProgress};
pub use difference::{DIFFERENCES_MAX, Difference, DifferenceStatus, OPEN_DIFFERENCES_MAX};
pub use gift_card::{GiftCard, GiftCardAction, GiftCardSource, SealedGiftCode};
pub use own_method::{OwnPaymentMethod, ShownPaymentMethod};
pub use payment::{Payment, PaymentAction, PaymentCall};
pub use payment_request::{
    AttemptChoices, NewPayment, Payer, PayerAction, PaymentCommand, PaymentReport, PaymentScene,
};
pub use payment_status::AttemptStatus;
pub use reconciliation::{
    ReconciledPeriod, Reconciliation, ReconciliationAction, ReconciliationRequest, ReconciliationStatus,
};
pub use refund::{Refund, RefundCause, RefundStatus, RefundedLine, RefundedShipping};
pub use refund_payout::{Payout, PayoutCall, PayoutStatus};
pub use refund_request::{ManualPayout, NewRefund, RefundDestination, RefundReport, RefundRequest};
pub use refund_settings::RefundSettings;
pub use refund_steps::RefundAction;
pub use reversal::{Reversal, ReversalKind, ReversalReport, ReversalRequest, ReversalStatus};
pub use reversal_booking::{PaymentBooks, ReversalBooking};
pub use reversal_id::ReversalId;
pub use set_off::PayoutCheck;
pub use sign_off::SignOff;
pub use statement::{RowReversal, STATEMENT_ROWS_MAX, Statement, StatementRow, TransferKind};
pub use wallet_credit::{CreditReview, CreditStatus, WalletCredit};
