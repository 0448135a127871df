//! Embeds the files of the console.

use agora_embed::{Bundle, Folder, embed};

/// What a browser loads of the console. Everything else in the folder is for developers.
const OF_CONSOLE: &[&str] =
    &["index.html", "app.js", "boot.js", "components", "lib", "manual", "pages", "style", "vendor"];
const COUNTRIES: (&str, &str) = ("vendor/countries.js", "../../actors/domain/data/countries.json");

fn main() -> std::io::Result<()> {
    let folders = &[Folder { source: ".", files: OF_CONSOLE, served_in: "" }];
    embed("console", &Bundle { folders, data: &[COUNTRIES], imports: &[] })
}
