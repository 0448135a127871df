//! The blocks of an e-mail. Its text and its HTML are made from the same ones, so they say the same.

use agora_api_base::kinds::{Audience, Scene};
use agora_domain::{
    Money,
    fields::{FieldEntry, printed},
    markdown::RenderedText,
};

use super::{
    defaults::default_text,
    variables::{MessageOrder, MessageParcel},
    wording::{Wording, one_line},
};
use crate::demands::can_demand;

/// Maximum number of listed lines of an order or a parcel. Gmail cuts off long messages.
const LINES_MAX: usize = 50;

/// All texts are plain, except the rendering of a legal one.
pub(super) enum LetterBlock {
    Heading(String),
    Paragraph(String),
    Button {
        label: String,
        url: String,
    },
    /// A link beside the main one, with its address written out.
    Link {
        label: String,
        url: String,
    },
    /// Lines that the reader copies or compares, such as an address.
    Panel {
        title: String,
        lines: Vec<String>,
    },
    Bill {
        title: String,
        remark: String,
        items: Vec<LetterRow>,
        sums: Vec<LetterRow>,
    },
    SmallPrint(String),
    Legal(String, RenderedText),
}

#[derive(Default)]
pub(super) struct LetterRow {
    pub label: String,
    pub detail: String,
    pub value: String,
    pub is_total: bool,
}

pub(super) struct Letter {
    pub blocks: Vec<LetterBlock>,
    /// Why the recipient gets the message.
    pub footer: String,
    /// The title and the address of each legal page.
    pub legal_links: Vec<(String, String)>,
}

impl Letter {
    /// Only the first blocks come from the template `body`, so it cannot remove the others.
    pub fn new(scene: Scene, body: &str, wording: &Wording<'_>) -> Self {
        let (facts, link) = (wording.facts, wording.link());
        // Templates have no conditions, and a shop's own may have kept this sentence of the default.
        let body =
            if facts.is_refund_to_card { body.replace(wording.word("refund_days"), "") } else { body.to_owned() };
        let mut blocks = written_blocks(&body, wording);
        for (remark, amount) in &facts.money_remarks {
            blocks.push(LetterBlock::Paragraph(one_line(&remark.replace("{{amount}}", &wording.money(*amount)))));
        }
        blocks.extend(facts.remarks.iter().map(|remark| LetterBlock::Paragraph(one_line(remark))));
        if can_demand(scene) {
            blocks.extend(bank_panel(wording));
        }
        blocks.extend(statement_panel(wording));
        if facts.role.is_some() {
            blocks.push(LetterBlock::Paragraph(wording.filled(wording.word("team"))));
        }
        let awaits_goods = (has_bill(scene) && scene != Scene::OrderCancelled) || scene == Scene::OrderShipped;
        if awaits_goods && facts.order.as_ref().is_some_and(|order| order.is_restock) {
            blocks.push(LetterBlock::Paragraph(wording.word("restock").to_owned()));
        }
        if facts.has_invoice {
            blocks.push(LetterBlock::Paragraph(wording.word("invoice").to_owned()));
        }
        if let Some(url) = link.clone() {
            blocks.push(LetterBlock::Button {
                label: default_text(wording.texts(), scene.as_str(), "button").to_owned(),
                url,
            });
        }
        if let Some(parcel) = &facts.parcel {
            blocks.extend(parcel_blocks(parcel, wording));
        }
        if let Some(order) = &facts.order {
            if has_bill(scene) {
                blocks.push(bill(order, wording));
            }
            if awaits_goods {
                blocks.extend(address_panel(order, wording));
            }
        }
        if let Some(url) = link.filter(|_| has_private_link(scene)) {
            blocks.push(LetterBlock::SmallPrint(wording.word("private").to_owned()));
            blocks.push(LetterBlock::Link { label: wording.word("fallback").to_owned(), url });
        }
        if let (Some(start), Some(path)) = (&wording.shop.public_url, &facts.stop_link) {
            blocks.push(LetterBlock::Link {
                label: wording.word(if scene.is_advertising() { "unsubscribe" } else { "stop" }).to_owned(),
                url: wording.shop.web.address(start, path),
            });
        }
        blocks.extend(facts.legal_texts.iter().map(|(title, text)| LetterBlock::Legal(title.clone(), text.clone())));
        let footer = match scene.audience() {
            Audience::Buyer if scene.is_about_agents() => "footer.agent",
            Audience::Buyer => "footer.buyer",
            Audience::Staff => "footer.staff",
            Audience::Mailbox | Audience::Phone => "footer.mailbox",
        };
        let legal_links = if scene.audience() == Audience::Staff { Vec::new() } else { legal_links(wording) };
        Self { blocks, footer: wording.filled(wording.word(footer)), legal_links }
    }

    pub fn text(&self, public_url: Option<&str>) -> String {
        let row_text = |row: &LetterRow| match row.detail.as_str() {
            "" => format!("{}: {}", row.label, row.value),
            detail => format!("{} ({detail}): {}", row.label, row.value),
        };
        let rows_text = |rows: &[LetterRow]| rows.iter().map(row_text).collect::<Vec<_>>().join("\n");
        let mut parts: Vec<String> = Vec::new();
        for block in &self.blocks {
            parts.push(match block {
                LetterBlock::Heading(text) | LetterBlock::Paragraph(text) | LetterBlock::SmallPrint(text) => {
                    text.clone()
                }
                // The button has already become this address.
                LetterBlock::Link { url, .. } if parts.iter().any(|part| part.ends_with(url.as_str())) => continue,
                LetterBlock::Button { label, url } | LetterBlock::Link { label, url } => format!("{label}\n{url}"),
                LetterBlock::Legal(title, text) => format!("{title}\n\n{}", text.plain),
                LetterBlock::Panel { title, lines } => format!("{title}\n{}", lines.join("\n")),
                LetterBlock::Bill { title, remark, items, sums } => {
                    format!("{title}\n{remark}\n\n{}\n\n{}", rows_text(items), rows_text(sums))
                }
            });
        }
        let address = public_url.map(|url| format!("{url}\n")).unwrap_or_default();
        let links: Vec<String> = self.legal_links.iter().map(|(title, url)| format!("{title}: {url}\n")).collect();
        format!("{}\n\n-- \n{}\n{address}{}", parts.join("\n\n"), self.footer, links.concat())
    }
}

fn legal_links(wording: &Wording<'_>) -> Vec<(String, String)> {
    let (shop, language) = (wording.shop, wording.language);
    let Some(start) = &shop.public_url else { return Vec::new() };
    let pages = shop.legal_pages.iter();
    pages
        .map(|page| {
            (
                page.title_in(language).to_owned(),
                shop.web.address(start, &format!("{}?lang={}", page.path(), language.code())),
            )
        })
        .collect()
}

/// Whether the e-mail is useless without its link, which opens an account or an order.
pub(super) fn has_private_link(scene: Scene) -> bool {
    scene.audience() == Audience::Mailbox
        && !matches!(scene, Scene::EmailChanged | Scene::GiftCardIssued)
        && !scene.is_about_revocation()
}

fn has_bill(scene: Scene) -> bool {
    matches!(
        scene,
        Scene::OrderConfirmed
            | Scene::OrderBankDetails
            | Scene::OrderReminder
            | Scene::PaymentLink
            | Scene::OrderPaid
            | Scene::OrderCancelled
            | Scene::OrderNew
    )
}

/// An empty line ends a paragraph, and a line that begins with `# ` is a heading. Both are found
/// before the variables are replaced, so values have no markup.
fn written_blocks(body: &str, wording: &Wording<'_>) -> Vec<LetterBlock> {
    let (mut blocks, mut lines) = (Vec::new(), Vec::new());
    for line in body.lines().chain([""]) {
        let heading = line.strip_prefix("# ");
        if heading.is_none() && !line.trim().is_empty() {
            lines.push(line);
            continue;
        }
        let filled = |template: &str| Some(wording.filled_lines(template)).filter(|text| !text.is_empty());
        blocks.extend(filled(&lines.join("\n")).map(LetterBlock::Paragraph));
        blocks.extend(heading.and_then(filled).map(LetterBlock::Heading));
        lines.clear();
    }
    blocks
}

/// Returns a line for each pair of a word and a variable that has a value.
fn labelled(pairs: &[(&'static str, &str)], wording: &Wording<'_>) -> Vec<String> {
    let values = pairs.iter().map(|(word, variable)| (wording.word(word), wording.value(variable)));
    let colon = &wording.texts().facts.formats.colon;
    values.filter(|(_, value)| !value.is_empty()).map(|(label, value)| format!("{label}{colon}{value}")).collect()
}

fn bank_panel(wording: &Wording<'_>) -> Option<LetterBlock> {
    let mut lines: Vec<String> = wording.value("bank_details").lines().map(str::to_owned).collect();
    let own_method = wording.facts.own_method.as_deref();
    if lines.is_empty() && own_method.is_none() {
        return None;
    }
    lines.extend(labelled(&[("amount", "amount"), ("reference", "reference"), ("deadline", "deadline")], wording));
    Some(LetterBlock::Panel { title: own_method.unwrap_or(wording.word("bank")).to_owned(), lines })
}

fn statement_panel(wording: &Wording<'_>) -> Option<LetterBlock> {
    let statement = wording.facts.statement.as_ref()?;
    let colon = &wording.texts().facts.formats.colon;
    let line = |word: &str, value: &str| format!("{}{colon}{value}", wording.word(word));

    let mut lines = Vec::from_iter(statement.items.iter().map(|item| one_line(item)));
    lines.extend(statement.order_no.as_deref().map(|number| line("order", number)));
    lines.extend(labelled(&[("name", "name"), ("email", "email")], wording));
    lines.push(line("received", &wording.time(statement.received_ms)));
    Some(LetterBlock::Panel { title: wording.word("statement").to_owned(), lines })
}

fn parcel_blocks(parcel: &MessageParcel, wording: &Wording<'_>) -> Vec<LetterBlock> {
    let mut lines = labelled(&[("carrier", "carrier"), ("tracking_no", "tracking_no"), ("order", "order_no")], wording);
    if let Some(order) = &wording.facts.order {
        lines.extend(printed(&order.fields).iter().map(|field| one_line(field)));
        for (position, quantity) in parcel.contents.iter().take(LINES_MAX) {
            let Some(line) = order.lines.get(*position) else { continue };
            lines.push(with_fields(format!("{quantity} × {}", one_line(&line.name)), &line.fields));
        }
    }
    if parcel.contents.len() > LINES_MAX {
        lines.push(format!("{}: {}", wording.word("more_lines"), parcel.contents.len() - LINES_MAX));
    }
    let mut blocks = vec![LetterBlock::Panel { title: wording.word("parcel").to_owned(), lines }];
    let url = parcel.tracking_url.as_deref().filter(|url| url.starts_with("https://"));
    blocks.extend(url.map(|url| LetterBlock::Link { label: wording.word("track").to_owned(), url: one_line(url) }));
    blocks
}

fn address_panel(order: &MessageOrder, wording: &Wording<'_>) -> Option<LetterBlock> {
    let address = order.address.as_ref()?;
    let place = wording.texts().address_lines(address, &wording.shop.country);
    let all = std::iter::once(&address.name).chain(&place).chain([&address.phone]);
    let lines = all.map(|line| one_line(line)).filter(|line| !line.is_empty()).collect();
    Some(LetterBlock::Panel { title: wording.word("address").to_owned(), lines })
}

fn with_fields(text: String, fields: &[FieldEntry]) -> String {
    printed(fields).iter().fold(text, |text, field| format!("{text} · {}", one_line(field)))
}

/// The sums have the order of the storefront's.
fn bill(order: &MessageOrder, wording: &Wording<'_>) -> LetterBlock {
    let row = |label: &str, amount: Money| LetterRow {
        label: one_line(label),
        value: wording.money(amount),
        ..LetterRow::default()
    };
    let negative = |amount: Money| Money::new(-amount.minor, amount.currency);
    let (listed, others) = order.lines.split_at(order.lines.len().min(LINES_MAX));
    let mut items = Vec::new();
    for line in listed {
        let detail = format!("{} × {}", line.quantity, wording.money(line.unit_price));
        items.push(LetterRow { detail: with_fields(detail, &line.fields), ..row(&line.name, line.total) });
    }
    if !others.is_empty() {
        let rest = Money::new(others.iter().map(|line| line.total.minor).sum(), order.total.currency);
        items.push(LetterRow { detail: others.len().to_string(), ..row(wording.word("more_lines"), rest) });
    }
    let mut sums = vec![row(wording.word("subtotal"), order.subtotal)];
    for (name, amount) in order.discounts.iter().filter(|(_, amount)| amount.minor != 0) {
        let label = if name.is_empty() { wording.word("discount") } else { name.as_str() };
        sums.push(row(label, negative(*amount)));
    }
    if let Some(fee) = order.shipping_fee {
        let value = if fee.minor == 0 { wording.word("free").to_owned() } else { wording.money(fee) };
        sums.push(LetterRow { value, ..row(wording.word("shipping"), fee) });
    }

    let label = if order.prices_include_tax { wording.word("included_tax") } else { wording.word("tax") };
    let mut taxes =
        Vec::from_iter(order.tax.filter(|tax| tax.minor > 0 && order.tax_parts.is_empty()).map(|tax| row(label, tax)));
    for (name, amount) in &order.tax_parts {
        taxes.push(row(&format!("{label} ({name})"), *amount));
    }
    if !order.prices_include_tax {
        sums.append(&mut taxes);
    }
    sums.push(LetterRow { is_total: true, ..row(wording.word("total"), order.total) });
    sums.append(&mut taxes);

    if let Some(reduced) = order.reduced.filter(|reduced| reduced.minor > 0) {
        sums.push(row(wording.word("reduced"), negative(reduced)));
        sums.push(LetterRow { is_total: true, ..row(wording.word("new_total"), order.payable()) });
    }
    let title = format!("{} {}", wording.word("order"), wording.value("order_no"));
    LetterBlock::Bill {
        title,
        remark: with_fields(format!("{} {}", wording.word("placed"), wording.value("order_date")), &order.fields),
        items,
        sums,
    }
}
