// Guests who check out at Vendure's Shop API on this machine, as those of `agora bench checkout` do.
//
//   node buyers.mjs GOODS_FILE usual|fewest CONNECTIONS SECONDS PORT…
//
// With 0 seconds, each connection is one buyer of the first product. Prints a line of JSON for each guest.

import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { json } from 'node:stream/consumers';

const TIMEOUT_MS = 120_000;
const SHIPPING_MINOR = 1200;
const ORDER_FIELDS = '{ state totalWithTax total lines { quantity linePriceWithTax } }';
const ORDER = `{
  ... on Order ${ORDER_FIELDS}
  ... on ErrorResult { errorCode message }`;
const TRANSITION = '... on OrderStateTransitionError { transitionError }';
const ADDRESS = 'fullName: "Ada Li", countryCode: "CN", province: "Zhejiang", city: "Hangzhou", streetLine1: "1 Longjing Road"';

// Variables keep the texts constant, so that the server can cache the parsed queries.
const ADD = `mutation ($id: ID!) { addItemToOrder(productVariantId: $id, quantity: 1) ${ORDER} } }`;
const RECIPIENT = `
  setCustomerForOrder(input: { emailAddress: $email, firstName: "Ada", lastName: "Li" }) { ... on ErrorResult { errorCode } }
  setOrderShippingAddress(input: { ${ADDRESS} }) { ... on ErrorResult { errorCode } }`;
const DELIVER = `mutation ($email: String!, $method: ID!) {
  ${RECIPIENT}
  setOrderShippingMethod(shippingMethodId: [$method]) ${ORDER} }
}`;
const PLACE = `mutation { transitionOrderToState(state: "ArrangingPayment") ${ORDER} ${TRANSITION} } }`;
const PAYMENT = `addPaymentToOrder(input: { method: "mock", metadata: {} }) ${ORDER} ${TRANSITION} }`;
const PAY = `mutation { ${PAYMENT} }`;
// Two requests are the fewest: without the token of the first response, each mutation would get a session of its own.
const ADD_ALL = `mutation ($inputs: [AddItemInput!]!) {
  addItemsToOrder(inputs: $inputs) { order ${ORDER_FIELDS} errorResults { ... on ErrorResult { errorCode message } } }
}`;
const FINISH = `mutation ($email: String!, $method: ID!) {
  ${RECIPIENT}
  setOrderShippingMethod(shippingMethodId: [$method]) { ... on ErrorResult { errorCode } }
  transitionOrderToState(state: "ArrangingPayment") { ... on ErrorResult { errorCode } ${TRANSITION} }
  ${PAYMENT}
}`;

const { variants, shipping } = JSON.parse(readFileSync(process.argv[2], 'utf8'));
const isFewest = process.argv[3] === 'fewest';
const [connections, seconds, ...ports] = process.argv.slice(4).map(Number);
/** @type {(bound: number) => number} */
const below = bound => Math.floor(Math.random() * bound);

/** @type {(port: number, email: string) => Promise<void>} */
async function checkOut(port, email) {
  const headers = { 'content-type': 'application/json' };
  /** @type {(query: string, variables?: object) => Promise<any>} */
  const send = async (query, variables) => {
    const options = { host: '127.0.0.1', port, path: '/shop-api', method: 'POST', headers };
    const response = await new Promise((resolve, reject) =>
      request({ ...options, signal: AbortSignal.timeout(TIMEOUT_MS) }, resolve)
        .on('error', reject)
        .end(JSON.stringify({ query, variables })),
    );
    headers.authorization ??= `Bearer ${response.headers['vendure-auth-token']}`;
    const body = await json(response);
    const results = Object.values(body.data ?? {});
    const isRejected = results.some(result => result?.errorCode || result?.errorResults?.length);
    if (!body.data || body.errors || isRejected) throw new Error(JSON.stringify(body));
    return results.at(-1);
  };
  const first = seconds === 0 ? 0 : below(variants.length);
  const lines = [first, (first + 1 + below(variants.length - 1)) % variants.length].map(at => variants[at]);
  const delivery = { email, method: shipping };
  const requests = isFewest
    ? [[ADD_ALL, { inputs: lines.map(({ id }) => ({ productVariantId: id, quantity: 1 })) }], [FINISH, delivery]]
    : [...lines.map(({ id }) => [ADD, { id }]), [DELIVER, delivery], [PLACE], [PAY]];
  let order;
  for (const [query, variables] of requests) order = await send(query, variables);
  const total = ((lines[0].price + lines[1].price) * 9) / 10 + SHIPPING_MINOR;
  if (order.state !== 'PaymentSettled' || order.totalWithTax !== total || order.total >= total) {
    throw new Error(`expected a paid order of ${total} with tax: ${JSON.stringify(order)}`);
  }
}

const endMs = Date.now() + seconds * 1000;
let guests = 0;
await Promise.all(
  Array.from({ length: connections }, async (_, connection) => {
    do {
      const begun = Date.now() / 1000;
      const result = await checkOut(ports[connection % ports.length], `guest-${guests++}@example.com`).then(
        () => 'paid',
        error => (/insufficient.stock/i.test(error.message) ? 'refused' : error.message),
      );
      console.log(JSON.stringify({ begun, ended: Date.now() / 1000, result }));
    } while (Date.now() < endMs);
  }),
);
