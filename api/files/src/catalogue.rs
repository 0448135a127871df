//! The contents of a file: products with their variants, changes of stock and prices, and [`crate::records`].

mod compact;

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    sync::Arc,
};

use agora_domain::{catalogue::Translation, fields::OwnField};
use schemars::JsonSchema;
use serde::Serialize;

pub use self::compact::CompactProduct;
pub use crate::amount::PriceTag;
use crate::{
    problem::{ProblemCode, Problems},
    records::{ImportedCustomer, ImportedGiftCard, ImportedOrder, ImportedParcel, ImportedReview},
    table::{CellPlace, in_simplified},
};

/// The tax class of goods that a file marks as not taxed.
pub const UNTAXED_CLASS: &str = "zero-rate";

/// Whether customers see a product.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum Visibility {
    #[default]
    Draft,
    Active,
    Archived,
}

impl Visibility {
    /// Returns the status that a word such as `active` or `Published` means.
    pub fn of(word: &str) -> Option<Self> {
        match in_simplified(word.trim().to_lowercase()).as_str() {
            "active" | "published" | "aktiv" | "veröffentlicht" | "actif" | "publié" | "activo" | "publicado"
            | "上架" | "在售" | "销售中" | "enabled" | "publish" | "live" | "online" | "visible" | "on sale"
            | "aktiviert" | "activé" | "en ligne" | "activa" | "已上架" | "出售中" | "已发布" | "启用" | "attivo"
            | "pubblicato" | "公開" | "販売中" | "公开" | "上架中" | "ativo" | "actief" | "gepubliceerd"
            | "aktywny" | "opublikowany" | "판매중" | "공개" => Some(Self::Active),
            "draft" | "proposed" | "rejected" | "unlisted" | "entwurf" | "brouillon" | "borrador" | "下架" | "草稿"
            | "仓库中" | "disabled" | "inactive" | "unpublished" | "offline" | "private" | "pending" | "hidden"
            | "inaktiv" | "deaktiviert" | "inactif" | "hors ligne" | "désactivé" | "inactivo" | "已下架" | "未上架"
            | "禁用" | "停用" | "bozza" | "inattivo" | "非公開" | "下書き" | "rascunho" | "inativo" | "concept"
            | "inactief" | "szkic" | "nieaktywny" | "비공개" | "판매중지" => Some(Self::Draft),
            "archived" | "archiviert" | "archivé" | "archivado" | "已归档" | "archiviato" | "廃止" | "已封存"
            | "arquivado" | "gearchiveerd" | "zarchiwizowany" => Some(Self::Archived),
            other => yes_or_no(other).map(|is_on| if is_on { Self::Active } else { Self::Draft }),
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Draft => "DRAFT",
            Self::Active => "ACTIVE",
            Self::Archived => "ARCHIVED",
        }
    }
}

/// Returns what a word such as `TRUE`, `nein` or `1.0` means. Spreadsheets translate `TRUE` and `FALSE`.
pub fn yes_or_no(word: &str) -> Option<bool> {
    let word = word.trim().trim_start_matches('\'').to_lowercase();
    match word.strip_suffix(".0").or(word.strip_suffix(",0")).unwrap_or(&word) {
        "1" | "true" | "yes" | "y" | "wahr" | "ja" | "vrai" | "oui" | "verdadero" | "sí" | "si" | "是" | "истина"
        | "да" | "sì" | "vero" | "はい" | "sim" | "verdadeiro" | "waar" | "tak" | "prawda" | "예" => Some(true),
        "0" | "false" | "no" | "n" | "falsch" | "nein" | "faux" | "non" | "falso" | "否" | "ложь" | "нет"
        | "いいえ" | "não" | "nao" | "nee" | "onwaar" | "nie" | "fałsz" | "아니오" | "아니요" => Some(false),
        _ => None,
    }
}

/// A product of a file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, JsonSchema)]
pub struct ImportedProduct {
    /// The row as a spreadsheet shows it, from 1.
    pub row: u64,
    /// The line of the text file on which the row begins, from 1.
    pub line: u64,
    /// Its own id in the file, which is the same in every export of that shop.
    pub external_id: String,
    /// Its name in addresses; null if the file has none.
    pub slug: Option<String>,
    pub title: String,
    /// It may contain HTML. `request` has its plain text.
    pub description: String,
    /// Whether the description contains no HTML, even if it looks like it.
    #[serde(skip)]
    pub is_plain_text: bool,
    /// The description that the product gets, if it has a structure. Pictures have their old addresses.
    #[serde(skip)]
    pub markdown: Option<String>,
    pub status: Visibility,
    /// Whether it is in no list of the storefront.
    pub hidden: bool,
    /// Null for the standard class.
    pub tax_class: Option<String>,
    /// Paths such as `Kitchen > Cups`.
    pub categories: Vec<String>,
    /// The paths of those that are created as hidden.
    #[schemars(extend("items" = {"type": "string", "examples": ["Outlet"]}))]
    pub hidden_categories: Vec<String>,
    pub tags: Vec<String>,
    /// Properties that all variants share.
    pub attributes: BTreeMap<String, String>,
    /// The names of the options, such as `Size`.
    pub options: Vec<String>,
    /// Their addresses.
    pub pictures: Vec<String>,
    /// One for each SKU.
    pub variants: Vec<ImportedVariant>,
    /// Descriptions of pictures, by their addresses.
    #[serde(skip)]
    pub picture_texts: BTreeMap<String, String>,
    /// The texts that Agora's file has for fields of the API, by their names. Empty for none. A name
    /// that begins with `/` points into the manufacturer.
    #[serde(skip)]
    pub plain_fields: Vec<(&'static str, String)>,
    /// Whether its only variant is a SKU without a product, whose name is the title.
    #[serde(skip)]
    pub is_bare_sku: bool,
    /// The texts in the columns of own fields, by their keys.
    #[serde(skip)]
    pub field_cells: BTreeMap<String, String>,
}

impl ImportedProduct {
    /// Returns one of the [`Self::plain_fields`], or what the product gets without it.
    pub fn plain_field(&self, name: &str) -> &str {
        match self.plain_fields.iter().find(|(own, _)| *own == name) {
            Some((_, text)) => text,
            None if name == "external_id" => &self.external_id,
            None => "",
        }
    }

    /// Adds a variant. Many products have only one, for which `push` would take the memory of four.
    pub(crate) fn add_variant(&mut self, variant: ImportedVariant) {
        if self.variants.is_empty() {
            self.variants.reserve_exact(1);
        }
        self.variants.push(variant);
    }
}

/// A category with a row of its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImportedCategory {
    /// Its id in the shop that has exported it.
    pub external_id: String,
    /// Its row and line.
    pub place: (u64, u64),
    pub path: String,
    pub description: String,
    pub condition: Option<String>,
    /// The code and the former id of each SKU that the condition names.
    pub condition_skus: Vec<(String, String)>,
    /// The slugs of the products that its page shows first.
    pub product_order: Vec<String>,
    /// The address and the description of its picture.
    pub picture: Option<(String, String)>,
    pub is_hidden: bool,
    pub schedule: Vec<agora_domain::catalogue::ScheduledStatus>,
    /// The texts in the columns of own fields, by their keys.
    pub field_cells: BTreeMap<String, String>,
}

/// The texts of the product with this `slug`, or else of the category with this `path`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImportedTranslation {
    /// Its row and line.
    pub place: (u64, u64),
    pub slug: String,
    pub path: String,
    pub texts: Translation,
}

/// The policy of a SKU, with the codes of its components.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ImportedPolicy {
    pub purchase_cap_per_user: Option<u64>,
    pub backorder_cap: Option<u64>,
    pub presale_quota: Option<u64>,
    pub bundle: Vec<(String, u32)>,
}

/// The safety policy of a SKU. With a service level, its safety stock is calculated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ImportedSafety {
    /// Fixed units by the code or the name of their location.
    pub levels: Vec<(String, u32)>,
    pub low_threshold: Option<u64>,
    pub service_level: Option<serde_json::Number>,
    pub lead_time_days: Option<u32>,
    pub window_days: Option<u32>,
    pub quantity_max: Option<u32>,
}

/// A variant of a product, which becomes a SKU.
#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
pub struct ImportedVariant {
    /// The row as a spreadsheet shows it, from 1.
    pub row: u64,
    /// The line of the text file on which the row begins, from 1.
    pub line: u64,
    pub sku_code: String,
    /// One value for each option of the product.
    pub options: Vec<String>,
    pub price: PriceTag,
    /// Null if the file does not say how many units there are.
    pub on_hand: Option<u64>,
    /// Whether the stock is counted. It becomes `counts_stock`.
    pub is_tracked: bool,
    /// Whether more than the stock can be ordered.
    pub can_backorder: bool,
    /// False for downloads and services.
    pub needs_shipping: bool,
    /// False if it is switched off.
    pub sellable: bool,
    /// The address of its own picture.
    pub picture: Option<String>,
    pub barcode: Option<String>,
    /// In grams.
    pub weight_g: Option<u64>,
    /// A higher price that is shown crossed out.
    pub compare_at: Option<PriceTag>,
    /// What one unit costs the merchant.
    #[serde(skip)]
    pub cost: Option<PriceTag>,
    #[serde(skip)]
    pub is_gift_card: bool,
    /// The name of a [`agora_domain::catalogue::CompareAtKind`].
    #[serde(skip)]
    pub compare_at_kind: Option<String>,
    #[serde(skip)]
    pub content: Option<String>,
    #[serde(skip)]
    pub content_base: Option<String>,
    /// A lower price, which is written to a price list.
    pub sale: Option<SalePrice>,
    /// The units of `on_hand` that are at named locations. The others are at the default one.
    #[serde(skip)]
    pub located: Vec<(String, u64)>,
    #[serde(skip)]
    pub policy: Option<Box<ImportedPolicy>>,
    #[serde(skip)]
    pub safety: Option<Box<ImportedSafety>>,
    /// The name of its SKU, if that is not made from title and options.
    #[serde(skip)]
    pub sku_name: Option<String>,
    /// The texts in the columns of own fields, by their keys.
    #[serde(skip)]
    pub field_cells: BTreeMap<String, String>,
}

impl ImportedVariant {
    /// Goods that are counted, shipped and on sale. `place` is their row and line.
    pub fn new((row, line): (u64, u64), sku_code: String, price: PriceTag) -> Self {
        Self {
            row,
            line,
            sku_code,
            options: Vec::new(),
            price,
            on_hand: None,
            is_tracked: true,
            can_backorder: false,
            needs_shipping: true,
            sellable: true,
            picture: None,
            barcode: None,
            weight_g: None,
            compare_at: None,
            compare_at_kind: None,
            cost: None,
            is_gift_card: false,
            content: None,
            content_base: None,
            sale: None,
            located: Vec::new(),
            policy: None,
            safety: None,
            sku_name: None,
            field_cells: BTreeMap::new(),
        }
    }

    /// Adds units at the location with this code or name. Without one, they are at the default location.
    pub fn add_stock(&mut self, location: &str, units: u64) {
        *self.on_hand.get_or_insert(0) += units;
        if !location.is_empty() && units > 0 {
            self.located.push((location.to_owned(), units));
        }
    }

    /// Returns the units for which the file names no location.
    pub fn unlocated_units(&self) -> u64 {
        self.on_hand.unwrap_or(0).saturating_sub(self.located.iter().map(|(_, units)| units).sum())
    }
}

/// A lower price, which may be limited in time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(inline)]
pub struct SalePrice {
    pub price: PriceTag,
    /// Its first and last day, such as 2026-12-31; null for no limit.
    pub from: Option<String>,
    /// Its first and last day, such as 2026-12-31; null for no limit.
    pub until: Option<String>,
}

/// A change of the stock of one SKU.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ImportedStock {
    /// The row as a spreadsheet shows it, from 1.
    pub row: u64,
    /// The line of the text file on which the row begins, from 1.
    pub line: u64,
    pub sku_code: String,
    /// Whether the file has no code, so that it was made from `handle` and `options`.
    pub is_code_generated: bool,
    /// The name of the product in the file.
    pub handle: Option<String>,
    /// The values of the variant, by the names of the options.
    ///
    /// Shared by all locations of a row.
    pub options: Arc<BTreeMap<String, String>>,
    /// The name of the location in the file.
    pub location: Option<String>,
    pub quantity: u64,
    /// The stock when the file was exported. It is only set if it has not changed since.
    pub expected_quantity: Option<u64>,
}

/// The customers for whom a price is valid.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum PriceAudience {
    #[default]
    Everybody,
    /// Customers of a market, a store view or a group, which becomes a customer level.
    Level(String),
    /// Those of the price list with this code.
    List(String),
}

/// What a price depends on besides its SKU.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct PriceTerms {
    pub audience: PriceAudience,
    /// First and last day, such as `2026-12-31`.
    pub from: Option<String>,
    pub until: Option<String>,
    /// Whether it is a lower price instead of the usual one.
    pub is_sale: bool,
}

/// A new price of one SKU.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ImportedPrice {
    /// The row as a spreadsheet shows it, from 1.
    pub row: u64,
    /// The line of the text file on which the row begins, from 1.
    pub line: u64,
    pub sku_code: String,
    pub price: PriceTag,
    /// The SKU's price before the import. Only in the preview of a shop that has the SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub current_price: Option<PriceTag>,
    /// The region, store view or customer group of the price; null for the SKU's own.
    pub list: Option<String>,
    /// Units that an order must have at least.
    #[serde(skip)]
    pub min_quantity: u32,
    #[serde(skip)]
    pub terms: PriceTerms,
}

impl ImportedPrice {
    /// The price of a SKU itself. `place` is its row and line.
    pub fn of_sku((row, line): (u64, u64), sku_code: &str, price: PriceTag) -> Self {
        let sku_code = sku_code.to_owned();
        Self {
            row,
            line,
            sku_code,
            price,
            current_price: None,
            list: None,
            min_quantity: 1,
            terms: PriceTerms::default(),
        }
    }

    /// Makes it a price for a market, a store view or a customer group only.
    pub fn only_for(self, name: &str) -> Self {
        let terms = PriceTerms { audience: PriceAudience::Level(name.to_owned()), ..self.terms };
        Self { list: Some(name.to_owned()), terms, ..self }
    }
}

/// A price of an imported list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedPrice {
    pub row: u64,
    pub line: u64,
    pub sku_code: String,
    /// Units that an order must have at least.
    pub min_quantity: u32,
    pub price_minor: i64,
    /// The id of its SKU in an export of Agora, if nobody has edited the price.
    pub exported_sku: Option<agora_domain::SkuId>,
}

/// A price list as Agora has exported it. It is only needed in another shop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExportedPriceList {
    pub currency: agora_domain::Currency,
    /// The body of `POST /api/v2/price-lists`.
    pub body: serde_json::Value,
    /// Row and line of its first row.
    pub place: (u64, u64),
    /// The id of a SKU, which only the shop that wrote the file has.
    pub sample: Option<agora_domain::SkuId>,
    /// The prices that nobody has edited.
    pub prices: Vec<ListedPrice>,
}

/// Everything that a file contains.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Catalogue {
    pub products: Vec<CompactProduct>,
    pub stock: Vec<ImportedStock>,
    pub prices: Vec<ImportedPrice>,
    pub customers: Vec<ImportedCustomer>,
    pub orders: Vec<ImportedOrder>,
    pub parcels: Vec<ImportedParcel>,
    pub reviews: Vec<ImportedReview>,
    pub gift_cards: Vec<ImportedGiftCard>,
    /// Number of rows of a stock list that change nothing.
    pub unchanged: u64,
    /// Units of SKUs in those rows, by code. They are stock at other locations.
    pub unchanged_units: BTreeMap<String, u64>,
    /// Whether `stock` is only for SKUs that have never had any.
    pub is_opening_stock: bool,
    /// In the order in which they are created, before those that only products name.
    pub categories: Vec<ImportedCategory>,
    pub translations: Vec<ImportedTranslation>,
    /// By their codes.
    pub exported_lists: BTreeMap<String, ExportedPriceList>,
    /// The own fields that its contents need, by their keys, each with its first row and line.
    pub fields: BTreeMap<String, (OwnField, (u64, u64))>,
    /// For each row of Shopify's inventory, the code that its variant has got if it shared its SKU.
    pub codes_with_ending: HashMap<u64, String>,
    /// Whether the other shop lets two products have one SKU.
    pub may_share_codes: bool,
}

/// The new stock of one SKU at all locations together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StockTarget<'a> {
    /// The first row that names the SKU.
    pub first: &'a ImportedStock,
    /// All rows that name it.
    pub rows: Vec<&'a ImportedStock>,
    /// See [`Catalogue::is_opening_stock`].
    pub is_opening: bool,
    pub quantity: u64,
    /// The stock when the file was exported.
    pub expected_quantity: Option<u64>,
}

impl Catalogue {
    /// Unpacks one product after the other.
    pub fn products(&self) -> impl Iterator<Item = ImportedProduct> {
        self.products.iter().map(CompactProduct::unpack)
    }

    pub fn variants(&self) -> impl Iterator<Item = ImportedVariant> {
        self.products().flat_map(|product| product.variants)
    }

    /// Reports each tax class that the shop does not have, at its first product.
    pub fn check_tax_classes(&self, problems: &mut Problems, is_unknown: impl Fn(&str) -> bool) {
        let mut seen = HashSet::new();
        for product in self.products() {
            if let Some(class) =
                product.tax_class.as_ref().filter(|&class| seen.insert(class.clone()) && is_unknown(class))
            {
                let place = CellPlace { row: product.row, line: product.line, column: "Tax class", value: class };
                let message = format!("the shop has no tax class {class}: add it before its products are sold");
                problems.keep(&place, ProblemCode::UnknownTaxClass, message);
            }
        }
        problems.sort();
    }

    /// Removes the stock and the prices of rows that have an error.
    pub(crate) fn remove_failed(&mut self, problems: &Problems) {
        self.stock.retain(|stock| !problems.failed_rows.contains(&stock.row));
        self.prices.retain(|price| !problems.failed_rows.contains(&price.row));
    }

    /// Reports the first variant that has units although its stock is not counted.
    pub(crate) fn check_uncounted(&self, problems: &mut Problems) {
        let mut found = self.variants().filter(|variant| !variant.is_tracked && variant.on_hand > Some(0));
        let Some(first) = found.next() else { return };
        let place = CellPlace { row: first.row, line: first.line, column: "SKU", value: &first.sku_code };
        let message = format!(
            "the quantities of variants whose stock is not tracked are not used ({} in this file): they never sell out",
            found.count() + 1
        );
        problems.change(&place, ProblemCode::UncountedStock, message);
    }

    /// Leaves out the products for which `fault` returns a message, and reports them.
    pub fn check_products(&mut self, problems: &mut Problems, fault: impl Fn(&ImportedProduct) -> Option<String>) {
        self.products.retain(|product| {
            let product = product.unpack();
            let Some(message) = fault(&product) else { return true };
            let place = CellPlace { row: product.row, line: product.line, column: "", value: &product.title };
            problems.skip(&place, ProblemCode::InvalidProduct, message);
            false
        });
        problems.sort();
    }

    /// Reports new SKUs such as `000458` if the shop has `458`. `twin` returns that code, and whether it
    /// belongs to the same product, which is then left out.
    pub fn check_zeros(&mut self, problems: &mut Problems, mut twin: impl FnMut(&str, &str) -> Option<(String, bool)>) {
        self.products.retain(|product| {
            let product = product.unpack();
            for variant in &product.variants {
                let Some((bare, is_same)) = twin(&variant.sku_code, &product.title) else { continue };
                let place = CellPlace { row: variant.row, line: variant.line, column: "SKU", value: &variant.sku_code };
                if is_same {
                    problems.skip(&place, ProblemCode::LeadingZeros, Self::zeros_message(&bare));
                    return false;
                }
                let message =
                    format!("the shop has {bare}, without the leading zeros: check that it is another product");
                problems.keep(&place, ProblemCode::LeadingZeros, message);
            }
            true
        });
        problems.sort();
    }

    /// Says why a product is left out whose SKU the shop has as `bare`.
    pub fn zeros_message(bare: &str) -> String {
        format!("the shop has this product with the SKU {bare}, without the leading zeros: write {bare} in the file")
    }

    /// Returns the new stock of each SKU, in the order of the file.
    pub fn stock_targets(&self) -> Vec<StockTarget<'_>> {
        let mut targets: Vec<StockTarget<'_>> = Vec::new();
        let mut positions: HashMap<&str, usize> = HashMap::new();
        for row in &self.stock {
            let at = *positions.entry(&row.sku_code).or_insert_with(|| {
                let elsewhere = self.unchanged_units.get(&row.sku_code).copied().unwrap_or(0);
                targets.push(StockTarget {
                    first: row,
                    rows: Vec::new(),
                    is_opening: self.is_opening_stock,
                    quantity: elsewhere,
                    expected_quantity: Some(elsewhere),
                });
                targets.len() - 1
            });
            let target = &mut targets[at];
            target.rows.push(row);
            target.quantity = target.quantity.saturating_add(row.quantity);
            target.expected_quantity =
                target.expected_quantity.zip(row.expected_quantity).map(|(sum, units)| sum.saturating_add(units));
        }
        targets
    }

    /// Returns the lowest, the median and the highest price, so that a user notices prices that are
    /// wrong by a factor of 100.
    pub fn price_range(&self) -> Option<[PriceTag; 3]> {
        let mut prices: Vec<PriceTag> = self.variants().map(|variant| variant.price).collect();
        if prices.is_empty() {
            prices.extend(self.prices.iter().map(|price| price.price));
        }
        prices.sort_by_key(|price| (price.0.currency, price.0.minor));
        Some([*prices.first()?, prices[prices.len() / 2], *prices.last()?])
    }
}
