//! Pricing: one pure function, [`price`], from rules, basket, buyer and time to a [`Bill`].
//!
//! It uses integers only and makes one pass, or two if the total exceeds a tax registration. Ties are broken by the
//! codes of rules, so the order in which rules were created never matters.
//!
//! Reading order: `rules` (the documents that a merchant writes), `basket` (the input), `bill`, `terms`
//! and `priced` (the output), `calculation`. `api/docs/pricing.md` describes the calculation for users.

mod app_rates;
mod basket;
mod bill;
mod calculation;
mod conflicts;
mod manual;
mod priced;
mod reason;
mod rule_set;
mod rules;
mod tax_basis;
mod tax_decision;
mod terms;
mod unit_prices;

pub(crate) use self::calculation::{allocate, mean_rate_ppm, round, share_of_units};
pub use self::{
    app_rates::{
        AppTaxPart, AppTaxRate, AppTaxRates, GivenTax, RateAnswer, RateAnswers, RateOrigin, RateOrigins, RateQuestion,
        RatedGoods, RatedLine, RatedPlace, ServiceRate, ServiceRates,
    },
    basket::{AgreedBasket, Article, ArticleFacts, Availability, Basket, Buyer, EnteredCoupon, TierUse},
    bill::{
        AppliedPromotion, Bill, BillLine, BillPresale, BillSettings, BillShipping, FeePart, GiftCondition, LineDiscount,
    },
    calculation::{Agreement, KeptLine, PlacedGoods, PriceGap, price, spread},
    conflicts::{CatalogueTree, PromotionConflict, conflicts},
    manual::{MANUAL_CODE, ManualDiscount, ManualTerms},
    priced::{CouponUse, Priced, RejectedRule},
    reason::RejectionReason,
    rule_set::{PricingRules, RuleSet},
    rules::{
        checkout_rule::{CONDITION_CHARS_MAX, CONDITIONS_MAX, CheckoutRule, RuleAudience},
        coupon::{Coupon, CouponAction, CouponStatus},
        coupon_batch::{CouponBatch, PRINTED_COUPONS_MAX},
        flash_sale::FlashSale,
        place::{SAME_PLACES, canonical_place, country_of_region, is_country, is_known_country, place_codes},
        postcode::{is_postcode_pattern, normal_postcode, postcode_matches, region_by_postcode},
        postcode_rates::{AddressRates, PostcodeGroup, PostcodeRate, PostcodeRates, has_local_taxes},
        promotion::{
            DiscountAllocation, DiscountTier, Gift, MemberPrice, MissedBalance, Promotion, PromotionStage,
            PromotionType, ShippingCoverage, WHOLE_BPS,
        },
        rate_apps::{OnFailure, ShippingApp, TaxApp},
        scope::PromotionScope,
        shipping::{
            DeliveryDays, ShippingMeasure, ShippingMethod, ShippingTemplate, ShippingZone, ZONE_REGIONS_MAX,
            overseas_code,
        },
        status::RuleStatus,
        tax::{GIFT_CARD_CLASS, RateComponent, STANDARD_TAX_CLASS, TaxClass, TaxRate, TaxSettings, WHOLE_PPM},
        tax_policy::{TaxPolicy, TaxRegistration, TaxTerritory},
        trade::{TaxCalculation, ThresholdMode, TradeSettings},
    },
    tax_basis::{OrderTax, TaxBasis, TaxBuyer, TaxCategory, TaxComponent, TaxDeduction, TaxFlag, TaxReason},
    tax_decision::{TaxDecision, TaxFacts},
    terms::{PromotionTerms, UnitOffer, UnitOfferLine},
    unit_prices::{UnitPrice, UnitPrices},
};
pub use crate::address::PricedPlace;
