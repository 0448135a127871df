// The live page, the definitions on Today, and unusual drops.

export default {
  Back: '返回',
  'Out of date': '数据已过时',
  'Live now': '实时',
  'Full screen': '全屏',
  'Exit full screen': '退出全屏',
  'These figures are from {time}. The page keeps trying to get newer ones.': '这是 {time} 的数据。页面会继续尝试获取最新数据。',
  'Orders in the last hour': '最近一小时订单',
  'Latest sales': '最新成交',
  'Nothing is low in stock': '没有库存不足的商品',
  'Lowest stock': '库存最少',
  'The variants with the highest net sales today.': '今日净销售额最高的规格。',
  'Orders that were paid in full in the last 60 minutes, and their net sales.': '最近 60 分钟内付清的订单数，以及净销售额。',
  'Above 100,000 a day, the number of customers is an estimate.': '当日顾客超过 100,000 人后，顾客数为估算值。',
  'Tell staff about unusual drops': '异常下降时通知员工',
  'When far fewer orders arrive than usual, or far more payments fail.': '订单远少于往常，或支付失败远多于往常时。',
  '{n} order placed, usually {usual}|{n} orders placed, usually {usual}': '下单 {n} 笔，往常为 {usual} 笔',
  '{method}: {n} payment succeeded, usually {usual}|{method}: {n} payments succeeded, usually {usual}':
    '{method}：支付成功 {n} 笔，往常为 {usual} 笔',
  'Unusual drop': '异常情况',
  'What was found': '检查结果',
  'Ended {time}': '{time} 结束',
  'Still going on': '仍在持续',
  'Every 15 minutes, the last hours and days are compared with the same times of the four weeks before.':
    '每 15 分钟将最近几小时和几天与前四周的同一时段对比一次。',
  'The check for unusual drops is turned off.': '异常下降检查已关闭。',
  'No unusual drops': '没有异常下降',
  'A shop needs three weeks of orders before a drop can be told from chance. A small one needs five, and about 11 orders a week.':
    '店铺需要有三周的订单，才能区分异常下降和偶然波动。小店需要五周，且每周约 11 笔以上。',
  'Too few orders to tell yet': '订单太少，暂时无法判断',
};
