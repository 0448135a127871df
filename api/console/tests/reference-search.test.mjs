// What the API reference finds in the recorded document: the hits of its search, and the lists for ids. Needs no node.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { operationsOf } from '../../reference/page/document.js';
import { examplesOf } from '../../reference/page/examples.js';
import { exampleIds, realIds, withIds } from '../../reference/page/ids.js';
import { searchOf } from '../../reference/page/search.js';

const read = path => JSON.parse(readFileSync(new URL(path, import.meta.url), 'utf8'));
const openapi = read('../../record/openapi.json');
const operations = operationsOf(openapi);
const exampleOf = examplesOf(openapi, read('../../reference/page/recorded.json'));
const search = searchOf({ document: openapi, operations });

/** @param {Record<string, string | undefined>} expected The first hit of each query. */
function assertFirst(expected) {
  const first = query => search(query)[0]?.href.split('/')[2];
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map(query => [query, first(query)])), expected);
}

test('the words of a task find its operation first', () => {
  assertFirst({
    'create order': 'placeOrder',
    'place an order': 'placeOrder',
    'cancel order': 'cancelOrder',
    orders: 'listOrders',
    refund: 'createRefund',
    'refund an order': 'createRefund',
    'upload picture': 'uploadFile',
    'upload an image': 'uploadFile',
    'update product': 'changeProduct',
    'create categ': 'createCategory',
    login: 'signIn',
    'refund zebra': undefined,
    '?': undefined,
  });
});

test('an address finds its operation first', () => {
  assertFirst({
    'POST /refunds': 'createRefund',
    'get /api/v2/refunds': 'listRefunds',
    'POST /orders/batch': 'placeOrders',
    '/orders/{id}/cancel': 'cancelOrder',
    'GET /categories/tree': 'listCategoryTree',
    'GET https://shop.example/api/v2/orders/01marc544h000000010000008z?a=b': 'getOrder',
  });
});

test('a field finds the operation that takes it first', () => {
  assertFirst({
    coupon_codes: 'openCart',
    expected_total: 'placeOrder',
    tracking_no: 'createShipment',
    sku_code: 'createSku',
    delta: 'adjustStock',
  });
});

test('every error code and every operation is found first by its name', () => {
  const names = [
    ...openapi['x-error-codes'].map(one => one.code),
    ...operations.filter(one => !one.deprecated).map(one => one.id),
  ];
  assertFirst(Object.fromEntries(names.map(name => [name, name])));
});

/** Fills in the example of an operation from these lists, by `operationId`. Returns the form, and the names of ids that remain. */
async function filled(id, lists) {
  const operation = operations.find(one => one.id === id);
  const example = exampleOf(operation);
  const fresh = { values: {}, body: JSON.stringify(example.body ?? {}) };
  const ids = exampleIds(operation, example, fresh);
  const form = withIds(fresh, ids, await realIds(operations, ids, async list => lists[list.id] ?? []));
  return { values: form.values, body: JSON.parse(form.body), left: exampleIds(operation, example, form).map(one => one.name) };
}

test('the ids of an example are replaced from their lists, and the others are named', async () => {
  const order = await filled('placeOrder', { listAccounts: [{ id: 'acc_a' }], listSkus: [{ id: 'sku_a' }] });
  assert.deepEqual([order.body.user_id, order.body.items[0].sku_id, order.left], ['acc_a', 'sku_a', ['shipping_method_id']]);
  const listOrders = [{ id: 'ord_a', order_no: 'a' }];
  assert.equal((await filled('createRefund', { listOrders })).body.order_no, 'a');
  assert.deepEqual((await filled('getOrder', { listOrders })).values, { order_no: 'a' });
  const moved = await filled('moveCategory', { listCategories: [{ id: 'cat_a' }, { id: 'cat_b' }] });
  assert.deepEqual([moved.values.category_id, moved.body.parent_id, moved.left], ['cat_a', 'cat_b', []]);
  assert.deepEqual((await filled('getCart', {})).left, ['cart_id']);
});
