//! `/config/look`: the look of the shop. The storefront adds the endpoints that show it.

mod form;
mod presets;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    forms::{NewBody, replace},
    kinds::ShopLook,
    request::headers::Reading,
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::people::Permission;
use schemars::JsonSchema;
use serde::Serialize;

pub use self::form::LOOK_FORM;

const PATH: &str = "/api/v2/config/look";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        replace::read::<ShopLook>(PATH, "getLook")
            .needs(Permission::CatalogRead)
            .about("Returns the look of the shop: logo, colours, home page, menus and footer."),
        replace::write(&LOOK_FORM, PATH, "replaceLook")
            .needs(Permission::CatalogWrite)
            .about("Replaces the look of the shop, if `If-Match` names its version."),
        Endpoint::get("/api/v2/config/look/presets", Access::Shop, "listLookPresets", presets)
            .needs(Permission::CatalogRead)
            .about("Lists looks to begin with."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct LookPresets {
    data: Vec<LookPreset>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct LookPreset {
    /// Identifies the preset, such as `ATELIER`.
    code: &'static str,
    /// Colours, type, shapes and sections, without texts or pictures.
    #[schemars(with = "NewBody<ShopLook>")]
    look: ShopLook,
}

async fn presets(call: Call) -> ApiResult<Json<LookPresets>> {
    let rows = call.view(Reading::One).await?;
    let data = presets::look_presets().map(|(code, look)| LookPreset { code, look });
    Ok(Json::new(&LookPresets { data: data.into() }).read(&rows))
}
