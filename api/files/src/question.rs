//! Questions about what a file leaves open, and the user's answers.

use agora_domain::{Currency, Money, catalogue::CompareAtKind};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    amount::{CODES, DecimalMark, Evidence, parse_decimal},
    catalogue::Catalogue,
    dates::DateOrder,
    encoding::{Detected, TextEncoding},
    fields::{ColumnMap, TableMode},
    formats::{CurrencyRule, Properties},
    markets::MarketCurrencies,
    moments::{Clock, DateEvidence, day_in_words},
    shelf::{AmountUnit, Shelf, Terms},
};

/// Currencies that a question offers besides that of the shop.
const OFFERED: [&str; 6] = ["CNY", "EUR", "USD", "GBP", "JPY", "HKD"];

/// What the user has decided about a file. `None` means that the file decides, or that a question is
/// open.
#[derive(Clone, Debug, Default)]
pub struct ImportAnswers {
    pub encoding: Option<TextEncoding>,
    pub decimal: Option<DecimalMark>,
    pub currency: Option<Currency>,
    pub unit: Option<AmountUnit>,
    pub map: Option<ColumnMap>,
    pub mode: Option<TableMode>,
    pub dates: Option<DateOrder>,
    pub compare_at: Option<CompareAtKind>,
    /// Whether the user has said that compare-at prices have neither meaning.
    pub is_compare_at_unknown: bool,
    pub markets: MarketCurrencies,
    /// Whether the shop hides compare-at prices whose meaning it does not know.
    pub has_prior_prices: bool,
    /// The currency of the shop, which is suggested.
    pub shop_currency: Option<Currency>,
    /// The time zone of the shop, such as `Europe/Berlin`, for times without an offset. `None` means UTC.
    pub time_zone: Option<String>,
}

/// The subject of a question, as in `--encoding` or `?encoding=`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(inline)]
pub enum QuestionId {
    Encoding,
    Decimal,
    Currency,
    Unit,
    Map,
    Mode,
    Dates,
    #[serde(rename = "compare_at")]
    CompareAt,
    Markets,
}

impl QuestionId {
    pub fn name(self) -> &'static str {
        match self {
            Self::Encoding => "encoding",
            Self::Decimal => "decimal",
            Self::Currency => "currency",
            Self::Unit => "unit",
            Self::Map => "map",
            Self::Mode => "mode",
            Self::Dates => "dates",
            Self::CompareAt => "compare_at",
            Self::Markets => "markets",
        }
    }
}

/// Something that the file does not say.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "ImportQuestion")]
pub struct Question {
    /// The parameter that answers it.
    pub id: QuestionId,
    pub text: &'static str,
    /// Whether it must be answered before the import.
    pub is_open: bool,
    /// The answer with which the file was read.
    pub answer: String,
    /// The possible answers; none for `map`.
    pub options: Vec<AnswerChoice>,
}

/// One possible answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(inline)]
pub struct AnswerChoice {
    /// For the parameter.
    pub value: String,
    /// The answer in words.
    pub label: String,
    /// What a part of the file means with this answer.
    pub preview: String,
}

/// Returns the question about the encoding, if there is one.
pub fn about_encoding(detected: &Detected) -> Option<Question> {
    let choices = detected.choices.iter();
    let options: Vec<AnswerChoice> = choices
        .map(|(encoding, preview)| AnswerChoice {
            value: encoding.name(),
            label: encoding.label(),
            preview: preview.clone(),
        })
        .collect();
    (!options.is_empty()).then(|| Question {
        id: QuestionId::Encoding,
        text: "Which text is readable? Choose the encoding of the file.",
        is_open: detected.is_open,
        answer: detected.encoding.name(),
        options,
    })
}

/// Returns the open question about the columns of a plain table.
pub fn about_map(text: &'static str, proposal: &ColumnMap) -> Question {
    Question { id: QuestionId::Map, text, is_open: true, answer: proposal.to_string(), options: Vec::new() }
}

pub fn about_mode(mode: TableMode, is_open: bool) -> Question {
    let options = [
        (TableMode::Products, "create products", "SKUs that the shop has keep their stock"),
        (TableMode::Changes, "change stock and prices", "SKUs that the shop does not have are left out"),
        (TableMode::Customers, "add customers", "each row is one customer"),
        (TableMode::Orders, "add past orders", "they move no stock and no money"),
        (TableMode::Tracking, "add tracking numbers", "each row names an order of this shop"),
        (TableMode::Reviews, "add reviews", "each row names a product of this shop"),
        (TableMode::GiftCards, "add gift cards", "buyers can pay with their balances"),
    ];

    let choice = |(mode, label, preview): (TableMode, &str, &str)| AnswerChoice {
        value: mode.name().to_owned(),
        label: label.to_owned(),
        preview: preview.to_owned(),
    };
    Question {
        id: QuestionId::Mode,
        text: "What does the table do?",
        is_open,
        answer: mode.name().to_owned(),
        options: options.map(choice).into(),
    }
}

/// Returns a question about the currency of each market that has prices.
pub fn about_markets(shelf: &Shelf) -> Vec<Question> {
    let question = |(key, (name, currency)): (&String, &(String, Currency))| {
        let others = CODES.split(' ').filter(|code| *code != currency.as_str());
        let choice = |code: &str| AnswerChoice {
            value: format!("{key}={code}"),
            label: format!("{name}: {code}"),
            preview: String::new(),
        };
        Question {
            id: QuestionId::Markets,
            text: "Which currency are the prices of this market in?",
            is_open: shelf.markets.of(key).is_none(),
            answer: format!("{key}={currency}"),
            options: [currency.as_str()].into_iter().chain(others).map(choice).collect(),
        }
    };
    shelf.priced_markets.iter().map(question).collect()
}

/// Gives compare-at prices their meaning, and returns the question about it, if there is one.
pub fn about_compare_at(catalogue: &mut Catalogue, answers: &ImportAnswers) -> Option<Question> {
    if !answers.has_prior_prices && answers.compare_at.is_none() {
        return None;
    }

    let mut is_asked = false;
    for product in &mut catalogue.products {
        for variant in &mut product.open().variants {
            // The former shop has crossed out the regular price of a variant on sale.
            if answers.has_prior_prices && variant.sale.is_some() {
                variant.compare_at = Some(variant.price);
            }
            if variant.compare_at.is_some() && variant.compare_at_kind.is_none() {
                variant.compare_at_kind = answers.compare_at.map(|kind| kind.as_str().to_owned());
                is_asked = answers.has_prior_prices;
            }
        }
        product.pack();
    }

    let options = [
        ("unknown", "Something else: hide them"),
        ("prior", "The lowest price before the reduction"),
        ("recommended", "The manufacturer's recommended price"),
    ];
    let choice = |(value, label): (&str, &str)| AnswerChoice {
        value: value.to_owned(),
        label: label.to_owned(),
        preview: String::new(),
    };
    is_asked.then(|| Question {
        id: QuestionId::CompareAt,
        text: "What are the prices that your former shop has crossed out?",
        is_open: answers.compare_at.is_none() && !answers.is_compare_at_unknown,
        answer: answers.compare_at.map_or("unknown", CompareAtKind::as_str).to_lowercase(),
        options: options.map(choice).into(),
    })
}

/// Decides how the dates of a file are read, and returns the question about them, if there is one.
pub fn about_dates(evidence: &DateEvidence, answers: &ImportAnswers) -> (Clock, Option<Question>) {
    let known = answers.dates.or(evidence.order());
    let order = known.unwrap_or(DateOrder::DayFirst);
    let question = evidence.example.as_deref().filter(|_| evidence.order() != Some(order)).map(|example| {
        let choice = |(order, label): (DateOrder, &str)| AnswerChoice {
            value: order.name().to_owned(),
            label: label.to_owned(),
            preview: format!("{example} is {}", day_in_words(example, order).as_deref().unwrap_or("not a date")),
        };
        let options =
            [(DateOrder::DayFirst, "day, as in 31/12/2026"), (DateOrder::MonthFirst, "month, as in 12/31/2026")];
        Question {
            id: QuestionId::Dates,
            text: "Does the day or the month come first?",
            is_open: answers.dates.is_none(),
            answer: order.name().to_owned(),
            options: options.map(choice).into(),
        }
    });
    let mut clock = Clock::new(order, answers.time_zone.as_deref());
    clock.is_order_known = known.is_some();
    (clock, question)
}

/// What a plain table says about its numbers, besides the cells with prices.
#[derive(Clone, Debug, Default)]
pub struct NumberHints {
    pub stock: Evidence,
    /// Whether the name of the column says that prices are in cents.
    pub has_cents: bool,
}

/// Decides how the numbers of a file are read, and returns the questions about them.
pub fn about_numbers(
    properties: &Properties,
    evidence: &Evidence,
    hints: &NumberHints,
    answers: &ImportAnswers,
) -> (Terms, Vec<Question>) {
    let mut questions = Vec::new();
    let is_changed = properties.has_points && evidence.commas > evidence.points;
    let suggested = if properties.has_points && !is_changed { DecimalMark::Point } else { evidence.mark() };
    let is_mark_open = if properties.has_points { is_changed } else { evidence.is_open() };
    let example = evidence.example.as_deref().unwrap_or_default();
    // If no price has a mark, a stock such as `2.000` depends on it all the same.
    let stock = &hints.stock;
    let (suggested, is_mark_open, unclear) = match stock.example.as_deref() {
        Some(units) if stock.unclear > 0 && !evidence.has_marks() => {
            let as_thousands = if units.contains('.') { DecimalMark::Comma } else { DecimalMark::Point };
            (if stock.is_open() { as_thousands } else { stock.mark() }, stock.is_open(), units)
        }
        _ => (suggested, is_mark_open, example),
    };
    let mark = answers.decimal.unwrap_or(suggested);
    if is_mark_open {
        questions.push(Question {
            id: QuestionId::Decimal,
            text: "Which character separates the decimals?",
            is_open: answers.decimal.is_none(),
            answer: mark.name().to_owned(),
            options: [DecimalMark::Comma, DecimalMark::Point].map(|mark| decimal_choice(unclear, mark)).into(),
        });
    }
    let unit = answers.unit.unwrap_or(if hints.has_cents { AmountUnit::Minor } else { AmountUnit::Major });
    let (currency, choices) = currency(&properties.currency, evidence, answers);
    let terms = Terms { mark, currency, unit };
    if let (Some(currency), false) = (currency, choices.is_empty()) {
        questions.push(Question {
            id: QuestionId::Currency,
            text: "Which currency are the prices in?",
            is_open: answers.currency.is_none_or(|answer| answer != currency),
            answer: currency.to_string(),
            options: choices
                .into_iter()
                .map(|currency| AnswerChoice {
                    value: currency.to_string(),
                    label: currency.to_string(),
                    preview: preview(example, Terms { currency: Some(currency), ..terms }, properties.rounded_decimals),
                })
                .collect(),
        });
    }
    if (properties.may_have_cents || hints.has_cents) && !example.is_empty() {
        let options = [("major", "euros", AmountUnit::Major), ("minor", "cents", AmountUnit::Minor)];
        questions.push(Question {
            id: QuestionId::Unit,
            text: if hints.has_cents {
                "The name of the column says cents. Which price is right?"
            } else {
                "Some versions of this program wrote cents. Which price is right?"
            },
            is_open: answers.unit.is_none() && !hints.has_cents,
            answer: if unit == AmountUnit::Minor { "minor" } else { "major" }.to_owned(),
            options: options
                .map(|(value, label, unit)| AnswerChoice {
                    value: value.to_owned(),
                    label: label.to_owned(),
                    preview: preview(example, Terms { unit, ..terms }, properties.rounded_decimals),
                })
                .into(),
        });
    }
    (terms, questions)
}

/// Returns the currency of prices that do not name one, and the choices if the user must confirm it.
fn currency(rule: &CurrencyRule, evidence: &Evidence, answers: &ImportAnswers) -> (Option<Currency>, Vec<Currency>) {
    match rule {
        CurrencyRule::InFile => (answers.currency, Vec::new()),
        CurrencyRule::Fixed(currency) => (Some(*currency), Vec::new()),
        CurrencyRule::OneOf(known) => {
            let wanted = [answers.currency, answers.shop_currency].into_iter().flatten();
            let chosen = wanted.into_iter().find(|currency| known.contains(currency)).or(known.first().copied());
            (chosen, known.clone())
        }
        CurrencyRule::Asked => {
            let shop = answers.shop_currency.unwrap_or(Currency::CNY);
            let chosen = answers.currency.unwrap_or(shop);
            let mut choices = Vec::new();
            if evidence.without_currency > 0 {
                choices = vec![chosen];
                for other in [shop].into_iter().chain(OFFERED.iter().filter_map(|code| code.parse().ok())) {
                    if !choices.contains(&other) {
                        choices.push(other);
                    }
                }
            }
            (Some(chosen), choices)
        }
    }
}

fn decimal_choice(example: &str, mark: DecimalMark) -> AnswerChoice {
    // Enough decimals for every currency: only the value matters here.
    let preview = match parse_decimal(example, mark, 4) {
        Ok(number) => {
            let (whole, decimals) = (number / 10_000, (number % 10_000).unsigned_abs());
            format!("{example} is {whole}.{decimals:04}").trim_end_matches('0').trim_end_matches('.').to_owned()
        }
        Err(_) => format!("{example} is not a number"),
    };
    let label = if mark == DecimalMark::Comma { "comma, as in 9,90" } else { "point, as in 9.90" };
    AnswerChoice { value: mark.name().to_owned(), label: label.to_owned(), preview }
}

/// Describes what an amount of the file means.
fn preview(example: &str, terms: Terms, rounded_decimals: u32) -> String {
    let Some(currency) = terms.currency else { return String::new() };
    let exponent = if terms.unit == AmountUnit::Major { currency.exponent() } else { 0 };
    match parse_decimal(example, terms.mark, exponent) {
        Ok(minor) => format!("{example} is {}", Money::new(minor, currency)),
        Err(_) => match parse_decimal(example, terms.mark, rounded_decimals) {
            Ok(fine) if rounded_decimals > exponent => {
                let step = 10_i64.pow(rounded_decimals - exponent);
                format!("{example} is rounded to {}", Money::new((fine + fine.signum() * step / 2) / step, currency))
            }
            _ => format!("{example} is not an amount in {currency}"),
        },
    }
}
