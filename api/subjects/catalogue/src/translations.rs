//! `/translations`: the texts of products and categories in other languages, and which need work.

use std::collections::BTreeSet;

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DeletedView, write_expected},
    endpoint::{Call, Endpoint, Later, SentBody},
    forms::{
        Form, NewBody, RuleWrite,
        replace::{self, ReplacedView},
    },
    request::{
        headers::{Expected, Reading},
        inputs::Markdown,
        parameters,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        schema::{self, about, one_of},
        typed::Json,
    },
};
use agora_domain::{
    Document, ErrorText, Uid,
    catalogue::{Category, DescriptionFormat, PRODUCT_TEXTS, Product, ProductTexts, Translation},
    check::Check,
    command::NAME_CHARS_MAX,
    document::{BODY_BYTES_MAX, DocumentBody, DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    people::Permission,
    shop::ShopLanguage,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

const ONE: &str = "/api/v2/translations/{object_id}/{language}";
const STATUSES: &[&str] = &["MISSING", "OUTDATED", "INCOMPLETE", "CURRENT"];
/// Fields of responses that a request may contain, so that a client can send back what it has read.
const IGNORED: [&str; 5] = ["object_id", "language", "status", "original", "warnings_digest"];
static FORM: Form<Translation> = Form::new(|translation, reader| Ok(checked(translation, reader.check)));

pub fn endpoints() -> Vec<Endpoint> {
    let endpoints = [
        Endpoint::get("/api/v2/translations/{language}", Access::Shop, "listTranslations", list)
            .needs(Permission::CatalogRead)
            .about("Lists all products or categories, newest first, with the state of their translation.")
            .reads(&["object", "status", "limit", "cursor"]),
        Endpoint::get(ONE, Access::Shop, "getTranslation", read)
            .needs(Permission::CatalogRead)
            .about("Returns a translation beside its original. One that is missing has the version 0."),
        Endpoint::write(Method::PUT, ONE, "replaceTranslation", put)
            .needs(Permission::CatalogWrite)
            .about("Creates or replaces a translation, if `If-Match` names its version."),
        Endpoint::write(Method::DELETE, ONE, "deleteTranslation", delete)
            .needs(Permission::CatalogWrite)
            .about("Deletes a translation, so that buyers see the original."),
    ];
    endpoints.map(|endpoint| endpoint.describes(parameter)).into()
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "object_id" => parameters::like("prd_01m7vzb9ad0000000100000005", "The id of a product or a category."),
        "language" => about(schema::language(), "The language of the translation."),
        "object" => about(one_of(&["product", "category"]), "What is listed. Default: `product`."),
        "status" => parameters::choices(STATUSES, "Selects by the state of the translation."),
        _ => return None,
    })
}

type TranslationView = ReplacedView<Translation, Option<BesideOriginal>>;

#[derive(Serialize, JsonSchema)]
struct BesideOriginal {
    /// The id of the product or category.
    object_id: String,
    /// The language of these texts.
    language: ShopLanguage,
    /// `OUTDATED` if the original has changed since; `INCOMPLETE` without the name, the description
    /// or the name of an option. Responses to writes omit it.
    #[schemars(extend("enum" = STATUSES))]
    status: &'static str,
    /// The present texts of the product or category. Responses to writes omit it.
    original: OriginalTexts,
}

#[derive(Serialize, JsonSchema)]
struct TranslationState {
    /// The id of the product or category.
    object_id: String,
    name: String,
    /// Null if buyers see the original's.
    translated_name: Option<String>,
    /// `OUTDATED` if the original has changed since; `INCOMPLETE` without the name, the description
    /// or the name of an option.
    #[schemars(extend("enum" = STATUSES))]
    status: &'static str,
}

/// Returns a translation without its empty texts.
pub fn checked(mut translation: Translation, check: &mut Check) -> Translation {
    let description = translation.description.take().filter(|text| !text.trim().is_empty());
    translation.description = description.and_then(|text| check.read("/description", Markdown::<BODY_BYTES_MAX>(text)));
    translation.safety_warnings = long_text(check, "safety_warnings", translation.safety_warnings.as_ref());
    for text in PRODUCT_TEXTS.iter().filter(|text| !text.is_one_line) {
        let value = long_text(check, text.name, text.translated.of(&translation));
        text.translated.set(&mut translation, value);
    }

    let lines = PRODUCT_TEXTS.iter().filter(|text| text.is_one_line);
    let lines = lines.map(|text| (text.name, text.translated.of(&translation)));
    for (name, line) in [("name", translation.name.as_ref())].into_iter().chain(lines) {
        if let Some(line) = line {
            check.label(format_args!("/{name}"), line, NAME_CHARS_MAX);
        }
    }

    let mut seen = BTreeSet::new();
    for (row, one) in translation.options.iter().enumerate() {
        for (field, text) in [("option", Some(&one.option)), ("value", one.value.as_ref()), ("text", Some(&one.text))] {
            if let Some(text) = text {
                check.label(format_args!("/options/{row}/{field}"), text, NAME_CHARS_MAX);
            }
        }
        if !seen.insert((one.option.clone(), one.value.clone())) {
            check.wrong(format_args!("/options/{row}"), "DUPLICATE", "is listed twice: remove one of them");
        }
    }
    translation
}

fn long_text(check: &mut Check, name: &str, text: Option<&String>) -> Option<String> {
    let text = text.filter(|text| !text.trim().is_empty())?;
    check.long_text(format_args!("/{name}"), text.clone(), BODY_BYTES_MAX)
}

/// The texts that can be translated.
#[derive(Serialize, JsonSchema)]
struct OriginalTexts {
    name: String,
    description: String,
    /// The format of this `description`. A translated one is always Markdown.
    description_format: DescriptionFormat,
    /// Empty for a category.
    options: Vec<OriginalOption>,
    /// Absent for a category, and for a product without any.
    #[serde(skip_serializing_if = "Option::is_none")]
    safety_warnings: Option<String>,
    #[serde(flatten)]
    #[schemars(schema_with = "ProductTexts::original_schema")]
    further: ProductTexts,
    /// Changes with these texts.
    digest: String,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct OriginalOption {
    name: String,
    /// Each value that a variant has.
    values: Vec<String>,
}

impl OriginalTexts {
    /// Takes a product or a category.
    fn of(document: &Document) -> ApiResult<Self> {
        let mut safety_warnings = None;
        let mut further = ProductTexts::default();
        let (name, description, description_format, options) = if document.kind == Product::KIND.number {
            let product: Product = document.read()?;
            let options = product.options.iter().enumerate().map(|(at, name)| {
                let mut seen = BTreeSet::new();
                let values = product.variants.iter().filter_map(|variant| variant.options.get(at));
                let values = values.filter(|value| !value.is_empty() && seen.insert(*value)).cloned().collect();
                OriginalOption { name: name.clone(), values }
            });
            let options: Vec<_> = options.collect();
            further = ProductTexts::of(&product);
            safety_warnings = product.safety_warnings;
            (product.title, product.description, product.description_format, options)
        } else {
            let category: Category = document.read()?;
            (category.name, category.description, DescriptionFormat::Markdown, Vec::new())
        };
        // Another order of options or variants needs no new translation.
        let words: BTreeSet<(&String, BTreeSet<&String>)> =
            options.iter().map(|option| (&option.name, option.values.iter().collect())).collect();
        let mut texts = json!([name, description, words]).to_string();
        texts.extend(safety_warnings.as_deref().into_iter().chain(further.values()));
        let digest = Uid::hash_of(texts.as_bytes()).to_string();
        Ok(Self { name, description, description_format, options, safety_warnings, further, digest })
    }

    /// Values such as `XL` often need no translation, so they do not count.
    fn status(&self, translation: Option<&Translation>) -> &'static str {
        let Some(translation) = translation else { return "MISSING" };
        let is_complete = translation.name.is_some()
            && (translation.description.is_some() || self.description.is_empty())
            && (translation.safety_warnings.is_some() || self.safety_warnings.is_none())
            && self.options.iter().all(|option| translation.option_name(&option.name).is_some());
        let has_old_warnings = translation.safety_warnings.is_some()
            && self
                .safety_warnings
                .as_ref()
                .is_some_and(|own| translation.warnings_digest != Some(Translation::digest_of(own)));
        if has_old_warnings || translation.original_digest.as_ref() != Some(&self.digest) {
            "OUTDATED"
        } else if is_complete {
            "CURRENT"
        } else {
            "INCOMPLETE"
        }
    }
}

async fn language_in(call: &Call) -> ApiResult<ShopLanguage> {
    let tag = call.param("language");
    let known = call.storable_languages(ShopLanguage::parse(tag).as_slice()).await?;
    let language = known.into_iter().find(|language| language.tag() == tag);
    language.ok_or_else(|| Problem::not_found("language", tag.chars().take(80).collect::<String>()))
}

/// The object and the language in a path.
struct TranslationPlace {
    is_category: bool,
    object: Uid,
    language: ShopLanguage,
}

impl TranslationPlace {
    async fn of(call: &Call) -> ApiResult<Self> {
        let is_category = call.param("object_id").starts_with(Category::KIND.id_prefix);
        let object = if is_category {
            call.id::<DocumentId<Category>>("object_id")?.uid()
        } else {
            call.id::<DocumentId<Product>>("object_id")?.uid()
        };
        Ok(Self { is_category, object, language: language_in(call).await? })
    }

    fn id(&self) -> Uid {
        Translation::id_of(self.object, self.language)
    }

    fn original(&self, rows: &ReadView) -> ApiResult<Document> {
        if self.is_category {
            documents::find::<Category>(rows, self.object.into())
        } else {
            documents::find::<Product>(rows, self.object.into())
        }
    }
}

/// Takes a product or a category.
fn id_text(document: &Document) -> String {
    let kind = if document.kind == Product::KIND.number { Product::KIND } else { Category::KIND };
    format!("{}{}", kind.id_prefix, document.id)
}

async fn list(call: Call) -> ApiResult<Json<PageView<TranslationState>>> {
    let language = language_in(&call).await?;
    let query = call.query()?;
    let is_category = query.read("object", "product or category", |name| match name {
        "product" => Some(false),
        "category" => Some(true),
        _ => None,
    })?;
    let wanted =
        query.read("status", ErrorText::new("some of {values}").with("values", STATUSES.join(", ")), |names| {
            let known = |name: &str| STATUSES.iter().copied().find(|status| *status == name);
            names.split(',').map(known).collect::<Option<Vec<_>>>()
        })?;
    let show = |rows: &ReadView, document: &Document| -> ApiResult<Option<TranslationState>> {
        let (original, translation) = (OriginalTexts::of(document)?, rows.translation(document.id, language)?);
        let status = original.status(translation.as_ref());
        let name = translation.and_then(|translation| translation.name);
        Ok(wanted.as_ref().is_none_or(|wanted| wanted.contains(&status)).then(|| TranslationState {
            object_id: id_text(document),
            name: original.name,
            translated_name: name,
            status,
        }))
    };
    if is_category == Some(true) {
        documents::sorted_page_of::<Category, _>(&call, ListKey::ALL, true, show).await
    } else {
        documents::sorted_page_of::<Product, _>(&call, ListKey::ALL, true, show).await
    }
}

async fn read(call: Call) -> ApiResult<Json<TranslationView>> {
    let place = TranslationPlace::of(&call).await?;
    let rows = call.view(Reading::One).await?;
    let document = place.original(&rows)?;
    let original = OriginalTexts::of(&document)?;
    let status = original.status(rows.translation(place.object, place.language)?.as_ref());
    let more = BesideOriginal { object_id: id_text(&document), language: place.language, status, original };
    replace::stored(&rows, place.id(), Some(more))
}

async fn put(
    mut call: Call,
    expected: ApiResult<Expected>,
    sent: Later<SentBody<NewBody<Translation>>>,
) -> ApiResult<Json<TranslationView>> {
    let place = TranslationPlace::of(&call).await?;
    let expected = expected?;
    let sent = sent.receive(&mut call).await?;
    let mut write = replace::begin(&call, place.id(), expected, &sent).await?;
    if let Value::Object(fields) = &mut write.given {
        fields.retain(|name, _| !IGNORED.contains(&name.as_str()));
    }
    let command = |write: &RuleWrite| {
        let mut translation = write.content(&FORM)?;
        let original = write.read(|reader| {
            let original = place.original(reader.rows)?;
            let texts = OriginalTexts::of(&original)?;
            let stored = reader.rows.translation(place.object, place.language)?.unwrap_or_default();
            let is_current = *translation.original_digest.get_or_insert_with(|| texts.digest.clone()) == texts.digest;

            for text in PRODUCT_TEXTS.iter().filter(|text| write.given.get(text.name).is_none()) {
                text.translated.set(&mut translation, text.translated.of(&stored).cloned());
            }

            translation.warnings_digest = stored.warnings_digest;
            if write.given.get("safety_warnings").is_none() {
                translation.safety_warnings = stored.safety_warnings;
            } else if is_current {
                translation.warnings_digest = texts.safety_warnings.as_deref().map(Translation::digest_of);
            }

            if !place.is_category && !translation.apply(&mut original.read::<Product>()?) {
                reader.wrong("/options", "DUPLICATE", "must give each value of an option another text");
            }
            Ok(Some(original))
        })?;
        (translation.object_id, translation.language) = (id_text(&original), place.language);
        write.replace_with(&translation)
    };
    replace::written(&write.submit(&call, command).await?, None)
}

async fn delete(call: Call, expected: ApiResult<Expected>) -> ApiResult<Json<DeletedView>> {
    let id = DocumentId::<Translation>::from(TranslationPlace::of(&call).await?.id());
    let written =
        write_expected(&call, None, DocumentRequest::remove::<Translation>(id.uid()), Some(&expected?)).await?;
    let body = DeletedView { id: id.to_string(), deleted: true, log_index: written.index };
    Ok(Json::new(&body).written(&written))
}
