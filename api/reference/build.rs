//! Embeds the files of the API reference.

fn main() -> std::io::Result<()> {
    agora_embed::embed("reference", &[(".", &["index.html", "page"])])
}
