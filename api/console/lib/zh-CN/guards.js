// Simplified Chinese for the limits of buyers, keys that staff leave behind, and proxies.

export default {
  'More units than unpaid orders may hold': '超过未付款订单可占用的件数',
  'More units of one item than an order may have': '超过单品每单件数上限',
  'Above the largest order by transfer or on delivery': '超过转账或货到付款的最高金额',
  'No payment method accepts this order': '没有适用于此订单的支付方式',
  'Refused carts': '无法下单的购物车',
  'No refused carts': '没有无法下单的购物车',
  'Buyers filled these in the last seven days, and can’t order them. Raise the limit, or add a way to pay.':
    '买家在最近七天选购了这些商品，但无法下单。请提高限额或添加支付方式。',
  'Units that can always be bought without online payment': '无在线支付时始终可购买的件数',
  'Per item and network, if you have no online payment. One unpaid order can hold a stock of this size.':
    '按商品和网络地址计算，仅在没有在线支付时适用。一笔未付款订单即可占用这么多库存。',
  'Defaults reviewed up to level': '默认设置已确认至级别',
  'Countries you sell to': '销售的国家或地区',
  'None chosen: buyers can order to every country.': '未选择时，买家可下单到任何国家或地区。',
  'Add a country': '添加国家或地区',
  'Largest order in {currency}': '{currency} 订单最高金额',
  'Add a limit in another currency': '添加其他币种的限额',
  'Refuse currencies without a limit': '不接受未设限额的币种',
  'Otherwise the same number applies to them, whatever it is worth.': '否则这些币种沿用同一数字，不论其价值高低。',
  'Limits for buyers': '买家限制',
  'not for staff and programs': '不适用于员工和程序',
  'Stock that unpaid orders may hold': '未付款订单可占用的库存',
  'Per item; 5 units are always allowed. Beyond that, buyers must pay at once instead of by transfer or on delivery.':
    '按每件商品计算，至少 5 件。超出后买家须立即付款，不能选择转账或货到付款。',
  'Times a day that one network may hold an item’s stock and not pay': '同一网络每天可占用某商品库存而不付款的次数',
  'Then it can’t order that item until the next day. Transfers and cash on delivery count for up to 30 days.':
    '超过后，该网络次日才能再订购此商品。转账和货到付款的订单最长计算 30 天。',
  'Unpaid orders of guests per network address': '每个网络地址的游客未付款订单数',
  'If empty: 10 for each e-mail address. Customers who sign in can always have 10.':
    '留空则每个邮箱 10 单。已登录的顾客始终可有 10 单。',
  'Units of one item per order': '每单同一商品的件数',
  'Coupons per order': '每单优惠券张数',
  'Coupons for free shipping do not count.': '包邮券不计入。',
  'Items priced at 0 are only given as gifts': '价格为 0 的商品仅作赠品',
  'Has no effect while free orders are allowed under Pricing.': '在定价设置中允许免费订单时，此项不生效。',
  'Only warehouse staff enter opening stock': '仅库存管理人员可填写新商品的库存',
  'Otherwise anybody who edits products can enter the stock of a new one.': '否则所有可编辑商品的人都能填写。',
  'Stock rules': '库存规则',
  'The warehouse enters the stock': '库存由仓库人员填写',
  'The proxy at {address} is not configured, so all visitors share the limits of one.':
    '位于 {address} 的代理尚未配置，所有访客共用一位访客的限额。',
  'Add its address to limits.proxies in the configuration of each node, and restart them one by one.':
    '请将该地址加入每个节点配置中的 limits.proxies，然后逐个重启节点。',
  'Known customer passwords': '其可能知道密码的客户',
  '{name} may know these customers’ passwords': '{name} 可能知道这些客户的密码',
  'Set a new password for each of them, and pass it on to the customer.': '请为每位客户设置新密码，并告知客户本人。',
  'Revoke the keys that {name} created?': '作废 {name} 创建的密钥？',
  'These keys still work, and {name} may have a copy. Programs that use a revoked key stop working immediately.':
    '这些密钥仍然有效，{name} 可能留有副本。作废后，使用该密钥的程序将立即停止工作。',
  'The order has as many coupons as the shop allows': '该订单的优惠券已达店铺上限',
};
