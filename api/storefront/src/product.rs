//! The page of a product: pictures, variants with price and stock, description and properties.
//!
//! Choosing a variant or a picture is a link to the same page with a parameter. Scripts do both
//! without loading the page again, and it also works without them.

use agora_actors::ShopRules;
use agora_api_base::response::price::price_text;
use agora_domain::{
    Money,
    fields::{FieldOwner, FieldType, FieldValues, OwnField},
    id::PrefixedId,
};
use maud::{Html, html};
use minijinja::{Value as Variable, context};
use serde_json::{Value, json};

use crate::{
    attribute_names::AttributeNames,
    buying::{add_to_cart, tell_me},
    layout::{PageHead, ShopFrame, category_links},
    product_facts::{comparisons, safety},
    reviews::ShownReviews,
    rows::{CategoryLink, ProductTile, ShownAvailability, ShownProduct, ShownVariant, product_path},
    terms::{facts, price_note, regular_price},
    themes::values::{field, part, picture},
    tiles::{blank_picture, is_scarce, picture_path, shelf, stock_text},
    visit::Visit,
};

/// Everything that the page of a product shows.
pub struct ProductPageContent<'a> {
    pub product: &'a ShownProduct,
    /// A category of the product and those above it, the topmost first. Empty if it is in none.
    pub categories: &'a [CategoryLink],
    /// Other products of the same category.
    pub related: &'a [ProductTile],
    pub reviews: Option<&'a ShownReviews>,
    pub rules: &'a ShopRules,
    /// Whether buyers can ask to be told when a variant is back.
    pub announces_stock: bool,
    pub asked_fields: &'a [&'a OwnField],
    /// The price of the chosen variant in feeds, if they add tax.
    pub gross_price: Option<Money>,
}

/// Returns the variant that the address names, or else the default one.
pub fn chosen_variant<'a>(visit: &Visit, product: &'a ShownProduct) -> Option<&'a ShownVariant> {
    let named = visit.parameter("sku");
    let named = product.variants.iter().find(|variant| named.as_ref() == Some(&variant.sku_id.to_string()));
    named.or_else(|| product.default_variant())
}

pub fn product_page(visit: &Visit, shop: &ShopFrame, view: &ProductPageContent<'_>) -> (PageHead, Html) {
    let ProductPageContent { product, categories, related, reviews, rules, announces_stock, asked_fields, gross_price } =
        *view;
    let content = &product.content;
    let chosen = chosen_variant(visit, product);
    let price = chosen.map(|variant| price_text(variant.price, shop.currency, visit.formats)).unwrap_or_default();
    let orderable = chosen.filter(|variant| shop.takes_orders && variant.available_units > 0);
    let sold_out = chosen.filter(|variant| shop.takes_orders && variant.is_for_sale && variant.available_units == 0);
    let stock = match chosen {
        Some(variant) if variant.is_awaited && variant.available_units > 0 => {
            visit.say("Order now, ships when it arrives").to_owned()
        }
        Some(variant) if variant.is_for_sale => stock_text(visit, variant.available_units),
        _ => visit.say("Not for sale at the moment").to_owned(),
    };
    let path = product_path(&content.slug);
    let text = content.rendered_description("");
    let is_plain = content.description_format.is_plain() || text.html.is_empty();
    let stored = content.variants.iter().find(|one| chosen.is_some_and(|chosen| chosen.sku_id == one.sku_id));
    let of_variant = stored.map(|variant| variant.fields.clone()).unwrap_or_default();

    let (chosen_picture, slides) = gallery(visit, product, chosen, &path);
    let shown = context! {
        title => &content.title,
        picture => chosen_picture,
        slides,
        options => chosen.map(|variant| options(visit, product, variant, &path)).unwrap_or_default(),
        description => if is_plain { Variable::from(&content.description) } else { Variable::from_safe_string(text.html) },
        is_plain,
        properties => properties(visit, shop, product, &of_variant),
        blank => part(blank_picture(&content.title, product.id.uid())),
        id => product.id.to_string(),
        slug => &content.slug,
        fields => shop.fields(visit, FieldOwner::Product, &content.fields),
    };
    let variables = context! {
        product => shown,
        variant => chosen.map(|variant| variant_value(visit, shop, variant, gross_price, &of_variant)),
        breadcrumbs => category_links(visit, categories, None),
        tiles => shelf(visit, shop, related),
        stock => &stock,
        add_to_cart => orderable.map(|variant| part(add_to_cart(visit, variant, rules, !asked_fields.is_empty()))),
        terms => orderable.map(|variant| part(facts(visit, shop, content, variant, rules, asked_fields))),
        tell_me => sold_out.filter(|_| announces_stock).map(|variant| part(tell_me(variant))),
        stars => reviews.map(|reviews| part(reviews.link(visit))),
        reviews => reviews.map(|reviews| part(reviews.section(visit, &path))),
        safety => part(safety(visit, product)),
    };
    let main = shop.render(visit, "product.html", variables);

    let description = if text.plain.is_empty() { &content.title } else { &text.plain };
    let mut subject = subject(visit, shop, product, gross_price, &path, &text.plain);
    if let Some(reviews) = reviews {
        reviews.describe(visit, &mut subject);
    }

    let head = PageHead {
        title: Some(content.seo_title.as_ref().unwrap_or(&content.title).clone()),
        picture: content.media.first().map(|picture| picture_path(&picture.hash, 1_200)),
        subject: Some(subject),
        category: categories.first().map(|category| category.id),
        news: format!("{price}, {stock}"),
        is_listed: !content.hidden,
        ..PageHead::new(path, content.seo_description.as_ref().unwrap_or(description))
    };
    (head, main)
}

fn variant_value(
    visit: &Visit,
    shop: &ShopFrame,
    variant: &ShownVariant,
    gross: Option<Money>,
    fields: &FieldValues,
) -> Variable {
    let price = html! {
        p.price {
            (price_text(variant.price, shop.currency, visit.formats)) (regular_price(visit, shop, &variant.offer))
            (comparisons(visit, shop, variant.price, &variant.offer, variant.basis))
            (price_note(visit, shop, variant))
            @if let Some(gross) = gross {
                b.compared { (price_text(gross, shop.currency, visit.formats)) " " (visit.say("incl. tax")) }
            }
        }
    };
    context! {
        price => part(price),
        is_scarce => is_scarce(variant.available_units),
        is_available => variant.available_units > 0,
        sku_id => variant.sku_id.to_string(),
        fields => shop.fields(visit, FieldOwner::Variant, fields),
    }
}

/// Returns the attributes, then the public fields of the product and of the chosen variant.
fn properties(visit: &Visit, shop: &ShopFrame, product: &ShownProduct, of_variant: &FieldValues) -> Variable {
    let mut fields = shop.shown_fields(visit, FieldOwner::Product, &product.content.fields);
    fields.extend(shop.shown_fields(visit, FieldOwner::Variant, of_variant));
    for date in fields.iter_mut().filter(|one| one.kind == FieldType::Date) {
        date.text = visit.texts.local_day(&date.text);
    }

    let names = AttributeNames::of_visit(visit);
    let attributes =
        product.content.attributes.iter().map(|(name, value)| (names.shown(name), value, None::<Variable>));
    let fields = fields.iter().map(|one| {
        (one.label.as_str(), &one.text, (one.kind == FieldType::Picture).then(|| field(one.kind, &one.value)))
    });
    attributes.chain(fields).map(|(name, value, picture)| context! { name, value, picture }).collect()
}

/// The chosen picture, and small ones to choose another.
fn gallery(
    visit: &Visit,
    product: &ShownProduct,
    variant: Option<&ShownVariant>,
    path: &str,
) -> (Option<Variable>, Variable) {
    let media = &product.content.media;
    let named = visit.parameter("picture").and_then(|number| number.parse::<usize>().ok());
    let named = named.and_then(|number| number.checked_sub(1)).filter(|at| *at < media.len());
    let of_variant =
        variant.and_then(|variant| media.iter().position(|one| Some(&one.hash) == variant.picture.as_ref()));
    let shown = named.or(of_variant).unwrap_or(0);
    let sku = variant.map(|variant| variant.sku_id.to_string()).unwrap_or_default();

    let slides = media.iter().enumerate().map(|(at, one)| {
        let url = visit.link(path, &[("sku", &sku), ("picture", &(at + 1).to_string())]);
        context! { picture => picture(&one.hash, &one.alt), url, is_current => at == shown }
    });
    (media.get(shown).map(|one| picture(&one.hash, &one.alt)), slides.collect())
}

/// One row of links for each option, such as size. A link keeps the other options if there is such a
/// variant.
fn options(visit: &Visit, product: &ShownProduct, chosen: &ShownVariant, path: &str) -> Vec<Variable> {
    let options = product.content.options.iter().enumerate().map(|(option, name)| {
        let targets = targets(&product.variants, chosen, option).into_iter().filter(|_| product.variants.len() > 1);
        let choices = targets.map(|target| {
            context! {
                label => target.value(option),
                url => visit.link(path, &[("sku", &target.sku_id.to_string())]),
                is_current => target.value(option) == chosen.value(option),
                is_sold_out => target.available_units == 0,
            }
        });
        context! { name, value => chosen.value(option), choices => Variable::from_iter(choices) }
    });
    options.collect()
}

/// Returns one variant for each value of an option, in the order of the variants.
fn targets<'a>(variants: &'a [ShownVariant], chosen: &ShownVariant, option: usize) -> Vec<&'a ShownVariant> {
    let mut targets: Vec<&ShownVariant> = Vec::new();
    let is_nearest = |variant: &ShownVariant| {
        let pairs = variant.options.iter().zip(&chosen.options).enumerate();
        pairs.filter(|(at, _)| *at != option).all(|(_, (own, wanted))| own == wanted)
    };
    for variant in variants {
        match targets.iter_mut().find(|known| known.value(option) == variant.value(option)) {
            Some(known) if !is_nearest(known) && is_nearest(variant) => *known = variant,
            Some(_) => {}
            None => targets.push(variant),
        }
    }
    targets
}

/// The product for search engines, see <https://schema.org/Product>.
fn subject(
    visit: &Visit,
    shop: &ShopFrame,
    product: &ShownProduct,
    gross: Option<Money>,
    path: &str,
    description: &str,
) -> Value {
    let content = &product.content;
    let pictures = content.media.iter().map(|one| visit.complete(&picture_path(&one.hash, 1_200), &[], None));
    let mut subject = json!({
        "@context": "https://schema.org",
        "@type": "Product",
        "name": content.title,
        "description": description,
        "image": pictures.collect::<Vec<_>>(),
        "url": visit.canonical(path, &[]),
    });

    // Google compares the item of a feed with the offer on the page that it links to.
    let is_of_feed = gross.is_some() || visit.parameter("sku").is_some();
    let named = chosen_variant(visit, product).filter(|one| one.is_for_sale && is_of_feed);
    let prices = named.map_or_else(|| product.prices(shop.currency), |variant| vec![gross.unwrap_or(variant.price)]);
    let shown = named.map_or_else(|| product.availability(), ShownVariant::availability);
    if let (Some(low), Some(high)) = (prices.first(), prices.last()) {
        let mut offers = json!({
            "@type": "Offer",
            "priceCurrency": low.currency.as_str(),
            "availability": format!("https://schema.org/{}", availability(shown)),
        });
        if prices.len() > 1 {
            offers["@type"] = "AggregateOffer".into();
            offers["lowPrice"] = low.major().to_string().into();
            offers["highPrice"] = high.major().to_string().into();
            offers["offerCount"] = prices.len().into();
        } else {
            offers["price"] = low.major().to_string().into();
        }
        subject["offers"] = offers;
    }
    subject
}

/// See <https://schema.org/ItemAvailability>.
fn availability(shown: ShownAvailability) -> &'static str {
    match shown {
        ShownAvailability::InStock => "InStock",
        ShownAvailability::Backorder => "BackOrder",
        ShownAvailability::Presale => "PreOrder",
        ShownAvailability::SoldOut | ShownAvailability::NotForSale => "OutOfStock",
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::{Currency, Money, SkuId, Uid, catalogue::Handling};

    use super::{super::offers::ShownOffer, *};

    fn variant(id: u128, options: &[&str], available_units: u64) -> ShownVariant {
        ShownVariant {
            sku_id: SkuId(Uid(id)),
            options: options.iter().map(|&option| option.to_owned()).collect(),
            picture: None,
            price: Money::new(100, Currency::CNY),
            offer: ShownOffer::default(),
            basis: None,
            handling: Handling::default(),
            available_units,
            is_awaited: false,
            is_presale: false,
            is_for_sale: true,
        }
    }

    #[test]
    fn another_value_of_an_option_keeps_the_others_if_it_can() {
        let variants = [
            variant(1, &["S", "red"], 1),
            variant(2, &["S", "blue"], 1),
            variant(3, &["M", "blue"], 1),
            variant(4, &["L", "red"], 1),
        ];
        let ids = |chosen: usize, option| {
            targets(&variants, &variants[chosen], option).iter().map(|target| target.sku_id.0.0).collect::<Vec<_>>()
        };
        assert_eq!(ids(1, 0), [2, 3, 4], "S, M and L, in blue where there is blue");
        assert_eq!(ids(0, 0), [1, 3, 4]);
        assert_eq!(ids(0, 1), [1, 2], "red and blue in S");
        assert_eq!(ids(2, 1), [1, 3], "there is no red M");
    }
}
