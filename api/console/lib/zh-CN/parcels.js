// Simplified Chinese for `lib/fulfilment.js`. The storefront uses these texts too.

export default {
  'Shop delivery': '商家配送',
  'Picked up': '已揽收',
  'In transit': '运输中',
  'At customs': '清关中',
  'Out for delivery': '派送中',
  'Delivery problem': '物流异常',
  'Returning to sender': '退回中',
  'Returned to sender': '已退回',
  'Lost in transit': '包裹丢失',
  'Return and refund': '退货退款',
  Exchange: '换货',
  'Refund only': '仅退款',
  Compensation: '补偿',
  'Cancel items': '取消部分商品',
  Dispatched: '已发出',
};
