//! A product in responses, with what is known of its SKUs now or at an earlier time.

use agora_actors::{GuestPricing, ListedVariant, ReadView, read::ShopPast, shown_prices};
use agora_api_base::{
    documents::{DocumentView, remove_fields},
    response::{money::MoneyView, problem::ApiResult, text::Text},
};
use agora_domain::{
    Document, SkuId,
    catalogue::{PriceList, Product, ProductVariant, VariantSale},
    document::{AUDIT_LEVEL, DocumentId},
    money::comparable_prices,
};
use schemars::{JsonSchema, Schema};
use serde::Serialize;
use serde_json::{Value, json};

/// A variant that costs a guest less than its own price.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SalePrice")]
struct SalePriceView {
    /// The SKU of the variant.
    sku_id: Text<SkuId>,
    /// The price of one unit, after price lists and automatic promotions on items.
    price: MoneyView,
    /// The price list that applies, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    price_list_id: Option<DocumentId<PriceList>>,
    /// The name of that list.
    #[serde(skip_serializing_if = "Option::is_none")]
    price_list_name: Option<String>,
    /// True if a promotion or a flash sale lowers the price, after any price list.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_promotion: bool,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ProductVariant")]
struct ProductVariantView {
    #[serde(flatten)]
    stored: ProductVariant,
    /// Whether its SKU is for sale while the product is active. Responses to writes omit it.
    /// Default: true.
    #[serde(skip_serializing_if = "Option::is_none")]
    sellable: Option<bool>,
    /// Only with `as_of`: the price of its SKU at that time.
    #[serde(skip_serializing_if = "Option::is_none")]
    price: Option<MoneyView>,
    /// Its sale, if one is running or planned. Only reads have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    sale: Option<VariantSale>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(transform = |schema: &mut Schema| remove_fields(schema, &["variants"]))]
struct ProductWithoutVariants {
    #[serde(flatten)]
    #[schemars(with = "DocumentView<Product>")]
    fields: Value,
}

/// A product. Only reads have the prices, the stock and the number of its SKUs.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Product")]
pub struct ProductView {
    #[serde(flatten)]
    stored: ProductWithoutVariants,
    /// One for each SKU.
    variants: Vec<ProductVariantView>,
    /// The available units of all its SKUs.
    #[serde(skip_serializing_if = "Option::is_none")]
    available: Option<u64>,
    /// The lowest own price of its SKUs; null without any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    price: Option<Option<MoneyView>>,
    /// The price with which the storefront lists it now. Reads have it if it differs from `price`.
    #[serde(skip_serializing_if = "Option::is_none")]
    current_price: Option<MoneyView>,
    /// The variants that cost a guest less than their own price now. Reads have it if there are
    /// any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sale_prices: Vec<SalePriceView>,
    /// The number of its SKUs.
    #[serde(skip_serializing_if = "Option::is_none")]
    skus: Option<usize>,
}

impl ProductView {
    fn new(document: &Document, mut product: Product) -> Self {
        let view = |stored| ProductVariantView { stored, sellable: None, price: None, sale: None };
        let variants: Vec<_> = product.variants.drain(..).map(view).collect();

        let mut fields = json!(DocumentView::with(product, document, document.index));
        if let Value::Object(fields) = &mut fields {
            fields.remove("variants");
        }

        Self {
            stored: ProductWithoutVariants { fields },
            skus: Some(variants.len()),
            variants,
            available: None,
            price: None,
            current_price: None,
            sale_prices: Vec::new(),
        }
    }

    /// Shows an earlier `document`, with the own price that each variant had.
    ///
    /// # Errors
    /// 500 when the product or a SKU cannot be read.
    pub fn earlier(past: &mut ShopPast<'_>, document: &Document) -> ApiResult<Self> {
        let product: Product = document.read()?;
        let mut shown = Self::new(document, product.clone());

        let mut prices = Vec::new();
        for (variant, sku) in shown.variants.iter_mut().zip(past.rows().skus_of(&product)?) {
            let Some(then) = past.terms(&sku)? else { continue };
            variant.price = Some(then.terms.price.into());
            variant.sellable = Some(then.terms.sellable || product.paused_skus().any(|paused| paused == sku.id));
            prices.push(then.terms.price);
        }

        shown.price = Some(comparable_prices(prices, None).first().copied().map(MoneyView::from));
        Ok(shown)
    }

    /// # Errors
    /// 500 when the product or a SKU cannot be read.
    pub fn read(view: &ReadView, pricing: &GuestPricing, document: &Document) -> ApiResult<Self> {
        let product: Product = document.read()?;
        let categories = pricing.categories(view, &product)?;
        let mut available = 0_u64;
        let mut own_prices = Vec::new();
        let mut for_sale = Vec::new();
        let mut sale_prices = Vec::new();
        for variant in &product.variants {
            let Some(sku) = view.sku(variant.sku_id)? else { continue };
            let offer = pricing.offer(view, &ListedVariant::new(variant, &sku), &categories)?;
            available = available.saturating_add(sku.available_units());
            own_prices.push(sku.terms.price);
            for_sale.extend(offer.is_for_sale.then_some((offer.unit.price, offer.units)));
            if offer.unit.price != sku.terms.price {
                sale_prices.push(SalePriceView {
                    sku_id: Text(sku.id),
                    price: offer.unit.price.into(),
                    price_list_id: offer.unit.price_list.map(DocumentId::from),
                    price_list_name: offer
                        .unit
                        .price_list
                        .and_then(|id| pricing.price_list_name(id))
                        .map(str::to_owned),
                    has_promotion: offer.unit.price.minor < offer.unit.before_promotions_minor,
                });
            }
        }
        let price = comparable_prices(own_prices, None).first().copied();
        let current_price = shown_prices(&for_sale, Some(pricing.currency())).first().copied();
        let mut shown = Self {
            available: Some(available),
            price: Some(price.map(MoneyView::from)),
            current_price: current_price.filter(|_| current_price != price).map(MoneyView::from),
            sale_prices,
            ..Self::new(document, product.clone())
        };

        // Clients send variants back as they have read them, which must work during an upgrade.
        if view.state().feature_level >= AUDIT_LEVEL {
            shown.add_switches(view, pricing, &product)?;
        }
        Ok(shown)
    }

    /// Adds the switches that have their default, which is not stored, those of the SKUs, and the sales.
    fn add_switches(&mut self, view: &ReadView, pricing: &GuestPricing, product: &Product) -> ApiResult<()> {
        self.stored.fields["hidden"] = product.hidden.into();
        for ProductVariantView { stored, sellable, sale, .. } in &mut self.variants {
            stored.counts_stock = Some(stored.counts_stock());
            stored.needs_shipping = Some(stored.needs_shipping());
            stored.can_backorder = Some(stored.can_backorder());

            let is_on_sale = view.sku(stored.sku_id)?.is_some_and(|sku| sku.terms.sellable);
            *sellable = Some(is_on_sale || product.paused_skus().any(|sku| sku == stored.sku_id));
            *sale = pricing.sale_of(stored.sku_id);
        }
        Ok(())
    }
}
