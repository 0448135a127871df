//! Prices of a file that are valid only for certain customers, quantities or times, as price lists.
//!
//! The code of a list depends on the meaning of its prices alone, so the next import finds it again. A
//! price list of the shop has a limited size: further prices are in lists with a number after the code.
//! A list that the file names by its own code is never divided, because `GOLD-2` can be another list.

use std::collections::{BTreeMap, HashMap, btree_map::Entry};

use agora_domain::{
    Currency, SkuId,
    catalogue::{LIST_PRICES_MAX, ListPrice, PRICE_CODE_CHARS_MAX},
    document::BODY_BYTES_MAX,
};
use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_64;

use crate::{
    catalogue::{Catalogue, ExportedPriceList, ListedPrice, PriceAudience, PriceTerms},
    escape::shorten,
    markets::market_key,
    problem::{ProblemCode, Problems, VALUE_CHARS_SHOWN},
    request::{ProductRequest, request_key},
    table::CellPlace,
};

/// Maximum number of such prices in a file. A shop finds a price in at most 1,000 active lists.
pub const LISTED_PRICES_MAX: usize = 100_000;
/// Maximum number of characters of a code before the number of its list.
const CODE_CHARS_MAX: usize = PRICE_CODE_CHARS_MAX - 5;
/// Maximum size of the prices of one list in bytes. The rest of the document is for its other fields.
const PRICES_BYTES_MAX: usize = BODY_BYTES_MAX - 2_048;
/// Number of characters of the hash in a code that does not contain its whole name.
const HASH_CHARS: usize = 8;

/// All prices of a file with the same terms and currency.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImportedPriceList {
    pub terms: PriceTerms,
    pub currency: Currency,
    pub prices: Vec<ListedPrice>,
    pub exported: Option<ExportedPriceList>,
}

/// A price list that an import creates or changes.
#[derive(Clone, Debug, PartialEq)]
pub struct PriceListChange {
    pub code: String,
    /// The request that creates the list, `POST /api/v2/price-lists`, if the shop does not have it.
    pub create: Option<ProductRequest>,
    /// All its prices, for `PUT /api/v2/price-lists/{id}/prices`. A list that the file names can have more
    /// than the shop allows.
    pub prices: Vec<ListPrice>,
}

/// Returns a name as a code, which consists of `A-Z 0-9 - _`.
fn price_code(name: &str, chars_max: usize) -> String {
    let mut code = String::new();
    for letter in name.chars() {
        match letter {
            letter if letter.is_ascii_alphanumeric() || letter == '_' => code.push(letter.to_ascii_uppercase()),
            _ if code.is_empty() || code.ends_with('-') => {}
            _ => code.push('-'),
        }
    }
    let code = code.trim_end_matches('-');
    if name.is_ascii() && !code.is_empty() && code.len() <= chars_max {
        return code.to_owned();
    }
    let start = &code[..code.len().min(chars_max - HASH_CHARS - 1)];
    let hash = format!("{:016X}", xxh3_64(name.as_bytes()));
    format!("{start}-{}", &hash[..HASH_CHARS]).trim_start_matches('-').to_owned()
}

impl Catalogue {
    /// Returns the price lists that the file needs in the shop.
    pub fn price_lists(&self) -> Vec<ImportedPriceList> {
        let mut lists: BTreeMap<(PriceTerms, Currency), Vec<ListedPrice>> = BTreeMap::new();
        let mut add = |terms: PriceTerms, currency, price| lists.entry((terms, currency)).or_default().push(price);
        for variant in self.variants() {
            let Some(sale) = &variant.sale else { continue };
            let (from, until) = (sale.from.clone(), sale.until.clone());
            let terms = PriceTerms { from, until, is_sale: true, ..PriceTerms::default() };
            let (row, line, sku_code, price) = (variant.row, variant.line, variant.sku_code.clone(), sale.price.0);
            add(
                terms,
                price.currency,
                ListedPrice { row, line, sku_code, min_quantity: 1, price_minor: price.minor, exported_sku: None },
            );
        }
        for row in self.prices.iter().filter(|row| row.list.is_some()) {
            let price = ListedPrice {
                row: row.row,
                line: row.line,
                sku_code: row.sku_code.clone(),
                min_quantity: row.min_quantity,
                price_minor: row.price.0.minor,
                exported_sku: None,
            };
            add(row.terms.clone(), row.price.0.currency, price);
        }
        for (code, exported) in &self.exported_lists {
            let terms = PriceTerms { audience: PriceAudience::List(code.clone()), ..PriceTerms::default() };
            lists.entry((terms, exported.currency)).or_default();
        }
        let list = |((terms, currency), prices): ((PriceTerms, Currency), Vec<ListedPrice>)| {
            let exported = match &terms.audience {
                PriceAudience::List(code) => self.exported_lists.get(code).filter(|list| list.currency == currency),
                PriceAudience::Level(_) | PriceAudience::Everybody => None,
            };
            ImportedPriceList { terms, currency, prices, exported: exported.cloned() }
        };
        lists.into_iter().map(list).collect()
    }

    /// Returns the code of the first price list for an answer such as `sweden=SEK`.
    pub fn list_of_market(&self, answer: &str) -> Option<String> {
        let (market, _) = answer.split_once('=')?;
        let first =
            self.prices.iter().find(|price| price.list.as_deref().is_some_and(|name| market_key(name) == market))?;
        let list = ImportedPriceList {
            terms: first.terms.clone(),
            currency: first.price.0.currency,
            prices: Vec::new(),
            exported: None,
        };
        Some(list.code(1))
    }

    /// Reports each list for which `fault` returns a message. It receives the code of the list and the body
    /// that creates it.
    pub fn check_price_lists(&self, problems: &mut Problems, fault: impl Fn(&str, &Value) -> Option<String>) {
        for list in self.price_lists() {
            let code = list.code(1);
            let Some(message) = fault(&shorten(&code, VALUE_CHARS_SHOWN), &list.request(&code).body) else { continue };
            let (row, line) = list.place();
            let place = CellPlace { row, line, column: "Price list", value: &code };
            problems.skip(&place, ProblemCode::InvalidPriceList, message);
        }
        problems.sort();
    }
}

impl ImportedPriceList {
    /// Returns the list that a shop gets: the edited prices, and `exported`, the part of the export that it lacks.
    pub fn for_shop(&self, exported: Option<ExportedPriceList>) -> Self {
        let prices = self.prices.iter().chain(exported.iter().flat_map(|list| &list.prices)).cloned().collect();
        Self { terms: self.terms.clone(), currency: self.currency, prices, exported }
    }

    /// Returns the row and the line of its terms.
    pub fn place(&self) -> (u64, u64) {
        let first = self.prices.first().map(|first| (first.row, first.line));
        self.exported.as_ref().map(|exported| exported.place).or(first).unwrap_or_default()
    }

    /// Returns the code of the list with a number, from 1.
    fn code(&self, number: usize) -> String {
        let PriceTerms { audience, from, until, is_sale } = &self.terms;
        let from = from.as_deref().map(|date| date.replace('-', ""));
        let until = until.as_deref().map(|date| format!("TO{}", date.replace('-', "")));
        let mut parts = vec!["IMPORT"];
        match audience {
            PriceAudience::List(code) if number == 1 => return code.clone(),
            PriceAudience::List(code) => parts = vec![code],
            PriceAudience::Level(name) => parts.push(name),
            PriceAudience::Everybody => {}
        }
        if !matches!(audience, PriceAudience::List(_)) {
            parts.extend(is_sale.then_some("SALE"));
            parts.push(self.currency.as_str());
            parts.extend([&from, &until].into_iter().filter_map(|date| date.as_deref()));
        }
        let code = price_code(&parts.join("-"), CODE_CHARS_MAX);
        if number == 1 { code } else { format!("{code}-{number}") }
    }

    /// Returns the name for people, such as `Sale prices in EUR until 2026-12-31`.
    pub fn name(&self) -> String {
        let PriceTerms { audience, from, until, is_sale } = &self.terms;
        let what = if *is_sale { "Sale prices" } else { "Prices" };
        let mut name = match audience {
            PriceAudience::Everybody => format!("{what} in {}", self.currency),
            PriceAudience::Level(level) => format!("{what} for {level} in {}", self.currency),
            PriceAudience::List(code) => code.clone(),
        };
        for (word, date) in [("from", from), ("until", until)] {
            if let Some(date) = date {
                name = format!("{name} {word} {date}");
            }
        }
        name
    }

    fn request(&self, code: &str) -> ProductRequest {
        if let Some(ExportedPriceList { body, .. }) = &self.exported {
            return ProductRequest { key: request_key("price list", body), body: body.clone() };
        }
        let level = match &self.terms.audience {
            PriceAudience::Level(name) => Some(price_code(name, PRICE_CODE_CHARS_MAX)),
            PriceAudience::Everybody | PriceAudience::List(_) => None,
        };
        // Nobody knows for which customers a list was that the shop does not have any more.
        let is_known = !matches!(self.terms.audience, PriceAudience::List(_));
        let body = json!({
            "code": code,
            "name": self.name(),
            "currency": self.currency.as_str(),
            "customer_levels": Vec::from_iter(level),
            "starts_at": self.terms.from,
            "ends_at": self.terms.until,
            "status": if is_known { "ACTIVE" } else { "PAUSED" },
        });
        ProductRequest { key: request_key("price list", &body), body }
    }

    /// Compares the list with the shop, and returns what must change: nothing, if the same file was
    /// imported before. Prices of SKUs that the file does not mention stay.
    ///
    /// `stored` returns the prices of the shop's price list with a code, and `sku_id` the id of the SKU
    /// with a code. Prices of unknown SKUs are left out.
    pub fn changes(
        &self,
        mut stored: impl FnMut(&str) -> Option<Vec<ListPrice>>,
        sku_id: impl Fn(&str) -> Option<SkuId>,
    ) -> Vec<PriceListChange> {
        let mut parts: Vec<ListPart> = Vec::new();
        let mut places: HashMap<(SkuId, u32), usize> = HashMap::new();
        let lists_max = if matches!(self.terms.audience, PriceAudience::List(_)) { 1 } else { LISTED_PRICES_MAX };
        for number in 1..=lists_max {
            let code = self.code(number);
            let Some(prices) = stored(&code) else { break };
            places.extend(prices.iter().map(|price| ((price.sku_id, price.min_quantity), parts.len())));
            let bytes = prices.iter().map(|price| price_bytes(price.min_quantity, price.price_minor)).sum();
            let prices = prices.into_iter().map(|price| ((price.sku_id, price.min_quantity), price.price_minor));
            parts.push(ListPart { code, prices: prices.collect(), bytes, is_new: false, is_changed: false });
        }
        if parts.is_empty() && self.exported.is_some() {
            parts.push(ListPart::new(self.code(1)));
        }
        // The first list with room for another price.
        let mut free = 0;
        for ListedPrice { sku_code, min_quantity, price_minor, .. } in &self.prices {
            let Some(key) = sku_id(sku_code).map(|id| (id, *min_quantity)) else { continue };
            let bytes = price_bytes(*min_quantity, *price_minor);
            let at = *places.entry(key).or_insert_with(|| {
                while free + 1 < lists_max && parts.get(free).is_some_and(|part| !part.has_room(bytes)) {
                    free += 1;
                }
                free
            });
            if at == parts.len() {
                parts.push(ListPart::new(self.code(at + 1)));
            }
            let part = &mut parts[at];
            match part.prices.entry(key) {
                Entry::Occupied(known) if known.get() == price_minor => {}
                entry => {
                    entry.insert_entry(*price_minor);
                    part.bytes += bytes;
                    part.is_changed = true;
                }
            }
        }
        let changed = parts.into_iter().filter(|part| part.is_changed);
        changed
            .map(|part| PriceListChange {
                create: part.is_new.then(|| self.request(&part.code)),
                code: part.code,
                prices: part
                    .prices
                    .into_iter()
                    .map(|((sku_id, min_quantity), price_minor)| ListPrice { sku_id, min_quantity, price_minor })
                    .collect(),
            })
            .collect()
    }
}

/// One of the shop's lists with the prices of an imported one.
struct ListPart {
    code: String,
    /// Price by SKU and minimum quantity.
    prices: BTreeMap<(SkuId, u32), i64>,
    /// Size of the prices in the document; those that were replaced count, too.
    bytes: usize,
    is_new: bool,
    is_changed: bool,
}

impl ListPart {
    fn new(code: String) -> Self {
        Self { code, prices: BTreeMap::new(), bytes: 0, is_new: true, is_changed: true }
    }

    fn has_room(&self, bytes: usize) -> bool {
        self.prices.len() < LIST_PRICES_MAX && self.bytes + bytes <= PRICES_BYTES_MAX
    }
}

/// Returns the size of a price in the document of its list, as JSON.
fn price_bytes(min_quantity: u32, price_minor: i64) -> usize {
    let digits = |number: u64| number.checked_ilog10().map_or(1, |power| power as usize + 1);
    let names = r#"{"sku_id":"sku_00000000000000000000000000","min_quantity":,"price_minor":},"#;
    names.len() + digits(min_quantity.into()) + digits(price_minor.unsigned_abs())
}

impl PriceListChange {
    /// Returns the body of `PUT /api/v2/price-lists/{id}/prices`.
    pub fn body(&self) -> Value {
        json!({"prices": self.prices})
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::Uid;

    use super::*;

    fn list(terms: PriceTerms, count: usize) -> ImportedPriceList {
        let price = |number: usize| {
            let (row, sku_code) = (number as u64 + 1, number.to_string());
            ListedPrice { row, line: row, sku_code, min_quantity: 1, price_minor: 900, exported_sku: None }
        };
        ImportedPriceList { terms, currency: Currency::CNY, prices: (1..=count).map(price).collect(), exported: None }
    }

    fn sku_id(code: &str) -> Option<SkuId> {
        code.parse().ok().map(|number| SkuId(Uid(number)))
    }

    /// Applies changes as the shop does.
    fn apply(shop: &mut BTreeMap<String, Vec<ListPrice>>, changes: Vec<PriceListChange>) -> Vec<(String, usize)> {
        let done = changes.iter().map(|change| (change.code.clone(), change.prices.len())).collect();
        for change in changes {
            assert_eq!(change.create.is_some(), !shop.contains_key(&change.code));
            assert!(change.prices.len() <= LIST_PRICES_MAX && change.code.len() <= PRICE_CODE_CHARS_MAX);
            shop.insert(change.code, change.prices);
        }
        done
    }

    #[test]
    fn importing_a_list_twice_changes_nothing() {
        let mut shop = BTreeMap::new();
        let mut sale = list(PriceTerms { is_sale: true, ..PriceTerms::default() }, 1_000);
        sale.prices[999].sku_code = "unknown".to_owned();
        let mut import = |sale: &ImportedPriceList| {
            let changes = sale.changes(|code| shop.get(code).cloned(), sku_id);
            apply(&mut shop, changes)
        };
        let [first, second] = ["IMPORT-SALE-CNY".to_owned(), "IMPORT-SALE-CNY-2".to_owned()];
        assert_eq!(import(&sale), [(first, 800), (second.clone(), 199)]);
        assert_eq!(import(&sale), []);
        // A price stays in its list, wherever its row is.
        sale.prices.reverse();
        sale.prices.truncate(150);
        assert_eq!(import(&sale), []);
        sale.prices[1].price_minor = 800;
        assert_eq!(import(&sale), [(second, 199)]);
    }

    #[test]
    fn lists_of_high_prices_fit_into_their_documents() {
        let mut high = list(PriceTerms::default(), 800);
        high.prices.iter_mut().for_each(|price| price.price_minor = 1_299_000);
        let changes = high.changes(|_| None, sku_id);
        assert_eq!(changes.len(), 2);
        let bytes = changes[0].body().to_string().len();
        assert!((BODY_BYTES_MAX - 2_200..BODY_BYTES_MAX - 2_000).contains(&bytes), "{bytes}");
    }

    #[test]
    fn a_list_that_the_file_names_does_not_continue_in_another_one() {
        let gold = list(PriceTerms { audience: PriceAudience::List("GOLD".into()), ..PriceTerms::default() }, 801);
        let other = vec![ListPrice { sku_id: SkuId(Uid(1)), min_quantity: 1, price_minor: 500 }];
        let changes = gold.changes(|code| (code == "GOLD" || code == "GOLD-2").then(|| other.clone()), sku_id);
        let changed: Vec<(&str, usize)> = changes.iter().map(|change| (&*change.code, change.prices.len())).collect();
        assert_eq!(changed, [("GOLD", 801)], "the shop refuses the list as a whole");
    }

    #[test]
    fn codes_and_requests_show_what_a_list_is_for() {
        let terms = |audience| PriceTerms { audience, ..PriceTerms::default() };
        let request = |terms: PriceTerms| {
            let list = list(terms, 1);
            list.changes(|_| None, sku_id)[0].create.clone().unwrap().body
        };
        let body = request(terms(PriceAudience::Level("South America".into())));
        assert_eq!((&body["code"], &body["status"]), (&"IMPORT-SOUTH-AMERICA-CNY".into(), &"ACTIVE".into()));
        assert_eq!(body["customer_levels"], json!(["SOUTH-AMERICA"]));
        let body = request(terms(PriceAudience::List("GOLD".into())));
        assert_eq!((&body["code"], &body["status"]), (&"GOLD".into(), &"PAUSED".into()));
        let dates = PriceTerms {
            from: Some("2026-11-01".into()),
            until: Some("2026-11-30".into()),
            is_sale: true,
            ..PriceTerms::default()
        };
        let body = request(dates);
        assert_eq!(body["name"], "Sale prices in CNY from 2026-11-01 until 2026-11-30");
        assert_eq!((&body["starts_at"], &body["ends_at"]), (&"2026-11-01".into(), &"2026-11-30".into()));
        // Names that differ only in letters that a code cannot have.
        let codes = ["欧洲", "亚洲"].map(|name| request(terms(PriceAudience::Level(name.into())))["code"].clone());
        assert_ne!(codes[0], codes[1]);
    }
}
