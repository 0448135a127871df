//! The filters of a list: their form, which needs no script, and the chosen ones as links that remove them.

use std::collections::{BTreeMap, btree_map::Entry};

use agora_api_base::response::{price::price_text, problem::ApiResult};
use agora_domain::{Money, fields::FIELD_PREFIX};
use agora_views::products::{NumberRange, PropertyCount};
use maud::{Html, html};

use crate::{attribute_names::AttributeNames, list_choice::ListChoice, rows::StoreRows, tiles::TilePage, visit::Visit};

/// A list without properties needs more products than this to have a form.
const FEW_PRODUCTS: usize = 8;
/// Number of properties that are unfolded although nothing is chosen in them.
const UNFOLDED_MAX: usize = 3;

/// Translates the names and values of options and own fields. Their `filter` stays the same in all languages.
pub fn translate(rows: &StoreRows, properties: &mut [Vec<PropertyCount>]) -> ApiResult<()> {
    let mut translations = BTreeMap::new();
    for values in properties {
        let key = values.first().and_then(|one| one.name.strip_prefix(FIELD_PREFIX));
        let field = key.and_then(|key| rows.offers.rules.fields.filters().find(|field| field.key == key));
        if let Some(field) = field {
            for one in values.iter_mut() {
                field.label_in(rows.language.tag()).clone_into(&mut one.name);
                one.value = field.choice_in(&one.value, rows.language.tag()).to_owned();
            }
            continue;
        }

        let mut name = None;
        for one in values.iter_mut() {
            let translation = match translations.entry(one.product) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(place) => place.insert(rows.translation(one.product)?),
            };
            let Some(translation) = translation else { continue };
            name = name.or_else(|| translation.option_name(&one.name).cloned());
            let mut texts = translation.options.iter();
            if let Some(text) = texts.find(|text| text.option == one.name && text.value.as_ref() == Some(&one.value)) {
                one.value.clone_from(&text.text);
            }
        }
        if let Some(name) = name {
            values.iter_mut().for_each(|one| one.name.clone_from(&name));
        }
    }
    Ok(())
}

/// Returns the form of the list at `path`, and the links to its orders and chosen filters.
pub fn controls(visit: &Visit, path: &str, choice: &ListChoice<'_>, page: &TilePage) -> [Html; 2] {
    let has_many = page.count.is_some_and(|count| count > FEW_PRODUCTS);
    let has_form = choice.narrows() || has_many || !page.properties.is_empty();
    let links = html! {
        @if !page.tiles.is_empty() || choice.only_available { (choice.links(visit, path)) }
        @if choice.narrows() { (chosen(visit, path, choice, page)) }
    };
    [html! { @if has_form { (form(visit, path, choice, page)) } }, links]
}

fn counted<'a>(page: &'a TilePage, filter: &str) -> Option<&'a PropertyCount> {
    let filter = filter.to_lowercase();
    page.properties.iter().flatten().find(|one| one.is_chosen && one.filter.to_lowercase() == filter)
}

/// Returns the name that filters have for an integer field, such as `fields.blade_cm`.
fn range_name(values: &[PropertyCount]) -> Option<&str> {
    let first = values.first().filter(|one| one.number.is_some())?;
    first.filter.split(':').next()
}

/// Returns the range of a filter, if it is about the field with these values.
fn range_in(filter: &str, values: &[PropertyCount]) -> Option<NumberRange> {
    NumberRange::parse(filter.strip_prefix(range_name(values)?)?.strip_prefix(':')?)
}

/// Returns a chosen filter as buyers read it, if the form shows it.
fn described(names: &AttributeNames, page: &TilePage, filter: &str) -> Option<String> {
    let exact = counted(page, filter).map(|one| format!("{}: {}", names.title(one), one.value));
    exact.or_else(|| {
        page.properties.iter().find_map(|values| {
            let NumberRange { low, high } = range_in(filter, values)?;
            let ends = [low, high].map(|end| end.map(|number| number.to_string()));
            Some(format!("{}: {}", values.first()?.name, range_text(ends)?))
        })
    })
}

fn range_text(ends: [Option<String>; 2]) -> Option<String> {
    match ends {
        [Some(low), Some(high)] => Some(format!("{low} – {high}")),
        [Some(low), None] => Some(format!("≥ {low}")),
        [None, high] => high.map(|high| format!("≤ {high}")),
    }
}

/// Returns the inputs for an integer field. [`Visit::parameter`] makes one filter of the three.
fn range_inputs(visit: &Visit, choice: &ListChoice<'_>, values: &[PropertyCount]) -> Option<Html> {
    let name = range_name(values)?;
    let title = &values.first()?.name;
    let range = choice.filters.iter().find_map(|filter| range_in(filter, values)).unwrap_or_default();
    let labels = [visit.say("Minimum"), visit.say("Maximum")];

    Some(html! {
        fieldset {
            legend dir="auto" { (title) }
            input type="hidden" name="range" value=(name);
            @for (label, end) in labels.iter().zip([range.low, range.high]) {
                input.input type="number" name="range" value=[end] aria-label=(label) placeholder=(label);
            }
        }
    })
}

/// It has no position, so another filter leads to the first page.
fn form(visit: &Visit, path: &str, choice: &ListChoice<'_>, page: &TilePage) -> Html {
    let names = AttributeNames::of_visit(visit);
    let mut kept = choice.widened().parameters();
    kept.extend(visit.given_language().map(|language| ("lang", language.to_owned())));
    // A chosen value that no found product has stays until its link removes it.
    let uncounted = choice.filters.iter().filter(|filter| described(&names, page, filter).is_none());
    kept.extend(uncounted.map(|filter| ("filter", filter.clone())));
    let limits = [("price_min", visit.say("Minimum")), ("price_max", visit.say("Maximum"))];
    let lists = page.properties.iter().filter(|values| range_name(values).is_none());
    let ranges = page.properties.iter().filter_map(|values| range_inputs(visit, choice, values));
    html! {
        details #filters.filters {
            summary.btn { (visit.say("Filters")) }
            form action=(path) aria-label=(visit.say("Filters")) {
                @for (name, value) in &kept { input type="hidden" name=(name) value=(value); }
                @for (number, values) in lists.enumerate() {
                    @let name = values.first().map_or("", |one| names.title(one));
                    details open[number < UNFOLDED_MAX || values.iter().any(|one| one.is_chosen)] {
                        summary dir="auto" { (name) }
                        div role="group" aria-label=(name) {
                            @for one in values {
                                label {
                                    input type="checkbox" name="filter" value=(one.filter) checked[one.is_chosen];
                                    span dir="auto" { (one.value) }
                                    " " small { (one.count) }
                                }
                            }
                        }
                    }
                }
                @for inputs in ranges { (inputs) }
                fieldset {
                    legend { (visit.say("Price")) " (" (choice.currency.as_str()) ")" }
                    @for ((name, label), minor) in limits.iter().zip(choice.prices_minor) {
                        input.input name=(name) inputmode="decimal" maxlength="18" autocomplete="off"
                            value=[minor.map(|minor| choice.amount(minor))] aria-label=(label) placeholder=(label);
                    }
                }
                button.btn data-kind="main" { (visit.say("Show products")) }
            }
        }
    }
}

fn chosen(visit: &Visit, path: &str, choice: &ListChoice<'_>, page: &TilePage) -> Html {
    let names = AttributeNames::of_visit(visit);
    let uncounted = |filter: &str| match filter.split_once(':') {
        Some((name, value)) => format!("{}: {value}", names.shown(name)),
        None => filter.to_owned(),
    };

    let mut links: Vec<(String, ListChoice<'_>)> = Vec::new();
    for filter in &choice.filters {
        let name = described(&names, page, filter);
        let mut rest = choice.clone();
        rest.filters.retain(|other| other != filter);
        links.push((name.unwrap_or_else(|| uncounted(filter)), rest));
    }
    let price = |minor| price_text(Money::new(minor, choice.currency), Some(choice.currency), visit.formats);
    if let Some(range) = range_text(choice.prices_minor.map(|minor| minor.map(price))) {
        let mut rest = choice.clone();
        rest.prices_minor = [None; 2];
        links.push((range, rest));
    }
    html! {
        ul.chips.chosen {
            @for (name, rest) in &links {
                li {
                    a.btn rel="nofollow" dir="auto" href=(rest.link(visit, path, None))
                        aria-label=(visit.fill("Remove {name}", &[("name", name)])) { (name) " ×" }
                }
            }
            li {
                a.btn data-kind="quiet" rel="nofollow" href=(choice.widened().link(visit, path, None)) {
                    (visit.say("Remove all filters"))
                }
            }
        }
    }
}
