//! `/languages`: the languages of the shop, and the files with which a merchant adds or corrects one.

mod upload;

use agora_api_base::{
    access::auth::Access,
    documents::{self, json_text},
    endpoint::{Call, Endpoint},
    request::{body::parse, headers::Reading},
    response::{
        problem::{ApiResult, Code, Problem, Success},
        reply::Reply,
        schema::{self, about, boolean, count, list, merge, object, one_of, or_null, string},
    },
    text_files::listed_language,
};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    people::Permission,
    shop::{LanguageFile, ShopLanguage},
};
use agora_language::{Language, Languages, TextArea};
use http::Method;
use serde_json::{Value, json};

use self::upload::LanguageUpload;

const ONE: &str = "/api/v2/languages/{tag}";
/// Maximum size of an upload, in bytes. All texts in Russian have about half of it.
const FILE_BYTES_MAX: usize = 2 * 1_024 * 1_024;

pub fn endpoints() -> Vec<Endpoint> {
    let endpoints = [
        Endpoint::get("/api/v2/languages", Access::Shop, "listLanguages", all)
            .needs(Permission::CatalogRead)
            .about("Lists the built-in and uploaded languages, and how much of each is translated.")
            .gives("LanguageList"),
        Endpoint::get("/api/v2/languages/{tag}/template", Access::Shop, "getLanguageTemplate", template)
            .needs(Permission::CatalogRead)
            .about("Returns all texts that can be translated, with the translations that a language has.")
            .gives("LanguageFile"),
        Endpoint::write(Method::PUT, ONE, "uploadLanguage", put)
            .needs(Permission::SettingsWrite)
            .about("Adds a language or corrects a built-in one, with up to 2 MiB. Replaces its earlier upload.")
            .takes("NewLanguageFile")
            .takes_up_to(FILE_BYTES_MAX)
            .gives("LanguageUploadResult"),
        Endpoint::write(Method::DELETE, ONE, "deleteLanguage", delete)
            .needs(Permission::SettingsWrite)
            .about("Removes an upload. The shop's own words, templates and translations stay.")
            .gives("Deleted"),
    ];
    let tag = |name: &str| (name == "tag").then(|| about(schema::language(), "A BCP 47 tag, such as `pt-BR`."));
    endpoints.map(|endpoint| endpoint.describes(tag)).into()
}

pub fn schemas() -> Value {
    let own = json!({
        "LanguageList": object([("data", list("ListedLanguage"))]),
        "ListedLanguage": object([
            ("tag", schema::language()),
            ("name", string()),
            ("areas", json!({"type": "array", "items": one_of(&TextArea::NAMES)})),
            ("offered_by_default", boolean()),
            ("parent", or_null(schema::language())),
            ("built_in", boolean()),
            ("uploaded", boolean()),
            ("progress", list("LanguageProgress")),
        ]),
        "LanguageProgress": object([("area", one_of(&TextArea::NAMES)), ("translated", count()), ("total", count())]),
        "LanguageUploadResult": object([("ignored", json!({"type": "array", "items": string()}))]),
    });
    merge([own, upload::schemas()])
}

fn tag_in(call: &Call) -> ApiResult<ShopLanguage> {
    let tag = call.param("tag");
    ShopLanguage::parse(tag).ok_or_else(|| Problem::not_found("language", tag.chars().take(80).collect::<String>()))
}

async fn all(call: Call) -> ApiResult<Reply> {
    let rows = call.view(Reading::One).await?;
    let areas = TextArea::ALL.map(|area| (area, Languages::keys(area)));

    let item = |language: &Language| {
        let progress = areas.each_ref().map(|(area, keys)| {
            let is_translated =
                |key: &str| language.id == ShopLanguage::ENGLISH || language.find_own(*area, key).is_some();
            let translated = keys.iter().filter(|key| is_translated(key)).count();
            json!({"area": area.as_str(), "translated": translated, "total": keys.len()})
        });
        let more = json!({
            "parent": language.facts.parent,
            "built_in": language.is_built_in(),
            "uploaded": language.is_uploaded(),
            "progress": progress,
        });
        merge([listed_language(language), more])
    };
    let data: Value = call.api.languages().all().iter().map(|language| item(language)).collect();
    Ok(Reply::json(Success::Ok, &json!({"data": data})).read(rows.index(), rows.staleness()))
}

async fn template(call: Call) -> ApiResult<Reply> {
    let tag = tag_in(&call)?;
    let rows = call.view(Reading::One).await?;
    let known = call.api.languages().find(tag).cloned();

    let mut file = json!({"tag": tag});
    if let Some(Language { facts, .. }) = known.as_deref() {
        file["name"] = json!(facts.name);
        file["parent"] = json!(facts.parent);
        file["formats"] = json!(facts.formats);
        file["plurals"] = json!(facts.plurals);
    }
    for area in TextArea::ALL {
        let own = |key| known.as_ref().and_then(|one| one.find_own(area, key)).map_or(json!(""), |text| json!(text));
        file["texts"][area.as_str()] = Languages::keys(area).into_iter().map(|key| (key, own(key))).collect();
    }
    Ok(Reply::json(Success::Ok, &file).read(rows.index(), rows.staleness()))
}

async fn put(mut call: Call) -> ApiResult<Reply> {
    if !call.may(Permission::StaffWrite) {
        let detail = "an upload can reword password resets, so it needs the permission staff:write: ask an owner";
        return Err(Problem::new(Code::Forbidden, detail));
    }

    let body = call.body().await?;
    let given: LanguageUpload = parse(&body)?;
    let is_retry = call.is_retry(&call.view(Reading::One).await?)?;
    let has_language = |id| is_retry || call.api.languages().find(id).is_some();
    let (file, ignored) = given.checked(call.param("tag"), has_language)?;

    let request = DocumentRequest {
        kind: LanguageFile::KIND.number,
        id: Some(LanguageFile::id_of(file.tag)),
        if_version: None,
        operation: DocumentOperation::Put(json_text(&file)),
    };
    let written = call.write_under(call.key_of_content(&body)?, Command::Document(request)).await?;
    // The client's next request may name the language. The upload counts even if this node lags.
    drop(call.view_from(Reading::Many, written.index).await);
    Ok(Reply::json(Success::Ok, &json!({"ignored": ignored})).written(written.index, written.replayed))
}

async fn delete(call: Call) -> ApiResult<Reply> {
    let id = DocumentId::<LanguageFile>::from(LanguageFile::id_of(tag_in(&call)?));
    let written = documents::change(&call, id, None, DocumentOperation::Remove).await?;
    let body = json!({"id": id, "deleted": true, "log_index": written.index});
    Ok(Reply::json(Success::Ok, &body).written(written.index, written.replayed))
}
