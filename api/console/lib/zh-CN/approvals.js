// Setting up the shop, and credits that need approval.

export default {
  'For each member of staff. Owners have no limit.': '按每位员工计算，店主不受限制。',
  'For each person and each key. Owners have no limit.': '按每位员工和每个密钥计算，店主不受限制。',
  'This exceeds what you can take off in one day. Take off less, or ask an owner.': '已超出您当天的优惠额度。请减少优惠，或请店主处理。',
  'Needs a second person': '待他人复核',
  'The books match a file that staff have uploaded.': '账目与员工上传的文件一致。',
  'Compare again with the provider’s own statement. Otherwise, a second person checks the file and closes the day.':
    '请与支付渠道的原始账单重新对账，或由另一人核对该文件后日结。',
  'Uploaded by': '上传人',
  'Only an uploaded file has this row.': '这笔记录仅见于上传的文件。',
  'You uploaded it, so somebody else has to book it.': '文件由您上传，须由另一人入账。',
  'Look it up at the provider before you book it.': '入账前请先到支付渠道核实。',
  'The file hides {n} code that somebody else has printed. An owner can download it.|The file hides {n} codes that somebody else has printed. An owner can download them.':
    '文件中有 {n} 个他人生成的券码已隐藏，店主可以下载。',
  'This turns all protections on and test payments off. You can change each of them in the settings.':
    '这将开启全部保护措施并关闭测试支付，之后可在设置中逐项调整。',
  'Your shop is set up': '店铺设置已完成',
  'Wallet credits': '钱包入账',
  'No credits to approve': '没有待审批的入账',
  'Credits to customers’ wallets appear here if they need a second person.': '需要另一人审批的顾客钱包入账会显示在这里。',
  'You opened this case, so somebody else has to approve it.': '此售后单由您创建，须由其他人审批。',
  'You approved this exchange, so the warehouse, another manager or an owner has to inspect the items.':
    '此换货由您批准，须由仓库人员、其他经理或店主验货。',
  'You rejected this case or appealed, so only somebody else in support, a manager or an owner can reject or close it.':
    '此售后单由您驳回或申诉，只能由其他客服、经理或店主驳回或关闭。',
  'While the buyer can appeal, only an owner can close this case.': '买家仍可申诉期间，只有店主可以关闭此售后单。',
  'Only the buyer or an owner can withdraw an appeal.': '只有买家或店主可以撤销申诉。',
  'You recorded this payment, so an owner or somebody else in finance has to confirm that it was paid back.':
    '这笔收款由您登记，须由店主或其他财务人员确认退款。',
  'Approve credit': '批准入账',
  'Reject credit': '驳回入账',
  'Reason for the rejection': '驳回原因',
  'The credit waits for approval': '入账已提交，等待审批',
  'Wallet credits without approval, per day': '每日免审批的钱包入账额度',
  'For each person and each key. Further credits wait for approval.': '按每位员工、每个密钥分别计算，超出部分须经审批。',
  'Only owners can. Without a daily amount, all wallet credits by other staff need approval.':
    '仅店主可以。未设置每日额度时，其他员工的钱包入账都须审批。',
  'For each person, over all orders.': '按每人计算，所有订单合计。',
  'They open only with the link in their case.': '只能通过售后单中的链接打开。',
};
