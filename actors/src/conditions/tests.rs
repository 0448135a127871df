//! The meaning of expressions, their errors, and random ones: 20,000, or for an hour with `AGORA_LONG=fuzz`.

use std::time::{Duration, Instant};

use agora_domain::fields::OwnFields;

use super::*;

fn parse(source: &str, place: ConditionPlace) -> Result<Expression, ExpressionFault> {
    Expression::parse(source, place, &condition_variables(&OwnFields::default()))
}

/// The country is GB, the postcode is not known yet, and all else is empty.
fn judge(expression: &Expression) -> Result<bool, Doubt> {
    let value = expression.evaluate(&|variable| match variable.source {
        VariableSource::Country => Ok(Datum::text("GB")),
        VariableSource::Postcode => Err(Doubt::Waiting),
        _ => Ok(Datum::of_field(None, variable.kind)),
    });
    value.map(|value| {
        assert!(matches!(value, Datum::Boolean(_)), "{}", expression.source);
        value.is_true()
    })
}

#[test]
fn expressions_have_the_usual_precedence_and_wait_only_for_what_can_decide_them() {
    let longest = format!("1{} == 91", "+1".repeat(90));
    for (source, expected) in [
        ("1 + 2 * 3 == 7 and 10 - 3 - 2 == 5 and -7 // 2 == -4 and 7 % 4 == 3", Ok(true)),
        ("true or false and false", Ok(true)),
        ("not 1 == 2 and false", Ok(false)),
        ("2 >= 2 and 2 <= 2 and 1 != 2 and not 2 > 2 and 'a' < 'b'", Ok(true)),
        ("(1 if false else 2 if true else 3) == 2", Ok(true)),
        ("'Größe'|length == 5 and \"it's\" in \"IT'S A\"|lower", Ok(true)),
        ("'abc' is startingwith('ab') and 'abc' is not endingwith 'ab'", Ok(true)),
        ("address.country in ['de', 'UK',] and now.hour not in [1, 2] and 'a' not in customer.tags", Ok(true)),
        ("address.postal_code != '1' and address.country == 'GB'", Err(Doubt::Waiting)),
        ("address.postal_code != '1' and address.country == 'DE'", Ok(false)),
        ("address.postal_code != '1' or address.country == 'GB'", Ok(true)),
        ("'' <= '2027-01-31'", Err(Doubt::Waiting)),
        ("cart.weight_g > 0 and 1 // cart.weight_g > 0", Ok(false)),
        ("1 // cart.weight_g > 0 or true", Err(Doubt::Failed)),
        ("9223372036854775807 + 1 > 0", Err(Doubt::Failed)),
        ("(-9223372036854775807 - 1) % -1 > 0", Err(Doubt::Failed)),
        (longest.as_str(), Ok(true)),
    ] {
        assert_eq!(judge(&parse(source, ConditionPlace::CheckoutRule).expect(source)), expected, "{source}");
    }
}

#[test]
fn a_mistake_is_reported_with_its_position_and_advice() {
    let nested = "(".repeat(900);
    let signs = "-".repeat(999) + "1";
    for (source, position, advice) in [
        ("'é' == adress.country", 8, "did you mean address.country"),
        ("subtotal > 5", 1, "did you mean cart.subtotal_minor"),
        ("cart.total_minor > 5", 1, "has no value here: did you mean cart.subtotal_minor"),
        ("address.country = 'GB'", 17, "did you mean =="),
        ("address.country == GB", 20, "in quotes"),
        ("address.country == 'Britain'", 20, "such as 'GB'"),
        ("address.region == 'US-NX'", 19, "such as 'US-NY'"),
        ("address.region == 'NO-03'", 19, "use address.postal_code"),
        ("true }} a", 6, "unexpected"),
        ("now.date < '31.01.2027'", 12, "a date"),
        ("'Tea' in line.product.category_ids", 1, "the id of a category"),
        ("cart.quantity > '5'", 17, "expected a number"),
        ("cart.quantity > 19.99", 17, "1999"),
        ("cart.quantity / 2 > 1", 14, "did you mean //"),
        ("cart.quantity % 0 > 1", 17, "by zero"),
        ("cart.quantity", 1, "expected a comparison"),
        ("customer.tags == 'vip'", 1, "a list"),
        ("'a'|upper == 'A'", 5, "length or lower"),
        ("'a' * 999 == ''", 1, "expected a number"),
        ("(true", 2, "end of input"),
        ("", 1, "end of input"),
        (nested.as_str(), 51, "too many brackets"),
        (signs.as_str(), 101, "too many operators"),
    ] {
        let fault = parse(source, ConditionPlace::Promotion).err().expect(source);
        assert!(fault.position == position && fault.reason.to_string().contains(advice), "{source}: {fault:?}");
    }
}

/// The rules of a grammar, in which `B`, `N` and `T` stand for a boolean, a number and a text.
const GRAMMAR: [(char, &str); 3] = [
    (
        'B',
        "true;customer.is_new;not B;B and B;(B or B);N<N;N==N;T>=T;T in T;T in customer.tags;N in [0,7];T is endingwith(T)",
    ),
    ('N', "7;9223372036854775807;now.hour;-N;N+N;N-N;N*N;N//N;(N%N);T|length;(N if B else N)"),
    ('T', "'ß茶';\"\";address.postal_code;address.country;now.date;line.sku_id;T|lower;(T if B else T)"),
];

fn expand(pattern: &str, depth: usize, below: &mut dyn FnMut(usize) -> usize, text: &mut Vec<char>) {
    for letter in pattern.chars() {
        let Some((_, rules)) = GRAMMAR.iter().find(|rules| rules.0 == letter) else {
            text.push(letter);
            continue;
        };
        let chosen = below(if depth == 0 { 2 } else { rules.split(';').count() });
        expand(rules.split(';').nth(chosen).unwrap(), depth.saturating_sub(1), below, text);
    }
}

#[test]
fn random_expressions_are_rejected_or_fail_only_by_arithmetic() {
    let variables = condition_variables(&OwnFields::default());
    let noise: Vec<char> = "()[]'\"|-,.=!<{}\\ \n\0é茶\u{2003}9a".chars().collect();
    let mut state = 1_u64;
    let mut below = |count: usize| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 33) as usize % count
    };
    let seconds = std::env::var("AGORA_LONG").map_or(0, |value| if value == "fuzz" { 3_600 } else { 30 });
    let end = Instant::now() + Duration::from_secs(seconds);

    let mut accepted = 0_u64;
    for round in (0_usize..).take_while(|round| *round < 20_000 || Instant::now() < end) {
        let mut letters = Vec::new();
        expand("B", round % 11, &mut below, &mut letters);
        for _ in 0..round % 3 {
            let at = below(letters.len());
            letters[at] = noise[below(noise.len())];
        }

        let source = String::from_iter(&letters);
        match Expression::parse(&source, ConditionPlace::CheckoutRule, &variables) {
            Ok(expression) => {
                let calculates = source.contains(['+', '-', '*', '/', '%']);
                assert!(judge(&expression) != Err(Doubt::Failed) || calculates, "{source}");
                accepted += 1;
            }
            Err(fault) => assert!(fault.position <= letters.len() + 1, "{source}"),
        }
    }
    assert!(accepted > 3_000, "only {accepted} were valid");
}

/// A new kind of data in orders needs a variable, or a place among those that decide nothing for a merchant.
#[test]
fn every_part_of_an_order_has_a_variable_or_is_bookkeeping() {
    const READ: &str = "Bill:cart.promotions Holdings:order.is_backordered Address:address.phone \
        PaymentMethod:order.payment_method Receipt:order.is_paid Tags:order.tags Refund:order.refunded_minor \
        Parcel:order.was_shipped ParcelDelivered:order.status Case:order.has_open_case Replaces:order.is_replacement \
        Reversal:order.is_disputed TestPayment:order.is_test Visitor:order.is_by_buyer Agents:order.has_agent \
        Restock:order.is_restock Manual:order.is_manual AddsTo:order.is_addition Tax:order.billing_country \
        GiftCardLines:line.is_gift_card PaidByCard:order.paid_by_gift_cards_minor Bundles:line.sku_id";
    // Each of `Fields` has the variable of its definition.
    const BOOKKEEPING: &str = "Fields ShippingDetails Pictures Growth Overtimes DepositForfeited Replaced StaffNote \
        AttemptOpened AttemptEnded ReceiptSource RefundRequested RefundRejected PaidOut Allocation Withdrawn Reduction \
        PartialReceipt Postponed KeptDeposit InTransit RevivalEnded PromotionTerms TransferGrace RefundUndone FeeParts \
        KeptTerms Reconfirmed Addition Unsold DeliveryDays TaxCorrection Rates Hold Shortfall Accepted";

    let variables = condition_variables(&OwnFields::default());
    let mut known = Vec::from_iter(BOOKKEEPING.split(' '));
    for (part, name) in READ.split(' ').filter_map(|pair| pair.split_once(':')) {
        assert!(variables.iter().any(|variable| variable.name == name), "{name}");
        known.push(part);
    }

    let (_, declared) = include_str!("../../domain/src/order/parts.rs").split_once("pub enum Part {").unwrap();
    let lines = declared.lines().take_while(|line| *line != "}").map(str::trim);
    for line in lines.filter(|line| line.starts_with(char::is_uppercase)) {
        let part = line.split(['(', ' ', ',']).next().unwrap();
        assert!(known.contains(&part), "conditions cannot read Part::{part}");
    }
}
