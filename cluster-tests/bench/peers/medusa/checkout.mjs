// A guest's checkout at Medusa's Store API.

export const SOLD_OUT = /insufficient_inventory|not enough stock/i;

// As much as Vendure is asked for. By default, Medusa reads over a hundred fields for each response.
const CART = 'id,total,tax_total,items.quantity,items.total';
const ADDRESS = { first_name: 'Ada', last_name: 'Li', country_code: 'cn', province: 'cn-33', city: 'Hangzhou', address_1: '1 Longjing Road' };

/** @type {import('../buyers.mjs').CheckOut} */
export async function checkOut({ post, goods, lines, email, isFewest }) {
  /** @type {(path: string, fields: string, input?: object) => Promise<any>} */
  const send = async (path, fields, input = {}) => {
    const { response, body } = await post(`/store${path}?fields=${fields}`, { 'x-publishable-api-key': goods.key }, input);
    if (response.statusCode !== 200 || body.error) throw new Error(JSON.stringify(body.error ?? body));
    return body;
  };
  const items = lines.map(({ id }) => ({ variant_id: id, quantity: 1 }));
  const recipient = { email, shipping_address: ADDRESS };

  const { cart } = await send('/carts', CART, { region_id: goods.region, ...(isFewest && { items, ...recipient }) });
  if (!isFewest) {
    for (const item of items) await send(`/carts/${cart.id}/line-items`, CART, item);
    await send(`/carts/${cart.id}`, CART, recipient);
  }
  await send(`/carts/${cart.id}/shipping-methods`, CART, { option_id: goods.shipping });
  const { payment_collection } = await send('/payment-collections', 'id', { cart_id: cart.id });
  await send(`/payment-collections/${payment_collection.id}/payment-sessions`, 'id', { provider_id: 'pp_system_default' });
  const { order } = await send(`/carts/${cart.id}/complete`, `${CART},payment_collections.status`);
  const isPaid = order.payment_collections[0].status === 'authorized';
  return { isPaid, total: Math.round(order.total * 100), tax: Math.round(order.tax_total * 100) };
}
