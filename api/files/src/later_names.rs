//! The usual names of columns of goods in Portuguese, Dutch, Polish, Korean and the Chinese of Taiwan.
//!
//! Release 0.9 does not know them. They are apart from the others because a list of changes that a program
//! sends must not get another meaning by them.

use crate::table::{ColumnIndex, Columns, in_simplified};

/// Names in order of preference, by the name of their field.
#[rustfmt::skip]
const NAMES: [(&str, &str); 14] = [
    ("sku", "referência|código do produto|artikelcode|productcode|kod produktu|kod|indeks|symbol|상품코드|상품 코드|품번|料号|品号"),
    ("title", "nome do produto|produto|designação|productnaam|artikelnaam|naam|nazwa produktu|nazwa towaru|nazwa|\
        상품명|제품명|품명|상품 이름|이름"),
    ("price", "preço|preco|preço de venda|preço unitário|prijs|verkoopprijs|stuksprijs|cena brutto|cena|cena sprzedaży|\
        cena detaliczna|판매가|판매가격|판매 가격|가격|단가"),
    ("stock", "estoque|quantidade|existências|voorraad|aantal|stan magazynowy|ilość|ilosc|재고|재고수량|재고 수량|수량"),
    ("currency", "moeda|waluta|통화|币别"),
    ("barcode", "streepjescode|kod kreskowy|kod ean|바코드"),
    ("description", "descrição|descricao|beschrijving|omschrijving|opis|opis produktu|상품설명|상품 설명|상세설명|설명|\
        商品说明|商品介绍"),
    ("categories", "categorias|categorieën|kategoria|카테고리|분류|商品类别"),
    ("tags", "tagi|태그"),
    ("status", "ativo|actief|gepubliceerd|aktywny|opublikowany|상태|판매상태"),
    ("location", "armazém|magazijn|locatie|lokalizacja|창고|门市"),
    ("pictures", "imagem|imagens|afbeelding|afbeeldingen|zdjęcie|zdjecie|zdjęcia|이미지|대표이미지"),
    ("option", "tamanho|cor|maat|kleur|rozmiar|kolor|사이즈|색상|옵션"),
    ("cost", "preço de custo|custo|inkoopprijs|cena zakupu|원가|매입가|공급가"),
];

pub fn later_names(field: &str) -> impl Iterator<Item = &'static str> + use<> {
    let found = NAMES.into_iter().find(|(name, _)| *name == field);
    found.into_iter().flat_map(|(_, names)| names.split('|'))
}

/// Returns whether a column has one of these names, perhaps with an addition, or traditional characters.
pub fn has_later_name(columns: &Columns, at: ColumnIndex) -> bool {
    let key = columns.key(at);
    let is_named =
        |name: &str| key.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '(']));
    let name = columns.name(at);
    let is_traditional = in_simplified(name.to_owned()) != name;
    is_traditional || NAMES.iter().flat_map(|(_, names)| names.split('|')).any(is_named)
}
