// Simplified Chinese for the export and the erasure of personal data.

export default {
  '(erased)': '（已删除）',
  'Order {no} is not finished. Cancel it, or complete its payment and confirm its receipt.':
    '订单 {no} 尚未完成。请先取消订单，或完成收款并确认收货。',
  'Order {no} has an open after-sales case. Finish or cancel it first.': '订单 {no} 有未结束的售后。请先处理完毕或取消。',
  'Order {no} has an open refund. Pay it out or reject it first.': '订单 {no} 有未完成的退款。请先退款或驳回。',
  'Order {no} has an open or disputed payment. Wait for its result.': '订单 {no} 有未完成或有争议的付款。请等待结果。',
  'The wallet has money, or a credit waits for approval. Pay it out and withdraw it from the wallet first.':
    '钱包中还有余额，或有待审批的入账。请先退还顾客并从钱包中扣除。',
  'The customer is an agent. Settle commissions, balance and stock, and deactivate the agent first.':
    '该顾客是代理。请先结清佣金、余额和库存，并停用该代理。',
  'Personal data': '个人信息',
  'The data is being erased. This waits for running imports.': '正在删除个人信息。如有进行中的导入，会等待其结束。',
  'Personal data erased': '个人信息已删除',
  'Invoices still name the buyer.': '账单中仍保留买家信息。',
  'Check the internal notes before you pass the file on': '转交文件前，请先检查其中的内部备注',
  'Download data': '下载个人信息',
  'Erased customer': '已注销的顾客',
  'Erase again': '再次删除',
  'Erase customer': '注销顾客',
  'Data retention': '数据保留期限',
  'Erase permanently': '永久删除',
  'Go to the unfinished order': '查看未完成的订单',
  'Erasure requested': '已申请删除个人信息',
  'Name, contact details, addresses, notes and photos are removed from the account, its orders and the history, also from guest orders with the same e-mail address. This cannot be undone.':
    '姓名、联系方式、地址、备注和照片将从账户、订单和历史记录中删除，同一邮箱的游客订单也包括在内。此操作无法撤销。',
  'Amounts stay. Invoices name the buyer for the time that you have set.': '金额保持不变。账单中的买家信息按您设置的期限保留。',
  'Years for which invoices name an erased customer': '账单保留已注销顾客信息的年数',
  'From the end of the year of the invoice. Enter what your tax law requires. With 0, the buyer is removed at once.':
    '从开具当年的年底起算，请按税法要求填写。填 0 则立即删除买家信息。',
  'Days for which abandoned carts keep an e-mail address': '未结算的购物车保留邮箱的天数',
  'From 2 to 30, counted from the last change of the cart.': '2 至 30 天，从购物车最后一次修改起算。',
  'These times also apply to earlier guests, and to customers who are already erased. What they remove cannot be brought back.':
    '这些期限也适用于以前的游客和已注销的顾客。删除的信息无法恢复。',
  'Days after which guests are erased': '多少天后删除游客的个人信息',
  'At least 30, from the last step of their orders. Cover your warranty. Guests with open business stay.':
    '至少 30 天，从订单最后一次变动算起，应不短于保修期。有未了结事项的游客会保留。',
  'The time for keeping guests had passed.': '已超过游客信息的保留期限。',
  'Unless the buyer recognises them. A stranger may have saved a delivery address. The storefront always asks; this is for other front ends.':
    '买家确认属于本人的除外，以防他人预留收货地址。自带店面总会询问，此项用于其他前端。',
  'Never erase': '不删除',
  'Same e-mail address': '使用相同邮箱',
  'Anybody can order with an address, so this may be another person.': '任何人都可以用一个邮箱下单，因此不一定是同一个人。',
  'Back-in-stock request confirmed': '到货提醒已确认',
  'Confirmation of a back-in-stock request': '到货提醒确认邮件',
  'Somebody asks to hear when a product is back.': '有人订阅到货提醒。',
  'Otherwise anybody can sign up another person’s address.': '否则任何人都可以用他人的邮箱订阅。',
  'personal data, privacy, GDPR, erase': '个人信息、隐私、注销、删除',
  'Account closed for erasure': '账户已注销',
  'History archived, or personal data or old secrets removed from it': '历史记录已归档，或已从中删除个人信息或旧密文',
  'Retention of events changed': '事件保留期限已修改',
  'Card orders keep their address in case of a dispute. Erase again to remove it now.':
    '银行卡订单暂时保留地址，以备争议举证。如需立即删除，请再次删除。',
  'The erasure waits for open business. Erase again to see what to finish.':
    '还有未结束的业务，删除正在等待。再次删除可查看需要先处理什么。',
  'Days for which card orders keep their proof of delivery': '银行卡订单保留收货凭证的天数',
  'For disputes, if customers delete their own account. Counted from the shipment.': '顾客自行注销后用于争议举证，从发货起算。',
  'Erasure updated': '个人信息删除进度已更新',
};
