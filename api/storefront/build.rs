//! Embeds the style sheets and scripts of the storefront.

use std::io;

use agora_embed::{Bundle, Folder, embed};

const OF_STOREFRONT: &[&str] =
    &["buying.css", "catalogue.css", "look.css", "reviews.css", "shop.css", "shop.js", "shop.svg", "status.css"];
/// The shared style sheets and their typeface.
const SHARED: &[&str] = &["style/agora.css", "style/widgets.css", "vendor/figtree.woff2"];
/// The shared modules that the scripts of cart, checkout and account import.
const MODULES: &[&str] = &[
    "components/basic.js",
    "components/fields.js",
    "components/own-field.js",
    "components/qr-code.js",
    "components/timeline.js",
    "components/toast.js",
    "lib/address-layout.js",
    "lib/browser.js",
    "lib/email.js",
    "lib/field-text.js",
    "lib/format.js",
    "lib/fulfilment.js",
    "lib/i18n.js",
    "lib/orders.js",
    "lib/photos.js",
    "lib/regions.js",
    "lib/socket.js",
    "lib/text-forms.js",
    "lib/ui.js",
    "vendor/chinese-areas.js",
    "vendor/htm.js",
    "vendor/icons.js",
    "vendor/preact-hooks.js",
    "vendor/preact.js",
    "vendor/signals-core.js",
    "vendor/signals.js",
    "vendor/uqr.js",
];
const COUNTRIES: (&str, &str) = ("console/vendor/countries.js", "../../actors/domain/data/countries.json");

fn main() -> io::Result<()> {
    let folders = &[
        Folder { source: ".", files: &["buying"], served_in: "storefront/" },
        // Scripts of merchants may import these addresses.
        Folder { source: "../browser", files: MODULES, served_in: "console/" },
    ];
    embed("modules", &Bundle { folders, data: &[COUNTRIES], imports: &[("../browser/", "../console/")] })?;

    let folders = &[
        Folder { source: ".", files: OF_STOREFRONT, served_in: "" },
        Folder { source: "../browser", files: SHARED, served_in: "" },
    ];
    embed("storefront", &Bundle { folders, ..Bundle::default() })
}
