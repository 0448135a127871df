// The Chinese texts of the objectives.

export default {
  'Whole shop': '整个商店',
  Operational: '运行正常',
  Disrupted: '不稳定',
  'In maintenance': '维护中',
  Outage: '中断',
  'Measured since {time}. A budget is what a target allows to go wrong in 30 days.':
    '自 {time} 起统计。预算是目标在 30 天内允许的故障量。',
  'Public status page': '公开状态页',
  Uptime: '可用率',
  'Without error': '无错误',
  'Within 500 ms': '500 毫秒内响应',
  'Within 1 s': '1 秒内响应',
  'Budget exceeded: {used} of {budget}': '预算超支：{used} / {budget}',
  'Budget used: {used} of {budget}': '已用预算：{used} / {budget}',
  'Target {share}': '目标 {share}',
  Outages: '中断记录',
  'Affected services': '受影响的服务',
  Downtime: '中断时长',
  Ongoing: '仍在持续',
  'No outage was measured': '未记录到中断',
};
