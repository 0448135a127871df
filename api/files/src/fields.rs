//! The fields that the columns of a plain table can have, their usual names in English, Chinese,
//! German, French, Spanish, Italian and Japanese, and a user's own assignment.

use std::{fmt, str::FromStr};

use agora_domain::Currency;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use crate::{
    amount::separate_currency,
    column_additions::{
        addition_words, counts_pieces, is_available, is_currency, is_harmless, is_weight_unit, split_addition,
    },
    delimited::CELLS_MAX,
    feed_attributes::feed_attribute,
    further_names::{self, LATER},
    shelf::WeightUnit,
    table::{ColumnIndex, Columns, in_simplified},
};

#[rustfmt::skip]
const SKU: &[&str] = &[
    "sku", "sku code", "sku_code", "sku-code", "item number", "item code", "item no", "item no.", "product code", "article number", "part number",
    "code", "artikelnummer", "artikelnr", "artikelnr.", "artikel-nr", "artikel-nr.", "art.-nr.", "art-nr", "art.nr.", "référence", "reference",
    "réf", "réf.", "ref", "ref.", "code article", "referencia", "código", "codigo", "código de producto", "sku编码", "商品编码", "规格编码",
    "商家编码", "编码", "货号", "商品货号", "产品编号", "商品编号", "编号", "款号",
    "codice articolo", "codice prodotto", "cod. articolo", "cod. art.", "codice", "riferimento", "skuコード", "商品コード",
    "品番", "商品番号", "商品管理番号",
    LATER, "referência", "código do produto", "artikelcode", "productcode", "kod produktu", "kod", "indeks",
    "symbol", "상품코드", "상품 코드", "품번", "料号", "品号",
];
#[rustfmt::skip]
const BARCODE: &[&str] = &[
    "barcode", "ean", "ean13", "ean-13", "gtin", "upc", "strichcode", "code-barres", "code barres", "código de barras", "codigo de barras", "条码",
    "条形码", "商品条码", "国际条码", "69码",
    "codice a barre", "codice ean", "janコード", "バーコード",
    LATER, "streepjescode", "kod kreskowy", "kod ean", "바코드",
];
#[rustfmt::skip]
const TITLE: &[&str] = &[
    "title", "name", "product name", "product title", "item name", "product", "item", "titel", "bezeichnung", "artikelbezeichnung", "artikelname",
    "produktname", "produkt", "artikel", "titre", "nom", "nom du produit", "désignation", "designation", "produit", "article", "título", "titulo",
    "nombre", "nombre del producto", "producto", "artículo", "商品名称", "产品名称", "商品标题", "商品名", "名称", "品名", "标题",
    "nome prodotto", "nome articolo", "titolo", "nome", "prodotto", "articolo", "製品名", "タイトル",
    LATER, "nome do produto", "produto", "designação", "productnaam", "artikelnaam", "naam", "nazwa produktu",
    "nazwa towaru", "nazwa", "상품명", "제품명", "품명", "상품 이름", "이름",
];
#[rustfmt::skip]
const DESCRIPTION: &[&str] = &[
    "description", "product description", "beschreibung", "produktbeschreibung", "description du produit", "descripción", "descripcion", "商品描述",
    "描述", "商品详情", "详情",
    "descrizione", "descrizione prodotto", "商品説明", "商品説明文", "説明",
    LATER, "descrição", "descricao", "beschrijving", "omschrijving", "opis", "opis produktu", "상품설명",
    "상품 설명", "상세설명", "설명", "商品说明", "商品介绍",
];
#[rustfmt::skip]
const PRICE: &[&str] = &[
    "price", "unit price", "selling price", "sales price", "retail price", "new price", "preis", "verkaufspreis", "vk", "vk-preis", "vk brutto",
    "preis brutto", "einzelpreis", "neuer preis", "prix", "prix de vente", "prix ttc", "prix unitaire", "nouveau prix", "precio",
    "precio de venta", "precio unitario", "pvp", "nuevo precio", "价格", "售价", "销售价", "销售价格", "零售价", "单价", "商品价格", "新价格",
    "prezzo", "prezzo di vendita", "prezzo unitario", "prezzo ivato", "nuovo prezzo", "販売価格", "価格", "税込価格", "売価",
    "単価", "新価格",
    LATER, "preço", "preco", "preço de venda", "preço unitário", "prijs", "verkoopprijs", "stuksprijs",
    "cena brutto", "cena", "cena sprzedaży", "cena detaliczna", "판매가", "판매가격", "판매 가격", "가격", "단가",
];
#[rustfmt::skip]
const CURRENCY: &[&str] = &[
    "currency", "währung", "waehrung", "devise", "monnaie", "moneda", "divisa", "币种", "货币",
    "valuta", "通貨",
    LATER, "moeda", "waluta", "통화", "币别",
];
#[rustfmt::skip]
const QUANTITY: &[&str] = &[
    "quantity", "qty", "stock", "on hand", "on_hand", "in stock", "inventory", "stock level", "units", "new stock", "bestand", "lagerbestand",
    "menge", "anzahl", "lager", "neuer bestand", "quantité", "quantite", "stock disponible", "en stock", "cantidad", "existencias", "inventario",
    "库存", "库存数量", "现有库存", "库存量", "数量", "新库存",
    "giacenza", "quantità", "quantita", "q.tà", "qtà", "scorte", "magazzino", "nuova giacenza", "在庫数", "在庫数量", "在庫", "新在庫数",
    LATER, "estoque", "quantidade", "existências", "voorraad", "aantal", "stan magazynowy", "ilość", "ilosc",
    "재고", "재고수량", "재고 수량", "수량",
];
#[rustfmt::skip]
pub const WEIGHTS: &[&str] = &[
    "weight", "gewicht", "poids", "peso", "重量",
    "重さ", "waga", "무게", "중량",
];
#[rustfmt::skip]
const CATEGORIES: &[&str] = &[
    "category", "categories", "kategorie", "kategorien", "warengruppe", "catégorie", "catégories", "categoría", "categorías", "categoria",
    "商品分类", "分类", "类目", "类别",
    "categorie", "カテゴリ", "カテゴリー", "商品カテゴリ",
    "product categories", "product category",
    LATER, "categorias", "categorieën", "kategoria", "카테고리", "분류", "商品类别",
];
#[rustfmt::skip]
const TAGS: &[&str] = &[
    "tags", "tag", "schlagwörter", "étiquettes", "etiquetas", "标签",
    "タグ", "product tags",
    LATER, "tagi", "태그",
];
#[rustfmt::skip]
const STATUS: &[&str] = &[
    "status", "état", "estado", "状态", "商品状态", "statut", "active", "published", "visible", "aktiv", "veröffentlicht", "sichtbar",
    "actif", "publié", "activo", "publicado", "是否上架", "上架状态",
    "stato", "attivo", "pubblicato", "公開状態", "公開ステータス", "ステータス",
    LATER, "ativo", "actief", "gepubliceerd", "aktywny", "opublikowany", "상태", "판매상태",
];
#[rustfmt::skip]
const LOCATION: &[&str] = &[
    "location", "warehouse", "lagerort", "standort", "entrepôt", "emplacement", "almacén", "ubicación", "仓库", "库位", "location name",
    "location code", "stock location", "warehouse name", "warehouse code", "branch", "depot", "filiale", "lagername", "lagerstandort",
    "niederlassung", "entrepot", "nom de l'entrepôt", "dépôt", "magasin", "succursale", "almacen", "ubicacion", "bodega", "sucursal",
    "仓库名称", "仓库名", "仓库编码", "所在仓库", "门店", "门店名称", "倉庫",
    "deposito", "倉庫名", "保管場所", "店舗", "店舗名",
    LATER, "armazém", "magazijn", "locatie", "lokalizacja", "창고", "门市",
];
#[rustfmt::skip]
const PICTURES: &[&str] = &[
    "picture", "pictures", "image", "images", "image url", "photo", "bild", "bilder", "bild-url", "foto", "imagen", "imágenes", "图片", "商品图片",
    "主图", "图片链接",
    "immagine", "immagini", "画像", "商品画像", "画像url",
    LATER, "imagem", "imagens", "afbeelding", "afbeeldingen", "zdjęcie", "zdjecie", "zdjęcia", "이미지",
    "대표이미지",
];
const PRODUCT: &[&str] =
    &["handle", "product id", "parent", "parent sku", "model", "modell", "modèle", "modelo", "spu", "商品id", "款式"];
/// Names in [`PRODUCT`] that can also mean a property, such as the telephone that a case fits.
pub const MODELS: &[&str] = &["model", "modell", "modèle", "modelo", "款式"];
/// Names of columns that limit a price to some quantities, days or customers.
#[rustfmt::skip]
pub const PRICE_CONDITIONS: &[&str] = &[
    "min qty", "min. qty", "min quantity", "minimum quantity", "from quantity", "valid from", "valid to", "valid until", "start date",
    "end date", "customer group", "ab menge", "staffel", "staffelmenge", "mindestmenge", "gültig ab", "gültig bis", "kundengruppe",
    "quantité minimale", "quantité minimum", "date de début", "date de fin", "groupe de clients", "cantidad mínima", "válido desde",
    "válido hasta", "grupo de clientes", "起订量", "起批量", "生效日期", "生效时间", "失效日期", "客户等级", "会员等级",
    "quantità minima", "valido dal", "valido fino al", "gruppo clienti", "最低注文数", "適用開始日", "適用終了日", "会員ランク",
];
#[rustfmt::skip]
pub const WEIGHT_UNITS: &[&str] = &[
    "weight unit", "weight_unit", "weight units", "weight uom", "unit of weight", "gewichtseinheit", "unité de poids", "unidad de peso",
    "unità di peso", "重量单位", "重量単位",
];
/// Names that mean the unit of a weight only directly after its column.
pub const UNITS: &[&str] = &["unit", "uom", "einheit", "unité", "unidad", "unità", "单位", "単位"];
const CENTS: &[&str] = &["cent", "cents", "ct", "centimes", "céntimos", "centimos", "centavos", "pence", "fen", "分"];
#[rustfmt::skip]
const PURCHASE: &[&str] = &[
    "purchase", "purchasing", "cost", "buy", "buying", "supplier", "wholesale", "ek", "einkauf", "einkaufspreis", "achat", "coût",
    "compra", "coste", "costo", "进价", "进货", "进货价", "成本", "成本价", "采购", "采购价", "批发", "批发价",
    "acquisto", "ingrosso", "fornitore", "仕入", "仕入価格", "原価", "卸", "卸価格",
    "custo", "inkoop", "inkoopprijs", "zakupu", "hurtowa", "원가", "매입가",
];
#[rustfmt::skip]
const OPTIONS: &[&str] = &[
    "size", "color", "colour", "variant", "größe", "groesse", "farbe", "variante", "taille", "couleur", "talla", "tamaño", "尺码", "尺寸", "颜色",
    "规格", "型号",
    "taglia", "colore", "misura", "サイズ", "カラー", "色",
    LATER, "tamanho", "cor", "maat", "kleur", "rozmiar", "kolor", "사이즈", "색상", "옵션",
];

/// Returns whether a column has a name after [`LATER`], perhaps with an addition, or traditional characters.
pub(crate) fn has_later_name(columns: &Columns, at: ColumnIndex) -> bool {
    let key = columns.key(at);
    let is_named =
        |name: &str| key.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '(']));
    let mut later = ColumnField::ALL.into_iter().flat_map(|field| field.usual_names().skip(field.first_names().len()));

    let name = columns.name(at);
    let is_traditional = in_simplified(name.to_owned()) != name;
    is_traditional || later.any(is_named)
}

/// The meaning of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq, JsonSchema)]
#[schemars(inline, with = "String", extend("enum" = ColumnField::ALL.as_slice()))]
pub enum ColumnField {
    Sku,
    Title,
    Price,
    SalePrice,
    /// The first day of the sale price.
    SaleFrom,
    SaleUntil,
    Stock,
    Location,
    Currency,
    Barcode,
    Description,
    WeightG,
    WeightKg,
    WeightLb,
    WeightOz,
    WeightJin,
    /// Replaces the unit of the column of weights.
    WeightUnit,
    Categories,
    Tags,
    Status,
    Pictures,
    /// Rows with the same value are variants of one product.
    Product,
    Option,
    Cost,
    CompareAt,
    Content,
    ContentBase,
    SeoTitle,
    SeoDescription,
    PictureTexts,
    CountsStock,
    InStock,
    Backorders,
    Taxable,
    TaxClass,
    Level,
    Blocked,
    TaxExempt,
    /// The id of a customer or an order in the other shop.
    Id,
    Email,
    Phone,
    /// The name of a customer.
    Name,
    FirstName,
    LastName,
    Marketing,
    SmsMarketing,
    Note,
    /// When an order was placed, or a customer registered.
    Date,
    OrderNo,
    PaymentStatus,
    ShippingStatus,
    PaidAt,
    ShippedAt,
    CancelledAt,
    Cancelled,
    /// The shop that has taken an order.
    Source,
    Quantity,
    LineTotal,
    LineDiscount,
    Discount,
    ShippingFee,
    Tax,
    Total,
    Refunded,
    Coupons,
    PaymentMethod,
    PaymentReference,
    ShippingMethod,
    Carrier,
    TrackingNo,
    /// An attribute of the product, with the name of the column.
    Attribute,
    Rating,
    ReviewTitle,
    Review,
    Reply,
    CardCode,
    Balance,
    Expires,
    Shipping(AddressPart),
    Billing(AddressPart),
    Ignore,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AddressPart {
    Name,
    FirstName,
    LastName,
    Company,
    Phone,
    Line1,
    /// Is joined to the first line.
    HouseNumber,
    Line2,
    District,
    City,
    Region,
    PostalCode,
    Country,
}

impl AddressPart {
    /// Returns the names of its fields in a shipping and in a billing address.
    fn names(self) -> [&'static str; 2] {
        match self {
            Self::Name => ["shipping_name", "billing_name"],
            Self::FirstName => ["shipping_first_name", "billing_first_name"],
            Self::LastName => ["shipping_last_name", "billing_last_name"],
            Self::Company => ["shipping_company", "billing_company"],
            Self::Phone => ["shipping_phone", "billing_phone"],
            Self::Line1 => ["shipping_line1", "billing_line1"],
            Self::HouseNumber => ["shipping_house_number", "billing_house_number"],
            Self::Line2 => ["shipping_line2", "billing_line2"],
            Self::District => ["shipping_district", "billing_district"],
            Self::City => ["shipping_city", "billing_city"],
            Self::Region => ["shipping_region", "billing_region"],
            Self::PostalCode => ["shipping_postal_code", "billing_postal_code"],
            Self::Country => ["shipping_country", "billing_country"],
        }
    }
}

impl ColumnField {
    #[rustfmt::skip]
    pub const ALL: [Self; 105] = [
        Self::Sku, Self::Title, Self::Price, Self::SalePrice, Self::SaleFrom, Self::SaleUntil,
        Self::Stock, Self::Location, Self::Currency, Self::Barcode, Self::Description, Self::WeightG,
        Self::WeightKg, Self::WeightLb, Self::WeightOz, Self::WeightJin, Self::WeightUnit,
        Self::Categories, Self::Tags, Self::Status, Self::Pictures, Self::Product,
        Self::Option, Self::Id, Self::Email, Self::Phone, Self::Name, Self::FirstName, Self::LastName, Self::Marketing, Self::SmsMarketing,
        Self::Note, Self::Date, Self::OrderNo, Self::PaymentStatus, Self::ShippingStatus, Self::PaidAt, Self::ShippedAt, Self::CancelledAt,
        Self::Cancelled, Self::Source,
        Self::Quantity, Self::LineTotal, Self::LineDiscount, Self::Discount, Self::ShippingFee, Self::Tax, Self::Total, Self::Refunded,
        Self::Coupons, Self::PaymentMethod, Self::PaymentReference, Self::ShippingMethod, Self::Carrier, Self::TrackingNo,
        Self::Shipping(AddressPart::Name), Self::Shipping(AddressPart::FirstName), Self::Shipping(AddressPart::LastName),
        Self::Shipping(AddressPart::Company), Self::Shipping(AddressPart::Phone), Self::Shipping(AddressPart::Line1),
        Self::Shipping(AddressPart::HouseNumber),
        Self::Shipping(AddressPart::Line2), Self::Shipping(AddressPart::District), Self::Shipping(AddressPart::City),
        Self::Shipping(AddressPart::Region), Self::Shipping(AddressPart::PostalCode), Self::Shipping(AddressPart::Country),
        Self::Billing(AddressPart::Name), Self::Billing(AddressPart::FirstName), Self::Billing(AddressPart::LastName),
        Self::Billing(AddressPart::Company), Self::Billing(AddressPart::Phone), Self::Billing(AddressPart::Line1),
        Self::Billing(AddressPart::HouseNumber),
        Self::Billing(AddressPart::Line2), Self::Billing(AddressPart::District), Self::Billing(AddressPart::City),
        Self::Billing(AddressPart::Region), Self::Billing(AddressPart::PostalCode), Self::Billing(AddressPart::Country), Self::Ignore,
        Self::Cost, Self::CompareAt, Self::Content, Self::ContentBase, Self::SeoTitle, Self::SeoDescription,
        Self::PictureTexts, Self::CountsStock, Self::InStock, Self::Backorders, Self::Taxable, Self::TaxClass,
        Self::Level, Self::Blocked, Self::TaxExempt,
        Self::Attribute, Self::Rating, Self::ReviewTitle, Self::Review, Self::Reply, Self::CardCode, Self::Balance, Self::Expires,
    ];

    /// Returns its name in a [`ColumnMap`], and the usual names of its column in a table of goods, in
    /// order of preference.
    fn names(self) -> (&'static str, &'static [&'static str]) {
        match self {
            Self::Sku => ("sku", SKU),
            Self::Title => ("title", TITLE),
            Self::Price => ("price", PRICE),
            Self::SalePrice => ("sale_price", &[]),
            Self::SaleFrom => ("sale_from", &[]),
            Self::SaleUntil => ("sale_until", &[]),
            Self::Stock => ("stock", QUANTITY),
            Self::Location => ("location", LOCATION),
            Self::Currency => ("currency", CURRENCY),
            Self::Barcode => ("barcode", BARCODE),
            Self::Description => ("description", DESCRIPTION),
            Self::WeightG => ("weight_g", &[]),
            Self::WeightKg => ("weight_kg", &[]),
            Self::WeightLb => ("weight_lb", &[]),
            Self::WeightOz => ("weight_oz", &[]),
            Self::WeightJin => ("weight_jin", &[]),
            Self::WeightUnit => ("weight_unit", &[]),
            Self::Categories => ("categories", CATEGORIES),
            Self::Tags => ("tags", TAGS),
            Self::Status => ("status", STATUS),
            Self::Pictures => ("pictures", PICTURES),
            Self::Product => ("product", PRODUCT),
            Self::Option => ("option", OPTIONS),
            Self::Cost => ("cost", further_names::COST),
            Self::CompareAt => ("compare_at", further_names::COMPARE_AT),
            Self::Content => ("content", further_names::CONTENT),
            Self::ContentBase => ("content_base", further_names::CONTENT_BASE),
            Self::SeoTitle => ("seo_title", further_names::SEO_TITLE),
            Self::SeoDescription => ("seo_description", further_names::SEO_DESCRIPTION),
            Self::PictureTexts => ("picture_texts", further_names::PICTURE_TEXTS),
            Self::CountsStock => ("counts_stock", further_names::COUNTS_STOCK),
            Self::InStock => ("in_stock", further_names::IN_STOCK),
            Self::Backorders => ("backorders", further_names::BACKORDERS),
            Self::Taxable => ("taxable", further_names::TAXABLE),
            Self::TaxClass => ("tax_class", further_names::TAX_CLASS),
            Self::Level => ("level", &[]),
            Self::Blocked => ("blocked", &[]),
            Self::TaxExempt => ("tax_exempt", &[]),
            Self::Id => ("id", &[]),
            Self::Email => ("email", &[]),
            Self::Phone => ("phone", &[]),
            Self::Name => ("name", &[]),
            Self::FirstName => ("first_name", &[]),
            Self::LastName => ("last_name", &[]),
            Self::Marketing => ("marketing", &[]),
            Self::SmsMarketing => ("sms_marketing", &[]),
            Self::Note => ("note", &[]),
            Self::Date => ("date", &[]),
            Self::OrderNo => ("order_no", &[]),
            Self::PaymentStatus => ("payment_status", &[]),
            Self::ShippingStatus => ("shipping_status", &[]),
            Self::PaidAt => ("paid_at", &[]),
            Self::ShippedAt => ("shipped_at", &[]),
            Self::CancelledAt => ("cancelled_at", &[]),
            Self::Cancelled => ("cancelled", &[]),
            Self::Source => ("source", &[]),
            Self::Quantity => ("quantity", &[]),
            Self::LineTotal => ("line_total", &[]),
            Self::LineDiscount => ("line_discount", &[]),
            Self::Discount => ("discount", &[]),
            Self::ShippingFee => ("shipping_fee", &[]),
            Self::Tax => ("tax", &[]),
            Self::Total => ("total", &[]),
            Self::Refunded => ("refunded", &[]),
            Self::Coupons => ("coupons", &[]),
            Self::PaymentMethod => ("payment_method", &[]),
            Self::PaymentReference => ("payment_reference", &[]),
            Self::ShippingMethod => ("shipping_method", &[]),
            Self::Carrier => ("carrier", &[]),
            Self::TrackingNo => ("tracking_no", &[]),
            Self::Attribute => ("attribute", &[]),
            Self::Rating => ("rating", &[]),
            Self::ReviewTitle => ("review_title", &[]),
            Self::Review => ("review", &[]),
            Self::Reply => ("reply", &[]),
            Self::CardCode => ("card_code", &[]),
            Self::Balance => ("balance", &[]),
            Self::Expires => ("expires", &[]),
            Self::Shipping(part) => (part.names()[0], &[]),
            Self::Billing(part) => (part.names()[1], &[]),
            Self::Ignore => ("ignore", &[]),
        }
    }

    pub fn name(self) -> &'static str {
        self.names().0
    }

    /// Returns the usual names of its column in all languages, in order of preference.
    pub(crate) fn usual_names(self) -> impl Iterator<Item = &'static str> {
        self.names().1.iter().copied().filter(|name| *name != LATER)
    }

    /// Returns the usual names before [`LATER`].
    pub(crate) fn first_names(self) -> &'static [&'static str] {
        self.names().1.split(|name| *name == LATER).next().unwrap_or_default()
    }

    fn rank_of(self, name: &str) -> Option<usize> {
        self.usual_names().position(|usual| usual == name)
    }

    pub(crate) fn weight_unit(self) -> Option<WeightUnit> {
        WeightUnit::of(self.name().strip_prefix("weight_")?)
    }

    /// Returns whether a table cannot have both fields.
    pub(crate) fn excludes(self, other: Self) -> bool {
        let is_weight = |field: Self| field.weight_unit().is_some();
        self == other && !matches!(self, Self::Option | Self::Attribute | Self::Ignore)
            || is_weight(self) && is_weight(other)
    }

    /// Returns the field of a column with a usual name, and the rank of this name: 0 is preferred.
    pub(crate) fn named(key: &str) -> Option<(Self, usize)> {
        if let Some((base, "(必填)" | "(选填)" | "(必須)" | "(필수)" | "(required)" | "(optional)")) =
            split_addition(key)
        {
            return Self::named(base);
        }
        if is_price(key) {
            return Some((Self::Price, 0));
        }
        if Self::before_addition(key) == Some(Self::Price) && Self::Price.unknown_addition(key).is_none() {
            return Some((Self::Price, 1));
        }
        if WEIGHTS.iter().any(|word| key.starts_with(word)) {
            let unit = WeightUnit::of(key)?;
            return Self::ALL.into_iter().find(|field| field.weight_unit() == Some(unit)).map(|field| (field, 0));
        }
        if let Some((base, addition)) = split_addition(key)
            && let Some(rank) = Self::Stock.rank_of(base)
            && (counts_pieces(addition) || is_available(addition))
        {
            return Some((Self::Stock, Self::Stock.usual_names().count() + rank));
        }
        let usual = Self::ALL.into_iter().find_map(|field| Some((field, field.rank_of(key)?)));
        usual.or_else(|| feed_attribute(key).map(|_| (Self::Attribute, 0)))
    }

    /// Returns the field of a price, a stock or a weight whose name has an addition in brackets.
    pub(crate) fn before_addition(key: &str) -> Option<Self> {
        let (base, _) = split_addition(key)?;
        let field = [Self::Price, Self::Stock].into_iter().find(|field| field.rank_of(base).is_some());
        field.or(WEIGHTS.contains(&base).then_some(Self::WeightG))
    }

    /// Returns the addition to the name of a column with this field, if it may be an unknown unit.
    pub(crate) fn unknown_addition(self, key: &str) -> Option<&str> {
        let (_, addition) = split_addition(key)?;
        let is_known = if self == Self::Price {
            is_harmless(addition, |word| is_currency(word) || CENTS.contains(&word) || PURCHASE.contains(&word))
        } else if self.weight_unit().is_some() {
            is_harmless(addition, is_weight_unit)
        } else {
            self != Self::Stock || is_available(addition) || is_harmless(addition, |_| false)
        };
        (!is_known).then_some(addition)
    }

    /// Returns the field that a word in an unusual name suggests, such as `list_price`.
    pub(crate) fn suggested(key: &str) -> Option<Self> {
        let fields = [Self::Price, Self::Stock, Self::Barcode, Self::Description, Self::Sku, Self::Title];
        let found = fields.into_iter().find(|field| has_word(key, &Vec::from_iter(field.usual_names())))?;
        (!is_purchase(key)).then_some(found)
    }
}

impl Serialize for ColumnField {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

fn has_word(key: &str, words: &[&str]) -> bool {
    key.split(|letter: char| !letter.is_alphanumeric()).any(|word| words.contains(&word))
}

/// Recognises a column with prices, whose name may contain a currency or a remark: `Preis in €`,
/// `Price (retail)`.
fn is_price(key: &str) -> bool {
    let base = key.trim_end_matches(')').rsplit_once(['(', ' ']).map_or("", |(base, _)| base);
    let base = base.trim().trim_end_matches(" in").trim_end_matches(" en");
    let is_usual = |name: &str| ColumnField::Price.rank_of(name).is_some();
    is_usual(key) || is_usual(base) && (key.ends_with(')') || currency_in(key).is_some())
}

/// Returns the currency at the end of the name of a column, or in its brackets.
pub fn currency_in(key: &str) -> Option<Currency> {
    let last = key.trim_end_matches(')').rsplit_once(['(', ' ', '_']).map(|(_, unit)| unit);
    let added = addition_words(split_addition(key).map_or("", |(_, addition)| addition));
    let is_length = |word: &str| word == "ft" && (key.contains('/') || has_word(key, &["per", "sq"]));
    last.into_iter()
        .chain(added)
        .filter(|word| is_currency(word) && !is_length(word))
        .find_map(|word| separate_currency(word).currency)
}

pub fn is_in_cents(key: &str) -> bool {
    has_word(key, CENTS)
}

/// Returns whether a price is not one that buyers pay.
pub fn is_purchase(key: &str) -> bool {
    has_word(key, PURCHASE)
}

/// What a plain table does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum TableMode {
    /// Creates the products that the shop does not have.
    Products,
    /// Changes the stock and the prices of SKUs that the shop has.
    Changes,
    /// Creates the customers that the shop does not have.
    Customers,
    /// Adds orders that another shop has taken.
    Orders,
    /// Adds tracking numbers to orders.
    Tracking,
    /// Adds reviews that another shop has collected.
    Reviews,
    /// Adds gift cards that buyers have already.
    GiftCards,
}

impl TableMode {
    pub const ALL: [Self; 7] =
        [Self::Products, Self::Changes, Self::Customers, Self::Orders, Self::Tracking, Self::Reviews, Self::GiftCards];

    pub fn is_about_goods(self) -> bool {
        matches!(self, Self::Products | Self::Changes)
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Products => "products",
            Self::Changes => "changes",
            Self::Customers => "customers",
            Self::Orders => "orders",
            Self::Tracking => "tracking",
            Self::Reviews => "reviews",
            Self::GiftCards => "gift_cards",
        }
    }

    /// Returns whether a table has all fields that this mode needs.
    pub(crate) fn is_possible(self, has: impl Fn(ColumnField) -> bool) -> bool {
        use ColumnField::{Date, Email, LineTotal, OrderNo, Phone, Price, Sku, Stock, Title, Total, TrackingNo};
        match self {
            Self::Products => has(Title) && has(Price),
            Self::Changes => has(Sku) && (has(Price) || has(Stock)),
            Self::Customers => has(Email) || has(Phone),
            Self::Orders => {
                let has_items = (has(Title) || has(Sku)) && (has(Price) || has(LineTotal));
                has(OrderNo) && has(Date) && (has(Total) || has_items)
            }
            Self::Tracking => has(OrderNo) && has(TrackingNo),
            Self::Reviews => {
                has(ColumnField::Rating) && has(Date) && (has(ColumnField::Product) || has(Sku) || has(Title))
            }
            Self::GiftCards => has(ColumnField::CardCode) && has(ColumnField::Balance),
        }
    }

    /// Returns whether this mode reads the column with a field.
    pub fn imports(self, field: ColumnField) -> bool {
        use ColumnField as F;
        let is_shared = match self {
            Self::Reviews => [F::Product, F::Sku, F::Title, F::Name, F::Email, F::Date, F::Status, F::Pictures, F::Id]
                .contains(&field),
            Self::GiftCards => {
                [F::Currency, F::Email, F::Note, F::Status, F::Blocked, F::CancelledAt, F::Id].contains(&field)
            }
            Self::Products | Self::Changes | Self::Customers | Self::Orders | Self::Tracking => false,
        };
        let modes: &[Self] = match field {
            F::Sku | F::Price | F::Currency => &[Self::Products, Self::Changes, Self::Orders],
            F::Stock | F::Location => &[Self::Products, Self::Changes],
            F::Title => &[Self::Products, Self::Orders],
            F::Status => &[Self::Products, Self::Orders, Self::Customers],
            F::Tags => &[Self::Products, Self::Customers],
            F::Barcode
            | F::Description
            | F::WeightG
            | F::WeightKg
            | F::WeightLb
            | F::WeightOz
            | F::WeightJin
            | F::WeightUnit
            | F::SalePrice
            | F::SaleFrom
            | F::SaleUntil
            | F::Categories
            | F::Pictures
            | F::Product
            | F::Cost
            | F::CompareAt
            | F::Content
            | F::ContentBase
            | F::SeoTitle
            | F::SeoDescription
            | F::PictureTexts
            | F::CountsStock
            | F::InStock
            | F::Backorders
            | F::Taxable
            | F::TaxClass
            | F::Attribute
            | F::Option => &[Self::Products],
            F::Marketing | F::SmsMarketing | F::Level | F::Blocked | F::TaxExempt => &[Self::Customers],
            F::Id
            | F::Email
            | F::Phone
            | F::Name
            | F::FirstName
            | F::LastName
            | F::Note
            | F::Date
            | F::Shipping(_)
            | F::Billing(_) => &[Self::Customers, Self::Orders],
            F::PaymentStatus
            | F::ShippingStatus
            | F::PaidAt
            | F::ShippedAt
            | F::CancelledAt
            | F::Cancelled
            | F::Source
            | F::Quantity
            | F::LineTotal
            | F::LineDiscount
            | F::Discount
            | F::ShippingFee
            | F::Tax
            | F::Total
            | F::Refunded
            | F::Coupons
            | F::PaymentMethod
            | F::PaymentReference
            | F::ShippingMethod => &[Self::Orders],
            F::OrderNo | F::Carrier | F::TrackingNo => &[Self::Orders, Self::Tracking],
            F::Rating | F::ReviewTitle | F::Review | F::Reply => &[Self::Reviews],
            F::CardCode | F::Balance | F::Expires => &[Self::GiftCards],
            F::Ignore => &[],
        };
        is_shared || modes.contains(&self)
    }
}

/// The text is not the name of a mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a mode: expected products, changes, customers, orders, tracking, reviews or gift_cards")]
pub struct BadTableMode;

impl FromStr for TableMode {
    type Err = BadTableMode;

    fn from_str(text: &str) -> Result<Self, BadTableMode> {
        Self::ALL.into_iter().find(|mode| mode.name() == text.trim()).ok_or(BadTableMode)
    }
}

/// Columns with their fields, written as `default_code=sku,3=price`. A number is the position of a
/// column, from 1.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ColumnMap(pub Vec<(String, ColumnField)>);

/// The text is not an assignment of columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected COLUMN=FIELD, separated by commas, with the fields {}", ColumnField::ALL.map(ColumnField::name).join(", "))]
pub struct BadColumnMap;

impl FromStr for ColumnMap {
    type Err = BadColumnMap;

    fn from_str(text: &str) -> Result<Self, BadColumnMap> {
        let pair = |text: &str| {
            let (column, name) = text.rsplit_once('=')?;
            let field = ColumnField::ALL.into_iter().find(|field| field.name().eq_ignore_ascii_case(name.trim()))?;
            Some((column.trim().to_owned(), field))
        };
        let pairs: Option<Vec<_>> = text.split(',').map(pair).collect();
        pairs.filter(|pairs| pairs.len() <= CELLS_MAX).map(Self).ok_or(BadColumnMap)
    }
}

impl fmt::Display for ColumnMap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let pairs: Vec<String> = self.0.iter().map(|(column, field)| format!("{column}={}", field.name())).collect();
        f.write_str(&pairs.join(","))
    }
}

/// Returns the words of a title that are not in the values of its options, so that `Shirt, blue` and
/// `Shirt, red` have the same.
pub fn title_stem<'a>(title: &str, options: impl Iterator<Item = &'a str>) -> String {
    let options: Vec<String> = options.map(str::to_lowercase).collect();
    let is_gap = |letter: char| !letter.is_alphanumeric();
    let mut title = title.to_lowercase();
    // Chinese has no blanks between its words.
    for value in options.iter().filter(|value| !value.is_ascii()) {
        title = title.replace(value.as_str(), " ");
    }
    let is_option = |word: &str| options.iter().any(|value| value.split(is_gap).any(|part| part == word));
    title.split(is_gap).filter(|word| !is_option(word)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::table::key;

    #[test]
    fn usual_names_keep_their_field_in_simplified_characters() {
        for name in ColumnField::ALL.into_iter().flat_map(ColumnField::usual_names) {
            let [written, compared] = [name, &key(name)].map(|name| ColumnField::named(name).map(|(field, _)| field));
            assert_eq!(written, compared, "{name}");
        }
    }

    #[test]
    fn names_of_price_columns_may_contain_a_currency() {
        let column = |name: &str| is_price(&key(name)).then(|| currency_in(&key(name)));
        let currency = |code: &str| Some(Some(code.parse::<Currency>().unwrap()));
        assert_eq!(column("Price"), Some(None));
        assert_eq!(column("Preis (EUR)"), currency("EUR"));
        assert_eq!(column("Preis in €"), currency("EUR"));
        assert_eq!(column("Price USD"), currency("USD"));
        assert_eq!(column("价格（元）"), currency("CNY"));
        assert_eq!(column("Price (country)"), Some(None));
        assert_eq!(column("Price group"), None);
        assert_eq!(column("Weight (kg)"), None);
    }
}
