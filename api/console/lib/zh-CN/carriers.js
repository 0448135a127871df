// Simplified Chinese for carrier accounts.

export default {
  'Some characters couldn’t be printed': '部分字符无法打印',
  'The papers of these orders show ? in their place. Complete them by hand before the parcels leave.':
    '以下订单的单据中，这些字符显示为“?”。请在包裹发出前手工补写。',
  '{n} SF Express parcel has the shop’s label, which the courier may refuse.|{n} SF Express parcels have the shop’s label, which the courier may refuse.':
    '{n} 个顺丰包裹使用的是店铺面单，快递员可能拒收。',
  'To print every letter, install {packages} on the shop’s servers and restart them.':
    '要完整打印所有文字，请在店铺的服务器上安装 {packages} 并重启。',
  Carriers: '承运商',
  'Carrier account': '承运商账号',
  'SF Express': '顺丰速运',
  Kuaidi100: '快递100',
  'Issues waybills and tracks its own parcels. Each location needs an address and a phone number.':
    '自动获取顺丰运单号并跟踪物流。每个仓库都需要填写地址和电话。',
  'Tracks parcels of ZTO, YTO, Yunda, EMS, DHL, UPS and others by their numbers.':
    '按运单号跟踪中通、圆通、韵达、EMS、DHL、UPS 等承运商的包裹。',
  'Tracking events arrive at this address.': '物流轨迹会推送到此地址。',
  'A disabled account tracks no parcels.': '账号停用后不再跟踪包裹。',
  'Without an account': '不接入也能发货',
  'You can ship with any carrier, print labels and packing slips, and enter tracking events by hand.':
    '可以使用任意承运商发货、打印面单和装箱单，并手动录入物流轨迹。',
  'Partner ID': '顾客编码',
  'Check word': '校验码',
  'Monthly account number': '月结卡号',
  'Optional. Cash on delivery needs it.': '选填。代收货款时必填。',
  'Express product number': '快件产品类别',
  'Leave it empty for Standard Express.': '留空则为顺丰标快。',
  'Label template': '面单模板编码',
  'Leave it empty for 100 × 150 mm.': '留空则为 100 × 150 毫米。',
  'SF Express hasn’t printed its labels.': '顺丰未能生成面单。',
  'You can print the shop’s own labels instead. The courier may not accept them.':
    '可以改为打印店铺自制的面单，但快递员可能拒收。',
  'Print the shop’s labels': '打印店铺面单',
  'Kuaidi100’s updates don’t reach the shop, so tracking is up to a day late. Check the shop’s public address, and ask Kuaidi100 to enable HTTPS callbacks.':
    '店铺没有收到快递100的推送，物流信息最多会延迟一天。请检查店铺的公网地址，并联系快递100开通 HTTPS 回调。',
  'Paste the value without spaces': '请粘贴原值，不要包含空格',
  'The replaced waybill {no} will be cancelled within 30 minutes, unless a parcel gets its number.':
    '被替换的运单 {no} 将在 30 分钟内取消，除非有包裹改用此单号。',
  'The replaced waybill {no} is cancelled. Destroy its label.': '被替换的运单 {no} 已取消，请销毁其面单。',
  'The shop couldn’t cancel the replaced waybill {no}. Cancel it at SF Express.': '未能取消被替换的运单 {no}，请联系顺丰取消。',
  'Entered by mistake': '误操作发货',
  'Frees the tracking number and cancels an unused waybill. The items stay deducted, and an open order waits for them.':
    '释放运单号，并取消未使用的电子运单。库存保持已扣减，未完成的订单继续等待这些商品。',
  'This parcel has not left yet.': '此包裹尚未寄出。',
  'When this parcel leaves, correct its tracking number. If it never will, open a return on its order, and set the parcel to “Returned to sender”.':
    '包裹寄出后，请更正运单号。如不再寄出，请在订单中发起退货，并把包裹状态改为已退回。',
  'Tracking starts again with the new number. An unused waybill of SF Express is cancelled.':
    '将按新的运单号重新跟踪，未使用的顺丰运单会被取消。',
};
