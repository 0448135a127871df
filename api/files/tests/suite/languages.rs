//! Promise: Italian, Japanese and Chinese tables are read without an assignment of their columns.

use agora_files::{Catalogue, ImportAnswers, ProblemCode, read_bytes};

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
