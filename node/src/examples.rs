//! `agora examples`: the SDK and the example apps, for a developer who has only the program.

use std::{fs, path::Path};

use anyhow::{Context, ensure};

use crate::terminal::output;

const FILES: &[(&str, &str)] = &[
    ("easypost/README.md", include_str!("../../api/examples/easypost/README.md")),
    ("easypost/app.mjs", include_str!("../../api/examples/easypost/app.mjs")),
    ("easypost/app.test.mjs", include_str!("../../api/examples/easypost/app.test.mjs")),
    ("easypost/imitation.mjs", include_str!("../../api/examples/easypost/imitation.mjs")),
    ("easypost/main.mjs", include_str!("../../api/examples/easypost/main.mjs")),
    ("easypost/package-lock.json", include_str!("../../api/examples/easypost/package-lock.json")),
    ("easypost/package.json", include_str!("../../api/examples/easypost/package.json")),
    ("easypost/protocol.json", include_str!("../../api/subjects/providers/src/apps/protocol.json")),
    ("payment-app/app.mts", include_str!("../../api/examples/payment-app/app.mts")),
    ("sdk/.gitignore", include_str!("../../api/sdk/.gitignore")),
    ("sdk/README.md", include_str!("../../api/sdk/README.md")),
    ("sdk/example/index.html", include_str!("../../api/sdk/example/index.html")),
    ("sdk/example/package.json", include_str!("../../api/sdk/example/package.json")),
    ("sdk/example/serve.mjs", include_str!("../../api/sdk/example/serve.mjs")),
    ("sdk/example/shop.ts", include_str!("../../api/sdk/example/shop.ts")),
    ("sdk/example/tsconfig.json", include_str!("../../api/sdk/example/tsconfig.json")),
    ("sdk/generate.mjs", include_str!("../../api/sdk/generate.mjs")),
    ("sdk/package.json", include_str!("../../api/sdk/package.json")),
    ("sdk/schema-types.mjs", include_str!("../../api/sdk/schema-types.mjs")),
    ("sdk/src/client.ts", include_str!("../../api/sdk/src/client.ts")),
    ("sdk/src/index.ts", include_str!("../../api/sdk/src/index.ts")),
    ("sdk/src/money.ts", include_str!("../../api/sdk/src/money.ts")),
    ("sdk/src/signatures.ts", include_str!("../../api/sdk/src/signatures.ts")),
    ("sdk/tsconfig.json", include_str!("../../api/sdk/tsconfig.json")),
];

/// The folders of the source from which scripts read a file. That file is written beside the script instead.
const SOURCE_FOLDERS: [&str; 2] = ["../record/", "../../subjects/providers/src/apps/"];

const CONTENTS: &str = "  sdk          the TypeScript SDK, with an example shop: see its README.md
  payment-app  a payment provider in one file
  easypost     shipping fees, labels and tracking: see its README.md
";

pub fn write(folder: &Path) -> anyhow::Result<()> {
    let is_used = fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some());
    ensure!(!is_used, "{} is not empty: name a new folder", folder.display());

    let write_file = |name: &str, text: String| {
        let path = folder.join(name);
        fs::create_dir_all(path.parent().unwrap_or(folder))
            .and_then(|()| fs::write(&path, text))
            .with_context(|| format!("cannot write {}", path.display()))
    };
    for &(name, text) in FILES {
        write_file(name, SOURCE_FOLDERS.into_iter().fold(text.to_owned(), |text, from| text.replace(from, "./")))?;
    }
    write_file("sdk/openapi.json", agora_api::openapi_document().to_string())?;

    output::print(&format!("Wrote to {}:\n{CONTENTS}", folder.display()))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_scripts_find_their_files_and_are_never_overwritten() {
        let folder = tempfile::tempdir().unwrap();
        write(folder.path()).unwrap();

        for (name, _) in FILES.iter().filter(|(name, _)| name.ends_with(".mjs")) {
            let path = folder.path().join(name);
            let script = fs::read_to_string(&path).unwrap();
            for needed in script.split('\'').filter(|text| text.starts_with("./") || text.starts_with("../")) {
                assert!(path.with_file_name(needed).exists(), "{name} needs {needed}");
            }
        }

        assert!(write(folder.path()).unwrap_err().to_string().contains("is not empty"));
    }
}
