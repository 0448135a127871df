//! The own fields and the tax-free class that a file needs. They are added before its first product.

use std::sync::Arc;

use agora_actors::{ReadView, ShopRules, conditions::stored_variables};
use agora_api_base::{
    response::{problem::ApiResult, warnings::NameCheck},
    shared::conditions::check_expressions,
};
use agora_domain::{
    Uid,
    check::{Check, CheckedRule},
    document::{DocumentBody, DocumentRequest},
    fields::{DEFINITIONS_MAX, FIELDS_MAX, FieldOwner, OwnField, OwnFields},
    pricing::{TaxClass, TaxRate, TaxSettings},
};
use agora_files::{CellPlace, ProblemCode, ReadFile, UNTAXED_CLASS, Visibility};

use super::{
    categories,
    writer::{Done, ImportWriter, StepPlan, StoppedImport},
};

pub struct MissingSettings {
    /// Each has the number of its step.
    fields: Vec<(u64, OwnField)>,
    has_class: bool,
}

impl MissingSettings {
    /// Returns what the import adds. Reports it, and the values that the shop has no place for even then.
    pub fn find(file: &mut ReadFile, rules: &ShopRules, may_add: bool) -> Self {
        let mut all = rules.fields.clone();
        let fields = missing_fields(file, &mut all, may_add);
        file.catalogue.check_own_fields(&mut file.problems, &all);
        categories::check(file, &all);
        withhold_unasked(file, &all);

        let can_add_class = may_add && with_untaxed_class(TaxSettings::clone(&rules.pricing.set().tax)).is_some();
        let mut products = file.catalogue.products().take_while(|_| can_add_class);
        let untaxed = products.find(|product| product.tax_class.as_deref() == Some(UNTAXED_CLASS));
        if let Some(product) = &untaxed {
            let place = CellPlace { row: product.row, line: product.line, column: "Tax class", value: UNTAXED_CLASS };
            let message = "the shop gets this tax class with the rate 0, for all goods that the file calls tax-free";
            file.problems.keep(&place, ProblemCode::SettingAdded, message);
        }

        let has_class = untaxed.is_some();
        let is_unknown =
            |class: &str| NameCheck::TaxClass.is_unknown(rules, class) && !(has_class && class == UNTAXED_CLASS);
        file.catalogue.check_tax_classes(&mut file.problems, is_unknown);
        Self { fields, has_class }
    }

    /// # Errors
    /// The import fails if one is refused, because its goods would then be sold wrongly.
    pub async fn add(&self, writer: &ImportWriter) -> Result<(), StoppedImport> {
        let mut refusals = Vec::new();
        for (number, field) in &self.fields {
            refusals.extend(writer.write("field", *number, |view| plan_field(view, field).map(Ok)).await?.err());
        }
        if self.has_class {
            refusals.extend(writer.write("tax class", 0, |view| plan_class(view).map(Ok)).await?.err());
        }

        let Some(refusal) = refusals.first() else { return Ok(()) };
        Err(StoppedImport::Failed(format!("an own field or a tax class cannot be added: {}", refusal.message)))
    }
}

/// Returns the fields that can be added, and inserts them into `all`.
fn missing_fields(file: &mut ReadFile, all: &mut OwnFields, may_add: bool) -> Vec<(u64, OwnField)> {
    let mut needed = Vec::from_iter(file.catalogue.fields.values());
    needed.sort_by_key(|(_, place)| *place);

    // An expression can name a field that comes later.
    let mut named = all.clone();
    named.0.extend((0..).map(Uid).zip(needed.iter().map(|(field, _)| Arc::new(field.clone()))));

    let mut missing = Vec::new();
    for (number, (field, (row, line))) in (0_u64..).zip(needed) {
        if all.0.values().any(|known| known.key == field.key) {
            continue;
        }

        let mut check = Check::default();
        check.faults.extend(field.faults());
        check_expressions(&mut check, "", field, stored_variables(&named));
        let has_room = all.of(field.on).len() < FIELDS_MAX && all.0.len() < DEFINITIONS_MAX;
        let obstacle = match check.faults.first() {
            _ if !may_add => Some("that needs the permission settings:write, and a finished upgrade".to_owned()),
            _ if field.fee_sku_id.is_some() => Some("its fee is a SKU of the other shop: define it again".to_owned()),
            Some(fault) => Some(format!("{} {}", fault.pointer, fault.message)),
            None => (!has_room).then(|| "the shop has too many".to_owned()),
        };

        let place = CellPlace { row: *row, line: *line, column: "Own field", value: &field.label };
        if let Some(obstacle) = obstacle {
            file.problems.change(&place, ProblemCode::SettingMissing, format!("the field cannot be added: {obstacle}"));
        } else {
            file.problems.keep(&place, ProblemCode::SettingAdded, format!("the shop gets the own field {}", field.key));
            all.0.insert(Uid(number.into()), Arc::new(field.clone()));
            missing.push((number, field.clone()));
        }
    }
    missing
}

/// Makes drafts of the products whose buyers would not be asked for a required input.
fn withhold_unasked(file: &mut ReadFile, all: &OwnFields) {
    let asked = all.keys(&[FieldOwner::Line]);
    let inputs = file.catalogue.fields.values().map(|(field, _)| field);
    let unasked = Vec::from_iter(inputs.filter(|field| field.required && !asked.contains(&field.key)));
    if unasked.is_empty() {
        return;
    }

    for compact in &mut file.catalogue.products {
        let product = compact.unpack();
        let field = unasked.iter().find(|field| product.tags.contains(&field.key));
        if let Some(field) = field.filter(|_| product.status == Visibility::Active) {
            compact.open().status = Visibility::Draft;
            let place = CellPlace { row: product.row, line: product.line, column: "Own field", value: &field.label };
            file.problems.change(
                &place,
                ProblemCode::SettingMissing,
                "buyers would not be asked for it: the product becomes a draft",
            );
        }
    }
}

/// Returns `None` if the settings have the class already, or no room for it.
fn with_untaxed_class(mut tax: TaxSettings) -> Option<TaxSettings> {
    // A rate without a place applies in every country.
    tax.classes.push(TaxClass {
        code: UNTAXED_CLASS.to_owned(),
        rates: vec![TaxRate::default()],
        ..TaxClass::default()
    });
    tax.faults().is_empty().then_some(tax)
}

fn plan_class(view: &ReadView) -> ApiResult<StepPlan> {
    let id = TaxSettings::KIND.only_id();
    let stored = view.stored::<TaxSettings>(id)?;
    let if_version = stored.as_ref().map(|stored| stored.version);
    let tax = stored.map(|stored| stored.content).unwrap_or_default();
    let Some(tax) = with_untaxed_class(tax) else { return Ok(StepPlan::Nothing) };
    Ok(StepPlan::write(DocumentRequest::put(id, &tax).if_version(if_version), Done::Changed))
}

fn plan_field(view: &ReadView, field: &OwnField) -> ApiResult<StepPlan> {
    if view.document_by_code::<OwnField>(&field.key)?.is_some() {
        return Ok(StepPlan::Nothing);
    }

    Ok(StepPlan::write(DocumentRequest::create(field), Done::Created))
}
