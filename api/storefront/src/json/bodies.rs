//! The bodies of the public catalogue. Each field is named here or in `PRODUCT_TEXTS`, so that a new
//! field of a product is not published by accident.

use agora_api_base::response::{money::MoneyView, page::CountedPageView, text::Text, time::Time};
use agora_domain::{
    Currency, SkuId,
    catalogue::{ProductTexts, WithdrawalException},
    document::DocumentId,
    fields::FieldValues,
    pricing::{DeliveryDays, FlashSale, MissedBalance},
    reviews::ProductRating,
    shop::{ConsumerRules, ShopLanguage},
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    look_json::{StorefrontContact, StorefrontLook},
    price_note::PriceNote,
    rows::{CategoryId, ProductId, ShownAvailability},
    stars::average,
};

#[derive(Serialize, JsonSchema)]
pub struct StorefrontShop<'a> {
    pub name: &'a str,
    /// The address of its page in the storefront, to share it.
    pub url: String,
    /// The currency of the shop. Each price names its own.
    pub currency: Text<Currency>,
    /// The shop's own country, as a code of ISO 3166-1.
    pub country: &'a str,
    pub time_zone: &'a str,
    /// The language for buyers who want none of the others, such as `zh-CN`.
    pub language: ShopLanguage,
    /// All languages that the shop offers. `Accept-Language` selects the translations of one.
    pub languages: Vec<ShopLanguage>,
    /// False if buyers can only read the catalogue.
    pub takes_orders: bool,
    /// Absent if the shop has no look.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub look: Option<StorefrontLook<'a>>,
    /// Absent if the shop has no look.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contact: Option<StorefrontContact<'a>>,
    /// What to say beside prices. Absent if they have no note.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub price_note: Option<&'a PriceNote>,
    /// The duties toward consumers. Absent if none is turned on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consumer_rules: Option<StorefrontConsumerRules<'a>>,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontCheckout<'a> {
    /// The methods with which a buyer can pay a placed order at once.
    pub payment_methods: Vec<&'a str>,
    /// Those of `bank_transfer` and `cash_on_delivery` that the shop offers. They can pay the rest after a gift card.
    pub later_payment_methods: Vec<&'a str>,
    /// The account for bank transfers, as plain text. May be empty.
    pub bank_details: &'a str,
    /// Whether buyers can ask for a fapiao.
    pub collects_fapiao: bool,
    /// Whether the shop has gift cards, with which buyers can pay.
    pub takes_gift_cards: bool,
    /// The mini programs whose shipments are reported to WeChat. Their buyers confirm a receipt there too.
    pub shipping_app_ids: Vec<&'a str>,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontConsumerRules<'a> {
    #[serde(flatten)]
    pub rules: &'a ConsumerRules,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontCategory {
    pub id: CategoryId,
    pub name: String,
    /// The formatted description, with complete addresses. It has no scripts or styles, and may be
    /// empty.
    pub description_html: String,
    /// Null without one.
    pub picture: Option<StorefrontPicture>,
    /// Null for a category at the top.
    pub parent_id: Option<CategoryId>,
    /// The values of public own fields, by their keys.
    #[serde(skip_serializing_if = "FieldValues::is_empty")]
    pub fields: FieldValues,
    /// The address of its page in the storefront, to share it.
    pub url: String,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontCategories {
    pub data: Vec<StorefrontCategory>,
    /// False if the deepest categories of a large tree may be missing. Request them with `parent`.
    pub is_complete: bool,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontPicture {
    /// Describes the picture to people who cannot see it. May be empty.
    pub alt: String,
    /// A JPEG file that is at most 160 pixels wide.
    pub small_url: String,
    /// A JPEG file that is at most 480 pixels wide.
    pub medium_url: String,
    /// A JPEG file that is at most 1200 pixels wide.
    pub large_url: String,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontRating {
    /// The mean of the stars, with one decimal.
    average: f64,
    /// The number of published reviews.
    count: u64,
    /// The numbers of those with one to five stars.
    by_stars: [u64; 5],
    /// The number of those that were imported.
    unverified: u64,
    /// The number of those with pictures.
    with_pictures: u64,
}

impl From<ProductRating> for StorefrontRating {
    fn from(rating: ProductRating) -> Self {
        let ProductRating { by_stars, unverified, with_pictures, .. } = rating;
        Self { average: average(&rating), count: rating.count(), by_stars, unverified, with_pictures }
    }
}

/// A product in a list.
#[derive(Serialize, JsonSchema)]
pub struct StorefrontTile<'a> {
    pub id: ProductId,
    /// Absent without published reviews.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rating: Option<StorefrontRating>,
    /// The product's current name in addresses.
    pub slug: &'a str,
    pub title: &'a str,
    /// The address of its page in the storefront, to share it.
    pub url: String,
    /// The first picture.
    pub picture: Option<StorefrontPicture>,
    /// The buyer's lowest price of a variant that can be ordered or, without any, that is for sale.
    pub price: Option<MoneyView>,
    /// The price to cross out: the SKU's own, its compare-at price, or the prior price.
    pub regular_price: Option<MoneyView>,
    #[serde(flatten)]
    pub comparisons: StorefrontComparisons,
    /// Whether other variants cost more.
    pub has_several_prices: bool,
    /// Whether `price` is that of a flash sale.
    pub is_in_flash_sale: bool,
    /// The best availability of a variant.
    pub availability: ShownAvailability,
    /// The units that can be ordered, if they are 1 to 10. Otherwise null.
    pub units_left: Option<u64>,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontProductPage<'a> {
    #[serde(flatten)]
    pub page: CountedPageView<StorefrontTile<'a>>,
    /// False if nothing matches `q` exactly, so that the products are similar ones.
    pub is_exact_match: bool,
    /// With `properties=1`: up to 8 options and attributes to filter by.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub properties: Option<Vec<StorefrontProperty<'a>>>,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontProperty<'a> {
    pub name: &'a str,
    /// The name to show, if it differs. The shop translates names that imports give, such as `Vendor`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The 30 most frequent ones, with those that are chosen.
    pub values: Vec<StorefrontPropertyValue<'a>>,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontPropertyValue<'a> {
    /// The text to show.
    pub value: &'a str,
    /// Selects the value in the parameter `filter`, in every language.
    pub filter: &'a str,
    /// Number of products with this value that meet all conditions except those of the same
    /// property.
    pub count: usize,
    /// Whether the request has selected it.
    pub is_chosen: bool,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontVariantNames {
    pub data: Vec<StorefrontVariantName>,
}

/// A SKU of a published product.
#[derive(Serialize, JsonSchema)]
pub struct StorefrontVariantName {
    pub sku_id: Text<SkuId>,
    /// The name that the product gives the SKU now. A line with another name should show its own.
    pub name: String,
    pub title: String,
    /// The properties in which the variants differ.
    pub options: Vec<StorefrontAttribute>,
    /// The names of promotions that do not start from the prior price. Show them as a part of the price, and not
    /// as discounts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unannounced_promotions: Vec<String>,
    /// The content of the variant, if it has a price per unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measure: Option<StorefrontMeasure>,
    /// The reason for which buyers cannot withdraw from buying it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawal_exception: Option<WithdrawalException>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct StorefrontAttribute {
    pub name: String,
    /// The name to show, if it differs. The shop translates names that imports give, such as `Vendor`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The text of the property.
    pub value: String,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontProduct<'a> {
    pub id: ProductId,
    /// Absent without published reviews.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rating: Option<StorefrontRating>,
    /// The product's current name in addresses.
    pub slug: &'a str,
    pub title: &'a str,
    /// The address of its page in the storefront, to share it.
    pub url: String,
    /// Plain text, which may have several lines. It is never HTML.
    pub description: String,
    /// The formatted description, with complete addresses. It has no scripts or styles, and may be
    /// empty.
    pub description_html: String,
    /// Properties that all variants share.
    pub attributes: Vec<StorefrontAttribute>,
    /// The values of public own fields, by their keys.
    #[serde(skip_serializing_if = "FieldValues::is_empty")]
    pub fields: FieldValues,
    /// The product's first visible category and those above it, the topmost first.
    pub breadcrumbs: Vec<StorefrontCategory>,
    /// In the order in which they are shown.
    pub pictures: Vec<StorefrontPicture>,
    /// Names of the properties in which the variants differ.
    pub options: &'a [String],
    /// The best availability of a variant.
    pub availability: ShownAvailability,
    /// The variant to show first.
    pub default_sku_id: Option<Text<SkuId>>,
    /// The SKUs of the product.
    pub variants: Vec<StorefrontVariant<'a>>,
    /// The reason for which buyers cannot withdraw from buying it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawal_exception: Option<WithdrawalException>,
    /// Warnings and safety information, as plain text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub safety_warnings: Option<&'a str>,
    #[serde(flatten)]
    #[schemars(schema_with = "ProductTexts::shown_schema")]
    pub texts: ProductTexts,
    /// The maker of the product.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub manufacturer: Option<StorefrontParty>,
    /// The person or company in the EU that answers for the manufacturer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub responsible_person: Option<StorefrontParty>,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontVariant<'a> {
    pub sku_id: Text<SkuId>,
    /// One value for each of the product's `options`.
    pub options: &'a [String],
    /// The picture that shows this variant.
    pub picture: Option<StorefrontPicture>,
    /// The buyer's price of one unit, without coupons and discounts on the whole order.
    pub price: MoneyView,
    /// The price to cross out: the SKU's own, its compare-at price, or the prior price.
    pub regular_price: Option<MoneyView>,
    #[serde(flatten)]
    pub comparisons: StorefrontComparisons,
    /// Whether tax is added at checkout.
    pub is_before_tax: bool,
    /// `IN_STOCK`, `BACKORDER` and `PRESALE` can be ordered. A backorder ships when stock arrives.
    pub availability: ShownAvailability,
    /// The units that can be ordered, if they are 1 to 10. Otherwise null.
    pub units_left: Option<u64>,
    /// The largest quantity to offer; 0 if the variant cannot be ordered. Above 10, the stock may
    /// be lower.
    pub quantity_max: u64,
    /// Maximum number of units that one customer may buy in all orders.
    pub limit_per_customer: Option<u64>,
    /// False for services and digital goods.
    pub needs_shipping: bool,
    /// Names of the promotions that `price` includes.
    pub included_promotions: &'a [String],
    /// Names of promotions that apply in the cart, or with more items.
    pub further_promotions: &'a [String],
    /// The flash sale whose price this is.
    pub flash_sale: Option<StorefrontFlashSale>,
    /// The two payments for one unit.
    pub presale: Option<StorefrontPresale>,
    /// The delivery times within the shop's country, for each shipping method that has one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub deliveries: Vec<StorefrontDelivery>,
    /// The values of public own fields, by their keys.
    #[serde(skip_serializing_if = "FieldValues::is_empty")]
    pub fields: FieldValues,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontComparisons {
    /// Present if `regular_price` is the lowest price of this number of days before the reduction.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prior_price_days: Option<u16>,
    /// The manufacturer's recommendation, if it is higher. Label it as such.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recommended_price: Option<MoneyView>,
    /// The price of the `base` of `measure`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub price_per_unit: Option<MoneyView>,
    /// The content of the variant, if it has a price per unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measure: Option<StorefrontMeasure>,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontMeasure {
    /// The net quantity, such as `250 g`.
    pub content: String,
    /// The quantity whose price is shown, such as `1 kg`.
    pub base: String,
    /// `base` divided by `content`. Multiply a discounted price by it.
    pub ratio: f64,
}

#[derive(Serialize, JsonSchema)]
pub struct StorefrontParty {
    pub name: String,
    /// In one line.
    pub postal_address: String,
    /// An e-mail address, or the address of a page.
    pub electronic_address: String,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct StorefrontDelivery {
    /// The name of the shipping method.
    pub name: String,
    /// The working days until the goods arrive.
    pub delivery_days: DeliveryDays,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct StorefrontFlashSale {
    pub id: DocumentId<FlashSale>,
    /// The remaining units at this price.
    pub units_left: u64,
    /// Null if it ends only with its units.
    pub ends_at: Option<Time>,
    /// Maximum number of units at this price for one customer.
    pub limit_per_customer: Option<u64>,
    /// Whether buyers must sign in and pass its queue.
    pub has_queue: bool,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct StorefrontPresale {
    /// Due with the order.
    pub deposit: MoneyView,
    /// Due later.
    pub balance: MoneyView,
    /// From when the balance can be paid.
    pub balance_starts_at: Time,
    /// The first instant at which the balance can no longer be paid.
    pub balance_ends_at: Time,
    /// What happens to the deposit if the balance is not paid.
    pub missed: MissedBalance,
}
