//! Tables that people write themselves, with the names of the columns in English, Chinese, German,
//! French or Spanish, in any order.
//!
//! A table with names and prices contains products. Without names or without prices it changes the
//! stock and the prices of existing SKUs, and an empty cell changes nothing.

use std::collections::{HashMap, HashSet, hash_map::Entry};

use agora_domain::Currency;

use super::{CurrencyRule, ImportKind, Properties, RowReader, grouped::complete_options};
use crate::{
    amount::separate_currency,
    catalogue::{ImportedPrice, ImportedProduct, ImportedStock, ImportedVariant, PriceTag},
    problem::ProblemCode,
    shelf::{Shelf, Skipped, WeightUnit, split_list},
    table::{Cells, ColumnIndex, Columns, is_total},
};

#[rustfmt::skip]
const SKU: &[&str] = &[
    "sku", "sku code", "sku_code", "sku-code", "item number", "item code", "item no", "item no.", "product code", "article number", "part number",
    "code", "artikelnummer", "artikelnr", "artikelnr.", "artikel-nr", "artikel-nr.", "art.-nr.", "art-nr", "art.nr.", "référence", "reference",
    "réf", "réf.", "ref", "ref.", "code article", "referencia", "código", "codigo", "código de producto", "sku编码", "商品编码", "规格编码",
    "商家编码", "编码", "货号", "商品货号", "产品编号", "商品编号", "编号", "款号",
];
#[rustfmt::skip]
const BARCODE: &[&str] = &[
    "barcode", "ean", "ean13", "ean-13", "gtin", "upc", "strichcode", "code-barres", "code barres", "código de barras", "codigo de barras", "条码",
    "条形码", "商品条码", "国际条码", "69码",
];
#[rustfmt::skip]
const TITLE: &[&str] = &[
    "title", "name", "product name", "product title", "item name", "product", "item", "titel", "bezeichnung", "artikelbezeichnung", "artikelname",
    "produktname", "produkt", "artikel", "titre", "nom", "nom du produit", "désignation", "designation", "produit", "article", "título", "titulo",
    "nombre", "nombre del producto", "producto", "artículo", "商品名称", "产品名称", "商品标题", "商品名", "名称", "品名", "标题",
];
#[rustfmt::skip]
const DESCRIPTION: &[&str] = &[
    "description", "product description", "beschreibung", "produktbeschreibung", "description du produit", "descripción", "descripcion", "商品描述",
    "描述", "商品详情", "详情",
];
#[rustfmt::skip]
const PRICE: &[&str] = &[
    "price", "unit price", "selling price", "sales price", "retail price", "new price", "preis", "verkaufspreis", "vk", "vk-preis", "vk brutto",
    "preis brutto", "einzelpreis", "neuer preis", "prix", "prix de vente", "prix ttc", "prix unitaire", "nouveau prix", "precio",
    "precio de venta", "precio unitario", "pvp", "nuevo precio", "价格", "售价", "销售价", "销售价格", "零售价", "单价", "商品价格", "新价格",
];
const CURRENCY: &[&str] = &["currency", "währung", "waehrung", "devise", "monnaie", "moneda", "divisa", "币种", "货币"];
#[rustfmt::skip]
const QUANTITY: &[&str] = &[
    "quantity", "qty", "stock", "on hand", "on_hand", "in stock", "inventory", "stock level", "units", "new stock", "bestand", "lagerbestand",
    "menge", "anzahl", "lager", "neuer bestand", "quantité", "quantite", "stock disponible", "en stock", "cantidad", "existencias", "inventario",
    "库存", "库存数量", "现有库存", "库存量", "数量", "新库存",
];
const WEIGHTS: &[&str] = &["weight", "gewicht", "poids", "peso", "重量"];
#[rustfmt::skip]
const CATEGORIES: &[&str] = &[
    "category", "categories", "kategorie", "kategorien", "warengruppe", "catégorie", "catégories", "categoría", "categorías", "categoria",
    "商品分类", "分类", "类目", "类别",
];
const TAGS: &[&str] = &["tags", "tag", "schlagwörter", "étiquettes", "etiquetas", "标签"];
const STATUS: &[&str] = &["status", "état", "estado", "状态", "商品状态"];
const LOCATION: &[&str] = &[
    "location",
    "warehouse",
    "lagerort",
    "standort",
    "entrepôt",
    "emplacement",
    "almacén",
    "ubicación",
    "仓库",
    "库位",
];
#[rustfmt::skip]
const PICTURES: &[&str] = &[
    "picture", "pictures", "image", "images", "image url", "photo", "bild", "bilder", "bild-url", "foto", "imagen", "imágenes", "图片", "商品图片",
    "主图", "图片链接",
];
const PRODUCT: &[&str] =
    &["handle", "product id", "parent", "parent sku", "model", "modell", "modèle", "modelo", "spu", "商品id", "款式"];
#[rustfmt::skip]
const OPTIONS: &[&str] = &[
    "size", "color", "colour", "variant", "größe", "groesse", "farbe", "variante", "taille", "couleur", "talla", "tamaño", "尺码", "尺寸", "颜色",
    "规格", "型号",
];
pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    let prices = columns.take_all(price_column);
    let quantity = columns.take(QUANTITY);
    let sku = columns.take(SKU);
    let title = columns.take(TITLE);
    let is_catalogue = title.is_some() && !prices.is_empty();
    if !is_catalogue && (sku.is_none() || prices.is_empty() && quantity.is_none()) {
        return None;
    }
    let weights = columns.take_all(|key, _| {
        let is_weight = WEIGHTS.iter().any(|word| key.starts_with(word));
        is_weight.then(|| WeightUnit::of(key)).flatten()
    });
    Some(Box::new(Spreadsheet {
        is_catalogue,
        sku,
        title,
        quantity,
        price: prices.first().map(|(column, _)| *column),
        price_currency: prices.first().and_then(|(_, currency)| *currency),
        currency: columns.take(CURRENCY),
        barcode: columns.take(BARCODE),
        description: columns.take(DESCRIPTION),
        weight: weights.first().copied(),
        categories: columns.take(CATEGORIES),
        tags: columns.take(TAGS),
        status: columns.take(STATUS),
        location: columns.take(LOCATION),
        pictures: columns.take(PICTURES),
        product: columns.take(PRODUCT),
        options: columns.take_all(|key, name| OPTIONS.contains(&key).then(|| name.to_owned())),
        products: Vec::new(),
        by_key: HashMap::new(),
        seen: HashSet::new(),
        new_prices: HashMap::new(),
    }))
}

/// Recognises a column with prices, whose name may contain a currency: `Preis (EUR)`, `价格（元）`.
fn price_column(key: &str, name: &str) -> Option<Option<Currency>> {
    if PRICE.contains(&key) {
        return Some(None);
    }
    let (base, unit) = key.trim_end_matches(')').rsplit_once(['(', ' '])?;
    let base = base.trim().trim_end_matches(" in").trim_end_matches(" en");
    if !PRICE.contains(&base) {
        return None;
    }
    // A currency is only recognised next to a number.
    let currency = separate_currency(&format!("1 {unit}")).currency;
    (currency.is_some() || name.ends_with([')', '）'])).then_some(currency)
}

struct Spreadsheet {
    is_catalogue: bool,
    sku: Option<ColumnIndex>,
    title: Option<ColumnIndex>,
    quantity: Option<ColumnIndex>,
    price: Option<ColumnIndex>,
    /// The currency in the name of the column.
    price_currency: Option<Currency>,
    currency: Option<ColumnIndex>,
    barcode: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    weight: Option<(ColumnIndex, WeightUnit)>,
    categories: Option<ColumnIndex>,
    tags: Option<ColumnIndex>,
    status: Option<ColumnIndex>,
    location: Option<ColumnIndex>,
    pictures: Option<ColumnIndex>,
    product: Option<ColumnIndex>,
    options: Vec<(ColumnIndex, String)>,
    products: Vec<ImportedProduct>,
    /// Position in `products` by the column `product`, or by title.
    by_key: HashMap<String, usize>,
    /// SKUs and locations of the rows so far.
    seen: HashSet<(String, String)>,
    /// The first new price of each SKU, with its row. A SKU has one price at all locations.
    new_prices: HashMap<String, (u64, PriceTag)>,
}

impl Spreadsheet {
    fn read_product(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<(), Skipped> {
        let title = shelf.text(cells, self.title);
        if title.is_empty() {
            shelf.problems.skip(&cells.place(self.title), ProblemCode::MissingTitle, "the product has no name");
            return Err(Skipped);
        }
        let options = self.options.iter().map(|(column, _)| cells.text(Some(*column)).to_owned()).collect::<Vec<_>>();
        let code = shelf.variant_code(cells, self.sku, &title, &options);
        let currency = shelf.currency(cells, self.currency)?.or(self.price_currency);
        let price = shelf.required_price(cells, self.price, currency);
        let (sku_code, price) = (code?, price?);
        let on_hand = shelf.stock(cells, self.quantity);
        let variant = ImportedVariant {
            options,
            on_hand,
            barcode: shelf.barcode(cells, self.barcode),
            weight_g: self.weight.and_then(|(column, unit)| shelf.weight_g(cells, Some(column), unit)),
            ..ImportedVariant::new((cells.record.row, cells.record.line), sku_code, price)
        };
        shelf.claim(&variant);
        let has_variants = self.product.is_some() || variant.options.iter().any(|value| !value.is_empty());
        let key = match cells.text(self.product) {
            "" if has_variants => title.clone(),
            "" => variant.sku_code.clone(),
            key => key.to_owned(),
        };
        if let Some(at) = self.by_key.get(&key).filter(|_| has_variants) {
            self.products[*at].variants.push(variant);
            return Ok(());
        }
        self.by_key.insert(key.clone(), self.products.len());
        self.products.push(ImportedProduct {
            row: variant.row,
            line: variant.line,
            external_id: key,
            slug: None,
            title,
            description: shelf.text(cells, self.description),
            status: shelf.status(cells, self.status).unwrap_or_default(),
            categories: split_list(cells.text(self.categories)),
            tags: split_list(cells.text(self.tags)),
            options: self.options.iter().map(|(_, name)| name.clone()).collect(),
            pictures: split_list(cells.text(self.pictures)),
            variants: vec![variant],
            ..ImportedProduct::default()
        });
        Ok(())
    }

    fn read_change(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let sku_code = shelf.code(cells, self.sku);
        if sku_code.is_empty() {
            shelf.problems.skip(&cells.place(self.sku), ProblemCode::MissingSku, "the row has no SKU");
            return;
        }
        let location = cells.text(self.location).to_owned();
        if !self.seen.insert((sku_code.clone(), location.clone())) {
            let message = "an earlier row has the same SKU, and is used";
            shelf.problems.skip(&cells.place(self.sku), ProblemCode::DuplicateSku, message);
            return;
        }
        let (row, line) = (cells.record.row, cells.record.line);
        let quantity = shelf.new_stock(cells, self.quantity);
        let currency = shelf.currency(cells, self.currency);
        let mut price =
            currency.and_then(|currency| shelf.price_in(cells, self.price, currency.or(self.price_currency)));
        if let Ok(Some(new)) = price {
            match self.new_prices.entry(sku_code.clone()) {
                Entry::Vacant(place) => {
                    place.insert((row, new));
                    shelf.catalogue.prices.push(ImportedPrice::of_sku((row, line), &sku_code, new));
                }
                Entry::Occupied(known) => {
                    let (first, used) = known.get();
                    if *used != new {
                        let message = format!("row {first} has another price of the same SKU, which is used");
                        shelf.problems.change(&cells.place(self.price), ProblemCode::DuplicateSku, message);
                    }
                    price = Ok(None);
                }
            }
        }
        if let Ok(Some(quantity)) = quantity {
            shelf.catalogue.stock.push(ImportedStock {
                row,
                line,
                sku_code,
                is_code_generated: false,
                handle: None,
                options: Default::default(),
                location: (!location.is_empty()).then_some(location),
                quantity,
                expected_quantity: None,
            });
        }
        if quantity == Ok(None) && price == Ok(None) {
            shelf.catalogue.unchanged += 1;
        }
    }
}

impl RowReader for Spreadsheet {
    fn properties(&self) -> Properties {
        let kind = match (self.is_catalogue, self.quantity) {
            (true, _) => ImportKind::Products,
            (false, Some(_)) => ImportKind::Stock,
            (false, None) => ImportKind::Prices,
        };
        let mut properties = Properties::new("spreadsheet", "Spreadsheet", kind);
        properties.prices = self.price.into_iter().collect();
        properties.has_points = false;
        if self.currency.is_some() {
            properties.currency = CurrencyRule::InFile;
        } else if let Some(currency) = self.price_currency {
            properties.currency = CurrencyRule::Fixed(currency);
        }
        properties
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let words = [self.sku, self.title].map(|column| cells.text(column));
        if words.iter().any(|word| is_total(word)) && words.contains(&"") {
            let message = "the row adds up the others: it is left out";
            shelf.problems.leave_out(&cells.place(self.sku.or(self.title)), ProblemCode::NotSupported, message);
        } else if self.is_catalogue {
            // A problem is recorded already.
            let _ = self.read_product(cells, shelf);
        } else {
            self.read_change(cells, shelf);
        }
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        for mut product in std::mem::take(&mut self.products) {
            complete_options(&mut product);
            shelf.add(product);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_price_columns_may_contain_a_currency() {
        let column = |name: &str| price_column(&crate::table::key(name), name);
        let currency = |code: &str| Some(Some(code.parse::<Currency>().unwrap()));
        assert_eq!(column("Price"), Some(None));
        assert_eq!(column("Preis (EUR)"), currency("EUR"));
        assert_eq!(column("Preis in €"), currency("EUR"));
        assert_eq!(column("Price USD"), currency("USD"));
        assert_eq!(column("价格（元）"), currency("CNY"));
        assert_eq!(column("Price group"), None);
        assert_eq!(column("Weight (kg)"), None);
    }
}
