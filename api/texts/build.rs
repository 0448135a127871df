//! Lists the JSON files of all languages. A node parses an area at its first use, so a faulty file must
//! already fail here.

use std::{
    env,
    error::Error,
    fs, io,
    path::{Path, PathBuf},
};

use serde_json::{Map, Value};

fn sorted_entries(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}

fn is_text(text: &Value) -> bool {
    let is_category = |name: &str| ["zero", "one", "two", "few", "many", "other"].contains(&name);
    match text {
        Value::Array(keys) => keys.iter().all(Value::is_string),
        Value::Object(forms) => forms.iter().all(|(name, form)| is_category(name) && form.is_string()),
        _ => text.is_string(),
    }
}

fn check(file: &Path) -> Result<(), Box<dyn Error>> {
    let texts: Map<String, Value> = serde_json::from_slice(&fs::read(file)?)?;
    match texts.iter().find(|(_, text)| !is_text(text)) {
        Some((key, _)) if !file.ends_with("language.json") => {
            Err(format!("`{key}` needs a text or plural forms").into())
        }
        _ => Ok(()),
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=.");
    let mut folders = Vec::new();
    for folder in sorted_entries(&env::current_dir()?)?.iter().filter(|path| path.join("language.json").exists()) {
        let mut files = Vec::new();
        for file in sorted_entries(folder)?.iter().filter(|path| path.extension() == Some("json".as_ref())) {
            check(file).map_err(|error| format!("{}: {error}", file.display()))?;
            files.push(format!("({:?}, include_str!({file:?}))", file.file_stem().unwrap_or_default()));
        }
        folders.push(format!("({:?}, &[{}])", folder.file_name().unwrap_or_default(), files.join(", ")));
    }
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("folders.rs"), format!("&[{}]", folders.join(", ")))?)
}
