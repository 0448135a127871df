//! The built-in languages that release 0.8 did not have.

use super::*;

async fn proposed(bench: &Bench, country: &str) -> String {
    text(&bench.send(get(&format!("/api/v2/setup/proposal?country={country}"))).await.expect(200)["language"])
}

#[tokio::test(flavor = "multi_thread")]
async fn a_language_is_proposed_in_its_countries_and_chosen_by_their_browsers() {
    let bench = Bench::start().await;
    bench.write(offer(&["zh-TW", "it", "pt-PT", "nl", "pl", "ko"])).await.expect(200);

    for (country, browser, tag, cart) in [
        ("TW", "zh-TW", "zh-TW", "購物車"),
        ("HK", "zh-HK", "zh-TW", "購物車"),
        ("MO", "zh-Hant-MO", "zh-TW", "購物車"),
        ("CN", "zh", "zh-CN", "购物车"),
        ("IT", "it-CH", "it", "Carrello"),
        ("PT", "pt", "pt-PT", "Carrinho"),
        ("BR", "pt-BR", "pt-PT", "Carrinho"),
        ("NL", "nl-BE", "nl", "Winkelwagen"),
        ("PL", "pl-PL", "pl", "Koszyk"),
        ("KR", "ko-KR", "ko", "장바구니"),
    ] {
        assert_eq!(proposed(&bench, country).await, tag);

        let shown = page(&load(&bench, Method::GET, "/cart", &[("accept-language", browser)]).await, 200);
        assert_has(&shown, &[&format!("<html lang=\"{tag}\""), cart]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_language_that_older_nodes_lack_is_neither_proposed_nor_offered() {
    let bench = Bench::at_level(AUDIT_LEVEL).await;
    assert_eq!(proposed(&bench, "IT").await, "en");
    bench.write(offer(&["it"])).await.expect(400);
}

/// medusajs/medusa#15346, saleor/saleor-storefront#157
#[tokio::test(flavor = "multi_thread")]
async fn a_product_with_a_korean_title_has_a_page() {
    let bench = Bench::start().await;
    bench.write(offer(&["ko"])).await.expect(200);

    let tea = product(&bench, "Tea", &[(1_250, 10)], json!({"title": "녹차"})).await;
    assert_eq!(tea["slug"], "녹차");
    assert_has(&html(&bench, "/p/%EB%85%B9%EC%B0%A8?lang=ko").await, &["녹차", "장바구니"]);
}

/// Articles 8 (2) and 11a of Directive 2011/83/EU
#[test]
fn buttons_name_the_obligation_to_pay_and_the_withdrawal() {
    for (tag, order, withdrawal) in [
        ("it", "Ordine con obbligo di pagare", "Conferma recesso"),
        ("nl", "Bestelling met betalingsverplichting", "Herroeping bevestigen"),
        ("pl", "Zamówienie z obowiązkiem zapłaty", "Potwierdź odstąpienie od umowy"),
        ("pt-PT", "Encomenda com obrigação de pagar", "Confirmar retratação"),
    ] {
        let language = agora_texts::install().get(ShopLanguage::parse(tag).unwrap());
        assert!(language.facts.plain_order_button, "{tag}");
        assert_eq!(language.text(TextArea::Storefront, "Place order"), order);
        assert_eq!(language.text(TextArea::Storefront, "Confirm withdrawal from the contract"), withdrawal);
    }

    for (tag, link) in [
        ("it", "Recedere dal contratto qui"),
        ("nl", "Hier de overeenkomst herroepen"),
        ("pl", "Odstąp od umowy tutaj"),
        ("pt-PT", "Retrate-se do contrato aqui"),
    ] {
        let language = agora_texts::install().get(ShopLanguage::parse(tag).unwrap());
        assert_eq!(language.text(TextArea::Storefront, "Withdraw from contract here"), link);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upload_from_before_its_language_was_built_in_applies_until_it_is_removed() {
    let bench = Bench::start().await;
    let tea = product(&bench, "Tea", &[(1_250, 10)], json!({})).await;
    let tag = ShopLanguage::parse("pl").unwrap();
    let content = json!({"facts": {}, "texts": {"storefront": {"Cart": "Wózek"}}}).to_string();
    store_unchecked(&bench, &LanguageFile { tag, name: Some("polski".to_owned()), parent: None, content }).await;

    let translation = put(&format!("/translations/{}/pl", text(&tea["id"])), json!({"name": "Herbata"}));
    bench.write(offer(&["pl"])).await.expect(200);
    bench.write(translation).await.expect(200);
    assert_has(&html(&bench, "/p/tea?lang=pl").await, &["Herbata", "Wózek", "Szukaj"]);

    bench.write(remove("pl")).await.expect(200);
    assert_has(&html(&bench, "/p/tea?lang=pl").await, &["Herbata", "Koszyk"]);
}
