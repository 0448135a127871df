//! Who may use an endpoint, besides the keys in the configuration.
//!
//! Each endpoint declares it, and is closed to everybody whom it does not name. `api/record/access.txt`
//! lists all declarations, so that they can be reviewed as a whole.

use agora_domain::people::Permission;

use crate::access::auth::Principal;

#[derive(Clone, Copy, Debug, Default)]
pub struct AccessRules {
    /// The permission that staff and programs need.
    pub permission: Option<Permission>,
    pub open_to: Option<OpenTo>,
    /// Whether clients can use the endpoint that may only use the data of one account.
    pub is_for_one_account: bool,
}

/// The buyers who may use an endpoint. Customers who have signed in always may.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenTo {
    Customers,
    AlsoCartToken,
    AlsoOrderToken,
}

impl AccessRules {
    pub fn is_open_to(self, buyer: Principal) -> bool {
        matches!(
            (buyer, self.open_to),
            (Principal::Customer(_), Some(_))
                | (Principal::GuestCart(_), Some(OpenTo::AlsoCartToken))
                | (Principal::GuestOrder(_), Some(OpenTo::AlsoOrderToken))
        )
    }
}
