//! Writes a letter as HTML in the colours of the storefront.
//!
//! Outlook lays out only tables, and some clients remove style sheets. So the light design is complete
//! in attributes, and the style sheet only adapts it to phones and to dark mode. Only the logo is loaded
//! from a server. `maud` escapes all texts.

use agora_api_base::kinds::{Colour, LookColours, logo_path};
use maud::{DOCTYPE, Html, html};

use super::{
    letter::{Letter, LetterBlock, LetterRow},
    wording::{SendingShop, Wording, one_line, shortened},
};

/// Maximum length of the text that a list of messages shows after the subject, in characters.
const PREHEADER_CHARS_MAX: usize = 140;

/// Maximum width and height of a logo, in pixels.
const LOGO_SIZE_MAX: (u32, u32) = (220, 48);

/// It names no font for Chinese or Japanese: `lang` chooses one, because they draw the same characters differently.
const FONT: &str = "font-family:Figtree,'Segoe UI',Helvetica,Arial,sans-serif;";
const BREAKS: &str = "word-break:break-word;overflow-wrap:anywhere;";
const INK: &str = "color:#1c1b18;font-size:16px;line-height:24px;";
const DIM: &str = "color:#56534b;font-size:14px;line-height:21px;";
const RULE: &str = "border-top:1px solid #e5e2dc;";

/// Two elements, because a client that rejects one rule discards its whole element.
const STYLES: &str = "<style>\n\
    @media (max-width:480px){.page{padding:16px 8px !important}.card{padding:24px 16px 4px !important}\
    .action{width:100% !important}}\n\
    </style><style>\n\
    :root{color-scheme:light dark}\n\
    @media (prefers-color-scheme:dark){.store{background-color:#141311 !important}\
    .card{background-color:#1b1a18 !important;border-color:#2f2d29 !important}\
    .panel{background-color:#2a2926 !important}.ink{color:#f2f0eb !important}.dim{color:#bab6ac !important}\
    .leaf{color:#a9c89a !important}.rule{border-color:#2f2d29 !important}\
    .solid{background-color:#f2f0eb !important;color:#1c1b18 !important}}\n\
    </style>";
/// Outlook ignores `max-width`.
const OUTLOOK_START: &str =
    "<!--[if mso]><table role=\"presentation\" width=\"600\" cellpadding=\"0\" cellspacing=\"0\"><tr><td><![endif]-->";
const OUTLOOK_END: &str = "<!--[if mso]></td></tr></table><![endif]-->";

pub(super) fn page(letter: &Letter, subject: &str, wording: &Wording<'_>) -> String {
    let shop = wording.shop;
    let head = letterhead(shop);
    let card = html! {
        tr { td class="card" bgcolor="#ffffff" style="padding:32px 32px 12px;border:1px solid #e5e2dc;border-radius:11px;" {
            (table(&html! { @for one in &letter.blocks { (block(one, shop.colours.accent())) } }))
        } }
    };
    let foot = html! {
        tr { td class="dim" style={ (FONT) (DIM) (BREAKS) "padding:16px 4px 0;" } {
            (letter.footer)
            @if let Some(url) = shop.home() {
                br;
                a class="dim" href=(url) style="color:#56534b;" { (url.split('/').nth(2).unwrap_or_default()) }
            }
            @for (at, (title, url)) in letter.legal_links.iter().enumerate() {
                @if at == 0 { br; } @else { " · " }
                a class="dim" href=(url) style="color:#56534b;" { (title) }
            }
        } }
    };
    let column = html! {
        tr { td class="page store" align="center" bgcolor="#faf8f4" style="padding:32px 16px;" {
            (Html::from_already_escaped_const(OUTLOOK_START))
            // Clients in a browser remove the element `html` with its language.
            div lang=(wording.language.tag()) style="max-width:600px;margin:0 auto;text-align:left;" {
                (table(&html! { (head) (card) (foot) }))
            }
            (Html::from_already_escaped_const(OUTLOOK_END))
        } }
    };
    let whole = html! {
        (DOCTYPE)
        html lang=(wording.language.tag()) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta name="format-detection" content="telephone=no, date=no, address=no";
                title { (subject) }
                (Html::from_already_escaped_const(STYLES))
            }
            body class="store" style="margin:0;padding:0;background-color:#faf8f4;-webkit-text-size-adjust:100%;" {
                div style="display:none;max-height:0;overflow:hidden;mso-hide:all;" { (preheader(letter)) }
                (table(&column))
            }
        }
    };
    whole.into_string()
}

/// The logo is on the colour of the storefront's header, also in dark mode, so that it stays visible.
fn letterhead(shop: &SendingShop) -> Html {
    let logo = shop.logo.as_ref().zip(shop.public_url.as_ref());
    let look = format!("{FONT}{BREAKS}font-size:20px;font-weight:700;");
    if logo.is_none() && shop.colours == LookColours::default() {
        return html! { tr { td class="leaf" style={ (look) "padding:0 4px 16px;color:#3f6447;" } { (shop.name) } } };
    }
    let ground = shop.colours.header().unwrap_or_else(|| shop.colours.background());
    html! {
        tr { td bgcolor=(ground) style={ (look) "padding:16px 32px;border-radius:11px;color:" (ground.text()) ";" } {
            @if let Some((file, url)) = logo {
                // Outlook scales a picture only by its attributes.
                @let width = (file.width.saturating_mul(LOGO_SIZE_MAX.1) / file.height.max(1)).clamp(1, LOGO_SIZE_MAX.0);
                img src={ (url) (logo_path(file)) } alt=(shop.name) width=(width) style="display:block;border:0;";
            } @else { (shop.name) }
        } }
        tr { td height="12" {} }
    }
}

/// Returns the beginning of the paragraphs. The invisible signs after it keep the text that follows
/// out of a list of messages.
fn preheader(letter: &Letter) -> String {
    let paragraphs = letter
        .blocks
        .iter()
        .filter_map(|block| if let LetterBlock::Paragraph(text) = block { Some(text.as_str()) } else { None });
    let start = shortened(&one_line(&paragraphs.collect::<Vec<_>>().join(" ")), PREHEADER_CHARS_MAX);
    format!("{start}{}", "\u{a0}\u{200c}".repeat(PREHEADER_CHARS_MAX / 2))
}

fn table(rows: &Html) -> Html {
    html! { table role="presentation" width="100%" cellpadding="0" cellspacing="0" border="0" { (rows) } }
}

fn with_breaks(text: &str) -> Html {
    html! { @for (at, line) in text.lines().enumerate() { @if at > 0 { br; } (line) } }
}

fn block(block: &LetterBlock, accent: Option<Colour>) -> Html {
    let (class, look, content) = match block {
        LetterBlock::Heading(text) => {
            ("ink", INK, html! { h1 style="margin:0;font-size:24px;line-height:30px;font-weight:700;" { (text) } })
        }
        LetterBlock::Paragraph(text) => ("ink", INK, with_breaks(text)),
        LetterBlock::SmallPrint(text) => ("dim", DIM, with_breaks(text)),
        LetterBlock::Legal(title, text) => (
            "dim",
            DIM,
            html! { h2 class="rule" style={ (RULE) "margin:0;padding-top:16px;font-size:16px;" } { (title) } (Html::from_already_escaped(text.html.clone())) },
        ),
        LetterBlock::Button { label, url } => ("ink", INK, button(label, url, accent)),
        LetterBlock::Link { label, url } => (
            "dim",
            DIM,
            html! { (label) br; a class="leaf" href=(url) style="color:#3f6447;word-break:break-all;" { (url) } },
        ),
        LetterBlock::Panel { title, lines } => {
            let cell = html! {
                tr { td class="panel ink" bgcolor="#faf8f4" style={ (FONT) (INK) (BREAKS) "padding:16px;border-radius:7px;" } {
                    b { (title) } br; (with_breaks(&lines.join("\n")))
                } }
            };
            ("ink", INK, table(&cell))
        }
        LetterBlock::Bill { title, remark, items, sums } => {
            let rows = html! {
                tr { td class="ink" colspan="2" style={ (FONT) (INK) (BREAKS) "padding:8px 0;" } {
                    b { (title) } br; span class="dim" style=(DIM) { (remark) }
                } }
                @for item in items { (row(item, true)) }
                @for (at, sum) in sums.iter().enumerate() { (row(sum, at == 0 || sum.is_total)) }
            };
            ("ink", INK, table(&rows))
        }
    };
    html! { tr { td class=(class) style={ (FONT) (look) (BREAKS) "padding:0 0 20px;" } { (content) } } }
}

/// Outlook ignores the padding of a link, so the cell has it there.
fn button(label: &str, url: &str, accent: Option<Colour>) -> Html {
    // The accent is the same in dark mode.
    let class = accent.is_none().then_some("solid");
    let ground = accent.map_or_else(|| "#1c1b18".to_owned(), |accent| accent.to_string());
    let ink = accent.map_or_else(|| "#ffffff".to_owned(), |accent| accent.text().to_string());
    html! {
        table class="action" role="presentation" cellpadding="0" cellspacing="0" border="0" { tr {
            td class=[class] align="center" bgcolor=(ground) style="border-radius:7px;mso-padding-alt:12px 24px;" {
                a class=[class] href=(url) style={
                    (FONT) "display:block;padding:12px 24px;border-radius:7px;color:" (ink) ";font-size:16px;"
                    "line-height:24px;font-weight:600;text-decoration:none;"
                } { (label) }
            }
        } }
    }
}

fn row(row: &LetterRow, has_rule: bool) -> Html {
    let frame = if has_rule { format!("{RULE}padding-top:10px;") } else { String::new() };
    let weight = if row.is_total { "font-weight:700;" } else { "" };
    let look = format!("{FONT}{INK}{frame}{weight}padding-bottom:8px;");
    html! {
        tr {
            td class="ink rule" valign="top" style={ (look) (BREAKS) } {
                (row.label)
                @if !row.detail.is_empty() { br; span class="dim" style=(DIM) { (row.detail) } }
            }
            td class="ink rule" valign="top" align="right" style={ (look) "padding-left:16px;white-space:nowrap;" } {
                (row.value)
            }
        }
    }
}
