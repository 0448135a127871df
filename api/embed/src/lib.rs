//! Lets a build script embed the files that a browser loads: lists and compresses them.
//!
//! Compressing at compile time costs
//! no processor time on a node. Comments are left out: they are a seventh of what a browser would
//! load.

use std::{
    collections::BTreeSet,
    env,
    fmt::Write as _,
    fs, io,
    io::Write as _,
    path::{Path, PathBuf},
};

use flate2::{Compression, write::GzEncoder};

/// Files that are served below one address.
#[derive(Default)]
pub struct Bundle<'a> {
    pub folders: &'a [Folder<'a>],
    /// Modules that export a JSON file: each with its served path, and the path of the file.
    pub data: &'a [(&'a str, &'a str)],
    /// Replacements in scripts, for imports from a folder that is served under another name.
    /// They are applied in this order.
    pub imports: &'a [(&'a str, &'a str)],
}

pub struct Folder<'a> {
    /// Relative to the crate.
    pub source: &'a str,
    /// The files and folders in `source` that are served.
    pub files: &'a [&'a str],
    /// Prefix of the served paths: empty, or ending in a slash.
    pub served_in: &'a str,
}

/// Writes the list `name.rs` of the files of a bundle.
///
/// # Errors
/// A file cannot be read or written, or two files would be served at the same path.
pub fn embed(name: &str, bundle: &Bundle<'_>) -> io::Result<()> {
    let root = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").ok_or(io::ErrorKind::NotFound)?);
    let out = PathBuf::from(env::var_os("OUT_DIR").ok_or(io::ErrorKind::NotFound)?);
    let mut contents = Vec::new();
    for Folder { source, files: served, served_in } in bundle.folders {
        let base = root.join(source);
        let mut files = Vec::new();
        for one in *served {
            println!("cargo::rerun-if-changed={source}/{one}");
            walk(&base.join(one), &mut files)?;
        }
        files.sort();
        for file in &files {
            let path = file.strip_prefix(&base).map_err(io::Error::other)?.to_string_lossy().replace('\\', "/");
            // Type declarations serve the checks of developers only.
            if path.ends_with(".d.ts") {
                continue;
            }
            let mut content = fs::read(file)?;
            // The comments of third-party code contain its licences.
            let is_own_code = path.ends_with(".js") || path.ends_with(".css");
            if is_own_code && !path.contains("vendor/") {
                let code = compacted(&String::from_utf8(content).map_err(io::Error::other)?);
                content = bundle.imports.iter().fold(code, |code, (from, to)| code.replace(from, to)).into_bytes();
            }
            contents.push((format!("{served_in}{path}"), content));
        }
    }
    for (path, file) in bundle.data {
        println!("cargo::rerun-if-changed={file}");
        let module = format!("export default {}", fs::read_to_string(root.join(file))?);
        contents.push(((*path).to_owned(), module.into_bytes()));
    }

    let mut paths = BTreeSet::new();
    if let Some((path, _)) = contents.iter().find(|(path, _)| !paths.insert(path)) {
        return Err(io::Error::other(format!("two files would be served as {path}: rename one")));
    }

    let mut list = String::from("&[\n");
    for (number, (path, content)) in contents.iter().enumerate() {
        let plain = out.join(format!("{name}-{number}"));
        let packed = plain.with_added_extension("gz");
        fs::write(&plain, content)?;
        let mut encoder = GzEncoder::new(fs::File::create(&packed)?, Compression::best());
        encoder.write_all(content)?;
        encoder.finish()?;
        writeln!(
            list,
            "    EmbeddedFile {{ path: {path:?}, plain: include_bytes!({plain:?}), gzip: include_bytes!({packed:?}) }},"
        )
        .map_err(io::Error::other)?;
    }
    list.push(']');
    fs::write(out.join(format!("{name}.rs")), list)
}

/// Removes indentation, also within template literals, casts, and comments that have lines of their own,
/// from JavaScript or CSS. The formatter never begins a line of code with such a comment.
fn compacted(code: &str) -> String {
    let mut kept = String::with_capacity(code.len());
    let mut is_comment = false;
    for line in code.lines() {
        let text = line.trim();
        let begins = !is_comment && text.starts_with("/*");
        if begins || is_comment {
            is_comment = !text.ends_with("*/");
            // Code after a comment, such as a cast.
            if begins && is_comment && text.contains("*/") {
                is_comment = false;
                push_without_types(&mut kept, text);
            }
        } else if !text.starts_with("//") && !text.is_empty() {
            push_without_types(&mut kept, text);
        }
    }
    kept
}

fn push_without_types(kept: &mut String, mut line: &str) {
    while let Some((code, comment)) = line.split_once("/** @")
        && let Some((_, rest)) = comment.split_once("*/ ")
    {
        kept.push_str(code);
        line = rest;
    }
    kept.push_str(line);
    kept.push('\n');
}

fn walk(path: &Path, files: &mut Vec<PathBuf>) -> io::Result<()> {
    if path.is_file() {
        files.push(path.to_owned());
        return Ok(());
    }
    for entry in fs::read_dir(path)? {
        walk(&entry?.path(), files)?;
    }
    Ok(())
}
