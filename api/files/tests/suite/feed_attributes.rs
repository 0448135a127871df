//! Promise: what a product feed reads is imported from every format that has it.

use agora_files::{ImportAnswers, ProblemCode, read_bytes};

#[track_caller]
fn check(text: &str, map: &str, expected: &[&str], problems: &[ProblemCode]) {
    let answers = ImportAnswers { currency: "EUR".parse().ok(), map: map.parse().ok(), ..ImportAnswers::default() };
    let file = read_bytes(text.as_bytes(), &answers).unwrap();
    assert_eq!(Vec::from_iter(file.problems.kept.iter().map(|problem| problem.code)), problems, "{text}");

    let attributes = file.catalogue.products().next().unwrap().attributes;
    assert_eq!(Vec::from_iter(attributes.iter().map(|(name, value)| format!("{name}={value}"))), expected, "{text}");
}

#[test]
fn every_format_brings_the_attributes_of_feeds() {
    let expected = ["Age group=adult", "Condition=used", "Gender=female", "Google product category=200", "MPN=R-77"];
    for header in [
        "Handle,Title,Variant SKU,Variant Price,Google Shopping / Google Product Category,Google Shopping / Gender,\
         Google Shopping / Age Group,Google Shopping / MPN,Google Shopping / Condition",
        "URL handle,Title,SKU,Price,Google Shopping / Google product category,Google Shopping / Gender,\
         Google Shopping / Age group,Google Shopping / Manufacturer part number (MPN),Google Shopping / Condition",
        "Type,Name,SKU,Regular price,Meta: _wc_facebook_google_product_category,Meta: _wc_gla_gender,\
         Meta: _wc_gla_ageGroup,Meta: _wc_gla_mpn,Meta: _wc_gla_condition",
        "item_group_id,title,id,price,google_product_category,gender,age_group,mpn,condition",
        "Remark,Name,SKU,Price,Google category,Gender,Age group,Manufacturer Part Number,Product Condition",
        "Remark,Name,SKU,Preis,Google category,Geschlecht,年齡層,Kod producenta,Zustand",
    ] {
        check(&format!("{header}\nsimple,Ring,R,250.00,200,Female,adult,R-77,Used\n"), "", &expected, &[]);
    }

    let feed = "<rss><item><g:id>R</g:id><title>Ring</title><g:price>250 EUR</g:price><g:condition>used</g:condition>\
        <g:mpn>R-77</g:mpn><g:gender>female</g:gender><g:age_group>adult</g:age_group>\
        <g:google_product_category>200</g:google_product_category></item></rss>";
    check(feed, "", &expected, &[]);
}

#[test]
fn any_column_of_a_plain_table_can_be_an_attribute() {
    let text = "SKU,Name,Price,Marke,Stein\nR,Ring,9,Example,Opal\n";
    check(text, "", &["Brand=Example"], &[]);
    check(text, "Stein=attribute", &["Brand=Example", "Stein=Opal"], &[]);
    check(text, "Marke=ignore", &[], &[]);
    check(&text.replace("Marke", "Vendor"), "", &[], &[]);
    check(&text.replace("Marke", "Google-Produktkategorie"), "", &["Google product category=Example"], &[]);
}

#[test]
fn variants_that_differ_get_neither_the_number_of_another_nor_a_better_condition() {
    let text = "id,title,price,item_group_id,size,mpn,condition,gender\n\
        A,Ring,9 EUR,R,S,R-1,new,female\nB,Ring,9 EUR,R,M,R-2,used,\n";
    check(text, "", &["Condition=used", "Gender=female"], &[ProblemCode::NotSupported; 2]);
}
