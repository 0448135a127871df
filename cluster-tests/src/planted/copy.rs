//! The copy of the repository that has all bugs planted, and its build.
//!
//! The copy is in `target`, with a target directory of its own. It is kept, and only files that
//! differ are written, so that the next build takes little time.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs, io,
    path::{Path, PathBuf},
    process::Command,
};

use agora_planted::CATALOGUE;

use super::patch::{self, Hunk};

/// The copy, as a path in the repository.
pub const COPY: &str = "target/hunt";
/// The folder with one patch for each bug.
const PATCHES: &str = "cluster-tests/planted/patches";
/// The dependency of every crate that is patched.
const DEPENDENCY: &str = "[dependencies]\nagora-planted = { workspace = true, features = [\"on\"] }\n";

/// The root of the repository.
fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the workspace")
}

/// Brings the copy up to date with the work tree, and builds its program. Returns the path of the
/// copy and the path of the program.
///
/// # Errors
/// A patch that does not apply, a file that cannot be written, and a failed build.
pub fn build() -> Result<(PathBuf, PathBuf), String> {
    let copy = root().join(COPY);
    update(&copy)?;
    let package = "agora-cluster-tests";
    let mut build = cargo(&copy);
    build.args(["build", "-p", package, "--bin", package]);
    println!("building {} in {}", package, copy.display());
    match build.status() {
        Ok(status) if status.success() => {}
        Ok(_) => return Err(format!("{COPY} does not compile: correct the patches in {PATCHES}, not the copy")),
        Err(error) => return Err(format!("cannot start cargo: {error}")),
    }
    let program = copy.join("target/debug").join(package);
    Ok((copy, program))
}

/// Returns Cargo as a command that works in the copy and in its target directory.
pub fn cargo(copy: &Path) -> Command {
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.current_dir(copy).env("CARGO_TARGET_DIR", copy.join("target"));
    cargo
}

fn update(copy: &Path) -> Result<(), String> {
    let mut hunks = Vec::new();
    for plant in CATALOGUE {
        hunks.extend(read_patch(plant.name)?);
    }
    let mut planted = plant(&hunks)?;
    let mut files = files_of_repository()?;
    // Cargo finds the original above the copy. A copy of its script would not be executable.
    files.retain(|file| !file.starts_with(".cargo/"));
    for file in &files {
        let bytes = match planted.remove(file) {
            Some(text) => text.into_bytes(),
            None => fs::read(root().join(file)).map_err(|error| format!("{file}: {error}"))?,
        };
        write(&copy.join(file), &bytes).map_err(|error| format!("{COPY}/{file}: {error}"))?;
    }
    remove_others(copy, copy, &files).map_err(|error| format!("{COPY}: {error}"))
}

fn read_patch(name: &str) -> Result<Vec<Hunk>, String> {
    let path = format!("{PATCHES}/{name}.patch");
    let text = fs::read_to_string(root().join(&path)).map_err(|error| format!("{path}: {error}"))?;
    patch::parse(&path, &text)
}

/// Returns the new text of every file that changes: the patched sources, and the manifests of their
/// crates.
fn plant(hunks: &[Hunk]) -> Result<BTreeMap<String, String>, String> {
    let mut by_file: BTreeMap<&str, Vec<&Hunk>> = BTreeMap::new();
    for hunk in hunks {
        by_file.entry(&hunk.file).or_default().push(hunk);
    }
    let read = |file: &str| fs::read_to_string(root().join(file)).map_err(|error| format!("{file}: {error}"));
    let mut changed = BTreeMap::new();
    for (file, hunks) in by_file {
        let text = patch::apply(&read(file)?, &hunks).map_err(|error| format!("{file}: {error}"))?;
        changed.insert(file.to_owned(), text);
        let (folder, _) = file.split_once("/src/").ok_or_else(|| format!("{file}: not a source file of a crate"))?;
        let manifest = format!("{folder}/Cargo.toml");
        let text = read(&manifest)?.replacen("[dependencies]\n", DEPENDENCY, 1);
        changed.insert(manifest, text);
    }
    Ok(changed)
}

/// Returns the files that Git tracks, and new ones that it does not ignore.
fn files_of_repository() -> Result<BTreeSet<String>, String> {
    let mut git = Command::new("git");
    // The repository may belong to another user than the one who runs the hunt.
    git.arg("-c").arg(format!("safe.directory={}", root().display())).arg("-C").arg(root());
    git.args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]);
    let output = git.output().map_err(|error| format!("cannot start git: {error}"))?;
    if !output.status.success() {
        return Err(format!("git ls-files: {}", String::from_utf8_lossy(&output.stderr)));
    }
    let files = String::from_utf8(output.stdout).map_err(|error| format!("git ls-files: {error}"))?;
    Ok(files.split_terminator('\0').filter(|file| root().join(file).exists()).map(str::to_owned).collect())
}

/// Writes a file unless it has these bytes already: Cargo compiles whatever has a new time.
fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    if fs::read(path).is_ok_and(|old| old == bytes) {
        return Ok(());
    }
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    fs::write(path, bytes)
}

/// Removes the copies of files that the repository no longer has, because Cargo finds some targets
/// by their place.
fn remove_others(copy: &Path, dir: &Path, files: &BTreeSet<String>) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let path = entry?.path();
        if path == copy.join("target") {
            continue;
        }
        if path.is_dir() {
            remove_others(copy, &path, files)?;
        } else if !path.strip_prefix(copy).is_ok_and(|file| files.contains(file.to_string_lossy().as_ref())) {
            fs::remove_file(&path)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_bug_has_a_patch_and_every_patch_a_bug() {
        let entries = fs::read_dir(root().join(PATCHES)).expect("the patches");
        let files = entries.map(|entry| entry.expect("a patch").file_name().into_string().expect("a name"));
        let bugs = CATALOGUE.iter().map(|plant| format!("{}.patch", plant.name));
        assert_eq!(files.collect::<BTreeSet<_>>(), bugs.collect::<BTreeSet<_>>());
    }

    #[test]
    fn every_patch_applies_alone_and_with_the_others() {
        let mut hunks = Vec::new();
        let mut errors = Vec::new();
        for bug in CATALOGUE {
            let own = read_patch(bug.name).expect("a patch");
            errors.extend(plant(&own).err());
            hunks.extend(own);
        }
        assert!(errors.is_empty(), "edit these patches in {PATCHES}:\n{}", errors.join("\n"));
        let planted = plant(&hunks).expect("patches that apply together");
        for (file, text) in planted.iter().filter(|(file, _)| file.ends_with("Cargo.toml")) {
            assert!(text.contains(DEPENDENCY), "{file} has no dependencies");
        }
    }

    #[test]
    fn every_patch_plants_its_own_bug() {
        for bug in CATALOGUE {
            let path = root().join(PATCHES).join(format!("{}.patch", bug.name));
            let text = fs::read_to_string(path).expect("a patch");
            let mut names = text.split("agora_planted::is(\"").skip(1).map(|rest| rest.split('"').next());
            assert!(names.clone().next().is_some(), "{} has no condition", bug.name);
            assert!(names.all(|name| name == Some(bug.name)), "{} plants another bug", bug.name);
        }
    }
}
