//! The keys of the profile, absent members, the stop, the failover, the CDN, and the limits by endpoint and SKU.

use super::{Key, REQUESTS_MAX, Rule, key, number};

pub const PRODUCTION: &str = "production";
pub const PROFILES: [&str; 2] = ["standard", PRODUCTION];

pub const KEYS: &[Key] = &[
    key(
        "node",
        "profile",
        Rule::Choice { default: PROFILES[0], allowed: &PROFILES },
        "production refuses weak settings and the mock provider. Try it first with `agora config check --profile \
         production`. Environment: AGORA_PROFILE.",
    ),
    number(
        "cluster",
        "replace_after_ms",
        300_000,
        1_000,
        86_400_000,
        "ms",
        "Silence of a voter after which a node that has joined meanwhile takes its place. A reboot must be shorter.",
    ),
    number(
        "cluster",
        "reader_absence_ms",
        3_600_000,
        1_000,
        2_592_000_000,
        "ms",
        "Silence after which a reader is removed.",
    ),
    number(
        "http",
        "stop_delay_ms",
        3_000,
        0,
        120_000,
        "ms",
        "Time after SIGTERM in which /readyz fails and all else is still served, if a load balancer checks /readyz.",
    ),
    key(
        "http",
        "failover",
        Rule::Flag,
        "Whether a node that cannot sell closes http.public while other nodes may sell, so that browsers try their \
         addresses.",
    ),
    key(
        "http",
        "cdn_url",
        Rule::Text { default: "" },
        "A CDN that passes /media/ on to the shop, such as https://cdn.shop.example. Buyers load pictures from it.",
    ),
    key(
        "limits",
        "endpoints",
        Rule::Text { default: "" },
        "For each client at single endpoints, separated by commas, such as POST /api/v2/orders = 60, GET \
         /api/v2/orders/{order_no} = 600.",
    ),
    number(
        "limits",
        "sku_orders_per_minute",
        0,
        0,
        REQUESTS_MAX,
        "orders",
        "Orders and reservations of all clients together for each SKU, so that a rush on one leaves room for others.",
    ),
];
