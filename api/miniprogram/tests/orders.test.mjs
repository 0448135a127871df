// A buyer's orders, after-sales requests and account.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { addPhoto, lookAt, loseResponses, newBuyer, openedFile, tapAll } from './business.mjs';
import { newPhone } from './phone.mjs';
import { ADDRESS, api, cny, fakes, payOrder, placeOrder, product, until } from './shop.mjs';

let tea;
before(async () => {
  const variants = [
    ['50g', 6_800],
    ['100g', 9_800],
  ].map(([size, price]) => ({ code: `RED-${size}`, options: [size], price: cny(Number(price)), on_hand: 500 }));
  tea = await product('正山小种红茶', 6_800, { photo: 'tin-red', options: ['规格'], variants });
});

// litemall #193 listed a cancelled order twice, and in #256 a button also opened the order. openfoodnetwork #8806 and
// leshare-shop-weapp #6 kept the old list, and wechat-app-mall #2 the old badge.
test('the list and the badges follow an order that is cancelled in the list or on its page', async t => {
  const phone = await newBuyer(t);
  for (let orders = 0; orders < 12; orders += 1) await placeOrder(phone.id, tea.sku);
  await phone.tap('我的');
  await lookAt(phone, /^12$/, 'account');
  assert.equal(await phone.page.getByText('消息').count(), 0, 'the shop has no channel');
  await phone.tap('待付款');
  await lookAt(phone, '去付款', 'orders');
  await phone.page.getByText('加载更多').dispatchEvent('click');
  await phone.see('没有更多了');

  await phone.tap(/^订单号/);
  await lookAt(phone, '超时自动取消', 'order-unpaid');
  await tapAll(phone, '取消订单', '确定');
  await phone.see('订单已取消');
  await phone.page.goBack();
  await phone.see('没有更多了');
  await phone.see('已取消');
  await tapAll(phone, '取消订单', '确定');
  await phone.page.getByText('已取消').nth(1).waitFor();
  assert.equal(await phone.page.getByText(/^订单号/).count(), 12);

  await tapAll(phone, '再次购买');
  await phone.page.waitForURL(/cart/);
  await phone.see(tea.title);
  await phone.tap('我的');
  await phone.see(/^10$/);
});

test('before the shipment, a buyer changes the address, asks for a fapiao, and asks to cancel a unit', async t => {
  const phone = await newBuyer(t, 'alipay');
  await api('PUT', '/config/invoices', { collects_fapiao: true });
  await phone.api('POST', '/me/addresses', { address: { ...ADDRESS, line1: '虎跑路 2 号' } });
  const no = await placeOrder(phone.id, tea.sku, 2);
  await payOrder(no);

  await phone.open(`/orders/detail?no=${no}`);
  await phone.tap('修改');
  await lookAt(phone, '虎跑路', 'order-address');
  await phone.tap(/虎跑路/);
  await phone.see('地址已修改');
  assert.equal((await api('GET', `/orders/${no}`)).address.line1, '虎跑路 2 号');

  await phone.tap('申请开票');
  await phone.fill('发票抬头', '个人抬头');
  await phone.fill('接收邮箱', 'buyer@example.com');
  await phone.tap('确定');
  await lookAt(phone, '个人抬头', 'order-fapiao');

  await tapAll(phone, '申请售后', '减少', '拍错多拍', '提交申请', '撤销申请', '确定');
  await phone.see('该申请已撤销');
  const [request] = (await phone.api('GET', '/aftersales')).data;
  assert.deepEqual([request.type, request.shipped, request.amount], ['REFUND_ONLY', false, cny(6_800)]);
});

test('a buyer reviews a product with a photo, changes the review, and finds it below the product', async t => {
  const phone = await newBuyer(t);
  await api('PUT', '/settings/reviews', { enabled: true, needs_approval: false });
  const no = await placeOrder(phone.id, tea.sku);
  await payOrder(no);
  await api('POST', `/orders/${no}/ship`, {});

  await phone.open(`/orders/detail?no=${no}`);
  await tapAll(phone, '去评价', '5 星');
  await phone.fill('说说您的使用感受（选填）', '松烟香很足');
  await addPhoto(phone, '上传照片');
  await lookAt(phone, '将公开显示', 'review-form');
  await phone.tap('提交评价');
  await phone.see('已发布');
  await tapAll(phone, '4 星', '提交评价');
  await phone.see('修改');

  await phone.open(`/pages/product/index?id=${tea.id}`);
  await tapAll(phone, '4.0 分', '有图（1）');
  await lookAt(phone, '松烟香很足', 'reviews');
  await phone.tap('5 星（0）');
  await phone.see('暂无评价');
});

test('a buyer opens the invoice', async t => {
  const phone = await newBuyer(t);
  const seller = { seller_name: 'Tea Ltd', seller_address: 'Road 1', tax_no: '143/123/45678', exemption_note: 'Exempt' };
  await api('PUT', '/config/invoices', { ...seller, enabled: true, issue_when: 'MANUAL' });
  const order_no = await placeOrder(phone.id, tea.sku);
  await payOrder(order_no);
  const { number } = await api('POST', '/invoices', { order_no });

  await phone.open(`/orders/detail?no=${order_no}`);
  assert.equal(await openedFile(phone, `账单 ${number}`), '%PDF');
  await phone.look('order-invoice');
});

test('a buyer signs in with a code by SMS, and picks a date in the sheet of Alipay', async t => {
  const template = { scene: 'auth.code', medium: 'SMS', language: 'zh-CN', body: '{{code}}', provider_template_id: 'SMS_1' };
  await api('POST', '/notification-templates', { ...template, parameters: { code: '{{code}}' } });
  await api('POST', '/notification-channels', { service: 'ALIYUN', name: '短信', scenes: [], settings: fakes.aliyun.keys });
  await api('PATCH', '/config/sign-in', { sms_countries: ['CN'] });
  await api('POST', '/fields', { on: 'customer', key: 'birthday', type: 'date', label: '生日', access: 'BUYER' });

  const phone = await newPhone(t, 'alipay');
  await phone.open('/account/profile');
  await tapAll(phone, '去登录', '手机号登录', '同意条款');
  await phone.fill('手机号', ADDRESS.phone);
  await phone.tap('获取验证码');
  await lookAt(phone, /\d+\s*秒后重发/, 'sign-in-sms');
  await phone.tap('手机号登录');
  await phone.see('验证码错误或已失效');
  const sms = await until(async () =>
    (await (await fetch(`${fakes.aliyun.url}/fake/messages`)).json()).find(one => one.PhoneNumbers),
  );
  await phone.fill('验证码', JSON.parse(sms.TemplateParam).code);

  phone.host.datePicker = () => ({ date: '1990-02-03' });
  await tapAll(phone, '手机号登录', '请选择日期');
  await phone.see('1990-02-03');
  await phone.tap('保存');
  await phone.see('已保存');
  assert.deepEqual((await phone.api('GET', '/me/profile')).fields, { birthday: '1990-02-03' });
});

test('a pasted address fills the form', async t => {
  const { signIn, open, fill, tap, see, look, page } = await newPhone(t);
  await signIn();
  await open('/buy/address');

  for (const [pasted, area, street] of [
    ['李雷，138 0013 8000，浙江省杭州市西湖区龙井路 1 号', '浙江省 杭州市 西湖区', '龙井路 1 号'],
    [
      '收件人：李雷\n手机号码：+86 13800138000\n所在地区：上海市上海市黄浦区\n详细地址：南京东路2号',
      '上海市 黄浦区',
      '南京东路2号',
    ],
    ['江苏省，苏州市，姑苏区，平江路5号，李雷，13800138000', '江苏省 苏州市 姑苏区', '平江路5号'],
    ['广州越秀区北京路3号, 李雷 13800138000', '广东省 广州市 越秀区', '北京路3号'],
    ['李雷13800138000吉林省 长春市 南关区 人民大街4号', '吉林省 长春市 南关区', '人民大街4号'],
  ]) {
    for (const input of await page.locator('input').all()) await input.clear();
    await fill('整段地址', pasted);
    await tap('识别');
    await page.locator('.cell', { hasText: area }).waitFor();
    const values = async () => Promise.all((await page.locator('input').all()).map(input => input.inputValue()));
    await until(async () => (await values()).join() === `李雷,13800138000,${street},,`);
  }
  await look('address-pasted');

  await fill('整段地址', '老地方');
  await tap('识别');
  await see('未识别到城市');
});

test('an exchange is requested once although its response is lost, and asks for the surcharge after an appeal', async t => {
  const phone = await newBuyer(t);
  const no = await placeOrder(phone.id, tea.sku, 2);
  await payOrder(no);
  await api('POST', `/orders/${no}/ship`, { carrier: '顺丰速运', tracking_no: 'SF100' });

  await phone.open(`/orders/detail?no=${no}`);
  await phone.see('SF100');
  await tapAll(phone, '申请售后', '换货', '减少', /100g/, '拍错规格');
  await addPhoto(phone);
  await lookAt(phone, /需补差价\s*¥30.00/, 'case-exchange');
  await loseResponses(phone, '/aftersales', '提交申请');
  await phone.tap('提交申请');
  await phone.see('等待商家处理');
  const { data: requests } = await phone.api('GET', '/aftersales');
  assert.equal(requests.length, 1);

  await api('POST', `/aftersales/${requests[0].id}/reject`, { reason: '<i>已拆封' });
  await phone.page.reload();
  await phone.see('<i>已拆封');
  await phone.tap('我要申诉');
  await phone.fill('请说明理由', '只拆了外箱');
  await phone.look('case-appeal');
  await phone.tap('提交申诉');
  await phone.see('等待商家处理');

  await api('POST', `/aftersales/${requests[0].id}/approve`, {});
  await phone.page.reload();
  await phone.tap(/支付差价 ¥30.00/);
  await phone.see('微信支付');
});

test('a buyer edits the profile, and erases the account once no order is open', async t => {
  const phone = await newPhone(t);
  await phone.open('/pages/account/index');
  await lookAt(phone, '登录 / 注册', 'account-guest');
  await tapAll(phone, '个人资料', '去登录');
  const id = await phone.signIn();
  await phone.fill('昵称', '爱喝茶');
  await lookAt(phone, '已绑定', 'profile');
  await phone.tap('保存');
  await phone.see('已保存');
  assert.equal((await api('GET', `/customers/${id}`)).name, '爱喝茶');

  const no = await placeOrder(id, tea.sku);
  await phone.tap('注销账号');
  await lookAt(phone, '权益将会失效', 'erase');
  await tapAll(phone, '确认注销', '确定');
  await phone.see('还有未完成的订单');
  await api('POST', `/orders/${no}/cancel`, {});

  // This is the response to a session that is older than ten minutes.
  await phone.page.route('**/me/erase', route => route.fulfill({ status: 403, json: { details: { reason: 'SIGN_IN_AGAIN' } } }), {
    times: 1,
  });
  await Promise.all([phone.page.waitForResponse('**/auth/wechat'), tapAll(phone, '确认注销', '确定')]);
  await phone.see('账号已注销');
  await until(async () => (await api('GET', `/orders/${no}`)).address?.name !== ADDRESS.name);
  await tapAll(phone, '回到首页', '我的');
  await phone.see('登录 / 注册');
});
