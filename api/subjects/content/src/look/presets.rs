//! Looks to begin with. They have no texts or pictures, so they suit every language, and show the shop's
//! own name and products.

use agora_api_base::kinds::{
    CornerStyle, HeaderLayout, HomeSection, LookColours, PictureLayout, SectionKind, ShopLook, TileShape, Typeface,
};

fn colours(accent: &str, background: &str, header: Option<&str>, light_only: bool) -> LookColours {
    let header = header.map(str::to_owned);
    LookColours { accent: Some(accent.to_owned()), background: Some(background.to_owned()), header, light_only }
}

fn picture(layout: PictureLayout) -> HomeSection {
    HomeSection { layout, ..HomeSection::default() }
}

fn tiles(kind: SectionKind, limit: usize) -> HomeSection {
    HomeSection { kind, limit: Some(limit), ..HomeSection::default() }
}

/// Returns the presets with their codes.
pub fn look_presets() -> [(&'static str, ShopLook); 4] {
    use SectionKind::{Categories, Products};
    let pantry = ShopLook {
        colours: colours("#9a3f1c", "#f7f0e3", Some("#23392c"), false),
        typeface: Typeface::Book,
        sections: vec![picture(PictureLayout::Right), tiles(Products, 8), tiles(Categories, 4)],
        ..ShopLook::default()
    };
    let atelier = ShopLook {
        colours: colours("#111111", "#ffffff", None, true),
        typeface: Typeface::Elegant,
        corners: CornerStyle::Sharp,
        tiles: TileShape::Portrait,
        header_layout: HeaderLayout::Centred,
        sections: vec![picture(PictureLayout::Cover), tiles(Products, 8), tiles(Categories, 3)],
        ..ShopLook::default()
    };
    let workshop = ShopLook {
        colours: colours("#ffc629", "#15181d", Some("#0a0c0f"), false),
        typeface: Typeface::Industrial,
        corners: CornerStyle::Sharp,
        tiles: TileShape::Landscape,
        sections: vec![picture(PictureLayout::Left), tiles(Categories, 6), tiles(Products, 12)],
        ..ShopLook::default()
    };
    let playground = ShopLook {
        colours: colours("#cf2a5f", "#fff7f2", Some("#ffd95e"), false),
        typeface: Typeface::Rounded,
        corners: CornerStyle::Round,
        sections: vec![picture(PictureLayout::Below), tiles(Categories, 6), tiles(Products, 12)],
        ..ShopLook::default()
    };
    [("PANTRY", pantry), ("ATELIER", atelier), ("WORKSHOP", workshop), ("PLAYGROUND", playground)]
}
