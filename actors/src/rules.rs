//! The rules of the shop, parsed once and kept in the memory of every node.
//!
//! Apply only notes which documents have changed. The next request that needs the rules reads
//! these documents again, so apply never waits for parsing.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
};

use agora_domain::{
    Change, Currency, Order, Uid,
    agents::{AgentSettings, CommissionSettings},
    automations::Automation,
    buyers::CustomerLevels,
    catalogue::{Category, PriceList},
    document::{DocumentBody, ListKey},
    fields::{OwnField, OwnFields},
    fulfilment::CarrierCode,
    id::PrefixedId,
    payments::ProviderAccount,
    pricing::{
        CheckoutRule, Coupon, CouponBatch, FlashSale, PricingRules, Promotion, RuleSet, ShippingMethod,
        ShippingTemplate, TaxSettings, TradeSettings, UnitPrices,
    },
    shop::{
        CheckoutSettings, ConsoleSettings, ConsumerRules, FrontEnd, GeneralSettings, LanguageFile, OfferedLanguages,
        OpeningSettings, Rounding, ShopCss, ShopLanguage, ShopScript, TranslatedNames, WebRules,
    },
    sku::LocationId,
    stock::{Location, SkuPolicies, SkuPolicy, StockSettings},
};
use agora_storage::{Result, rows::Rows};
use parking_lot::Mutex;

use crate::{
    conditions::{ParsedCategories, ShopConditions},
    read::ReadView,
};

/// Maximum number of changed rules that are noted. With more, all rules are read again.
const CHANGED_MAX: usize = 1_024;

/// The kinds of documents that [`ShopRules`] consist of.
const RULE_KINDS: &[u16] = &[
    GeneralSettings::KIND.number,
    TradeSettings::KIND.number,
    TaxSettings::KIND.number,
    PriceList::KIND.number,
    Promotion::KIND.number,
    CouponBatch::KIND.number,
    FlashSale::KIND.number,
    ShippingTemplate::KIND.number,
    ShippingMethod::KIND.number,
    CheckoutRule::KIND.number,
    Automation::KIND.number,
    OwnField::KIND.number,
    SkuPolicy::KIND.number,
    CheckoutSettings::KIND.number,
    OpeningSettings::KIND.number,
    ConsumerRules::KIND.number,
    ConsoleSettings::KIND.number,
    FrontEnd::KIND.number,
    ShopScript::KIND.number,
    ShopCss::KIND.number,
    TranslatedNames::KIND.number,
    CustomerLevels::KIND.number,
    CommissionSettings::KIND.number,
    StockSettings::KIND.number,
    Location::KIND.number,
    AgentSettings::KIND.number,
    ProviderAccount::KIND.number,
    // Only for the lock, because the settings name languages.
    LanguageFile::KIND.number,
];

pub(crate) fn is_rule(kind: u16) -> bool {
    RULE_KINDS.contains(&kind)
}

/// Everything that a merchant has decided about prices, limits, checkout and allocation.
#[derive(Clone)]
pub struct ShopRules {
    pub pricing: PricingRules,
    pub fields: OwnFields,
    checkout_rules: BTreeMap<Uid, Arc<CheckoutRule>>,
    pub automations: BTreeMap<Uid, Arc<Automation>>,
    pub conditions: Arc<ShopConditions>,
    /// Shared by all versions of the rules, so that changing a category does not stop orders.
    pub categories: Arc<ParsedCategories>,
    pub policies: Arc<SkuPolicies>,
    pub checkout: CheckoutSettings,
    pub opening: OpeningSettings,
    pub consumer: ConsumerRules,
    pub web: Arc<WebRules>,
    pub levels: CustomerLevels,
    /// Log index of the last change of the levels, so that a later order reads no history.
    pub(crate) levels_index: u64,
    pub commission: CommissionSettings,
    pub stock: StockSettings,
    pub agents: AgentSettings,
    /// All but the default location.
    pub locations: BTreeMap<LocationId, Arc<Location>>,
    pub(crate) provider_accounts: BTreeMap<Uid, Arc<ProviderAccount>>,
    pub is_set_up: bool,
    pub languages: OfferedLanguages,
    names: BTreeMap<Uid, Arc<TranslatedNames>>,
    /// Built for the first list that is shown, so that orders never wait for it.
    unit_prices: Arc<OnceLock<UnitPrices>>,
}

impl ShopRules {
    /// Returns a stored coupon with the extension of its batch.
    pub fn extended(&self, coupon: Coupon) -> Coupon {
        let batch = self.pricing.set().batches.get(&coupon.batch_id.uid());
        coupon.extended_by(batch.map(Arc::as_ref))
    }

    pub fn names_in(&self, language: ShopLanguage) -> &TranslatedNames {
        static NONE: TranslatedNames = TranslatedNames { names: BTreeMap::new() };
        self.names.get(&TranslatedNames::id_of(language)).map_or(&NONE, Arc::as_ref)
    }

    /// The first call reads all price lists, which takes long.
    pub fn unit_prices(&self) -> &UnitPrices {
        self.unit_prices.get_or_init(|| UnitPrices::new(&self.pricing))
    }

    /// Whether WeChat is told about the shipments of any mini program.
    pub fn reports_shipments(&self) -> bool {
        self.shipping_app_ids().next().is_some()
    }

    /// Returns the mini programs whose shipments are reported to WeChat.
    pub fn shipping_app_ids(&self) -> impl Iterator<Item = &str> {
        self.provider_accounts.values().flat_map(|account| &account.options.shipping_app_ids).map(String::as_str)
    }

    /// Returns the present carrier of an order's shipping method.
    pub fn carrier_of(&self, order: &Order) -> Option<CarrierCode> {
        self.pricing.set().shipping_methods.get(&order.bill()?.shipping.as_ref()?.method)?.carrier.parse().ok()
    }

    /// Returns any location, also the default one.
    pub fn location(&self, id: LocationId) -> Option<Location> {
        match id {
            LocationId::DEFAULT => Some(self.stock.default_location.clone().into()),
            _ => self.locations.get(&id).map(|location| Location::clone(location)),
        }
    }
}

/// The rules as of the last entry that this node has applied.
#[derive(Default)]
pub(crate) struct AppliedRules {
    /// The general settings in the node's configuration.
    defaults: GeneralSettings,
    /// Locked while rules are read, so that only one request does this work.
    parsed: Mutex<Option<ParsedRules>>,
    changes: Mutex<RuleChanges>,
    languages_index: AtomicU64,
    categories: Arc<ParsedCategories>,
}

struct ParsedRules {
    rules: Arc<ShopRules>,
    /// The [`RuleChanges::count`] that the rules include.
    changes: u64,
}

#[derive(Clone, Default)]
struct RuleChanges {
    /// Number of changes since the start of the node.
    count: u64,
    /// Log index of the last one.
    index: u64,
    /// The documents that must be read again; `None` for all.
    ids: Option<BTreeSet<Uid>>,
}

impl AppliedRules {
    pub(crate) fn new(defaults: GeneralSettings) -> Self {
        Self { defaults, ..Self::default() }
    }

    /// Notes the rules that the entry `index` has changed. Called when it is in the rows.
    pub(crate) fn applied(&self, index: u64, changes: &[Change]) {
        let kinds = [Category::KIND.number, OwnField::KIND.number];
        if changes.iter().any(|change| matches!(change, Change::Document(_, event) if kinds.contains(&event.kind()))) {
            self.categories.forget(index);
        }

        let rules = changes.iter().filter_map(|change| match change {
            Change::Document(id, event) if is_rule(event.kind()) => Some(*id),
            _ => None,
        });
        let rules: Vec<Uid> = rules.collect();
        if !rules.is_empty() {
            self.note(index, Some(rules));
            let kind = LanguageFile::KIND.number;
            let is_language = |change: &Change| matches!(change, Change::Document(_, event) if event.kind() == kind);
            if changes.iter().any(is_language) {
                self.languages_index.store(index, Ordering::Release);
            }
        }
    }

    /// Notes that all rows were replaced by those at `index`, for example by a snapshot.
    pub(crate) fn replaced(&self, index: u64) {
        self.note(index, None);
        self.categories.forget(index);
        self.languages_index.store(index, Ordering::Release);
    }

    pub(crate) fn languages_index(&self) -> u64 {
        self.languages_index.load(Ordering::Acquire)
    }

    fn note(&self, index: u64, changed: Option<Vec<Uid>>) {
        let mut changes = self.changes.lock();
        changes.count += 1;
        changes.index = index;
        match (&mut changes.ids, changed) {
            (Some(ids), Some(changed)) if ids.len() < CHANGED_MAX => ids.extend(changed),
            (ids, _) => *ids = None,
        }
    }

    /// Returns a number that grows whenever a change of a rule is applied.
    pub(crate) fn changes(&self) -> u64 {
        self.changes.lock().count
    }

    pub(crate) fn get(&self, rows: &dyn Rows) -> Result<Arc<ShopRules>> {
        let mut parsed = self.parsed.lock();
        let changes = self.changes.lock().clone();
        if let Some(current) = parsed.as_ref().filter(|parsed| parsed.changes == changes.count) {
            return Ok(Arc::clone(&current.rules));
        }
        let view = ReadView::of(rows)?;
        let before = parsed.as_ref().map(|parsed| parsed.rules.as_ref()).zip(changes.ids.as_ref());
        let rules = Arc::new(RuleLoader { view: &view, before }.all(&self.defaults, Arc::clone(&self.categories))?);
        // While a snapshot is installed, the caller may still have the rows that it replaces.
        if view.index() >= changes.index {
            *parsed = Some(ParsedRules { rules: Arc::clone(&rules), changes: changes.count });
            let mut latest = self.changes.lock();
            if latest.count == changes.count {
                latest.ids = Some(BTreeSet::new());
            }
        }
        Ok(rules)
    }
}

struct RuleLoader<'a> {
    view: &'a ReadView,
    /// The previous rules, and the documents that have changed since.
    before: Option<(&'a ShopRules, &'a BTreeSet<Uid>)>,
}

impl RuleLoader<'_> {
    fn all(&self, defaults: &GeneralSettings, categories: Arc<ParsedCategories>) -> Result<ShopRules> {
        let general = self.only::<GeneralSettings>()?.or(defaults);
        let set = RuleSet {
            currency: general.currency.unwrap_or(Currency::CNY),
            rounding: general.rounding.unwrap_or(Rounding::HalfEven),
            trade: self.only()?,
            tax: self.only()?,
            price_lists: self.many(|rules| &rules.pricing.set().price_lists)?,
            promotions: self.many(|rules| &rules.pricing.set().promotions)?,
            batches: self.many(|rules| &rules.pricing.set().batches)?,
            flash_sales: self.many(|rules| &rules.pricing.set().flash_sales)?,
            shipping_templates: self.many(|rules| &rules.pricing.set().shipping_templates)?,
            shipping_methods: self.many(|rules| &rules.pricing.set().shipping_methods)?,
        };
        let further = general.further_languages.as_deref();
        let languages = OfferedLanguages::new(general.language, further, &set.trade.country);
        let levels = self.view.document_of_kind(CustomerLevels::KIND.number, CustomerLevels::KIND.only_id())?;

        let fields = OwnFields(self.many(|rules| &rules.fields.0)?);
        let checkout_rules = self.many(|rules| &rules.checkout_rules)?;
        let time_zone = general.time_zone.clone().unwrap_or_else(|| "UTC".to_owned());
        let automations = self.many(|rules| &rules.automations)?;
        let conditions = ShopConditions::new(&set, &checkout_rules, &fields, time_zone)
            .with_automated(automations.values().flat_map(|automation| automation.conditions()));
        Ok(ShopRules {
            conditions: Arc::new(conditions),
            categories,
            automations,
            fields,
            checkout_rules,
            pricing: PricingRules::new(set),
            policies: Arc::new(self.many(|rules| rules.policies.as_ref())?),
            checkout: self.only()?,
            opening: self.only()?,
            consumer: self.only()?,
            web: Arc::new(self.web(general.public_url.clone())?),
            levels: self.only()?,
            levels_index: levels.map_or(0, |stored| stored.index),
            commission: self.only()?,
            stock: self.only()?,
            agents: self.only()?,
            locations: self.many(|rules| &rules.locations)?,
            provider_accounts: self.many(|rules| &rules.provider_accounts)?,
            is_set_up: general.set_up_at.is_some(),
            languages,
            names: self.many(|rules| &rules.names)?,
            unit_prices: Arc::default(),
        })
    }

    fn web(&self, public_url: Option<String>) -> Result<WebRules> {
        let console: ConsoleSettings = self.only()?;
        let shares_host = public_url.as_deref().is_some_and(|shop| console.is_at(shop));
        Ok(WebRules {
            public_url,
            console: if shares_host { ConsoleSettings::default() } else { console },
            front_end: self.only()?,
            css: self.only()?,
            scripts: self.many(|rules| &rules.web.scripts)?,
        })
    }

    fn only<T: DocumentBody + Default>(&self) -> Result<T> {
        Ok(self.view.content(T::KIND.only_id())?.unwrap_or_default())
    }

    fn many<K: From<Uid> + Ord + Clone, T: DocumentBody>(
        &self,
        of: impl Fn(&ShopRules) -> &BTreeMap<K, Arc<T>>,
    ) -> Result<BTreeMap<K, Arc<T>>> {
        let (mut all, ids) = match self.before {
            Some((rules, changed)) => (of(rules).clone(), changed.clone()),
            None => {
                let ids = self.view.document_ids::<T>(ListKey::ALL, None, false);
                (BTreeMap::new(), ids.map(|id| id.map(PrefixedId::uid)).collect::<Result<_>>()?)
            }
        };
        for id in ids {
            match self.view.content(id)? {
                Some(rule) => all.insert(id.into(), Arc::new(rule)),
                None => all.remove(&id.into()),
            };
        }
        Ok(all)
    }
}
