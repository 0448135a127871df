//! The fixed texts of papers, and their dates. All but the English and Chinese ones were translated by a language model.

use agora_domain::shop::ShopLanguage;

/// A text in the order of [`ShopLanguage::ALL`].
#[derive(Clone, Copy)]
pub struct Word([&'static str; ShopLanguage::ALL.len()]);

impl Word {
    pub fn of(self, language: ShopLanguage) -> &'static str {
        self.0[language as usize]
    }
}

pub const PACKING_SLIP: Word =
    Word(["Packing slip", "装箱单", "Lieferschein", "Bon de livraison", "Albarán", "納品書"]);
pub const ORDER: Word = Word(["Order", "订单", "Bestellung", "Commande", "Pedido", "注文番号"]);
pub const PARCEL: Word = Word(["Parcel", "包裹", "Paket", "Colis", "Paquete", "荷物"]);
pub const TO: Word = Word(["To", "收件人", "Empfänger", "Destinataire", "Destinatario", "お届け先"]);
pub const FROM: Word = Word(["From", "寄件人", "Absender", "Expéditeur", "Remitente", "発送元"]);
pub const QUANTITY: Word = Word(["Quantity", "数量", "Menge", "Quantité", "Cantidad", "数量"]);
pub const ITEM: Word = Word(["Item", "商品", "Artikel", "Article", "Artículo", "商品"]);
pub const NOTE: Word = Word([
    "Buyer's note",
    "买家留言",
    "Anmerkung zur Bestellung",
    "Note du client",
    "Nota del cliente",
    "お客様からの備考",
]);
pub const PICKING_LIST: Word =
    Word(["Picking list", "拣货单", "Pickliste", "Liste de prélèvement", "Lista de preparación", "ピッキングリスト"]);
pub const BACKORDER: Word =
    Word(["Backorder", "缺货预订", "Rückstand", "Reliquat", "Pendiente de existencias", "入荷待ち"]);
pub const NOTHING_TO_SHIP: Word = Word([
    "Nothing to ship",
    "无待发商品",
    "Nichts zu versenden",
    "Rien à expédier",
    "Nada que enviar",
    "出荷対象なし",
]);
pub const TOTAL: Word = Word([
    "Total in this parcel",
    "本包裹合计",
    "Insgesamt in diesem Paket",
    "Total dans ce colis",
    "Total en este paquete",
    "この荷物の合計",
]);
pub const SHOP_DELIVERY: Word =
    Word(["Shop delivery", "商家配送", "Eigene Zustellung", "Livraison par la boutique", "Entrega propia", "自社配送"]);
pub const COLLECTED: Word =
    Word(["Collected in person", "到店自提", "Selbstabholung", "Retrait sur place", "Recogida en persona", "店頭受取"]);
pub const CASH_ON_DELIVERY: Word =
    Word(["Cash on delivery", "代收货款", "Nachnahme", "Contre-remboursement", "Contra reembolso", "代金引換"]);
pub const GAPS: Word = Word([
    "? = not printable. Copy it from the order.",
    "? 处的字符无法打印，请对照订单补写。",
    "? = nicht druckbar. Aus der Bestellung ergänzen.",
    "? = non imprimable. À recopier de la commande.",
    "? = no imprimible. Cópialo del pedido.",
    "? は印刷できない文字です。注文から転記してください。",
]);

/// Takes a day such as `2026-11-20`. English keeps that form, because its countries differ in the order.
pub fn local_day(text: &str, language: ShopLanguage) -> String {
    let parts: Vec<&str> = text.split('-').collect();
    let [year, month, day] = parts[..] else { return text.to_owned() };
    match language {
        ShopLanguage::English => text.to_owned(),
        ShopLanguage::German => format!("{day}.{month}.{year}"),
        ShopLanguage::French | ShopLanguage::Spanish => format!("{day}/{month}/{year}"),
        ShopLanguage::Chinese | ShopLanguage::Japanese => format!("{year}年{month}月{day}日"),
    }
}
