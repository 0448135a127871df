//! The status of a past order, from the words for the order, its payment and its shipment.

use crate::{contacts::FieldRow, fields::ColumnField, problem::ProblemCode, records::ImportedStatus as Status};

#[rustfmt::skip]
const OF_ORDERS: [(Status, &str); 6] = [
    (Status::Created, "created|pending|pending payment|unpaid|open|new|on hold|paying|confirmed|deposit paid|awaiting balance|offen|unbezahlt|\
        zahlung ausstehend|in wartestellung|en attente|attente paiement|pendiente|pendiente de pago|en espera|待付款|未付款|未支付|等待买家付款"),
    (Status::Paid, "paid|processing|partially refunded|partially shipped|bezahlt|in bearbeitung|payé|payée|en cours|pagado|procesando|已付款|\
        已支付|待发货|处理中|买家已付款，等待卖家发货"),
    (Status::Shipped, "shipped|fulfilled|delivered|versendet|versandt|geliefert|zugestellt|expédié|expédiée|livré|livrée|enviado|entregado|\
        已发货|待收货|已签收|卖家已发货，等待买家确认"),
    (Status::Completed, "completed|complete|closed|abgeschlossen|fertiggestellt|terminé|terminée|completado|已完成|交易成功"),
    (Status::Cancelled, "cancelled|canceled|voided|failed|storniert|fehlgeschlagen|annulé|annulée|échoué|échouée|cancelado|fallido|已取消|\
        已关闭|交易关闭"),
    (Status::Refunded, "refunded|refunding|erstattet|rückerstattet|remboursé|remboursée|reembolsado|已退款"),
];
const NOT_SHIPPED: &str =
    "unfulfilled|unshipped|not shipped|pending|restocked|offen|nicht versendet|non expédié|no enviado|未发货|待发货";

fn word(row: &FieldRow<'_>, field: ColumnField) -> String {
    // WooCommerce stores `wc-on-hold`.
    row.raw(field).to_lowercase().trim_start_matches("wc-").replace(['_', '-'], " ")
}

fn meaning(word: &str) -> Option<Status> {
    OF_ORDERS.iter().find(|(_, words)| words.split('|').any(|known| known == word)).map(|(status, _)| *status)
}

/// Returns the status of the order in a row. An order of which nothing is said is completed.
pub fn order_status(row: &mut FieldRow<'_>, is_cancelled: bool) -> Status {
    let fields = [ColumnField::Status, ColumnField::PaymentStatus, ColumnField::ShippingStatus];
    let [order, payment, shipping] = fields.map(|field| word(row, field));
    let is_unshipped = NOT_SHIPPED.split('|').any(|known| known == shipping);
    let of_shipping = meaning(&shipping).filter(|status| matches!(status, Status::Shipped | Status::Completed));
    // A completed payment is not a completed order.
    let of_payment = meaning(&payment).map(|status| if status == Status::Completed { Status::Paid } else { status });
    let status = match meaning(&order) {
        _ if is_cancelled && of_payment != Some(Status::Refunded) => Status::Cancelled,
        Some(Status::Cancelled) => Status::Cancelled,
        None if order.is_empty() && payment.is_empty() && shipping.is_empty() => Status::Completed,
        of_order => of_order.max(of_payment).max(of_shipping).unwrap_or(Status::Created),
    };
    let is_unknown = [
        !order.is_empty() && meaning(&order).is_none(),
        !payment.is_empty() && of_payment.is_none() && meaning(&order).is_none(),
        !shipping.is_empty() && of_shipping.is_none() && !is_unshipped,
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
    status
}
