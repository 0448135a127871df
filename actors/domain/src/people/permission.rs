//! What a client may do. Every endpoint of the API requires one of these permissions.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The right to read or to change one part of the shop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
pub enum Permission {
    #[serde(rename = "orders:read")]
    OrdersRead,
    #[serde(rename = "orders:write")]
    OrdersWrite,
    #[serde(rename = "shipments:write")]
    ShipmentsWrite,
    #[serde(rename = "stock:read")]
    StockRead,
    #[serde(rename = "stock:write")]
    StockWrite,
    #[serde(rename = "catalog:read")]
    CatalogRead,
    #[serde(rename = "catalog:write")]
    CatalogWrite,
    #[serde(rename = "customers:read")]
    CustomersRead,
    #[serde(rename = "customers:write")]
    CustomersWrite,
    #[serde(rename = "wallets:write")]
    WalletsWrite,
    #[serde(rename = "settings:read")]
    SettingsRead,
    #[serde(rename = "settings:write")]
    SettingsWrite,
    #[serde(rename = "changes:read")]
    ChangesRead,
    #[serde(rename = "staff:read")]
    StaffRead,
    #[serde(rename = "staff:write")]
    StaffWrite,
    #[serde(rename = "api_keys:read")]
    ApiKeysRead,
    #[serde(rename = "api_keys:write")]
    ApiKeysWrite,
    #[serde(rename = "cluster:read")]
    ClusterRead,
    #[serde(rename = "cluster:write")]
    ClusterWrite,
    #[serde(rename = "promotions:read")]
    PromotionsRead,
    #[serde(rename = "promotions:write")]
    PromotionsWrite,
    #[serde(rename = "payments:read")]
    PaymentsRead,
    #[serde(rename = "payments:write")]
    PaymentsWrite,
    #[serde(rename = "refunds:write")]
    RefundsWrite,
    #[serde(rename = "refunds:approve")]
    RefundsApprove,
    #[serde(rename = "providers:write")]
    ProvidersWrite,
    #[serde(rename = "aftersales:write")]
    AftersalesWrite,
    #[serde(rename = "audit:read")]
    AuditRead,
    #[serde(rename = "webhooks:read")]
    WebhooksRead,
    #[serde(rename = "webhooks:write")]
    WebhooksWrite,
    #[serde(rename = "notifications:read")]
    NotificationsRead,
    #[serde(rename = "notifications:write")]
    NotificationsWrite,
    #[serde(rename = "agents:read")]
    AgentsRead,
    #[serde(rename = "agents:write")]
    AgentsWrite,
    #[serde(rename = "withdrawals:approve")]
    WithdrawalsApprove,
    #[serde(rename = "reports:read")]
    ReportsRead,
    #[serde(rename = "payments:confirm")]
    PaymentsConfirm,
    #[serde(rename = "themes:write")]
    ThemesWrite,
}

impl Permission {
    pub const ALL: [Self; 38] = [
        Self::OrdersRead,
        Self::OrdersWrite,
        Self::ShipmentsWrite,
        Self::StockRead,
        Self::StockWrite,
        Self::CatalogRead,
        Self::CatalogWrite,
        Self::CustomersRead,
        Self::CustomersWrite,
        Self::WalletsWrite,
        Self::SettingsRead,
        Self::SettingsWrite,
        Self::ChangesRead,
        Self::StaffRead,
        Self::StaffWrite,
        Self::ApiKeysRead,
        Self::ApiKeysWrite,
        Self::ClusterRead,
        Self::ClusterWrite,
        Self::PromotionsRead,
        Self::PromotionsWrite,
        Self::PaymentsRead,
        Self::PaymentsWrite,
        Self::RefundsWrite,
        Self::RefundsApprove,
        Self::ProvidersWrite,
        Self::AftersalesWrite,
        Self::AuditRead,
        Self::WebhooksRead,
        Self::WebhooksWrite,
        Self::NotificationsRead,
        Self::NotificationsWrite,
        Self::AgentsRead,
        Self::AgentsWrite,
        Self::WithdrawalsApprove,
        Self::ReportsRead,
        Self::PaymentsConfirm,
        Self::ThemesWrite,
    ];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::OrdersRead => "orders:read",
            Self::OrdersWrite => "orders:write",
            Self::ShipmentsWrite => "shipments:write",
            Self::StockRead => "stock:read",
            Self::StockWrite => "stock:write",
            Self::CatalogRead => "catalog:read",
            Self::CatalogWrite => "catalog:write",
            Self::CustomersRead => "customers:read",
            Self::CustomersWrite => "customers:write",
            Self::WalletsWrite => "wallets:write",
            Self::SettingsRead => "settings:read",
            Self::SettingsWrite => "settings:write",
            Self::ChangesRead => "changes:read",
            Self::StaffRead => "staff:read",
            Self::StaffWrite => "staff:write",
            Self::ApiKeysRead => "api_keys:read",
            Self::ApiKeysWrite => "api_keys:write",
            Self::ClusterRead => "cluster:read",
            Self::ClusterWrite => "cluster:write",
            Self::PromotionsRead => "promotions:read",
            Self::PromotionsWrite => "promotions:write",
            Self::PaymentsRead => "payments:read",
            Self::PaymentsWrite => "payments:write",
            Self::RefundsWrite => "refunds:write",
            Self::RefundsApprove => "refunds:approve",
            Self::ProvidersWrite => "providers:write",
            Self::AftersalesWrite => "aftersales:write",
            Self::AuditRead => "audit:read",
            Self::WebhooksRead => "webhooks:read",
            Self::WebhooksWrite => "webhooks:write",
            Self::NotificationsRead => "notifications:read",
            Self::NotificationsWrite => "notifications:write",
            Self::AgentsRead => "agents:read",
            Self::AgentsWrite => "agents:write",
            Self::WithdrawalsApprove => "withdrawals:approve",
            Self::ReportsRead => "reports:read",
            Self::PaymentsConfirm => "payments:confirm",
            Self::ThemesWrite => "themes:write",
        }
    }

    /// Returns the permission with this name.
    pub fn find(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|permission| permission.as_str() == name)
    }
}

/// A set of permissions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Permissions(u64);

impl Permissions {
    pub const NONE: Self = Self(0);

    /// Returns the set of these permissions.
    pub const fn of(permissions: &[Permission]) -> Self {
        let (mut bits, mut at) = (0, 0);
        while at < permissions.len() {
            bits |= 1 << permissions[at] as u32;
            at += 1;
        }
        Self(bits)
    }

    /// Returns this set without these permissions.
    pub const fn without(self, permissions: &[Permission]) -> Self {
        Self(self.0 & !Self::of(permissions).0)
    }

    pub const fn intersection(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    /// Returns this set with what follows from it: the readers of orders may read their sums, and
    /// those who adjust wallets may confirm payments.
    pub fn with_implied(self) -> Self {
        let implied = |given, further| if self.has(given) { Self::of(&[further]).0 } else { 0 };
        let reports = implied(Permission::OrdersRead, Permission::ReportsRead);
        Self(self.0 | reports | implied(Permission::WalletsWrite, Permission::PaymentsConfirm))
    }

    pub fn has(self, permission: Permission) -> bool {
        self.0 & 1 << permission as u32 != 0
    }

    /// Whether this set contains all permissions of `other`.
    pub fn include(self, other: Self) -> bool {
        other.0 & !self.0 == 0
    }

    pub fn iter(self) -> impl Iterator<Item = Permission> {
        Permission::ALL.into_iter().filter(move |permission| self.has(*permission))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_permission_has_the_same_name_everywhere() {
        for permission in Permission::ALL {
            assert_eq!(serde_json::to_string(&permission).unwrap(), format!("\"{}\"", permission.as_str()));
            assert_eq!(Permission::find(permission.as_str()), Some(permission));
        }
    }

    #[test]
    fn a_set_contains_what_it_was_made_of() {
        let set = Permissions::of(&[Permission::OrdersRead, Permission::ClusterWrite]);
        assert_eq!(set.iter().collect::<Vec<_>>(), [Permission::OrdersRead, Permission::ClusterWrite]);
        assert!(!set.has(Permission::OrdersWrite) && set.include(Permissions::NONE) && set.include(set));
        assert!(!set.include(Permissions::of(&[Permission::StockRead])));
        assert_eq!(set.without(&[Permission::ClusterWrite]), Permissions::of(&[Permission::OrdersRead]));
    }
}
