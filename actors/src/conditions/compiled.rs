//! All expressions of a shop, parsed when its rules change.

use std::{
    collections::BTreeMap,
    sync::{Arc, atomic::Ordering},
};

use agora_domain::{
    Currency, Uid,
    fields::{FieldValues, OwnField, OwnFields},
    money::AMOUNT_MINOR_MAX,
    pricing::{CheckoutRule, RuleAudience, RuleSet, RuleStatus},
};

use super::{
    expression::{Datum, Expression},
    goods::GoodsFacts,
    variables::{ConditionPlace, ConditionVariable, VariableGroup, VariableSource, stored_variables},
};

#[derive(Default)]
pub struct ShopConditions {
    variables: Vec<ConditionVariable>,
    /// The conditions of all that is active, by their text.
    active: BTreeMap<String, Arc<Expression>>,
    /// Those of automations. No quote evaluates them.
    automated: BTreeMap<String, Arc<Expression>>,
    /// By the key of the field, and then by currency.
    surcharges: BTreeMap<String, BTreeMap<String, Expression>>,
    /// The active ones, oldest first.
    pub(crate) rules: Vec<(Arc<CheckoutRule>, Arc<Expression>)>,
    pub(crate) time_zone: String,
    /// Whether a checkout rule applies to the orders of programs.
    pub(crate) binds_programs: bool,
    /// Whether a promotion is for first or later orders, or for buyers who are signed in.
    pub rewards_sign_in: bool,
    /// Whether a rule or a shipping method depends on earlier orders, which a guest cannot show.
    pub needs_history: bool,
    pub reads_address: bool,
    /// Also true for a country or a region, which a postcode can decide.
    pub reads_postcode: bool,
    /// Whether a rule or a shipping method reads it. A buyer gains no promotion by giving none.
    pub(crate) needs_address: bool,
    pub(crate) needs_postcode: bool,
    /// The regions that rules and shipping methods name. In their countries, a visitor must give one.
    pub regions: Vec<String>,
}

pub(super) fn parse_stored(source: &str, place: ConditionPlace, variables: &[ConditionVariable]) -> Expression {
    let failing = |_| Expression { source: source.into(), root: None, variables: Vec::new(), has_failed: false.into() };
    Expression::parse(source, place, variables).unwrap_or_else(failing)
}

impl ShopConditions {
    pub(crate) fn new(
        set: &RuleSet,
        rules: &BTreeMap<Uid, Arc<CheckoutRule>>,
        fields: &OwnFields,
        time_zone: String,
    ) -> Self {
        let mut all = Self { variables: stored_variables(fields), time_zone, ..Self::default() };
        for rule in rules.values().filter(|rule| rule.status == RuleStatus::Active) {
            let condition = all.activate(&rule.reject_if);
            all.rules.push((Arc::clone(rule), condition));
            all.binds_programs |= rule.applies_to == RuleAudience::All;
        }

        let methods = set.shipping_methods.values().filter(|method| method.status == RuleStatus::Active);
        for source in methods.flat_map(|method| &method.condition) {
            all.activate(source);
        }
        all.needs_address = all.reads_address;
        all.needs_postcode = all.active.values().any(|one| one.names(VariableSource::Postcode));
        all.needs_history = all.active.values().any(|one| one.names(VariableSource::IsNew));
        let named = all.active.values().flat_map(|one| &one.variables);
        all.regions =
            named.filter(|one| one.source == VariableSource::Region).flat_map(|one| &one.places).cloned().collect();

        let of_prices =
            set.promotions.values().filter(|one| one.status == RuleStatus::Active).map(|one| &one.condition);
        for source in of_prices.flatten() {
            let condition = all.activate(source);
            all.rewards_sign_in |= condition.names(VariableSource::IsNew) || condition.names(VariableSource::IsGuest);
        }

        let of_fields = fields.0.values().filter(|field| !field.archived).map(|field| &field.condition);
        for source in of_fields.flatten() {
            all.activate(source);
        }

        for field in fields.0.values().filter(|field| !field.surcharge.is_empty()) {
            let variables: Vec<_> = all.variables.iter().cloned().chain(ConditionVariable::own_value(field)).collect();
            let by_currency = all.surcharges.entry(field.key.clone()).or_default();
            for (currency, source) in &field.surcharge {
                by_currency.insert(currency.clone(), parse_stored(source, ConditionPlace::Surcharge, &variables));
            }
        }
        all
    }

    pub(crate) fn with_automated<'a>(mut self, sources: impl Iterator<Item = &'a String>) -> Self {
        self.automated = sources.map(|source| (source.clone(), self.get(source))).collect();
        self
    }

    pub(crate) fn without_expressions(&self) -> Self {
        Self { variables: self.variables.clone(), time_zone: self.time_zone.clone(), ..Self::default() }
    }

    fn activate(&mut self, source: &str) -> Arc<Expression> {
        let condition = self.get(source);
        self.reads_address |= condition.reads(&[VariableGroup::Address, VariableGroup::Street]);
        self.reads_postcode |= condition.reads(&[VariableGroup::Address]);
        self.active.insert(source.to_owned(), Arc::clone(&condition));
        condition
    }

    /// The condition of a draft or of an earlier version is parsed now. Its place was checked when it was saved.
    pub(crate) fn get(&self, source: &str) -> Arc<Expression> {
        let parse = || Arc::new(parse_stored(source, ConditionPlace::Automation, &self.variables));
        self.active.get(source).or_else(|| self.automated.get(source)).map_or_else(parse, Arc::clone)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.active.is_empty()
    }

    /// Returns the number of expressions that have failed on this node since the last change of a rule.
    pub fn failing(&self) -> usize {
        let all = self.active.values().map(Arc::as_ref).chain(self.surcharges.values().flat_map(BTreeMap::values));
        all.filter(|expression| expression.has_failed.load(Ordering::Relaxed)).count()
    }

    /// Whether a field of lines applies to these goods.
    pub fn asks(&self, field: &OwnField, goods: &GoodsFacts) -> bool {
        let Some(source) = &field.condition else { return true };
        let condition = self.get(source);
        condition.evaluate(&|variable| Ok(goods.read(variable))).is_ok_and(|value| value.is_true())
    }

    /// Returns what a field adds to one unit of a line with these `values`. `None` if it has no surcharge
    /// in the currency, or if that is no valid amount. A field without any surcharges adds 0.
    pub fn surcharge(
        &self,
        field: &OwnField,
        currency: Currency,
        goods: &GoodsFacts,
        values: &FieldValues,
    ) -> Option<i64> {
        let Some(by_currency) = self.surcharges.get(&field.key) else { return Some(0) };
        let amount = by_currency.get(currency.as_str())?.evaluate(&|variable| match variable.group {
            VariableGroup::Goods => Ok(goods.read(variable)),
            _ => Ok(Datum::of_field(values.get(&variable.key), variable.kind)),
        });

        let Ok(Datum::Integer(minor)) = amount else { return None };
        (0..=AMOUNT_MINOR_MAX).contains(&minor).then_some(minor)
    }
}
