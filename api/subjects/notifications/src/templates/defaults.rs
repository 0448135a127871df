//! The default texts, from one file per language in `texts/`.
//!
//! A file has `[sections]` with lines of `key: text`, and comments that begin with `#`. The section of
//! a scene has the `subject`, `heading` and `button` of its e-mail, a line `long` for each paragraph of
//! it, and a line `short` for each line of the other media.

use std::{collections::HashMap, sync::LazyLock};

use agora_api_base::kinds::{Audience, NotificationTemplate, Scene, has_link_variable};
use agora_domain::{messages::Medium, shop::ShopLanguage};

/// The texts of each section and key.
pub(super) type TextFile = HashMap<(&'static str, &'static str), Vec<&'static str>>;

/// In the order of [`ShopLanguage::ALL`].
pub(super) static FILES: LazyLock<[TextFile; 6]> = LazyLock::new(|| {
    [
        include_str!("texts/en.txt"),
        include_str!("texts/zh-CN.txt"),
        include_str!("texts/de.txt"),
        include_str!("texts/fr.txt"),
        include_str!("texts/es.txt"),
        include_str!("texts/ja.txt"),
    ]
    .map(parse)
});

fn parse(file: &'static str) -> TextFile {
    let (mut texts, mut section) = (TextFile::new(), "");
    for line in file.lines().filter(|line| !line.starts_with('#')) {
        if let Some(name) = line.strip_prefix('[') {
            section = name.trim_end_matches(']');
        } else if let Some((key, text)) = line.split_once(": ") {
            texts.entry((section, key)).or_default().push(text);
        }
    }
    texts
}

fn texts(language: ShopLanguage, section: &'static str, key: &'static str) -> &'static [&'static str] {
    FILES[language as usize].get(&(section, key)).map(Vec::as_slice).unwrap_or_default()
}

pub fn default_text(language: ShopLanguage, section: &'static str, key: &'static str) -> &'static str {
    texts(language, section, key).first().copied().unwrap_or_default()
}

/// Returns `None` for WeChat, which sends only templates that it has approved.
pub(super) fn default_template(scene: Scene, medium: Medium, language: ShopLanguage) -> Option<NotificationTemplate> {
    let (section, mut template) = (scene.as_str(), NotificationTemplate::empty(scene, medium, language));
    let heading = default_text(language, section, "heading");
    let short = || texts(language, section, "short").join("\n");
    match medium {
        Medium::Wechat => return None,
        Medium::Email => {
            // A stranger chooses the name in a request for a link, so those e-mails do not repeat it.
            let greeting = (scene.audience() == Audience::Buyer).then(|| default_text(language, "words", "greeting"));
            let paragraphs: Vec<&str> =
                greeting.into_iter().chain(texts(language, section, "long").iter().copied()).collect();
            template.subject = default_text(language, section, "subject").to_owned();
            template.body = format!("# {heading}\n\n{}", paragraphs.join("\n\n"));
        }
        Medium::Sms => template.body = ["{{shop_name}}\n", &short()].concat(),
        Medium::Dingtalk | Medium::Wecom | Medium::Slack | Medium::Inbox => {
            template.subject = heading.to_owned();
            template.body = short();
        }
    }
    if has_link_variable(scene, medium) {
        template.body.push_str("\n{{link}}");
    }
    Some(template)
}
