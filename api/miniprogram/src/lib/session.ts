// The customer who is signed in, and the agent who has invited them.

import type { CustomerSignedIn, Profile } from '@sdk';
import { shallowRef, watch } from 'vue';
import { platform } from '@/platform';
import { ApiError, call, hasStatus, keepSession, session } from './api';
import { decoded, type Query } from './navigation';
import { stored } from './stored';
import { t } from './texts';

export const customer = shallowRef<Profile>();
/** The code that an active agent adds to each shared page. */
export const ownInviteCode = stored('own invite', '');
/** The code of the last invitation, until the shop has decided about it. */
export const invitation = stored('invite', '');

function forgetCustomer(): void {
  customer.value = undefined;
  ownInviteCode.value = '';
}
watch(() => session.value?.customerId, forgetCustomer, { flush: 'sync' });

export async function loadCustomer(): Promise<Profile | undefined> {
  if (!session.value) return undefined;

  const profile = await call('GET /me/profile');
  const agent = profile.agent_id ? await call('GET /me/agent') : undefined;
  if (session.value?.customerId !== profile.id) return undefined;

  ownInviteCode.value = (agent?.status === 'ACTIVE' && agent.invite_code) || '';
  return (customer.value = profile);
}

/** It never fails, because no invitation may prevent a purchase. A code that remains goes into the cart. */
async function acceptInvitation(): Promise<void> {
  if (!invitation.value || !session.value) return;

  try {
    await call('POST /me/referrer', { body: { invite_code: invitation.value } });
    invitation.value = '';
  } catch (error) {
    // An agent cannot be bound, but the code counts for the next order.
    if (hasStatus(error, 400, 409) && (error as ApiError).problem.code !== 'AGENT_ALREADY_BOUND') invitation.value = '';
  }
}

/** A link has the code in `invite`, and WeChat's mini program code in `scene`. */
export function keepInvitation(query?: Query): void {
  const code = decoded(query?.invite ?? query?.scene);
  const isNew = code !== invitation.value && code !== ownInviteCode.value;
  if (!/^[\w-]{10,20}$/.test(code) || !isNew) return;

  invitation.value = code;
  acceptInvitation();
}

export async function beginSession(signedIn: CustomerSignedIn): Promise<void> {
  keepSession(signedIn);
  await acceptInvitation();
  await loadCustomer();
}

/** Signs in again, as an erasure requires. The phone's user may have another account than the present one. */
export async function signInAgain(): Promise<void> {
  const signedIn = await platform?.signIn();
  if (!signedIn || signedIn.customer.id !== session.value?.customerId)
    throw new Error(t('Please sign out and sign in again to do this.'));
  keepSession(signedIn);
}

export async function signOut(): Promise<void> {
  const refresh_token = session.value?.refresh_token;
  session.value = null;
  // The phone has forgotten the tokens in any case.
  await call('POST /auth/customer/logout', { body: { refresh_token } }).catch(() => {});
}

/** Whether the customer has an identity in this mini program, which its messages and payouts need. */
export async function isLinked(): Promise<boolean> {
  const { data } = await call('GET /me/identities');
  return data.some(one => one.kind.toLowerCase() === platform?.name && (one.kind !== 'WECHAT' || one.app_id === BUILD.appId));
}
