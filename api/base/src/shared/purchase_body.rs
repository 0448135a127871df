//! The request body that orders and quotes have in common.

use std::borrow::Cow;

use agora_domain::{
    AccountId, Currency, ErrorText, Uid,
    agents::Agent,
    command::{CODE_CHARS_MAX, COUPONS_MAX, TEXT_CHARS_MAX},
    document::DocumentId,
    fields::GivenValues,
    id::PrefixedId,
    order::PaymentMethod,
    pricing::ShippingMethod,
    purchase::{Destination, Purchase, PurchaseExtras, QUEUE_PASSES_MAX, QueuePass},
};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{
    endpoint::Call,
    request::{
        check::Check,
        inputs::{Label, List},
    },
    response::{
        money::GivenMoney,
        problem::{ApiResult, Code, Problem},
    },
    shared::{
        items::{GivenItems, Item, check_items},
        postal_address::AddressBody,
        queue_tokens::open_queue_token,
    },
};

/// The schema of the codes that [`check_coupon_codes`] accepts.
pub type CouponCodes = List<Label<CODE_CHARS_MAX>, COUPONS_MAX>;

/// Has no prices, so a request that sends one is rejected.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "QuoteRequest", bound = "", description = "")]
pub struct PurchaseBody<'a, User = Option<Cow<'a, str>>> {
    /// The buyer's account, which an order requires. Without it, a quote is for a buyer who has not
    /// ordered before.
    #[schemars(with = "Option<AccountId>")]
    pub user_id: User,
    #[serde(borrow)]
    #[schemars(with = "GivenItems")]
    pub items: Vec<Item<'a>>,
    #[schemars(with = "Option<CouponCodes>")]
    pub coupon_codes: Option<Vec<String>>,
    /// Its country, region and postal code decide tax and shipping fee.
    pub address: Option<Box<AddressBody>>,
    #[schemars(length(min = 1, max = CODE_CHARS_MAX))]
    pub address_id: Option<String>,
    /// Without it there is no shipping fee.
    #[schemars(with = "Option<DocumentId<ShippingMethod>>")]
    pub shipping_method_id: Option<String>,
    /// Default: that of the SKUs' own prices.
    #[schemars(with = "Option<Currency>")]
    pub currency: Option<String>,
    pub expected_total: Option<GivenMoney>,
    #[schemars(with = "Option<PaymentMethod>")]
    pub payment_provider: Option<String>,
    #[schemars(length(max = QUEUE_PASSES_MAX))]
    pub queue_tokens: Option<Vec<String>>,
    /// The buyer's note.
    #[schemars(length(max = TEXT_CHARS_MAX))]
    pub note: Option<String>,
    /// The values of the order's own fields.
    pub fields: Option<GivenValues>,
    /// Must be taken out by an endpoint that accepts it.
    #[schemars(skip)]
    pub reservation_id: Option<String>,
    /// The agent who earns with the order, unless the buyer has one. It binds nobody, and changes
    /// no price. Not for buyers.
    ///
    /// Must be taken out by an endpoint that accepts it, for [`Call::seller`].
    #[schemars(with = "Option<DocumentId<Agent>>")]
    pub agent_id: Option<String>,
}

impl Call {
    /// Checks the form of the `agent_id` of the purchase at the JSON pointer `at`.
    ///
    /// # Errors
    /// 403 for a client that acts for one buyer, who could otherwise choose who earns.
    pub fn seller(&self, check: &mut Check, at: &str, given: Option<String>) -> ApiResult<Option<Uid>> {
        let Some(given) = given else { return Ok(None) };
        if self.caller.is_buyer() || self.caller.account.is_some() {
            return Err(Problem::new(Code::Forbidden, "only the shop can send agent_id: use an invite code instead"));
        }
        Ok(check.id::<DocumentId<Agent>>(format_args!("{at}/agent_id"), &given).map(PrefixedId::uid))
    }

    /// Checks the form of a purchase. `at` is its JSON pointer.
    pub fn purchase<'a>(
        &self,
        check: &mut Check,
        at: &str,
        given: PurchaseBody<'a, impl Into<Option<Cow<'a, str>>>>,
    ) -> Option<Purchase> {
        let account = given.user_id.into().and_then(|id| check.id::<AccountId>(format_args!("{at}/user_id"), &id));
        let (items, values) = check_items(check, format_args!("{at}/items"), &given.items, false).unzip();
        let fields = given.fields.map(|given| given.untyped(check, &format!("{at}/fields")));
        if given.reservation_id.is_some() {
            check.wrong(format_args!("{at}/reservation_id"), "INVALID", "is only for placing one order");
        }
        if given.agent_id.is_some() {
            check.wrong(format_args!("{at}/agent_id"), "INVALID", "is only for orders and quotes");
        }
        Some(Purchase {
            account,
            coupon_codes: check_coupon_codes(check, at, given.coupon_codes.unwrap_or_default()),
            destination: read_destination(check, at, given.address.map(|address| *address), given.address_id),
            shipping_method: check_shipping_method(check, at, given.shipping_method_id),
            currency: given.currency.and_then(|text| check.parsed(format_args!("{at}/currency"), &text)),
            expected_total: check.value(format_args!("{at}/expected_total"), given.expected_total),
            payment_method: given
                .payment_provider
                .and_then(|text| check.payment_method(format_args!("{at}/payment_provider"), &text))
                .filter(|method| *method != PaymentMethod::GiftCard),
            queue_passes: self.queue_passes(check, at, &given.queue_tokens.unwrap_or_default()),
            note: check.long_text(format_args!("{at}/note"), given.note.unwrap_or_default(), TEXT_CHARS_MAX)?,
            items: items?,
            manual: None,
            taxed_by: None,
            extras: PurchaseExtras::of(fields.unwrap_or_default(), values?),
        })
    }

    pub fn queue_passes(&self, check: &mut Check, at: &str, tokens: &[String]) -> Vec<QueuePass> {
        if tokens.len() > QUEUE_PASSES_MAX {
            let message = ErrorText::new("must have at most {max} tokens, has {count}")
                .with("max", QUEUE_PASSES_MAX)
                .with("count", tokens.len());
            check.wrong(format_args!("{at}/queue_tokens"), "TOO_MANY", message);
            return Vec::new();
        }
        let open = |(row, token): (usize, &String)| {
            let pass = open_queue_token(&self.api, token);
            if pass.is_none() {
                check.wrong(
                    format_args!("{at}/queue_tokens/{row}"),
                    "INVALID",
                    "is not a queue token of this shop: request a new one",
                );
            }
            pass
        };
        tokens.iter().enumerate().filter_map(open).collect()
    }
}

/// Checks coupon codes. People paste them, so blanks at their ends are removed.
pub fn check_coupon_codes(check: &mut Check, at: &str, codes: Vec<String>) -> Vec<String> {
    if codes.len() > COUPONS_MAX {
        let message = ErrorText::new("must have at most {max} codes, has {count}")
            .with("max", COUPONS_MAX)
            .with("count", codes.len());
        check.wrong(format_args!("{at}/coupon_codes"), "TOO_MANY", message);
        return Vec::new();
    }
    let read = |(row, code): (usize, &String)| {
        check.label(format_args!("{at}/coupon_codes/{row}"), code.trim(), CODE_CHARS_MAX)
    };
    codes.iter().enumerate().filter_map(read).collect()
}

pub fn read_destination(
    check: &mut Check,
    at: &str,
    address: Option<AddressBody>,
    id: Option<String>,
) -> Option<Destination> {
    match (address, id) {
        (None, None) => None,
        (Some(address), None) => {
            check.read(format_args!("{at}/address"), address).map(Box::new).map(Destination::Address)
        }
        (None, Some(id)) => check.label(format_args!("{at}/address_id"), &id, CODE_CHARS_MAX).map(Destination::Saved),
        (Some(_), Some(_)) => {
            check.wrong(format_args!("{at}/address_id"), "INVALID", "must not be sent together with address");
            None
        }
    }
}

pub fn check_shipping_method(check: &mut Check, at: &str, id: Option<String>) -> Option<Uid> {
    check.id::<DocumentId<ShippingMethod>>(format_args!("{at}/shipping_method_id"), &id?).map(PrefixedId::uid)
}
