//! Embeds the style sheets and scripts of the storefront.

use std::io;

const OF_STOREFRONT: &[&str] =
    &["buying.css", "catalogue.css", "look.css", "reviews.css", "shop.css", "shop.js", "shop.svg", "status.css"];
/// Files of the console that the storefront needs too.
const SHARED: &[&str] = &["style/agora.css", "style/widgets.css", "vendor/figtree.woff2"];
/// The scripts of cart, checkout and account, and those of the console that they import.
const MODULES: &[&str] = &[
    "storefront/buying",
    "console/components/basic.js",
    "console/components/fields.js",
    "console/components/own-field.js",
    "console/components/qr-code.js",
    "console/components/timeline.js",
    "console/components/toast.js",
    "console/lib/browser.js",
    "console/lib/email.js",
    "console/lib/field-text.js",
    "console/lib/format.js",
    "console/lib/fulfilment.js",
    "console/lib/i18n.js",
    "console/lib/orders.js",
    "console/lib/photos.js",
    "console/lib/regions.js",
    "console/lib/socket.js",
    "console/lib/ui.js",
    "console/vendor/chinese-areas.js",
    "console/vendor/htm.js",
    "console/vendor/icons.js",
    "console/vendor/preact-hooks.js",
    "console/vendor/preact.js",
    "console/vendor/signals-core.js",
    "console/vendor/signals.js",
    "console/vendor/uqr.js",
];
const COUNTRIES: (&str, &str) = ("console/vendor/countries.js", "../../actors/domain/data/countries.json");

fn main() -> io::Result<()> {
    agora_embed::embed_with_data("modules", &[("..", MODULES)], &[COUNTRIES])?;
    agora_embed::embed("storefront", &[(".", OF_STOREFRONT), ("../console", SHARED)])
}
