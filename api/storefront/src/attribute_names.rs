//! Translates the English names that imports give to attributes.

use std::sync::Arc;

use agora_api_base::response::problem::ApiResult;
use agora_domain::fields::FIELD_PREFIX;
use agora_language::{Language, TextArea};
use agora_views::products::PropertyCount;

use crate::{own_words, rows::StoreRows, shop_words::ShopWords, visit::Visit};

pub struct AttributeNames {
    texts: Arc<Language>,
    words: Option<Arc<ShopWords>>,
}

impl AttributeNames {
    pub fn of_visit(visit: &Visit) -> Self {
        Self { texts: Arc::clone(&visit.texts), words: visit.words.get().cloned() }
    }

    pub fn of_rows(rows: &StoreRows) -> ApiResult<Self> {
        let texts = Arc::clone(rows.api.languages().get(rows.language));
        let words = own_words::parsed(&rows.api, rows.language, &rows.offers.rules.languages, Some(rows))?;
        Ok(Self { texts, words })
    }

    pub fn shown<'a>(&'a self, name: &'a str) -> &'a str {
        match name {
            "Vendor" => self.say("Vendor"),
            "Brand" => self.say("Brand"),
            "Type" => self.say("Type"),
            "Product Category" | "Product category" => self.say("Product category"),
            "Weight" => self.say("Weight"),
            _ => name,
        }
    }

    /// Returns the title of a filter. An own field keeps the label that the merchant has given it.
    pub fn title<'a>(&'a self, property: &'a PropertyCount) -> &'a str {
        if property.filter.starts_with(FIELD_PREFIX) { &property.name } else { self.shown(&property.name) }
    }

    fn say(&self, key: &'static str) -> &str {
        let own = self.words.as_ref().and_then(|words| words.texts.get(key));
        own.map_or_else(|| self.texts.text(TextArea::Storefront, key), String::as_str)
    }
}
