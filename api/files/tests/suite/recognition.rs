//! Promise: a file is recognised in any language, a table of two possible kinds is a question, and a refusal names
//! its real cause.

use agora_files::{ImportAnswers, ImportKind, ProblemCode, ReadFile, TableMode, read_bytes};

fn answers() -> ImportAnswers {
    ImportAnswers { currency: Some("EUR".parse().unwrap()), ..ImportAnswers::default() }
}

fn read(text: &str) -> ReadFile {
    read_bytes(text.as_bytes(), &answers()).unwrap()
}

fn read_as(text: &str, mode: Option<TableMode>, map: Option<&str>) -> ReadFile {
    read_bytes(text.as_bytes(), &ImportAnswers { mode, map: map.map(|map| map.parse().unwrap()), ..answers() }).unwrap()
}

/// Returns the open questions with their proposals.
fn open(file: &ReadFile) -> Vec<String> {
    let open = file.questions.iter().filter(|question| question.is_open);
    open.map(|question| format!("{} {}", question.id.name(), question.answer)).collect()
}

fn codes(file: &ReadFile) -> Vec<ProblemCode> {
    file.problems.kept.iter().map(|problem| problem.code).collect()
}

const SOME_COLUMNS: &str = "\
    1,simple,CUP,Cup,1,hidden,Of clay,1,6,8,10,Kitchen,,,\n\
    2,variable,TEE,Tee,1,visible,Of wool,1,,,,Wear,,Size,\"S, M\"\n\
    3,variation,TEE-S,Tee - S,1,visible,,1,4,,40,,TEE,Size,S\n\
    4,variation,TEE-M,Tee - M,1,visible,,1,5,,42,,TEE,Size,M\n";

#[track_caller]
fn check_shop(file: &ReadFile) {
    assert_eq!((file.format, open(file), codes(file)), ("woocommerce_products", vec![], vec![]));

    let products = Vec::from_iter(file.catalogue.products());
    let [cup, tee] = &products[..] else { panic!("{products:?}") };
    assert_eq!((cup.hidden, &*cup.external_id, cup.status.name()), (true, "1", "ACTIVE"));
    assert_eq!(cup.variants[0].sale.as_ref().unwrap().price.0.minor, 800);
    assert_eq!(
        [&*tee.title, &*tee.description, &*tee.categories[0], &*tee.options[0]],
        ["Tee", "Of wool", "Wear", "Size"]
    );

    let variants = file
        .catalogue
        .variants()
        .map(|one| format!("{} {} {:?} {:?}", one.sku_code, one.price.0.minor, one.on_hand, one.options));
    assert_eq!(
        Vec::from_iter(variants),
        ["CUP 1000 Some(6) []", r#"TEE-S 4000 Some(4) ["S"]"#, r#"TEE-M 4200 Some(5) ["M"]"#]
    );
}

/// woocommerce/woocommerce#24963, #20430
#[test]
fn some_columns_of_woocommerce_are_read_in_every_language_of_the_storefront() {
    for header in [
        "代碼,類型,貨號,名稱,已發佈,目錄的可見度,簡短描述,有庫存？,庫存,促銷價,原價,分類,上層,屬性 1 名稱,屬性 1 值",
        "ID,Tipo,COD,Nome,Pubblicato,Visibilità nel catalogo,Descrizione,In stock?,Magazzino,Prezzo in offerta,\
         Prezzo di listino,Categorie,Genitore,Nome dell'attributo 1,Valore dell'attributo 1",
        "ID,Tipo,REF,Nome,Publicado,Visibilidade no catálogo,Descrição,Em stock?,Stock,Preço promocional,Preço normal,\
         Categorias,Pai,Atributo 1 nome,Atributo 1 valor(es)",
        "ID,Type,Artikelnummer,Naam,Gepubliceerd,Zichtbaarheid in catalogus,Beschrijving,Op voorraad?,Voorraad,\
         Actieprijs,Reguliere prijs,Categorieën,Hoofd,Naam eigenschap 1,Waarde eigenschap 1",
        "ID,Typ,SKU,Nazwa,Opublikowany,Widoczność w katalogu,Opis,W magazynie?,Magazyn,Cena promocyjna,Cena,Kategorie,\
         Rodzic,Nazwa atrybutu 1,Wartości atrybutu 1",
        "ID,タイプ,SKU,名前,公開済み,カタログでの表示,説明,在庫の有無,在庫,セール価格,標準価格,カテゴリー,親,属性 1 の名前,属性 1 の値",
        "ID,형식,SKU,이름,발행됨,카탈로그에 표시 여부,설명,재고가 있나요?,재고,할인 가격,정상 가격,카테고리,상위,속성 1 이름,속성 1 값",
    ] {
        let file = read(&format!("{header}\n{SOME_COLUMNS}"));
        assert_eq!(file.ignored_columns, [""; 0]);
        check_shop(&file);
    }
}

/// Returns a whole export in which no column has a known name.
fn whole_export(has_barcode: bool) -> String {
    let mut header = Vec::from_iter(('a'..='z').chain('α'..='ν').map(|letter| format!("x{letter}")));
    header[18].push_str(" (kg)");
    header[19..22].iter_mut().for_each(|name| name.push_str(" (cm)"));
    header.extend(["ya 1", "yb 1", "yc 1", "yd 1", "ye 1"].map(str::to_owned));

    let positions = [0, 1, 2, 3, 4, 6, 8, 13, 14, 24, 25, 26, 32, 39, 40];
    let mut rows = vec![header];
    for line in SOME_COLUMNS.replace("\"S, M\"", "S").lines() {
        let mut row = vec![String::new(); rows[0].len()];
        line.split(',').zip(positions).for_each(|(cell, at)| row[at] = cell.to_owned());
        row[18] = "0.5".to_owned();
        rows.push(row);
    }

    for row in rows.iter_mut().filter(|_| has_barcode) {
        row.insert(3, if row[0] == "xa" { "GTIN" } else { "" }.to_owned());
    }
    rows.iter().map(|row| row.join(",") + "\n").collect()
}

#[test]
fn a_whole_export_of_woocommerce_is_read_in_a_language_that_is_not_known() {
    for has_barcode in [false, true] {
        let file = read(&whole_export(has_barcode));
        check_shop(&file);
        assert!(file.catalogue.variants().all(|variant| variant.weight_g == Some(500)));
    }
}

#[test]
fn a_table_without_the_types_of_woocommerce_or_with_an_answer_stays_plain() {
    assert_eq!(read("Tipo,Nome,Preço\nLoiça,Caneca,9\n").format, "spreadsheet");
    assert_eq!(read("kind,Name,Regular price,Qty\nsimple,Cup,9,4\n").format, "spreadsheet");

    let italian = "Tipo,SKU,Nome,Magazzino,Prezzo di listino\nsimple,A,Tazza,4,9\n";
    assert_eq!(read(italian).format, "woocommerce_products");
    assert_eq!(read_as(italian, Some(TableMode::Changes), None).catalogue.stock[0].quantity, 4);
}

#[test]
fn variations_in_a_plain_table_are_a_question() {
    let file = read("Type,Name,Price\nvariable,Tee,9\nvariation,Tee - S,9\n");
    assert_eq!((open(&file).len(), codes(&file)[0]), (1, ProblemCode::ColumnMatters));
}

#[test]
fn a_list_of_changes_reads_names_of_further_languages_only_if_it_needs_them() {
    let file = read("SKU,Cena,Stock\nA,9,4\n");
    assert_eq!((file.catalogue.stock.len(), file.catalogue.prices.len()), (1, 0));
    assert_eq!((open(&file).len(), codes(&file)), (0, vec![ProblemCode::ColumnSkipped]));

    let file = read("SKU,Cena,Ilość\nA,9,4\n");
    assert_eq!((file.catalogue.stock.len(), file.catalogue.prices.len()), (1, 1));

    let dutch = "Artikelnummer,Naam,Prijs,Voorraad\nA,Mok,9,4\n";
    let file = read_as(dutch, None, Some("Voorraad=stock"));
    assert_eq!(
        (read(dutch).kind, file.kind, file.catalogue.prices.len()),
        (ImportKind::Products, ImportKind::Stock, 0)
    );
}

const REVIEWS: &str = "id,status,rating,email,img,nickname,full_name,review,date,productId,handle,reply\n\
    r1,Active,5,reader1@example.com,,Reader 1,Reader One,Keeps the tea warm,2024-01-02T10:00:00.000Z,101,mug,\n";

#[test]
fn a_table_with_columns_of_another_kind_does_not_become_customers_without_an_answer() {
    for (text, proposal) in [
        (REVIEWS, "mode reviews"),
        ("Name,Email,Stars,Review,Date,Product\nA,a@example.com,5,Good,2024-01-02,Mug\n", "mode reviews"),
        ("Autor;E-Mail;Sterne;Kommentar;Datum;Artikelnummer\nA;a@example.com;5;Gut;2024-01-02;M\n", "mode reviews"),
        ("Code,Balance,Email\nABCD1234EFGH,20,a@example.com\n", "mode gift_cards"),
        ("Gift card,Amount,Email\nABCD1234EFGH,20,a@example.com\n", "mode gift_cards"),
        ("Ref no,Email,Tracking number\n1,a@example.com,0123456789\n", "mode customers"),
        ("Email,Product,Menge\na@example.com,Mug,2\n", "mode customers"),
    ] {
        assert_eq!(open(&read(text)).last().map(String::as_str), Some(proposal), "{text}");

        let file = read_as(text, Some(TableMode::Customers), None);
        assert_eq!((open(&file).len(), file.catalogue.customers.len()), (0, 1), "{text}");
    }
}

#[test]
fn customers_with_a_rating_or_a_members_card_need_no_answer() {
    for text in
        ["Name,Email,Rating,Comment\nA,a@example.com,5,Pays\n", "卡号,姓名,手机号,余额\n1001,甲,13800138000,20\n"]
    {
        let file = read(text);
        assert_eq!((open(&file).len(), file.catalogue.customers.len()), (0, 1), "{text}");
    }
}

#[test]
fn only_an_unknown_status_of_a_review_is_a_warning() {
    for (word, problems) in [("Pending", vec![]), ("Freigegeben", vec![ProblemCode::UnknownWord])] {
        let file = read_as(&REVIEWS.replace("Active", word), Some(TableMode::Reviews), None);
        let status = file.catalogue.reviews[0].status;
        assert_eq!((status, codes(&file)), (agora_domain::reviews::ReviewStatus::Pending, problems));
    }
}

#[test]
fn reviews_and_gift_cards_can_be_assigned() {
    let review = read_as(REVIEWS, Some(TableMode::Reviews), None).catalogue.reviews.remove(0);
    assert_eq!(
        (review.rating, &*review.handle, &*review.author_name, &*review.text),
        (5, "mug", "Reader 1", "Keeps the tea warm")
    );
    assert_eq!(review.status, agora_domain::reviews::ReviewStatus::Published);

    let file = read_as("Tuote,Tähdet,Päivä\nM-1,4,2024-01-02\n", None, Some("1=sku,2=rating,3=date"));
    assert_eq!((open(&file).len(), file.kind, file.catalogue.reviews[0].rating), (0, ImportKind::Reviews, 4));

    let cards = "Kortti,Jäljellä (USD),Disabled\nABCD1234EFGH,20,no\nABCD1234WXYZ,30,yes\n";
    let file = read_as(cards, None, Some("1=card_code,2=balance"));
    let balance = file.catalogue.gift_cards[0].balance.0;
    assert_eq!(
        (balance.minor, balance.currency.as_str(), codes(&file)),
        (2_000, "USD", vec![ProblemCode::CardUnusable])
    );
    assert_eq!(file.table.unwrap().columns[0].samples, ["…EFGH", "…WXYZ"]);
}

#[test]
fn reviews_of_the_shop_as_a_whole_are_one_warning() {
    let text = "body,rating,review_date,reviewer_name,product_id,product_handle\n\
        Fast,5,2024-01-02,A,,\nKind,4,2024-01-03,B,0,judgeme-shop-reviews\nWarm,5,2024-01-04,C,7,mug\n";
    // Release 0.9 takes the mode `customers` for this format.
    for mode in [None, Some(TableMode::Reviews), Some(TableMode::Customers)] {
        let file = read_as(text, mode, None);
        assert_eq!((file.catalogue.reviews.len(), file.problems.errors), (1, 0));
        assert_eq!(codes(&file), [ProblemCode::ShopReviews]);
        assert!(file.problems.kept[0].message.ends_with("2)"));
    }
}

#[test]
fn a_title_in_brackets_is_neither_json_nor_xml() {
    for title in ["[Export 2026]", "{shop} list", "<Price list>"] {
        assert_eq!(read(&format!("{title}\nSKU,Name,Price\nA,Cup,5\n")).catalogue.products.len(), 1, "{title}");
    }
}

#[test]
fn a_refusal_names_the_real_cause() {
    for (bytes, cause) in [
        (&b" \n\n"[..], "is empty"),
        (b",,,\n,,,\n", "is empty"),
        (b"Nimi,Tunnus,Hinta\n", "only one row"),
        (b"SKU^Name^Price\nA^Cup^5\n", "one cell each"),
        (b"\"SKU,Name,Price\"\n\"A,Cup,5\"\n", "no whole row in quotation marks"),
        (b"A,Cup,5\nB,Pot,6\n", "needs one row with column names"),
        (b"\xff\xfe\0\0S\0\0\0", "UTF-32"),
        (b"<rss xmlns:wp=\"http://wordpress.org/export/1.2/\"><item><title>Cup</title></item></rss>", "WordPress"),
        (b"<rss><item><g:id>1</g:id><title>Cu", "ends inside this entry"),
    ] {
        let error = read_bytes(bytes, &answers()).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn a_variation_says_why_it_has_no_product() {
    for (rows, cause) in [
        ("variable,A,,,\nvariation,A1,Cup,5,A", "its product has an error"),
        ("variation,A1,Cup,5,", "names no product"),
        ("variation,A1,Cup,5,B", "no product in this file"),
    ] {
        let file = read(&format!("Type,SKU,Name,Regular price,Parent\n{rows}\n"));
        assert!(file.problems.kept.last().unwrap().message.contains(cause), "{rows}");
    }
}
