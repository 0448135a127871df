//! The usual names of the columns of tables that are not about goods: those of other programs, and
//! those in the languages of the storefront.
//!
//! Names are compared by their words, so `billing_city` and `Billing City` are the same. Each list is
//! in order of preference, and separated by `|`.

use std::{collections::HashMap, sync::LazyLock};

use agora_domain::fulfilment::CarrierCode;

use crate::{
    fields::{AddressPart as Part, ColumnField as Field, TableMode, currency_in},
    table::{ColumnIndex, Columns, in_simplified},
};

#[rustfmt::skip]
const SHARED: &[(Field, &str)] = &[
    (Field::Email, "email|e mail|email address|e mail address|customer email|user email|mail|e mail adresse|adresse e mail|adresse email|\
        courriel|correo electrónico|correo electronico|correo|邮箱|电子邮箱|电子邮件|买家邮箱|billing email|email billing|email 1|\
        indirizzo email|indirizzo e mail|メールアドレス|メール|注文者メールアドレス"),
    (Field::Phone, "customer phone|phone|phone number|telephone|mobile|tel|telefon|telefonnummer|handy|téléphone|portable|teléfono|telefono|\
        móvil|手机号|手机号码|手机|电话|联系电话|phone 1|cellulare|電話番号|携帯番号|注文者電話番号"),
    (Field::Name, "customer name|full name|customer|buyer|name|kunde|kundenname|client|nom du client|nom complet|nom|cliente|nombre completo|\
        nombre|姓名|客户姓名|客户名称|客户|买家|买家会员名|会员姓名|display name|nome e cognome|nome cliente|nominativo|nome|氏名|お名前|名前|顧客名|注文者氏名|注文者名"),
    (Field::FirstName, "first name|firstname|given name|vorname|prénom|prenom|名|お名前(名)|氏名(名)|注文者名(名)"),
    (Field::LastName, "last name|lastname|surname|family name|nachname|familienname|nom de famille|apellidos|apellido|姓|\
        cognome|お名前(姓)|氏名(姓)|注文者名(姓)|注文者姓"),
    (Field::Note, "customer note|note|notes|comment|notiz|bemerkung|anmerkung|remarque|commentaire|nota|notas|observaciones|买家留言|备注|備考"),
    (Field::Shipping(Part::Name), "recipient|recipient name|empfänger|destinataire|destinatario|收货人|收货人姓名|收件人|お届け先名"),
    (Field::Shipping(Part::Phone), "recipient phone|收货人电话|收货人手机|收件人电话"),
    (Field::Shipping(Part::Line1), "lieferadresse|adresse de livraison|dirección de envío|收货地址"),
    (Field::Billing(Part::Line1), "rechnungsadresse|adresse de facturation|dirección de facturación|账单地址"),
];
#[rustfmt::skip]
const CUSTOMERS: &[(Field, &str)] = &[
    (Field::Id, "customer id|customer number|user id|id|kundennummer|kundennr|kunden nr|numéro client|n° client|id cliente|número de cliente|\
        客户编号|会员编号|会员号|codice cliente|顧客id|顧客番号|会員id|会員番号"),
    (Field::Marketing, "accepts email marketing|accepts marketing|email marketing|marketing|newsletter|subscribed|werbung|infolettre|boletín|\
        接受营销|订阅邮件|订阅|newsletter (0/1)|email subscriber status|consenso marketing|メルマガ|メールマガジン"),
    (Field::Status, "active (0/1)|active|is active|enabled|account status|status|aktiv|actif|activo|attivo|状态|会员状态|账号状态"),
    (Field::Blocked, "blocked|disabled|banned|gesperrt|bloqué|bloqueado|bloccato|黑名单|是否禁用"),
    (Field::Level, "level|customer level|customer group|groups (x,y,z...)|groups|group|group id|kundengruppe|groupe|groupes|grupo|gruppo|\
        会员等级|客户等级|会員ランク"),
    (Field::TaxExempt, "tax exempt|is vat exempt|vat exempt|steuerbefreit|免税"),
    (Field::SmsMarketing, "accepts sms marketing|sms marketing|短信营销"),
    (Field::Date, "created at|created|sign up|user registered|registered|date registered|customer since|kunde seit|registriert am|\
        date d'inscription|fecha de registro|fecha de alta|注册时间|注册日期|registration date|registration date (yyyy-mm-dd)|registration|\
        data di registrazione|data registrazione|登録日|登録日時"),
    (Field::Tags, "tags|schlagwörter|étiquettes|etiquetas|标签|タグ"),
    // Magento's customers with their addresses.
    (Field::Shipping(Part::FirstName), "_address_firstname"), (Field::Shipping(Part::LastName), "_address_lastname"),
    (Field::Shipping(Part::Company), "_address_company"), (Field::Shipping(Part::Phone), "_address_telephone"),
    (Field::Shipping(Part::Line1), "_address_street"), (Field::Shipping(Part::City), "_address_city"),
    (Field::Shipping(Part::Region), "_address_region"), (Field::Shipping(Part::PostalCode), "_address_postcode"),
    (Field::Shipping(Part::Country), "_address_country_id"),
    (Field::Shipping(Part::Line1), "address 1 street"),
    (Field::Shipping(Part::City), "address 1 city"),
    (Field::Shipping(Part::Region), "address 1 region|address 1 state region"),
    (Field::Shipping(Part::PostalCode), "address 1 zip|address 1 postal code"),
    (Field::Shipping(Part::Country), "address 1 country"),
];
#[rustfmt::skip]
const PARCELS: &[(Field, &str)] = &[
    (Field::OrderNo, "order number|order no|order #|order nr|order id|wc order id|bestellnummer|bestellnr|bestell nr|auftragsnummer|auftragsnr|\
        numéro de commande|n° de commande|n° commande|número de pedido|numero de pedido|nº de pedido|nº pedido|订单号|订单编号|お客様管理番号|\
        order|bestellung|commande|pedido|numero ordine|numero d'ordine|n ordine|n° ordine|id ordine|ordine|注文番号|受注番号|注文id"),
    (Field::TrackingNo, "tracking number|tracking numbers|tracking no|tracking #|tracking code|shipment tracking number|tracking|\
        sendungsnummer|paketnummer|trackingnummer|numéro de suivi|n° de suivi|número de seguimiento|numero de seguimiento|物流单号|快递单号|\
        运单号|伝票番号|numero di spedizione|numero spedizione|codice di tracciamento|codice tracking|lettera di vettura|追跡番号|送り状番号|お問い合わせ番号"),
    (Field::Carrier, "carrier|carriers|shipment carrier|courier|tracking company|shipping carrier|carrier name|carrier code|\
        shipping company|shipping provider|delivery company|courier name|versanddienstleister|versanddienst|versandunternehmen|\
        versandpartner|paketdienst|paketdienstleister|lieferdienst|zusteller|spedition|frachtführer|transporteur|nom du transporteur|\
        société de transport|livreur|transportista|empresa de transporte|agencia de transporte|empresa de envío|mensajería|paquetería|\
        物流公司|快递公司|承运商|承运公司|物流商|快递名称|配送業者|配送会社|運送会社|corriere|vettore"),
];
#[rustfmt::skip]
const ORDERS: &[(Field, &str)] = &[
    (Field::Date, "order date|created at|date created|date|bestelldatum|auftragsdatum|datum|date de commande|fecha del pedido|fecha de pedido|fecha|\
        下单时间|订单创建时间|创建时间|订单日期|下单日期|日期|sale date|data ordine|data dell'ordine|data|注文日時|注文日|受注日"),
    (Field::PaidAt, "paid at|paid date|date paid|bezahlt am|date de paiement|fecha de pago|付款时间|支付时间|订单付款时间|data pagamento|入金日"),
    (Field::ShippedAt, "fulfilled at|date fulfilled|shipped at|ship date|date shipped|versanddatum|date d'expédition|fecha de envío|发货时间|\
        data spedizione|data di spedizione|発送日|出荷日"),
    (Field::CancelledAt, "cancelled at|canceled at|storniert am|date d'annulation|fecha de cancelación|取消时间|data annullamento|キャンセル日"),
    (Field::Cancelled, "cancelled|canceled"),
    (Field::Currency, "currency|order currency"),
    (Field::Status, "order status|status|bestellstatus|statut|état|estado|订单状态|状态|stato ordine|stato|注文ステータス|対応状況|ステータス"),
    (Field::PaymentStatus, "financial status|payment status|zahlungsstatus|statut du paiement|estado del pago|支付状态|付款状态|\
        stato pagamento|stato del pagamento|入金状況|支払い状況"),
    (Field::ShippingStatus, "fulfillment status|fulfilment status|shipping status|versandstatus|statut de livraison|estado del envío|发货状态|\
        stato spedizione|発送状況|配送状況|出荷状況"),
    (Field::Sku, "lineitem sku|item sku"),
    (Field::Title, "lineitem name|item name|product name|商品标题|商品"),
    (Field::Quantity, "lineitem quantity|quantity|qty|quantity refund|menge|anzahl|quantité|quantite|cantidad|数量|购买数量|商品数量|\
        quantità|quantita|q tà|qtà|個数"),
    (Field::Price, "lineitem price|item cost|item price"),
    (Field::LineTotal, "line total|item total|positionssumme|total de la ligne|total de línea|小计|商品金额|totale riga|小計"),
    (Field::LineDiscount, "lineitem discount|line discount"),
    (Field::Discount, "cart discount amount|discount total|discount amount|order discount|discount|rabatt|remise|descuento|优惠金额|优惠|\
        sconto|値引き|値引額|割引額|割引"),
    (Field::ShippingFee, "order shipping amount|order shipping|shipping total|shipping fee|shipping cost|shipping|versandkosten|versand|\
        frais de port|frais de livraison|gastos de envío|envío|运费|邮费|spese di spedizione|spese spedizione|送料"),
    (Field::Tax, "order total tax amount|order tax|tax total|taxes|tax|vat|order tax amount|mwst|ust|steuer|tva|iva|impuestos|税额|税费|\
        order sales tax|sales tax|imposte|消費税|税額"),
    (Field::Total, "order total amount|order total|grand total|total amount|total|gesamtbetrag|gesamtsumme|gesamt|summe|betrag|total ttc|\
        montant total|montant|importe total|importe|实付金额|订单金额|总金额|买家实际支付金额|金额|amount|totale ordine|totale|importo|合計金額|請求金額|合計"),
    (Field::Refunded, "refunded amount|amount refunded|order refund amount|order refunded|refunded total|refunded|erstattet|remboursé|reembolsado|退款金额|\
        rimborsato|rimborso|返金額"),
    (Field::Coupons, "discount code|coupon code|coupons|coupon|gutschein|gutscheincode|code promo|cupón|优惠券|codice sconto|クーポンコード"),
    (Field::PaymentMethod, "payment method title|payment method|payment provider|zahlungsart|mode de paiement|forma de pago|método de pago|支付方式|\
        metodo di pagamento|支払方法|支払い方法|お支払い方法|決済方法"),
    (Field::PaymentReference, "payment reference|payment id|transaction id|transaktionsnummer|支付单号"),
    (Field::ShippingMethod, "shipping method title|shipping method|versandart|mode de livraison|método de envío|配送方式|\
        metodo di spedizione|配送方法"),
];
/// Names in Portuguese, Dutch, Polish, Korean and the Chinese of Taiwan, for customers and orders.
#[rustfmt::skip]
const MORE_SHARED: &[(Field, &str)] = &[
    (Field::Email, "endereço de e mail|e mailadres|emailadres|adres e mail|adres email|이메일|电子信箱|信箱"),
    (Field::Phone, "telefone|telemóvel|celular|telefoon|telefoonnummer|mobiel|numer telefonu|전화번호|휴대폰|휴대폰번호|연락처|行动电话"),
    (Field::Name, "nome completo|nome do cliente|klantnaam|klant|naam|imię i nazwisko|klient|이름|성명|고객명|주문자명|订购人"),
    (Field::FirstName, "primeiro nome|voornaam|imię|imie"),
    (Field::LastName, "apelido|sobrenome|achternaam|nazwisko"),
    (Field::Note, "observações|opmerking|uwagi|메모|비고"),
    (Field::Shipping(Part::Name), "destinatário|ontvanger|odbiorca|수령인|수취인명"),
];
#[rustfmt::skip]
const MORE_CUSTOMERS: &[(Field, &str)] = &[
    (Field::Id, "klantnummer|numer klienta|회원번호"),
    (Field::Marketing, "nieuwsbrief|이메일 수신동의|电子报"),
    (Field::Status, "ativo|actief|aktywny|상태"),
    (Field::Blocked, "geblokkeerd|zablokowany|차단"),
    (Field::Level, "klantgroep|grupa|회원등급"),
    (Field::Date, "data de registo|data de cadastro|registratiedatum|data rejestracji|가입일"),
];
#[rustfmt::skip]
const MORE_ORDERS: &[(Field, &str)] = &[
    (Field::OrderNo, "número da encomenda|número do pedido|ordernummer|numer zamówienia|nr zamówienia|주문번호"),
    (Field::TrackingNo, "código de rastreio|código de rastreamento|número de seguimento|track & trace|numer przesyłki|송장번호|운송장번호|托运单号"),
    (Field::Carrier, "transportadora|vervoerder|przewoźnik|kurier|택배사"),
    (Field::Date, "data da encomenda|data do pedido|besteldatum|orderdatum|data zamówienia|주문일시|주문일|주문일자|订购日期"),
    (Field::Status, "estado da encomenda|status do pedido|bestelstatus|status zamówienia|주문상태"),
    (Field::Quantity, "quantidade|aantal|ilość|수량"),
    (Field::Discount, "desconto|korting|rabat|할인금액"),
    (Field::ShippingFee, "portes|frete|verzendkosten|koszt dostawy|koszt wysyłki|배송비"),
    (Field::Tax, "imposto|btw|podatek|부가세"),
    (Field::Total, "valor total|totaal|totaalbedrag|wartość zamówienia|razem|총 결제금액|결제금액|합계|合计|总计"),
    (Field::Refunded, "terugbetaald|kwota zwrotu|환불금액"),
    (Field::PaymentMethod, "método de pagamento|forma de pagamento|betaalmethode|metoda płatności|결제수단|付款方式"),
];
#[rustfmt::skip]
const REVIEWS: &[(Field, &str)] = &[
    (Field::Rating, "rating|review rating|review score|stars|star rating|sterne|bewertung|étoiles|note sur 5|valoración|estrellas|valutazione|\
        stelle|classificação|estrelas|sterren|waardering|ocena|评分|星级|評価|평점|별점"),
    (Field::Review, "review|review text|review content|review body|body|content|comment|text|rezension|kommentar|avis|commentaire|reseña|\
        comentario|recensione|commento|comentário|avaliação|beoordeling|opinia|评价内容|评论|评价|レビュー|리뷰|후기"),
    (Field::ReviewTitle, "review title|title|headline|titel|titre|título|titolo|tytuł|标题|タイトル|제목"),
    (Field::Reply, "reply|response|antwort|réponse|respuesta|risposta|resposta|antwoord|odpowiedź|商家回复|回复|返信|답글"),
    (Field::Name, "nickname|display name|reviewer name|reviewer|author|author name|autor|auteur|autore|评价人|昵称|ニックネーム|작성자"),
    (Field::Email, "reviewer email|author email"),
    (Field::Date, "review date|date|created at|date created|datum|fecha|data|评价时间|日期|投稿日|작성일"),
    (Field::Product, "product handle|handle|slug"),
    (Field::Title, "product title|product name|product|produkt|produit|producto|prodotto|produto|商品名称|商品名|商品|상품명"),
    (Field::Sku, "product sku"),
    (Field::Status, "published|approved|status|state|状态"),
    (Field::Pictures, "picture urls|pictures|photo url|photos|images|image|img"),
];
/// Names of the code of a gift card that mean nothing else.
const CARD_CODES: &str = "gift card code|gift card number|gift card|geschenkkarte|carte cadeau|tarjeta regalo|carta regalo|\
    cartão presente|cadeaukaart|karta podarunkowa|礼品卡号|礼品卡|ギフトカード番号|기프트카드 번호";
#[rustfmt::skip]
const GIFT_CARDS: &[(Field, &str)] = &[
    (Field::CardCode, CARD_CODES),
    (Field::CardCode, "voucher code|card code|card number|code|gutscheincode|código|codice|kod|卡号|コード|코드"),
    (Field::Balance, "current balance|remaining balance|remaining|balance|guthaben|restguthaben|solde|saldo|余额|残高|잔액"),
    (Field::Expires, "expires on|expires at|expires|expiry|valid until|expiration date|expiry date|gültig bis|ablaufdatum|date d'expiration|\
        válido hasta|scadenza|validade|geldig tot|ważna do|有效期至|有效期限|有効期限|유효기간"),
    (Field::Email, "recipient email"),
    (Field::Status, "enabled|active|status|aktiv|actif|activo|attivo|ativo|actief|aktywna|状态|상태"),
    (Field::Blocked, "disabled|deactivated|blocked|gesperrt"),
    (Field::CancelledAt, "disabled at|deactivated at"),
];
#[rustfmt::skip]
const ADDRESS: &[(Part, &str)] = &[
    (Part::Name, "name|full name|nom|nombre|nome|氏名"),
    (Part::FirstName, "first name|vorname|prénom"),
    (Part::LastName, "last name|nachname|apellidos|cognome"),
    (Part::Company, "company|firma|société|entreprise|empresa|公司|azienda|ragione sociale|会社名|bedrijf|회사명"),
    (Part::Phone, "phone|telefon|téléphone|teléfono|telefono|電話番号"),
    (Part::Line1, "address1|address 1|address line 1|line1|address 1&2|street|street 1|address|straße|strasse|straße und hausnummer|anschrift|adresse|rue|\
        dirección|direccion|calle|详细地址|地址|indirizzo|住所|住所1|番地|morada|endereço|rua|adres|straat|ulica|주소"),
    (Part::HouseNumber, "house number|house no|house nr|housenumber|street number|street no|building number|hausnummer|hausnr|haus nr|\
        numéro de rue|n° de rue|numéro de voie|número de casa|número exterior|门牌号|门牌号码|门牌|numero civico|civico|n civico|huisnummer|numer domu|nr domu"),
    (Part::Line2, "address2|address 2|address line 2|line2|street 2|adresszusatz|complément d'adresse|住所2|建物名|complemento|상세주소"),
    (Part::District, "district|区县|区"),
    (Part::City, "city|town|ort|stadt|ville|ciudad|localidad|población|城市|市|città|citta|comune|località|市区町村|\
        cidade|localidade|plaats|woonplaats|miasto|miejscowość|县市"),
    (Part::Region, "province code|state code|province|state|region|bundesland|région|provincia|省份|省|prov|都道府県|provincie|województwo"),
    (Part::PostalCode, "zip|zip code|zipcode|postcode|postal code|plz|postleitzahl|code postal|código postal|codigo postal|邮编|邮政编码|\
        cap|郵便番号|cep|kod pocztowy|우편번호|邮递区号"),
    (Part::Country, "country code|country|country region|land|pays|país|pais|国家|country id|paese|nazione|国|kraj|국가"),
];
/// Names that mean the house number only after the column of a street. French ones can also be before it.
const NUMBERS: &str = "no|nr|nummer|número|numero|núm|num|nº|n°|numéro|hausnummer|house number";
const FRENCH_NUMBERS: &str = "nº|n°|numéro";
/// In English it names a carrier or a channel, so it counts only as a whole name, and beside other parts of an address.
const ITALIAN_STREET: &str = "via";
/// Words before or after the part of an address.
const SHIPPING: &str = "shipping|default address|delivery|ship to|ship|lieferung|livraison|envío|spedizione|di spedizione|お届け先|配送先|送付先";
const BILLING: &str = "billing|bill to|rechnung|facturation|facturación|fatturazione|di fatturazione|請求先|注文者";
/// Names of the number of an order that catalogues use for the number of an article.
const UNCERTAIN_NUMBERS: &str = "bestellnummer|bestellnr|bestell nr|order|bestellung|commande|pedido|ordine|注文番号";
/// Common carriers whose parcels are not tracked.
const OTHER_CARRIERS: &str = "hermes|evri|royal mail|parcelforce|tnt|deutsche post|postnl|bpost|colissimo|chronopost|la poste|\
    mondial relay|correos|seur|mrw|canada post|australia post|yamato|sagawa|japan post|ヤマト運輸|佐川急便|日本郵便|brt|sda|poste italiane";
/// The rank of a name that is used only if no other column has its field.
const LAST_RANK: usize = 1_000;

type Vocabulary = HashMap<String, (Field, usize)>;

static OF_CUSTOMERS: LazyLock<Vocabulary> =
    LazyLock::new(|| vocabulary(&[CUSTOMERS, SHARED, MORE_CUSTOMERS, MORE_SHARED], &[]));
static OF_ORDERS: LazyLock<Vocabulary> = LazyLock::new(|| {
    vocabulary(
        &[PARCELS, ORDERS, SHARED, MORE_ORDERS, MORE_SHARED],
        &[Field::Sku, Field::Title, Field::Price, Field::Currency],
    )
});
static OF_REVIEWS: LazyLock<Vocabulary> = LazyLock::new(|| vocabulary(&[REVIEWS, SHARED, MORE_SHARED], &[Field::Sku]));
static OF_GIFT_CARDS: LazyLock<Vocabulary> =
    LazyLock::new(|| vocabulary(&[GIFT_CARDS, SHARED, MORE_SHARED], &[Field::Currency]));

fn vocabulary_of(mode: TableMode) -> &'static Vocabulary {
    match mode {
        TableMode::Customers => &OF_CUSTOMERS,
        TableMode::Reviews => &OF_REVIEWS,
        TableMode::GiftCards => &OF_GIFT_CARDS,
        TableMode::Products | TableMode::Changes | TableMode::Orders | TableMode::Tracking => &OF_ORDERS,
    }
}

/// `goods` are fields that also have the names that they have in tables of goods.
fn vocabulary(lists: &[&[(Field, &str)]], goods: &[Field]) -> Vocabulary {
    let mut known = Vocabulary::new();
    let mut add = |name: &str, field: Field| {
        let rank = known.len();
        known.entry(words(name)).or_insert((field, rank));
        known.entry(words(&in_simplified(name.to_owned()))).or_insert((field, rank));
    };
    for (field, names) in lists.iter().copied().flatten() {
        names.split('|').for_each(|name| add(name, *field));
    }
    for (part, names) in ADDRESS {
        for (sides, field) in [(SHIPPING, Field::Shipping(*part)), (BILLING, Field::Billing(*part))] {
            for (name, side) in names.split('|').flat_map(|name| sides.split('|').map(move |side| (name, side))) {
                add(&format!("{side} {name}"), field);
                add(&format!("{name} {side}"), field);
                if !side.starts_with(char::is_lowercase) {
                    add(&format!("{side}{name}"), field);
                }
            }
        }
        names.split('|').for_each(|name| add(name, Field::Shipping(*part)));
    }
    add(ITALIAN_STREET, Field::Shipping(Part::Line1));
    for field in goods {
        field.usual_names().for_each(|name| add(name, *field));
    }
    known
}

fn words(key: &str) -> String {
    let words = key.split([' ', '_', '-', '.', '(', ')', ':', '/']).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join(" ")
}

/// The export of a program.
#[derive(Debug)]
pub struct RecordFormat {
    pub name: &'static str,
    pub title: &'static str,
    pub mode: TableMode,
    /// Columns that all its files have.
    signature: &'static [&'static str],
    /// Names that mean something else than usual.
    own_names: &'static [(&'static str, Field)],
    /// Whether amounts always have a decimal point.
    pub has_points: bool,
}

const fn format(
    name: &'static str,
    title: &'static str,
    mode: TableMode,
    signature: &'static [&'static str],
) -> RecordFormat {
    RecordFormat { name, title, mode, signature, own_names: &[], has_points: false }
}

/// The name of Agora's export of past orders.
pub const OWN_PAST_ORDERS: &str = "agora_past_orders";
pub const PAYMENT_KEPT: &str = "payment_kept";
/// The name of Agora's export of customers.
pub const OWN_CUSTOMERS: &str = "agora_customers";

#[rustfmt::skip]
static FORMATS: [RecordFormat; 11] = [
    RecordFormat {
        own_names: &[("name", Field::OrderNo), ("id", Field::Id)],
        has_points: true,
        ..format("shopify_orders", "Shopify orders", TableMode::Orders, &["name", "lineitem name", "financial status"])
    },
    RecordFormat {
        own_names: &[("name", Field::Title)],
        ..format("woocommerce_orders", "WooCommerce orders", TableMode::Orders, &["order number", "order total amount"])
    },
    RecordFormat {
        own_names: &[("name", Field::Title), ("phone", Field::Shipping(Part::Phone))],
        has_points: true,
        ..format("agora_orders", "Agora orders", TableMode::Orders, &["order_no", "customer_id", "sku_code", "line_total", "order_total"])
    },
    RecordFormat {
        own_names: &[("name", Field::Title), ("phone", Field::Shipping(Part::Phone)), ("source", Field::Source)],
        has_points: true,
        ..format(OWN_PAST_ORDERS, "Agora past orders", TableMode::Orders, &["source", "order_no", "cancelled", "sku_code", "order_total"])
    },
    // WebToffee's plugin. Its `customer_email` is empty for guests, so `billing_email` is preferred.
    RecordFormat {
        own_names: &[("order_id", Field::Id), ("order_currency", Field::Currency), ("customer_email", Field::Email),
            ("refund_items", Field::Refunded), ("coupon_items", Field::Coupons)],
        has_points: true,
        ..format("woocommerce_orders", "WooCommerce orders", TableMode::Orders, &["order_number", "order_total", "line_item_1"])
    },
    format("shopify_customers", "Shopify customers", TableMode::Customers, &["first name", "accepts email marketing", "tax exempt"]),
    format("shopify_customers", "Shopify customers", TableMode::Customers, &["first name", "accepts marketing", "tax exempt"]),
    format("woocommerce_customers", "WooCommerce customers", TableMode::Customers, &["username", "last active", "sign up", "email"]),
    format("wordpress_users", "WordPress users", TableMode::Customers, &["user_login", "user_email"]),
    format("wordpress_users", "WordPress users", TableMode::Customers, &["user_registered", "user_email"]),
    RecordFormat {
        // PrestaShop has a date in the column of this name.
        own_names: &[("registration", Field::Ignore)],
        ..format(OWN_CUSTOMERS, "Agora customers", TableMode::Customers, &["customer_id", "spent", "wallet", "last_order_at"])
    },
];

impl RecordFormat {
    pub fn of(columns: &Columns) -> Option<&'static Self> {
        FORMATS.iter().find(|format| columns.has_all(format.signature))
    }
}

/// Returns the columns with a usual name in a table of this mode, each with its field. Preferred ones
/// come first.
pub fn named(columns: &Columns, mode: TableMode) -> Vec<(ColumnIndex, Field)> {
    let known = vocabulary_of(mode);
    let own_names = RecordFormat::of(columns).map_or(&[][..], |format| format.own_names);
    let find = |at: ColumnIndex| {
        let key = columns.key(at);
        let own = own_names.iter().find(|(name, _)| *name == key).map(|(_, field)| (*field, usize::MAX));
        let name = words(key);
        // `Total (EUR)`, `Betrag in €`
        let bare = || {
            let (base, _) = name.rsplit_once(' ').filter(|_| currency_in(key).is_some())?;
            let (field, rank) = known.get(base.trim_end_matches(" in").trim_end_matches(" en"))?;
            Some((*field, rank + LAST_RANK))
        };
        let (field, rank) =
            own.or_else(|| house_number(known, columns, at)).or_else(|| known.get(&name).copied()).or_else(bare)?;
        (field != Field::Ignore && mode.imports(field)).then_some((rank, at, field))
    };
    let mut found: Vec<_> = (0..columns.len()).filter_map(find).collect();
    if found.iter().filter(|(.., field)| matches!(field, Field::Shipping(_))).count() == 1 {
        found.retain(|(_, at, _)| columns.key(*at) != ITALIAN_STREET);
    }
    found.sort_by_key(|&(rank, at, _)| (rank, at));
    found.into_iter().map(|(_, at, field)| (at, field)).collect()
}

/// Returns the field and the rank of a column such as `No.` beside that of a street.
fn house_number(known: &Vocabulary, columns: &Columns, at: ColumnIndex) -> Option<(Field, usize)> {
    let (name, before) = (words(columns.key(at)), at.checked_sub(1)?);
    let is_in = |names: &str| names.split('|').any(|known| known == name);
    // After `Address`, a `Number` can be that of a telephone.
    let is_after = is_in(NUMBERS) || name == "number" && columns.key(before).contains("street");
    let streets = [is_after.then_some(before), is_in(FRENCH_NUMBERS).then_some(at + 1)];
    streets.into_iter().flatten().find_map(|street| {
        let (field, _) = known.get(&words(columns.key(street)))?;
        let sides: [fn(Part) -> Field; 2] = [Field::Shipping, Field::Billing];
        sides.into_iter().find(|side| side(Part::Line1) == *field).map(|side| (side(Part::HouseNumber), usize::MAX))
    })
}

/// Returns the field that a word in an unusual name suggests, such as `buyer_mail`.
pub fn suggested(key: &str, mode: TableMode) -> Option<Field> {
    let known = vocabulary_of(mode);
    let name = words(key);
    let fields: Vec<Field> = name.split(' ').filter_map(|word| Some(known.get(word)?.0)).collect();
    // `order_placed_date` is a date, not the number of the order.
    let wanted =
        [Field::Email, Field::Phone, Field::TrackingNo, Field::Carrier, Field::Date, Field::Total, Field::OrderNo];
    wanted.into_iter().find(|field| fields.contains(field) && mode.imports(*field))
}

/// Returns whether a cell names a carrier, or one of its services such as `DHL Paket`.
pub fn is_carrier(cell: &str) -> bool {
    let names = [cell, cell.split(' ').next().unwrap_or_default()];
    let mut codes = names.into_iter().filter_map(|name| name.parse::<CarrierCode>().ok());
    codes.any(|code| code.known().is_some() || OTHER_CARRIERS.split('|').any(|other| other == code.as_str()))
}

/// Returns whether a column can only have the codes of gift cards.
pub fn is_card_code(key: &str) -> bool {
    let name = words(key);
    CARD_CODES.split('|').any(|known| known == name)
}

/// Returns whether the column with the number of an order could also be one of a catalogue.
pub fn is_uncertain_number(key: &str) -> bool {
    let name = words(key);
    UNCERTAIN_NUMBERS.split('|').any(|known| known == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_keep_their_field_in_simplified_characters() {
        for known in TableMode::ALL.map(vocabulary_of) {
            for (name, (field, _)) in known {
                assert_eq!(known[&in_simplified(name.clone())].0, *field, "{name}");
            }
        }
    }
}
