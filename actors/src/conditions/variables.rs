//! The names that expressions can read, and the places in which each has a value.

use agora_domain::{
    OrderStatus,
    document::{GUARDS_LEVEL, TERMS_LEVEL},
    fields::{FieldOwner, FieldType, OwnField, OwnFields},
    order::PaymentMethod,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum ConditionPlace {
    CheckoutRule,
    ShippingMethod,
    Promotion,
    OrderField,
    LineField,
    Surcharge,
    Automation,
    Category,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(inline)]
pub enum DatumType {
    Boolean,
    Integer,
    Text,
    List,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum VariableGroup {
    Goods,
    /// Only categories read these facts of a product, so orders need not keep them in memory.
    Catalogue,
    LineValues,
    Line,
    Cart,
    Bill,
    Customer,
    Address,
    /// A cart may lack these parts of the address, so no price can depend on them.
    Street,
    Time,
    Order,
}

impl VariableGroup {
    pub fn places(self) -> &'static [ConditionPlace] {
        use ConditionPlace::{
            Automation, Category, CheckoutRule, LineField, OrderField, Promotion, ShippingMethod, Surcharge,
        };
        match self {
            Self::Goods => {
                &[CheckoutRule, ShippingMethod, Promotion, OrderField, LineField, Surcharge, Automation, Category]
            }
            Self::Catalogue => &[Category],
            Self::LineValues => &[CheckoutRule, ShippingMethod, Promotion, OrderField, Surcharge, Automation],
            Self::Line | Self::Cart | Self::Customer | Self::Address | Self::Time => {
                &[CheckoutRule, ShippingMethod, Promotion, OrderField, Automation]
            }
            Self::Bill => &[CheckoutRule, ShippingMethod, OrderField, Automation],
            Self::Street => &[CheckoutRule, Automation],
            Self::Order => &[Automation],
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum VariableSource {
    Subtotal,
    Units,
    Weight,
    Currency,
    Discounted,
    Total,
    Shipping,
    IsNew,
    IsGuest,
    Email,
    Level,
    CustomerTags,
    Country,
    Region,
    Postcode,
    City,
    Street,
    Sku,
    Quantity,
    Price,
    ProductTags,
    Categories,
    Title,
    Properties,
    Age,
    OwnPrice,
    IsReduced,
    Date,
    Weekday,
    Hour,
    Status,
    IsPaid,
    AwaitsShipment,
    Payment,
    OrderTags,
    ShippingFee,
    Tax,
    Promotions,
    IsPresale,
    IsGiftCard,
    Recipient,
    Company,
    District,
    Phone,
    Note,
    OrderEmail,
    Language,
    IsByBuyer,
    IsManual,
    IsAddition,
    IsReplacement,
    IsRestock,
    HasAgent,
    IsTest,
    IsDisputed,
    IsBackordered,
    WasShipped,
    HasOpenCase,
    PaidByCards,
    Refunded,
    BillingCountry,
    HasVatId,
    Field(FieldOwner),
}

#[derive(Clone)]
pub struct ConditionVariable {
    pub name: String,
    pub kind: DatumType,
    pub group: VariableGroup,
    pub description: String,
    /// Its values, if they are a fixed set.
    pub choices: Vec<String>,
    /// The feature level from which every node can evaluate it.
    pub level: u32,
    pub(crate) source: VariableSource,
    /// Empty unless it is an own field.
    pub(crate) key: String,
    /// The countries or regions with which its expression compares it.
    pub(crate) places: Vec<String>,
    pub(super) is_date: bool,
}

type BuiltInVariable = (&'static str, VariableSource, DatumType, VariableGroup, &'static str);

#[rustfmt::skip]
const BUILT_IN: &[BuiltInVariable] = {
    use {DatumType::*, VariableGroup::*, VariableSource as Of};
    &[
        ("cart.subtotal_minor", Of::Subtotal, Integer, Cart, "The items before promotions, without gifts."),
        ("cart.quantity", Of::Units, Integer, Cart, "The units of all lines."),
        ("cart.weight_g", Of::Weight, Integer, Cart, "The weight of all lines."),
        ("cart.currency", Of::Currency, Text, Cart, "The currency of all amounts, such as EUR."),
        ("cart.discounted_minor", Of::Discounted, Integer, Bill, "The items after promotions and coupons."),
        ("cart.total_minor", Of::Total, Integer, Bill, "The amount to pay, with shipping and tax."),
        ("cart.shipping_method", Of::Shipping, Text, Bill, "The code of the shipping method."),
        ("customer.is_new", Of::IsNew, Boolean, Customer, "Whether it is a signed-in buyer's first order."),
        ("customer.is_guest", Of::IsGuest, Boolean, Customer, "Whether the buyer is not signed in."),
        ("customer.verified_email", Of::Email, Text, Customer, "Empty until the customer has verified it."),
        ("customer.level", Of::Level, Text, Customer, "The code of the customer's level."),
        ("customer.tags", Of::CustomerTags, List, Customer, "Empty for a guest."),
        ("address.country", Of::Country, Text, Address, "ISO 3166-1, such as GB."),
        ("address.region", Of::Region, Text, Address, "ISO 3166-2, such as US-NY."),
        ("address.postal_code", Of::Postcode, Text, Address, "Its letters and digits, in upper case."),
        ("address.city", Of::City, Text, Street, "As the buyer has typed it."),
        ("address.street", Of::Street, Text, Street, "Both lines and the company, as the buyer has typed them."),
        ("line.sku_id", Of::Sku, Text, Goods, "The id of the SKU."),
        ("line.quantity", Of::Quantity, Integer, Line, "The units of the SKU in all lines."),
        ("line.price_minor", Of::Price, Integer, Line, "One unit before promotions."),
        ("line.product.tags", Of::ProductTags, List, Goods, "The tags of the product."),
        ("line.product.category_ids", Of::Categories, List, Goods, "Its categories, and all above them."),
        ("line.product.title", Of::Title, Text, Catalogue, "The title that is not translated."),
        ("line.product.age_days", Of::Age, Integer, Catalogue, "The days since the product was created, by UTC."),
        ("line.variant.properties", Of::Properties, List, Catalogue, "Attributes and options, such as Colour:Red."),
        ("line.variant.price_minor", Of::OwnPrice, Integer, Catalogue, "Its own price, or that of its running sale."),
        ("line.variant.is_reduced", Of::IsReduced, Boolean, Catalogue, "Whether it has a sale, or a prior price."),
        ("now.date", Of::Date, Text, Time, "The day in the shop's time zone, such as 2027-01-31."),
        ("now.weekday", Of::Weekday, Integer, Time, "From 1 for Monday to 7 for Sunday."),
        ("now.hour", Of::Hour, Integer, Time, "From 0 to 23."),
        ("order.status", Of::Status, Text, Order, "Such as ON_HOLD."),
        ("order.is_paid", Of::IsPaid, Boolean, Order, "Whether the whole total has been paid."),
        ("order.awaits_shipment", Of::AwaitsShipment, Boolean, Order, "Whether goods can be shipped now."),
        ("order.payment_method", Of::Payment, Text, Order, "Such as bank_transfer. Empty until one is chosen."),
        ("order.tags", Of::OrderTags, List, Order, "The tags of the order."),
    ]
};

#[rustfmt::skip]
const FROM_GUARDS_LEVEL: &[BuiltInVariable] = {
    use {DatumType::*, VariableGroup::*, VariableSource as Of};
    &[
        ("cart.shipping_minor", Of::ShippingFee, Integer, Bill, "The shipping fee after discounts, with its tax."),
        ("cart.tax_minor", Of::Tax, Integer, Bill, "The tax of items and shipping."),
        ("cart.promotions", Of::Promotions, List, Bill, "The codes of the applied promotions, also those of coupons."),
        ("cart.is_presale", Of::IsPresale, Boolean, Bill, "Whether it is paid as a deposit and a balance."),
        ("line.is_gift_card", Of::IsGiftCard, Boolean, Line, "Whether it sells a gift card."),
        ("address.name", Of::Recipient, Text, Street, "The recipient, as the buyer has typed it."),
        ("address.company", Of::Company, Text, Street, "As the buyer has typed it."),
        ("address.district", Of::District, Text, Street, "As the buyer has typed it."),
        ("address.phone", Of::Phone, Text, Street, "The recipient's telephone number."),
        ("order.note", Of::Note, Text, Order, "The buyer's note."),
        ("order.email", Of::OrderEmail, Text, Order, "The buyer's e-mail address, also of a guest or unverified."),
        ("order.language", Of::Language, Text, Order, "The buyer's language, such as de."),
        ("order.is_by_buyer", Of::IsByBuyer, Boolean, Order, "Whether a customer or a guest has placed it."),
        ("order.is_manual", Of::IsManual, Boolean, Order, "Whether staff have placed it on their own terms."),
        ("order.is_addition", Of::IsAddition, Boolean, Order, "Whether it joins the parcel of another order."),
        ("order.is_replacement", Of::IsReplacement, Boolean, Order, "Whether an exchange has created it."),
        ("order.is_restock", Of::IsRestock, Boolean, Order, "Whether it fills an agent's stock."),
        ("order.has_agent", Of::HasAgent, Boolean, Order, "Whether an agent earns from it."),
        ("order.is_test", Of::IsTest, Boolean, Order, "Whether test money has paid it."),
        ("order.is_disputed", Of::IsDisputed, Boolean, Order, "Whether a dispute of its payment is open."),
        ("order.is_backordered", Of::IsBackordered, Boolean, Order, "Whether it waits for units without stock."),
        ("order.was_shipped", Of::WasShipped, Boolean, Order, "Whether any goods have left."),
        ("order.has_open_case", Of::HasOpenCase, Boolean, Order, "Whether an after-sales case is open."),
        ("order.paid_by_gift_cards_minor", Of::PaidByCards, Integer, Order, "The amount that gift cards have paid."),
        ("order.refunded_minor", Of::Refunded, Integer, Order, "The amount of its refunds."),
        ("order.billing_country", Of::BillingCountry, Text, Order, "Empty without a billing address or a tax policy."),
        ("order.has_vat_id", Of::HasVatId, Boolean, Order, "Whether its tax rests on a verified VAT id."),
    ]
};

/// Includes archived fields, which stored expressions may name.
pub fn condition_variables(fields: &OwnFields) -> Vec<ConditionVariable> {
    let first = BUILT_IN.iter().map(|variable| (variable, TERMS_LEVEL));
    let all = first.chain(FROM_GUARDS_LEVEL.iter().map(|variable| (variable, GUARDS_LEVEL)));
    let built_in = all.map(|(&(name, source, kind, group, description), level)| ConditionVariable {
        name: name.to_owned(),
        kind,
        group,
        description: description.to_owned(),
        choices: match source {
            VariableSource::Status => OrderStatus::ALL.map(|status| status.as_str().to_owned()).into(),
            VariableSource::Payment => PaymentMethod::every().map(|method| method.as_str().to_owned()).collect(),
            _ => Vec::new(),
        },
        level,
        source,
        key: String::new(),
        places: Vec::new(),
        is_date: source == VariableSource::Date,
    });
    built_in.chain(fields.0.values().filter_map(|field| ConditionVariable::of_field(field))).collect()
}

/// Returns the variables for expressions that may name a choice which was removed after they were saved.
pub fn stored_variables(fields: &OwnFields) -> Vec<ConditionVariable> {
    condition_variables(fields).into_iter().map(|one| ConditionVariable { choices: Vec::new(), ..one }).collect()
}

impl ConditionVariable {
    /// A gift is decided before the totals, in a cart that may lack the street. It has no price and no values.
    pub(crate) fn is_known_for_gifts(&self) -> bool {
        use VariableGroup::{Bill, Line, LineValues, Street};
        self.source == VariableSource::Shipping || !matches!(self.group, Bill | Line | LineValues | Street)
    }

    /// Whether some clients that read orders do not see its value.
    pub fn is_personal(&self) -> bool {
        matches!(self.group, VariableGroup::Customer | VariableGroup::Street | VariableGroup::LineValues)
            || matches!(self.source, VariableSource::Postcode | VariableSource::Field(FieldOwner::Order))
            || matches!(self.source, VariableSource::Note | VariableSource::OrderEmail)
    }

    /// Whether it is read from the catalogue or the customer, and not from the order.
    pub fn changes_after_order(&self) -> bool {
        match self.source {
            VariableSource::Weight | VariableSource::OrderEmail | VariableSource::Language => true,
            VariableSource::Sku | VariableSource::IsNew => false,
            _ => matches!(self.group, VariableGroup::Goods | VariableGroup::Customer),
        }
    }

    /// Returns `value`, by which a surcharge names its own field.
    pub fn own_value(field: &OwnField) -> Option<Self> {
        Some(Self { name: "value".to_owned(), ..Self::of_field(field)? })
    }

    fn of_field(field: &OwnField) -> Option<Self> {
        let (owner, group) = match field.on {
            FieldOwner::Product => ("line.product", VariableGroup::Goods),
            FieldOwner::Variant => ("line.variant", VariableGroup::Goods),
            FieldOwner::Line => ("line", VariableGroup::LineValues),
            FieldOwner::Order => ("cart", VariableGroup::Cart),
            FieldOwner::Customer => ("customer", VariableGroup::Customer),
            FieldOwner::Category => return None,
        };
        let kind = match field.kind {
            FieldType::Boolean => DatumType::Boolean,
            FieldType::Integer => DatumType::Integer,
            FieldType::Text | FieldType::Date | FieldType::Choice | FieldType::Picture => DatumType::Text,
            FieldType::Choices => DatumType::List,
        };

        Some(Self {
            name: format!("{owner}.fields.{}", field.key),
            kind,
            group,
            description: field.label.clone(),
            choices: field.choices.clone(),
            level: TERMS_LEVEL,
            source: VariableSource::Field(field.on),
            key: field.key.clone(),
            places: Vec::new(),
            is_date: matches!(field.kind, FieldType::Date),
        })
    }
}
