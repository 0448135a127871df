// The messages that should have been sent by now.

import { useResource } from './api.js';
import { now } from '../../browser/lib/format.js';
import { may } from './session.js';

/** @typedef {import('../../browser/types').Notification} Message */

/** Time after which a message counts without a failure. None is recorded without a channel, or in a known outage. */
const LATE_MS = 60_000;
/** Time for which a failed message is shown as a problem. It outlasts a weekend. */
const MISSED_MS = 4 * 24 * 3_600_000;

/** Returns those among the newest that wait, newest first. @returns {Message[]} */
export function useStuckMessages() {
  return useNewest('PENDING').filter(one => one.failures > 0 || now.value - Date.parse(one.send_at) > LATE_MS);
}

/** @param {string} status @returns {Message[]} */
const useNewest = status => useResource(may('notifications:read') && '/notifications', { status, limit: 200 }).data?.data ?? [];

/** Returns the latest that have failed and are worth sending again, newest first. @returns {Message[]} */
export const useMissedMessages = () =>
  [...useNewest('FAILED'), ...useNewest('DEAD_LETTER'), ...useNewest('DROPPED')]
    .filter(one => one.is_missed && now.value - Date.parse(one.updated_at) < MISSED_MS)
    .sort((a, b) => b.updated_at.localeCompare(a.updated_at));

/** @param {Message[]} messages newest first */
export const lastError = messages => messages.find(one => one.result)?.result;
