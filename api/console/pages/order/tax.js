// The taxes of an order with their reasons, and their correction.

import { send, useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { taxFlags, taxObstacles, taxPlaceName, taxRateText, taxReasons } from '../../lib/tax-reasons.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { useWrite } from '../../components/edit.js';
import { Check } from '../../../browser/components/fields.js';
import { ActionDialog } from '../../components/overlay.js';
import { Card, Pairs } from '../../components/page.js';
import { isEditable } from './edit.js';

/** @typedef {import('../../../browser/types').Order} Order */
/** @typedef {import('../../../browser/types').TaxCorrection} TaxCorrection */

/** @param {{ order: Order }} props */
export function OrderTax({ order }) {
  const [isOpen, setOpen] = useState(false);
  /** @type {TaxCorrection | undefined} */
  const plan = useResource(may('payments:read') && `/orders/${order.order_no}/tax-correction`).data;
  const differs = !!plan?.reasons.length;
  if (!order.taxes?.length && !differs) return null;

  const shown = (/** @type {number} */ amount) => money({ ...order.totals.grand_total, amount });
  const isCorrectable = differs && (!plan?.obstacle || ['UNCHECKED_VAT_ID', 'ERASED', 'RULES_CHANGED'].includes(plan.obstacle));
  // These differences need not be mistakes.
  const isProposed = differs && !['RULES_CHANGED', 'NET_PRICES', 'UNPAID'].includes(plan?.obstacle ?? '');
  const isBusiness = plan?.reasons.some(reason => ['INTRA_COMMUNITY', 'REVERSE_CHARGE'].includes(reason));
  return html`
    <${Card} title=${t('Tax')}>
      <div class="stack" data-gap="s">
        ${order.taxes?.map(one => html`
          <b class="small strong">${taxReasons()[one.reason]}</b>
          <${Pairs}
            end
            of=${[
              [`${taxPlaceName(one.place)} · ${taxRateText(one.rate_ppm)}`, shown(one.rate_ppm && one.tax_minor)],
              ...one.components.map(part => [`${part.name} ${taxRateText(part.rate_ppm)}`, shown(part.tax_minor)]),
            ]}
          />
        `) ?? html`<p class="small dim">${taxReasons().UNRECORDED}</p>`}
        ${order.rates_from?.tax === 'FALLBACK' && html`<p class="small warn">${t('The app gave no rates, so your own were used.')}</p>`}
        ${order.tax_flags?.map(flag => html`
          <p class="small warn">${taxFlags()[flag]}</p>
        `)}
        ${isProposed && !!plan?.difference.amount && html`
          <p class="small warn">
            ${t('By your present rules, the tax would be {amount}.', {
              amount: shown(plan.tax.amount + plan.difference.amount),
            })}
          </p>
        `}
        ${isBusiness && isEditable(order) && html`
          <p class="small warn">${t('To take the tax off before the payment, choose Edit order and save.')}</p>
        `}
        ${(isProposed || isBusiness) && plan?.obstacle && html`<p class="small dim">${taxObstacles()[plan.obstacle]}</p>`}
        ${isCorrectable && may('payments:write') && html`
          <button type="button" class="btn" data-size="s" onClick=${() => setOpen(true)}>
            ${t('Correct tax')}
          </button>
        `}
      </div>
    <//>
    ${isOpen && plan && html`<${CorrectTax} order=${order} plan=${plan} onClose=${() => setOpen(false)} />`}
  `;
}

/** @param {{ order: Order, plan: TaxCorrection, onClose: () => void }} props */
function CorrectTax({ order, plan, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const isRefundable = plan.refundable.amount > 0 && may('refunds:write');
  const [refund, setRefund] = useState(isRefundable);
  const write = () =>
    send('POST', `/orders/${order.order_no}/correct-tax`, { refund, expected_difference_minor: plan.difference.amount });
  return html`
    <${ActionDialog}
      title=${t('Correct tax')}
      note=${t('The difference is booked today, and invoices are replaced. You may have to amend earlier tax returns.')}
      verb=${t('Correct tax')}
      ready=${refund || order.prices_include_tax !== false || !plan.refundable.amount}
      ...${{ busy, problem, onClose }}
      onRun=${() => run(write, t('Tax corrected'))}>
      <${Pairs}
        end
        of=${[
          [t('Reason'), plan.reasons.map(reason => taxReasons()[reason]).join(' · ')],
          [t('Paid less refunds'), money(plan.total)],
          [t('Tax so far'), money(plan.tax)],
          [t('Corrected tax'), money({ ...plan.tax, amount: plan.tax.amount + plan.difference.amount })],
        ]}
      />
      ${plan.obstacle && html`<p class="small warn">${taxObstacles()[plan.obstacle]}</p>`}
      ${isRefundable && html`
        <${Check}
          label=${t('Refund {amount} of tax to the buyer', { amount: money(plan.refundable) })}
          value=${refund}
          onInput=${setRefund}
        />
      `}
      ${plan.refundable.amount > 0 && !refund && html`
        <p class="small warn">
          ${t('The buyer has paid this tax and may expect it back. Without a refund, it becomes your revenue.')}
        </p>
      `}
    <//>
  `;
}
