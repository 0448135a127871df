//! The services that track parcels and issue waybills, and the merchant's accounts with them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::carrier::CarrierCode;
use crate::{
    document::{AUDIT_LEVEL, DocumentKind, FULFILMENT_LEVEL},
    external_account::{ExternalAccount, ExternalService},
    people::{AuditTopic, Permission},
};

pub type CarrierAccount = ExternalAccount<CarrierService>;

/// Sent between nodes: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(description = "")]
pub enum CarrierService {
    /// SF Express issues waybills and tracks its own parcels.
    Sf,
    /// Tracks the parcels of all known carriers, for a fee per number.
    Kuaidi100,
    /// The app that lists the carrier issues waybills and tracks parcels.
    App,
}

impl CarrierService {
    /// Those with accounts, in order of preference.
    pub const ALL: [Self; 2] = [Self::Sf, Self::Kuaidi100];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Sf => "sf",
            Self::Kuaidi100 => "kuaidi100",
            Self::App => "app",
        }
    }

    /// Stored in rows: never change a number.
    pub fn lane(self) -> u16 {
        match self {
            Self::Sf => 20,
            Self::Kuaidi100 => 21,
            Self::App => 41,
        }
    }

    /// Returns the connected service that tracks a parcel, or issues its number if it has none.
    pub fn choose(connected: &[Self], carrier: &CarrierCode, has_number: bool) -> Option<Self> {
        let preferred = [Self::App].into_iter().chain(Self::ALL);
        preferred.filter(|service| connected.contains(service)).find(|service| match service {
            Self::App => true,
            Self::Sf => carrier.as_str() == service.as_str(),
            Self::Kuaidi100 => has_number && carrier.known().is_some(),
        })
    }
}

impl ExternalService for CarrierService {
    const ACCOUNT_KIND: DocumentKind = DocumentKind {
        number: 43,
        name: "carrier_account",
        id_prefix: "cra_",
        event_prefix: "fulfilment.carrier_account",
        event_verbs: &["created", "changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Settings,
        level: FULFILMENT_LEVEL,
        additions: &[("options", AUDIT_LEVEL)],
        personal_data: None,
    };
    const HAS_OPTIONS: bool = false;

    fn with_accounts() -> impl Iterator<Item = Self> {
        Self::ALL.into_iter()
    }

    fn name(self) -> &'static str {
        self.as_str()
    }
}
