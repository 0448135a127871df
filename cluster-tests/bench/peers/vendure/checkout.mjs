// A guest's checkout at Vendure's Shop API.

export const SOLD_OUT = /insufficient.stock/i;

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

/** @type {import('../buyers.mjs').CheckOut} */
export async function checkOut({ post, goods, lines, email, isFewest }) {
  const headers = {};
  /** @type {(query: string, variables?: object) => Promise<any>} */
  const send = async (query, variables) => {
    const { response, body } = await post('/shop-api', headers, { query, variables });
    headers.authorization ??= `Bearer ${response.headers['vendure-auth-token']}`;
    const results = Object.values(body.data ?? {});
    const isRejected = results.some(result => result?.errorCode || result?.errorResults?.length);
    if (!body.data || body.errors || isRejected) throw new Error(JSON.stringify(body));
    return results.at(-1);
  };
  const delivery = { email, method: goods.shipping };
  const requests = isFewest
    ? [[ADD_ALL, { inputs: lines.map(({ id }) => ({ productVariantId: id, quantity: 1 })) }], [FINISH, delivery]]
    : [...lines.map(({ id }) => [ADD, { id }]), [DELIVER, delivery], [PLACE], [PAY]];
  let order;
  for (const [query, variables] of requests) order = await send(query, variables);
  return { isPaid: order.state === 'PaymentSettled', total: order.totalWithTax, tax: order.totalWithTax - order.total };
}
