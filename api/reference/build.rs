//! Embeds the files of the API reference.

use agora_embed::{Bundle, Folder, embed};

fn main() -> std::io::Result<()> {
    let folders = &[Folder { source: ".", files: &["index.html", "page"], served_in: "" }];
    embed("reference", &Bundle { folders, data: &[], imports: &[("../browser/", "../console/")] })
}
