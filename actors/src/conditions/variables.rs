//! The names that expressions can read, and the places in which each has a value.

use agora_domain::{
    OrderStatus,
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
    pub(crate) source: VariableSource,
    /// Empty unless it is an own field.
    pub(crate) key: String,
    /// The countries or regions with which its expression compares it.
    pub(crate) places: Vec<String>,
    pub(super) is_date: bool,
}

#[rustfmt::skip]
const BUILT_IN: &[(&str, VariableSource, DatumType, VariableGroup, &str)] = {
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

/// Includes archived fields, which stored expressions may name.
pub fn condition_variables(fields: &OwnFields) -> Vec<ConditionVariable> {
    let built_in = BUILT_IN.iter().map(|&(name, source, kind, group, description)| ConditionVariable {
        name: name.to_owned(),
        kind,
        group,
        description: description.to_owned(),
        choices: match source {
            VariableSource::Status => OrderStatus::ALL.map(|status| status.as_str().to_owned()).into(),
            VariableSource::Payment => PaymentMethod::every().map(|method| method.as_str().to_owned()).collect(),
            _ => Vec::new(),
        },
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
    }

    /// Whether it is read from the catalogue or the customer, and not from the order.
    pub fn changes_after_order(&self) -> bool {
        match self.source {
            VariableSource::Weight => true,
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
            source: VariableSource::Field(field.on),
            key: field.key.clone(),
            places: Vec::new(),
            is_date: matches!(field.kind, FieldType::Date),
        })
    }
}
