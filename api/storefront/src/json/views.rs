//! Makes the bodies of the public catalogue from the rows of the storefront.

use agora_api_base::response::{money::MoneyView, problem::ApiResult, text::Text, time::Time};
use agora_domain::{
    Money, SkuId,
    catalogue::{ContentMeasure, Product, ProductPicture, ProductTexts, sku_name},
    fields::FieldOwner,
    markdown::render,
    pricing::RuleStatus,
    shop::ConsumerRules,
};
use agora_views::products::PropertyCount;

use super::bodies::{
    StorefrontAttribute, StorefrontCategory, StorefrontComparisons, StorefrontConsumerRules, StorefrontDelivery,
    StorefrontFlashSale, StorefrontMeasure, StorefrontParty, StorefrontPicture, StorefrontPresale, StorefrontProduct,
    StorefrontProperty, StorefrontPropertyValue, StorefrontShop, StorefrontTile, StorefrontVariant,
    StorefrontVariantName,
};
use crate::{
    attribute_names::AttributeNames,
    buying::quantity_max,
    cdn, look_json,
    offers::{PriceBasis, ShownOffer},
    own_frame::OwnFrame,
    product_facts::delivery_days,
    rows::{CategoryId, CategoryLink, ProductTile, ShownProduct, ShownVariant, StoreRows, product_path},
    tiles::{is_scarce, picture_path},
};

pub struct CatalogueJson<'a> {
    pub rows: &'a StoreRows,
    /// Scheme and host, such as `https://shop.example`. Empty if the client did not send a valid host.
    pub origin: String,
}

fn units_left(units: u64) -> Option<u64> {
    is_scarce(units).then_some(units)
}

fn label(name: &str, shown: &str) -> Option<String> {
    (shown != name).then(|| shown.to_owned())
}

pub fn property<'a>(names: &AttributeNames, values: &'a [PropertyCount]) -> StorefrontProperty<'a> {
    let shown = values.iter().map(|one| StorefrontPropertyValue {
        value: &one.value,
        filter: &one.filter,
        count: one.count,
        is_chosen: one.is_chosen,
    });
    StorefrontProperty {
        name: values.first().map_or("", |one| &one.name),
        label: values.first().and_then(|one| label(&one.name, names.title(one))),
        values: shown.collect(),
    }
}

fn attribute(name: &str, value: &str) -> StorefrontAttribute {
    StorefrontAttribute { name: name.to_owned(), label: None, value: value.to_owned() }
}

fn measure((content, base): (ContentMeasure, ContentMeasure)) -> StorefrontMeasure {
    let ratio = base.size() as f64 / content.size() as f64;
    StorefrontMeasure { content: content.to_string(), base: base.to_string(), ratio }
}

fn comparisons(price: Option<Money>, offer: &ShownOffer, basis: Option<PriceBasis>) -> StorefrontComparisons {
    let measures = basis.and_then(|basis| basis.measures);
    StorefrontComparisons {
        prior_price_days: offer.prior_price_days,
        recommended_price: offer.recommended_price.map(MoneyView::from),
        price_per_unit: measures.and_then(|(content, base)| content.price_of(base, price?)).map(MoneyView::from),
        measure: measures.map(measure),
    }
}

fn party(texts: [&String; 3]) -> StorefrontParty {
    let [name, postal_address, electronic_address] = texts.map(String::clone);
    StorefrontParty { name, postal_address, electronic_address }
}

pub fn variant_name(product: &Product, sku: SkuId, duties: &ConsumerRules) -> Option<StorefrontVariantName> {
    let variant = product.variants.iter().find(|variant| variant.sku_id == sku)?;
    let options = product.options.iter().zip(&variant.options).filter(|(_, value)| !value.is_empty());
    Some(StorefrontVariantName {
        unannounced_promotions: Vec::new(),
        sku_id: Text(sku),
        name: sku_name(&product.title, &variant.options),
        title: product.title.clone(),
        measure: variant.measures(duties.unit_prices).map(measure),
        withdrawal_exception: product.withdrawal_exception,
        options: Vec::from_iter(options.map(|(name, value)| attribute(name, value))),
    })
}

impl CatalogueJson<'_> {
    fn url(&self, path: &str) -> String {
        format!("{}{path}", self.origin)
    }

    pub fn shop<'a>(&'a self, own: &'a OwnFrame) -> StorefrontShop<'a> {
        let (settings, rules) = (&self.rows.settings, &self.rows.offers.rules);
        let set = rules.pricing.set();
        let has_duties = rules.consumer != ConsumerRules::default();
        StorefrontShop {
            name: settings.name.as_deref().unwrap_or_default(),
            url: self.url("/"),
            currency: Text(set.currency),
            country: &set.trade.country,
            time_zone: settings.time_zone.as_deref().unwrap_or("UTC"),
            language: rules.languages.own,
            languages: Vec::from_iter(rules.languages.all()),
            takes_orders: self.rows.takes_orders,
            look: look_json::look(own, &self.origin),
            contact: look_json::contact(own, &self.origin),
            price_note: own.price_note.as_ref(),
            consumer_rules: has_duties.then_some(StorefrontConsumerRules { rules: &rules.consumer }),
        }
    }

    pub fn category(&self, link: &CategoryLink, parent: Option<CategoryId>) -> StorefrontCategory {
        StorefrontCategory {
            id: link.id,
            name: link.name.clone(),
            description_html: render(&link.description, &self.origin).html,
            picture: link.picture.as_ref().map(|picture| self.picture(picture)),
            parent_id: parent,
            fields: self.rows.offers.rules.fields.public(FieldOwner::Category, &link.fields),
            url: self.url(&link.path()),
        }
    }

    fn picture(&self, picture: &ProductPicture) -> StorefrontPicture {
        self.picture_of(&picture.hash, &picture.alt)
    }

    /// Omits the original file, which may contain the place where it was taken.
    pub fn picture_of(&self, hash: &str, alt: &str) -> StorefrontPicture {
        let cdn = cdn::origin(&self.rows.api);
        let origin = cdn.as_deref().unwrap_or(&self.origin);
        let [small, medium, large] = [160, 480, 1_200].map(|width| format!("{origin}{}", picture_path(hash, width)));
        StorefrontPicture { alt: alt.to_owned(), small_url: small, medium_url: medium, large_url: large }
    }

    pub fn tile<'a>(&self, tile: &'a ProductTile) -> StorefrontTile<'a> {
        StorefrontTile {
            id: tile.id,
            rating: tile.rating.map(Into::into),
            slug: &tile.slug,
            title: &tile.title,
            url: self.url(&tile.path),
            picture: tile.picture.as_ref().map(|picture| self.picture(picture)),
            price: tile.price.map(MoneyView::from),
            regular_price: tile.offer.regular_price.map(MoneyView::from),
            comparisons: comparisons(tile.price, &tile.offer, tile.basis),
            has_several_prices: tile.has_several_prices,
            is_in_flash_sale: tile.offer.flash_sale.is_some() && !tile.offer.is_unannounced && tile.available_units > 0,
            availability: tile.availability,
            units_left: units_left(tile.available_units),
        }
    }

    pub fn product<'a>(&self, product: &'a ShownProduct) -> ApiResult<StorefrontProduct<'a>> {
        let content = &product.content;
        let text = content.rendered_description(&self.origin);
        let links = self.rows.breadcrumbs(content)?;
        let parents = std::iter::once(None).chain(links.iter().map(|link| Some(link.id)));
        let breadcrumbs = links.iter().zip(parents).map(|(link, parent)| self.category(link, parent));
        let names = AttributeNames::of_rows(self.rows)?;
        let attributes = content.attributes.iter().map(|(name, value)| StorefrontAttribute {
            label: label(name, names.shown(name)),
            ..attribute(name, value)
        });
        let maker = product.manufacturer.as_ref();
        let person = maker.and_then(|maker| maker.responsible_person.as_ref());
        Ok(StorefrontProduct {
            id: product.id,
            rating: self.rows.rating(product.id)?.map(Into::into),
            slug: &content.slug,
            title: &content.title,
            url: self.url(&product_path(&content.slug)),
            description: text.plain,
            description_html: text.html,
            attributes: Vec::from_iter(attributes),
            fields: self.rows.offers.rules.fields.public(FieldOwner::Product, &content.fields),
            breadcrumbs: Vec::from_iter(breadcrumbs),
            pictures: Vec::from_iter(content.media.iter().map(|picture| self.picture(picture))),
            options: &content.options,
            availability: product.availability(),
            default_sku_id: product.default_variant().map(|variant| Text(variant.sku_id)),
            variants: Vec::from_iter(product.variants.iter().map(|variant| self.variant(product, variant))),
            withdrawal_exception: content.withdrawal_exception,
            safety_warnings: content.safety_warnings.as_deref(),
            texts: ProductTexts::of(content),
            manufacturer: maker.map(|one| party([&one.name, &one.postal_address, &one.electronic_address])),
            responsible_person: person.map(|one| party([&one.name, &one.postal_address, &one.electronic_address])),
        })
    }

    fn variant<'a>(&self, product: &ShownProduct, variant: &'a ShownVariant) -> StorefrontVariant<'a> {
        let (offer, rules) = (&variant.offer, &self.rows.offers.rules);
        let picture = product.content.media.iter().find(|one| Some(&one.hash) == variant.picture.as_ref());
        let is_orderable = self.rows.takes_orders && variant.available_units > 0;
        let most = if is_orderable { quantity_max(variant, rules) } else { 0 };
        let flash_sale = offer.flash_sale.as_ref().map(|(id, sale, units)| StorefrontFlashSale {
            id: (*id).into(),
            units_left: *units,
            ends_at: sale.ends_at.map(|end| Time(end.ms())),
            limit_per_customer: sale.per_user_cap,
            has_queue: sale.queue,
        });
        let money = |minor| MoneyView::from(Money::new(minor, variant.price.currency));
        let presale = offer.presale.map(|payments| StorefrontPresale {
            deposit: money(payments.deposit_minor),
            balance: money(payments.balance_minor),
            balance_starts_at: Time(payments.balance_from_ms),
            balance_ends_at: Time(payments.balance_until_ms),
            missed: payments.missed,
        });
        let set = rules.pricing.set();
        let methods = set.shipping_methods.values().filter(|method| method.status == RuleStatus::Active);
        let deliveries = methods.filter_map(|method| {
            let delivery_days = delivery_days(set, method, &product.content, variant)?;
            Some(StorefrontDelivery { name: self.rows.names().of(&method.name).to_owned(), delivery_days })
        });
        let stored = product.content.variants.iter().find(|stored| stored.sku_id == variant.sku_id);
        StorefrontVariant {
            sku_id: Text(variant.sku_id),
            options: &variant.options,
            picture: picture.map(|picture| self.picture(picture)),
            price: MoneyView::from(variant.price),
            regular_price: offer.regular_price.map(MoneyView::from),
            comparisons: comparisons(Some(variant.price), offer, variant.basis),
            is_before_tax: offer.is_before_tax,
            availability: variant.availability(),
            units_left: units_left(variant.available_units),
            quantity_max: most,
            limit_per_customer: rules.policies.get(&variant.sku_id).and_then(|policy| policy.purchase_cap_per_user),
            needs_shipping: !variant.handling.needs_no_shipping,
            included_promotions: &offer.included,
            further_promotions: &offer.further,
            flash_sale,
            presale,
            deliveries: deliveries.collect(),
            fields: stored.map(|stored| rules.fields.public(FieldOwner::Variant, &stored.fields)).unwrap_or_default(),
        }
    }
}
