// What the list of gift cards and the page of one card share.

import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { statusBadge } from '../../browser/components/basic.js';
import { Text } from '../../browser/components/fields.js';
import { Moment } from './inputs.js';

/** @typedef {import('../../browser/types').GiftCardDetails} GiftCard */

/** @param {{ last_characters: string }} card */
export const cardName = card => `···· ${card.last_characters}`;

/** @returns {Record<string, string>} */
export const cardSources = () => ({
  SOLD: t('Sold'),
  ISSUED: t('Issued by staff'),
  IMPORTED: t('Imported'),
  REFUND: t('Refund'),
});

/** @returns {import('../lib/payments.js').Statuses} */
const statuses = () => ({
  USABLE: [t('Usable'), 'good', 'full'],
  EMPTY: [t('No balance'), '', 'stop'],
  EXPIRED: [t('Expired'), '', 'stop'],
  DISABLED: [t('Disabled'), 'bad', 'stop'],
  BLOCKED: [t('On hold'), 'warn', 'wait'],
  TEST: [t('Test payment'), '', 'stop'],
});

/** @param {GiftCard} card */
export const cardBadge = card => statusBadge(statuses(), card.obstacle ?? 'USABLE');

/** @param {import('./form.js').Binder} field */
export const cardFields = field => html`
  <${Moment} end ...${field('expires_at', t('Expires'))} help=${t('Empty means never. Many countries set a minimum validity.')} />
  <${Text} ...${field('note', t('Internal note'))} />
`;
