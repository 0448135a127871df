//! The storefront's content besides products: its pages, and the texts of its look.

mod look_text;
mod page;
mod page_link;

pub use look_text::LookText;
pub use page::{ConsentMode, LegalRole, Page, PageStatus, PageTranslation};
pub use page_link::PageLink;
