//! The reports for tax returns. They read orders and VAT ids, so no caller with a `report_scope` may use them.

mod returns;
mod tasks;
pub mod threshold;
mod untaxed;

use agora_api_base::{access::auth::Access, endpoint::Endpoint, request::parameters::like};
use agora_domain::people::Permission;

use crate::range;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/reports/tax-return", Access::Shop, "getTaxReturnReport", returns::report)
            .needs(Permission::PaymentsRead)
            .about("Returns sales and tax by place, reason and rate, with components and the VAT ids of businesses.")
            .reads(&["from", "to", "as_of", "format", "bom"])
            .describes(range::parameter),
        Endpoint::get("/api/v2/reports/untaxed-sales", Access::Shop, "getUntaxedSales", untaxed::report)
            .needs(Permission::PaymentsRead)
            .about("Lists the paid orders that lack tax, or whose tax is owed to another country, with sums by month.")
            .reads(&["from", "to", "format", "bom"])
            .describes(|name| match name {
                "from" => Some(like("2026-11-01", "The first day, or the first instant. Default: the first sale.")),
                _ => range::parameter(name),
            }),
        Endpoint::get("/api/v2/reports/tax-tasks", Access::Shop, "getTaxTasks", tasks::report)
            .needs(Permission::PaymentsRead)
            .about("Returns the number of untaxed sales, and the sales that count towards the EU's threshold."),
    ]
}
