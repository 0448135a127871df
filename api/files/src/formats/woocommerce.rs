//! WooCommerce's product export. The names of the columns are in the language of the administrator,
//! and prices have the decimal mark of the shop.
//!
//! Variations name their product by SKU or id, and can be far away from it.

use std::collections::{HashMap, HashSet};

use agora_domain::catalogue::VARIANTS_MAX;

use super::{ImportKind, Properties, RowReader, grouped::complete_options};
use crate::{
    catalogue::{ImportedProduct, ImportedVariant, Visibility},
    copies::TEXT_BYTES,
    dates::day,
    escape::{unescape_code, unescape_text},
    html::{decode_references, markdown_of, plain_lines},
    problem::ProblemCode,
    shelf::{Shelf, Skipped, WeightUnit, list, split_list},
    table::{CellPlace, Cells, ColumnIndex, Columns},
};

pub const TYPE: &[&str] = &["type", "typ", "tipo", "类型", "тип"];
pub const SKU: &[&str] = &["sku", "artikelnummer", "ugs", "артикул"];
pub const NAME: &[&str] = &["name", "nom", "nombre", "名称", "имя"];
pub const PUBLISHED: &[&str] = &["published", "veröffentlicht", "publié", "publicado", "已发布", "опубликован"];
pub const REGULAR_PRICE: &[&str] = &[
    "regular price",
    "regulärer preis",
    "normaler preis",
    "tarif régulier",
    "precio normal",
    "常规售价",
    "базовая цена",
];
pub const SALE_PRICE: &[&str] =
    &["sale price", "angebotspreis", "tarif promo", "precio rebajado", "促销价格", "акционная цена"];
pub const SALE_STARTS: &[&str] = &[
    "date sale price starts",
    "datum, an dem angebotspreis beginnt",
    "date de début de promo",
    "día en que empieza el precio rebajado",
    "促销开始日期",
];
pub const SALE_ENDS: &[&str] = &[
    "date sale price ends",
    "datum, an dem angebotspreis endet",
    "date de fin de promo",
    "día en que termina el precio rebajado",
    "促销截止日期",
];
pub const STOCK: &[&str] = &["stock", "lager", "bestand", "lagerbestand", "inventario", "库存", "запасы"];
pub const IN_STOCK: &[&str] = &["in stock?", "vorrätig?", "en stock ?", "¿en inventario?", "有货?", "в наличии?"];
pub const VISIBILITY: &[&str] = &[
    "visibility in catalog",
    "sichtbarkeit im katalog",
    "visibilité dans le catalogue",
    "visibilidad en el catálogo",
    "在列表页可见",
    "видимость в каталоге",
];
pub const TAX_STATUS: &[&str] =
    &["tax status", "steuerstatus", "état de la tva", "estado del impuesto", "税状态", "статус налога"];
pub const TAX_CLASS: &[&str] =
    &["tax class", "steuerklasse", "classe de tva", "classe tva", "clase de impuesto", "税类", "налоговый класс"];
pub const BACKORDERS: &[&str] = &[
    "backorders allowed?",
    "lieferrückstande erlaubt?",
    "lieferrückstände erlaubt?",
    "autoriser les commandes de produits en rupture ?",
    "¿permitir reservas de productos agotados?",
    "允许缺货下单?",
    "задержанный заказ возможен?",
];
pub const CATEGORIES: &[&str] = &["categories", "kategorien", "catégories", "categorías", "分类", "категории"];
pub const TAGS: &[&str] = &["tags", "schlagwörter", "étiquettes", "etiquetas", "标签", "метки"];
pub const IMAGES: &[&str] = &["images", "bilder", "imágenes", "图片", "изображения"];
pub const PARENT: &[&str] = &["parent", "übergeordnetes produkt", "superior", "principal", "父级", "родительский"];
pub const DESCRIPTION: &[&str] = &["description", "beschreibung", "descripción", "描述", "описание"];
pub const SHORT_DESCRIPTION: &[&str] = &[
    "short description",
    "kurzbeschreibung",
    "description courte",
    "descripción corta",
    "简短描述",
    "краткое описание",
];
pub const BRANDS: &[&str] = &["brands", "marken", "marques", "marcas", "品牌", "бренды"];
pub const WEIGHTS: &[&str] = &["weight", "gewicht", "poids", "peso", "重量", "вес"];

/// Words for *attribute* in the names of columns, and those for its values and its name.
const ATTRIBUTES: &[&str] = &["attribut", "atributo", "属性", "атрибут", "eigenschap", "atrybut", "속성"];
const VALUES: &[&str] =
    &["value", "wert", "valeur", "valor", "值", "значени", "valuta", "waarde", "wartości", "値", "값"];
const NAMES: &[&str] = &["name", "nom", "名", "имя", "назван", "naam", "nazwa", "이름"];

/// Maximum number of variants that are made for the variations of a file that stand for several values.
const SPREAD_VARIANTS_MAX: usize = 100_000;
/// Maximum size of the texts that are copied for these variants, in bytes.
const SPREAD_BYTES_MAX: usize = 64 << 20;

const SHARED_STOCK: &str = "the variant shares the stock of its product: set its own stock after the import";

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    if !columns.has_any(TYPE) || !columns.has_any(NAME) || !columns.has_any(REGULAR_PRICE) {
        return None;
    }
    let values = columns.take_all(|key, _| attribute_number(key, VALUES));
    let names = columns.take_all(|key, _| attribute_number(key, NAMES));
    let attributes = names.into_iter().filter_map(|(name, number)| {
        values.iter().find(|(_, other)| *other == number).map(|(value, _)| (name, *value))
    });
    let attributes = attributes.collect();
    let weights = columns.take_all(|key, _| {
        let is_weight = WEIGHTS.iter().any(|word| key.starts_with(word));
        is_weight.then(|| WeightUnit::of(key)).flatten()
    });
    let parent = columns.take(PARENT);
    Some(Box::new(Woocommerce {
        id: columns.take(&["id"]),
        type_: columns.take(TYPE),
        sku: columns.take(SKU),
        barcode: columns.take_all(|key, _| key.starts_with("gtin").then_some(())).first().map(|(column, ())| *column),
        name: columns.take(NAME),
        published: columns.take(PUBLISHED),
        short_description: columns.take(SHORT_DESCRIPTION),
        description: columns.take(DESCRIPTION),
        price: columns.take(REGULAR_PRICE),
        sale_price: columns.take(SALE_PRICE),
        sale_dates: (columns.take(SALE_STARTS), columns.take(SALE_ENDS)),
        stock: columns.take(STOCK),
        in_stock: columns.take(IN_STOCK),
        visibility: columns.take(VISIBILITY),
        tax_status: columns.take(TAX_STATUS),
        tax_class: columns.take(TAX_CLASS),
        backorders: columns.take(BACKORDERS),
        weight: weights.first().copied(),
        categories: columns.take(CATEGORIES),
        tags: columns.take(TAGS),
        images: columns.take(IMAGES),
        parent_name: parent.map_or("", |column| columns.name(column)).to_owned(),
        parent,
        brands: columns.take(BRANDS),
        attributes,
        products: Vec::new(),
        by_key: HashMap::new(),
        failed_keys: HashSet::new(),
        variations: Vec::new(),
        inherited: HashMap::new(),
        spread_room: SPREAD_VARIANTS_MAX,
        spread_bytes: SPREAD_BYTES_MAX,
    }))
}

/// Returns the number in a name such as `Attribute 2 value(s)` or `Nombre del atributo 2`.
fn attribute_number(key: &str, words: &[&str]) -> Option<u32> {
    if !ATTRIBUTES.iter().any(|word| key.contains(word)) || !words.iter().any(|word| key.contains(word)) {
        return None;
    }
    key.split(|letter: char| !letter.is_ascii_digit()).find(|part| !part.is_empty())?.parse().ok()
}

struct Woocommerce {
    id: Option<ColumnIndex>,
    type_: Option<ColumnIndex>,
    sku: Option<ColumnIndex>,
    barcode: Option<ColumnIndex>,
    name: Option<ColumnIndex>,
    published: Option<ColumnIndex>,
    short_description: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    price: Option<ColumnIndex>,
    sale_price: Option<ColumnIndex>,
    sale_dates: (Option<ColumnIndex>, Option<ColumnIndex>),
    stock: Option<ColumnIndex>,
    in_stock: Option<ColumnIndex>,
    visibility: Option<ColumnIndex>,
    tax_status: Option<ColumnIndex>,
    tax_class: Option<ColumnIndex>,
    backorders: Option<ColumnIndex>,
    weight: Option<(ColumnIndex, WeightUnit)>,
    categories: Option<ColumnIndex>,
    tags: Option<ColumnIndex>,
    images: Option<ColumnIndex>,
    parent: Option<ColumnIndex>,
    /// Name of the column `parent`, for problems that are found at the end.
    parent_name: String,
    brands: Option<ColumnIndex>,
    /// Columns with the name and the values of each attribute.
    attributes: Vec<(ColumnIndex, ColumnIndex)>,
    products: Vec<ImportedProduct>,
    /// Position in `products` by SKU, and by id in the form `id:44`.
    by_key: HashMap<String, usize>,
    /// The SKUs and ids of the products that are not imported.
    failed_keys: HashSet<String>,
    variations: Vec<Variation>,
    /// By the position of a variable product.
    inherited: HashMap<usize, Inherited>,
    /// The part of [`SPREAD_VARIANTS_MAX`] that is left.
    spread_room: usize,
    /// The part of [`SPREAD_BYTES_MAX`] that is left.
    spread_bytes: usize,
}

/// The values of a variable product that count for variations without their own.
struct Inherited {
    weight_g: Option<u64>,
    has_stock: bool,
    /// All values of each attribute.
    values: Vec<(String, Vec<String>)>,
}

/// A variant whose product may come later.
struct Variation {
    parent: String,
    variant: ImportedVariant,
    /// Names and values of its options. An empty value stands for every value.
    options: Vec<(String, String)>,
    /// Whether it is exported as a draft, as are all variations of a product that is one.
    is_draft: bool,
    has_own_stock: bool,
    has_own_tax_class: bool,
    tax_class: Option<String>,
}

/// Returns an id without the decimals that some programs add to every number.
fn whole_id(text: &str) -> &str {
    let text = unescape_code(text);
    text.strip_suffix(".0").unwrap_or(text)
}

/// Returns the items of a list. WordPress stores names with references such as `&amp;`.
fn names(cells: &Cells<'_>, column: Option<ColumnIndex>) -> Vec<String> {
    list(cells, column).iter().map(|name| decode_references(name)).collect()
}

/// Returns the value for each option of a product.
fn option_values(product: &ImportedProduct, options: &[(String, String)]) -> Vec<String> {
    let value = |name: &String| options.iter().find(|(key, _)| key == name).map(|(_, value)| value.clone());
    product.options.iter().map(|name| value(name).unwrap_or_default()).collect()
}

impl Woocommerce {
    fn has_type(&self, cells: &Cells<'_>, name: &str) -> bool {
        cells.text(self.type_).split(',').any(|word| word.trim().eq_ignore_ascii_case(name))
    }

    /// Returns the texts by which a variation can name the product of a row.
    fn keys(&self, cells: &Cells<'_>) -> Vec<String> {
        let keys = [unescape_code(cells.text(self.sku)).to_owned(), format!("id:{}", whole_id(cells.text(self.id)))];
        keys.into_iter().filter(|key| !key.is_empty() && key != "id:").collect()
    }

    fn is_draft(&self, cells: &Cells<'_>) -> bool {
        whole_id(cells.text(self.published)) == "-1"
    }

    fn weight_g(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> Option<u64> {
        self.weight.and_then(|(column, unit)| shelf.weight_g(cells, Some(column), unit))
    }

    fn values(&self, cells: &Cells<'_>) -> Vec<(String, Vec<String>)> {
        let pairs = self
            .attributes
            .iter()
            .map(|(name, values)| (decode_references(cells.text(Some(*name))), names(cells, Some(*values))));
        pairs.filter(|(name, _)| !name.is_empty()).collect()
    }

    /// Returns whether a row has a day that may limit its sale, in a column whose name is not known.
    fn has_unread_day(&self, cells: &Cells<'_>) -> bool {
        let (starts, ends) = self.sale_dates;
        let known = [starts, ends, self.sku, self.name, self.description, self.short_description];
        let others = (0..cells.columns.len()).map(Some).filter(|column| !known.contains(column));
        let mut texts = others.map(|column| cells.text(column));
        (starts.is_none() || ends.is_none())
            && texts.any(|text| text.matches(['-', '/', '.']).count() == 2 && day(text).is_some())
    }

    fn product(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) -> ImportedProduct {
        // Exports contain line breaks of texts as two characters.
        let mut text = |column| shelf.text(cells, column).replace("\\r", "").replace("\\n", "\n");
        let (description, short) = (text(self.description), text(self.short_description));
        let title = decode_references(&text(self.name));
        let has_short = plain_lines(&description).contains(&plain_lines(&short)) && !short.contains("<img");
        let markdown = markdown_of(&format!("{}\n\n{description}", if has_short { "" } else { &short }), true);
        let (mut description, short) = (plain_lines(&description), plain_lines(&short));
        if !has_short {
            description = format!("{short}\n{description}").trim_end().to_owned();
        }
        let (id, sku) = (whole_id(cells.text(self.id)), unescape_code(cells.text(self.sku)));
        let external_id = [id, sku]
            .into_iter()
            .find(|key| !key.is_empty())
            .unwrap_or(unescape_text(cells.text(self.name)))
            .to_owned();
        self.by_key.extend(self.keys(cells).into_iter().map(|key| (key, self.products.len())));
        let status = if self.is_draft(cells) { None } else { shelf.status(cells, self.published) };
        // `catalog` is in lists only and `search` in the search only. Here the lists decide for both.
        let listed = [("visible", true), ("catalog", true), ("search", false), ("hidden", false)];
        let mut product = ImportedProduct {
            row: cells.record.row,
            line: cells.record.line,
            external_id,
            title,
            description,
            is_plain_text: true,
            markdown,
            status: status.unwrap_or_default(),
            hidden: shelf.flag_or(cells, self.visibility, &listed) == Some(false),
            tax_class: shelf.taxed_class(cells, self.tax_status, self.tax_class),
            categories: names(cells, self.categories),
            tags: names(cells, self.tags),
            pictures: split_list(cells.text(self.images)),
            ..ImportedProduct::default()
        };
        let attributes = self.values(cells).into_iter().filter(|(_, values)| !values.is_empty());
        product.attributes.extend(attributes.map(|(name, values)| (name, values.join(", "))));
        let brands = cells.text(self.brands);
        if !brands.is_empty() {
            product.attributes.insert("Brand".to_owned(), decode_references(brands));
        }
        product
    }

    fn variant(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<ImportedVariant, Skipped> {
        let id = whole_id(cells.text(self.id));
        let handle = if id.is_empty() { cells.text(self.name).to_owned() } else { format!("wc-{id}") };
        // Without an id, variations of one product differ only in their attributes.
        let options: Vec<String> = match cells.text(self.parent) {
            parent if id.is_empty() && !parent.is_empty() => std::iter::once(parent)
                .chain(self.attributes.iter().map(|(_, value)| cells.text(Some(*value))))
                .map(str::to_owned)
                .collect(),
            _ => Vec::new(),
        };
        let code = shelf.variant_code(cells, self.sku, &handle, &options);
        let price = shelf.required_price(cells, self.price, None);
        let (sku_code, price) = (code?, price?);
        let (starts, ends) = self.sale_dates;
        let dates = [starts, ends].map(|column| cells.text(column));
        let mut sale = shelf.sale(cells, self.sale_price, dates, price);
        if sale.take_if(|_| self.has_unread_day(cells)).is_some() {
            let message = "the days of the sale may be in columns that are not known: name them Date sale price starts \
                   and Date sale price ends. Its price is left out";
            shelf.problems.change(&cells.place(self.sale_price), ProblemCode::InvalidDate, message);
        }
        let on_hand = if cells.text(self.stock) == "parent" {
            shelf.problems.change(&cells.place(self.stock), ProblemCode::NotSupported, SHARED_STOCK);
            None
        } else {
            shelf.stock(cells, self.stock)
        };
        let is_awaited = matches!(cells.text(self.in_stock), "backorder" | "onbackorder");
        let is_in_stock = !is_awaited
            && shelf
                .flag_or(cells, self.in_stock, &[("instock", true), ("outofstock", false)])
                .unwrap_or(cells.text(self.in_stock).is_empty());
        let has_stock = !cells.text(self.stock).is_empty();
        // A column that is missing, or whose name is not known, could have limited the stock.
        let is_unlimited = self.stock.is_some() && self.in_stock.is_some() && is_in_stock && !has_stock;
        let allows_backorders = shelf.flag_or(cells, self.backorders, &[("notify", true)]) == Some(true);
        let weight_g = self.weight_g(cells, shelf);
        let is_download = self.has_type(cells, "downloadable");
        // A download with a weight comes with goods, as a record does.
        let needs_shipping = !self.has_type(cells, "virtual") && (!is_download || weight_g.is_some());
        if is_download {
            let shipping = if needs_shipping { "with" } else { "without" };
            let message = format!("Agora delivers no files: it is sold {shipping} shipping, and you send the download");
            shelf.problems.keep(&cells.place(self.type_), ProblemCode::NotSupported, message);
        }
        Ok(ImportedVariant {
            on_hand,
            is_tracked: !is_unlimited,
            can_backorder: is_awaited || has_stock && allows_backorders,
            needs_shipping,
            barcode: shelf.barcode(cells, self.barcode),
            weight_g,
            sale,
            ..ImportedVariant::new((cells.record.row, cells.record.line), sku_code, price)
        })
    }

    fn variation(&self, mut variant: ImportedVariant, cells: &Cells<'_>, shelf: &mut Shelf) -> Variation {
        let is_draft = self.is_draft(cells);
        variant.sellable =
            is_draft || shelf.status(cells, self.published).is_none_or(|status| status == Visibility::Active);
        variant.picture = split_list(cells.text(self.images)).into_iter().next();
        Variation {
            parent: unescape_code(cells.text(self.parent)).to_owned(),
            variant,
            options: self.values(cells).into_iter().map(|(name, values)| (name, values.join(", "))).collect(),
            is_draft,
            has_own_stock: !cells.text(self.stock).is_empty(),
            has_own_tax_class: !matches!(cells.text(self.tax_class), "" | "parent"),
            tax_class: shelf.taxed_class(cells, self.tax_status, self.tax_class),
        }
    }

    /// Returns the options for which a variation stands, with each value of its product for an empty one.
    /// `None` if they are too many or too long, or would have to share their stock.
    fn spread(&mut self, at: usize, variation: &Variation) -> Option<Vec<Vec<(String, String)>>> {
        let inherited = self.inherited.get(&at)?;
        let ImportedVariant { is_tracked, on_hand, .. } = variation.variant;
        if is_tracked && on_hand.is_none()
            || on_hand > Some(0)
            || variation.options.iter().all(|(_, value)| !value.is_empty())
        {
            return None;
        }
        let room = VARIANTS_MAX.saturating_sub(self.products[at].variants.len()).min(self.spread_room);
        let own = variation.options.iter().map(|(name, value)| name.len() + value.len() + 2 * size_of::<String>());
        let mut bytes = own.sum::<usize>() + variation.variant.picture.as_ref().map_or(0, String::len);
        let (mut count, mut open) = (1, Vec::new());
        for (position, (name, _)) in variation.options.iter().enumerate().filter(|(_, (_, value))| value.is_empty()) {
            let (_, values) = inherited.values.iter().find(|(known, _)| known == name)?;
            count *= values.len();
            if !(1..=room).contains(&count) {
                return None;
            }
            bytes += values.iter().map(String::len).max()?;
            open.push((position, values));
        }
        self.spread_bytes = self.spread_bytes.checked_sub(count * bytes)?;
        self.spread_room -= count;
        let mut all = vec![variation.options.clone()];
        for (position, values) in open {
            let with = |options: &Vec<(String, String)>, value: &String| {
                let mut options = options.clone();
                options[position].1.clone_from(value);
                options
            };
            all = all.iter().flat_map(|options| values.iter().map(move |value| with(options, value))).collect();
        }
        Some(all)
    }

    /// Gives a variation what it inherits, and adds its variants to the product `at`.
    fn adopt(&mut self, at: usize, mut variation: Variation, shelf: &mut Shelf) {
        let (product, variant) = (&self.products[at], &mut variation.variant);
        let (row, line) = (variant.row, variant.line);
        variant.sellable &= !variation.is_draft || product.status != Visibility::Active;
        if variation.has_own_tax_class {
            shelf.compare_tax_class(product, variant, variation.tax_class.as_deref());
        }
        if let Some(inherited) = self.inherited.get(&at) {
            variant.weight_g = variant.weight_g.or(inherited.weight_g.filter(|_| variant.needs_shipping));
            if inherited.has_stock && !variation.has_own_stock && (!variant.is_tracked || self.in_stock.is_none()) {
                variant.is_tracked = true;
                shelf.problems.change(
                    &CellPlace { row, line, column: "Stock", value: "" },
                    ProblemCode::NotSupported,
                    SHARED_STOCK,
                );
            }
        }
        let Some(all) = self.spread(at, &variation) else {
            Self::attach(&mut self.products[at], variation.variant, &variation.options, shelf);
            return;
        };
        let place = CellPlace { row, line, column: "SKU", value: &variation.variant.sku_code };
        let message =
            format!("the variation stands for {} variants: each gets a SKU that begins with this one", all.len());
        shelf.problems.change(&place, ProblemCode::AnyOption, message);
        for options in all {
            let product = &mut self.products[at];
            let values = option_values(product, &options);
            // A variation of its own comes before one that stands for every value.
            let is_known =
                options.len() == values.len() && product.variants.iter().any(|known| known.options == values);
            if is_known {
                continue;
            }
            let added = options.iter().zip(&variation.options).filter(|(_, (_, own))| own.is_empty());
            let added: Vec<String> = added.map(|((_, value), _)| value.clone()).collect();
            let sku_code = shelf.derived_code(&variation.variant.sku_code, &added);
            let variant = ImportedVariant { sku_code, ..variation.variant.clone() };
            shelf.claim(&variant);
            Self::attach(product, variant, &options, shelf);
        }
    }

    fn attach(
        product: &mut ImportedProduct,
        mut variant: ImportedVariant,
        options: &[(String, String)],
        shelf: &mut Shelf,
    ) {
        if !shelf.copies.add(product.options.len() * TEXT_BYTES) {
            return;
        }
        for (name, value) in options {
            if !product.options.contains(name) {
                if !shelf.copies.add(product.variants.len() * TEXT_BYTES) {
                    return;
                }
                product.options.push(name.clone());
                // An attribute that distinguishes variants is an option.
                product.attributes.remove(name);
                product.variants.iter_mut().for_each(|variant| variant.options.push(String::new()));
            }
            if value.is_empty() {
                let place = CellPlace { row: variant.row, line: variant.line, column: name, value: "" };
                let message = format!(
                    "the variant stands for every {name}, which buyers cannot choose: add a variant for each value"
                );
                shelf.problems.keep(&place, ProblemCode::AnyOption, message);
            }
        }
        variant.options = option_values(product, options);
        product.variants.push(variant);
    }
}

impl RowReader for Woocommerce {
    fn properties(&self) -> Properties {
        let mut properties = Properties::new("woocommerce_products", "WooCommerce products", ImportKind::Products);
        properties.prices = self.price.into_iter().chain(self.sale_price).collect();
        properties.has_points = false;
        properties.dates = self.sale_dates.0.into_iter().chain(self.sale_dates.1).collect();
        properties
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let [is_variable, is_variation] = ["variable", "variation"].map(|name| self.has_type(cells, name));
        if self.has_type(cells, "grouped") || self.has_type(cells, "external") {
            let message = "Agora has no products of this type: it is left out";
            shelf.problems.leave_out(&cells.place(self.type_), ProblemCode::NotSupported, message);
        } else if cells.text(self.name).is_empty() && !is_variation {
            shelf.problems.skip(&cells.place(self.name), ProblemCode::MissingTitle, "the product has no name");
            self.note_rejected(cells);
        } else if is_variable {
            let has_stock = !cells.text(self.stock).is_empty();
            let inherited = Inherited { weight_g: self.weight_g(cells, shelf), has_stock, values: self.values(cells) };
            self.inherited.insert(self.products.len(), inherited);
            let product = self.product(cells, shelf);
            self.products.push(product);
        } else if let Ok(variant) = self.variant(cells, shelf) {
            if is_variation {
                shelf.claim(&variant);
                let variation = self.variation(variant, cells, shelf);
                self.variations.push(variation);
                return;
            }
            let mut product = self.product(cells, shelf);
            shelf.claim(&variant);
            product.add_variant(variant);
            self.products.push(product);
        }
    }

    fn note_rejected(&mut self, cells: &Cells<'_>) {
        self.failed_keys.extend(self.keys(cells));
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        let column = self.parent_name.clone();
        let mut variations = std::mem::take(&mut self.variations);
        variations.sort_by_key(|variation| variation.options.iter().any(|(_, value)| value.is_empty()));
        for variation in variations {
            if let Some(&at) = self.by_key.get(&variation.parent) {
                self.adopt(at, variation, shelf);
                continue;
            }
            let ImportedVariant { row, line, .. } = variation.variant;
            let place = CellPlace { row, line, column: &column, value: &variation.parent };
            let message = if self.failed_keys.contains(&variation.parent) {
                "the row of its product has an error: correct that first"
            } else if variation.parent.is_empty() {
                "the variation names no product: enter its SKU in a column Parent"
            } else {
                "no product in this file has this SKU or id"
            };
            shelf.problems.skip(&place, ProblemCode::UnknownParent, message);
        }
        for mut product in std::mem::take(&mut self.products) {
            if product.variants.is_empty() {
                let place = CellPlace { row: product.row, line: product.line, column: "", value: &product.title };
                shelf.problems.leave_out(
                    &place,
                    ProblemCode::MissingPrice,
                    "the product has no valid variation: it is left out",
                );
            }
            complete_options(&mut product, shelf);
            shelf.add(product);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attributes_are_found_in_every_language() {
        for (name, value) in [
            ("attribute 12 name", "attribute 12 value(s)"),
            ("attribut 12 name", "attribut 12 wert(e)"),
            ("nom de l'attribut 12", "valeur(s) de l'attribut 12"),
            ("nombre del atributo 12", "valor(es) del atributo 12"),
            ("属性 12 名称", "属性 12 值"),
        ] {
            assert_eq!(attribute_number(value, VALUES), Some(12), "{value}");
            assert_eq!(attribute_number(name, NAMES), Some(12), "{name}");
            assert_eq!(attribute_number(name, VALUES), None, "{name}");
        }
        assert_eq!(attribute_number("attribute 1 visible", VALUES), None);
        assert_eq!(attribute_number("attribute 1 global", NAMES), None);
    }
}
