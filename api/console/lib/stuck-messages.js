// The messages that should have been sent by now.

import { useResource } from './api.js';
import { now } from './format.js';
import { may } from './session.js';

/** @typedef {import('../types').Notification} Message */

/** Time after which a message counts without a failure. None is recorded without a channel, or in a known outage. */
const LATE_MS = 60_000;

/** Returns those among the newest that wait, newest first. @returns {Message[]} */
export function useStuckMessages() {
  /** @type {Message[]} */
  const pending = useResource(may('notifications:read') && '/notifications', { status: 'PENDING', limit: 200 }).data?.data ?? [];
  return pending.filter(one => one.failures > 0 || now.value - Date.parse(one.send_at) > LATE_MS);
}

/** @param {Message[]} messages newest first */
export const lastError = messages => messages.find(one => one.result)?.result;
