//! The roles of staff, and what each of them may do.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::permission::{Permission, Permissions};

use Permission::{
    AftersalesWrite, AgentsRead, AgentsWrite, CatalogRead, CatalogWrite, ChangesRead, ClusterRead, ClusterWrite,
    CustomersRead, CustomersWrite, NotificationsRead, NotificationsWrite, OrdersRead, OrdersWrite, PaymentsRead,
    PaymentsWrite, PromotionsRead, PromotionsWrite, RefundsApprove, RefundsWrite, ReportsRead, SettingsRead,
    ShipmentsWrite, StaffRead, StockRead, StockWrite, WalletsWrite, WithdrawalsApprove,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Role {
    /// Everything in the shop, and who else may use it.
    Owner,
    /// Orders, refunds, customers and agents.
    Manager,
    /// Products and categories.
    Catalog,
    /// Stock and shipments.
    Warehouse,
    /// Promotions, coupons and flash sales.
    Marketing,
    /// Reads orders and customers, and decides after-sales cases up to a limit.
    Support,
    /// Payments, refunds and their approval, reconciliation, wallets and agents' withdrawals.
    Finance,
    /// Reads everything except customers.
    Auditor,
    /// Members, backups and upgrades of the cluster, and nothing in the shop.
    ClusterAdmin,
    /// Reads the status of the cluster.
    Operator,
    /// Reads reports, the catalogue and stock, but neither orders nor customers.
    Analyst,
}

impl Role {
    pub const ALL: [Self; 11] = [
        Self::Owner,
        Self::Manager,
        Self::Catalog,
        Self::Warehouse,
        Self::Marketing,
        Self::Support,
        Self::Finance,
        Self::Auditor,
        Self::ClusterAdmin,
        Self::Operator,
        Self::Analyst,
    ];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Owner => "OWNER",
            Self::Manager => "MANAGER",
            Self::Catalog => "CATALOG",
            Self::Warehouse => "WAREHOUSE",
            Self::Marketing => "MARKETING",
            Self::Support => "SUPPORT",
            Self::Finance => "FINANCE",
            Self::Auditor => "AUDITOR",
            Self::ClusterAdmin => "CLUSTER_ADMIN",
            Self::Operator => "OPERATOR",
            Self::Analyst => "ANALYST",
        }
    }

    /// Returns the role with this name.
    pub fn find(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|role| role.as_str() == name)
    }

    /// Returns what the role may do. Everyone may read the settings, because prices and times are
    /// shown with them.
    pub fn permissions(self) -> Permissions {
        let given = match self {
            Self::Owner => Permissions::of(&Permission::ALL).without(&[ClusterWrite]),
            Self::Manager => Permissions::of(&[
                OrdersRead,
                OrdersWrite,
                ShipmentsWrite,
                StockRead,
                CatalogRead,
                CustomersRead,
                CustomersWrite,
                SettingsRead,
                ChangesRead,
                StaffRead,
                PromotionsRead,
                PaymentsRead,
                RefundsWrite,
                AftersalesWrite,
                NotificationsRead,
                NotificationsWrite,
                AgentsRead,
                AgentsWrite,
            ]),
            Self::Catalog => Permissions::of(&[CatalogRead, CatalogWrite, StockRead, SettingsRead]),
            Self::Warehouse => {
                Permissions::of(&[StockRead, StockWrite, OrdersRead, ShipmentsWrite, CatalogRead, SettingsRead])
            }
            Self::Marketing => {
                Permissions::of(&[PromotionsRead, PromotionsWrite, CatalogRead, StockRead, SettingsRead])
            }
            Self::Support => Permissions::of(&[
                OrdersRead,
                CustomersRead,
                CatalogRead,
                StockRead,
                PromotionsRead,
                PaymentsRead,
                AftersalesWrite,
                NotificationsRead,
                SettingsRead,
            ]),
            Self::Finance => Permissions::of(&[
                OrdersRead,
                CustomersRead,
                WalletsWrite,
                PaymentsRead,
                PaymentsWrite,
                RefundsWrite,
                RefundsApprove,
                AgentsRead,
                WithdrawalsApprove,
                SettingsRead,
            ]),
            Self::Auditor => {
                let reads = Permission::ALL
                    .map(|permission| if permission.as_str().ends_with(":read") { permission } else { SettingsRead });
                Permissions::of(&reads).without(&[CustomersRead])
            }
            Self::ClusterAdmin => Permissions::of(&[ClusterRead, ClusterWrite, SettingsRead]),
            Self::Operator => Permissions::of(&[ClusterRead, SettingsRead]),
            Self::Analyst => Permissions::of(&[ReportsRead, CatalogRead, StockRead, SettingsRead]),
        };
        given.with_implied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_role_has_the_same_name_everywhere() {
        for role in Role::ALL {
            assert_eq!(serde_json::to_string(&role).unwrap(), format!("\"{}\"", role.as_str()));
            assert_eq!(Role::find(role.as_str()), Some(role));
        }
    }

    #[test]
    fn duties_are_separated() {
        let may = |role: Role, permission| role.permissions().has(permission);
        assert!(Role::ALL.iter().all(|role| may(*role, SettingsRead)));
        assert!(Role::ALL.iter().all(|role| may(*role, ClusterWrite) == (*role == Role::ClusterAdmin)));
        assert!(Role::ALL.iter().all(|role| may(*role, Permission::StaffWrite) == (*role == Role::Owner)));
        assert!(!may(Role::ClusterAdmin, CustomersRead) && !may(Role::ClusterAdmin, OrdersRead));
        assert!(!may(Role::Warehouse, CatalogWrite) && !may(Role::Catalog, OrdersRead));
        assert!(Role::ALL.iter().all(|role| may(*role, ReportsRead) || !may(*role, OrdersRead)));
        assert!(
            may(Role::Analyst, ReportsRead) && !may(Role::Analyst, OrdersRead) && !may(Role::Analyst, CustomersRead)
        );
        let auditor: Vec<_> = Role::Auditor.permissions().iter().map(Permission::as_str).collect();
        assert!(auditor.iter().all(|name| name.ends_with(":read") && *name != "customers:read"), "{auditor:?}");
    }
}
