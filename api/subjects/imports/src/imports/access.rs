//! Who may send a file and read its rows: those who may write what it contains.

use agora_api_base::{
    access::auth::Caller,
    endpoint::Call,
    kinds::Import,
    response::problem::{ApiResult, Code, Problem},
};
use agora_domain::{
    document::TERMS_LEVEL,
    people::Permission::{self, CatalogRead, CatalogWrite, CustomersWrite, OrdersWrite, ShipmentsWrite},
};
use agora_files::ImportKind;

/// The kind of a file is only known after it was read, so each of these opens the endpoints too.
pub const FOR_RECORDS: &[Permission] = &[CustomersWrite, ShipmentsWrite];

const KINDS: [ImportKind; 8] = [
    ImportKind::Products,
    ImportKind::Stock,
    ImportKind::Prices,
    ImportKind::Customers,
    ImportKind::Orders,
    ImportKind::Tracking,
    ImportKind::Reviews,
    ImportKind::GiftCards,
];

/// Whether an import may also write what needs this permission. Nodes of release 0.8 would not.
pub fn may_also(call: &Call, permission: Permission) -> bool {
    call.may(permission) && call.api.shop.cluster().journal().feature_level() >= TERMS_LEVEL
}

/// Returns the name in [`Import::kind`].
pub fn name_of(kind: ImportKind) -> &'static str {
    match kind {
        ImportKind::Products => "PRODUCTS",
        ImportKind::Stock => "STOCK",
        ImportKind::Prices => "PRICES",
        ImportKind::Customers => "CUSTOMERS",
        ImportKind::Orders => "ORDERS",
        ImportKind::Tracking => "TRACKING",
        ImportKind::Reviews => "REVIEWS",
        ImportKind::GiftCards => "GIFT_CARDS",
    }
}

/// # Errors
/// 500 for a kind that this release does not know.
pub fn kind_of(import: &Import) -> ApiResult<ImportKind> {
    let known = KINDS.into_iter().find(|kind| name_of(*kind) == import.kind);
    known.ok_or_else(|| Problem::new(Code::Internal, format!("the import has the unknown kind {}", import.kind)))
}

/// Whether a file has customers, past orders or tracking numbers, and so personal data.
pub fn has_records(kind: ImportKind) -> bool {
    match kind {
        ImportKind::Products | ImportKind::Stock | ImportKind::Prices => false,
        ImportKind::Customers
        | ImportKind::Orders
        | ImportKind::Tracking
        | ImportKind::GiftCards
        | ImportKind::Reviews => true,
    }
}

/// # Errors
/// 403 unless the caller may preview, start and cancel such an import.
pub fn check_may_write(caller: Caller, kind: ImportKind) -> ApiResult<()> {
    let needed: &[Permission] = match kind {
        ImportKind::Products | ImportKind::Stock | ImportKind::Prices | ImportKind::Reviews => &[CatalogWrite],
        ImportKind::Customers => &[CustomersWrite],
        ImportKind::Orders => &[OrdersWrite, CustomersWrite],
        ImportKind::GiftCards => &[CustomersWrite, Permission::WalletsWrite],
        ImportKind::Tracking => &[ShipmentsWrite],
    };
    check(caller, kind, needed)
}

/// # Errors
/// 403 unless the caller may read the problems and the failed rows of an import.
pub fn check_may_read(caller: Caller, import: &Import) -> ApiResult<()> {
    let kind = kind_of(import)?;
    if has_records(kind) { check_may_write(caller, kind) } else { check(caller, kind, &[CatalogRead]) }
}

fn check(caller: Caller, kind: ImportKind, needed: &[Permission]) -> ApiResult<()> {
    let Some(missing) = needed.iter().find(|permission| !caller.permissions.has(**permission)) else { return Ok(()) };
    let detail = format!("a file of the kind {} requires the permission {}", name_of(kind), missing.as_str());
    Err(Problem::new(Code::Forbidden, detail))
}
