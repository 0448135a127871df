//! The merchant's parts of every page: announcement, menus, contact, legal links and registrations.

use std::sync::Arc;

use agora_api_base::{
    kinds::{LookContact, ShopLook},
    response::problem::ApiResult,
    shared::buyers::mail_consent::offers_newsletter,
};
use agora_domain::{
    content::{LegalRole, Page},
    markdown::to_html,
};
use maud::{Html, html};
use minijinja::{Value, context};

use crate::{
    look::{ShownLook, text_in},
    menus::ShownLink,
    price_note::PriceNote,
    rows::StoreRows,
    themes::values::part,
    visit::{Visit, encoded},
};

/// The names of social networks, by their domains. Any other is named by its host.
const NETWORKS: [(&str, &str); 11] = [
    ("instagram.com", "Instagram"),
    ("facebook.com", "Facebook"),
    ("x.com", "X"),
    ("youtube.com", "YouTube"),
    ("tiktok.com", "TikTok"),
    ("pinterest.com", "Pinterest"),
    ("linkedin.com", "LinkedIn"),
    ("weibo.com", "微博"),
    ("xiaohongshu.com", "小红书"),
    ("douyin.com", "抖音"),
    ("bilibili.com", "哔哩哔哩"),
];

/// `shop.js` sends it. The input has no name, so that the address never becomes part of a URL.
fn newsletter_form(visit: &Visit) -> Html {
    html! {
        form.newsletter
            data-sent=(visit.say("If you are not subscribed yet, open the link in our e-mail to confirm."))
            data-invalid=(visit.say("Check your e-mail address."))
            data-failed=(visit.say("That didn’t work. Please try again later.")) {
            label for="subscriber" { (visit.say("Newsletter")) }
            p { (visit.say("News, offers and reminders of your cart. Unsubscribe at any time.")) }
            div {
                input #subscriber.input type="email" autocomplete="email" required placeholder=(visit.say("E-mail"));
                button.btn { (visit.say("Subscribe")) }
            }
            p aria-live="polite" {}
        }
    }
}

#[derive(Default)]
pub struct OwnFrame {
    pub look: Option<Arc<ShownLook>>,
    pub announcement: Option<ShownLink>,
    pub header_menu: Vec<ShownLink>,
    pub footer_menu: Vec<ShownLink>,
    pub legal_links: Vec<ShownLink>,
    pub has_withdrawal: bool,
    pub has_newsletter: bool,
    pub price_note: Option<PriceNote>,
    pub has_gift_cards: bool,
}

impl OwnFrame {
    pub fn read(rows: &StoreRows) -> ApiResult<Self> {
        let (look, legal) = (rows.look.as_deref().map(|look| &look.content), rows.view().legal_pages()?);
        let shipping_page = legal.iter().find(|page| page.role == Some(LegalRole::Shipping)).map(Page::path);
        let is_set_up = rows.settings.set_up_at.is_some();
        let mut frame = Self {
            look: rows.look.clone(),
            has_withdrawal: rows.offers.rules.consumer.withdrawal.is_some(),
            has_newsletter: offers_newsletter(&rows.api, rows.view())?,
            legal_links: legal.iter().map(ShownLink::of_page).collect(),
            has_gift_cards: rows.view().has_gift_cards(),
            price_note: PriceNote::new(look, is_set_up, &rows.offers.rules, shipping_page, rows.api.shop.now_ms()),
            ..Self::default()
        };
        if let Some(look) = look {
            frame.header_menu = ShownLink::menu(rows, &look.header_menu)?;
            frame.footer_menu = ShownLink::menu(rows, &look.footer_menu)?;
            if let Some(entry) = &look.announcement {
                frame.announcement = ShownLink::of_entry(rows, entry)?.or_else(|| ShownLink::heading(entry));
            }
        }
        Ok(frame)
    }

    pub fn content(&self) -> Option<&ShopLook> {
        self.look.as_deref().map(|look| &look.content)
    }

    pub fn footer(&self, visit: &Visit) -> Option<Value> {
        let look = self.content()?;
        let links = |are_columns: bool| {
            let chosen = self.footer_menu.iter().filter(|link| link.children.is_empty() != are_columns);
            Value::from_iter(chosen.map(|link| link.value(visit, None, None)))
        };
        Some(context! {
            text => text_in(look.footer_text.as_ref(), visit.language).map(|text| Value::from_safe_string(to_html(text))),
            links => links(false),
            columns => links(true),
            contact => part(contact_columns(visit, &look.contact)),
        })
    }

    pub fn small_print(&self, visit: &Visit) -> Html {
        let registrations = self.content().map(ShopLook::registrations).unwrap_or_default();
        html! {
            @if self.has_newsletter { (newsletter_form(visit)) }
            @if self.has_gift_cards { p { a href=(visit.link("/gift-card", &[])) { (visit.say("Check a gift card")) } } }
            @if self.has_withdrawal {
                p { a.withdraw href=(visit.link("/withdraw", &[])) { (visit.say("Withdraw from contract here")) } }
            }
            @if !self.legal_links.is_empty() || !registrations.is_empty() {
                ul.legal-links {
                    @for link in &self.legal_links {
                        li { a href=[link.href(visit)] dir="auto" { (link.label.in_language(visit.language)) } }
                    }
                    @for (number, address) in &registrations {
                        li { a href=(address) lang="zh-CN" target="_blank" rel="noreferrer" { (number) } }
                    }
                }
            }
            @if let Some(words) = self.price_note.as_ref().and_then(|note| note.words(visit, true)) {
                p { (visit.say("Prices: ")) (words) }
            }
        }
    }
}

fn contact_columns(visit: &Visit, contact: &LookContact) -> Html {
    let texts = [&contact.address, &contact.hours].map(|text| text_in(text.as_ref(), visit.language));
    html! {
        @if contact.form || contact.email.is_some() || contact.phone.is_some() || texts.iter().any(Option::is_some) {
            div.foot-contact {
                h2 { (visit.say("Contact us")) }
                ul {
                    @if contact.form { li { a href=(visit.link("/contact", &[])) { (visit.say("Write to us")) } } }
                    @if let Some(email) = &contact.email {
                        li { a href={ "mailto:" (encoded(email).replace("%40", "@")) } { (email) } }
                    }
                    @if let Some(phone) = &contact.phone { li { a href={ "tel:" (dialled(phone)) } { (phone) } } }
                    @for text in texts.into_iter().flatten() { li.foot-lines dir="auto" { (text) } }
                }
            }
        }
        @if !contact.social_links.is_empty() || contact.wechat_picture.is_some() {
            div {
                h2 { (visit.say("Follow us")) }
                ul {
                    @for link in &contact.social_links { li { a href=(link) rel="me" { (network_name(link)) } } }
                    @if let Some(hash) = &contact.wechat_picture {
                        li {
                            img src={ "/media/" (hash) "/480" } width="120" height="120" loading="lazy"
                                alt=(visit.say("Our QR code in WeChat"));
                        }
                    }
                }
            }
        }
    }
}

/// The zero in `+49 (0)30` is dialled only without the country's code.
fn dialled(phone: &str) -> String {
    let phone = if phone.starts_with('+') { phone.replace("(0)", "") } else { phone.to_owned() };
    phone.chars().filter(|sign| sign.is_ascii_digit() || *sign == '+').collect()
}

fn network_name(address: &str) -> &str {
    let host = address.split(['/', '?', '#']).nth(2).unwrap_or(address);
    let is_of = |domain: &str| host.strip_suffix(domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'));
    NETWORKS.iter().find(|(domain, _)| is_of(domain)).map_or(host.trim_start_matches("www."), |&(_, name)| name)
}
