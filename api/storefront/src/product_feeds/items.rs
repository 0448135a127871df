//! Makes the items of a feed, one for each variant that guests can buy except gift cards, and
//! notes the data that they lack.

use std::collections::{BTreeMap, BTreeSet};

use agora_actors::ReadView;
use agora_api_base::{response::problem::ApiResult, state::ApiState};
use agora_domain::{
    catalogue::{Product, ProductVariant},
    id::PrefixedId,
    media::MediaFile,
    time::{DAY_MS, Timestamp},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    gross_prices::advertised,
    kind::{BRAND_CHARS_MAX, FeedService, ProductFeed},
    missing::MissingDatum,
    pictures::FeedPicture,
    properties::ItemProperties,
    quotes::FeedQuotes,
    values::{cut, element, gtin, measure, price},
};
use crate::rows::{ProductId, ShownAvailability, ShownProduct, ShownVariant, StoreRows, product_path};

/// Number of variants after which a part of a feed ends with the present product.
const PART_VARIANTS: usize = 200;
const TITLE_CHARS_MAX: usize = 150;
const DESCRIPTION_CHARS_MAX: usize = 5_000;
const FURTHER_PICTURES_MAX: usize = 10;

#[derive(Serialize, JsonSchema)]
pub struct IncompleteProduct {
    product_id: ProductId,
    title: String,
    /// The data that at least one variant lacks. Without `PICTURE` or `PRICE`, it is not in the feed.
    missing: BTreeSet<MissingDatum>,
}

#[derive(Default)]
pub struct FeedPart {
    pub xml: String,
    pub items: usize,
    pub incomplete: Vec<IncompleteProduct>,
    /// The product after which the next part begins; `None` at the end.
    pub next: Option<ProductId>,
}

pub struct FeedSource {
    pub api: ApiState,
    pub feed: ProductFeed,
    /// Scheme and host of the links.
    pub origin: String,
}

impl FeedSource {
    pub fn part(&self, view: ReadView, after: Option<ProductId>) -> ApiResult<FeedPart> {
        let rows = StoreRows::new(&self.api, view, None)?;
        let offered = &rows.offers.rules.languages;
        let language = self.feed.language.and_then(|language| offered.named(language.tag())).unwrap_or(offered.own);
        let rows = rows.in_language(language)?;

        let mut part = FeedPart::default();
        let mut quotes = FeedQuotes::default();
        let mut variants = 0;
        let mut ids = rows.product_ids(after, PART_VARIANTS + 1)?.into_iter().peekable();
        while variants < PART_VARIANTS
            && let Some(id) = ids.next()
        {
            part.next = ids.peek().map(|_| id);
            let product = rows.product(&id.to_string())?.filter(|product| !product.content.hidden);
            variants += product.as_ref().map_or(1, |product| product.variants.len().max(1));
            if let Some(mut product) = product {
                quotes.explain(&rows, &mut product)?;
                self.add(&rows, &product, &mut part)?;
            }
        }
        Ok(part)
    }

    fn add(&self, rows: &StoreRows, product: &ShownProduct, part: &mut FeedPart) -> ApiResult<()> {
        let is_translated = rows.translation(product.id.uid())?.is_some();
        let original = if is_translated { rows.view().content::<Product>(product.id.uid())? } else { None };
        let categories = Vec::from_iter(rows.breadcrumbs(&product.content)?.into_iter().map(|category| category.name));
        let pictures = self.pictures(rows.view(), &product.content)?;

        let mut writer = ItemWriter {
            source: self,
            rows,
            product,
            original: original.as_ref().unwrap_or(&product.content),
            description: product.content.rendered_description(&self.origin).plain,
            category: categories.join(" > "),
            pictures: &pictures,
            xml: &mut part.xml,
            missing: BTreeSet::new(),
        };
        for variant in product.variants.iter().filter(|variant| variant.is_for_sale) {
            if let Some(stored) = product.content.variants.iter().find(|stored| stored.sku_id == variant.sku_id)
                && !stored.gift_card
            {
                part.items += usize::from(writer.item(variant, stored));
            }
        }

        let missing = writer.missing;
        if !missing.is_empty() {
            part.incomplete.push(IncompleteProduct {
                product_id: product.id,
                title: product.content.title.clone(),
                missing,
            });
        }
        Ok(())
    }

    /// Returns the pictures that a product's items can link to, by their hashes.
    fn pictures<'a>(&self, view: &ReadView, product: &'a Product) -> ApiResult<BTreeMap<&'a str, FeedPicture>> {
        let main = product.variants.iter().filter_map(|variant| product.picture_of(variant));
        let hashes = BTreeSet::from_iter(main.chain(general_pictures(product)));

        let mut pictures = BTreeMap::new();
        for hash in hashes {
            let file = view.document_by_code::<MediaFile>(hash)?.map(|file| file.read::<MediaFile>()).transpose()?;
            pictures.insert(hash, FeedPicture::of(hash, file.as_ref(), self.feed.service));
        }
        Ok(pictures)
    }
}

/// Returns the first pictures that belong to no variant. One of them can be the main picture.
fn general_pictures(product: &Product) -> impl Iterator<Item = &str> {
    let is_general = |hash: &&str| product.variants.iter().all(|variant| variant.picture.as_deref() != Some(*hash));
    product.media.iter().map(|one| one.hash.as_str()).filter(is_general).take(FURTHER_PICTURES_MAX + 1)
}

struct ItemWriter<'a> {
    source: &'a FeedSource,
    rows: &'a StoreRows,
    product: &'a ShownProduct,
    /// Before its translation, which can rename options and attributes.
    original: &'a Product,
    description: String,
    category: String,
    pictures: &'a BTreeMap<&'a str, FeedPicture>,
    xml: &'a mut String,
    missing: BTreeSet<MissingDatum>,
}

impl ItemWriter<'_> {
    /// Returns whether the feed has the variant. One that is left out still reports all that it lacks.
    fn item(&mut self, variant: &ShownVariant, stored: &ProductVariant) -> bool {
        let start = self.xml.len();
        self.xml.push_str("<item>\n");
        self.texts(variant);
        let has_picture = self.pictures(stored);
        let has_price = self.prices(variant);
        self.availability(variant);
        self.properties(stored);
        self.xml.push_str("</item>\n");

        let is_listed = has_picture && has_price;
        if !is_listed {
            self.xml.truncate(start);
        }
        is_listed
    }

    fn require(&mut self, is_present: bool, datum: MissingDatum) -> bool {
        self.missing.extend((!is_present).then_some(datum));
        is_present
    }

    fn is_for_google(&self) -> bool {
        self.source.feed.service == FeedService::Google
    }

    /// The id is the one that the storefront's scripts report to both services.
    fn texts(&mut self, variant: &ShownVariant) {
        let product = self.product;
        element(self.xml, "g:id", &variant.sku_id.to_string());
        let mut options = String::new();
        if product.variants.len() > 1 {
            element(self.xml, "g:item_group_id", &product.id.to_string());
            options.extend(variant.options.iter().flat_map(|value| [", ", value.as_str()]));
        }

        let options = cut(&options, TITLE_CHARS_MAX / 2);
        let title = [cut(&product.content.title, TITLE_CHARS_MAX - options.chars().count()), options].concat();
        let has_description = self.require(!self.description.trim().is_empty(), MissingDatum::Description);
        let description = if has_description { &self.description } else { &title };
        element(self.xml, "g:title", &title);
        element(self.xml, "g:description", cut(description.trim(), DESCRIPTION_CHARS_MAX));
        element(self.xml, "g:product_type", &self.category);

        let path = format!(
            "{}?sku={}&lang={}",
            product_path(&product.content.slug),
            variant.sku_id,
            self.rows.language.code()
        );
        element(self.xml, "g:link", &self.rows.offers.rules.web.address(&self.source.origin, &path));
    }

    /// Leaves out those that show another variant.
    fn pictures(&mut self, stored: &ProductVariant) -> bool {
        let content = &self.product.content;
        let Some(main) = content.picture_of(stored) else { return self.require(false, MissingDatum::Picture) };
        let pictures = self.pictures;
        self.require(pictures[main].is_large, MissingDatum::LargePicture);

        let origin = &self.source.origin;
        let link = |hash: &str| format!("{origin}{}", pictures[hash].path);
        element(self.xml, "g:image_link", &link(main));

        for hash in general_pictures(content).filter(|hash| *hash != main).take(FURTHER_PICTURES_MAX) {
            element(self.xml, "g:additional_image_link", &link(hash));
        }
        true
    }

    fn prices(&mut self, variant: &ShownVariant) -> bool {
        let text = |amount| price(advertised(self.rows, &variant.offer, amount));
        let crossed_out = variant.offer.regular_price;
        element(self.xml, "g:price", &text(crossed_out.unwrap_or(variant.price)));
        if crossed_out.is_some() {
            element(self.xml, "g:sale_price", &text(variant.price));
        }

        if let Some((content, base)) = variant.basis.and_then(|basis| basis.measures).filter(|_| self.is_for_google()) {
            element(self.xml, "g:unit_pricing_measure", &measure(content));
            element(self.xml, "g:unit_pricing_base_measure", &measure(base));
        }
        self.require(variant.price.minor > 0, MissingDatum::Price)
    }

    /// Google accepts goods that are still to come only with a date.
    fn availability(&mut self, variant: &ShownVariant) {
        let now_ms = self.source.api.shop.now_ms();
        let in_days = self.product.content.extra_delivery_days.map(|days| now_ms + i64::from(days) * DAY_MS);
        let date_ms = variant.offer.presale.as_ref().map(|presale| presale.balance_until_ms).or(in_days);

        let word = match (variant.availability(), self.source.feed.service, date_ms) {
            (ShownAvailability::SoldOut, FeedService::Meta, _) => "out of stock",
            (_, FeedService::Meta, _) => "in stock",
            (ShownAvailability::InStock, ..) => "in_stock",
            (ShownAvailability::SoldOut | ShownAvailability::NotForSale, ..) => "out_of_stock",
            (_, _, Some(date_ms)) => {
                let day = Timestamp::clamped(date_ms).to_string();
                element(self.xml, "g:availability_date", &format!("{day:.10}T23:59Z"));
                if variant.is_presale { "preorder" } else { "backorder" }
            }
            (_, _, None) => {
                self.missing.insert(MissingDatum::DeliveryDate);
                "out_of_stock"
            }
        };
        element(self.xml, "g:availability", word);
    }

    fn properties(&mut self, stored: &ProductVariant) {
        let original = self.original;
        let mut read = ItemProperties::new(self.source.feed.service);
        for (name, value) in original.attributes.iter().chain(original.options.iter().zip(&stored.options)) {
            read.add(name, value);
        }
        self.missing.extend(read.gaps(&self.category));

        let mut properties = read.values;
        let own_brand = self.source.feed.own_brand.as_deref();
        let manufacturer = self.product.manufacturer.as_ref().map(|maker| maker.name.as_str());
        let brand = properties.remove("g:brand").or(own_brand).or(manufacturer);
        self.require(brand.is_some(), MissingDatum::Brand);
        element(self.xml, "g:brand", cut(brand.unwrap_or_default(), BRAND_CHARS_MAX));

        let is_own = brand.zip(own_brand).is_some_and(|(brand, own)| brand.eq_ignore_ascii_case(own));
        if let Some(barcode) = &stored.barcode {
            let digits = gtin(barcode).unwrap_or_default();
            self.require(!digits.is_empty(), MissingDatum::ValidBarcode);
            element(self.xml, "g:gtin", &digits);
        } else if self.is_for_google()
            && !properties.contains_key("g:mpn")
            && self.require(is_own, MissingDatum::Barcode)
        {
            element(self.xml, "g:identifier_exists", "no");
        }

        for (name, value) in properties {
            element(self.xml, name, value);
        }
        if let Some(grams) = stored.weight_g.filter(|grams| *grams > 0) {
            element(self.xml, "g:shipping_weight", &format!("{grams} g"));
        }
    }
}
