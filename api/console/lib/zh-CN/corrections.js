// Simplified Chinese for corrections of orders.

export default {
  'Remove items': '移除商品',
  'They are not shipped and not charged. The other items keep their prices.': '所选商品不再发货，也不再收款。其余商品价格不变。',
  'To remove all items, cancel the order.': '如需移除全部商品，请取消订单。',
  'Items removed': '商品已移除',
  'Waive the shipping fee': '免除运费',
  'No longer charged': '已减免',
  'New total': '减免后合计',
  'Charged for a gift that is no longer earned': '不再满足赠送条件，赠品需计价',
  '{n} unpaid order keeps its old price for {name}.|{n} unpaid orders keep their old price for {name}.':
    '{n} 笔未付款订单中的“{name}”仍按原价结算。',
  'Show orders': '查看订单',
  '{n} removed': '已移除 {n} 件',
  '{what}: pack {left}': '{what}，应发 {left} 件',
  'Partly paid': '部分付款',
  'Amount due lowered': '应付金额已调低',
  'This payment is already recorded. For a further one, enter another reference.':
    '这笔款项已登记。如是另一笔，请填写不同的凭证号。',
  'Amount received': '实收金额',
  '{amount} is due. If less has arrived, the rest stays due.': '应收 {amount}。如实收较少，余款仍为待付。',
  'Keep the price even if shipping or tax differ there': '即使运费或税费不同，也保持原价',
  'The buyer pays no more and no less, and the tax stays as it was calculated.':
    '买家无需补差价，也不退差价；税额保持原计算结果。',
  'Closes the order without the money that is still due. Unshipped items are released; shipped ones are not put back.':
    '关闭订单并放弃未收款项。未发货商品释放库存，已发货商品不回库。',
  '{amount} is due. Check the amount that has arrived.': '应收 {amount}，请核对实收金额。',
  'Shipping or tax differ there. Keep the price, use “Edit order” before payment, or place a new order.':
    '该地址的运费或税费不同。请选择保持原价，或在付款前使用“修改订单”，或重新下单。',
  'After all requests for this order, the kept items may not have earned its discount, special price or free shipping.':
    '计入本单的全部售后申请后，买家保留的商品可能不符合优惠、特价或包邮的条件。',
  'If this is an unpaid parcel that was not delivered, its items are no longer charged.':
    '如果这是未付款且未签收的包裹，其中的商品将不再计费。',
  'This refund includes the deposit. To keep it, reject the request and cancel the order.':
    '此退款包含定金。如需保留定金，请拒绝申请并取消订单。',
  'The address of order {no} has just changed. Close this dialog, check the label, and ship again.':
    '订单 {no} 的收货地址刚刚变更。请关闭此窗口，核对面单后重新发货。',
  'Already refunded': '此前已退款',
  'for all ordered units of these items together': '（这些商品全部订购件数的合计）',
  'The items are no longer charged. If the buyer has paid for them, confirm the order’s payment and refund them instead.':
    '这些商品将不再收款。如买家已付款，请先确认订单收款，再办理退款。',
  'Promise a return period from the day of delivery': '承诺自签收之日起的退货期',
  'Return period': '退货期',
  'It applies even if the order is closed automatically before then.': '即使订单提前自动关闭，退货期仍然有效。',
  'A person decides every refund for shipped items that the buyer keeps': '已发货商品的仅退款申请一律人工审核',
  'Always keep the deposit': '定金一律不退',
  'You also keep it if the buyer pays the balance and then cancels.': '买家付清尾款后取消订单，定金也不退。',
  'The buyer may keep {gifts} for free': '买家可免费保留{gifts}',
  'To withhold its value instead, refund by item without it.': '如需扣除赠品价值，请按商品退款且不选赠品。',
  'Gifts kept for free': '免费保留的赠品',
  'Cash before the last parcel needs its amount': '未发完货时确认代收款须填写金额',
  'Some items have not been shipped. What you confirm for them now, the carrier will not collect.':
    '部分商品尚未发货。现在为它们确认的金额，快递将不再代收。',
};
