//! Default texts and rendering, without a shop.

use std::collections::BTreeSet;

use agora_api_base::{
    kinds::{Audience, LookColours, NotificationTemplate, Scene, TemplateText, scene_variables},
    response::time::ShopZone,
};
use agora_domain::{
    Money,
    aftersales::CaseStatus,
    check::CheckedRule,
    media::{MediaFile, MediaType},
    messages::Medium,
    people::Role,
    shop::ShopLanguage,
};
use agora_language::{Languages, TextArea};
use agora_texts::install;

use super::{
    defaults::{self, default_text},
    rendering::{RenderedMessage, render_template},
    samples::sample,
    variables::{AgentDecision, Variables},
    wechat::{fitted, unmet_rule},
    wording::{SendingShop, Wording},
};

const ENGLISH: ShopLanguage = ShopLanguage::ENGLISH;
const CHINESE: ShopLanguage = ShopLanguage::CHINESE;
const GERMAN: ShopLanguage = ShopLanguage::GERMAN;

fn default_template(scene: Scene, medium: Medium, language: ShopLanguage) -> Option<NotificationTemplate> {
    defaults::default_template(scene, medium, install().get(language))
}

fn has_text(section: &str, name: &str) -> bool {
    !default_text(install().get(ENGLISH), section, name).is_empty()
}

fn shop() -> SendingShop {
    SendingShop {
        colours: LookColours::default(),
        logo: None,
        web: std::sync::Arc::default(),
        languages: install().clone(),
        sends_through_aliyun: false,
        name: "Tom & Ann's".to_owned(),
        public_url: Some("https://tea.example".to_owned()),
        currency: "EUR".parse().ok(),
        country: "DE".to_owned(),
        zone: ShopZone::named(Some("Europe/Berlin")),
        legal_pages: Vec::new(),
        language: GERMAN,
    }
}

fn default_mail(scene: Scene, language: ShopLanguage, change: impl FnOnce(&mut Variables)) -> RenderedMessage {
    let mut facts = sample(scene, language, &shop());
    change(&mut facts);
    render_template(&default_template(scene, Medium::Email, language).unwrap(), &shop(), &facts)
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part} is not in {text}");
    }
}

/// PrestaShop/PrestaShop#17430: e-mails had the colour of the software.
#[test]
fn an_email_has_the_logo_and_the_colours_of_the_shop() {
    let (hash, name, media_type) = ("ab".to_owned(), String::new(), MediaType::Png);
    let logo = Some(MediaFile {
        hash,
        name,
        media_type,
        bytes: 1,
        width: 300,
        height: 100,
        order_id: None,
        is_deleting: false,
        deleted_at: None,
    });
    let [accent, header] = ["#ffc629", "#0a0c0f"].map(|colour| Some(colour.to_owned()));
    let shop = SendingShop { logo, colours: LookColours { accent, header, ..LookColours::default() }, ..shop() };
    let template = default_template(Scene::OrderPaid, Medium::Email, ENGLISH).unwrap();
    let html = render_template(&template, &shop, &sample(Scene::OrderPaid, ENGLISH, &shop)).html.unwrap();
    let logo = r#"<img src="https://tea.example/media/ab" alt="Tom &amp; Ann's" width="144""#;
    assert_has(&html, &[logo, "bgcolor=\"#0a0c0f\"", "bgcolor=\"#ffc629\"", "color:#000000;"]);
}

/// PrestaShop/PrestaShop#27964 and #24499, magento/magento2#9014: parts of messages were in English.
#[test]
fn every_language_has_every_text_with_the_same_variables() {
    let names =
        |text| BTreeSet::from_iter(TemplateText::parse(text).unwrap().variables.into_iter().map(|(name, _)| name));
    for language in &install().all()[1..] {
        for key in Languages::keys(TextArea::Messages) {
            assert!(language.find_own(TextArea::Messages, key).is_some(), "{key}");
            assert_eq!(names(language.text(TextArea::Messages, key)), names(key));
        }
    }
    for scene in Scene::ALL.into_iter().filter(|scene| scene.audience() != Audience::Phone) {
        let subjects = ShopLanguage::RELEASED.map(|language| default_mail(scene, language, |_| {}).subject);
        assert_eq!(BTreeSet::from(subjects).len(), ShopLanguage::RELEASED.len(), "{scene:?}");
    }
    for status in CaseStatus::ALL {
        let mail = default_mail(Scene::AftersaleUpdated, ENGLISH, |facts| facts.case_status = Some(status));
        assert!(!mail.subject.ends_with(':'), "{status:?}");
    }
}

/// magento/magento2#4917 and PrestaShop/PrestaShop#22023: buyers got e-mails with placeholders.
#[test]
fn every_default_is_a_valid_template_and_every_variable_has_a_value() {
    let shop = shop();
    for (scene, language) in Scene::ALL.into_iter().flat_map(|scene| install().ids().map(move |one| (scene, one))) {
        let facts = sample(scene, language, &shop);
        for &medium in NotificationTemplate::media_of(scene) {
            let wording = Wording { shop: &shop, medium, language, facts: &facts };
            assert!(scene_variables(scene).iter().all(|name| !wording.value(name).is_empty()), "{scene:?}");
            let Some(template) = default_template(scene, medium, language) else { continue };
            assert_eq!(template.faults(), [], "{}", template.code);
            let message = render_template(&template, &shop, &facts);
            assert!(!message.text.is_empty() && !format!("{}{}", message.subject, message.text).contains("{{"));
            let has_link = medium != Medium::Inbox && scene != Scene::SignInCode;
            assert_eq!(message.text.contains("https://tea.example/"), has_link, "{}", template.code);
        }
    }
}

/// PrestaShop/PrestaShop#16847 and #17182: subjects had entities for the letters of the shop's name.
#[test]
fn a_subject_keeps_the_letters_of_the_shops_name_in_every_language() {
    let shop = SendingShop { name: "Żółć & L'tè 녹차".to_owned(), ..shop() };
    for language in install().ids() {
        let template = default_template(Scene::PasswordReset, Medium::Email, language).unwrap();
        let mail = render_template(&template, &shop, &sample(Scene::PasswordReset, language, &shop));
        assert_has(&mail.subject, &[shop.name.as_str()]);
    }
}

/// woocommerce/woocommerce#31586, #20567 and #8012: subjects and plain texts had entities of HTML.
#[test]
fn values_are_escaped_only_in_html() {
    let mail = default_mail(Scene::PasswordReset, ENGLISH, |_| {});
    assert_eq!(mail.subject, "Reset your password at Tom & Ann's");
    assert_has(&mail.text, &["entered at Tom & Ann's."]);
    let mail = default_mail(Scene::OrderPaid, ENGLISH, |facts| {
        facts.name = "<b>{{shop_name}}</b>\n\n# Win".to_owned();
        facts.order.as_mut().unwrap().lines[0].name = "<img src=x>".to_owned();
    });
    assert_has(&mail.text, &["Hello <b>{{shop_name}}</b> # Win,"]);
    let html = mail.html.unwrap();
    assert_has(&html, &["Hello &lt;b&gt;{{shop_name}}&lt;/b&gt; # Win,", "&lt;img src=x&gt;", "Tom &amp; Ann"]);
    assert_eq!(html.matches("<h1").count(), 1);
}

#[test]
fn messages_and_transfers_have_the_short_number() {
    assert_eq!(default_mail(Scene::OrderPaid, ENGLISH, |_| {}).subject, "Your order TEA-1042 is paid");
    let sms = |scene| {
        let template = default_template(scene, Medium::Sms, ENGLISH).unwrap();
        render_template(&template, &shop(), &sample(scene, ENGLISH, &shop())).text
    };
    assert_has(&sms(Scene::OrderPaid), &["your order TEA-1042."]);
    assert_has(&sms(Scene::OrderBankDetails), &["the reference TEA-1042."]);
}

#[test]
fn a_subject_is_one_short_line() {
    let subject = |name: &str| default_mail(Scene::StockBack, ENGLISH, |facts| facts.product = name.to_owned()).subject;
    assert_eq!(subject("Tea\r\nBcc: a@example.com\u{2028}\u{202e}"), "Tea Bcc: a@example.com is back in stock");
    assert_eq!(subject(&"茶".repeat(900)).chars().count(), 250);
}

/// woocommerce/woocommerce#19046 and jigoshop/jigoshop#387: the plain text lacked the currency.
/// shopware/shopware#13026: times were in UTC.
#[test]
fn text_and_html_have_the_whole_bill_in_the_formats_of_the_language() {
    let mail = default_mail(Scene::OrderBankDetails, GERMAN, |_| {});
    let sums = "Zwischensumme: 116,00\u{a0}€\nRabatt: −10,00\u{a0}€\nVersand: 4,00\u{a0}€\nGesamt: 110,00\u{a0}€\n";
    assert_has(&mail.text, &[sums, "Grüner Tee (2 × 24,00\u{a0}€): 48,00\u{a0}€"]);
    let both = [
        "Bestellt am 20.11.2026, 10:30 CET",
        "Zahlbar bis: 23.11.2026, 10:30 CET",
        "Verwendungszweck: TEA-1042",
        "Example Bank",
        "Enthaltene MwSt.",
        "−10,00\u{a0}€",
        "Beispielweg 1",
    ];
    assert_has(&mail.text, &both);
    assert_has(&mail.html.unwrap(), &both);
}

#[test]
fn a_long_order_keeps_its_sums_and_stays_below_the_size_that_gmail_shows() {
    let mail = default_mail(Scene::OrderConfirmed, ENGLISH, |facts| {
        let order = facts.order.as_mut().unwrap();
        order.lines = vec![order.lines[1].clone(); 200];
        order.prices_include_tax = false;
        order.reduced = Some(Money::new(500, order.total.currency));
    });
    let sums = "Tax: €10.00\nTotal: €110.00\nNo longer charged: −€5.00\nNew total: €105.00";
    assert_has(&mail.text, &["Further items (150): €10,200.00", sums]);
    assert!(mail.html.unwrap().len() < 100_000);
}

#[test]
fn a_line_without_its_facts_is_omitted() {
    let mail = default_mail(Scene::OrderReminder, ENGLISH, |facts| {
        facts.name.clear();
        facts.deadline_ms = None;
    });
    assert!(mail.text.starts_with("Your order is waiting\n\nWe haven’t"), "{}", mail.text);
    assert!(!mail.text.contains("unless it is paid") && !mail.text.contains("Pay by"), "{}", mail.text);
}

#[test]
fn no_template_removes_the_link_and_no_link_leaves_the_shop() {
    let shop = shop();
    for scene in Scene::ALL.into_iter().filter(|scene| scene.audience() == Audience::Mailbox) {
        let empty = NotificationTemplate::empty(scene, Medium::Email, ENGLISH);
        let template = NotificationTemplate { subject: "Hi".to_owned(), body: "<!--".to_owned(), ..empty };
        let rendered = |link: &str| {
            render_template(&template, &shop, &Variables { link: Some(link.to_owned()), ..Variables::default() })
        };
        let mail = rendered("/account#password=T");
        assert_eq!(mail.text.matches("\nhttps://tea.example/account#password=T\n").count(), 1);
        assert_has(&mail.html.unwrap(), &["&lt;!--", "href=\"https://tea.example/account#password=T\""]);
        assert!(!rendered("@other.example/").text.contains("other.example"));
    }
}

#[test]
fn values_for_wechat_fit_their_fields() {
    let fields =
        [("thing1", "{{items}}"), ("amount2", "{{amount}}"), ("time3", "{{order_date}}"), ("name4", "{{name}}")];
    let template = NotificationTemplate {
        parameters: fields.into_iter().map(|(field, text)| (field.to_owned(), text.to_owned())).collect(),
        ..NotificationTemplate::empty(Scene::OrderPaid, Medium::Wechat, CHINESE)
    };
    for (currency, expected) in [("EUR", "€1234.50"), ("USD", "1234.50")] {
        let mut facts = sample(Scene::OrderPaid, CHINESE, &shop());
        facts.amount = Some(Money::new(123_450, currency.parse().unwrap()));
        facts.name = "13800138000".to_owned();
        facts.order.as_mut().unwrap().lines[0].name = "茶".repeat(40);
        let values = render_template(&template, &shop(), &facts).parameters;
        assert_eq!([values["amount2"].as_str(), values["time3"].as_str()], [expected, "2026-11-20 10:30"]);
        assert!(values.iter().all(|(field, value)| unmet_rule(field, value).is_none()), "{values:?}");
    }
    assert_eq!(fitted("character_string1", "顺丰SF12"), "SF12");
    for (field, value) in [("phrase1", "paid"), ("number1", "1,5"), ("date1", "soon"), ("thing1", ""), ("a1", "b")] {
        assert!(unmet_rule(field, value).is_some(), "{field}");
    }
}

#[test]
fn an_invitation_names_its_time_and_to_staff_the_team_and_the_role() {
    let invitation = |role| default_mail(Scene::Invitation, ENGLISH, |facts| facts.role = role).text;
    assert_has(&invitation(Some(Role::Warehouse)), &["the team of Tom & Ann's. Your role: Warehouse.", "for 7 days"]);
    assert!(!invitation(None).contains("team"));
    assert!(Role::ALL.iter().all(|role| has_text("roles", role.as_str())));
}

#[test]
fn every_decision_has_its_texts_and_its_status_fits_a_phrase_of_wechat() {
    for key in AgentDecision::ALL.map(AgentDecision::as_str) {
        assert!(has_text("outcomes", key), "{key}");
        assert!(key.ends_with("ADMITTED") || has_text("progress", key), "{key}");
        assert_eq!(unmet_rule("phrase1", default_text(install().get(CHINESE), "decisions", key)), None, "{key}");
    }
}

#[test]
fn the_mails_of_a_restock_say_when_its_goods_count() {
    let text = |scene| default_mail(scene, ENGLISH, |facts| facts.order.as_mut().unwrap().is_restock = true).text;
    for scene in [Scene::OrderPaid, Scene::OrderShipped, Scene::OrderNew] {
        assert_has(&text(scene), &["when their receipt is confirmed"]);
    }
    assert!(!text(Scene::OrderCancelled).contains("restock"));
    assert!(!default_mail(Scene::OrderPaid, ENGLISH, |_| {}).text.contains("restock"));
}
