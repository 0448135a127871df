//! The list of all kinds of documents.

use serde_json::Value;

use super::{
    any_content::AnyContent,
    body::{DOCUMENTS_LEVEL, DocumentBody, DocumentKind, SELLING_LEVEL},
    field_names::field_names,
    lists::{DocumentList, DocumentReference, ListKey, ListLimit},
    request::{DocumentOperation, DocumentRequest},
};
use crate::{
    aftersales::{Aftersale, AftersaleSettings},
    agents::{
        Agent, AgentBalance, AgentDelivery, AgentMovement, AgentSettings, AgentStock, BalanceAdjustment, BalanceEntry,
        Commission, CommissionSettings, PayoutGuard, Withdrawal,
    },
    annotation::Annotation,
    books::BooksCheck,
    buyers::{
        Cart, Customer, CustomerIdentity, CustomerLevels, CustomerNote, CustomerSession, PastOrder, SignInSettings,
        SmsChallenge, SmsCount,
    },
    catalogue::{BulkChange, Category, Import, ImportPart, PriceList, Product, Translation},
    content::ShopLook,
    content::{Page, PageLink, RootFiles, ShopWords},
    feed_cursor::FeedCursor,
    fulfilment::{CarrierAccount, Shipment, ShippingReport},
    id::Uid,
    invoices::{Invoice, InvoiceCounter, InvoiceSettings, OrderBilling},
    keyring::KeyringState,
    media::MediaFile,
    messages::{MessageRecipient, Notification, NotificationChannel, NotificationTemplate, RestockRequest},
    payments::{Difference, Payment, ProviderAccount, Reconciliation, Refund, RefundSettings, Reversal, WalletCredit},
    people::{ApiKey, IdentityProvider, SecondFactor, Session, Staff, StaffSettings},
    pricing::{
        Coupon, CouponBatch, FlashSale, Promotion, ShippingMethod, ShippingTemplate, TaxSettings, TradeSettings,
    },
    privacy::{Erasure, PrivacySettings, Redaction},
    shop::{
        AlertRouting, AlertSilence, BackupChange, CheckoutSettings, Export, FeedRetention, GeneralSettings,
        MaintenancePlan, OpeningSettings, OrderNumbering, PublicCertificate, QueuePlace, Redirect, ReportExport,
        SalesDrop, VisitCount, VisitSettings,
    },
    stock::{
        AlertSettings, Location, Reservation, SafetyPolicy, SkuCost, SkuPolicy, StockAlert, StockCheck, StockSettings,
        Transfer,
    },
    webhooks::{ParkedDelivery, Sink, Webhook},
};

/// All kinds. `actors/docs/recipes.md` has the steps to add one.
pub static KINDS: &[DocumentRules] = &[
    DocumentRules::of::<Category>(),
    DocumentRules::of::<GeneralSettings>(),
    DocumentRules::of::<Location>(),
    DocumentRules::of::<Product>(),
    DocumentRules::of::<PriceList>(),
    DocumentRules::of::<Staff>(),
    DocumentRules::of::<ApiKey>(),
    DocumentRules::of::<Session>(),
    DocumentRules::of::<MediaFile>(),
    DocumentRules::of::<Import>(),
    DocumentRules::of::<ImportPart>(),
    DocumentRules::of::<Promotion>(),
    DocumentRules::of::<CouponBatch>(),
    DocumentRules::of::<Coupon>(),
    DocumentRules::of::<FlashSale>(),
    DocumentRules::of::<TradeSettings>(),
    DocumentRules::of::<TaxSettings>(),
    DocumentRules::of::<ShippingTemplate>(),
    DocumentRules::of::<ShippingMethod>(),
    DocumentRules::of::<SkuPolicy>(),
    DocumentRules::of::<CheckoutSettings>(),
    DocumentRules::of::<QueuePlace>(),
    DocumentRules::of::<CustomerLevels>(),
    DocumentRules::of::<Customer>(),
    DocumentRules::of::<Cart>(),
    DocumentRules::of::<CustomerSession>(),
    DocumentRules::of::<Payment>(),
    DocumentRules::of::<Refund>(),
    DocumentRules::of::<RefundSettings>(),
    DocumentRules::of::<ProviderAccount>(),
    DocumentRules::of::<Reconciliation>(),
    DocumentRules::of::<Difference>(),
    DocumentRules::of::<StockSettings>(),
    DocumentRules::of::<Reservation>(),
    DocumentRules::of::<Transfer>(),
    DocumentRules::of::<Shipment>(),
    DocumentRules::of::<CarrierAccount>(),
    DocumentRules::of::<AlertSettings>(),
    DocumentRules::of::<StockAlert>(),
    DocumentRules::of::<SafetyPolicy>(),
    DocumentRules::of::<StockCheck>(),
    DocumentRules::of::<BooksCheck>(),
    DocumentRules::of::<PublicCertificate>(),
    DocumentRules::of::<Aftersale>(),
    DocumentRules::of::<AftersaleSettings>(),
    DocumentRules::of::<WalletCredit>(),
    DocumentRules::of::<Reversal>(),
    DocumentRules::of::<Export>(),
    DocumentRules::of::<BackupChange>(),
    DocumentRules::of::<Redirect>(),
    DocumentRules::of::<PastOrder>(),
    DocumentRules::of::<FeedCursor>(),
    DocumentRules::of::<Webhook>(),
    DocumentRules::of::<ParkedDelivery>(),
    DocumentRules::of::<Notification>(),
    DocumentRules::of::<NotificationChannel>(),
    DocumentRules::of::<NotificationTemplate>(),
    DocumentRules::of::<Annotation>(),
    DocumentRules::of::<MessageRecipient>(),
    DocumentRules::of::<RestockRequest>(),
    DocumentRules::of::<Agent>(),
    DocumentRules::of::<AgentSettings>(),
    DocumentRules::of::<CommissionSettings>(),
    DocumentRules::of::<Commission>(),
    DocumentRules::of::<AgentBalance>(),
    DocumentRules::of::<BalanceEntry>(),
    DocumentRules::of::<Withdrawal>(),
    DocumentRules::of::<AgentStock>(),
    DocumentRules::of::<AgentMovement>(),
    DocumentRules::of::<AgentDelivery>(),
    DocumentRules::of::<CustomerIdentity>(),
    DocumentRules::of::<SmsChallenge>(),
    DocumentRules::of::<ShippingReport>(),
    DocumentRules::of::<SignInSettings>(),
    DocumentRules::of::<SmsCount>(),
    DocumentRules::of::<SecondFactor>(),
    DocumentRules::of::<IdentityProvider>(),
    DocumentRules::of::<StaffSettings>(),
    DocumentRules::of::<PayoutGuard>(),
    DocumentRules::of::<BalanceAdjustment>(),
    DocumentRules::of::<ShopLook>(),
    DocumentRules::of::<ShopWords>(),
    DocumentRules::of::<Page>(),
    DocumentRules::of::<PageLink>(),
    DocumentRules::of::<Translation>(),
    DocumentRules::of::<OpeningSettings>(),
    DocumentRules::of::<MaintenancePlan>(),
    DocumentRules::of::<FeedRetention>(),
    DocumentRules::of::<OrderNumbering>(),
    DocumentRules::of::<InvoiceSettings>(),
    DocumentRules::of::<Invoice>(),
    DocumentRules::of::<InvoiceCounter>(),
    DocumentRules::of::<OrderBilling>(),
    DocumentRules::of::<BulkChange>(),
    DocumentRules::of::<CustomerNote>(),
    DocumentRules::of::<Redaction>(),
    DocumentRules::of::<Erasure>(),
    DocumentRules::of::<PrivacySettings>(),
    DocumentRules::of::<VisitCount>(),
    DocumentRules::of::<VisitSettings>(),
    DocumentRules::of::<SalesDrop>(),
    DocumentRules::of::<Sink>(),
    DocumentRules::of::<ReportExport>(),
    DocumentRules::of::<SkuCost>(),
    DocumentRules::of::<KeyringState>(),
    DocumentRules::of::<AlertRouting>(),
    DocumentRules::of::<AlertSilence>(),
    DocumentRules::of::<RootFiles>(),
];

/// The rules of one kind, for code that knows only its number.
pub struct DocumentRules {
    pub kind: DocumentKind,
    /// [`DocumentBody::SECRETS`]
    pub secrets: &'static [&'static str],
    /// [`DocumentBody::ENCRYPTED`]
    pub encrypted: &'static [&'static str],
    /// [`DocumentBody::LIMIT`]
    pub limit: Option<ListLimit>,
    pub(super) bytes_max: usize,
    pub(super) is_removed_when_due: bool,
    pub(super) parse: fn(&str) -> serde_json::Result<Box<dyn AnyContent>>,
    pub(super) initial: fn() -> Option<Box<dyn AnyContent>>,
    referrers: fn(Uid) -> Vec<DocumentList>,
    field_names: fn() -> Option<&'static [&'static str]>,
}

/// A content as it is stored, and its list keys.
type StoredForm = (String, Vec<ListKey>);

/// What the content of a document has to do with other entities.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DocumentLinks {
    /// [`DocumentBody::references`]
    pub references: Vec<DocumentReference>,
    /// [`DocumentBody::code`]
    pub code: Option<String>,
}

impl DocumentRules {
    const fn of<T: DocumentBody>() -> Self {
        Self {
            kind: T::KIND,
            secrets: T::SECRETS,
            encrypted: T::ENCRYPTED,
            limit: T::LIMIT,
            bytes_max: T::BYTES_MAX,
            is_removed_when_due: T::IS_REMOVED_WHEN_DUE,
            parse: |text| Ok(Box::new(T::parse(text)?)),
            initial: || Some(Box::new(T::initial()?)),
            referrers: T::referrers,
            field_names: field_names::<T>,
        }
    }

    /// Returns the rules of a kind.
    pub fn find(kind: u16) -> Option<&'static Self> {
        KINDS.iter().find(|rules| rules.kind.number == kind)
    }

    /// Returns the references and the code in the content of a document.
    ///
    /// # Errors
    /// The content cannot be parsed.
    pub fn links(&self, body: &str) -> Result<DocumentLinks, serde_json::Error> {
        let content = (self.parse)(body)?;
        Ok(DocumentLinks { references: content.references(), code: content.code().map(str::to_owned) })
    }

    /// Returns a content as it is stored, and its list keys in ascending order.
    ///
    /// # Errors
    /// The content cannot be parsed.
    pub fn stored_form(&self, body: &str) -> Result<StoredForm, serde_json::Error> {
        let content = (self.parse)(body)?;
        Ok((content.json()?, content.sorted_keys()))
    }

    /// Returns the lists of all documents that refer to the document `id`.
    pub fn referrers(&self, id: Uid) -> Vec<DocumentList> {
        (self.referrers)(id)
    }

    /// Returns [`DocumentBody::initial`] as JSON, which is `null` for most kinds.
    pub fn initial(&self) -> Value {
        (self.initial)().and_then(|content| content.json().ok()?.parse().ok()).unwrap_or_default()
    }

    /// Returns the names of the fields of the content, or `None` if it has a flattened field.
    pub fn field_names(&self) -> Option<&'static [&'static str]> {
        (self.field_names)()
    }

    /// Returns the text form of an id of this kind.
    pub fn id_text(&self, id: Uid) -> String {
        format!("{}{id}", self.kind.id_prefix)
    }
}

/// Returns the feature level that a cluster must have to decide a request.
pub fn required_level(request: &DocumentRequest) -> u32 {
    DocumentRules::find(request.kind).map_or(DOCUMENTS_LEVEL, |rules| level_of(&rules.kind, &request.operation))
}

fn level_of(kind: &DocumentKind, operation: &DocumentOperation) -> u32 {
    let (json, least) = match operation {
        DocumentOperation::Create(json) | DocumentOperation::Patch(json) | DocumentOperation::Perform(json) => {
            (json, kind.level)
        }
        DocumentOperation::Put(json) => (json, kind.level.max(SELLING_LEVEL)),
        DocumentOperation::Remove | DocumentOperation::ProcessDue { .. } => return kind.level,
    };
    if kind.additions.is_empty() {
        return least;
    }
    let given: Value = serde_json::from_str(json).unwrap_or_default();
    let items = |list: &str| given[list].as_array().into_iter().flatten();
    let has = |name: &str| match name.split_once('=') {
        Some((field, value)) => given[field] == value || items(field).any(|item| item == value),
        None if name.contains('/') => name
            .split_once('/')
            .is_some_and(|(outer, field)| items(outer).chain([&given[outer]]).any(|item| item.get(field).is_some())),
        // An action without parameters is only its name.
        None => given.get(name).is_some() || given.as_str() == Some(name),
    };
    kind.additions.iter().filter(|(name, _)| has(name)).map(|(_, level)| *level).fold(least, u32::max)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn kinds_have_numbers_names_and_prefixes_of_their_own() {
        let mut seen = BTreeSet::new();
        for kind in KINDS.iter().map(|rules| rules.kind) {
            for own in [kind.number.to_string(), kind.name.into(), kind.id_prefix.into(), kind.event_prefix.into()] {
                assert!(!own.is_empty() && seen.insert(own.clone()), "{own:?} of {kind:?} is there twice");
            }
            assert!(kind.number > 0, "number 0 is for documents of no kind");
            assert!(kind.id_prefix.ends_with('_') && kind.id_prefix.len() == 4, "{kind:?}");
            assert_eq!(kind.event_prefix.split('.').count(), 2, "{kind:?}");
            assert!(!kind.event_verbs.is_empty(), "{kind:?}");
            assert!(kind.level >= DOCUMENTS_LEVEL, "{kind:?}");
            assert!(kind.additions.iter().all(|(_, level)| *level > kind.level), "{kind:?}");
        }
        // Prefixes of the other ids.
        for taken in ["sku_", "ord_", "acc_", "clm_"] {
            assert!(!seen.contains(taken), "{taken} is not free");
        }
    }

    #[test]
    fn encrypted_fields_are_declared_and_can_be_rewritten() {
        for rules in KINDS {
            let kind = rules.kind.name;
            let declared: Vec<_> = rules.encrypted.iter().filter_map(|pointer| pointer.split('/').nth(1)).collect();
            for name in rules.field_names().unwrap_or(rules.secrets) {
                let is_encrypted = name.starts_with("encrypted_") || name.starts_with("sealed_");
                assert!(!is_encrypted || declared.contains(name), "add /{name} to ENCRYPTED of {kind}");
            }
            assert!(declared.iter().all(|name| rules.secrets.contains(name)), "{kind} shows an encrypted field");
            assert!(declared.is_empty() || rules.kind.event_verbs.contains(&"changed"), "{kind} lacks a verb");
        }
    }

    #[test]
    fn a_request_with_a_new_field_waits_for_the_end_of_the_upgrade() {
        let additions = &[("slug", 5), ("publish", 4), ("tags=new", 6), ("mode=NEW", 7), ("gifts/value", 8)];
        let kind = DocumentKind { additions, ..Location::KIND };
        let text = |text: &str| text.to_owned();
        for (operation, level) in [
            (DocumentOperation::Create(text(r#"{"name":"slug"}"#)), 3),
            (DocumentOperation::Create(text(r#"{"name":"tea","slug":"tea"}"#)), 5),
            (DocumentOperation::Patch(text(r#"{"slug":null}"#)), 5),
            (DocumentOperation::Perform(text(r#"{"publish":{"at":1}}"#)), 4),
            (DocumentOperation::Perform(text(r#""publish""#)), 4),
            (DocumentOperation::Patch(text(r#"{"tags":["old"]}"#)), 3),
            (DocumentOperation::Patch(text(r#"{"tags":["old","new"]}"#)), 6),
            (DocumentOperation::Patch(text(r#"{"mode":"OLD","gifts":[{"units":1}]}"#)), 3),
            (DocumentOperation::Patch(text(r#"{"mode":"NEW"}"#)), 7),
            (DocumentOperation::Patch(text(r#"{"gifts":[{},{"value":1}]}"#)), 8),
            (DocumentOperation::Perform(text(r#"{"gifts":{"units":1}}"#)), 3),
            (DocumentOperation::Perform(text(r#"{"gifts":{"value":1}}"#)), 8),
            (DocumentOperation::Put(text("{}")), 5),
            (DocumentOperation::Remove, 3),
        ] {
            assert_eq!(level_of(&kind, &operation), level, "{operation:?}");
        }
    }
}
