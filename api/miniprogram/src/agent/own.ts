// The agent of the customer who is signed in.

import type { Headcount } from '@sdk';
import { call, requireSession } from '@/lib/api';
import { localNumber } from '@/lib/format';
import { customer } from '@/lib/session';
import { t } from '@/lib/texts';

/** Maximum quantity of a line of a restock or a delivery. */
export const QUANTITY_MAX = 99_999;

export async function agentPath(): Promise<{ agent_id: string }> {
  requireSession();
  return { agent_id: customer.value?.agent_id ?? (await call('GET /me/agent')).id };
}

export const headcount = (count?: Headcount | null): string => `${count?.value ?? 0}${count?.exact === false ? '+' : ''}`;
export const percent = (bps: number): string => `${localNumber(bps / 100)}%`;
export const levelName = (level: number): string =>
  [t('Own purchase rebate'), t('Level 1 commission'), t('Level 2 commission'), t('Level 3 commission')][level];
