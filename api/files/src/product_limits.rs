//! Makes a finished product fit the limits of the shop, and reports what that changes.

use std::collections::HashSet;

use agora_domain::{
    catalogue::{
        ATTRIBUTES_MAX, DESCRIPTION_CHARS_MAX, OPTIONS_MAX, PICTURES_MAX, PRODUCT_CATEGORIES_MAX, TAGS_MAX,
        VARIANTS_MAX,
    },
    command::{CODE_CHARS_MAX, NAME_CHARS_MAX},
    markdown::{literal, move_pictures},
};

use crate::{
    catalogue::{CompactProduct, ImportedProduct, ImportedVariant},
    escape::shorten,
    html::{markdown_of, plain_text},
    problem::ProblemCode,
    shelf::{CODE_OPTION, PROPERTY_CHARS_MAX, Shelf, fit_text, one_line},
    table::CellPlace,
};

/// Returns about the length of a link to a picture, whose text is the name of its file.
fn link_bytes(address: &str) -> usize {
    address.len() + address.rsplit('/').next().map_or(0, |file| literal(file).len())
}

/// Removes the last lines of a formatted description until it fits, whichever of its pictures can be
/// downloaded. Returns whether it was too long.
fn cut_markdown(product: &mut ImportedProduct) -> bool {
    let mut is_cut = false;
    loop {
        // This leaves room for the longer one of a picture's path and the link that replaces it.
        let longest = product.markdown_with(|address| Some("0".repeat(link_bytes(address).max(64))));
        let chars = longest.map_or(0, |text| text.chars().count());
        let Some(text) = product.markdown.as_mut().filter(|_| chars > DESCRIPTION_CHARS_MAX) else { return is_cut };
        let kept: String = text.chars().take((text.chars().count() * 49 / 50).min(DESCRIPTION_CHARS_MAX)).collect();
        text.truncate(kept.rfind('\n').filter(|end| *end > kept.len() / 2).unwrap_or(kept.len()));
        is_cut = true;
    }
}

impl Shelf {
    /// Adds a finished product. One without variants had only invalid ones, which are reported.
    pub fn add(&mut self, mut product: ImportedProduct) {
        product.variants.retain(|variant| !self.problems.failed_rows.contains(&variant.row));
        if !product.variants.is_empty() {
            self.add_any(product);
        }
    }

    /// Adds a finished product, also one without variants.
    pub fn add_any(&mut self, mut product: ImportedProduct) {
        self.move_long_attributes(&mut product);
        self.note_gift_card(&mut product);
        self.fit(&mut product);
        self.remove_embedded_pictures(&mut product);
        self.fit_lists(&mut product);
        self.distinguish(&mut product);
        product.variants.shrink_to_fit();

        let mut product = CompactProduct::new(product);
        product.pack();
        self.catalogue.products.push(product);
    }

    /// A gift card has no stock, shipping or tax.
    fn note_gift_card(&mut self, product: &mut ImportedProduct) {
        if self.has_exact_codes || !product.variants.iter().any(|variant| variant.is_gift_card) {
            return;
        }

        product.tax_class = None;
        for variant in &mut product.variants {
            variant.is_gift_card = true;
            variant.is_tracked = false;
            variant.needs_shipping = false;
            variant.on_hand = None;
        }
        let place = CellPlace { row: product.row, line: product.line, column: "Gift Card", value: &product.title };
        let message = "it is sold as a gift card. Cards that buyers have already are not in this file: import them too";
        self.problems.keep(&place, ProblemCode::GiftCard, message);
    }

    /// Reports pictures whose bytes were in the HTML, whether or not others are downloaded.
    fn remove_embedded_pictures(&mut self, product: &mut ImportedProduct) {
        let Some(text) = product.markdown.as_ref().filter(|text| text.contains("](data:)")) else { return };
        let kept = move_pictures(text, &mut |address| (address != "data:").then(|| address.to_owned()));
        product.markdown = Some(kept);
        let place = CellPlace { row: product.row, line: product.line, column: "Description", value: "data:" };
        let message = "a picture that is embedded in the description is left out: upload it on the product's page";
        self.problems.change(&place, ProblemCode::NotSupported, message);
    }

    /// Adds its code to each variant that has the options of an earlier one, so that buyers can
    /// choose it. Leaving it out would lose a SKU and its stock.
    fn distinguish(&mut self, product: &mut ImportedProduct) {
        let mut report = |variant: &ImportedVariant| {
            let place = CellPlace { row: variant.row, line: variant.line, column: "SKU", value: &variant.sku_code };
            let message = "an earlier variant has the same options: the SKU is added to them";
            self.problems.change(&place, ProblemCode::DuplicateOptions, message);
        };
        if product.options.is_empty() && product.variants.len() > 1 {
            product.options.push(CODE_OPTION.to_owned());
            product.variants.iter_mut().for_each(|variant| variant.options = vec![variant.sku_code.clone()]);
            product.variants.iter().skip(1).for_each(&mut report);
        }
        let mut seen = HashSet::new();
        for variant in &mut product.variants {
            if seen.insert(variant.options.clone()) {
                continue;
            }
            report(variant);
            if let Some(last) = variant.options.last_mut() {
                let start: String = last.chars().take(PROPERTY_CHARS_MAX - CODE_CHARS_MAX - " ()".len()).collect();
                *last = format!("{start} ({})", variant.sku_code).trim_start().to_owned();
            }
        }
    }

    /// Removes repetitions from the lists of a product, and reports what they have no room for.
    fn fit_lists(&mut self, product: &mut ImportedProduct) {
        let (row, line) = (product.row, product.line);
        product.pictures.extend(product.variants.iter().filter_map(|variant| variant.picture.clone()));
        for (column, items, count_max) in [
            ("Categories", &mut product.categories, PRODUCT_CATEGORIES_MAX),
            ("Tags", &mut product.tags, TAGS_MAX),
            ("Pictures", &mut product.pictures, PICTURES_MAX),
        ] {
            let mut seen = HashSet::new();
            items.retain(|item| !item.is_empty() && seen.insert(item.clone()));
            if items.len() > count_max {
                let value = items.split_off(count_max).join(", ");
                let message = format!(
                    "a product has at most {count_max} {}. Left out: {}",
                    column.to_lowercase(),
                    shorten(&value, 400)
                );
                self.problems.change(
                    &CellPlace { row, line, column, value: &value },
                    ProblemCode::TooManyValues,
                    message,
                );
            }
        }
        if product.options.len() > OPTIONS_MAX {
            let join = |texts: &mut Vec<String>| {
                let last = texts.split_off(texts.len().min(OPTIONS_MAX - 1)).join(" / ");
                texts.push(fit_text(last.trim(), PROPERTY_CHARS_MAX));
            };
            join(&mut product.options);
            product.variants.iter_mut().for_each(|variant| join(&mut variant.options));
            let place = CellPlace { row, line, column: "Options", value: &product.options[OPTIONS_MAX - 1] };
            let message = format!("a product has at most {OPTIONS_MAX} options: the last ones are joined");
            self.problems.change(&place, ProblemCode::TooManyValues, message);
        }
    }

    /// Shortens everything that is longer than a product of Agora can hold.
    fn fit(&mut self, product: &mut ImportedProduct) {
        let (row, line) = (product.row, product.line);
        let mut report = |column: &str, value: &str, message: String| {
            let place = CellPlace { row, line, column, value };
            self.problems.change(&place, ProblemCode::TextTooLong, message);
        };
        // Word writes a line break as a vertical tab. Other control characters show nothing.
        if product.description.contains(|letter: char| letter.is_control() && !matches!(letter, '\n' | '\t')) {
            product.description =
                product.description.replace("\r\n", "\n").replace(['\r', '\u{b}', '\u{c}', '\u{85}'], "\n");
            product.description.retain(|letter| !letter.is_control() || matches!(letter, '\n' | '\t'));
        }
        let title = one_line(product.title.trim());
        product.title = title.chars().take(NAME_CHARS_MAX).collect::<String>().trim_end().to_owned();
        if product.title.len() < title.len() {
            report("Title", &title, format!("a title has at most {NAME_CHARS_MAX} characters: the rest is left out"));
        }
        if !product.is_plain_text {
            product.markdown = markdown_of(&product.description, false);
        }
        let message = || format!("a description has at most {DESCRIPTION_CHARS_MAX} characters: the rest is left out");
        if product.markdown.is_some() {
            if cut_markdown(product) {
                report("Description", &product.description, message());
            }
        } else if product.description.len() > DESCRIPTION_CHARS_MAX {
            let text = match product.is_plain_text {
                true => product.description.clone(),
                false => plain_text(&product.description),
            };
            if text.chars().count() > DESCRIPTION_CHARS_MAX {
                report("Description", &text, message());
                product.description = text.chars().take(DESCRIPTION_CHARS_MAX).collect();
                product.is_plain_text = true;
            }
        }
        product.external_id = fit_text(&one_line(&product.external_id), NAME_CHARS_MAX);
        let values = product.variants.iter_mut().flat_map(|variant| &mut variant.options);
        let options = product.options.iter_mut().chain(values).map(|text| ("Options", text));
        let pictures = product.picture_texts.values_mut().map(|text| ("Picture descriptions", text));
        for (column, text) in options.chain(pictures).chain(product.tags.iter_mut().map(|tag| ("Tags", tag))) {
            let whole = one_line(text.trim());
            *text = whole.chars().take(PROPERTY_CHARS_MAX).collect::<String>().trim_end().to_owned();
            if text.len() < whole.len() {
                report(
                    column,
                    &whole,
                    format!("it has more than {PROPERTY_CHARS_MAX} characters: the rest is left out"),
                );
            }
        }
        for path in &mut product.categories {
            *path = one_line(path);
            if path.split('>').any(|name| name.trim().chars().count() > NAME_CHARS_MAX) {
                report(
                    "Categories",
                    path,
                    format!("a name has at most {NAME_CHARS_MAX} characters: the rest is left out"),
                );
            }
        }
        for (name, mut value) in std::mem::take(&mut product.attributes) {
            let name = one_line(name.trim());
            value.retain(|letter| !letter.is_control() || matches!(letter, '\n' | '\t'));
            let is_short = name.chars().count().max(value.chars().count()) <= PROPERTY_CHARS_MAX;
            if is_short && product.attributes.len() < ATTRIBUTES_MAX {
                product.attributes.insert(name, value);
            } else {
                let message = format!(
                    "a product has at most {ATTRIBUTES_MAX} attributes with {PROPERTY_CHARS_MAX} characters: this one is \
                     left out"
                );
                report(&name, &value, message);
            }
        }
        if product.variants.len() > VARIANTS_MAX {
            let message = format!("a product has at most {VARIANTS_MAX} variants: the others are left out");
            report("", &product.title, message);
            product.variants.truncate(VARIANTS_MAX);
        }
    }
}
