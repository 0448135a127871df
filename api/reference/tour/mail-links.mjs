// The steps about links by e-mail. They are described, because they need somebody who reads the mail.

import { cny } from './recorder.mjs';

/** @param {import('./recorder.mjs').Recorder} tour */
export function mailLinks(tour) {
  const { examples } = tour;
  const [email, password, token] = ['customer@example.com', 'a long new passphrase', 'AaEx'.padEnd(75, 'x')];
  /** @param {string} name @param {object} [body] @param {object} [response] */
  const accepted = (name, body, response = {}) => tour.describe(name, { body, status: 202, response });
  /** @param {string} name @param {object} body @param {object} response */
  const confirmed = (name, body, response) => tour.describe(name, { body: { token, ...body }, status: 200, response });
  const signedIn = examples.signInCustomer.response;
  const customer = { ...signedIn.customer, email_verified: true, shop_sends_mail: true };

  accepted('inviteStaff');
  accepted('requestPasswordReset', { email: 'finance@example.com' });
  confirmed('checkPasswordLink', {}, { shop_name: 'Example Shop' });
  confirmed('confirmPasswordReset', { password }, examples.signIn.response);
  accepted('inviteCustomer');
  tour.describe('getCustomerInvitations', { status: 200, response: { has_more: true, last_at: null } });
  accepted('inviteCustomers', undefined, { has_more: false, last_at: new Date().toISOString() });
  accepted('requestCustomerPasswordReset', { email });
  confirmed('checkCustomerPasswordLink', {}, { shop_name: 'Example Shop' });
  confirmed('confirmCustomerPasswordReset', { password }, { ...signedIn, customer });
  accepted('requestEmailVerification');
  confirmed('confirmEmailVerification', {}, customer);
  accepted('requestEmailChange', { email: 'customer@example.org', current_password: password });
  confirmed('confirmEmailChange', {}, { ...signedIn, customer: { ...customer, email: 'customer@example.org' } });
  accepted('requestOrderLink', { email });
  const { order_no, created_at } = examples.checkOutCart.response;
  const order = { order_no, order_token: 'ot_AaEx'.padEnd(46, 'x'), titles: ['Green tea'], grand_total: cny(4_900), created_at };
  confirmed('openOrderLink', {}, { data: [order] });
}
