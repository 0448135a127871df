//! The status of a past order, from the words for the order, its payment and its shipment.

use agora_domain::buyers::{PastPaymentStatus as Payment, PastShippingStatus as Shipping};

use crate::{
    contacts::FieldRow, fields::ColumnField, problem::ProblemCode, records::ImportedStatus as Status,
    table::in_simplified,
};

#[rustfmt::skip]
const OF_ORDERS: [(Status, &str); 6] = [
    (Status::Created, "created|pending|pending payment|unpaid|open|new|on hold|paying|confirmed|deposit paid|awaiting balance|offen|unbezahlt|\
        not paid|nicht bezahlt|non payé|non payée|impayé|impayée|no pagado|\
        zahlung ausstehend|in wartestellung|en attente|attente paiement|pendiente|pendiente de pago|en espera|待付款|未付款|未支付|等待买家付款|\
        in attesa|in attesa di pagamento|in sospeso|non pagato|新規受付|入金待ち|未入金|\
        pendente|pagamento pendente|in afwachting|wachtend op betaling|oczekuje na płatność|nieopłacone|입금대기|결제대기"),
    (Status::Paid, "paid|processing|partially refunded|partially shipped|bezahlt|in bearbeitung|payé|payée|en cours|pagado|procesando|已付款|\
        已支付|待发货|处理中|买家已付款，等待卖家发货|pagato|in lavorazione|入金済み|入金済|支払い済み|発送待ち|\
        待出货|pago|processando|em processamento|betaald|in behandeling|opłacone|w trakcie realizacji|결제완료|배송준비중"),
    (Status::Shipped, "shipped|fulfilled|delivered|versendet|versandt|geliefert|zugestellt|expédié|expédiée|livré|livrée|enviado|entregado|\
        已发货|待收货|已签收|卖家已发货，等待买家确认|spedito|consegnato|evaso|発送済み|発送済|出荷済み|出荷済|配達完了|\
        已出货|enviada|entregue|verzonden|geleverd|wysłane|dostarczone|배송중|배송완료"),
    (Status::Completed, "completed|complete|closed|abgeschlossen|fertiggestellt|terminé|terminée|completado|已完成|交易成功|completato|完了|\
        concluído|concluída|afgerond|voltooid|zrealizowane|구매확정"),
    (Status::Cancelled, "cancelled|canceled|voided|failed|storniert|fehlgeschlagen|annulé|annulée|échoué|échouée|cancelado|fallido|已取消|\
        已关闭|交易关闭|annullato|fallito|キャンセル|キャンセル済み|注文取消し|cancelada|geannuleerd|mislukt|anulowane|취소|주문취소"),
    (Status::Refunded, "refunded|refunding|erstattet|rückerstattet|remboursé|remboursée|reembolsado|已退款|rimborsato|返金済み|返金済|\
        reembolsada|terugbetaald|zwrócone|환불완료"),
];
const NOT_SHIPPED: &str = "unfulfilled|unshipped|not shipped|pending|restocked|offen|nicht versendet|non expédié|no enviado|未发货|待发货|\
        non spedito|da spedire|未発送|未出荷|発送待ち|未出货|待出货";
const PARTLY_SHIPPED: &str =
    "partially shipped|partially fulfilled|partial|teilweise versendet|部分发货|parzialmente spedito|一部発送";
const PARTLY_PAID: &str =
    "partially paid|deposit paid|awaiting balance|teilweise bezahlt|部分付款|parzialmente pagato|一部入金";

pub struct Statuses {
    pub order: Status,
    pub payment: Payment,
    pub shipping: Shipping,
    pub is_cancelled: bool,
    /// Whether the row has no word for any status.
    pub is_assumed: bool,
}

fn is_among(words: &str, word: &str) -> bool {
    words.split('|').any(|known| known == word)
}

fn word(row: &FieldRow<'_>, field: ColumnField) -> String {
    // WooCommerce stores `wc-on-hold`.
    in_simplified(row.raw(field).to_lowercase().trim_start_matches("wc-").replace(['_', '-'], " "))
}

fn meaning(word: &str) -> Option<Status> {
    OF_ORDERS.iter().find(|(_, words)| is_among(words, word)).map(|(status, _)| *status)
}

fn payment_of(word: &str) -> Option<Payment> {
    Some(match word {
        "unknown" => Payment::Unknown,
        "partially refunded" => Payment::PartiallyRefunded,
        _ if is_among(PARTLY_PAID, word) => Payment::PartiallyPaid,
        _ => match meaning(word)? {
            Status::Created | Status::Cancelled => Payment::Unpaid,
            Status::Paid | Status::Completed => Payment::Paid,
            Status::Refunded => Payment::Refunded,
            Status::Shipped => return None,
        },
    })
}

fn shipping_of(word: &str) -> Option<Shipping> {
    match word {
        "unknown" => Some(Shipping::Unknown),
        _ if is_among(NOT_SHIPPED, word) => Some(Shipping::Unshipped),
        _ if is_among(PARTLY_SHIPPED, word) => Some(Shipping::PartiallyShipped),
        _ => matches!(meaning(word)?, Status::Shipped | Status::Completed).then_some(Shipping::Shipped),
    }
}

/// Returns the statuses of the order in a row. An order of which nothing is said is completed. Payment
/// and shipment follow from the dates and the status of the order only if they have no word of their own.
pub fn order_status(row: &mut FieldRow<'_>, [is_paid, is_shipped, has_cancel_date]: [bool; 3]) -> Statuses {
    let fields = [ColumnField::Status, ColumnField::PaymentStatus, ColumnField::ShippingStatus];
    let [order, payment, shipping] = fields.map(|field| word(row, field));
    let is_cancelled = row.shelf.flag(&row.cells, row.fields.find(ColumnField::Cancelled)).unwrap_or(has_cancel_date);
    let is_assumed = order.is_empty() && payment.is_empty() && shipping.is_empty();
    let (of_order, stated_payment, stated_shipping) = (meaning(&order), payment_of(&payment), shipping_of(&shipping));
    let of_shipping = (stated_shipping == Some(Shipping::Shipped)).then_some(Status::Shipped);
    // A completed payment is not a completed order.
    let of_payment = meaning(&payment).map(|status| if status == Status::Completed { Status::Paid } else { status });
    let status = match of_order {
        _ if is_cancelled && of_payment != Some(Status::Refunded) => Status::Cancelled,
        Some(Status::Cancelled) => Status::Cancelled,
        _ if is_assumed
            && !is_shipped
            && row.fields.has(ColumnField::PaidAt)
            && row.raw(ColumnField::PaidAt).is_empty() =>
        {
            let message = "the order has neither a status nor a time of payment: it counts as not paid";
            row.change(ColumnField::PaidAt, ProblemCode::MissingValue, message);
            Status::Created
        }
        _ if is_assumed => Status::Completed,
        _ => of_order.max(of_payment).max(of_shipping).unwrap_or(Status::Created),
    };
    let payment_status = stated_payment.unwrap_or(match of_order.unwrap_or(status) {
        Status::Refunded => Payment::Refunded,
        _ if is_among(PARTLY_PAID, &order) => Payment::PartiallyPaid,
        _ if order == "partially refunded" => Payment::PartiallyRefunded,
        _ if is_paid => Payment::Paid,
        Status::Paid | Status::Completed => Payment::Paid,
        Status::Created => Payment::Unpaid,
        Status::Shipped | Status::Cancelled => Payment::Unknown,
    });
    let shipping_status = stated_shipping.unwrap_or(match status {
        _ if is_among(PARTLY_SHIPPED, &order) => Shipping::PartiallyShipped,
        _ if is_shipped => Shipping::Shipped,
        // Shops also close the orders that were never paid.
        _ if order == "closed" && payment_status == Payment::Unpaid => Shipping::Unknown,
        Status::Shipped | Status::Completed => Shipping::Shipped,
        Status::Created | Status::Paid => Shipping::Unshipped,
        Status::Cancelled | Status::Refunded => Shipping::Unknown,
    });
    let is_unknown = [
        !order.is_empty() && of_order.is_none(),
        !payment.is_empty() && stated_payment.is_none() && of_order.is_none(),
        !shipping.is_empty() && stated_shipping.is_none(),
    ];
    for (field, _) in fields.into_iter().zip(is_unknown).filter(|(_, is_unknown)| *is_unknown) {
        let used = match status {
            Status::Created => "not paid",
            Status::Paid => "paid",
            Status::Shipped => "shipped",
            Status::Completed => "completed",
            Status::Cancelled => "cancelled",
            Status::Refunded => "refunded",
        };
        row.change(field, ProblemCode::UnknownWord, format!("Agora has no such status: the order counts as {used}"));
    }
    let is_cancelled = is_cancelled || status == Status::Cancelled;
    Statuses { order: status, payment: payment_status, shipping: shipping_status, is_cancelled, is_assumed }
}
