//! Promise: files of customers that went wrong in other shops are read correctly, or their rows are reported.

use agora_files::{ProblemCode as Code, ReadFile};

use crate::records::{open, problems, read};

const PRESTASHOP: &str = "Customer ID;Active (0/1);Email *;Password *;Birthday (yyyy-mm-dd);Last Name *;First Name *;\
                          Newsletter (0/1);Opt-in (0/1);Registration date (yyyy-mm-dd)";
const MAGENTO: &str = "email,_website,firstname,lastname,prefix,_address_city,_address_country_id,_address_firstname,\
                       _address_lastname,_address_postcode,_address_street,_address_telephone,_address_default_shipping_";

/// Returns id, name and e-mail address of each customer, and their addresses.
fn customers(file: &ReadFile) -> Vec<String> {
    assert_eq!(open(file), []);
    let all = file.catalogue.customers.iter().map(|customer| {
        let email = customer.email.clone().unwrap_or_default();
        let addresses = customer.addresses.iter().map(|address| {
            format!("{}, {}, {} {} {}", address.name, address.line1, address.country, address.postal_code, address.city)
        });
        let person = format!("{} {} <{email}>", customer.external_id, customer.name);
        std::iter::once(person).chain(addresses).collect::<Vec<_>>().join("; ")
    });
    all.collect()
}

/// prestashop/prestashop#24583, prestashop/prestashop#23106
#[test]
fn customers_of_prestashop_keep_consent_and_date_and_need_no_password() {
    let file = read(format!(
        "{PRESTASHOP}\n1;1;a@example.com;secret;1987-04-02;One;Ada;1;0;2015-01-10 12:00:00\n\
         2;1;b@example.com;;;Two;Bo;0;1;0000-00-00 00:00:00\n"
    ));
    assert_eq!(customers(&file), ["1 Ada One <a@example.com>", "2 Bo Two <b@example.com>"]);
    let [ada, bo] = &file.catalogue.customers[..] else { panic!() };
    assert_eq!((ada.accepts_marketing, bo.accepts_marketing), (Some(true), Some(false)));
    assert_eq!((ada.created_at.unwrap().to_string().as_str(), bo.created_at), ("2015-01-10T11:00:00.000Z", None));
    assert_eq!(problems(&file), []);
}

/// prestashop/prestashop#21937, `avstudnitz/AvS_FastSimpleImport#343`, `avstudnitz/AvS_FastSimpleImport#407`
#[test]
fn an_address_with_two_ids_or_in_two_shops_is_one_customer() {
    let file =
        read("ID,Email,_website\n1,a@example.com,de\n2,A@example.com,fr\n1,a@example.com,de\n3,b@example.com,de\n");
    assert_eq!(customers(&file), ["1  <a@example.com>", "3  <b@example.com>"]);
    assert_eq!(problems(&file), [3, 4].map(|row| (row, "Email", Code::DuplicateCustomer)));
}

/// bagisto/bagisto#10449, prestashop/prestashop#15875
#[test]
fn a_row_with_a_name_or_half_an_address_as_its_email_is_rejected() {
    let file = read("ID,First name,Email address\n1,Ada,Ada\n2,Bo,bo@\n3,Cy,c y@example.com\n4,Di,d@example.com\n");
    assert_eq!(customers(&file), ["4 Di <d@example.com>"]);
    assert_eq!(problems(&file), [2, 3, 4].map(|row| (row, "Email address", Code::InvalidEmail)));
}

/// magento/magento2#331, tale-project/tale#1025
#[test]
fn columns_of_customers_are_found_after_a_byte_order_mark_and_in_any_order() {
    for table in [
        "\u{feff}email,Customer Id,firstname,lastname\na@example.com,Ce22,Ada,One\n",
        "Index,Customer Id,First Name,Last Name,Email\n97,Ce22,Ada,One,a@example.com\n",
    ] {
        assert_eq!(customers(&read(table)), ["Ce22 Ada One <a@example.com>"], "{table}");
    }
}

/// wpsharks/s2member#1148, `avstudnitz/AvS_FastSimpleImport#85`
#[test]
fn postal_codes_keep_their_zeros_and_may_be_missing() {
    let file = read(
        "_email,street,city,postcode,country_id\na@example.com,1 Elm St,Portland,04101,US\n\
         b@example.com,2 Elm St,Portland,'04101,US\nc@example.com,3 Bay Rd,Kowloon,,HK\n",
    );
    let addresses = file.catalogue.customers.iter().flat_map(|customer| &customer.addresses);
    let found: Vec<_> = addresses.map(|address| (&*address.country, &*address.postal_code)).collect();
    assert_eq!((found, problems(&file)), (vec![("US", "04101"), ("US", "04101"), ("HK", "")], vec![]));
}

/// magento/magento2#9469, magento/magento2#21914
#[test]
fn further_addresses_of_magento_belong_to_the_customer_above() {
    let file = read(format!(
        "{MAGENTO}\na@example.com,base,Ada,One,Dr,Bonn,DE,Ada,One,53111,Weg 1,0228 123456,\n\
         ,,,,,Köln,DE,Al,One,50667,Ring 2,0221 123456,1\n\
         b@example.com,base,Bo,Two,,,,,,,,,\n\
         c@,base,Cy,Three,,,,,,,,,\n\
         ,,,,,Ulm,DE,Cy,Three,89073,Gasse 3,0731 123456,1\n"
    ));
    assert_eq!(
        customers(&file),
        [
            "a@example.com Ada One <a@example.com>; Al One, Ring 2, DE 50667 Köln; Ada One, Weg 1, DE 53111 Bonn",
            "b@example.com Bo Two <b@example.com>"
        ]
    );
    assert_eq!(problems(&file), [(5, "email", Code::InvalidEmail), (6, "_address_street", Code::OrphanRow)]);
    let many = read(format!("{MAGENTO}\na@example.com,,,,,,,,,,,,\n{}", ",,,,,Ulm,DE,,,89073,Gasse 3,,\n".repeat(21)));
    assert_eq!(problems(&many), [(23, "_address_street", Code::TooManyValues)]);
}
