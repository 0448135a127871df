//! Writes the facts of a message in a language, and fills templates with them.

use std::sync::Arc;

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{FIELD_PREFIX, LookColours, NotificationChannel, ORDER_VARIABLES, ShopLook, TemplateText},
    response::{price::price_text, problem::ApiResult, time::ShopZone},
    shared::settings::settings_in,
    state::ApiState,
};
use agora_domain::{
    Currency, Money,
    aftersales::CaseStatus,
    content::Page,
    document::DocumentBody,
    media::MediaFile,
    messages::{ChannelService, Medium},
    pricing::TradeSettings,
    shop::{ShopLanguage, WebRules},
};
use agora_language::{AmountFormat, Language, Languages, SymbolPlace};

use super::{defaults::default_text, variables::Variables};

/// Maximum length of the value of one variable, in characters.
const VALUE_CHARS_MAX: usize = 2_000;
/// Maximum length of the variable `items`, in characters.
const ITEMS_CHARS_MAX: usize = 120;

/// The settings on which messages depend.
#[derive(Clone, Debug)]
pub(super) struct SendingShop {
    pub name: String,
    pub public_url: Option<String>,
    pub web: Arc<WebRules>,
    pub currency: Option<Currency>,
    pub country: String,
    pub zone: ShopZone,
    pub legal_pages: Vec<Page>,
    pub language: ShopLanguage,
    pub languages: Arc<Languages>,
    pub colours: LookColours,
    pub logo: Option<MediaFile>,
    pub sends_through_aliyun: bool,
}

impl SendingShop {
    pub fn home(&self) -> Option<&str> {
        self.web.front_end.links.get("home").or(self.public_url.as_ref()).map(|url| url.trim_end_matches('/'))
    }

    pub fn read(api: &ApiState, view: &ReadView) -> ApiResult<Self> {
        let settings = settings_in(view, &api.shop)?;
        let country = view.content::<TradeSettings>(TradeSettings::KIND.only_id())?.unwrap_or_default().country;
        let look = view.content::<ShopLook>(ShopLook::KIND.only_id())?.unwrap_or_default();
        let logo = look.logo.map(|hash| view.document_by_code::<MediaFile>(&hash)).transpose()?.flatten();
        let sms = view.document_by_code::<NotificationChannel>(Medium::Sms.as_str())?;
        let sms = sms.map(|document| document.read::<NotificationChannel>()).transpose()?;
        Ok(Self {
            sends_through_aliyun: sms.is_some_and(|channel| channel.service == ChannelService::Aliyun),
            languages: api.languages(),
            colours: look.colours,
            logo: logo.map(|document| document.read::<MediaFile>()).transpose()?,
            name: settings.name.unwrap_or_default(),
            public_url: settings.public_url,
            web: Arc::clone(&api.shop.rules()?.web),
            currency: settings.currency,
            zone: ShopZone::named(settings.time_zone.as_deref()),
            legal_pages: view.legal_pages()?,
            language: settings.language.unwrap_or_else(|| ShopLanguage::of_country(&country)),
            country,
        })
    }
}

pub(super) struct Wording<'a> {
    pub shop: &'a SendingShop,
    pub medium: Medium,
    pub language: ShopLanguage,
    pub facts: &'a Variables,
}

impl Wording<'_> {
    pub fn texts(&self) -> &Language {
        self.shop.languages.get(self.language)
    }

    pub fn word(&self, key: &str) -> &str {
        default_text(self.texts(), "words", key)
    }

    pub fn money(&self, amount: Money) -> String {
        if self.medium != Medium::Wechat {
            return price_text(amount, self.shop.currency, self.texts().facts.amounts(&self.shop.country));
        }
        // WeChat accepts one sign for the currency, and no separators of thousands.
        let ungrouped =
            AmountFormat { group: ',', grouped_digits_min: u8::MAX, decimal: '.', symbol: SymbolPlace::Before };
        let text = price_text(amount, self.shop.currency, ungrouped);
        let has_one_sign = text.chars().nth(1).is_some_and(|second| second.is_ascii_digit());
        if has_one_sign { text } else { amount.major().to_string() }
    }

    /// The time is in the shop's zone, and names it, because the reader may live in another.
    pub fn time(&self, time_ms: i64) -> String {
        let has_fixed_formats =
            self.medium == Medium::Wechat || (self.medium == Medium::Sms && self.shop.sends_through_aliyun);
        if has_fixed_formats {
            return self.shop.zone.written(time_ms, "%Y-%m-%d %H:%M");
        }
        let pattern = &self.texts().facts.formats.time;
        self.shop.zone.written(time_ms, &format!("{pattern} %Z"))
    }

    fn deadline(&self, time_ms: i64) -> String {
        let zone = &self.shop.zone;
        if self.facts.names_last_day && time_ms == zone.day_start(time_ms, 0) {
            return self.texts().local_day(&zone.written(time_ms - 1, "%Y-%m-%d"));
        }
        self.time(time_ms)
    }

    /// Returns the main link. It never leaves the shop's addresses.
    pub fn link(&self) -> Option<String> {
        let path = self.facts.link.as_ref().filter(|path| path.starts_with('/'))?;
        Some(self.shop.web.address(self.shop.public_url.as_ref()?, &one_line(path).replace(' ', "%20")))
    }

    /// Returns the value of a variable, which is empty if the message has no such fact.
    pub fn value(&self, name: &str) -> String {
        let (facts, order, parcel) = (self.facts, self.facts.order.as_ref(), self.facts.parcel.as_ref());
        let decision = |section: &'static str| {
            facts.decision.map(|one| default_text(self.texts(), section, one.as_str()).to_owned())
        };
        let value = match name {
            "link" => return self.link().unwrap_or_default(),
            "note" => return shortened(&plain_lines(&self.own_text(&facts.note)).join("\n"), VALUE_CHARS_MAX),
            "bank_details" => return shortened(&plain_lines(&facts.bank_details).join("\n"), VALUE_CHARS_MAX),
            "shop_name" => Some(self.shop.name.clone()),
            "name" => Some(facts.name.clone()),
            "email" => Some(facts.email.clone()),
            "code" => Some(facts.code.clone()),
            // The dot is not in the alphabet of SMS, and WeChat's fields for codes take only ASCII.
            "order_no" if matches!(self.medium, Medium::Sms | Medium::Wechat) => {
                order.map(|order| order.order_no.replace('·', ""))
            }
            "order_no" => order.map(|order| order.order_no.clone()),
            "reference" => order.map(|order| order.reference.clone()),
            "order_date" => order.map(|order| self.time(order.placed_ms)),
            "order_total" => order.map(|order| self.money(order.payable())),
            "items" => order.map(|order| {
                let items = order.lines.iter().map(|line| format!("{} × {}", line.quantity, line.name));
                shortened(&items.collect::<Vec<_>>().join(", "), ITEMS_CHARS_MAX)
            }),
            "amount" => facts.amount.map(|amount| self.money(amount)),
            "balance" => facts.balance.map(|amount| self.money(amount)),
            "owed" => facts.owed.map(|amount| self.money(amount)),
            "payout" => facts.payout.map(|amount| self.money(amount)),
            "progress" => decision("progress"),
            "outcome" => decision("outcomes"),
            "deadline" => facts.deadline_ms.map(|time_ms| self.deadline(time_ms)),
            "carrier" => parcel.map(|parcel| parcel.carrier.clone()),
            "tracking_no" => parcel.map(|parcel| parcel.tracking_no.clone()),
            "case_no" => Some(facts.case_no.clone()),
            "status" if facts.decision.is_some() => decision("decisions"),
            "status" => facts.case_status.map(|status| {
                let status = if status == CaseStatus::ReplacementReserved { CaseStatus::Approved } else { status };
                default_text(self.texts(), "statuses", status.as_str()).to_owned()
            }),
            "role" => facts.role.map(|role| default_text(self.texts(), "roles", role.as_str()).to_owned()),
            "product" => Some(facts.product.clone()),
            "sku" => Some(facts.sku.clone()),
            "available" => facts.available.map(|units| units.to_string()),
            "title" => Some(self.own_text(&facts.title)),
            _ => None,
        };
        shortened(&one_line(&value.unwrap_or_default()), VALUE_CHARS_MAX)
    }

    /// Replaces the variables of a template once, so braces in the values stay as they are.
    pub fn filled(&self, template: &str) -> String {
        let Some(parsed) = TemplateText::parse(template) else { return template.to_owned() };
        parsed.filled(&|name| Some(self.value(name)))
    }

    /// Returns the title or the note, with its own variables filled if an automation has written it.
    fn own_text(&self, text: &str) -> String {
        let Some(parsed) = TemplateText::parse(text).filter(|_| self.facts.is_of_automation) else {
            return text.to_owned();
        };

        parsed.filled(&|name| {
            if let Some(key) = name.strip_prefix(FIELD_PREFIX) {
                let entry = self.facts.order.iter().flat_map(|order| &order.fields).find(|entry| entry.key == key);
                return Some(entry.map(|entry| one_line(&entry.text())).unwrap_or_default());
            }
            match name {
                "name" if self.facts.name.is_empty() => Some(self.word("customer").to_owned()),
                "name" | "shop_name" => Some(self.value(name)),
                _ => ORDER_VARIABLES.contains(&name).then(|| self.value(name)),
            }
        })
    }

    /// Fills a template without its lines whose variables are all empty, such as a greeting
    /// without a name.
    pub fn filled_lines(&self, template: &str) -> String {
        let is_kept = |line: &&str| {
            let variables = TemplateText::parse(line).map(|parsed| parsed.variables).unwrap_or_default();
            variables.is_empty() || variables.iter().any(|(name, _)| !self.value(name).is_empty())
        };
        let lines: Vec<String> = template.lines().filter(is_kept).map(|line| self.filled(line)).collect();
        lines.join("\n").trim().to_owned()
    }
}

/// Replaces line breaks and other control characters with single spaces. So are the signs that
/// reverse the direction of the following text.
pub(super) fn one_line(text: &str) -> String {
    let is_gap = |sign: char| {
        sign == ' ' || sign.is_control() || matches!(sign, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    text.split(is_gap).filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
}

/// Returns the lines of a text that are not empty.
fn plain_lines(text: &str) -> Vec<String> {
    text.lines().map(one_line).filter(|line| !line.is_empty()).collect()
}

pub(super) fn shortened(text: &str, chars_max: usize) -> String {
    if text.chars().count() <= chars_max {
        text.to_owned()
    } else {
        text.chars().take(chars_max - 1).chain(['…']).collect()
    }
}
