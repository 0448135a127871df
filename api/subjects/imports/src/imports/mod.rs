//! `/imports`: goods, customers, past orders and tracking numbers from files of other shops and of spreadsheets.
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
//! writes), `records` with `customers`, `past_orders` and `parcels` (the same for files that are not about
//! goods), `access` (who may), `issues` (what was wrong), `failed_rows` and `list` (the requests that read).

pub mod access;
mod addresses;
pub mod categories;
mod customers;
mod failed_rows;
mod gift_cards;
pub mod issues;
pub mod levels;
mod list;
mod manufacturers;
pub mod mentions;
pub mod omissions;
mod order_numbers;
pub mod pace;
mod packed;
mod parcels;
pub mod parts;
mod past_order_updates;
mod past_orders;
pub mod pictures;
pub mod policies;
pub mod presentation;
mod preview;
pub mod price_lists;
pub mod products;
pub mod records;
pub mod reviews;
pub mod settings;
mod shared_codes;
mod start;
pub mod tables;
pub mod writer;

use agora_api_base::{access::auth::Access, documents, endpoint::Endpoint, kinds::Import, response::problem::Code};
use agora_domain::people::Permission;
use http::Method;

const ONE: &str = "/api/v2/imports/{import_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::evaluate("/api/v2/imports/preview", "previewImport", preview::preview)
            .needs(Permission::CatalogWrite)
            .or_needs(access::FOR_RECORDS)
            .about(
                "Shows the contents of a file, its problems and open questions. Needs the permission for what it has.",
            )
            .reads(&[
                "encoding",
                "decimal",
                "currency",
                "unit",
                "map",
                "mode",
                "dates",
                "compare_at",
                "markets",
                "update_prices",
                "products",
            ])
            .describes(preview::parameter),
        Endpoint::write(Method::POST, start::PATH, "startImport", start::start)
            .needs(Permission::CatalogWrite)
            .or_needs(access::FOR_RECORDS)
            .about(
                "Imports goods, customers, past orders or tracking numbers. The import continues after the response.",
            )
            .reads(&[
                "encoding",
                "decimal",
                "currency",
                "unit",
                "map",
                "mode",
                "dates",
                "compare_at",
                "markets",
                "update_prices",
                "pictures",
                "name",
            ])
            .describes(preview::parameter)
            .takes_file()
            .may_fail_with(&[Code::LimitExceeded, Code::MailUnavailable]),
        Endpoint::get(start::PATH, Access::Shop, "listImports", list::list)
            .needs(Permission::CatalogRead)
            .or_needs(access::FOR_RECORDS)
            .about("Lists imports, newest first.")
            .reads(&["limit", "cursor"]),
        documents::read::<Import>(ONE, "getImport")
            .needs(Permission::CatalogRead)
            .or_needs(access::FOR_RECORDS)
            .about("Returns an import with its progress and results."),
        Endpoint::get("/api/v2/imports/{import_id}/problems", Access::Shop, "listImportProblems", issues::list)
            .needs(Permission::CatalogRead)
            .or_needs(access::FOR_RECORDS)
            .about("Lists the rows and values of an import's file that were not imported, or need a check.")
            .reads(&["limit", "cursor"]),
        Endpoint::get(
            "/api/v2/imports/{import_id}/failed-rows",
            Access::Shop,
            "getFailedRows",
            failed_rows::failed_rows,
        )
        .needs(Permission::CatalogRead)
        .or_needs(access::FOR_RECORDS)
        .about("Returns the rows of an import's file that were not imported, as CSV."),
        Endpoint::write(Method::POST, "/api/v2/imports/{import_id}/cancel", "cancelImport", start::cancel)
            .needs(Permission::CatalogWrite)
            .or_needs(access::FOR_RECORDS)
            .about("Stops an import. What was imported already stays."),
    ]
}
