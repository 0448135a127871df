//! The usual names of the columns that only some tables of products have, in order of preference.

/// In a list of names, it precedes those that release 0.9 does not know. A list of changes that a program
/// sends must not get another meaning by them.
pub(crate) const LATER: &str = "|";

#[rustfmt::skip]
pub const COST: &[&str] = &[
    "cost per item", "cost", "unit cost", "average unit cost", "cost price", "purchase price", "cost of goods",
    "cost_of_goods_sold", "meta: _wc_cog_cost", "meta: _alg_wc_cog_cost", "einkaufspreis", "ek", "ek-preis",
    "prix d'achat", "precio de coste", "precio de compra", "prezzo di acquisto", "成本价", "成本", "进货价", "进价",
    "采购价", "原価", "仕入価格",
    LATER, "preço de custo", "custo", "inkoopprijs", "cena zakupu", "원가", "매입가", "공급가",
];
#[rustfmt::skip]
pub const COMPARE_AT: &[&str] = &[
    "compare-at price", "compare at price", "compare_at_price", "streichpreis", "prix barré", "划线价", "市场价",
    "msrp", "msrp_price", "rrp", "uvp", "建议零售价",
];
#[rustfmt::skip]
pub const CONTENT: &[&str] = &[
    "net quantity", "net content", "unit_pricing_measure", "füllmenge", "contenance", "净含量", "内容量",
];
#[rustfmt::skip]
pub const CONTENT_BASE: &[&str] = &[
    "unit_pricing_base_measure", "grundpreiseinheit",
];
#[rustfmt::skip]
pub const SEO_TITLE: &[&str] = &[
    "seo title", "seo_title", "meta title", "meta_title", "page title", "meta: _yoast_wpseo_title",
    "meta: rank_math_title", "meta-titel", "seo标题",
];
#[rustfmt::skip]
pub const SEO_DESCRIPTION: &[&str] = &[
    "seo description", "seo_description", "seo meta description", "meta description", "meta_description",
    "meta: _yoast_wpseo_metadesc", "meta: rank_math_description", "meta-beschreibung", "seo描述",
];
#[rustfmt::skip]
pub const PICTURE_TEXTS: &[&str] = &[
    "image alt text", "images alt text", "alt text", "image alt texts (x,y,z...)", "base_image_label",
    "alt-text", "图片描述",
];
#[rustfmt::skip]
pub const COUNTS_STOCK: &[&str] = &[
    "manage stock", "manage_stock", "track inventory", "track stock", "counts stock", "bestandsführung", "管理库存",
];
#[rustfmt::skip]
pub const IN_STOCK: &[&str] = &[
    "stock status", "stock_status", "in stock?", "lagerstatus", "库存状态",
];
#[rustfmt::skip]
pub const BACKORDERS: &[&str] = &[
    "backorders", "backorders allowed?", "can backorder",
];
#[rustfmt::skip]
pub const TAXABLE: &[&str] = &[
    "tax status", "tax_status", "taxable", "steuerstatus",
];
#[rustfmt::skip]
pub const TAX_CLASS: &[&str] = &[
    "tax class", "tax_class", "steuerklasse",
];

/// Returns whether the name of a compare-at price says that it is the manufacturer's recommendation.
pub fn is_recommended_price(name: &str) -> bool {
    ["msrp", "rrp", "uvp", "建议"].iter().any(|word| name.to_lowercase().contains(word))
}
