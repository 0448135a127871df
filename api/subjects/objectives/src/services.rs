//! The services of a shop, their routes and their targets.

use schemars::JsonSchema;
use serde::Serialize;

/// A service of the shop. `shop` includes the requests of all others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "ServiceName")]
pub enum ShopService {
    Shop,
    Products,
    Search,
    Orders,
    Payments,
    Customers,
}

/// A value for each of [`ShopService::ALL`].
pub(crate) type ByService<T> = [T; ShopService::ALL.len()];

/// Work that no request waits for. `jobs` are calls to other services, and `events` the deliveries of webhooks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub(crate) enum BackgroundWork {
    Jobs,
    Events,
}

/// A value for each of [`BackgroundWork::ALL`].
pub(crate) type ByWork<T> = [T; BackgroundWork::ALL.len()];

impl BackgroundWork {
    pub(crate) const ALL: [Self; 2] = [Self::Jobs, Self::Events];

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Jobs => "jobs",
            Self::Events => "events",
        }
    }

    /// Returns the share that must succeed in the end.
    pub(crate) fn target(self) -> f64 {
        match self {
            Self::Jobs => 0.995,
            Self::Events => 0.999,
        }
    }
}

pub(crate) const OBJECTIVES: [&str; 4] = ["availability", "errors", "latency_p95", "latency_p99"];
/// The durations that 95 % and 99 % of the requests must not exceed, in microseconds. Both are bounds
/// of `http_request_duration_seconds`.
pub(crate) const LATENCY_LIMITS_US: [u64; 2] = [500_000, 1_000_000];

impl ShopService {
    pub const ALL: [Self; 6] =
        [Self::Shop, Self::Products, Self::Search, Self::Orders, Self::Payments, Self::Customers];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Shop => "shop",
            Self::Products => "products",
            Self::Search => "search",
            Self::Orders => "orders",
            Self::Payments => "payments",
            Self::Customers => "customers",
        }
    }

    /// Returns the share of time or requests that must be good, for each of [`OBJECTIVES`].
    pub(crate) fn targets(self) -> [f64; 4] {
        let (availability, successes) = match self {
            Self::Shop | Self::Orders | Self::Customers => (0.999, 0.999),
            Self::Products => (0.9995, 0.999),
            Self::Search => (0.995, 0.999),
            Self::Payments => (0.9999, 0.9999),
        };
        [availability, successes, 0.95, 0.99]
    }

    /// Whether maintenance and full disks stop the service. Reads and payments continue in both.
    pub(crate) fn needs_new_writes(self) -> bool {
        matches!(self, Self::Shop | Self::Orders | Self::Customers)
    }

    /// Returns the service of a route template. Probes, operators' requests and the program's own files
    /// have none: they would outnumber the requests of a small shop.
    pub(crate) fn of_route(route: &str) -> Option<Self> {
        let path = route.strip_prefix("/api/v2").unwrap_or(route).strip_prefix('/')?;
        let parts: Vec<&str> = path.split('/').collect();
        Some(match parts[..] {
            ["livez" | "readyz" | "healthz" | "metrics" | "cluster" | "status" | "-", ..]
            | ["console" | "assets" | "api-docs" | "{page}", ..] => return None,
            ["payments" | "refunds", ..] | ["api", "payment", _] | ["callbacks", "{provider}", _] => Self::Payments,
            ["orders", _, "pay"] => Self::Payments,
            ["orders" | "carts" | "quotes" | "cart" | "checkout" | "o", ..] | ["me", "orders"] => Self::Orders,
            ["search", ..] => Self::Search,
            ["" | "c" | "p" | "products" | "skus" | "categories" | "storefront", ..] => Self::Products,
            ["auth" | "me" | "customers" | "accounts" | "account", ..] => Self::Customers,
            _ => Self::Shop,
        })
    }
}

/// Whether a route has a latency objective. Long polls, reports and files take as long as their
/// client chooses.
pub(crate) fn is_timed(method: &str, route: &str) -> bool {
    match route {
        "/api/v2/changes" | "/api/v2/payments/{pay_no}" | "/api/v2/payments/{pay_no}/query" => false,
        "/api/v2/payments" | "/api/payment/create" => method != "POST",
        _ => !["/export", "/import", "/file", "/pdf", "/reports"].iter().any(|word| route.contains(word)),
    }
}
