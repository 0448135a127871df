//! `/imports`: products, stock and prices from files of other shop systems and of spreadsheets.
//!
//! An import is a document, and its file is stored in documents as well. So every node has both, and
//! an import survives what the shop survives. The leader works on the oldest import that has not
//! ended. It sends the same commands as any other client, and each has an idempotency key that
//! depends on the import and the place in the file. After a change of leader, the next one continues
//! at the last report; what was done after that is not done again.
//!
//! Reading order: `preview` and `start` (the requests with a file), `packed` and `parts` (how the
//! file is stored), `jobs::worker` (the work on an import), `writer` and `pace` (how it writes, and how it
//! gives way to orders), `products`, `categories`, `levels`, `price_lists` and `pictures` (what it
//! writes), `issues` (what was wrong), `failed_rows` and `list` (the requests that read).

pub mod categories;
mod failed_rows;
pub mod issues;
pub mod levels;
mod list;
pub mod pace;
mod packed;
pub mod parts;
pub mod pictures;
mod preview;
pub mod price_lists;
pub mod products;
pub mod row_issue;
mod schemas;
mod start;
mod tables;
pub mod writer;

use agora_api_base::{access::auth::Access, documents, endpoint::Endpoint};
use agora_domain::{catalogue::Import, people::Permission};
use http::Method;

pub use self::schemas::schemas;

const ONE: &str = "/api/v2/imports/{import_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::evaluate("/api/v2/imports/preview", "previewImport", preview::preview)
            .needs(Permission::CatalogWrite)
            .about("Shows the products, stock or prices in a file of another shop, its problems, and open questions.")
            .reads(&["encoding", "decimal", "currency", "unit", "map", "mode", "update_prices", "products"])
            .describes(preview::parameter)
            .gives("ImportPreview"),
        Endpoint::write(Method::POST, start::PATH, "startImport", start::start)
            .needs(Permission::CatalogWrite)
            .about("Imports products, stock or prices from a file. The import continues after the response.")
            .reads(&["encoding", "decimal", "currency", "unit", "map", "mode", "update_prices", "pictures", "name"])
            .describes(preview::parameter)
            .takes_file()
            .accepts("Import"),
        Endpoint::get(start::PATH, Access::Shop, "listImports", list::list)
            .needs(Permission::CatalogRead)
            .about("Lists imports, newest first.")
            .reads(&["limit", "cursor"])
            .gives("ImportPage"),
        documents::read::<Import>(ONE, "getImport")
            .needs(Permission::CatalogRead)
            .about("Returns an import with its progress and results.")
            .gives("Import"),
        Endpoint::get("/api/v2/imports/{import_id}/problems", Access::Shop, "listImportProblems", issues::list)
            .needs(Permission::CatalogRead)
            .about("Lists the rows and values of an import's file that were not imported, or need a check.")
            .reads(&["limit", "cursor"])
            .gives("ImportIssuePage"),
        Endpoint::get(
            "/api/v2/imports/{import_id}/failed-rows",
            Access::Shop,
            "getFailedRows",
            failed_rows::failed_rows,
        )
        .needs(Permission::CatalogRead)
        .about("Returns the rows of an import's file that were not imported, as CSV."),
        Endpoint::write(Method::POST, "/api/v2/imports/{import_id}/cancel", "cancelImport", start::cancel)
            .needs(Permission::CatalogWrite)
            .about("Stops an import. What was imported already stays.")
            .may_take("Nothing")
            .gives("Import"),
    ]
}
