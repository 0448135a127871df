//! Google wants prices with tax, in the feed and on the page that it links to, also from a shop with net prices.

use agora_api_base::response::problem::ApiResult;
use agora_domain::{Money, document::ListKey};

use super::kind::ProductFeed;
use crate::{
    offers::ShownOffer,
    rows::{ShownVariant, StoreRows},
};

/// The countries in which prices are advertised without tax.
const NET_COUNTRIES: [&str; 2] = ["US", "CA"];

pub(super) fn advertised(rows: &StoreRows, offer: &ShownOffer, price: Money) -> Money {
    let country = rows.offers.rules.pricing.set().trade.country.as_str();
    let added = offer.tax.filter(|_| offer.is_before_tax && !NET_COUNTRIES.contains(&country));
    added.map_or(price, |(rate_ppm, settings)| Money::new(settings.gross_minor(price.minor, rate_ppm), price.currency))
}

/// Returns `None` unless a feed adds tax to the variant's price.
pub fn on_page(rows: &StoreRows, variant: Option<&ShownVariant>) -> ApiResult<Option<Money>> {
    let Some(variant) = variant else { return Ok(None) };
    let gross = advertised(rows, &variant.offer, variant.price);
    let is_shown = gross != variant.price && rows.view().latest::<ProductFeed>(ListKey::ALL)?.is_some();
    Ok(is_shown.then_some(gross))
}
