//! Embeds the style sheets and scripts of the storefront, and collects its Chinese texts.

use std::{env, fs, io, path::PathBuf};

const OF_STOREFRONT: &[&str] = &["buying.css", "look.css", "shop.css", "shop.js", "shop.svg", "status.css"];
/// Files of the console that the storefront needs too.
const SHARED: &[&str] = &["style/agora.css", "vendor/figtree.woff2"];
/// The scripts of cart, checkout and account, and those of the console that they import.
const MODULES: &[&str] = &[
    "storefront/buying",
    "storefront/texts",
    "console/components/basic.js",
    "console/components/fields.js",
    "console/components/qr-code.js",
    "console/components/timeline.js",
    "console/components/toast.js",
    "console/lib/browser.js",
    "console/lib/email.js",
    "console/lib/format.js",
    "console/lib/fulfilment.js",
    "console/lib/i18n.js",
    "console/lib/orders.js",
    "console/lib/photos.js",
    "console/lib/regions.js",
    "console/lib/socket.js",
    "console/lib/ui.js",
    "console/lib/zh-CN/parcels.js",
    "console/vendor/htm.js",
    "console/vendor/icons.js",
    "console/vendor/preact-hooks.js",
    "console/vendor/preact.js",
    "console/vendor/signals-core.js",
    "console/vendor/signals.js",
    "console/vendor/uqr.js",
];
const COUNTRIES: (&str, &str) = ("console/vendor/countries.js", "../../actors/domain/data/countries.json");

/// Writes the two texts of each call of `Visit::say` and `Visit::fill` as a slice of pairs.
fn collect_chinese() -> io::Result<()> {
    println!("cargo::rerun-if-changed=src");
    let (mut pairs, mut paths) = (Vec::new(), vec![PathBuf::from("src")]);
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            for entry in fs::read_dir(path)? {
                paths.push(entry?.path());
            }
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let source = fs::read_to_string(path)?;
            let source = source.split("#[cfg(test)]").next().unwrap_or_default().replace(".fill(", ".say(");
            for call in source.split(".say(").skip(1) {
                if let ["", english, comma, chinese] = Vec::from_iter(call.trim_start().split('"').take(4))[..]
                    && comma.trim() == ","
                {
                    pairs.push(format!("(\"{english}\", \"{chinese}\"),"));
                }
            }
        }
    }
    pairs.sort_unstable();
    let folder = env::var_os("OUT_DIR").map(PathBuf::from).ok_or_else(|| io::Error::other("OUT_DIR is not set"))?;
    fs::write(folder.join("chinese.rs"), format!("&[{}]", pairs.concat()))
}

fn main() -> io::Result<()> {
    collect_chinese()?;
    agora_embed::embed_with_data("modules", &[("..", MODULES)], &[COUNTRIES])?;
    agora_embed::embed("storefront", &[(".", OF_STOREFRONT), ("../console", SHARED)])
}
