//! The cause of a failed payment, in a form that buyers may see. The provider's own text can
//! describe the merchant's account.

use serde::Serialize;

/// The code of the failure after which Stripe would give every repetition the same error.
pub const STORED_ERROR: &str = "stored_error";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum PaymentFailure {
    /// The buyer's bank has refused the payment.
    Declined,
    AmountTooSmall,
    AmountTooLarge,
    /// A new attempt can succeed.
    ProviderFault,
    /// The provider has refused the shop's request, so the buyer cannot have caused it.
    NotAccepted,
}

impl PaymentFailure {
    pub const ALL: [Self; 5] =
        [Self::Declined, Self::AmountTooSmall, Self::AmountTooLarge, Self::ProviderFault, Self::NotAccepted];

    /// Classifies the reason of a report. That of a refused request begins with a code and a colon.
    pub fn of(reason: &str) -> Self {
        match reason.split_once(':').map(|(code, _)| code).filter(|code| !code.contains(' ')) {
            None | Some("card_declined" | "INSTRUMENT_DECLINED" | "TRANSACTION_REFUSED") => Self::Declined,
            Some(code) if code.starts_with("PAYER_") || code.starts_with("REDIRECT_PAYER_") => Self::Declined,
            Some("amount_too_small") => Self::AmountTooSmall,
            Some("amount_too_large" | "ACQ.TOTAL_FEE_EXCEED" | "TRANSACTION_LIMIT_EXCEEDED") => Self::AmountTooLarge,
            Some(STORED_ERROR) => Self::ProviderFault,
            Some(_) => Self::NotAccepted,
        }
    }

    /// Returns the reason and the next step for the buyer.
    pub fn advice(self) -> &'static str {
        match self {
            Self::Declined => "the payment was declined: try again, or choose another payment method",
            Self::AmountTooSmall => "the amount is below the provider's minimum: choose another payment method",
            Self::AmountTooLarge => "the amount is above the provider's limit: choose another payment method",
            Self::ProviderFault => "the provider had a fault, and nothing was charged: try again",
            Self::NotAccepted => "the shop cannot take this payment: choose another method, or contact the shop",
        }
    }
}
