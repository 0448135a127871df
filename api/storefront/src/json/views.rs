//! The bodies of the public catalogue. Each field is named here, so that a new field of a product
//! is not published by accident.

use agora_api_base::response::{money::MoneyView, problem::ApiResult, time::Time};
use agora_domain::{
    Money, SkuId,
    catalogue::{Product, ProductPicture, sku_name},
    document::DocumentId,
    markdown::render,
    pricing::FlashSale,
};
use agora_views::products::PropertyCount;
use serde_json::{Value, json};

use crate::{
    buying::quantity_max,
    cdn,
    rows::{
        CategoryId, CategoryLink, ProductTile, ShownAvailability, ShownProduct, ShownVariant, StoreRows, product_path,
    },
    tiles::{is_scarce, picture_path},
};

pub struct CatalogueJson<'a> {
    pub rows: &'a StoreRows,
    /// Scheme and host, such as `https://shop.example`. Empty if the client did not send a valid host.
    pub origin: String,
}

pub fn availability_name(availability: ShownAvailability) -> &'static str {
    match availability {
        ShownAvailability::InStock => "IN_STOCK",
        ShownAvailability::Backorder => "BACKORDER",
        ShownAvailability::Presale => "PRESALE",
        ShownAvailability::SoldOut => "SOLD_OUT",
        ShownAvailability::NotForSale => "NOT_FOR_SALE",
    }
}

fn units_left(units: u64) -> Option<u64> {
    is_scarce(units).then_some(units)
}

pub fn property(values: &[PropertyCount]) -> Value {
    let value = |one: &PropertyCount| json!({"value": one.value, "filter": one.filter, "count": one.count, "is_chosen": one.is_chosen});
    json!({"name": values.first().map_or("", |one| one.name.as_str()), "values": Vec::from_iter(values.iter().map(value))})
}

pub fn variant_name(product: &Product, sku: SkuId) -> Option<Value> {
    let variant = product.variants.iter().find(|variant| variant.sku_id == sku)?;
    let options = product.options.iter().zip(&variant.options).filter(|(_, value)| !value.is_empty());
    Some(json!({
        "sku_id": sku.to_string(),
        "name": sku_name(&product.title, &variant.options),
        "title": product.title,
        "options": Vec::from_iter(options.map(|(name, value)| json!({"name": name, "value": value}))),
    }))
}

impl CatalogueJson<'_> {
    fn url(&self, path: &str) -> String {
        format!("{}{path}", self.origin)
    }

    pub fn shop(&self) -> Value {
        let (settings, rules) = (&self.rows.settings, &self.rows.offers.rules);
        let set = rules.pricing.set();
        json!({
            "name": settings.name.as_deref().unwrap_or_default(),
            "url": self.url("/"),
            "currency": set.currency.as_str(),
            "country": set.trade.country,
            "time_zone": settings.time_zone.as_deref().unwrap_or("UTC"),
            "language": rules.languages.own.tag(),
            "languages": Vec::from_iter(rules.languages.all()),
            "takes_orders": self.rows.takes_orders,
        })
    }

    pub fn category(&self, link: &CategoryLink, parent: Option<CategoryId>) -> Value {
        json!({
            "id": link.id.to_string(),
            "name": link.name,
            "description_html": render(&link.description, &self.origin).html,
            "picture": link.picture.as_ref().map(|picture| self.picture(picture)),
            "parent_id": parent.map(|id| id.to_string()),
            "url": self.url(&link.path()),
        })
    }

    /// Omits the original file, which may contain the place where it was taken.
    fn picture(&self, picture: &ProductPicture) -> Value {
        let cdn = cdn::origin(&self.rows.api);
        let origin = cdn.as_deref().unwrap_or(&self.origin);
        let [small, medium, large] =
            [160, 480, 1_200].map(|width| format!("{origin}{}", picture_path(&picture.hash, width)));
        json!({"alt": picture.alt, "small_url": small, "medium_url": medium, "large_url": large})
    }

    pub fn tile(&self, tile: &ProductTile) -> Value {
        json!({
            "id": tile.id.to_string(),
            "slug": tile.slug,
            "title": tile.title,
            "url": self.url(&tile.path),
            "picture": tile.picture.as_ref().map(|picture| self.picture(picture)),
            "price": tile.price.map(MoneyView::from),
            "regular_price": tile.offer.regular_price.map(MoneyView::from),
            "has_several_prices": tile.has_several_prices,
            "is_in_flash_sale": tile.offer.flash_sale.is_some() && tile.available_units > 0,
            "availability": availability_name(tile.availability),
            "units_left": units_left(tile.available_units),
        })
    }

    pub fn product(&self, product: &ShownProduct) -> ApiResult<Value> {
        let content = &product.content;
        let text = content.rendered_description(&self.origin);
        let links = self.rows.breadcrumbs(content)?;
        let parents = std::iter::once(None).chain(links.iter().map(|link| Some(link.id)));
        let breadcrumbs = links.iter().zip(parents).map(|(link, parent)| self.category(link, parent));
        let attributes = content.attributes.iter().map(|(name, value)| json!({"name": name, "value": value}));
        Ok(json!({
            "id": product.id.to_string(),
            "slug": content.slug,
            "title": content.title,
            "url": self.url(&product_path(&content.slug)),
            "description": text.plain,
            "description_html": text.html,
            "attributes": Vec::from_iter(attributes),
            "breadcrumbs": Vec::from_iter(breadcrumbs),
            "pictures": Vec::from_iter(content.media.iter().map(|picture| self.picture(picture))),
            "options": content.options,
            "availability": availability_name(product.availability()),
            "default_sku_id": product.default_variant().map(|variant| variant.sku_id.to_string()),
            "variants": Vec::from_iter(product.variants.iter().map(|variant| self.variant(product, variant))),
        }))
    }

    fn variant(&self, product: &ShownProduct, variant: &ShownVariant) -> Value {
        let (offer, rules) = (&variant.offer, &self.rows.offers.rules);
        let picture = product.content.media.iter().find(|one| Some(&one.hash) == variant.picture.as_ref());
        let is_orderable = self.rows.takes_orders && variant.available_units > 0;
        let most = if is_orderable { quantity_max(variant, rules) } else { 0 };
        let flash_sale = offer.flash_sale.as_ref().map(|(id, sale, units)| {
            json!({
                "id": DocumentId::<FlashSale>::from(*id).to_string(),
                "units_left": units,
                "ends_at": sale.ends_at.map(|end| Time(end.ms())),
                "limit_per_customer": sale.per_user_cap,
                "has_queue": sale.queue,
            })
        });
        let money = |minor| MoneyView::from(Money::new(minor, variant.price.currency));
        let presale = offer.presale.map(|payments| {
            json!({
                "deposit": money(payments.deposit_minor),
                "balance": money(payments.balance_minor),
                "balance_starts_at": Time(payments.balance_from_ms),
                "balance_ends_at": Time(payments.balance_until_ms),
                "missed": payments.missed,
            })
        });
        json!({
            "sku_id": variant.sku_id.to_string(),
            "options": variant.options,
            "picture": picture.map(|picture| self.picture(picture)),
            "price": MoneyView::from(variant.price),
            "regular_price": offer.regular_price.map(MoneyView::from),
            "is_before_tax": offer.is_before_tax,
            "availability": availability_name(variant.availability()),
            "units_left": units_left(variant.available_units),
            "quantity_max": most,
            "limit_per_customer": rules.policies.get(&variant.sku_id).and_then(|policy| policy.purchase_cap_per_user),
            "needs_shipping": !variant.handling.needs_no_shipping,
            "included_promotions": offer.included,
            "further_promotions": offer.further,
            "flash_sale": flash_sale,
            "presale": presale,
        })
    }
}
