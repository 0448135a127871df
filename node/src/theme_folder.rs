//! `agora theme`: a theme as a folder. Neither direction overwrites work that the other side has not seen.

use std::{
    fs,
    path::{Component, Path},
};

use agora_client::Client;
use anyhow::{Context, ensure};
use base64::{Engine, engine::general_purpose::STANDARD};
use http::Method;
use serde_json::{Map, Value, json};

use crate::{
    cli::{ThemeArgs, ThemeCommand},
    operation::access::{self, KeyOf},
    terminal::output,
};

const THEMES: &str = "/api/v2/themes";
/// Has the id of the folder's theme, the hash of its files in the shop, and those of the default files.
const ORIGIN_FILE: &str = ".agora-theme";
/// Maximum size of a file, in bytes. No theme is larger.
const FILE_BYTES_MAX: u64 = 2 * 1_024 * 1_024;
/// Maximum number of files that are read. No theme has so many.
const FILES_MAX: usize = 300;

/// Runs `agora theme`.
pub async fn run(command: &ThemeCommand) -> anyhow::Result<()> {
    let (ThemeCommand::Pull(args) | ThemeCommand::Push { args, .. }) = command;
    let env = |name: &str| std::env::var(name).ok();
    let (endpoints, key) = access::resolve(&args.access, args.shop_key.as_deref(), KeyOf::Shop, &env)?;
    let client = Client::new(endpoints, Some(&key), access::TIMEOUT)?.patient();
    let live = client.get("/api/v2/config/theme").await?.body;

    let (id, message) = match command {
        ThemeCommand::Pull(_) => pull(&client, args, live["theme_id"].as_str()).await?,
        ThemeCommand::Push { publish, .. } => push(&client, args, live["theme_id"].as_str(), *publish).await?,
    };
    let line = if args.access.json { json!({"id": id, "message": message}).to_string() } else { message };
    output::print(&format!("{line}\n"))?;
    Ok(())
}

fn new_key() -> String {
    format!("theme-{}-{}", std::process::id(), jiff::Timestamp::now().as_nanosecond())
}

fn hash(content: &Value) -> Value {
    blake3::hash(content.to_string().as_bytes()).to_hex().as_str().into()
}

fn name_of(folder: &Path) -> String {
    let name = folder.canonicalize().ok().and_then(|path| Some(path.file_name()?.to_string_lossy().into_owned()));
    name.unwrap_or_else(|| "Theme".to_owned())
}

fn is_binary(path: &str) -> bool {
    [".woff2", ".png", ".jpg", ".webp"].iter().any(|end| path.ends_with(end))
}

async fn pull(client: &Client, args: &ThemeArgs, live: Option<&str>) -> anyhow::Result<(String, String)> {
    let folder = &args.folder;
    fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
    let is_empty = fs::read_dir(folder)?.flatten().all(|entry| entry.file_name().to_string_lossy().starts_with('.'));
    ensure!(is_empty, "{} is not empty: pull into a new folder", folder.display());

    let id = match args.theme.as_deref().or(live) {
        Some(id) => id.to_owned(),
        None => client.post(THEMES, &new_key(), &json!({"name": name_of(folder)})).await?.id()?,
    };
    write_folder(folder, &id, &client.get(&format!("{THEMES}/{id}/files")).await?.body)?;
    let message = format!("Wrote {id} to {}. variables.txt lists what templates can print.", folder.display());
    Ok((id, message))
}

fn write_folder(folder: &Path, id: &str, stored: &Value) -> anyhow::Result<()> {
    let files = |name: &str| stored[name].as_object().cloned().unwrap_or_default();
    for (path, content) in files("default_files").into_iter().chain(files("files")) {
        let is_inside = Path::new(&path).components().all(|part| matches!(part, Component::Normal(_)));
        let content =
            content.as_str().filter(|_| is_inside).with_context(|| format!("{path} is no file of a theme"))?;
        let bytes = if is_binary(&path) { STANDARD.decode(content)? } else { content.as_bytes().to_vec() };
        let target = folder.join(&path);
        fs::create_dir_all(target.parent().unwrap_or(folder))?;
        fs::write(&target, bytes).with_context(|| format!("cannot write {}", target.display()))?;
    }

    let defaults: Value = files("default_files").into_iter().map(|(path, content)| (path, hash(&content))).collect();
    let origin = json!({"id": id, "files": hash(&stored["files"]), "defaults": defaults});
    fs::write(folder.join("variables.txt"), stored["variables"].as_str().unwrap_or_default())?;
    Ok(fs::write(folder.join(ORIGIN_FILE), origin.to_string())?)
}

/// Adds the files below `prefix` that can belong to a theme. It follows no links.
fn read_folder(folder: &Path, prefix: &str, files: &mut Map<String, Value>) -> anyhow::Result<()> {
    for entry in fs::read_dir(folder.join(prefix)).with_context(|| format!("cannot read {}", folder.display()))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let path = format!("{prefix}{name}");
        let metadata = entry.metadata()?;
        if name.starts_with('.') || name.ends_with('~') || name == "node_modules" {
            continue;
        }

        let is_of_theme = path.ends_with(".html") || path.starts_with("assets/") || path == "theme.json";
        if metadata.is_dir() {
            read_folder(folder, &format!("{path}/"), files)?;
        } else if metadata.is_file() && is_of_theme {
            ensure!(metadata.len() <= FILE_BYTES_MAX && files.len() < FILES_MAX, "with {path}, the theme is too large");
            let bytes = fs::read(entry.path())?;
            let content = if is_binary(&path) { Ok(STANDARD.encode(bytes)) } else { String::from_utf8(bytes) };
            let content =
                content.with_context(|| format!("{path} is neither UTF-8 nor .woff2, .png, .jpg or .webp"))?;
            files.insert(path, content.into());
        }
    }
    Ok(())
}

async fn push(
    client: &Client,
    args: &ThemeArgs,
    live: Option<&str>,
    publish: bool,
) -> anyhow::Result<(String, String)> {
    let mut files = Map::new();
    read_folder(&args.folder, "", &mut files)?;
    ensure!(!files.is_empty(), "{} has no files of a theme: begin with `agora theme pull`", args.folder.display());
    let origin_path = args.folder.join(ORIGIN_FILE);
    let origin = fs::read_to_string(&origin_path).ok().and_then(|text| text.parse::<Value>().ok()).unwrap_or_default();
    // The default may have changed with an upgrade since the pull.
    files.retain(|path, content| origin["defaults"][path] != hash(content));

    let mut target = None;
    if let Some(id) = args.theme.as_deref().or(origin["id"].as_str()) {
        let answer = client.send(Method::GET, &format!("{THEMES}/{id}/files"), None, None).await?;
        // The folder may come from another shop.
        if answer.status != 404 || args.theme.is_some() {
            target = Some((id, answer.success()?.body));
        }
    }

    let answer = if let Some((id, stored)) = target {
        let may_replace = args.theme.is_some() || origin["files"] == hash(&stored["files"]);
        ensure!(may_replace, "the theme was changed in the shop: pull it into a new folder, or add --theme {id}");
        for path in stored["files"].as_object().into_iter().flat_map(Map::keys) {
            files.entry(path.as_str()).or_insert(Value::Null);
        }

        let mut body = json!({"files": files});
        if live == Some(id) {
            body["name"] = format!("{} {:.0}", name_of(&args.folder), jiff::Timestamp::now()).into();
            let copy = client.send(Method::POST, &format!("{THEMES}/{id}/copy"), Some(&new_key()), Some(&body)).await?;
            ensure!(copy.body["code"] != "LIMIT_EXCEEDED", "{}: delete old themes in the console", copy.complaint());
            copy.success()?
        } else {
            let version = format!("\"v{}\"", stored["version"]);
            client.patch(&format!("{THEMES}/{id}"), &new_key(), &version, &body).await?.success()?
        }
    } else {
        client.post(THEMES, &new_key(), &json!({"name": name_of(&args.folder), "files": files})).await?
    };

    let id = answer.id()?;
    let stored = client.get(&format!("{THEMES}/{id}/files")).await?.body;
    fs::write(
        origin_path,
        json!({"id": id, "files": hash(&stored["files"]), "defaults": origin["defaults"]}).to_string(),
    )?;

    let message = if publish {
        let published = client.post(&format!("{THEMES}/{id}/publish"), &new_key(), &json!({})).await;
        published.with_context(|| format!("{id} is saved, but not published"))?;
        format!("Published {id}.")
    } else {
        let preview = client.send(Method::POST, &format!("{THEMES}/{id}/preview"), None, None).await?;
        format!(
            "Saved {id}. Preview: {}",
            preview.body["url"].as_str().map_or_else(|| preview.complaint(), str::to_owned)
        )
    };
    Ok((id, message))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Shopify/cli#5224: a pull damaged fonts. Shopify/shopify-cli#2404: it touched files outside the theme.
    #[test]
    fn a_folder_returns_the_files_that_were_written_and_no_others() {
        let folder = tempfile::tempdir().unwrap();
        let own = json!({"assets/a.woff2": "AP+A", "sections/a.html": "茶\r\n", "tile.html": "own"});
        write_folder(folder.path(), "thm_1", &json!({"files": own, "default_files": {"tile.html": "usual"}})).unwrap();
        assert_eq!(fs::read(folder.path().join("assets/a.woff2")).unwrap(), [0, 255, 128]);
        fs::write(folder.path().join("assets/.DS_Store"), [255]).unwrap();

        let mut read = Map::new();
        read_folder(folder.path(), "", &mut read).unwrap();
        assert_eq!(Value::from(read), own);
        assert!(write_folder(&folder.path().join("assets"), "thm_1", &json!({"files": {"../a.html": ""}})).is_err());
    }
}
