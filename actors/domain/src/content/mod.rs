//! The storefront's content besides products: its look and its pages.

mod page;
mod page_link;

pub use page::{ConsentMode, LegalRole, Page, PageStatus, PageTranslation};
pub use page_link::PageLink;

mod look;
mod look_check;
mod look_colours;
mod look_presets;

pub use look::{
    CornerStyle, HeaderLayout, HomeSection, LookContact, LookText, MenuEntry, PictureLayout, SectionKind, ShopLook,
    TileShape, TopMenuEntry, Typeface, logo_path,
};
pub use look_check::LinkTarget;
pub use look_colours::{Colour, LookColours, Palette};
pub use look_presets::look_presets;
