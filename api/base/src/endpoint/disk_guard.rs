//! The disk guard: which requests are refused with 507 while the disks are full.
//!
//! The node that receives a request decides, so a refusal writes nothing and its key stays unused.
//! Timers, lanes and jobs continue, except those that call [`check_room`].

use std::time::Duration;

use agora_raft::DiskState;
use http::Method;

use super::Endpoint;
use crate::{
    access::auth::Access,
    response::problem::{ApiResult, Code, Details, Problem},
    state::ApiState,
};

const RETRY_AFTER: Duration = Duration::from_secs(30);

/// Writes that continue, besides signing in, callbacks and cluster administration.
pub const CONTINUING: [&str; 19] = [
    // An order that cannot be paid would expire.
    "/api/payment/create",
    "/api/v2/payments",
    "/api/v2/payments/{pay_no}/close",
    "/api/v2/payments/{pay_no}/query",
    "/api/v2/orders/{order_no}/pay",
    "/api/v2/orders/{order_no}/confirm-payment",
    "/api/v2/orders/{order_no}/cancel",
    // Part of a customer's sign-in.
    "/api/v2/carts/{cart_id}/merge",
    // These free space, or stop work that takes it.
    "/api/v2/files/{file_id}",
    "/api/v2/files/delete-unused",
    "/api/v2/imports/{import_id}/cancel",
    "/api/v2/bulk-changes/{bulk_change_id}/cancel",
    // Staff can always get in, and access can always be revoked.
    "/api/v2/me/mfa/setup",
    "/api/v2/staff/{staff_id}/reset-mfa",
    "/api/v2/staff/{staff_id}/reset-password",
    "/api/v2/me/password",
    "/api/v2/staff/{staff_id}",
    "/api/v2/sessions/{session_id}",
    "/api/v2/api-keys/{api_key_id}",
];

impl Endpoint {
    /// Whether the disk guard refuses the writes of this endpoint.
    pub fn needs_disk_space(&self) -> bool {
        let continues = self.method == Method::GET
            || matches!(self.access, Access::Admin | Access::SignIn)
            || self.path.starts_with("/api/v2/auth/")
            || self.path.starts_with("/api/v2/cluster/")
            || CONTINUING.contains(&self.path);
        !continues || self.path == "/api/v2/auth/register"
    }
}

/// Checks that the cluster has room for new writes.
///
/// # Errors
/// 507 if it has none.
pub fn check_room(api: &ApiState) -> ApiResult<()> {
    if api.shop.cluster().is_disk_guarded() { Err(disk_full(api)) } else { Ok(()) }
}

/// Returns the warning for staff: `full` while writes are refused, `low` if any member is short of space.
pub fn disk_warning(api: &ApiState) -> Option<&'static str> {
    let disks = api.status().disks;
    let is_low = disks.reports.values().any(|disk| disk.state != DiskState::Ok);
    if disks.is_guarded { Some("full") } else { is_low.then_some("low") }
}

/// Returns the 507, which names the full disks.
pub fn disk_full(api: &ApiState) -> Box<Problem> {
    let full = api.status().disks.reports.into_iter().filter(|(_, disk)| disk.state >= DiskState::Full);
    let reasons: Vec<String> =
        full.map(|(node, disk)| format!("node {node} has {} MiB free", disk.free_bytes >> 20)).collect();
    let detail = format!(
        "too little disk space ({}; see storage.free_bytes_min): the request had no effect, repeat it after space \
         was freed",
        reasons.join(", ")
    );
    Problem::new(Code::DiskGuard, detail).with(Details::Reasons { reasons }).after(RETRY_AFTER)
}
