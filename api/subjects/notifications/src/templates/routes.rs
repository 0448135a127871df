//! `/notification-templates`: the defaults, and the shop's own templates that replace them.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, JsonBody},
    kinds::{Audience, LINK_VARIABLE, NotificationTemplate, Scene, has_link_variable, scene_variables},
    request::headers::{Expected, Reading},
    response::{
        page::PageView,
        problem::{ApiResult, Code},
        schema::{self, about, one_of},
        typed::{Created, Json},
    },
};
use agora_domain::{
    document::{DocumentId, DocumentRequest},
    id::PrefixedId,
    messages::Medium,
    people::Permission,
    shop::ShopLanguage,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::{
    defaults::default_template,
    drafts::{TemplateDraft, previewing_shop},
    rendering::RenderedMessage,
    samples::sample,
    test_messages::send_test,
    wording::{SendingShop, Wording},
};

const ALL: &str = "/api/v2/notification-templates";
const ONE: &str = "/api/v2/notification-templates/{notification_template_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(ALL, Access::Shop, "listNotificationTemplates", list_texts)
            .needs(Permission::NotificationsRead)
            .about(
                "Lists each scene and medium in one language, with its variables, its default and the shop's template.",
            )
            .reads(&["language", "scene"])
            .describes(parameter),
        Endpoint::write(Method::POST, ALL, "createNotificationTemplate", create)
            .needs(Permission::NotificationsWrite)
            .about("Replaces the default text of one scene, medium and language."),
        documents::read::<NotificationTemplate>(ONE, "getNotificationTemplate")
            .needs(Permission::NotificationsRead)
            .about("Returns one of the shop's templates."),
        Endpoint::write(Method::PUT, ONE, "replaceNotificationTemplate", replace)
            .needs(Permission::NotificationsWrite)
            .about("Replaces a template, if `If-Match` names its version."),
        documents::delete::<NotificationTemplate>(ONE, "deleteNotificationTemplate")
            .needs(Permission::NotificationsWrite)
            .about("Deletes a template, so that the default applies again."),
        Endpoint::act(Method::POST, "/api/v2/notification-templates/preview", "previewNotificationTemplate", preview)
            .requires(Access::Shop)
            .needs(Permission::NotificationsRead)
            .about("Renders a draft, or the template in use, with sample values. Stores and sends nothing."),
        Endpoint::act(Method::POST, "/api/v2/notification-templates/test-send", "testNotificationTemplate", send_test)
            .requires(Access::Shop)
            .needs(Permission::NotificationsWrite)
            .about("Sends a preview through a channel. Each request sends a message; a node sends 30 in an hour.")
            .may_fail_with(&[Code::ProviderError, Code::ProviderUnavailable]),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    match name {
        "language" => Some(about(schema::language(), "The language of the texts. Default: that of the shop.")),
        "scene" => Some(about(one_of(&Scene::ALL.map(Scene::as_str)), "Selects by scene.")),
        _ => None,
    }
}

#[derive(Serialize, JsonSchema)]
struct SceneText {
    /// The occasion of the message.
    scene: Scene,
    /// The way in which the message reaches its recipient.
    medium: Medium,
    /// The language of the recipients who get this text.
    language: ShopLanguage,
    /// The recipients. `MAILBOX` means the owner of an e-mail address, who gets a link to an account or an
    /// order, and `PHONE` that of a number, who gets a code.
    audience: Audience,
    /// The variables that the texts may use. `link` is only for the body.
    variables: Vec<TemplateVariable>,
    /// The text that is sent without a template. Null for `WECHAT`.
    default: Option<DefaultTemplate>,
    /// The shop's own template, or null.
    template: Option<DocumentView<NotificationTemplate>>,
}

#[derive(Serialize, JsonSchema)]
struct TemplateVariable {
    name: &'static str,
    /// Its value in previews.
    sample: String,
}

#[derive(Serialize, JsonSchema)]
struct DefaultTemplate {
    /// One line with `{{variables}}`. Empty for `SMS`.
    subject: String,
    /// Plain text with `{{variables}}`, as in a template.
    body: String,
}

fn scene_text(view: &ReadView, scene: Scene, wording: &Wording<'_>) -> ApiResult<SceneText> {
    let (medium, language) = (wording.medium, wording.language);
    let own = view.document_by_code::<NotificationTemplate>(&NotificationTemplate::code_of(scene, medium, language))?;
    let own = own.map(|document| DocumentView::<NotificationTemplate>::new(&document, document.index)).transpose()?;
    let names = scene_variables(scene).into_iter().chain(has_link_variable(scene, medium).then_some(LINK_VARIABLE));
    let variables = names.map(|name| TemplateVariable { name, sample: wording.value(name) }).collect();
    let default = default_template(scene, medium, wording.texts())
        .map(|one| DefaultTemplate { subject: one.subject, body: one.body });
    Ok(SceneText { scene, medium, language, audience: scene.audience(), variables, default, template: own })
}

async fn list_texts(call: Call) -> ApiResult<Json<PageView<SceneText>>> {
    let query = call.query()?;
    let language =
        query.read_given("language", "a language such as en or zh-CN", |tag| call.api.languages().nearest(tag))?;
    let selected = query.read_given("scene", "a scene such as order.paid", Scene::find)?;
    let view = call.view(Reading::Many).await?;
    let shop = previewing_shop(&call.api, &view)?;
    let (language, mut data) = (language.unwrap_or(shop.language), Vec::new());
    for scene in Scene::ALL.into_iter().filter(|scene| selected.is_none_or(|selected| selected == *scene)) {
        let facts = sample(scene, language, &shop);
        for &medium in NotificationTemplate::media_of(scene) {
            data.push(scene_text(&view, scene, &Wording { shop: &shop, medium, language, facts: &facts })?);
        }
    }
    let page = PageView { data, has_more: false, next_cursor: None, as_of_index: view.index() };
    Ok(Json::new(&page).read(&view))
}

/// Returns the content of the template in a request. `id` names the one that it replaces.
async fn checked(
    call: &Call,
    draft: TemplateDraft,
    id: Option<DocumentId<NotificationTemplate>>,
) -> ApiResult<NotificationTemplate> {
    let view = call.view(Reading::One).await?;
    if !call.is_retry(&view)? {
        draft.check_language("", &call.api)?;
    }
    let template = draft.checked("", &SendingShop::read(&call.api, &view)?)?;
    if let Some(id) = id
        && !call.is_retry(&view)?
    {
        documents::find(&view, id)?;
    }
    Ok(template)
}

async fn create(
    call: Call,
    JsonBody(draft): JsonBody<TemplateDraft>,
) -> ApiResult<Created<DocumentView<NotificationTemplate>>> {
    let template = checked(&call, draft, None).await?;
    documents::created(&call.write(DocumentRequest::create(&template)).await?, ALL)
}

async fn replace(
    call: Call,
    id: DocumentId<NotificationTemplate>,
    expected: Expected,
    JsonBody(draft): JsonBody<TemplateDraft>,
) -> ApiResult<Json<DocumentView<NotificationTemplate>>> {
    let request = DocumentRequest::put(id.uid(), &checked(&call, draft, Some(id)).await?);
    documents::shown(&documents::write_expected(&call, None, request, Some(&expected)).await?)
}

async fn preview(call: Call, JsonBody(draft): JsonBody<TemplateDraft>) -> ApiResult<Json<RenderedMessage>> {
    let view = call.view(Reading::One).await?;
    let content = draft.preview("", &call.api, &view)?;
    Ok(Json::new(&content).read(&view))
}
