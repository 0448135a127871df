// From the home page to the payment, in Chromium against a node.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { box, cake, cup, pot, tea } from './catalogue.mjs';
import { newPhone } from './phone.mjs';
import { ADDRESS, APP_IDS, api, cny, fakes, product, until } from './shop.mjs';

/** @typedef {Awaited<ReturnType<typeof newPhone>>} Phone */

/** @param {import('node:test').TestContext} t @param {string} [platform] */
async function customer(t, platform) {
  const phone = await newPhone(t, platform);
  await phone.signIn();
  await phone.api('POST', '/me/addresses', { address: ADDRESS });
  return phone;
}

/** @param {Phone} phone @param {{ id: string }} item */
async function choose(phone, item, button = '立即购买') {
  await phone.open(`/pages/product/index?id=${item.id}`);
  await phone.tap(button);
  await phone.tap('确定');
  await phone.see(button === '加入购物车' ? '已加入购物车' : '买家留言');
}

/** Waits for the payment, and returns the customer's only order. @param {Phone} phone @param {number} total */
async function paid(phone, total) {
  await phone.see('支付成功');
  const { data } = await phone.api('GET', '/me/orders');
  assert.deepEqual(
    data.map(one => [one.status, one.totals.grand_total.amount]),
    [['PAID', total]],
  );
  return api('GET', `/orders/${data[0].order_no}`);
}

test('a guest browses and searches', async t => {
  const { open, see, tap, fill, look, page } = await newPhone(t);
  await open('/');
  await see('限时秒杀');
  await look('home');
  await page.getByText('店长推荐').evaluate(heading => heading.scrollIntoView({ block: 'center' }));
  await look('home-offers');
  await tap('去尝鲜');
  await see(/仅看有货.*龙井/);
  assert.equal(await page.locator('.tile').count(), 1);

  await open('/pages/categories/index');
  await see(tea.title);
  await look('categories');
  await tap('茶具');
  await until(async () => (await page.locator('.tile').count()) === 2);

  await tap('搜索商品');
  await tap('价格');
  await see(/白瓷盖碗.*春茶礼盒/);
  await look('search');
  await tap('筛选');
  await tap('100克');
  await until(async () => (await page.locator('.tile').count()) === 1);
  await look('filters');
  await tap('完成');
  await fill('关键词', '咖啡 & %#');
  await tap('搜索');
  await see('没有找到相关商品');

  await open('/pages/categories/index');
  await tap(`选购${tea.title}`);
  await see('购买数量');
  await tap('关闭');
  await page.locator('uni-rich-text img').scrollIntoViewIfNeeded();
  await page.getByRole('cell', { name: '80℃' }).waitFor();
  await look('description');

  await open('/pages/product/index?id=removed');
  await see('已下架');
});

// kccd/nkc#157: the chosen quantity became 1. linlinjava/litemall#16: a saved address did not appear.
for (const platform of ['wechat', 'alipay']) {
  test(`${platform}: a new buyer signs in, enters an address and pays`, async t => {
    const phone = await newPhone(t, platform);
    const { open, see, tap, fill, look } = phone;
    await open(`/pages/product/index?id=${tea.id}`);
    await see(tea.title);
    await look('product');
    await tap('立即购买');
    await tap('250克');
    await see('该规格暂时无货');
    await tap('100克');
    await tap('增加');
    await look('variants');
    await tap('确定');
    await see('暂不登录');
    await look('sign-in');
    await phone.signIn();
    await tap('确定');

    await tap('添加收货地址');
    await fill('姓名', '<b>韩梅梅');
    await fill('手机号', '138001380');
    await fill('门牌号', '龙井路 1 号');
    for (const name of ['所在地区', '浙江省', '杭州市']) await tap(name);
    await look('areas');
    await tap('西湖区');
    await tap('保存');
    await see('应为 11 位');
    await fill('手机号', '138 0013 8000');
    await look('address');
    await tap('保存');
    await see('<b>韩梅梅 138');
    await look('checkout');
    assert.equal(await phone.page.getByText(platform === 'wechat' ? '支付宝' : '微信支付').count(), 0);
    await tap('提交订单');

    const { address, payment_provider } = await paid(phone, 26_400);
    assert.deepEqual([address.region, address.city, address.district, payment_provider], ['CN-33', '杭州市', '西湖区', platform]);
  });
}

// ds-mall/mall#7: bought items stayed in the cart. kccd/nkc#157: opening the checkout emptied it.
test('only ticked lines are ordered, and "buy now" leaves the cart as it was', async t => {
  const phone = await customer(t);
  await choose(phone, tea, '加入购物车');
  await choose(phone, cup, '加入购物车');
  await choose(phone, cup);
  await phone.see('¥58.00');

  await phone.open('/pages/cart/index');
  await phone.see('结算(2)');
  await phone.tap('增加');
  await phone.see('结算(3)');
  await phone.tap(/^选择明前/);
  await phone.see('结算(2)');
  await phone.see(/合计：\s*¥100.00/);
  await phone.look('cart');
  await phone.tap('结算(2)');
  await phone.see('买家留言');
  assert.equal((await phone.api('POST', '/carts', {})).lines.length, 2, 'the website still shows both');
  await phone.tap('提交订单');
  await paid(phone, 10_800);

  await phone.open('/pages/cart/index');
  await phone.tap('全选');
  await phone.see(/合计：\s*¥68.00/);
  await phone.tap('结算(1)');
  await phone.tap('提交订单');
  await phone.see('支付成功');
  await phone.open('/pages/cart/index');
  await phone.see('购物车还是空的');
});

// linlinjava/litemall#147: the coupon of an earlier checkout broke the next one.
test('a claimed coupon is used by itself, and does not block an order that it does not fit', async t => {
  const phone = await customer(t);
  await phone.open('/buy/coupons');
  await phone.tap('领取');
  await phone.see('去使用');
  await phone.look('coupons');
  await choose(phone, cup, '加入购物车');
  await phone.tap('查看购物车');
  await phone.tap('增加');
  await phone.tap('结算(2)');
  await phone.see(/应付：\s*¥88.00/);

  await phone.page.goBack();
  await phone.tap('减少');
  await phone.tap('结算(1)');
  await phone.tap('优惠券');
  await phone.see('未达到优惠券的使用金额');
  await phone.look('coupon-choice');
  await phone.fill('优惠码', 'WRONG');
  await phone.tap('使用');
  await phone.see('优惠码不存在');
  await phone.tap('关闭');
  await phone.tap('提交订单');
  await paid(phone, 5_800);
});

test('own fields, a typed code, a fapiao and another address reach the order', async t => {
  await api('PUT', '/config/invoices', { collects_fapiao: true });
  await api('POST', '/fields', {
    on: 'order',
    key: 'day',
    type: 'choice',
    choices: ['工作日', '周末'],
    label: '送货时间',
    access: 'BUYER',
  });
  const phone = await customer(t);
  const { see, tap, fill, look } = phone;
  await phone.api('POST', '/me/addresses', { address: { ...ADDRESS, region: 'CN-SH', city: '上海市', district: '徐汇区' } });
  await phone.open(`/pages/product/index?id=${pot.id}`);
  await tap('立即购买');
  await tap('确定');
  await see('请填写刻字');
  await fill('刻字', '清风');
  await see('每件另加 ¥10.00');
  await look('own-fields');
  await tap('确定');

  await tap(/西湖区/);
  await see('新增收货地址');
  await look('addresses');
  await tap('上海市 徐汇区 龙井路 1 号');
  await see(/徐汇区.*买家留言/);
  await tap('周末');
  await tap('优惠券');
  await fill('优惠码', ' new ');
  await tap('使用');
  await tap('发票');
  await fill('发票抬头', '李雷');
  await fill('接收邮箱', 'li@example.com');
  await look('fapiao');
  await tap('确定');
  const sent = phone.page.waitForRequest('**/checkout');
  await tap('提交订单');

  const order = await paid(phone, 29_800);
  assert.deepEqual([order.lines[0].fields, order.fields, order.address.city], [{ words: '清风' }, { day: '周末' }, '上海市']);
  assert.equal((await sent).postDataJSON().billing.fapiao.title, '李雷');
});

test('a buyer passes the queue of a flash sale', async t => {
  const phone = await customer(t);
  await phone.tap(cake.title);
  await phone.see(/距结束\s*02:/);
  await phone.look('flash-sale');
  await choose(phone, cake);
  await phone.tap('提交订单');
  await paid(phone, 10_700);
});

test('a presale takes the deposit, and the balance only after another tap', async t => {
  const phone = await customer(t, 'alipay');
  await phone.tap(box.title);
  await phone.see('定金 ¥50.00');
  await phone.look('presale');
  await choose(phone, box, '支付定金');
  await phone.look('presale-checkout');
  await phone.tap('提交订单');
  await phone.see(/应付尾款|定金已支付/);

  const order = await until(async () =>
    (await phone.api('GET', '/me/orders')).data.find(one => one.status === 'AWAITING_BALANCE'),
  );
  await phone.open(`/buy/pay?no=${order.order_no}`);
  await phone.see('¥328.00');
  await phone.look('cashier');
  await phone.tap('立即支付');
  await paid(phone, 37_800);
});

// woniudiancang/bee#17, jsmzmzjc/mzapp#12: a second tap placed a second order.
test('a double tap and lost responses place one order', async t => {
  const phone = await customer(t);
  await choose(phone, cup);
  const checkout = '**/carts/*/checkout';
  await phone.page.route(checkout, route => route.fetch().then(() => route.abort()));
  await phone.page.getByText('提交订单', { exact: true }).dblclick();
  await phone.see('不会重复提交');

  await phone.page.unroute(checkout);
  await phone.tap('提交订单');
  await paid(phone, 5_800);
});

// kccd/nkc#157: an old price was paid. nukeviet/module-shops#241: after cancelling, the button was dead.
test('a changed price is confirmed again, and a cancelled payment can be repeated', async t => {
  const phone = await customer(t);
  const whisk = await product('茶筅', 3_000, { photo: 'whisk' });
  await choose(phone, whisk);
  await api('PATCH', `/skus/${whisk.sku}`, { price: cny(3_500) });
  await phone.tap('提交订单');
  await phone.see('¥43.00');
  await phone.page.locator('uni-toast').getByText('价格有变动').waitFor();

  const { requestPayment } = phone.host;
  phone.host.requestPayment = () => assert.fail('requestPayment:fail cancel');
  await phone.tap('提交订单');
  await phone.see('已取消支付');
  phone.host.requestPayment = requestPayment;
  await phone.tap('立即支付');
  await paid(phone, 4_300);
});

test('an expired token is renewed, and an ended session leads to the sign-in', async t => {
  const phone = await customer(t);
  const spoil = change =>
    phone.page.evaluate(
      next => (localStorage[' session'] = JSON.stringify({ ...JSON.parse(localStorage[' session']), ...next })),
      change,
    );
  await spoil({ access_token: 'cu_expired' });
  await phone.open('/buy/addresses');
  await phone.see('李雷');

  await spoil({ access_token: 'cu_expired', refresh_token: 'ended' });
  await phone.open('/buy/addresses');
  await phone.tap('去登录');
  await phone.signIn();
  await phone.tap('编辑');
  await phone.tap('删除');
  await phone.tap('确定');
  await phone.see('还没有收货地址');
});

test('nothing is sent without consent, and a customer of the website pays with WeChat', async t => {
  const account = { email: 'lei@example.com', password: 'a long password', name: '李雷' };
  await api('POST', '/auth/register', account, '');
  const phone = await newPhone(t);
  const login = t.mock.method(phone.host, 'login');
  t.mock.method(phone.host, 'requirePrivacyAuthorize', () => assert.fail('refused'), { times: 1 });
  await phone.open('/pages/sign-in/index');
  await phone.tap('微信一键登录');
  await phone.tap('确定');
  await phone.see('同意隐私保护指引后才能登录');
  assert.equal(login.mock.callCount(), 0);

  await phone.tap('邮箱登录');
  await phone.fill('邮箱', account.email);
  await phone.tap('邮箱登录');
  await phone.see('邮箱或密码不正确');
  await phone.fill('密码', account.password);
  await phone.tap('邮箱登录');
  await phone.see('全部商品');
  await phone.api('POST', '/me/addresses', { address: ADDRESS });
  await choose(phone, cup);
  await phone.tap('提交订单');
  await paid(phone, 5_800);
});

for (const platform of ['wechat', 'alipay']) {
  test(`${platform}: a buyer subscribes after paying, and gets the message about the parcel`, async t => {
    const medium = platform.toUpperCase();
    const app = platform === 'wechat' ? { ...fakes.mini_program.keys, app_id: APP_IDS.wechat } : {};
    const settings = { ...app, page: 'orders/list' };
    const parameters = { [platform === 'wechat' ? 'thing1' : 'keyword1']: '已发货' };
    await api('POST', '/notification-templates', {
      scene: 'order.shipped',
      medium,
      language: 'zh-CN',
      provider_template_id: 'T1',
      parameters,
    });
    await api('POST', '/notification-channels', { service: medium, name: medium, scenes: ['order.shipped'], settings });

    const phone = await customer(t, platform);
    await choose(phone, cup);
    await phone.tap('提交订单');
    const { order_no } = await paid(phone, 5_800);
    await phone.look('paid');
    await phone.tap('接收订单通知');
    await phone.see('已开启通知');

    await api('POST', `/orders/${order_no}/ship`, {});
    await until(async () =>
      (await api('GET', '/notifications')).data.some(one => one.medium === medium && one.status === 'SENT'),
    );
  });
}

test('a buyer reads and accepts the terms, and is asked again when they have changed', async t => {
  const terms = { slug: 'terms', role: 'TERMS', title: '销售条款', status: 'PUBLISHED', body: '## 退货\n\n- 七天内可退' };
  const { id } = await api('POST', '/pages', terms);
  await api('PATCH', '/config/checkout', { consent: 'CHECKBOX' });
  t.after(() => api('PATCH', '/config/checkout', { consent: null }));

  const phone = await customer(t);
  await choose(phone, cup);
  await phone.tap('《销售条款》');
  await phone.see('七天内可退');
  await phone.look('legal-page');
  await Promise.all([phone.page.waitForResponse('**/storefront/pages'), phone.page.goBack()]);
  await phone.tap('我已阅读并同意');
  await phone.look('checkout-terms');

  await api('PATCH', `/pages/${id}`, { body: '十五天内可退' });
  await phone.tap('提交订单');
  await phone.see('店铺条款已更新');
  await phone.tap('提交订单');
  await phone.tap('确定');
  const { order_no } = await paid(phone, 5_800);
  assert.match(JSON.stringify(await api('GET', `/orders/${order_no}/consent`)), /十五天内可退/);
});

test('a buyer pays from the wallet, on delivery, and by transfer', async t => {
  await api('PATCH', '/config/checkout', {
    payment_methods: ['balance', 'cash_on_delivery', 'bank_transfer'],
    bank_details: '杭州银行 3301 0000',
  });
  const phone = await customer(t);
  const { id } = await phone.api('GET', '/me/profile');
  await api('POST', `/wallets/${id}/adjust`, { amount: cny(6_000), reason: '充值' });

  for (const [method, result] of Object.entries({ 余额支付: '支付成功', 货到付款: '请在收货时付款', 银行转账: '杭州银行' })) {
    await choose(phone, cup);
    await phone.tap(method);
    await phone.tap('提交订单');
    await phone.see(result);
  }
});

test('a gift card pays all, or a part and the chosen method the rest', async t => {
  await api('PATCH', '/config/checkout', { payment_methods: ['wechat', 'balance', 'cash_on_delivery'] });
  const phone = await customer(t);
  const { id } = await phone.api('GET', '/me/profile');
  await api('POST', `/wallets/${id}/adjust`, { amount: cny(5_300), reason: '充值' });

  for (const { method, result = '支付成功', received } of [
    { method: '微信支付', received: { gift_card: 500, wechat: 5_300 } },
    { method: '余额支付', received: { gift_card: 500, balance: 5_300 } },
    { method: '货到付款', result: '请在收货时付款', received: { gift_card: 500 } },
    { received: { gift_card: 5_800 } },
  ]) {
    const { code } = await api('POST', '/gift-cards', { amount: cny(received.gift_card) });
    await choose(phone, cup);
    await phone.tap('使用礼品卡');
    await phone.fill('卡密', code);
    await phone.tap('查询');
    await phone.tap('抵扣');
    await phone.see('移除');
    if (method) await phone.tap(method);
    await phone.look('gift-card');
    await phone.tap('提交订单');
    await phone.see(result);

    const [{ order_no }] = (await phone.api('GET', '/me/orders')).data;
    const { receipts } = await api('GET', `/orders/${order_no}`);
    assert.deepEqual(Object.fromEntries(receipts.map(one => [one.provider, one.amount.amount])), received);
  }
});

test('a gift card and the wallet pay a deposit, and leave the balance for later', async t => {
  const phone = await customer(t);
  const { id } = await phone.api('GET', '/me/profile');
  await api('POST', `/wallets/${id}/adjust`, { amount: cny(100_000), reason: '充值' });
  const { code } = await api('POST', '/gift-cards', { amount: cny(500) });

  await choose(phone, box, '支付定金');
  await phone.tap('使用礼品卡');
  await phone.fill('卡密', code);
  await phone.tap('查询');
  await phone.tap('抵扣');
  await phone.see('移除');
  await phone.tap('余额支付');
  await phone.look('gift-card-deposit');
  await phone.tap('提交订单');
  await phone.see(/应付尾款|定金已支付/);

  const [{ order_no }] = (await phone.api('GET', '/me/orders')).data;
  const { receipts } = await api('GET', `/orders/${order_no}`);
  const amounts = receipts.map(one => one.amount.amount);
  assert.deepEqual(amounts, [500, 4_500]);
});

test('a transfer pays the balance after a gift card has paid the deposit', async t => {
  const { payment_methods } = await api('GET', '/config/checkout');
  t.after(() => api('PATCH', '/config/checkout', { payment_methods }));
  await api('PATCH', '/config/checkout', { payment_methods: ['bank_transfer'], bank_details: '杭州银行 3301 0000' });
  const phone = await customer(t);
  const { code } = await api('POST', '/gift-cards', { amount: cny(5_000) });

  await choose(phone, box, '支付定金');
  await phone.tap('使用礼品卡');
  await phone.fill('卡密', code);
  await phone.tap('查询');
  await phone.tap('抵扣');
  await phone.see('移除');
  await phone.tap('提交订单');
  await phone.see('应付尾款');
  await phone.tap('立即支付');
  await phone.see('杭州银行');
});

test("the shop's own method pays the rest after a gift card, in the checkout and at the cashier", async t => {
  const { payment_methods } = await api('GET', '/config/checkout');
  t.after(() => api('PATCH', '/config/checkout', { payment_methods }));
  const own = await api('POST', '/payment-methods', { label: '到店付款', instructions: '请到龙井路门店付款' });
  await api('PATCH', '/config/checkout', { payment_methods: [own.code] });
  const phone = await customer(t);

  /** @param {{ id: string }} item @param {number} amount @param {string} [button] */
  async function orderWithCard(item, amount, button) {
    const { code } = await api('POST', '/gift-cards', { amount: cny(amount) });
    await choose(phone, item, button);
    await phone.tap('使用礼品卡');
    await phone.fill('卡密', code);
    await phone.tap('查询');
    await phone.tap('抵扣');
    await phone.see('移除');
    await phone.tap('提交订单');
  }

  /** @param {number} rest */
  async function awaitsOwnMethod(rest) {
    await phone.see(own.instructions);
    const [order] = (await phone.api('GET', '/me/orders')).data;
    assert.deepEqual([order.payment_provider, order.amount_due.amount], [own.code, rest]);
  }

  await orderWithCard(cup, 500);
  await awaitsOwnMethod(5_300);

  // The card pays, but the choice of the method does not reach the shop.
  await phone.page.route('**/payments', route => route.abort());
  await orderWithCard(cup, 800);
  await phone.see('请核对应付金额');
  await phone.page.unroute('**/payments');
  await phone.tap(own.label);
  await phone.tap('立即支付');
  await awaitsOwnMethod(5_000);

  // The card pays the whole deposit, so the checkout asks for no method.
  await orderWithCard(box, 5_000, '支付定金');
  await phone.see('应付尾款');
  await phone.tap(own.label);
  await phone.tap('立即支付');
  await awaitsOwnMethod(32_800);
});
