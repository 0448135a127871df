//! The look of the shop, prepared once for each of its versions.

use std::sync::{Arc, Mutex, PoisonError};

use agora_actors::ReadView;
use agora_api_base::{config::ApiConfig, kinds::ShopLook, parts::Part, response::problem::ApiResult, state::ApiState};
use agora_domain::{content::LookText, document::DocumentBody, media::MediaFile, shop::ShopLanguage};

use crate::theme;

pub struct ShownLook {
    pub content: ShopLook,
    /// The address of the style sheet with its colours.
    pub theme: String,
    pub logo: Option<MediaFile>,
    pub icon: Option<MediaFile>,
}

/// The look that was read last, with its log index.
struct LastLook(Mutex<Option<(u64, Arc<ShownLook>)>>);

impl Part for LastLook {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::new(None))
    }
}

impl ShownLook {
    pub fn new(rows: &ReadView, content: ShopLook) -> ApiResult<Self> {
        let file = |hash: Option<&str>| -> ApiResult<Option<MediaFile>> {
            let document = hash.map(|hash| rows.document_by_code::<MediaFile>(hash)).transpose()?.flatten();
            Ok(document.map(|document| document.read::<MediaFile>()).transpose()?)
        };
        let (logo, icon) = (file(content.logo.as_deref())?, file(content.icon.as_deref())?);
        Ok(Self { theme: theme::address(&content.colours), logo, icon, content })
    }

    /// Returns `None` if the shop has never saved a look, or has saved an empty one.
    pub fn read(api: &ApiState, rows: &ReadView) -> ApiResult<Option<Arc<Self>>> {
        let Some(document) = rows.document::<ShopLook>(ShopLook::KIND.only_id().into())? else { return Ok(None) };
        let mut last = api.part::<LastLook>().0.lock().unwrap_or_else(PoisonError::into_inner);
        if last.as_ref().is_none_or(|(index, _)| *index != document.index) {
            *last = Some((document.index, Arc::new(Self::new(rows, document.read()?)?)));
        }
        Ok(last.as_ref().map(|(_, look)| Arc::clone(look)).filter(|look| !look.is_empty()))
    }

    pub fn is_empty(&self) -> bool {
        self.content == ShopLook::default()
    }

    /// Returns the hash of the picture that stands for the shop in previews of links.
    pub fn share_picture(&self) -> Option<&str> {
        let look = &self.content;
        let of_section = look.sections.iter().find_map(|section| section.picture.as_deref());
        look.share_picture.as_deref().or(of_section).or(look.logo.as_deref())
    }
}

pub fn text_in(text: Option<&LookText>, language: ShopLanguage) -> Option<&str> {
    text.map(|text| text.in_language(language))
}
