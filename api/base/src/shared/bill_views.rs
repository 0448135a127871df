//! The JSON of bills, which quotes, carts and orders have in common.

use std::collections::BTreeMap;

use agora_actors::Quote;
use agora_domain::{
    Currency, Money, SkuId,
    document::DocumentId,
    media::PictureHash,
    pricing::{
        AppliedPromotion, Bill, DeliveryDays, FeePart, FlashSale, GiftCondition, OrderTax, PromotionType, RateOrigins,
        RejectedRule, ShippingMethod, TaxBasis,
    },
    rejection::Shortage,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

use super::{entry_views::EnteredView, tax_views::BillTaxesView};
use crate::response::{
    money::MoneyView,
    problem::{ShortageView, write_shortages},
    text::Text,
    time::Time,
};

fn money(bill: &Bill, minor: i64) -> MoneyView {
    Money::new(minor, bill.currency).into()
}

/// All of a bill but its lines.
#[derive(Serialize, JsonSchema)]
#[schemars(inline, description = "")]
pub struct BillView<'a> {
    currency: Text<Currency>,
    prices_include_tax: bool,
    /// Null without a shipping method.
    shipping: Option<ShippingChargeView>,
    /// Null without a shipping method.
    shipping_method: Option<ChosenMethodView<'a>>,
    totals: BillTotalsView,
    #[serde(flatten)]
    taxes: Option<BillTaxesView<'a>>,
    /// Those that apply, in the order of their application.
    promotions: Vec<AppliedPromotionView<'a>>,
    promotion_names: BTreeMap<&'a str, &'a str>,
    /// Deposit and balance, if it is a presale.
    payments: Vec<PresalePaymentView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ShippingCharge")]
struct ShippingChargeView {
    /// Before `discount`.
    fee: MoneyView,
    /// From promotions of free shipping.
    discount: MoneyView,
    tax_rate_ppm: u32,
    tax: MoneyView,
    /// After `discount`, including tax.
    payable: MoneyView,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct ChosenMethodView<'a> {
    id: DocumentId<ShippingMethod>,
    name: &'a str,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "BillTotals")]
pub struct BillTotalsView {
    /// The lines before discounts.
    items: MoneyView,
    /// The discounts on the lines, without those on shipping.
    discount: MoneyView,
    /// The shipping fee after its discounts.
    shipping: MoneyView,
    tax: MoneyView,
    /// What the buyer pays: `payable` of all lines and of shipping.
    grand_total: MoneyView,
}

#[derive(Serialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "UPPERCASE")]
#[schemars(rename = "PresalePayment")]
enum PresalePaymentView {
    Deposit {
        amount: MoneyView,
    },
    Balance {
        amount: MoneyView,
        /// The start of the time in which the balance can be paid.
        from: Time,
        /// The end of the time in which the balance can be paid.
        until: Time,
    },
}

impl<'a> BillView<'a> {
    pub fn with_taxes(bill: &'a Bill, fee_parts: &[FeePart], tax: Option<&'a OrderTax>) -> Self {
        Self { taxes: tax.map(|tax| BillTaxesView::of(bill, fee_parts, tax)), ..Self::of(bill) }
    }

    pub fn of(bill: &'a Bill) -> Self {
        let shipping = bill.shipping.as_ref();
        let payments = bill.presale.iter().flat_map(|presale| {
            let (from, until) = (Time(presale.balance_from_ms), Time(presale.balance_until_ms));
            [
                PresalePaymentView::Deposit { amount: money(bill, presale.deposit_minor) },
                PresalePaymentView::Balance { amount: money(bill, presale.balance_minor), from, until },
            ]
        });
        Self {
            currency: Text(bill.currency),
            prices_include_tax: bill.settings.prices_include_tax,
            shipping: shipping.map(|shipping| ShippingChargeView {
                fee: money(bill, shipping.fee_minor),
                discount: money(bill, shipping.discount_minor),
                tax_rate_ppm: shipping.tax_rate_ppm,
                tax: money(bill, shipping.tax_minor),
                payable: money(bill, shipping.payable_minor),
            }),
            shipping_method: shipping
                .map(|shipping| ChosenMethodView { id: shipping.method.into(), name: &shipping.name }),
            totals: BillTotalsView {
                items: money(bill, bill.items_minor()),
                discount: money(bill, bill.discount_minor()),
                shipping: money(bill, bill.shipping_minor()),
                tax: money(bill, bill.tax_minor()),
                grand_total: bill.grand_total().into(),
            },
            promotions: bill.promotions.iter().map(|applied| AppliedPromotionView::of(bill, applied)).collect(),
            promotion_names: bill.promotions.iter().map(|applied| (&*applied.code, &*applied.name)).collect(),
            taxes: None,
            payments: payments.collect(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AppliedPromotion")]
struct AppliedPromotionView<'a> {
    /// The code of the promotion or flash sale.
    code: &'a str,
    #[serde(rename = "type")]
    kind: PromotionType,
    /// The coupon that has activated it; null if it is automatic.
    coupon_code: Option<&'a str>,
    /// The lines that it has counted, even if they got no discount.
    line_ids: &'a [u32],
    /// Its whole discount.
    amount: MoneyView,
    /// Whether the shop's cap on discounts has reduced the amount.
    capped: bool,
    /// The lines that it has added as gifts.
    #[serde(skip_serializing_if = "<[u32]>::is_empty")]
    gift_line_ids: &'a [u32],
    /// What must remain after a refund for the gifts to stay free.
    #[serde(skip_serializing_if = "Option::is_none")]
    keep: Option<&'a GiftCondition>,
    #[serde(skip_serializing_if = "Option::is_none")]
    flash_sale_id: Option<DocumentId<FlashSale>>,
}

impl<'a> AppliedPromotionView<'a> {
    fn of(bill: &Bill, applied: &'a AppliedPromotion) -> Self {
        Self {
            code: &applied.code,
            kind: applied.kind,
            coupon_code: applied.coupon_code.as_deref(),
            line_ids: &applied.line_ids,
            amount: money(bill, applied.amount_minor),
            capped: applied.capped,
            gift_line_ids: &applied.gift_line_ids,
            keep: applied.keep.as_ref(),
            flash_sale_id: applied.is_flash_sale.then(|| applied.id.into()),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct BillLineView<'a> {
    line_id: usize,
    sku_id: Text<SkuId>,
    quantity: u32,
    list_price: MoneyView,
    unit_price: MoneyView,
    price_list: Option<&'a str>,
    /// `unit_price` × `quantity`, before discounts.
    total: MoneyView,
    /// The sum of `discounts`.
    discount: MoneyView,
    /// The part of each promotion.
    discounts: Vec<LineDiscountView<'a>>,
    tax_rate_ppm: u32,
    tax: MoneyView,
    /// Why the line has this tax. Absent without a tax policy.
    #[serde(skip_serializing_if = "Option::is_none")]
    tax_basis: Option<&'a TaxBasis>,
    /// After discounts, including tax.
    payable: MoneyView,
    /// Whether a promotion has added the line.
    gift: bool,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LineDiscount")]
struct LineDiscountView<'a> {
    /// The code of the promotion or flash sale.
    code: &'a str,
    amount: MoneyView,
}

impl<'a> BillLineView<'a> {
    /// `position` must be that of a line of the bill, from 0.
    pub fn of(bill: &'a Bill, tax: Option<&'a OrderTax>, position: usize) -> Self {
        let line = &bill.lines[position];
        let discounts = line.discounts.iter().map(|discount| LineDiscountView {
            code: &bill.promotions[discount.promotion as usize].code,
            amount: money(bill, discount.amount_minor),
        });
        Self {
            line_id: position + 1,
            sku_id: Text(line.sku),
            quantity: line.quantity,
            list_price: money(bill, line.list_price_minor),
            unit_price: money(bill, line.unit_price_minor),
            price_list: line.price_list.as_deref(),
            total: money(bill, line.total_minor),
            discount: money(bill, line.discount_minor()),
            discounts: discounts.collect(),
            tax_rate_ppm: line.tax_rate_ppm,
            tax: money(bill, line.tax_minor),
            payable: money(bill, line.payable_minor),
            tax_basis: tax.and_then(|tax| tax.lines.get(position)),
            gift: line.gift,
        }
    }
}

/// The bill that an order would have now. It reserves nothing.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Quote")]
pub struct QuoteView<'a> {
    /// The purchased items in the order of the request, then the gifts.
    lines: Vec<QuoteLineView<'a>>,
    #[serde(flatten)]
    bill: BillView<'a>,
    /// The delivery time in working days, if the shop knows it.
    #[serde(skip_serializing_if = "Option::is_none")]
    delivery_days: Option<DeliveryDays>,
    /// Present if an app is in charge of the shipping fee or of the tax rates.
    #[serde(skip_serializing_if = "Option::is_none")]
    rates_from: Option<RateOrigins>,
    /// The coupons and promotions that do not apply. An order with such a coupon is rejected.
    rejected: &'a [RejectedRule],
    /// Missing stock, for which an order would be rejected.
    #[serde(serialize_with = "write_shortages")]
    #[schemars(with = "Vec<ShortageView>")]
    shortages: &'a [Shortage],
    /// Exceeded limits, for which an order would be rejected.
    warnings: Vec<QuoteWarningView<'a>>,
    /// Log index of the data from which it was calculated.
    quote_index: u64,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "QuoteLine")]
struct QuoteLineView<'a> {
    #[serde(flatten)]
    amounts: BillLineView<'a>,
    sku_code: &'a str,
    name: &'a str,
    picture: Option<Text<PictureHash>>,
    #[serde(flatten)]
    entered: Option<EnteredView>,
    /// The unit price of the buyer's tier, if the buyer is an agent who is credited the difference.
    #[serde(skip_serializing_if = "Option::is_none")]
    agent_price: Option<MoneyView>,
}

/// An error with which an order would be rejected.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "QuoteWarning", description = "")]
struct QuoteWarningView<'a> {
    /// The code with which an order would be rejected.
    code: &'a str,
    /// The reason, in English.
    detail: &'a str,
    /// The compared values, as in that rejection.
    #[schemars(with = "Map<String, Value>")]
    details: Value,
}

impl<'a> QuoteView<'a> {
    /// `quote_index` is the log index of the rows from which the quote was calculated.
    pub fn of(quote: &'a Quote, quote_index: u64) -> Self {
        let lines = quote.lines.iter().enumerate().map(|(position, line)| QuoteLineView {
            amounts: BillLineView::of(&quote.priced.bill, quote.priced.tax.as_ref(), position),
            sku_code: &line.code,
            name: &line.name,
            // A client gets only the values that it was allowed to send.
            entered: quote.priced.fields.get(position).and_then(|entries| EnteredView::of(entries, true)),
            picture: quote.pictures.get(position).copied().flatten().map(Text),
            agent_price: quote.priced.agent_price(position).map(MoneyView::from),
        });
        let warnings = quote.exceeded.iter().map(|refusal| QuoteWarningView {
            code: &refusal.code,
            detail: &refusal.detail,
            details: serde_json::from_str(&refusal.details).unwrap_or_default(),
        });
        let mut bill = BillView::with_taxes(&quote.priced.bill, &quote.priced.fee_parts, quote.priced.tax.as_ref());
        let rejected = &quote.priced.rejected;
        for (code, name) in rejected.iter().filter_map(|rule| rule.code.as_deref().zip(rule.name.as_deref())) {
            bill.promotion_names.entry(code).or_insert(name);
        }
        Self {
            lines: lines.collect(),
            bill,
            rejected,
            delivery_days: quote.delivery_days,
            rates_from: quote.rates.origins(),
            shortages: &quote.shortages,
            warnings: warnings.collect(),
            quote_index,
        }
    }
}
