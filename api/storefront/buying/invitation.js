// The invite code of an agent's link, which `shop.js` has stored. No failure of it may prevent a purchase.

import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { customer, get, send } from './api.js';
import { memory } from './memory.js';

/** @returns {string | undefined} */
export const inviteCode = () => memory.invite.get() ?? undefined;

/** Forgets a code that the shop has refused. @param {any} problem */
function dropInvite(problem) {
  if ([400, 409].includes(problem.status)) memory.invite.clear();
}

/** Binds the customer, if one is signed in. */
export async function acceptInvite() {
  const invite_code = inviteCode();
  // An agent cannot be bound, but the code counts for the next order.
  const refused = (/** @type {any} */ problem) => problem.code !== 'AGENT_ALREADY_BOUND' && dropInvite(problem);
  if (invite_code && customer.value) await send('POST', '/me/referrer', { invite_code }).then(memory.invite.clear, refused);
}

/** Returns a cart with the code in it. Only a guest keeps the code for later carts. @param {any} cart @param {string} [token] */
export async function withInvite(cart, token) {
  const invite_code = inviteCode();
  if (!invite_code) return cart;

  const hasCode = invite_code === cart.invite_code;
  const invited = hasCode ? cart : await send('PATCH', `/carts/${cart.id}`, { invite_code }, token).catch(dropInvite);
  if (invited && !token) memory.invite.clear();
  return invited ?? cart;
}

export function InvitedBy() {
  const [name, setName] = useState('');
  useEffect(() => {
    const invite_code = inviteCode();
    if (!invite_code) return;
    get(`/agents/invitation?${new URLSearchParams({ invite_code })}`).then(
      ({ is_valid, agent_name }) => (is_valid ? setName(agent_name) : memory.invite.clear()),
      dropInvite,
    );
  }, []);
  return name && html`<p class="small dim">${t('Invited by {name}', { name })}</p>`;
}
