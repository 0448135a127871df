// Simplified Chinese for the actors.

export default {
  Account: '账户',
  'Unique names': '唯一名称',
  'Other records': '其他记录',
  Quotas: '配额',
  Granted: '已准许',
  Refused: '已拒绝',
  'Asked to wait': '需稍候',
  'Queue full': '队列已满',
  'Per minute': '每分钟',
  'Wait (p99)': '等待时间（P99）',
  'Last decision': '最近一次决定',
  'Last decisions': '最近的决定',
  'SKU code, order number or id': 'SKU 编码、订单号或 ID',
  'Each SKU, order and account decides one command at a time. The busiest come first.':
    '每个 SKU、订单和账户一次只处理一条命令。最繁忙的排在最前。',
  Decisions: '查看决定',
  'No recent decisions on this leader': '当前主节点上没有最近的决定',
  'All actors on node {node}': '节点 {node} 上的全部 Actor',
  'In memory': '内存中',
  'Commands decided': '已处理命令',
  'Next automatic step': '下一个自动步骤',
  'Commands per minute': '每分钟命令数',
  'Granted, not yet saved': '已准许，尚未保存',
};
