//! The schemas of `/imports`.

use agora_api_base::{
    documents,
    response::{
        page,
        schema::{boolean, count, id, integer, list, maybe_count, object, of, one_of, string, union},
    },
};
use agora_domain::catalogue::{Import, ImportStatus};
use agora_files::{ColumnField, TableMode};
use serde_json::{Value, json};

use super::{access, record_schemas};

pub fn schemas() -> Value {
    union([own_schemas(), record_schemas::schemas()])
}

fn own_schemas() -> Value {
    let kind = || one_of(&access::KINDS.map(access::name_of));
    let nullable = |schema: Value| json!({"oneOf": [schema, {"type": "null"}]});
    let strings = || json!({"type": "array", "items": string()});
    let optional_string = || json!({"type": ["string", "null"]});
    let answers = || {
        object([
            ("encoding", string()),
            ("decimal", one_of(&["point", "comma"])),
            ("currency", optional_string()),
            ("unit", one_of(&["major", "minor"])),
            ("dates?", optional_string()),
            ("time_zone?", string()),
        ])
    };
    let place = || [("row", count()), ("line", count())];
    let [row, line] = place();
    json!({
        "ImportPreview": object([
            ("kind", kind()),
            ("format", string()),
            ("format_name", string()),
            ("file", object([
                ("encoding", string()),
                ("delimiter", optional_string()),
                ("header_row", maybe_count()),
                ("rows", count()),
                ("ignored_columns", strings()),
            ])),
            ("table", nullable(of("ImportedTable"))),
            ("answers", answers()),
            ("questions", list("ImportQuestion")),
            ("counts", object([
                ("products", count()),
                ("variants", count()),
                ("images", count()),
                ("stock", count()),
                ("prices", count()),
                ("price_lists", count()),
                ("customers", count()),
                ("subscribers", count()),
                ("orders", count()),
                ("order_lines", count()),
                ("parcels", count()),
                ("unchanged", count()),
                ("errors", count()),
                ("warnings", count()),
            ])),
            ("prices", nullable(object([("lowest", of("Money")), ("median", of("Money")), ("highest", of("Money"))]))),
            ("products", list("ImportedProduct")),
            ("stock", list("ImportedStock")),
            ("price_rows", list("ImportedPrice")),
            ("price_lists", json!({"type": "array", "items": object([("name", string()), ("prices", count())])})),
            ("customers", list("ImportedCustomer")),
            ("orders", list("ImportedOrder")),
            ("parcels", list("ImportedParcel")),
            ("totals", list("ImportedTotal")),
            ("plan?", of("ImportCounts")),
            ("issues", list("ImportIssue")),
            ("issues_left_out", count()),
        ]),
        "ImportedTable": object([
            ("mode", one_of(&TableMode::ALL.map(TableMode::name))),
            ("is_remembered", boolean()),
            ("columns", list("ImportedColumn")),
        ]),
        "ImportedColumn": object([
            ("name", string()),
            ("field", one_of(&ColumnField::ALL.map(ColumnField::name))),
            ("is_open", boolean()),
            ("is_imported", boolean()),
            ("samples", strings()),
        ]),
        "ImportQuestion": object([
            ("id", one_of(&["encoding", "decimal", "currency", "unit", "map", "mode", "dates"])),
            ("text", string()),
            ("is_open", boolean()),
            ("answer", string()),
            ("options", json!({"type": "array", "items": object([("value", string()), ("label", string()), ("preview", string())])})),
        ]),
        "ImportedProduct": object([
            (row.0, row.1.clone()),
            (line.0, line.1.clone()),
            ("external_id", string()),
            ("slug", optional_string()),
            ("title", string()),
            ("description", string()),
            ("status", one_of(&["DRAFT", "ACTIVE", "ARCHIVED"])),
            ("hidden", boolean()),
            ("tax_class", optional_string()),
            ("categories", strings()),
            ("hidden_categories", json!({"type": "array", "items": {"type": "string", "examples": ["Outlet"]}})),
            ("tags", strings()),
            ("attributes", json!({"type": "object", "additionalProperties": string()})),
            ("options", strings()),
            ("pictures", strings()),
            ("variants", list("ImportedVariant")),
            ("request", object([("key", string()), ("body", json!({"type": "object", "additionalProperties": true}))])),
        ]),
        "ImportedVariant": object([
            (row.0, row.1.clone()),
            (line.0, line.1.clone()),
            ("sku_code", string()),
            ("options", strings()),
            ("price", of("Money")),
            ("on_hand", maybe_count()),
            ("is_tracked", boolean()),
            ("can_backorder", boolean()),
            ("needs_shipping", boolean()),
            ("sellable", boolean()),
            ("picture", optional_string()),
            ("barcode", optional_string()),
            ("weight_g", maybe_count()),
            ("compare_at", nullable(of("Money"))),
            ("sale", nullable(object([
                ("price", of("Money")),
                ("from", optional_string()),
                ("until", optional_string()),
            ]))),
        ]),
        "ImportedStock": object([
            (row.0, row.1.clone()),
            (line.0, line.1.clone()),
            ("sku_code", string()),
            ("is_code_generated", boolean()),
            ("handle", optional_string()),
            ("options", json!({"type": "object", "additionalProperties": string()})),
            ("location", optional_string()),
            ("quantity", integer()),
            ("expected_quantity", maybe_count()),
        ]),
        "ImportedPrice": object([
            (row.0, row.1.clone()),
            (line.0, line.1.clone()),
            ("sku_code", string()),
            ("price", of("Money")),
            ("list", optional_string()),
        ]),
        "Import": documents::schema::<Import>(object([
            ("file_name", string()),
            ("bytes", count()),
            ("kind", kind()),
            ("format_name", string()),
            ("answers", answers()),
            ("update_prices", boolean()),
            ("pictures", boolean()),
            ("created_by", json!({"oneOf": [id("stf_"), {"type": "null"}]})),
            ("status", one_of(&ImportStatus::ALL.map(ImportStatus::as_str))),
            ("done", count()),
            ("total", count()),
            ("counts", of("ImportCounts")),
            ("results", object([
                ("products", of("ImportCounts")),
                ("stock", of("ImportCounts")),
                ("prices", of("ImportCounts")),
                ("pictures", of("ImportCounts")),
                ("records?", of("ImportCounts")),
            ])),
            ("errors", count()),
            ("warnings", count()),
            ("took_ms", count()),
            ("error", optional_string()),
        ])),
        "ImportPage": page::schema("Import"),
        "ImportCounts": object([("created", count()), ("changed", count()), ("unchanged", count()), ("failed", count())]),
        "ImportIssuePage": page::schema("ImportIssue"),
        "ImportIssue": object([
            row,
            line,
            ("column", string()),
            ("value", string()),
            ("severity", one_of(&["error", "warning"])),
            ("effect", one_of(&["SKIPPED", "CHANGED", "KEPT"])),
            ("code", string()),
            ("cause?", one_of(&["LEADING_ZEROS", "SKU_OF_OTHER_PRODUCT"])),
            ("message", string()),
        ]),
    })
}
