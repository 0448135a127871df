// The choice between paying at once and Alipay's monthly payments (花呗分期).

import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Choices } from './choices.js';

/**
 * @param {{ plans: import('../../browser/types').HuabeiPlan[], due: { amount: number, currency: string }, months?: number,
 *   isBusy: boolean, onInput: (months: number) => void }} props `onInput` receives 0 for a single payment.
 */
export function HuabeiChoice({ plans, due, months = 0, isBusy, onInput }) {
  const monthly = plans.map(({ months: n, interest_free }) => {
    // Alipay calculates the exact amounts, and shows them before the buyer confirms.
    const amount = money({ ...due, amount: Math.floor(due.amount / n) });
    const note = interest_free
      ? t('about {amount} a month, interest-free', { amount })
      : t('about {amount} a month, plus Alipay’s fee', { amount });
    return { id: String(n), icon: 'clock', title: t('Huabei, {n} months', { n }), note };
  });
  return html`
    <fieldset class="stack" data-gap="s" aria-label=${t('Instalments')} disabled=${isBusy}>
      <b>${t('Instalments')}</b>
      <${Choices}
        name="huabei"
        value=${String(months)}
        onInput=${(/** @type {string} */ id) => onInput(Number(id))}
        options=${[{ id: '0', icon: 'wallet', title: t('Pay in full'), note: money(due) }, ...monthly]}
      />
    </fieldset>
  `;
}
