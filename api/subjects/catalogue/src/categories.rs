//! `/categories`: the tree of product categories.

use std::{collections::BTreeSet, fmt};

use agora_actors::{
    ReadView,
    conditions::{ConditionPlace, condition_variables},
};
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, write_expected},
    endpoint::{Call, Endpoint, JsonBody, Valid},
    request::{
        check::Check,
        checked_body::{Patch, ValidFields, apply, valid},
        cursor::Cursor,
        fields::required,
        headers::{Expected, Reading},
        inputs::{GivenId, GivenTime, Label, List, Markdown, Omittable, Plain, Unchecked},
        query::Query,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code, Problem},
        schema::{about, id, string},
        typed::{Created, Json},
    },
    shared::{conditions::read_expression, own_fields::check_values},
};
use agora_domain::{
    Document, ErrorText, Uid,
    catalogue::{
        CONDITIONAL_CATEGORIES_MAX, Category, CategoryAction, CategoryStatus, DESCRIPTION_CHARS_MAX,
        ORDERED_PRODUCTS_MAX, Product, SCHEDULE_MAX, ScheduledStatus, SortedProductId,
    },
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId, DocumentRequest, ListKey},
    fields::{FieldValues, GivenValues},
    id::PrefixedId,
    people::Permission,
    pricing::CONDITION_CHARS_MAX,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{own_fields::check_category, product_bodies::PictureBody};

type CategoryId = DocumentId<Category>;

const PATH: &str = "/api/v2/categories";
const ONE: &str = "/api/v2/categories/{category_id}";
const TREE: &str = "categories in tree order";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createCategory", create)
            .needs(Permission::CatalogWrite)
            .about("Creates a category, at the top or below another one."),
        documents::list::<Category>(PATH, "listCategories", selected)
            .needs(Permission::CatalogRead)
            .for_one_account()
            .about("Lists all categories, or those directly below `parent_id`, oldest first.")
            .reads(&["parent_id", "limit", "cursor"])
            .describes(parameter),
        // Before the endpoints of one category, whose paths also match this one.
        Endpoint::get("/api/v2/categories/tree", Access::Shop, "listCategoryTree", tree)
            .needs(Permission::CatalogRead)
            .for_one_account()
            .about(
                "Lists the whole tree, or everything below `root_id`: each category directly after its parent or after \
                 what is below its older siblings.",
            )
            .reads(&["root_id", "limit", "cursor"])
            .describes(parameter),
        documents::read::<Category>(ONE, "getCategory")
            .needs(Permission::CatalogRead)
            .for_one_account()
            .about("Returns a category."),
        Endpoint::write(Method::PATCH, ONE, "changeCategory", patch)
            .needs(Permission::CatalogWrite)
            .about("Changes some fields of a category, if `If-Match` names its version."),
        documents::perform::<Category, CategoryMove>(
            "/api/v2/categories/{category_id}/move",
            "moveCategory",
            |given| CategoryAction::Move { parent_id: given.parent_id },
        )
        .needs(Permission::CatalogWrite)
        .about("Moves a category with everything below it. It cannot be moved below itself."),
        documents::delete::<Category>(ONE, "deleteCategory")
            .needs(Permission::CatalogWrite)
            .about("Deletes a category that has no subcategories, if `If-Match` names its version."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "parent_id" => about(string(), "Id of the category above the listed ones, or `null` for those at the top."),
        "root_id" => {
            about(id(Category::KIND.id_prefix), "The category above the listed ones. Default: the whole tree.")
        }
        _ => return None,
    })
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewCategory {
    name: Label<NAME_CHARS_MAX>,
    parent_id: Option<GivenId<CategoryId>>,
    #[serde(default)]
    status: Omittable<Plain<CategoryStatus>>,
    /// Times at which the status changes, each a different one.
    #[serde(default)]
    schedule: NewSchedule,
    #[serde(default)]
    description: Markdown<DESCRIPTION_CHARS_MAX>,
    picture: Option<PictureBody>,
    /// The values of own fields, by their keys.
    fields: Option<Plain<GivenValues>>,
    #[schemars(length(max = CONDITION_CHARS_MAX))]
    condition: Option<Plain<String>>,
    #[serde(default)]
    product_order: Omittable<NewProductOrder>,
}

#[apply(Patch)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("minProperties" = 1))]
struct CategoryPatch {
    name: Omittable<Label<NAME_CHARS_MAX>>,
    status: Omittable<Plain<CategoryStatus>>,
    /// Times at which the status changes, each a different one.
    schedule: Omittable<NewSchedule>,
    description: Omittable<Markdown<DESCRIPTION_CHARS_MAX>>,
    picture: Omittable<Option<PictureBody>>,
    /// Values of own fields, by their keys. Those that are not named stay, and null removes one.
    fields: ChangedValues,
    #[schemars(length(max = CONDITION_CHARS_MAX))]
    condition: Omittable<Plain<Option<String>>>,
    product_order: Omittable<NewProductOrder>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("required" = ["parent_id"]))]
struct CategoryMove {
    /// Null moves the category to the top. It must not be missing, because that could be a mistake.
    #[serde(deserialize_with = "required")]
    parent_id: Option<GivenId<CategoryId>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ScheduledStatus")]
struct NewScheduledStatus {
    at: GivenTime,
    status: CategoryStatus,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
struct NewSchedule(List<NewScheduledStatus, SCHEDULE_MAX>);

impl Unchecked for NewSchedule {
    type Valid = Vec<ScheduledStatus>;

    /// Checks scheduled changes and sorts them by time.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Vec<ScheduledStatus>> {
        let List(schedule) = self.0;
        if schedule.len() > SCHEDULE_MAX {
            let message = ErrorText::new("must have at most {max} changes, has {count}");
            check.wrong(at, "TOO_MANY", message.with("max", SCHEDULE_MAX).with("count", schedule.len()));
            return None;
        }
        let mut sorted: Vec<ScheduledStatus> = Vec::with_capacity(schedule.len());
        for (row, next) in schedule.into_iter().enumerate() {
            let Some(time) = check.read(format_args!("{at}/{row}/at"), next.at) else { continue };
            if sorted.iter().any(|other| other.at == time) {
                let message = ErrorText::new("{at} is there twice").with("at", time);
                check.wrong(format_args!("{at}/{row}/at"), "DUPLICATE", message);
            }
            sorted.push(ScheduledStatus { at: time, status: next.status });
        }
        sorted.sort_unstable_by_key(|next| next.at);
        Some(sorted)
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
struct NewProductOrder(List<GivenId<DocumentId<Product>>, ORDERED_PRODUCTS_MAX>);

impl Unchecked for NewProductOrder {
    type Valid = Vec<SortedProductId>;

    /// A product that is named twice keeps its first place.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Vec<SortedProductId>> {
        let ids = check.read(at, self.0)?;
        let mut seen = BTreeSet::new();
        Some(ids.into_iter().map(PrefixedId::uid).filter(|id| seen.insert(*id)).map(SortedProductId::from).collect())
    }
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
struct ChangedValues(GivenValues);

impl Unchecked for ChangedValues {
    type Valid = Option<Value>;

    /// The values depend on the shop's own fields, so [`check_category`] checks them.
    fn check(self, _: &mut Check, _: fmt::Arguments<'_>) -> Option<Option<Value>> {
        Some(self.0.patch().map(|patch| json!(patch)))
    }
}

async fn create(call: Call, Valid(given): Valid<NewCategory>) -> ApiResult<Created<DocumentView<Category>>> {
    let values = given.fields.unwrap_or_default();
    check_category(&call, None, &values).await?;
    check_condition(&call, None, given.condition.clone()).await?;

    let request = DocumentRequest::create(&Category {
        name: given.name,
        parent_id: given.parent_id,
        status: given.status.unwrap_or(CategoryStatus::Active),
        schedule: given.schedule,
        description: given.description,
        picture: given.picture,
        fields: values.applied_to(FieldValues::new()),
        condition: given.condition,
        product_order: given.product_order.unwrap_or_default(),
    });
    documents::created(&call.write(request).await?, PATH)
}

async fn patch(
    call: Call,
    id: CategoryId,
    expected: Expected,
    JsonBody(given): JsonBody<CategoryPatch>,
) -> ApiResult<Json<DocumentView<Category>>> {
    let values = given.fields.0.clone();
    let condition = given.condition.0.clone().and_then(|Plain(source)| source);
    let request = DocumentRequest::patch::<Category>(id.uid(), &valid(given)?);
    check_category(&call, Some(id.uid()), &values).await?;
    check_condition(&call, Some(id), condition).await?;

    documents::shown(&write_expected(&call, None, request, Some(&expected)).await?)
}

async fn check_condition(call: &Call, id: Option<CategoryId>, source: Option<String>) -> ApiResult<()> {
    let Some(source) = source else { return Ok(()) };

    check_values(call, &|fields, rows, check| {
        read_expression(check, "/condition", &source, ConditionPlace::Category, &condition_variables(fields));

        let conditional = rows.document_ids::<Category>(Category::CONDITIONAL, None, false);
        let ids = conditional.take(CONDITIONAL_CATEGORIES_MAX).collect::<Result<Vec<_>, _>>()?;
        let has_room = ids.len() < CONDITIONAL_CATEGORIES_MAX || id.is_some_and(|id| ids.contains(&id));
        if !has_room {
            let message = ErrorText::new("{max} categories have a condition already: remove one");
            check.wrong("/condition", "TOO_MANY", message.with("max", CONDITIONAL_CATEGORIES_MAX));
        }
        Ok(())
    })
    .await
}

/// The list that `parent_id` selects.
fn selected(query: &Query<'_>) -> ApiResult<ListKey> {
    let parent = query.read("parent_id", "the id of a category, or null", |text| match text {
        "null" => Some(None),
        text => CategoryId::parse_prefixed(text).ok().map(Some),
    })?;
    Ok(parent.map_or(ListKey::ALL, Category::below))
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CategoryInTree")]
struct InTree {
    #[serde(flatten)]
    category: DocumentView<Category>,
    /// 1 for the first level.
    depth: usize,
}

#[derive(Serialize, JsonSchema)]
struct CategoryTreePage {
    #[serde(flatten)]
    page: PageView<InTree>,
}

async fn tree(call: Call) -> ApiResult<Json<CategoryTreePage>> {
    let query = call.query()?;
    let limit = query.limit()?;
    let root = query.read("root_id", "the id of a category", |text| CategoryId::parse_prefixed(text).ok())?;
    let name = format!("{TREE} {root:?}");
    let cursor = call.cursor(&query, &name)?;
    let view = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let mut walk = TreeWalk { view: &view, root, path: Vec::new() };
    if let Some(cursor) = cursor {
        walk.resume(Uid(cursor.after).into())?;
    }
    let mut data = Vec::new();
    while data.len() < limit
        && let Some(category) = walk.next()?
    {
        data.push(InTree { category: DocumentView::new(&category, category.index)?, depth: walk.path.len() });
    }
    let last = walk.path.last().map(|last| last.uid().0);
    let has_more = data.len() == limit && walk.next()?.is_some();
    let page = PageView {
        data,
        has_more,
        next_cursor: last
            .filter(|_| has_more)
            .map(|after| call.api.cursors.seal(&name, Cursor { after, index: view.index() })),
        as_of_index: view.index(),
    };
    Ok(Json::new(&CategoryTreePage { page }).read(&view))
}

/// Visits each category before those below it.
struct TreeWalk<'a> {
    view: &'a ReadView,
    /// `None` for the whole tree.
    root: Option<CategoryId>,
    /// The last visited category and those above it, the topmost first, without the root.
    path: Vec<CategoryId>,
}

impl TreeWalk<'_> {
    /// Continues after a category that an earlier walk has visited.
    fn resume(&mut self, last: CategoryId) -> ApiResult<()> {
        let mut next = Some(last);
        while let Some(id) = next.filter(|id| Some(*id) != self.root) {
            let category = self.view.document(id)?.ok_or_else(moved)?;
            self.path.insert(0, id);
            next = category.read::<Category>()?.parent_id;
        }
        // A category that is no longer below the root was moved while the client read the pages.
        if next == self.root { Ok(()) } else { Err(moved()) }
    }

    fn next(&mut self) -> ApiResult<Option<Document>> {
        let mut parent = self.path.last().copied().or(self.root);
        let mut after = None;
        loop {
            let page = self.view.documents::<Category>(Category::below(parent), after, 1)?;
            if let Some(category) = page.items.into_iter().next() {
                self.path.push(category.id.into());
                return Ok(Some(category));
            }
            // Nothing is left below the parent: continue with its next sibling.
            let Some(done) = self.path.pop() else { return Ok(None) };
            after = Some(done.uid());
            parent = self.path.last().copied().or(self.root);
        }
    }
}

fn moved() -> Box<Problem> {
    let detail = "the last category of the previous page was deleted or moved: start again without a cursor";
    Problem::new(Code::CursorExpired, detail)
}
