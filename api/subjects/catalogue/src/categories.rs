//! `/categories`: the tree of product categories.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, FieldChanges},
    endpoint::{Call, Endpoint},
    request::{
        check::Check,
        cursor::Cursor,
        fields::{nullable, present, required},
        headers::Reading,
        query::Query,
    },
    response::{
        page::{self, PageView},
        problem::{ApiResult, Code, Problem, Success},
        reply::Reply,
        schema::{about, body, id, label, list, object, of, one_of, or_null, string, text, time},
    },
};
use agora_domain::{
    Document, Uid,
    catalogue::{Category, CategoryAction, CategoryStatus, DESCRIPTION_CHARS_MAX, SCHEDULE_MAX, ScheduledStatus},
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId, ListKey},
    id::PrefixedId,
    people::Permission,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::product_bodies::PictureBody;

type CategoryId = DocumentId<Category>;

const PATH: &str = "/api/v2/categories";
const ONE: &str = "/api/v2/categories/{category_id}";
const TREE: &str = "categories in tree order";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        documents::create(PATH, "createCategory", NewCategory::into_body)
            .needs(Permission::CatalogWrite)
            .about("Creates a category, at the top or below another one.")
            .takes("NewCategory")
            .makes("Category"),
        documents::list::<Category>(PATH, "listCategories", selected)
            .needs(Permission::CatalogRead)
            .for_one_account()
            .about("Lists all categories, or those directly below `parent_id`, oldest first.")
            .reads(&["parent_id", "limit", "cursor"])
            .describes(parameter)
            .gives("CategoryPage"),
        // Before the endpoints of one category, whose paths also match this one.
        Endpoint::get("/api/v2/categories/tree", Access::Shop, "listCategoryTree", tree)
            .needs(Permission::CatalogRead)
            .for_one_account()
            .about(
                "Lists the whole tree, or everything below `root_id`: each category directly after its parent or after \
                 what is below its older siblings.",
            )
            .reads(&["root_id", "limit", "cursor"])
            .describes(parameter)
            .gives("CategoryTreePage"),
        documents::read::<Category>(ONE, "getCategory")
            .needs(Permission::CatalogRead)
            .for_one_account()
            .about("Returns a category.")
            .gives("Category"),
        documents::patch::<Category, _>(ONE, "changeCategory", CategoryPatch::into_changes)
            .needs(Permission::CatalogWrite)
            .about("Changes some fields of a category, if `If-Match` names its version.")
            .takes("CategoryPatch")
            .gives("Category"),
        documents::perform::<Category, _>(
            "/api/v2/categories/{category_id}/move",
            "moveCategory",
            CategoryMove::into_action,
        )
        .needs(Permission::CatalogWrite)
        .about("Moves a category with everything below it. It cannot be moved below itself.")
        .takes("CategoryMove")
        .gives("Category"),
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

pub fn schemas() -> Value {
    let picture = || ("picture?", or_null(of("ProductPicture")));
    let description = || ("description?", text(DESCRIPTION_CHARS_MAX));
    let mut patch = body([
        ("name?", label(NAME_CHARS_MAX)),
        ("status?", of("CategoryStatus")),
        ("schedule?", schedule()),
        description(),
        picture(),
    ]);
    patch["minProperties"] = 1.into();
    let fields = || {
        object([
            ("name", string()),
            ("parent_id", parent()),
            ("status", of("CategoryStatus")),
            ("schedule", list("ScheduledStatus")),
            ("description?", string()),
            ("picture?", of("ProductPicture")),
        ])
    };
    let mut in_tree = documents::schema::<Category>(fields());
    in_tree["properties"]["depth"] = json!({"type": "integer", "minimum": 1, "description": "1 for the first level."});
    if let Some(required) = in_tree["required"].as_array_mut() {
        required.push("depth".into());
    }
    json!({
        "NewCategory": body([
            ("name", label(NAME_CHARS_MAX)),
            ("parent_id?", parent()),
            ("status?", of("CategoryStatus")),
            ("schedule?", schedule()),
            description(),
            picture(),
        ]),
        "CategoryPatch": patch,
        "CategoryMove": body([("parent_id", parent())]),
        "CategoryStatus": one_of(&["ACTIVE", "HIDDEN"]),
        "ScheduledStatus": body([("at", time()), ("status", of("CategoryStatus"))]),
        "Category": documents::schema::<Category>(fields()),
        "CategoryPage": page::schema("Category"),
        "CategoryInTree": in_tree,
        "CategoryTreePage": page::schema("CategoryInTree"),
    })
}

fn parent() -> Value {
    let mut parent = id(Category::KIND.id_prefix);
    parent["type"] = json!(["string", "null"]);
    parent["description"] = "null: at the top.".into();
    parent
}

fn schedule() -> Value {
    let mut schedule = list("ScheduledStatus");
    schedule["maxItems"] = SCHEDULE_MAX.into();
    schedule["description"] = "Times at which the status changes, each a different one.".into();
    schedule
}

/// `POST /categories`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct NewCategory {
    name: String,
    parent_id: Option<String>,
    #[serde(default, deserialize_with = "present")]
    status: Option<CategoryStatus>,
    #[serde(default, deserialize_with = "present")]
    schedule: Option<Vec<NewScheduledStatus>>,
    #[serde(default, deserialize_with = "present")]
    description: Option<String>,
    picture: Option<PictureBody>,
}

/// `PATCH /categories/{category_id}`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct CategoryPatch {
    #[serde(default, deserialize_with = "present")]
    name: Option<String>,
    #[serde(default, deserialize_with = "present")]
    status: Option<CategoryStatus>,
    #[serde(default, deserialize_with = "present")]
    schedule: Option<Vec<NewScheduledStatus>>,
    #[serde(default, deserialize_with = "present")]
    description: Option<String>,
    /// `null` removes it.
    #[serde(default, deserialize_with = "nullable")]
    picture: Option<Option<PictureBody>>,
}

/// `POST /categories/{category_id}/move`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct CategoryMove {
    /// `null` moves the category to the top. It must not be missing, because that could be a
    /// mistake.
    #[serde(deserialize_with = "required")]
    parent_id: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct NewScheduledStatus {
    at: String,
    status: CategoryStatus,
}

impl NewCategory {
    /// # Errors
    /// 400 with all errors of the body.
    fn into_body(self) -> ApiResult<Category> {
        let mut check = Check::default();
        let name = check.label(format_args!("/name"), &self.name, NAME_CHARS_MAX);
        let parent_id = self.parent_id.and_then(|parent| check.id(format_args!("/parent_id"), &parent));
        let status = self.status.unwrap_or(CategoryStatus::Active);
        let schedule = sorted(&mut check, self.schedule.unwrap_or_default());
        let description = self.description.map(|text| checked_description(&mut check, text)).unwrap_or_default();
        let picture = self.picture.map(|picture| picture.checked(&mut check, "/picture"));
        check.done(name.map(|name| Category { name, parent_id, status, schedule, description, picture }))
    }
}

impl CategoryPatch {
    /// # Errors
    /// 400 with all errors of the body.
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        changes.set("name", self.name.map(|name| check.label(format_args!("/name"), &name, NAME_CHARS_MAX)));
        changes.set("status", self.status);
        changes.set("schedule", self.schedule.map(|schedule| sorted(&mut check, schedule)));
        changes.set("description", self.description.map(|text| checked_description(&mut check, text)));
        let picture = self.picture.map(|given| given.map(|picture| picture.checked(&mut check, "/picture")));
        changes.set("picture", picture);
        changes.done(check)
    }
}

impl CategoryMove {
    /// # Errors
    /// 400 for an invalid id.
    fn into_action(self) -> ApiResult<CategoryAction> {
        let mut check = Check::default();
        let parent_id = self.parent_id.and_then(|parent| check.id(format_args!("/parent_id"), &parent));
        check.done(Some(CategoryAction::Move { parent_id }))
    }
}

fn checked_description(check: &mut Check, text: String) -> String {
    check.markdown(format_args!("/description"), text, DESCRIPTION_CHARS_MAX).unwrap_or_default()
}

/// Checks scheduled changes and sorts them by time.
fn sorted(check: &mut Check, schedule: Vec<NewScheduledStatus>) -> Vec<ScheduledStatus> {
    if schedule.len() > SCHEDULE_MAX {
        let (at, count) = (format_args!("/schedule"), schedule.len());
        check.wrong(at, "TOO_MANY", format_args!("must have at most {SCHEDULE_MAX} changes, has {count}"));
        return Vec::new();
    }
    let mut sorted: Vec<ScheduledStatus> = Vec::with_capacity(schedule.len());
    for (row, next) in schedule.iter().enumerate() {
        let Some(at) = check.timestamp(format_args!("/schedule/{row}/at"), &next.at) else { continue };
        if sorted.iter().any(|other| other.at == at) {
            check.wrong(format_args!("/schedule/{row}/at"), "DUPLICATE", format_args!("{at} is there twice"));
        }
        sorted.push(ScheduledStatus { at, status: next.status });
    }
    sorted.sort_unstable_by_key(|next| next.at);
    sorted
}

/// The list that `parent_id` selects.
fn selected(query: &Query<'_>) -> ApiResult<ListKey> {
    let parent = query.read("parent_id", "the id of a category, or null", |text| match text {
        "null" => Some(None),
        text => CategoryId::parse_prefixed(text).ok().map(Some),
    })?;
    Ok(parent.map_or(ListKey::ALL, Category::below))
}

#[derive(Serialize)]
struct InTree {
    #[serde(flatten)]
    category: DocumentView<Category>,
    depth: usize,
}

async fn tree(call: Call) -> ApiResult<Reply> {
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
    let body = PageView {
        data,
        has_more,
        next_cursor: last
            .filter(|_| has_more)
            .map(|after| call.api.cursors.seal(&name, Cursor { after, index: view.index() })),
        as_of_index: view.index(),
    };
    Ok(Reply::json(Success::Ok, &body).read(view.index(), view.staleness()))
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
