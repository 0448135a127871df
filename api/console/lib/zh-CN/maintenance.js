// Simplified Chinese for maintenance.

export default {
  'Buyers can browse and pay for existing orders, but not order. Staff can work as usual.':
    '买家可以浏览商品并支付已有订单，但不能下单。员工可照常工作。',
  'New maintenance': '新建维护',
  'No maintenance is planned': '暂无维护计划',
  'End maintenance': '结束维护',
  'Cancel maintenance': '取消维护',
  'In progress': '进行中',
  Planned: '已计划',
  'Ends only by hand': '仅手动结束',
  'Stop new orders now': '立即暂停下单',
  'Reason that buyers see': '向买家显示的原因',
  'The reason in other languages': '其他语言的原因说明',
  'In {zone}. Leave it empty to begin now.': '时区为 {zone}。留空则立即开始。',
  'Start of the work': '开始时间',
  'Expected duration': '预计时长',
  'Counted from the start, this time is already over': '从开始时间算起，该时长已过',
  'Otherwise the shop takes orders again when the time is up.': '否则到时后店铺自动恢复接单。',
  'The shop takes no new orders during its maintenance.': '店铺维护中，暂不接受新订单。',
  'Maintenance changed': '维护计划已修改',
};
