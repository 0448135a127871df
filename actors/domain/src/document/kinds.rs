//! The list of all kinds of documents: those of this crate, and those that the program adds at its start.

use std::sync::OnceLock;

use schemars::{Schema, SchemaGenerator};
use serde_json::Value;

use super::{
    any_content::AnyContent,
    body::{DOCUMENTS_LEVEL, DocumentBody, DocumentKind, SELLING_LEVEL},
    lists::{DocumentList, DocumentReference, ListKey, ListLimit},
    request::{DocumentOperation, DocumentRequest},
};
use crate::{
    aftersales::{Aftersale, AftersaleSettings, OrderRevocation, Shortfall},
    agents::{
        Agent, AgentBalance, AgentDelivery, AgentMovement, AgentSettings, AgentStock, BalanceAdjustment, BalanceEntry,
        Commission, CommissionSettings, PayoutGuard, Withdrawal,
    },
    annotation::Annotation,
    app::App,
    automations::{Automation, AutomationRun},
    buyers::{
        Cart, Customer, CustomerIdentity, CustomerLevels, CustomerSession, ExceptionConsent, PastOrder, SignInSettings,
        Subscriber, VatCheck,
    },
    catalogue::{BulkChange, Category, ImportPart, Manufacturer, PriceList, Product, Translation},
    content::{Page, PageLink},
    feed_cursor::FeedCursor,
    fields::OwnField,
    fulfilment::{CarrierAccount, Shipment, ShippingReport},
    id::Uid,
    invoices::{Invoice, InvoiceCounter, InvoiceSettings, OrderBilling},
    media::MediaFile,
    payments::{
        Difference, GiftCard, OwnPaymentMethod, Payment, ProviderAccount, Reconciliation, Refund, RefundSettings,
        Reversal, WalletCredit,
    },
    people::{ApiKey, Session, Staff, StaffSettings},
    pricing::{
        CheckoutRule, Coupon, CouponBatch, FlashSale, PostcodeRates, Promotion, ShippingMethod, ShippingTemplate,
        TaxSettings, TradeSettings,
    },
    privacy::{Erasure, Redaction},
    reviews::{ProductRating, Review, ReviewSettings},
    shop::{
        AppliedCountry, CheckoutSettings, ConsoleSettings, ConsumerRules, FrontEnd, GeneralSettings, LanguageFile,
        MaintenancePlan, OpeningSettings, OrderNumbering, QueuePlace, ShopCss, ShopScript, TranslatedNames,
    },
    stock::{
        AlertSettings, Location, Reservation, SafetyPolicy, SkuPolicy, StockAlert, StockCheck, StockSettings,
        StockShortfall, Transfer,
    },
};

/// The kinds that crates below the API need. `actors/docs/recipes.md` has the steps to add a kind.
// A `static` would also be compiled into the unit tests, with the parsers of all these kinds.
const KINDS: &[DocumentRules] = &[
    DocumentRules::of::<Category>(),
    DocumentRules::of::<GeneralSettings>(),
    DocumentRules::of::<Location>(),
    DocumentRules::of::<Product>(),
    DocumentRules::of::<PriceList>(),
    DocumentRules::of::<Staff>(),
    DocumentRules::of::<ApiKey>(),
    DocumentRules::of::<Session>(),
    DocumentRules::of::<MediaFile>(),
    DocumentRules::of::<ImportPart>(),
    DocumentRules::of::<Promotion>(),
    DocumentRules::of::<CouponBatch>(),
    DocumentRules::of::<Coupon>(),
    DocumentRules::of::<FlashSale>(),
    DocumentRules::of::<TradeSettings>(),
    DocumentRules::of::<TaxSettings>(),
    DocumentRules::of::<ShippingTemplate>(),
    DocumentRules::of::<ShippingMethod>(),
    DocumentRules::of::<CheckoutRule>(),
    DocumentRules::of::<PostcodeRates>(),
    DocumentRules::of::<SkuPolicy>(),
    DocumentRules::of::<CheckoutSettings>(),
    DocumentRules::of::<QueuePlace>(),
    DocumentRules::of::<CustomerLevels>(),
    DocumentRules::of::<Customer>(),
    DocumentRules::of::<Cart>(),
    DocumentRules::of::<Subscriber>(),
    DocumentRules::of::<CustomerSession>(),
    DocumentRules::of::<Payment>(),
    DocumentRules::of::<Refund>(),
    DocumentRules::of::<RefundSettings>(),
    DocumentRules::of::<ProviderAccount>(),
    DocumentRules::of::<App>(),
    DocumentRules::of::<OwnPaymentMethod>(),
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
    DocumentRules::of::<StockShortfall>(),
    DocumentRules::of::<StockCheck>(),
    DocumentRules::of::<Aftersale>(),
    DocumentRules::of::<AftersaleSettings>(),
    DocumentRules::of::<Shortfall>(),
    DocumentRules::of::<OrderRevocation>(),
    DocumentRules::of::<WalletCredit>(),
    DocumentRules::of::<GiftCard>(),
    DocumentRules::of::<Reversal>(),
    DocumentRules::of::<PastOrder>(),
    DocumentRules::of::<FeedCursor>(),
    DocumentRules::of::<Annotation>(),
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
    DocumentRules::of::<ShippingReport>(),
    DocumentRules::of::<SignInSettings>(),
    DocumentRules::of::<StaffSettings>(),
    DocumentRules::of::<PayoutGuard>(),
    DocumentRules::of::<BalanceAdjustment>(),
    DocumentRules::of::<Page>(),
    DocumentRules::of::<PageLink>(),
    DocumentRules::of::<Translation>(),
    DocumentRules::of::<LanguageFile>(),
    DocumentRules::of::<OpeningSettings>(),
    DocumentRules::of::<ConsumerRules>(),
    DocumentRules::of::<ConsoleSettings>(),
    DocumentRules::of::<FrontEnd>(),
    DocumentRules::of::<ShopScript>(),
    DocumentRules::of::<ShopCss>(),
    DocumentRules::of::<TranslatedNames>(),
    DocumentRules::of::<AppliedCountry>(),
    DocumentRules::of::<MaintenancePlan>(),
    DocumentRules::of::<crate::time_leaps::TimeLeaps>(),
    DocumentRules::of::<OrderNumbering>(),
    DocumentRules::of::<InvoiceSettings>(),
    DocumentRules::of::<Invoice>(),
    DocumentRules::of::<InvoiceCounter>(),
    DocumentRules::of::<OrderBilling>(),
    DocumentRules::of::<VatCheck>(),
    DocumentRules::of::<ExceptionConsent>(),
    DocumentRules::of::<BulkChange>(),
    DocumentRules::of::<Manufacturer>(),
    DocumentRules::of::<OwnField>(),
    DocumentRules::of::<Redaction>(),
    DocumentRules::of::<Erasure>(),
    DocumentRules::of::<Review>(),
    DocumentRules::of::<ProductRating>(),
    DocumentRules::of::<ReviewSettings>(),
    DocumentRules::of::<Automation>(),
    DocumentRules::of::<AutomationRun>(),
];

/// The numbers of the first kinds, in the order in which the OpenAPI document has released them. Later
/// kinds follow by their numbers.
const RELEASED_ORDER: &[u16] = &[
    1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 26, 22, 23, 24, 25, 27, 28, 29, 30, 31,
    32, 34, 35, 36, 41, 43, 37, 38, 39, 40, 113, 114, 44, 45, 46, 47, 48, 96, 49, 50, 51, 52, 53, 54, 55, 56, 57, 58,
    59, 60, 61, 62, 63, 64, 65, 66, 67, 68, 69, 70, 71, 72, 73, 74, 105, 106, 107, 75, 76, 77, 78, 79, 80, 81, 82, 132,
    141, 83, 84, 85, 86, 87, 88, 89, 109, 110, 111, 90, 91, 92, 93, 94, 95, 102, 120, 121, 130,
];

static ALL: OnceLock<KindTable> = OnceLock::new();

struct KindTable {
    in_order: Vec<&'static DocumentRules>,
    by_number: Vec<Option<&'static DocumentRules>>,
}

impl KindTable {
    #[inline(never)]
    fn new(further: &[&'static [DocumentRules]]) -> Self {
        let mut by_number = Vec::new();
        for rules in further.iter().copied().flatten().chain(KINDS) {
            let number = usize::from(rules.kind.number);
            by_number.resize(by_number.len().max(number + 1), None);
            let earlier = by_number[number].replace(rules);
            assert!(earlier.is_none(), "two kinds of documents have the number {number}");
        }

        let released = RELEASED_ORDER.iter().filter_map(|number| *by_number.get(usize::from(*number))?);
        let later = by_number.iter().flatten().filter(|rules| !RELEASED_ORDER.contains(&rules.kind.number));
        Self { in_order: released.chain(later.copied()).collect(), by_number }
    }

    /// A shop without the API, as in the tests of lower crates, has only the kinds of this crate.
    fn current() -> &'static Self {
        static OWN: OnceLock<KindTable> = OnceLock::new();
        ALL.get().unwrap_or_else(|| OWN.get_or_init(|| Self::new(&[])))
    }
}

/// Sets the kinds of other crates for the whole process. Only the first call has an effect.
///
/// # Panics
/// Two kinds have the same number.
pub fn set_further_kinds(further: &[&'static [DocumentRules]]) {
    ALL.get_or_init(|| KindTable::new(further));
}

pub fn has_further_kinds() -> bool {
    ALL.get().is_some()
}

pub fn all_kinds() -> impl Iterator<Item = &'static DocumentRules> {
    KindTable::current().in_order.iter().copied()
}

/// The rules of one kind, for code that knows only its number.
pub struct DocumentRules {
    pub kind: DocumentKind,
    /// [`DocumentBody::SECRETS`]
    pub secrets: &'static [&'static str],
    /// [`DocumentBody::ENCRYPTED`]
    pub encrypted: &'static [&'static str],
    /// [`DocumentBody::LIMIT`]
    pub limit: Option<ListLimit>,
    /// [`DocumentBody::IS_BOOKKEEPING`]
    pub is_bookkeeping: bool,
    /// The schema of the content, including its secrets.
    pub schema: fn(&mut SchemaGenerator) -> Schema,
    pub(super) bytes_max: usize,
    pub(super) lists_max: usize,
    pub(super) is_removed_when_due: bool,
    pub(super) parse: fn(&str) -> serde_json::Result<Box<dyn AnyContent>>,
    pub(super) initial: fn() -> Option<Box<dyn AnyContent>>,
    referrers: fn(Uid) -> Vec<DocumentList>,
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
    /// Put the result into a `static`: the parser is then compiled in that crate, and those above reuse it.
    pub const fn of<T: DocumentBody>() -> Self {
        Self {
            kind: T::KIND,
            secrets: T::SECRETS,
            encrypted: T::ENCRYPTED,
            limit: T::LIMIT,
            is_bookkeeping: T::IS_BOOKKEEPING,
            schema: T::json_schema,
            bytes_max: T::BYTES_MAX,
            lists_max: T::LISTS_MAX,
            is_removed_when_due: T::IS_REMOVED_WHEN_DUE,
            parse: |text| Ok(Box::new(T::parse(text)?)),
            initial: || Some(Box::new(T::initial()?)),
            referrers: T::referrers,
        }
    }

    /// Returns the rules of a kind.
    pub fn find(kind: u16) -> Option<&'static Self> {
        *KindTable::current().by_number.get(usize::from(kind))?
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

    /// Returns the text form of an id of this kind.
    pub fn id_text(&self, id: Uid) -> String {
        format!("{}{id}", self.kind.id_prefix)
    }
}

/// Returns the feature level that a cluster must have to decide a request.
pub fn required_level(request: &DocumentRequest) -> u32 {
    DocumentRules::find(request.kind).map_or(DOCUMENTS_LEVEL, |rules| level_of(&rules.kind, &request.operation))
}

/// Returns the feature level that an operation on a document of this kind needs.
pub fn level_of(kind: &DocumentKind, operation: &DocumentOperation) -> u32 {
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
        Some((field, value)) if value.ends_with('*') => {
            items(field).filter_map(Value::as_str).any(|item| item.starts_with(value.trim_end_matches('*')))
        }
        Some((field, value)) => given[field] == value || items(field).any(|item| item == value),
        None if name.contains('/') => name.split_once('/').is_some_and(|(outer, field)| {
            items(outer).chain([&given[outer]]).any(|item| item.pointer(&format!("/{field}")).is_some())
        }),
        // An action without parameters is only its name.
        None => given.get(name).is_some() || given.as_str() == Some(name),
    };
    kind.additions.iter().filter(|(name, _)| has(name)).map(|(_, level)| *level).fold(least, u32::max)
}
