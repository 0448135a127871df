// Simplified Chinese for the reports on buyers, and for the counting of visits.

export default {
  'Customers appear here when they register or pay an order.': '顾客注册或付款后，会显示在这里。',
  'Returning customers': '复购顾客数',
  'Customers who paid an order that was not their first. Each counts once, so periods do not add up to the total. A new customer who orders again counts here too.':
    '支付了非首笔订单的顾客。每人只计一次，因此各期之和不等于合计。再次下单的新客也计入其中。',
  'Repeat orders': '复购订单数',
  'Paid orders that were not their customer’s first.': '顾客首单之后的已付款订单。',
  'Share of repeat orders': '复购订单占比',
  'Repeat orders divided by first and repeat orders.': '复购订单数除以首单与复购订单的总数。',
  '{part} of {n} order|{part} of {n} orders': '{n} 笔订单中的 {part} 笔',
  'Sales of first orders': '首单净销售额',
  'The goods in customers’ first orders, less discounts and returns, without shipping and tax.':
    '顾客首单中的商品金额，扣除优惠和退货，不含运费和税。',
  'Sales of repeat orders': '复购净销售额',
  'The goods in all later orders, less discounts and returns, without shipping and tax.':
    '首单之后所有订单中的商品金额，扣除优惠和退货，不含运费和税。',
  'People who created an account. Guests, imported customers and those whom you add do not count.':
    '自行创建账户的人数。游客、导入的顾客和您添加的顾客不计入。',
  'Visits are counted while the shop is open. Bots and your preview do not count.':
    '店铺营业时才统计访问。爬虫和您的预览不计入。',
  'People who opened your shop, told apart by network and browser, without cookies. An estimate with an error of about 2%. Each counts once, so periods do not add up to the total.':
    '打开过店铺的人数，按网络和浏览器区分，不使用 Cookie。这是估算值，误差约 2%。每人只计一次，因此各期之和不等于合计。',
  'Page views': '浏览量',
  'Pages of your shop that were opened. Bots and your preview do not count.': '店铺页面被打开的次数。爬虫和您的预览不计入。',
  'Visitors who bought': '成交人数',
  'Customers who paid an order from a cart. Each counts once. Orders that you enter or import do not count.':
    '通过购物车下单并付款的顾客，每人只计一次。您录入或导入的订单不计入。',
  'Customers who paid an order from a cart, divided by visitors. An estimate, because the number of visitors is one.':
    '通过购物车下单并付款的顾客数除以访客数。访客数是估算值，因此转化率也是。',
  '{part} of {n} visitor|{part} of {n} visitors': '{n} 位访客中的 {part} 位',
  Carts: '购物车数',
  'Carts that got their first product. Two that are merged at sign-in count as one.':
    '加入了第一件商品的购物车。登录时合并的两个购物车计为一个。',
  'Carts that got their first product less than 24 hours ago, and have not become an order yet.':
    '加入第一件商品不满 24 小时、尚未下单的购物车。',
  'Abandoned carts': '弃购数',
  'Abandonment rate': '弃购率',
  'Carts that did not become an order within 24 hours. The number is final 25 hours after the period.':
    '24 小时内没有下单的购物车。该期结束 25 小时后，数字不再变化。',
  'Abandoned carts divided by all carts whose 24 hours have passed. Newer carts do not count yet.':
    '弃购数除以已满 24 小时的购物车数。更新的购物车暂不计入。',
  '{part} of {n} cart|{part} of {n} carts': '{n} 个购物车中的 {part} 个',
  'Orders and their payments appear here as soon as they are placed.': '有人下单后，订单及其支付会显示在这里。',
  'Orders placed': '下单数',
  'All orders that were placed, paid or not.': '提交的所有订单，无论是否付款。',
  'Value of placed orders': '下单金额',
  'The totals of all placed orders, paid or not, with shipping and tax, before any later change. Also known as GMV.':
    '所有订单下单时的总额，无论是否付款，含运费和税，不计之后的修改。也称 GMV。',
  'Began to pay': '已发起支付',
  'Orders of this period whose buyer has started a payment, or has chosen cash on delivery.':
    '本期订单中，买家已发起支付或选择了货到付款的订单。',
  'Paid in full': '已付清',
  'Orders of this period that have been paid in full, also after the period.': '本期订单中已付清的订单，包括本期之后付清的。',
  'Orders of this period with at least one parcel. With cash on delivery, this comes before the payment.':
    '本期订单中至少发出一个包裹的订单。货到付款的订单先发货，后付款。',
  'Orders of this period that have been completed, also after the period.': '本期订单中已完成的订单，包括本期之后完成的。',
  'Paid orders': '已付款订单',
  'Orders that were paid in full in this period, by any method.': '在此期间以任意方式付清的订单。',
  'Successful payments': '支付成功次数',
  'Attempts to pay in which the money arrived. An order can have several. Payments from the wallet do not count.':
    '款项已到账的支付。一笔订单可能有多次。余额支付不计入。',
  'Failed payments': '支付失败次数',
  'Attempts to pay that were declined or ended with an error.': '被拒绝或因出错而结束的支付。',
  'Abandoned payments': '放弃支付次数',
  'Attempts to pay that ended without a result, mostly because the buyer left.': '没有结果就结束的支付，多数是因为买家离开。',
  'Successful payments divided by successful and failed ones. Abandoned payments do not count.':
    '成功次数除以成功与失败次数之和。放弃的支付不计入。',
  '{part} of {n} attempt|{part} of {n} attempts': '{n} 次支付中的 {part} 次',
  'Coupons appear here when they are claimed, printed or used.': '优惠券被领取、生成或使用后，会显示在这里。',
  'Orders with a coupon': '用券订单数',
  'Paid orders with a coupon, whenever it was issued. An order with two different coupons counts for both, and once in the total. Imported orders count if they have the code of one of your coupons.':
    '使用了优惠券的已付款订单，无论该券何时发放。使用两种券的订单在两种券下各计一次，在合计中只计一次。使用了本店优惠券码的导入订单也计算在内。',
  'The goods in orders with a coupon, less discounts and returns, without shipping and tax.':
    '用券订单中的商品金额，扣除优惠和退货，不含运费和税。',
  'Coupons that were claimed or printed.': '被领取或已生成的优惠券。',
  'Coupons redeemed': '已核销',
  'Coupons issued in this period that have been used, also after the period.':
    '本期发放的优惠券中已使用的数量，包括本期之后使用的。',
  'Redemption rate': '核销率',
  'Coupons redeemed divided by coupons issued. It can rise as long as some are unused.':
    '已核销数除以发放数。只要还有未使用的券，核销率就可能上升。',
  '{part} of {n} coupon|{part} of {n} coupons': '{n} 张券中的 {part} 张',
  'Times appear here when orders are shipped or delivered.': '订单发货或送达后，用时会显示在这里。',
  'Orders shipped': '发货订单数',
  'Orders whose first parcel left in this period. Imported orders count too, if they have the dates.':
    '第一个包裹在本期发出的订单。有相应日期的导入订单也计算在内。',
  'Median time to ship': '发货用时中位数',
  'From the payment or confirmation to the first parcel. Half of the orders took no longer.':
    '从付款或确认到发出第一个包裹的时间。一半的订单不超过此用时。',
  '90% shipped within': '90% 订单发货用时',
  'From the payment or confirmation to the first parcel. 9 of 10 orders took no longer.':
    '从付款或确认到发出第一个包裹的时间。90% 的订单不超过此用时。',
  '95% shipped within': '95% 订单发货用时',
  'From the payment or confirmation to the first parcel. 19 of 20 orders took no longer.':
    '从付款或确认到发出第一个包裹的时间。95% 的订单不超过此用时。',
  'Orders delivered': '送达订单数',
  'Orders whose last parcel was reported as delivered in this period.': '最后一个包裹在本期送达的订单。',
  'Median time to deliver': '送达用时中位数',
  'From the first parcel to the delivery of all parcels. Half of the orders took no longer.':
    '从发出第一个包裹到全部包裹送达的时间。一半的订单不超过此用时。',
  '90% delivered within': '90% 订单送达用时',
  'From the first parcel to the delivery of all parcels. 9 of 10 orders took no longer.':
    '从发出第一个包裹到全部包裹送达的时间。90% 的订单不超过此用时。',
  '95% delivered within': '95% 订单送达用时',
  'From the first parcel to the delivery of all parcels. 19 of 20 orders took no longer.':
    '从发出第一个包裹到全部包裹送达的时间。95% 的订单不超过此用时。',
  'under 1 min': '不到 1 分钟',
  'Not final': '尚未确定',
  'Visits are not being counted, so visitors are missing and conversion is too high.':
    '访问统计已关闭，因此访客数不全，转化率偏高。',
  'Visitor counting': '访客统计',
  'Only orders in {currency} are counted. The export has all currencies.': '只统计 {currency} 订单。导出的文件包含所有币种。',
  'This report needs access to the whole shop': '此报表需要查看整个店铺的权限',
  'By payment method': '按支付方式',
  'By coupon': '按优惠券',
  'By period': '按期间',
  'Nothing in this period': '此期间没有数据',
  Estimate: '估算',
  'No attempts to pay online have ended in this period, so there is no success rate.':
    '此期间没有已结束的在线支付，因此没有支付成功率。',
  'An attempt is a payment through a provider, such as by card. Bank transfers and cash that you confirm, and payments from the wallet, count only as paid orders.':
    '支付次数只统计通过支付渠道（如银行卡）的支付。您确认的银行转账和现金，以及余额支付，只计入已付款订单。',
  'Order funnel': '订单漏斗',
  'How far the orders placed in this period have come since.': '本期提交的订单至今走到了哪一步。',
  'Orders waiting for their first parcel now: {count}.': '目前等待首次发货的订单：{count} 笔。',
  'Median wait: {median}. Longest: {longest}. They count in the times above once they are shipped.':
    '等待时间中位数：{median}，最长：{longest}。发货后才计入上面的用时。',
  'Not final: what happens after the period still counts.': '尚未确定：该期之后发生的情况仍会计入。',
  'Show all {n} rows': '显示全部 {n} 行',
  'analytics, statistics, privacy, cookies': '分析、统计、隐私、Cookie',
  'Count visits to the shop': '统计店铺的访问',
  'For visitors, page views and conversion in your reports. If you turn it off, earlier counts stay.':
    '用于报表中的访客数、浏览量和转化率。关闭后，已有的统计会保留。',
  'No cookie is set, no IP address is stored, and nothing is sent to other companies.':
    '不设置 Cookie，不保存 IP 地址，也不向其他公司发送任何数据。',
  'Mention the counting in your privacy policy, and check whether your law requires consent.':
    '请在隐私政策中说明此项统计，并确认当地法律是否要求征得同意。',
  'Under 1 min throughout': '均不到 1 分钟',
};
