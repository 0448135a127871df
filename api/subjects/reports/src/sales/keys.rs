//! The keys of groups as clients write and read them: filters, ids and names.

use agora_api_base::{
    endpoint::Call,
    request::{parameters::like, query::Query},
    response::problem::ApiResult,
    shared::buyers::language::buyer_language,
};
use agora_domain::{
    ErrorText, SkuId, Uid,
    agents::Agent,
    catalogue::{Category, Product},
    document::DocumentBody,
    id::PrefixedId,
    people::Permission,
    pricing::{
        CouponBatch, MANUAL_CODE, Promotion, TaxCategory, TaxReason, canonical_place, country_of_region,
        is_known_country,
    },
    shop::ShopLanguage,
};
use agora_facts::SalesChannel;
use agora_language::TextArea;
use agora_tables::ColumnKind;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::reading::{FactReading, GroupKey, ReportColumn, ReportDimension, RowSelection};

/// Maximum length of a provider or a region in a filter, in bytes.
const CODE_BYTES_MAX: usize = 64;

pub const DIMENSIONS: [ReportDimension; 15] = {
    use ReportDimension as D;
    [
        D::Category,
        D::Product,
        D::Sku,
        D::Promotion,
        D::CouponBatch,
        D::Agent,
        D::Provider,
        D::Region,
        D::Channel,
        D::CustomerType,
        D::TaxRate,
        D::TaxStatus,
        D::TaxPlace,
        D::TaxCategory,
        D::TaxReason,
    ]
};

/// A number in a key, with its id and its English name.
type NamedNumber = (u32, [&'static str; 2]);

const CHANNELS: [NamedNumber; 5] = [
    (SalesChannel::Cart as u32, ["cart", "Cart"]),
    (SalesChannel::Api as u32, ["api", "API"]),
    (SalesChannel::Manual as u32, ["manual", "Entered by staff"]),
    (SalesChannel::Restock as u32, ["restock", "Agents' restocks"]),
    (SalesChannel::Imported as u32, ["imported", "Past orders"]),
];
const CUSTOMER_TYPES: [NamedNumber; 2] =
    [(0, ["new", "New customers (group)"]), (1, ["returning", "Returning customers (group)"])];
const TAX_STATUSES: [NamedNumber; 2] = [(1, ["taxed", "Taxed"]), (0, ["untaxed", "Untaxed"])];

/// Returns a dimension's columns of names and of ids, and the prefix of its ids.
fn layout(dimension: ReportDimension) -> ([&'static str; 2], [&'static str; 2], &'static str) {
    use ReportDimension as D;
    match dimension {
        D::Category => (["category", "Category"], ["category_id", "Category id"], Category::KIND.id_prefix),
        D::Product => (["product", "Product"], ["product_id", "Product id"], Product::KIND.id_prefix),
        D::Sku => (["sku", "SKU"], ["sku_code", "SKU code"], SkuId::PREFIX),
        D::Promotion => (["promotion", "Promotion"], ["promotion_code", "Promotion code"], Promotion::KIND.id_prefix),
        D::CouponBatch => (["coupon_batch", "Coupon batch"], ["batch_id", "Batch id"], CouponBatch::KIND.id_prefix),
        D::Agent => (["agent", "Agent"], ["agent_id", "Agent id"], Agent::KIND.id_prefix),
        D::Provider => (["provider", "Payment method"], [""; 2], ""),
        D::Region => (["region", "Region"], [""; 2], ""),
        D::Channel => (["channel", "Channel"], [""; 2], ""),
        D::CustomerType => (["customer_type", "Customer type"], [""; 2], ""),
        D::TaxRate => (["tax_rate", "Tax rate"], [""; 2], ""),
        D::TaxStatus => (["tax_status", "Taxed or untaxed"], [""; 2], ""),
        D::TaxPlace => (["tax_place", "Place of tax"], [""; 2], ""),
        D::TaxCategory => (["tax_category", "Tax category"], [""; 2], ""),
        D::TaxReason => (["tax_reason", "Reason for the tax"], [""; 2], ""),
    }
}

pub fn name(dimension: ReportDimension) -> &'static str {
    layout(dimension).0[0]
}

fn numbers(dimension: ReportDimension) -> &'static [NamedNumber] {
    match dimension {
        ReportDimension::Channel => &CHANNELS,
        ReportDimension::CustomerType => &CUSTOMER_TYPES,
        ReportDimension::TaxStatus => &TAX_STATUSES,
        _ => &[],
    }
}

/// Returns the columns that [`GroupKeyView::cells`] fills.
pub fn columns(dimension: ReportDimension) -> Vec<ReportColumn> {
    let (names, ids, _) = layout(dimension);
    let columns = [(ColumnKind::Text, names), (ColumnKind::Code, ids)].into_iter().filter(|it| !it.1[0].is_empty());
    columns.map(|(kind, [name, english])| ReportColumn::new(kind, name, english)).collect()
}

fn parse(dimension: ReportDimension, text: &str) -> Option<GroupKey> {
    use ReportDimension as D;
    match dimension {
        D::CustomerType | D::TaxStatus if text == "none" => Some(GroupKey::Missing),
        D::Channel | D::CustomerType | D::TaxStatus => {
            numbers(dimension).iter().find(|(_, names)| names[0] == text).map(|(number, _)| GroupKey::Number(*number))
        }
        _ if text == "none" => Some(GroupKey::Missing),
        D::Category | D::Product | D::Sku | D::Promotion if text == "shipping" => Some(GroupKey::Shipping),
        D::Promotion if text == MANUAL_CODE => Some(GroupKey::Id(Uid(0))),
        D::Provider | D::Region if text.len() > CODE_BYTES_MAX => None,
        D::Provider => Some(GroupKey::Code(text.to_ascii_lowercase().into())),
        D::TaxCategory => TaxCategory::ALL.iter().any(|one| one.as_str() == text).then(|| GroupKey::Code(text.into())),
        D::TaxReason => TaxReason::ALL.iter().any(|one| one.as_str() == text).then(|| GroupKey::Code(text.into())),
        D::Region | D::TaxPlace => {
            let code = text.to_ascii_uppercase();
            let exists = is_known_country(&code)
                || (dimension == D::TaxPlace && code == "XI")
                || country_of_region(&code).is_some();
            exists.then(|| GroupKey::Code(canonical_place(&code).into()))
        }
        D::TaxRate => text.parse().ok().map(GroupKey::Number),
        D::Category | D::Product | D::Sku | D::Promotion | D::CouponBatch | D::Agent => {
            text.strip_prefix(layout(dimension).2)?.parse().ok().map(GroupKey::Id)
        }
    }
}

/// Returns an example of a dimension's filter, and what it is a list of.
fn values(dimension: ReportDimension) -> (String, String) {
    let ids: Vec<_> = numbers(dimension).iter().map(|(_, names)| names[0]).collect();
    let (example, what) = match dimension {
        ReportDimension::Channel => return (ids[0].to_owned(), ids.join(", ")),
        ReportDimension::CustomerType | ReportDimension::TaxStatus => {
            return (ids[0].to_owned(), format!("{}, none", ids.join(", ")));
        }
        ReportDimension::Provider => ("stripe".to_owned(), "payment methods"),
        ReportDimension::Region => ("US-NY".to_owned(), "codes of countries, or of regions with their country,"),
        ReportDimension::TaxPlace => ("AT".to_owned(), "places of tax"),
        ReportDimension::TaxCategory => ("S".to_owned(), "categories of tax"),
        ReportDimension::TaxReason => ("DESTINATION".to_owned(), "reasons of tax"),
        ReportDimension::TaxRate => ("130000".to_owned(), "rates in ppm"),
        _ => (format!("{}{}", layout(dimension).2, Uid(1)), "ids"),
    };
    let what = format!("{what} such as {example}, or none");
    (example, what)
}

/// Describes the filters.
pub fn parameter(wanted: &str) -> Option<Value> {
    let (example, what) = values(DIMENSIONS.into_iter().find(|dimension| name(*dimension) == wanted)?);
    Some(like(&example, &format!("Selects by a list, separated by commas, of {what}.")))
}

/// Reads the filters.
pub fn read_selection(query: &Query<'_>) -> ApiResult<RowSelection> {
    let without_mock = query.read_switch("exclude_mock", "sales that were not paid with the mock")?;
    let mut within = Vec::new();
    for dimension in DIMENSIONS {
        let must_be = ErrorText::new("a list of {what}").with("what", values(dimension).1);
        let keys = query.read_list(name(dimension), must_be, |text| parse(dimension, text))?;
        within.extend((!keys.is_empty()).then_some((dimension, keys)));
    }
    Ok(RowSelection { without_mock, within, ..RowSelection::default() })
}

/// The value of one dimension.
#[derive(Clone, Serialize, JsonSchema)]
#[schemars(rename = "SalesKey")]
pub struct GroupKeyView {
    #[serde(skip)]
    dimension: ReportDimension,
    /// The dimension.
    #[schemars(extend("enum" = DIMENSIONS.map(name)))]
    dim: &'static str,
    /// As in the filter of the dimension. `none` stands for rows without a value, and `shipping`
    /// for shipping fees.
    id: String,
    /// The present name, in the language of the request. The id if the object was deleted, or the
    /// client may not read its name.
    name: String,
    /// The code of a SKU, a promotion or a coupon batch.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<String>,
}

impl GroupKeyView {
    pub fn cells(&self) -> Vec<String> {
        let prefix = layout(self.dimension).2;
        let id = match self.dimension {
            ReportDimension::Sku | ReportDimension::Promotion => self.code.clone(),
            _ => Some(self.id.clone()).filter(|id| id.starts_with(prefix)),
        };
        [self.name.clone()].into_iter().chain((!prefix.is_empty()).then(|| id.unwrap_or_default())).collect()
    }
}

/// Names keys, as far as the caller may read the names.
#[derive(Clone, Copy)]
pub struct KeyNamer {
    /// An agent is also a buyer.
    reads_agents: bool,
    /// The code of a public batch is a coupon.
    reads_batch_codes: bool,
    /// The language in which an agent reads the names of goods.
    language: Option<ShopLanguage>,
}

impl KeyNamer {
    pub fn of(call: &Call) -> Self {
        Self {
            reads_agents: call.may(Permission::AgentsRead),
            reads_batch_codes: call.may(Permission::PromotionsRead),
            language: buyer_language(call).unwrap_or_default(),
        }
    }

    pub fn view(self, reading: &FactReading, dimension: ReportDimension, key: &GroupKey) -> ApiResult<GroupKeyView> {
        let spoken =
            |[id, english]: [&str; 2]| (id.to_owned(), reading.language.text(TextArea::Reports, english).to_owned());
        let mut code = None;
        let (id, label) = match key {
            GroupKey::Shipping => spoken(["shipping", "Shipping"]),
            GroupKey::Missing => spoken(match dimension {
                ReportDimension::Category => ["none", "No category"],
                ReportDimension::Product => ["none", "No product"],
                ReportDimension::Sku
                | ReportDimension::Region
                | ReportDimension::CustomerType
                | ReportDimension::TaxRate
                | ReportDimension::TaxPlace
                | ReportDimension::TaxCategory
                | ReportDimension::TaxReason
                | ReportDimension::TaxStatus => ["none", "Unknown"],
                _ => ["none", "None"],
            }),
            GroupKey::Code(text) => (text.to_string(), text.to_string()),
            GroupKey::Number(number) => match numbers(dimension).iter().find(|named| named.0 == *number) {
                Some((_, names)) => spoken(*names),
                None => (number.to_string(), format!("{} %", f64::from(*number) / 10_000.0)),
            },
            GroupKey::Id(Uid(0)) if dimension == ReportDimension::Promotion => {
                code = Some(MANUAL_CODE.to_owned());
                spoken([MANUAL_CODE, "Discount by staff"])
            }
            GroupKey::Id(id) => {
                let text = format!("{}{id}", layout(dimension).2);
                let found = self.find(reading, dimension, *id)?;
                code = found.as_ref().and_then(|found| found.1.clone());
                let mut label = found.map_or_else(|| text.clone(), |found| found.0);
                match self.language {
                    Some(language) if dimension == ReportDimension::Sku => {
                        reading.rows.translate_name(SkuId(*id), &mut label, language)?;
                    }
                    Some(language) => {
                        label = reading.rows.translation(*id, language)?.and_then(|own| own.name).unwrap_or(label)
                    }
                    None => {}
                }
                (text, label)
            }
        };
        Ok(GroupKeyView { dimension, dim: name(dimension), id, name: label, code })
    }

    /// Returns the present name and code of an object, unless it was deleted.
    fn find(
        self,
        reading: &FactReading,
        dimension: ReportDimension,
        id: Uid,
    ) -> ApiResult<Option<(String, Option<String>)>> {
        let rows = &reading.rows;
        Ok(match dimension {
            ReportDimension::Category => rows.content::<Category>(id)?.map(|it| (it.name, None)),
            ReportDimension::Product => rows.content::<Product>(id)?.map(|it| (it.title, None)),
            ReportDimension::Sku => rows.sku(SkuId(id))?.map(|it| (it.terms.name.clone(), Some(it.terms.code.clone()))),
            ReportDimension::Promotion => rows.content::<Promotion>(id)?.map(|it| (it.name, Some(it.code))),
            ReportDimension::CouponBatch => {
                let Some(batch) = rows.content::<CouponBatch>(id)? else { return Ok(None) };
                let code = self.reads_batch_codes.then_some(batch.code);
                rows.content::<Promotion>(batch.promotion_id.uid())?.map(|it| (it.name, code))
            }
            ReportDimension::Agent if self.reads_agents => rows.content::<Agent>(id)?.map(|it| (it.name, None)),
            _ => None,
        })
    }
}
