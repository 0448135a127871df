//! The categories of imported products. Those that are missing in the shop are created first.

use std::collections::{BTreeSet, HashMap};

use agora_actors::{
    ReadView, Written, block_in_place,
    conditions::{ConditionPlace, stored_variables},
};
use agora_api_base::{
    request::fingerprint::fingerprint, response::problem::ApiResult, shared::conditions::read_expression,
};
use agora_domain::{
    Answer, Command, KeyRef, Uid,
    catalogue::{Category, CategoryStatus, DESCRIPTION_CHARS_MAX},
    check::Check,
    command::NAME_CHARS_MAX,
    document::{DocumentId, DocumentRequest},
    fields::{FieldOwner, FieldValues, OwnFields},
    id::PrefixedId,
};
use agora_files::{
    Catalogue, CellPlace, ImportedCategory, ImportedProduct, ProblemCode, ReadFile, category_levels, values_in_cells,
};

use super::{
    parts::step_key,
    writer::{ImportWriter, StoppedImport},
};

/// Number of categories that are read at a time.
const PAGE: usize = 200;

type CategoryId = DocumentId<Category>;

/// Ids of categories by their path in the file.
#[derive(Default)]
pub struct Categories(HashMap<String, CategoryId>);

impl Categories {
    /// Finds or creates the categories of a file. If one cannot be created, its products are
    /// in the category above it.
    ///
    /// # Errors
    /// [`StoppedImport`]
    pub async fn make(writer: &ImportWriter, catalogue: &Catalogue) -> Result<Self, StoppedImport> {
        let mut paths = BTreeSet::new();
        let mut hidden = BTreeSet::new();
        block_in_place(|| {
            for product in catalogue.products() {
                paths.extend(product.categories);
                hidden.extend(product.hidden_categories.iter().map(|path| category_levels(path)));
            }
        });

        let rules = writer.api.shop.rules()?;
        let categories = &catalogue.categories;
        let own_rows: HashMap<Vec<String>, &ImportedCategory> =
            categories.iter().map(|category| (category_levels(&category.path), category)).collect();
        let paths: Vec<&String> = categories.iter().map(|category| &category.path).chain(&paths).collect();
        let mut found: HashMap<String, CategoryId> = HashMap::new();
        // Subcategories by the id of their parent, which is 0 at the top.
        let mut below: HashMap<u128, HashMap<String, CategoryId>> = HashMap::new();
        for (number, path) in (0..).zip(paths) {
            let mut parent: Option<CategoryId> = None;
            let mut names = Vec::new();
            for (level, name) in (0..).zip(category_levels(path)) {
                names.push(name.clone());
                let siblings = match below.entry(parent.map_or(0, |parent| parent.uid().0)) {
                    std::collections::hash_map::Entry::Occupied(known) => known.into_mut(),
                    std::collections::hash_map::Entry::Vacant(place) => {
                        let view = writer.api.shop.read_local()?;
                        place.insert(subcategories(&view, parent)?)
                    }
                };
                let name: String = name.chars().take(NAME_CHARS_MAX).collect();
                let id = match siblings.get(&name) {
                    Some(id) => *id,
                    None => {
                        let row = own_rows.get(&names);
                        let is_hidden = row.map_or_else(|| hidden.contains(&names), |row| row.is_hidden);
                        let values =
                            row.map(|row| values_in_cells(&rules.fields, FieldOwner::Category, &row.field_cells));
                        let category = Category {
                            status: if is_hidden { CategoryStatus::Hidden } else { CategoryStatus::Active },
                            schedule: row.map(|row| row.schedule.clone()).unwrap_or_default(),
                            fields: values.unwrap_or_default().applied_to(FieldValues::new()),
                            description: row.map(|row| row.description.clone()).unwrap_or_default(),
                            ..Category::new(name.clone(), parent)
                        };
                        let Some(id) = create(writer, [number, level], &category).await? else { break };
                        siblings.insert(name, id);
                        id
                    }
                };
                parent = Some(id);
            }
            found.extend(parent.map(|id| (path.clone(), id)));
        }
        Ok(Self(found))
    }

    pub fn find(&self, path: &str) -> Option<Uid> {
        self.0.get(path).map(|id| id.uid())
    }

    /// Returns the ids of a product's categories.
    pub fn of(&self, product: &ImportedProduct) -> Vec<String> {
        product.categories.iter().filter_map(|path| self.0.get(path)).map(CategoryId::to_string).collect()
    }
}

/// Reports and removes the descriptions and conditions that no category can have.
pub fn check(file: &mut ReadFile, fields: &OwnFields) {
    let variables = stored_variables(fields);
    for category in &mut file.catalogue.categories {
        let mut check = Check::default();
        let description = std::mem::take(&mut category.description);
        category.description =
            check.long_text(format_args!("Description"), description, DESCRIPTION_CHARS_MAX).unwrap_or_default();
        category.condition.take_if(|source| {
            read_expression(&mut check, "Category condition", source, ConditionPlace::Category, &variables).is_none()
        });

        let (row, line) = category.place;
        for fault in check.faults {
            let place = CellPlace { row, line, column: &fault.pointer, value: &category.path };
            file.problems.change(&place, ProblemCode::NotSupported, format!("{}: it is left out", fault.message));
        }
    }
}

fn subcategories(view: &ReadView, parent: Option<CategoryId>) -> ApiResult<HashMap<String, CategoryId>> {
    let (mut found, mut after) = (HashMap::new(), None);
    loop {
        let page = view.documents::<Category>(Category::below(parent), after, PAGE)?;
        for document in &page.items {
            let category: Category = document.read()?;
            found.entry(category.name).or_insert(document.id.into());
            after = Some(document.id);
        }
        if !page.more {
            return Ok(found);
        }
    }
}

/// Returns `None` if the shop rejects the category.
async fn create(
    writer: &ImportWriter,
    numbers: [u64; 2],
    category: &Category,
) -> Result<Option<CategoryId>, StoppedImport> {
    let name = category.name.as_str();
    let command = Command::from(DocumentRequest::create(category));
    let hash = step_key(writer.import, "category", numbers);
    let key = KeyRef { hash, fingerprint: fingerprint(&command) };
    match writer.submit(key, command).await? {
        Ok(Written { answer: Answer::Document(document), .. }) => Ok(Some(document.id.into())),
        Ok(written) => {
            tracing::warn!(name, answer = ?written.answer, "the shop rejects a category of an import");
            Ok(None)
        }
        Err(error) => Err(StoppedImport::Failed(format!("the category {name} cannot be created: {error}"))),
    }
}
