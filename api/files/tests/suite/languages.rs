//! Promise: tables in the languages of the storefront are read without an assignment of their columns.

use agora_files::{Catalogue, ImportAnswers, ImportedStatus, ProblemCode, read_bytes};

#[track_caller]
fn read(text: &str, expected: &[ProblemCode]) -> Catalogue {
    let answers = ImportAnswers { currency: Some("JPY".parse().unwrap()), ..ImportAnswers::default() };
    let file = read_bytes(text.as_bytes(), &answers).unwrap();
    assert!(file.ignored_columns.is_empty() && file.questions.iter().all(|question| !question.is_open), "{text}");
    assert_eq!(file.problems.kept.iter().map(|problem| problem.code).collect::<Vec<_>>(), expected);
    file.catalogue
}

#[test]
fn products_and_stock_are_read() {
    for text in [
        "商品コード,商品名,販売価格(税込),在庫数,公開状態,タグ\nA,湯呑,980,4点,公開,新品、人気\n,合計,980,4,,\n",
        "Codice;Nome;Prezzo;Q.tà;Stato;Tag\nA;Tazza;980;4 pz;Attivo;a,b\n;Totale;980;4;;\n",
        "货号,品名,价格,库存,状态,标签\nA,杯,980,4,上架,新品，热卖\n,合计,980,4,,\n",
        "貨號,名稱,價格,庫存,狀態,標籤\nA,杯,980,4,已發佈,新品，熱賣\n,總計,980,4,,\n",
        "Referência;Nome;Preço;Quantidade;Ativo;Etiquetas\nA;Caneca;980;4 un;Sim;a,b\n;Total;980;4;;\n",
        "Artikelnummer;Naam;Prijs;Voorraad;Actief;Tags\nA;Mok;980;4 stuks;Ja;a,b\n;Totaal;980;4;;\n",
        "Indeks;Nazwa;Cena brutto;Ilość;Aktywny;Tagi\nA;Kubek;980;4 szt.;Tak;a,b\n;Razem;980;4;;\n",
        "상품코드;상품명;판매가;재고;판매상태;태그\nA;찻잔;980;4개;판매중;a,b\n;합계;980;4;;\n",
    ] {
        let products: Vec<_> = read(text, &[ProblemCode::NotSupported]).products().collect();
        let (product, variant) = (&products[0], &products[0].variants[0]);
        assert_eq!((products.len(), product.status.name(), product.tags.len()), (1, "ACTIVE", 2));
        assert_eq!((variant.price.0.minor, variant.on_hand), (980, Some(4)));
    }
    for header in ["Codice,Magazzino,Giacenza", "商品コード,倉庫名,在庫数"] {
        let stock = read(&format!("{header}\nA,North,4\n"), &[]).stock;
        assert_eq!((stock[0].location.as_deref(), stock[0].quantity), (Some("North"), 4));
    }
}

#[test]
fn customers_are_read() {
    for (text, expected) in [
        (
            "Nome;Cognome;Email;Via;Civico;CAP;Nazione;Newsletter\nAda;Neri;a@example.com;Via Po;5;184;Italia;Sì\n",
            ["Ada Neri", "Via Po 5", "IT"],
        ),
        (
            "姓,名,メールアドレス,住所,郵便番号,国,メルマガ\n佐々木,さくら,a@example.com,北1-2,600001,日本,希望する\n",
            ["佐々木さくら", "北1-2", "JP"],
        ),
    ] {
        let customer = read(text, &[ProblemCode::CodeDamaged]).customers.remove(0);
        let address = &customer.addresses[0];
        assert_eq!([&*customer.name, &*address.line1, &*address.country], expected);
        assert_eq!(customer.accepts_marketing, Some(true));
    }
}

#[test]
fn orders_and_parcels_are_read() {
    let orders = [
        "注文番号,注文日時,商品名,単価,個数,送料,合計金額,ステータス,お届け先国\n1,2026年6月5日 午後3:05,湯呑,10,2,5,25,発送済み,ドイツ\n",
        "Numero ordine;Data;Prodotto;Prezzo;Quantità;Spese di spedizione;Totale;Stato;Paese di spedizione\n\
         1;5 giu 2026 15:05;Tazza;10;2;5;25;Spedito;Germania\n",
    ];
    let [one, other] = orders.map(|text| read(text, &[]).orders.remove(0));
    assert_eq!((one.created_at, one.status), (other.created_at, other.status));
    for order in [one, other] {
        assert_eq!((order.total.0.minor, &*order.shipping_address.unwrap().country), (25, "DE"));
    }
    for header in ["Numero ordine,Corriere,Numero di spedizione", "注文番号,配送業者,送り状番号"] {
        assert_eq!(read(&format!("{header}\n1001,DHL,0123456789\n"), &[]).parcels[0].tracking_no, "0123456789");
    }
}

#[test]
fn customers_and_orders_are_read_in_the_further_languages_of_the_storefront() {
    for (header, country) in [
        ("Nome completo;E-mail;Morada;Localidade;País", "Alemanha"),
        ("Naam;E-mailadres;Adres;Plaats;Land", "Duitsland"),
        ("Imię i nazwisko;Adres e-mail;Ulica;Miasto;Kraj", "Niemcy"),
        ("이름;이메일;주소;City;국가", "독일"),
        ("姓名;電子信箱;地址;縣市;國家", "德國"),
    ] {
        let customer = read(&format!("{header}\nAda;a@example.com;Weg 1;Bonn;{country}\n"), &[]).customers.remove(0);
        let address = &customer.addresses[0];
        assert_eq!(
            [&*customer.name, &*address.line1, &*address.city, &*address.country],
            ["Ada", "Weg 1", "Bonn", "DE"]
        );
    }

    for (header, day, status) in [
        ("Número da encomenda;Data;Produto;Preço;Quantidade;Portes;Total;Estado", "5 out 2026", "Enviada"),
        ("Ordernummer;Besteldatum;Productnaam;Prijs;Aantal;Verzendkosten;Totaal;Status", "5 okt 2026", "Verzonden"),
        ("Numer zamówienia;Data;Nazwa produktu;Cena;Ilość;Koszt dostawy;Razem;Status", "5 paź 2026", "Wysłane"),
        ("주문번호;주문일;상품명;단가;수량;배송비;결제금액;주문상태", "2026년 10월 5일", "배송완료"),
        ("訂單編號;訂購日期;商品名稱;單價;數量;運費;訂單金額;訂單狀態", "2026/10/05", "已出貨"),
    ] {
        let order = read(&format!("{header}\n1;{day};Cup;10;2;5;25;{status}\n"), &[]).orders.remove(0);
        assert_eq!((order.total.0.minor, order.lines.len(), order.status), (25, 1, ImportedStatus::Shipped));
        assert!(order.created_at.0.to_string().starts_with("2026-10-05"), "{header}");
    }
}

#[test]
fn yuan_means_the_dollar_in_a_shop_in_taiwan() {
    for (shop, expected) in [("TWD", "TWD"), ("EUR", "CNY")] {
        for text in ["品名,售價(元)\n杯,350\n", "品名,售價\n杯,350元\n"] {
            let answers = ImportAnswers { shop_currency: shop.parse().ok(), ..ImportAnswers::default() };
            let price = read_bytes(text.as_bytes(), &answers).unwrap().catalogue.variants().next().unwrap().price.0;
            assert_eq!((price.minor, price.currency.as_str()), (35_000, expected), "{text}");
        }
    }
}
