//! Converts between the shop's amounts and Stripe's.

use agora_domain::{Currency, Money};

/// Returns the number of decimals in Stripe's amounts, which is not always that of ISO 4217.
pub fn stripe_exponent(currency: Currency) -> u32 {
    match currency.as_str() {
        "ISK" | "UGX" => 2,
        "MGA" => 0,
        _ => currency.exponent(),
    }
}

/// Returns `None` if Stripe cannot express the amount exactly.
pub fn to_stripe_amount(amount: Money) -> Option<i64> {
    rescale(amount.minor, amount.currency.exponent(), stripe_exponent(amount.currency))
}

pub fn from_stripe_amount(amount: i64, currency: &str) -> Option<Money> {
    let currency: Currency = currency.to_uppercase().parse().ok()?;
    Some(Money::new(rescale(amount, stripe_exponent(currency), currency.exponent())?, currency))
}

fn rescale(amount: i64, from_exponent: u32, to_exponent: u32) -> Option<i64> {
    let (scaled, divisor) = (amount.checked_mul(10_i64.pow(to_exponent))?, 10_i64.pow(from_exponent));
    (scaled % divisor == 0).then_some(scaled / divisor)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_use_the_decimals_of_stripe() {
        for (code, at_stripe) in [("USD", 500), ("JPY", 500), ("KWD", 500), ("ISK", 50_000), ("MGA", 5)] {
            let amount = Money::new(500, code.parse().unwrap());
            assert_eq!(to_stripe_amount(amount), Some(at_stripe), "{code}");
            assert_eq!(from_stripe_amount(at_stripe, &code.to_lowercase()), Some(amount));
        }
        assert_eq!(to_stripe_amount(Money::new(501, "MGA".parse().unwrap())), None);
    }
}
