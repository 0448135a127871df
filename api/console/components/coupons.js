// Individual coupons: their state, and issuing and revoking them.

import { send, useList } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge, Tool } from '../../browser/components/basic.js';
import { FormDialog } from './dialog-form.js';
import { Text } from '../../browser/components/fields.js';
import { CustomerField } from './finder.js';
import { Optional } from './inputs.js';

/** @typedef {import('../../browser/types').Coupon} Coupon */
/** @typedef {import('./form.js').Binder} Binder */

/** Label, tone and glyph of each status. @returns {import('../lib/payments.js').Statuses} */
export const couponStates = () => ({
  AVAILABLE: [t('Unused'), 'info', 'wait'],
  LOCKED: [t('In an unpaid order'), 'warn', 'half'],
  REDEEMED: [t('Redeemed'), 'good', 'full'],
  EXPIRED: [t('Expired'), '', 'stop'],
  REVOKED: [t('Revoked'), '', 'stop'],
  RELEASED: [t('Order not paid'), '', 'stop'],
});

/** @param {{ of: Coupon }} props */
export function CouponBadge({ of }) {
  const [label, tone, glyph] = couponStates()[of.status];
  return html`
    <${Badge} tone=${tone} glyph=${glyph}>
      ${label}
    <//>
  `;
}

/** Whether the person may not read a code. @param {string} code */
export const isMasked = code => code.endsWith('…');

/** @param {{ of: Coupon }} props */
export function Revoke({ of: { code, status } }) {
  const [asking, ask] = useState(false);
  const title = t('Revoke {code}', { code });
  return html`
    ${status === 'AVAILABLE' && !isMasked(code) && may('promotions:write') && html`
      <${Tool} kind="quiet" icon="ban" label=${title} onClick=${() => ask(true)} />
    `}
    ${asking && html`
      <${FormDialog}
        danger
        title=${title}
        note=${t('The coupon can no longer be used. This cannot be undone.')}
        verb=${t('Revoke')}
        done=${t('Revoked')}
        onClose=${() => ask(false)}
        write=${(/** @type {any} */ { reason }) => send('POST', `/coupons/${code}/revoke`, { reason: reason || undefined })}>
        ${(/** @type {Binder} */ field) => html`<${Text} autofocus ...${field('reason', t('Reason'))} />`}
      <//>
    `}
  `;
}

/** Asks for whichever of the batch's code and the customer is not given. @param {{ code?: string, customer?: object, onClose: () => void }} props */
export function Issue({ code, customer, onClose }) {
  /** @type {{ code: string }[]} */
  const batches = useList(!code && '/coupons/batches').data?.data ?? [];
  return html`
    <${FormDialog}
      title=${t('Issue a coupon')}
      note=${t('Only this customer can use it.')}
      verb=${t('Issue')}
      done=${t('Coupon issued')}
      initial=${{ code, customer }}
      required=${['code', 'customer']}
      onClose=${onClose}
      write=${(/** @type {any} */ values) =>
        send('POST', '/coupons/claim', { code: values.code, customer_id: values.customer.id })
      }>
      ${(/** @type {Binder} */ field) =>
        code ? html`
          <${CustomerField} autofocus ...${field('customer', t('Find a customer'))} />
        ` : html`
          <${Optional}
            ...${field('code', t('Coupon batch'))}
            none=${t('Choose…')}
            options=${batches.map(one => [one.code, one.code])}
          />
        `
      }
    <//>
  `;
}
