// Packing, manual orders, changes of customers, and receipts.

export default {
  'Picking list': '拣货单',
  'Select orders to print their papers or ship them.': '勾选订单即可打印单据或发货。',
  'Left out: {reasons}': '不含：{reasons}',
  'Use the carrier of each shipping method': '使用各配送方式的承运商',
  'Carrier of the other parcels': '其余包裹的承运商',

  'Own price': '改价',
  'Given by staff': '员工给予的优惠',
  'Discount and shipping fee': '优惠和运费',
  'No discount': '无优惠',
  'Reason for the discount': '优惠原因',
  'Enter a reason for the discount.': '请填写优惠原因。',
  'The buyer sees it.': '买家可见。',
  'Own shipping fee': '自定义运费',
  'Leave it empty for the fee of the shipping method.': '留空则按配送方式计费。',
  'Apply automatic discounts to own prices, too': '改价后仍享受自动优惠',
  'Own prices, discount and fee take off {waived}, and your limit is {max}. Take off less, or ask an owner.':
    '改价、优惠和运费共减免 {waived}，您的限额是 {max}。请减少减免，或请店主下单。',
  'The buyer chooses': '由买家选择',
  'You get a link to pay, which you can copy or send.': '下单后会生成付款链接，可复制或发送给买家。',
  'The buyer can pay until {time}. The link opens the order, so give it to nobody else.':
    '买家可在 {time} 前付款。此链接可打开订单，请勿发给他人。',
  'Only an owner can copy the link of this order. You can have it sent by e-mail.':
    '只有店主可以复制此订单的链接。您可以通过邮件发送。',
  'Only an owner can copy the link of this order.': '只有店主可以复制此订单的链接。',
  'Link to the order': '订单链接',
  'The link opens the order without signing in. Make sure that it is the buyer who asks for it.':
    '此链接无需登录即可打开订单。请确认是买家本人索取。',
  'Copy link': '复制链接',
  'Send by e-mail': '通过邮件发送',
  'Sent to {email}': '已发送至 {email}',
  'To send it by e-mail, add an address on the customer’s page.': '如需通过邮件发送，请在顾客页面添加邮箱。',
  'The customer has no e-mail address, or is blocked': '该顾客没有邮箱，或已被禁止登录',

  'Edit customer': '编辑顾客',
  'Optional. Confirmations and links to pay go there.': '选填。订单确认和付款链接会发到此邮箱。',
  'Another customer has this e-mail address': '其他顾客已使用此邮箱',
  'The new address gets access to all orders of this guest. Make sure that the request really comes from them.':
    '新邮箱将能查看该访客的全部订单。请确认是其本人提出的请求。',
  'The orders of this guest have different recipients, and may belong to different people: {recipients}':
    '该访客的订单有不同的收件人，可能属于不同的人：{recipients}',
  'The customer is signed out, and chooses a new password with a link to the new address. Make sure that the request really comes from them.':
    '顾客将退出登录，并通过发到新邮箱的链接设置新密码。请确认是其本人提出的请求。',
  Addresses: '地址',
  'No saved addresses': '暂无保存的地址',
  'New address': '新地址',
  'Delete address': '删除地址',
  'Use as the default address': '设为默认地址',
  'Existing orders keep their addresses.': '已有订单的地址不变。',
  Notes: '备注',
  'Delete note': '删除备注',
  'The audit trail keeps it.': '审计记录中仍会保留。',

  'Money received': '收款记录',
  'Online attempts': '在线支付记录',
  'Transfers, cash, wallet and online payments appear here when the money has arrived.':
    '转账、现金、余额和在线支付到账后会显示在这里。',
  'Each attempt to pay through a provider appears here, also if it fails.':
    '每次通过支付渠道发起的支付都会显示在这里，包括失败的。',

  'All, with codes and limits': '全部，含代码占用和限额计数',
};
