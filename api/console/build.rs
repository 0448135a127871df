//! Embeds the files of the console.

use agora_embed::{Bundle, Folder, embed};

/// What a browser loads of the console. Everything else in the folder is for developers.
const OF_CONSOLE: &[&str] = &["index.html", "app.js", "components", "lib", "manual", "pages", "style"];
/// The shared files are served among the console's own, where the API reference loads them too.
const SHARED: &[&str] = &["boot.js", "components", "lib", "style", "vendor"];
const IMPORTS: &[(&str, &str)] = &[("'../browser/", "'./"), ("../browser/", "")];
const COUNTRIES: (&str, &str) = ("vendor/countries.js", "../../actors/domain/data/countries.json");

fn main() -> std::io::Result<()> {
    let folders = &[
        Folder { source: ".", files: OF_CONSOLE, served_in: "" },
        Folder { source: "../browser", files: SHARED, served_in: "" },
    ];
    embed("console", &Bundle { folders, data: &[COUNTRIES], imports: IMPORTS })
}
