//! Recognises WooCommerce's product export in any language, by its values.
//!
//! WooCommerce translates the names of the columns, but neither the types of products nor the order of
//! the columns. Each column gets its English name: by a translation, or else by its place in a whole export.

use std::collections::HashSet;

use super::{RowReader, woocommerce as known};
use crate::{
    column_additions::split_addition,
    delimited::Record,
    table::{Cells, ColumnIndex, Columns},
};

/// Number of rows by which an export is recognised.
pub const SAMPLE_ROWS: usize = 50;
const TYPES: [&str; 5] = ["simple", "variable", "variation", "grouped", "external"];
const TYPE_NAMES: [&str; 3] = ["rodzaj", "タイプ", "형식"];
const VISIBILITIES: [&str; 4] = ["visible", "catalog", "search", "hidden"];

/// The distance of a column from one that is found by its values or its unit.
#[derive(Clone, Copy)]
enum Place {
    Type(isize),
    Visibility(isize),
    Weight(isize),
    Anywhere,
}

/// Each column with the names that need no proof by values, English first; its place; and its names in
/// Italian, Portuguese, Dutch, Polish, Japanese, Korean and the Chinese of Taiwan.
#[rustfmt::skip]
const COLUMNS: [(&[&str], Place, &str); 22] = [
    (&["id"], Place::Type(-1), "代码"),
    (known::SKU, Place::Type(1), "cod|ref|货号"),
    (known::NAME, Place::Visibility(-3), "nome|naam|nazwa|名前|이름"),
    (known::PUBLISHED, Place::Visibility(-2), "pubblicato|gepubliceerd|opublikowany|opublikowano|公開済み|발행됨"),
    (known::VISIBILITY, Place::Visibility(0), ""),
    (known::SHORT_DESCRIPTION, Place::Visibility(1), "breve descrizione|descrição curta|descrição breve|korte omschrijving|\
        korte beschrijving|krótki opis|簡単な説明|간단한 설명|简短内容说明|короткое описание"),
    (known::DESCRIPTION, Place::Visibility(2), "descrizione|descrição|beschrijving|opis|説明|설명"),
    (known::SALE_STARTS, Place::Visibility(3), "data di partenza del prezzo in saldo|data de preço promocional começa em|\
        data de início do preço promocional|startdatum actieprijs|data rozpoczęcia promocji|セール価格の開始日|판매 가격 시작 날짜|折扣价开始日期"),
    (known::SALE_ENDS, Place::Visibility(4), "data in cui termina l'offerta|data de preço promocional termina em|\
        data de término do preço promocional|einddatum actieprijs|data zakończenia promocji|セール価格の終了日|판매 가격 종료 날짜|折扣价结束日期"),
    (known::TAX_STATUS, Place::Visibility(5), "stato delle imposte|status da taxa|status do imposto|situação fiscal|btw status|\
        status podatku|税状況|課税ステータス|세금 상태|税金状态"),
    (known::TAX_CLASS, Place::Visibility(6), "aliquota di imposta|classe de taxa|classe de imposto|belastingklasse|klasa podatkowa|税区分|\
        세금 클래스|税率类别"),
    (known::IN_STOCK, Place::Visibility(7), "em estoque?|em stock?|op voorraad?|w magazynie?|在庫の有無|재고가 있나요?|有库存?"),
    (known::STOCK, Place::Visibility(8), "magazzino|estoque|voorraad|magazyn|stan magazynowy|在庫|재고"),
    (known::BACKORDERS, Place::Weight(-2), "abilita gli ordini arretrati?|são permitidas encomendas?|permitir encomendas pendentes?|\
        nabestellingen toestaan?|pozwalać na zamówienia oczekujące|お取り寄せを許可する ?|품절 후 주문이 허용됐습니까?|允许无库存下单吗?"),
    (known::WEIGHTS, Place::Weight(0), "waga|무게"),
    (known::SALE_PRICE, Place::Weight(6), "prezzo in offerta|preço promocional|actieprijs|cena promocyjna|セール価格|할인 가격|折扣价|特价|促销价|цена распродажи"),
    (known::REGULAR_PRICE, Place::Weight(7), "prezzo di listino|preço normal|preço|reguliere prijs|cena|標準価格|정상 가격|原价"),
    (known::CATEGORIES, Place::Weight(8), "categorie|categorias|categorieën|kategorie|カテゴリー|카테고리"),
    (known::TAGS, Place::Weight(9), "tag|etichette|tagi|タグ|태그"),
    (known::IMAGES, Place::Weight(11), "immagine|immagini|imagens|afbeeldingen|obrazki|画像|이미지"),
    (known::PARENT, Place::Weight(14), "genitore|ascendente|produto ascendente|pai|hoofd|rodzic|親|상위|上层"),
    (known::BRANDS, Place::Anywhere, "marchi|merken|marki|ブランド|브랜드"),
];

/// The first rows below a header.
struct Sample<'a> {
    columns: &'a Columns,
    rows: &'a [Record],
}

impl Sample<'_> {
    fn cells(&self, at: ColumnIndex) -> impl Iterator<Item = &str> {
        self.rows.iter().map(move |record| Cells { columns: self.columns, record }.text(Some(at)))
    }

    /// Returns the first column in which most cells begin with one of these words. Plug-ins add others.
    fn column_with(&self, words: &[&str]) -> Option<ColumnIndex> {
        let is_word = |cell: &&str| cell.split(',').next().is_some_and(|word| words.contains(&word));
        (0..self.columns.len()).find(|at| 2 * self.cells(*at).filter(is_word).count() > self.rows.len())
    }

    /// Returns the column of weights, if the export has all columns. Three with one unit of length follow it.
    fn weight_after(&self, visibility: ColumnIndex) -> Option<ColumnIndex> {
        let unit = |at: ColumnIndex| split_addition(self.columns.key(at)).map(|(_, unit)| unit);
        let is_weight = |at: &ColumnIndex| {
            let has_lengths = unit(at + 1).is_some() && unit(at + 1) == unit(at + 2) && unit(at + 1) == unit(at + 3);
            unit(*at).is_some() && has_lengths
        };
        let has_rest = |at: &ColumnIndex| at + 20 < self.columns.len();
        // Early versions lack the column for low stock.
        [visibility + 11, visibility + 12].into_iter().filter(has_rest).find(is_weight)
    }

    /// Names the columns of attributes. Each has four with its number: name, values, and two switches.
    fn name_attributes(&self, keys: &mut [String]) {
        let number = |at: ColumnIndex| {
            let key = Some(self.columns.key(at)).filter(|key| !key.contains("url") && !key.contains('_'))?;
            key.split(|letter: char| !letter.is_ascii_digit()).find(|part| !part.is_empty())
        };
        let is_switch = |at: ColumnIndex| self.cells(at).all(|cell| matches!(cell, "" | "0" | "1"));

        let mut named = HashSet::new();
        for at in (0..keys.len()).filter(|at| !self.columns.key(*at).contains(':')) {
            let Some(first) = number(at) else { continue };
            let is_group =
                (1..4).all(|next| number(at + next) == Some(first)) && is_switch(at + 2) && is_switch(at + 3);
            if is_group && named.insert(first) {
                keys[at] = format!("attribute {first} name");
                keys[at + 1] = format!("attribute {first} value(s)");
            }
        }
    }
}

/// Returns the position in [`COLUMNS`] of the column with this name.
fn named(key: &str) -> Option<usize> {
    let bare = split_addition(key).map_or(key, |(base, _)| base);
    COLUMNS.iter().position(|(names, place, translations)| {
        let name = if matches!(place, Place::Weight(0 | -2)) { bare } else { key };
        !name.is_empty() && (names.contains(&name) || translations.split('|').any(|known| known == name))
    })
}

/// Returns the columns under their English names and their reader, if the first `rows` are those of an export.
pub fn recognise(columns: &Columns, rows: &[Record]) -> Option<(Columns, Box<dyn RowReader>)> {
    let sample = Sample { columns, rows };
    let type_ = sample.column_with(&TYPES)?;
    let visibility = sample.column_with(&VISIBILITIES);
    let has_usual_name = known::TYPE.iter().chain(&TYPE_NAMES).any(|name| *name == columns.key(type_));
    // Other programs have simple products too.
    if !has_usual_name && visibility.is_none() && sample.cells(type_).all(|cell| !cell.starts_with("variation")) {
        return None;
    }

    // Newer versions have the barcode after the SKU.
    let weight = visibility.filter(|at| type_ == 1 && (6..=7).contains(at)).and_then(|at| sample.weight_after(at));
    let position = |place: Place| match place {
        Place::Visibility(0) => visibility,
        Place::Type(distance) => weight.and(type_.checked_add_signed(distance)),
        Place::Visibility(distance) => weight.and(visibility)?.checked_add_signed(distance),
        Place::Weight(distance) => weight?.checked_add_signed(distance),
        Place::Anywhere => None,
    };

    let meanings: Vec<Option<usize>> = columns.keys().iter().map(|key| named(key)).collect();
    let mut keys = columns.keys().to_vec();
    for (number, (names, place, _)) in
        COLUMNS.into_iter().enumerate().filter(|(_, (names, ..))| !columns.has_any(names))
    {
        let by_name = meanings.iter().position(|meaning| *meaning == Some(number));
        let Some(at) = by_name.or(position(place).filter(|at| meanings[*at].is_none())) else { continue };
        let unit = split_addition(columns.key(at)).filter(|_| names == known::WEIGHTS);
        keys[at] = [names[0], unit.map_or("", |(_, unit)| unit)].concat();
    }
    known::TYPE[0].clone_into(&mut keys[type_]);
    if weight.is_some() {
        sample.name_attributes(&mut keys);
    }

    let mut columns = columns.with_keys(keys);
    let reader = known::recognise(&mut columns)?;
    Some((columns, reader))
}
