//! The topics by which the audit trail is filtered.

/// A part of what staff and programs do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuditTopic {
    Money,
    Prices,
    Stock,
    Access,
    Orders,
    Catalog,
    Customers,
    Settings,
    SignIns,
    Exports,
}

impl AuditTopic {
    pub const ALL: [Self; 10] = [
        Self::Money,
        Self::Prices,
        Self::Stock,
        Self::Access,
        Self::Orders,
        Self::Catalog,
        Self::Customers,
        Self::Settings,
        Self::SignIns,
        Self::Exports,
    ];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Money => "money",
            Self::Prices => "prices",
            Self::Stock => "stock",
            Self::Access => "access",
            Self::Orders => "orders",
            Self::Catalog => "catalog",
            Self::Customers => "customers",
            Self::Settings => "settings",
            Self::SignIns => "sign_ins",
            Self::Exports => "exports",
        }
    }
}
