// Simplified Chinese for disputes, refunds at a provider, losses and test payments.

export default {
  'This order was disputed, or refunded at its provider: check what the buyer has got back.':
    '该订单有争议或渠道侧退款，请核对买家已取回的金额。',
  'Another recent order of this buyer was disputed, or refunded at its provider.':
    '该买家近期另有订单发生争议，或已在支付渠道退款。',
  Loss: '损失',
  Purchases: '交易',
  'Last change': '最近变动',
  'Goods gone': '未收回的商品',
  'Discount kept': '保留的优惠',
  '{n} of {total} purchases': '{total} 笔交易中的 {n} 笔',
  'No losses in this period': '这段时间没有损失',
  'A purchase appears on the day of its last refund, case, reduction or dispute.':
    '交易按最近一次退款、售后、减免或争议的日期列出。',
  'Goods that are gone, less their discount and what was paid.': '未收回商品的原价减去其优惠和已付金额。',
  'There are too many orders to include all of them. A shorter period may help.': '订单过多，未能全部计入。可尝试缩短时间范围。',
  'Price list: {name}': '价目表：{name}',
  'Coupon: {name}': '优惠券：{name}',
  'Offers applied': '所用优惠',
  'Before discounts': '优惠前金额',
  Savings: '优惠金额',
  'units priced 0: {n}': '标价为 0 的商品：{n} 件',
  'No discounts in this period': '这段时间没有优惠',
  'Savings by price lists, promotions, coupons, gifts and bundles.': '通过价目表、促销、优惠券、赠品和组合商品获得的优惠。',
  Dispute: '争议',
  'Refund at the provider': '支付渠道退款',
  'Respond by {time}.': '请在 {time} 前回复。',
  'The provider shows a refund, but not its amount. Look it up there. You can book it from the day’s statement.':
    '支付渠道显示有退款，但未提供金额。请到渠道后台查询，之后可根据当日账单入账。',
  'This refund was made at the provider, and is booked. Check that it was meant, and what is still to be shipped.':
    '这笔退款在支付渠道发起，已入账。请确认退款无误，并核对还需发哪些货。',
  'This refund was made at the provider. It doesn’t fit what is left of the order, so it is booked as a loss.':
    '这笔退款在支付渠道发起，无法计入订单，已记为损失。',
  'This refund did not reach the buyer. Check the order for a refund that you still owe.':
    '这笔退款未到达买家账户。请查看订单中是否还有待付的退款。',
  'The buyer’s bank is asking about this payment. Respond at the provider, or refund the order.':
    '买家的银行正在调查这笔付款。请在支付渠道回复，或为订单退款。',
  'The bank has closed its inquiry. If the order is on hold, you can release it.': '银行已结束调查。如订单已挂起，现在可以恢复。',
  'The buyer disputes this payment, and the provider withholds the money. Send your evidence there. The order can’t be refunded until the dispute is decided.':
    '买家对这笔付款提出争议，款项已被支付渠道扣留。请在渠道后台提交证据。结果出来前订单不能退款。',
  'The bank has returned the money to the buyer. Do not refund it again.': '银行已将款项退还买家，请勿重复退款。',
  'The bank has revised its decision, and the money is back. Check the order for a hold, or a refund that you still owe.':
    '银行已改判，款项已退回。请检查订单是否被挂起，或仍有应退的款项。',
  'The money is back. If the order is on hold, you can release it.': '款项已退回。如订单已挂起，现在可以恢复。',
  '{amount} of this lost dispute has come back, and the buyer may be owed a part of it. Compare what the buyer has paid and got back with the goods that they keep, including replacements. Decide open cases and refunds first. Pay the rest by a refund, a credit to the wallet or a transfer, then mark this as reviewed.':
    '这笔败诉争议已退回 {amount}，其中可能有一部分应退给买家。请将买家的已付和已退金额与其保留的商品（含换货）核对。先处理未结的售后和退款，再通过退款、钱包入账或转账补足差额，然后标记为已审核。',
  '{amount} has come back to you. The bank has returned the rest to the buyer.': '{amount} 已退回给您，其余款项银行已退还买家。',
  'The money is back, but the buyer is still waiting for a refund.': '款项已退回，但买家仍在等待退款。',
  'You owe the buyer {amount}, because the money of a won dispute has come back to you.':
    '争议胜诉的款项已退回给您，因此您应退给买家 {amount}。',
  'While the dispute was lost, {names} refunded items without money.': '争议败诉期间，{names} 为商品办理了零金额退款。',
  'While the dispute was lost, items were refunded without money.': '争议败诉期间，有商品办理了零金额退款。',
  'The order was cancelled.': '订单已取消。',
  'Check that this is right before you send the money.': '付款前请核实。',
  'Open refund': '查看退款',
  'Refund owed': '尚欠退款',
  'After a won dispute': '争议胜诉后退款',
  'Money came back': '款项已退回店铺',
  'Items refunded without money': '商品已办理零金额退款',
  'Dispute partly won': '争议部分胜诉',
  'Check what the buyer is owed': '核对应退买家的金额',
  'May be owed in part': '可能需部分退给买家',
  'Test payment: no real money was collected.': '测试付款：未收取真实款项。',
  Reviewed: '已审核',
  'Order status': '订单状态',
  'Next step': '下一步',
  'Disputes, and refunds that were made at a provider': '付款争议，以及在支付渠道发起的退款',
  Undecided: '待裁决',
  'No disputes': '没有争议',
  'If a buyer disputes a payment, or somebody refunds one in the provider’s dashboard, it appears here.':
    '买家对付款提出争议，或有人在支付渠道后台退款时，会显示在这里。',
  'The cardholder did not make this payment': '持卡人否认这笔付款',
  'The cardholder does not recognise this payment': '持卡人无法识别这笔付款',
  'Paid twice': '重复付款',
  'The goods did not arrive': '未收到商品',
  'The goods were not as described': '商品与描述不符',
  'A promised refund did not arrive': '未收到承诺的退款',
  'The buyer asked for it': '应买家要求',
  'Mark as reviewed': '标记为已审核',
  'The order can then be refunded again, although this refund is not booked. Do not pay the buyer twice.':
    '之后订单可再次退款，但这笔退款尚未入账。请勿向买家重复付款。',
  'It leaves your tasks until the provider reports news. An order on hold stays on hold.':
    '它将从待办中移除，直到支付渠道有新进展。已挂起的订单仍保持挂起。',
  'Money withdrawn': '扣款时间',
  'Money returned': '退回时间',
  'Booked as': '入账为',
  'The payment is disputed. This refund waits for the result, so that the buyer is paid once.':
    '该付款存在争议。此退款将等待争议结果，以免重复退款。',
  'Deducted from the payout': '从退款中扣除',
  'Already returned by the provider': '支付渠道已先行退回',
  'The provider had already returned {amount} to the buyer, so this refund sends only the rest.':
    '支付渠道此前已向买家退回 {amount}，本次退款只支付其余部分。',
  'Its stock is released, and the refund waits for the result of the dispute. This cannot be undone.':
    '库存将被释放，退款将等待争议结果。此操作无法撤销。',
  'Returned to you': '已退回商户',
  'Beyond what was left of the order': '超出订单可退部分',
  'Amount unknown': '金额未知',
  Inquiry: '银行调查中',
  'Inquiry closed': '调查已结束',
  Disputed: '争议中',
  'Dispute lost': '争议败诉',
  'Dispute won': '争议胜诉',
  'Order continues': '订单恢复',
  'For items that the buyer does not keep': '买家未保留商品的款项',
  'Paid back outside the shop': '已在店铺系统外退还',
  'With the buyer’s bank': '买家银行处理中',
  'Simulate a dispute': '模拟争议',
  'The demo provider reports this as if it came from the buyer’s bank.':
    '模拟支付渠道将发送一条争议通知，效果与买家银行发起的相同。',
  Chargebacks: '拒付损失',
  'Disputed funds': '争议款项',
  'This refund was made at the provider. Book it, so that the order and the ledger know of it.':
    '这笔退款在支付渠道发起。请入账，使订单和账簿与之一致。',
  'A refund that was made at the provider has come back. Book it: you owe the money again.':
    '在支付渠道发起的退款已被退回。请入账：这笔款项仍需退给买家。',
  'The provider withholds the money of a disputed payment. Book it, and answer the dispute there.':
    '支付渠道扣留了争议款项。请入账，并在渠道后台回复争议。',
  'The payment was taken back. Book it, so that the order no longer counts as paid.':
    '这笔付款已被撤回。请入账，使订单不再算作已付款。',
  'You have won a dispute, and its money is back. Book it.': '争议已胜诉，款项已退回。请入账。',
  'Book it': '入账',
  Booked: '已入账',
  'The ledger and the order will then match the provider. An order that is not shipped may be held or cancelled.':
    '账簿和订单将与支付渠道保持一致。未发货的订单可能被挂起或取消。',
  'Keep test money out of wallets': '禁止测试款项进入钱包',
  'A payment with test keys then cannot be refunded to a wallet, where it would buy real goods.':
    '使用测试密钥的付款将不能退到钱包，以免被用来购买真实商品。',
};
