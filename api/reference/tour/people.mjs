// The steps about staff, programs and customers.

import { cny, inDays } from './recorder.mjs';

/** @typedef {import('./recorder.mjs').Recorder} Recorder */

const passwords = { current_password: 'a long first passphrase', new_password: 'another long passphrase' };

export const address = {
  name: 'Example Customer',
  phone: '13800138000',
  country: 'CN',
  region: 'CN-31',
  city: 'Shanghai',
  line1: '1 Example Road',
  postal_code: '200001',
};

/** Returns the access token of a new member of staff. @param {Recorder} tour */
export async function staff(tour) {
  const email = 'finance@example.com';
  const permissions = ['orders:read', 'shipments:write'];
  await tour.create('createApiKey', 'api_key_id', { name: 'Warehouse system', permissions, expires_at: inDays(365) });
  const { password } = await tour.create('createStaff', 'staff_id', { email, name: 'Finance desk', role: 'SUPPORT' });
  await tour.call('changeStaff', { role: 'FINANCE' });
  const first = await tour.call('signIn', { email, password });
  await tour.call('getMe', undefined, { key: first.access_token });
  await tour.call('changePassword', { ...passwords, current_password: password }, { key: first.access_token });
  const credentials = { email, password: passwords.new_password };
  await tour.call('signIn', credentials);
  const sessions = await tour.call('listSessions', undefined, { query: { staff_id: tour.ids.staff_id } });
  tour.ids.session_id = sessions.data.at(-1).id;
  await tour.call('signIn', credentials);
  return (await tour.call('refreshSession')).access_token;
}

/** Returns the access token of a new customer. @param {Recorder} tour */
export async function customer(tour) {
  const { ids } = tour;
  const credentials = { email: 'customer@example.com', password: passwords.current_password };
  await tour.call('createAccount', { name: 'Example Tea House', kind: 'customer' });
  await tour.call('registerCustomer', { ...credentials, name: address.name });
  await tour.call('changeCustomerPassword', passwords, { key: (await tour.call('signInCustomer', credentials)).access_token });
  await tour.call('signInCustomer', { ...credentials, password: passwords.new_password });
  const own = { key: (await tour.call('refreshCustomerSession')).access_token };
  ids.account_id = (await tour.call('getProfile', undefined, own)).id;
  await tour.call('changeProfile', { phone: address.phone }, own);
  const saved = await tour.call('addMyAddress', { address, is_default: true }, own);
  ids.address_id = saved.id;
  await tour.call('replaceMyAddress', { address: { ...address, line2: 'Floor 3' }, is_default: true }, own);
  await tour.call('listMyAddresses', undefined, own);
  await tour.call('deleteMyAddress', undefined, own);
  await tour.call('changeCustomer', { level: 'SILVER' });
  await tour.call('adjustWallet', { amount: cny(500_000), reason: 'Prepayment by bank transfer' });
  return own.key;
}

/** @param {Recorder} tour */
export async function signOut(tour) {
  await tour.call('signIn', { email: 'finance@example.com', password: passwords.new_password });
  await tour.call('signOut');
  await tour.call('signInCustomer', { email: 'customer@example.com', password: passwords.new_password });
  await tour.call('signOutCustomer');
}
