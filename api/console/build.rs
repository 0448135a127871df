//! Embeds the files of the console.

/// What a browser loads of the console. Everything else in the folder is for developers.
const OF_CONSOLE: &[&str] = &["index.html", "app.js", "boot.js", "components", "lib", "pages", "style", "vendor"];

fn main() -> std::io::Result<()> {
    agora_embed::embed("console", &[(".", OF_CONSOLE)])
}
