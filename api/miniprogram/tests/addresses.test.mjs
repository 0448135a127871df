// Addresses with a postal code, and addresses abroad.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lookAt, newBuyer, tapAll } from './business.mjs';
import { newPhone } from './phone.mjs';
import { ADDRESS, api, product } from './shop.mjs';

test('a buyer adds the postal code that a new zone needs, and pays the fee of that zone', async t => {
  const tea = await product('龙井', 5_000);
  const phone = await newBuyer(t);
  const { data: templates } = await api('GET', '/shipping-templates');
  const zones = [
    { regions: ['CN'], first_fee_minor: 800 },
    { regions: ['CN'], postcodes: ['3100'], first_fee_minor: 300 },
  ];
  await api('PATCH', `/shipping-templates/${templates[0].id}`, { zones });

  await phone.open(`/pages/product/index?id=${tea.id}`);
  await tapAll(phone, '立即购买', '确定');
  await phone.see('买家留言');
  await tapAll(phone, '余额支付', '提交订单');
  await phone.see('请检查收货地址的邮政编码');

  await tapAll(phone, /西湖区/, '编辑');
  await phone.fill('邮政编码', '310013');
  await phone.look('address-postal-code');
  await tapAll(phone, '保存', /310013/);
  await phone.see('¥3.00');
  await phone.tap('提交订单');
  await phone.see('支付成功');

  const { data: orders } = await phone.api('GET', '/me/orders');
  assert.equal(orders[0].address.postal_code, '310013');
  assert.equal(orders[0].totals.grand_total.amount, 5_300);
});

test('an address abroad is in the order of its country', async t => {
  const phone = await newPhone(t);
  await phone.signIn();
  const place = { country: 'DE', region: null, district: '', city: 'Berlin', line1: 'Unter den Linden 1', postal_code: '10117' };
  await phone.api('POST', '/me/addresses', { address: { ...ADDRESS, ...place, phone: '+49 30 123456' } });
  const tokyo = {
    country: 'JP',
    region: 'JP-13',
    district: '',
    city: 'Chiyoda',
    line1: '1-1 Marunouchi',
    postal_code: '100-0005',
  };
  await phone.api('POST', '/me/addresses', { address: { ...ADDRESS, ...tokyo, phone: '+81 3 1234 5678' } });

  await phone.open('/buy/addresses');
  await phone.see('1-1 Marunouchi, Chiyoda, Tokyo, 100-0005, JP');
  await lookAt(phone, 'Unter den Linden 1, 10117 Berlin, DE', 'address-abroad');
});
