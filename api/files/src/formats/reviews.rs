//! Reviews: the exports of Judge.me, of Shopify's Product Reviews and of WooCommerce's plugins, and tables like them.

use std::collections::HashMap;

use agora_domain::reviews::{Review, ReviewStatus};

use super::{CurrencyRule, ImportKind, Properties, RowReader};
use crate::{
    contacts::{FieldColumns, FieldRow},
    escape::unescape_code,
    fields::ColumnField,
    html::plain_lines,
    problem::ProblemCode,
    records::ImportedReview,
    shelf::{Shelf, one_line},
    table::{CellPlace, Cells, ColumnIndex, Columns, key},
};

const RATING: &[&str] = &["rating", "review_score", "stars", "评分"];
const TEXT: &[&str] = &["body", "review_content", "comment_content", "review", "text", "评价内容"];
const AUTHOR: &[&str] = &["reviewer_name", "author", "comment_author", "display_name", "author_name", "评价人"];
const DATE: &[&str] = &["review_date", "created_at", "comment_date", "date", "评价时间"];
const NAMES: [(ColumnField, &[&str]); 13] = [
    (ColumnField::Date, DATE),
    (ColumnField::Email, &["reviewer_email", "comment_author_email", "email"]),
    (ColumnField::Product, &["product_handle", "handle"]),
    (ColumnField::Sku, &["product_sku", "sku", "商家编码"]),
    (ColumnField::Title, &["product_title", "商品名称"]),
    (ColumnField::Rating, RATING),
    (ColumnField::ReviewTitle, &["review_title", "title"]),
    (ColumnField::Review, TEXT),
    (ColumnField::Name, AUTHOR),
    (ColumnField::Status, &["published", "curated", "state", "comment_approved", "status"]),
    (ColumnField::Reply, &["reply", "商家回复"]),
    (ColumnField::Pictures, &["picture_urls", "media"]),
    (ColumnField::Id, &["comment_id", "id"]),
];
/// The words for a review that waits for moderation.
const PENDING: &str = "pending|unpublished|unapproved|not-yet|hold|hidden|flagged|draft|inactive|0|false|no";
/// A column that only this program writes, and the name and title of its format.
const PROGRAMS: [(&str, &str, &str); 4] = [
    ("reviewer_name", "judgeme_reviews", "Judge.me reviews"),
    ("replied_at", "shopify_reviews", "Shopify reviews"),
    ("comment_author", "woocommerce_reviews", "WooCommerce reviews"),
    ("review_score", "woocommerce_reviews", "WooCommerce reviews"),
];
/// Judge.me's handle for reviews of the shop as a whole. Its exports may also leave the cell empty.
const SHOP_HANDLE: &str = "judgeme-shop-reviews";

struct ReviewRows {
    properties: Properties,
    fields: FieldColumns,
    handle: Option<ColumnIndex>,
    sku: Option<ColumnIndex>,
    product_id: Option<ColumnIndex>,
    product_title: Option<ColumnIndex>,
    rating: Option<ColumnIndex>,
    title: Option<ColumnIndex>,
    text: Option<ColumnIndex>,
    author: Option<ColumnIndex>,
    date: Option<ColumnIndex>,
    status: Option<ColumnIndex>,
    reply: Option<ColumnIndex>,
    pictures: Option<ColumnIndex>,
    id: Option<ColumnIndex>,
    parent: Option<ColumnIndex>,
    user: Option<ColumnIndex>,
    /// The position of each review by its id in the file.
    positions: HashMap<String, usize>,
    answers: Vec<AnsweringRow>,
    /// Row and line of the first review of the shop as a whole, and their number.
    of_shop: Option<([u64; 2], u64)>,
}

/// A WordPress comment below a review. It can precede that review in the file.
struct AnsweringRow {
    row: u64,
    line: u64,
    parent: String,
    author: String,
    text: String,
}

pub fn recognise(header: &mut Columns) -> Option<Box<dyn RowReader>> {
    let mut columns = header.separated_by("_");
    // A catalogue of books also has authors and ratings.
    if [RATING, TEXT, AUTHOR, DATE].iter().any(|names| !columns.has_any(names)) || columns.has("price") {
        return None;
    }

    let program = PROGRAMS.into_iter().find(|(column, ..)| columns.has(column));
    let (_, name, title) = program.unwrap_or(("", "reviews", "Reviews"));
    let mut fields = FieldColumns(Vec::new());
    for (field, names) in NAMES {
        fields.0.extend(columns.take(names).map(|at| (at, field)));
    }

    let dates = Vec::from_iter(fields.find(ColumnField::Date));
    let rows = ReviewRows {
        product_id: columns.take(&["comment_post_id", "product_id"]),
        parent: columns.take(&["comment_parent", "parent"]),
        user: columns.peek(&["user_id"]),
        ..ReviewRows::new(Properties { dates, ..Properties::new(name, title, ImportKind::Reviews) }, fields)
    };

    header.take_only(|at| columns.is_used(at));
    Some(Box::new(rows))
}

/// Returns the reader of a plain table.
pub fn assigned(properties: Properties, fields: FieldColumns) -> Box<dyn RowReader> {
    Box::new(ReviewRows::new(properties, fields))
}

/// Reads `4`, and the `4.0` or `4,0` of a spreadsheet.
fn stars_in(cell: &str) -> Option<u8> {
    let (whole, fraction) = cell.split_once(['.', ',']).unwrap_or((cell, ""));
    whole.parse().ok().filter(|stars| (1..=Review::STARS_MAX).contains(stars) && fraction.trim_matches('0').is_empty())
}

impl ReviewRows {
    fn new(properties: Properties, fields: FieldColumns) -> Self {
        Self {
            properties: Properties { kind: ImportKind::Reviews, currency: CurrencyRule::InFile, ..properties },
            handle: fields.find(ColumnField::Product),
            sku: fields.find(ColumnField::Sku),
            product_id: None,
            product_title: fields.find(ColumnField::Title),
            rating: fields.find(ColumnField::Rating),
            title: fields.find(ColumnField::ReviewTitle),
            text: fields.find(ColumnField::Review),
            author: fields.find(ColumnField::Name),
            date: fields.find(ColumnField::Date),
            status: fields.find(ColumnField::Status),
            reply: fields.find(ColumnField::Reply),
            pictures: fields.find(ColumnField::Pictures),
            id: fields.find(ColumnField::Id),
            parent: None,
            user: None,
            positions: HashMap::new(),
            answers: Vec::new(),
            of_shop: None,
            fields,
        }
    }

    /// Returns `None` for a review that the other shop has discarded. An unknown word publishes nothing.
    fn status(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> Option<ReviewStatus> {
        match key(cells.text(self.status)).as_str() {
            "" | "ok" | "published" | "approved" | "active" | "1" | "true" | "yes" => Some(ReviewStatus::Published),
            "spam" | "trash" | "post-trashed" | "rejected" => None,
            word if PENDING.split('|').any(|known| known == word) => Some(ReviewStatus::Pending),
            _ => {
                let message = "Agora has no such status: the review is not published";
                shelf.problems.change(&cells.place(self.status), ProblemCode::UnknownWord, message);
                Some(ReviewStatus::Pending)
            }
        }
    }

    fn words(&self, cells: &Cells<'_>, shelf: &mut Shelf, column: Option<ColumnIndex>, chars_max: usize) -> String {
        let mut text = shelf.text(cells, column);
        if self.properties.name == "woocommerce_reviews" {
            text = plain_lines(&text);
        }
        text.retain(|letter| !letter.is_control() || matches!(letter, '\n' | '\t'));

        if text.chars().count() > chars_max {
            let message = format!("it has more than {chars_max} characters: the rest is left out");
            shelf.problems.change(&cells.place(column), ProblemCode::TextTooLong, message);
        }
        text.chars().take(chars_max).collect()
    }

    fn email(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> Option<String> {
        let mut row = FieldRow { cells: *cells, fields: &self.fields, shelf };
        let email = row.email();
        if email.is_err() {
            row.change(ColumnField::Email, ProblemCode::InvalidEmail, "not an e-mail address: it is left out");
        }
        email.ok().flatten()
    }

    fn picture_urls(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> Vec<String> {
        // An address can contain commas.
        let cell = cells.text(self.pictures).replace(",http", " http");
        let urls = cell.split_whitespace().map(|url| url.trim_end_matches(',').to_owned());
        let mut urls = Vec::from_iter(urls.take(Review::PICTURES_MAX + 1));
        if urls.len() > Review::PICTURES_MAX {
            let message = format!("a review has at most {} pictures: the others are left out", Review::PICTURES_MAX);
            shelf.problems.change(&cells.place(self.pictures), ProblemCode::TooManyValues, message);
            urls.pop();
        }
        urls
    }
}

impl RowReader for ReviewRows {
    fn properties(&self) -> Properties {
        self.properties.clone()
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let code = |column| unescape_code(cells.text(column)).to_owned();
        let CellPlace { row, line, .. } = cells.place(self.rating);
        let is_answer = !matches!(cells.text(self.parent), "" | "0");
        let status = self.status(cells, shelf);
        let Some(status) = status.filter(|status| !is_answer || *status == ReviewStatus::Published) else {
            let message = "the other shop has hidden it: it is left out";
            return shelf.problems.leave_out(&cells.place(self.status), ProblemCode::ReviewHidden, message);
        };

        let author_name = one_line(&self.words(cells, shelf, self.author, Review::AUTHOR_CHARS_MAX));
        let text = self.words(cells, shelf, self.text, Review::TEXT_CHARS_MAX);
        if is_answer && cells.text(self.user) == "0" {
            let message = "a visitor's comment is no reply of the shop: it is left out";
            return shelf.problems.leave_out(&cells.place(self.author), ProblemCode::ReviewComment, message);
        }
        if is_answer {
            return self.answers.push(AnsweringRow { row, line, parent: code(self.parent), author: author_name, text });
        }

        let lacks_product = cells.are_empty(&[self.handle, self.sku, self.product_id, self.product_title]);
        let is_of_judgeme = self.properties.name == "judgeme_reviews" && self.handle.is_some();
        if is_of_judgeme && (lacks_product || cells.text(self.handle) == SHOP_HANDLE) {
            self.of_shop.get_or_insert(([row, line], 0)).1 += 1;
            return;
        }
        if lacks_product {
            let message = "the review names no product: enter its product_handle or its sku";
            return shelf.problems.skip(&cells.place(self.handle.or(self.sku)), ProblemCode::MissingValue, message);
        }
        let Some(rating) = stars_in(cells.text(self.rating)) else {
            let message = "a review has 1 to 5 whole stars";
            return shelf.problems.skip(&cells.place(self.rating), ProblemCode::InvalidNumber, message);
        };
        let Some(written_at) = shelf.clock.read(cells.text(self.date)) else {
            let message = "write the time as 2026-12-31 14:30";
            return shelf.problems.skip(&cells.place(self.date), ProblemCode::InvalidDate, message);
        };

        let review = ImportedReview {
            row,
            line,
            id: code(self.id),
            handle: code(self.handle),
            sku_code: code(self.sku),
            external_id: code(self.product_id),
            product_title: shelf.text(cells, self.product_title),
            rating,
            title: one_line(&self.words(cells, shelf, self.title, Review::TITLE_CHARS_MAX)),
            text,
            // Some programs show the address of an author who has entered no name.
            author_name: if author_name.contains('@') { String::new() } else { author_name },
            email: self.email(cells, shelf),
            written_at,
            status,
            reply: self.words(cells, shelf, self.reply, Review::TEXT_CHARS_MAX),
            pictures: self.picture_urls(cells, shelf),
        };
        self.positions.insert(code(self.id), shelf.catalogue.reviews.len());
        shelf.catalogue.reviews.push(review);
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        if let Some(([row, line], count)) = self.of_shop {
            let place = CellPlace { row, line, column: "product_handle", value: "" };
            let message = format!(
                "reviews of the shop as a whole have no product, and are left out (cases in this file: {count})"
            );
            shelf.problems.leave_out(&place, ProblemCode::ShopReviews, message);
        }

        for AnsweringRow { row, line, parent, author, text } in self.answers.drain(..) {
            let place = CellPlace { row, line, column: "", value: &author };
            let review = self.positions.get(&parent).and_then(|at| shelf.catalogue.reviews.get_mut(*at));
            if let Some(review) = review.filter(|review| review.reply.is_empty() && review.author_name != author) {
                review.reply = text;
                let message = "this comment becomes the shop's reply: check that its author speaks for the shop";
                shelf.problems.keep(&place, ProblemCode::ReviewComment, message);
            } else {
                let message = "only one reply by the shop to an imported review is kept: this comment is left out";
                shelf.problems.leave_out(&place, ProblemCode::ReviewComment, message);
            }
        }
    }
}
