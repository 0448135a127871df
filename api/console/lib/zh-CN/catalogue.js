// Simplified Chinese for variants, and for warnings about unknown names.

export default {
  'Another variant has the same options.': '另一个规格的选项与此相同。',
  'not for visitors': '不对访客出售',
  'Visitors can order it': '访客可以下单',
  'It belongs to no product, so it has no weight, tax class or category.': '它不属于任何商品，因此没有重量、税类和分类。',
  'Price list': '价目表',
  'Buyers pay {price} now': '买家现价 {price}',
  'Names to check': '待核对的名称',
  'These were saved, but the shop doesn’t know them. Most are typing mistakes.':
    '这些内容已保存，但店铺无法识别，多半是输入有误。',
  'Products without a weight': '未填重量的商品',
  '“{value}” has no weight, so it ships at the lowest fee. Enter the weight of each variant.':
    '“{value}”未填写重量，将按最低运费计费。请为每个规格填写重量。',
  'No unknown names': '没有无法识别的名称',
  'There is no customer level “{value}”. Correct it, or add the level in the settings.':
    '没有名为“{value}”的会员等级。请更正，或在设置中添加该等级。',
  'There is no tax class “{value}”, so the standard class applies.': '没有名为“{value}”的税类，将按标准税类计税。',
  '“{value}” is not a currency code like CNY or USD. Payment providers will reject it.':
    '“{value}”不是 CNY、USD 这样的货币代码，支付渠道将拒绝收款。',
  '“{value}” is not a country code like CN or US.': '“{value}”不是 CN、US 这样的国家或地区代码。',
  'Enter the public address of the shop. Without it, e-mails have no links and passwords can’t be reset.':
    '请填写店铺公网地址，否则邮件中没有链接，也无法重置密码。',
  'No shipping method has fees in {value}, so buyers can’t order. Change the shipping settings.':
    '没有以 {value} 计费的配送方式，买家无法下单。请修改配送设置。',
  '“{value}” is hidden, but the promotion applies to its products. Set a start, or pause it.':
    '分类“{value}”已隐藏，但促销对其中的商品仍然生效。请设置开始时间或暂停促销。',
  'Buyers couldn’t tell variants {first} and {second} apart. Give them different options.':
    '买家无法区分第 {first} 个和第 {second} 个规格，请为它们设置不同的选项。',
};
