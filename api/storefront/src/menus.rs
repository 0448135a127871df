//! The links of a look as buyers see them: with their present addresses, and without those whose target
//! was deleted or is not published.

use agora_api_base::{
    kinds::{LinkTarget, MenuEntry},
    response::problem::ApiResult,
};
use agora_domain::{
    content::{LookText, Page},
    id::PrefixedId,
};
use minijinja::Value;

use crate::{
    rows::{CategoryId, StoreRows},
    themes::values,
    visit::Visit,
};

pub struct ShownLink {
    pub label: LookText,
    /// A path or a complete address. `None` for a heading or an announcement.
    pub address: Option<String>,
    pub category: Option<CategoryId>,
    pub children: Vec<ShownLink>,
}

impl ShownLink {
    pub fn new(name: &str, address: String) -> Self {
        let label = LookText([(LookText::DEFAULT.to_owned(), name.to_owned())].into());
        Self { label, address: Some(address), category: None, children: Vec::new() }
    }

    pub fn of_page(page: &Page) -> Self {
        let mut link = Self::new(&page.title, page.path());
        let translated = page.translations.iter().filter(|(_, texts)| !texts.title.trim().is_empty());
        link.label.0.extend(translated.map(|(tag, texts)| (tag.clone(), texts.title.clone())));
        link
    }

    /// Returns a link with the name of its target, or `None` if buyers cannot open it.
    pub fn of_target(rows: &StoreRows, target: &LinkTarget) -> ApiResult<Option<Self>> {
        Ok(match target {
            LinkTarget::Page(id) => rows.view().published_page(id.uid())?.as_ref().map(Self::of_page),
            LinkTarget::Category(id) => {
                let category = rows.category_path(*id)?.and_then(|mut path| path.pop());
                category.map(|one| Self { category: Some(*id), ..Self::new(&one.name, one.path()) })
            }
            LinkTarget::Product(id) => rows.product_link(*id)?.map(|(title, path)| Self::new(&title, path)),
            LinkTarget::Web(link) => Some(Self::new("", link.encoded())),
        })
    }

    /// Omits the children.
    pub fn of_entry(rows: &StoreRows, entry: &MenuEntry) -> ApiResult<Option<Self>> {
        let Some(target) = entry.link.as_deref().and_then(LinkTarget::parse) else { return Ok(None) };
        let link = Self::of_target(rows, &target)?;
        Ok(link.map(|link| Self { label: entry.label.clone().unwrap_or(link.label), ..link }))
    }

    /// Returns the label of an entry without its link.
    pub fn heading(entry: &MenuEntry) -> Option<Self> {
        entry.label.clone().map(|label| Self { label, address: None, category: None, children: Vec::new() })
    }

    /// Children outlast the target of their parent: they stay below its label, or else take its place.
    pub fn menu(rows: &StoreRows, entries: &[MenuEntry]) -> ApiResult<Vec<Self>> {
        let mut links = Vec::new();
        for entry in entries {
            let children = Self::menu(rows, &entry.children)?;
            match Self::of_entry(rows, entry)?.or_else(|| Self::heading(entry).filter(|_| !children.is_empty())) {
                Some(link) => links.push(Self { children, ..link }),
                None => links.extend(children),
            }
        }
        Ok(links)
    }

    pub fn href(&self, visit: &Visit) -> Option<String> {
        let is_plain_path = |address: &str| address.starts_with('/') && !address.contains(['?', '#']);
        self.address.as_deref().map(|to| if is_plain_path(to) { visit.link(to, &[]) } else { to.to_owned() })
    }

    /// Returns the link for a template. `path` and `category` are those of the page.
    pub fn value(&self, visit: &Visit, path: Option<&str>, category: Option<CategoryId>) -> Value {
        let is_current =
            (path.is_some() && self.address.as_deref() == path) || (category.is_some() && self.category == category);
        let children = self.children.iter().map(|child| child.value(visit, path, category)).collect();
        values::link(self.label.in_language(visit.language), self.href(visit), is_current, children)
    }
}
