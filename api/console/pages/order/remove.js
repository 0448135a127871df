// The dialog that takes items out of an order which is not paid yet. Its figures are the server's dry run.

import { send } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { chosenLines } from '../../../browser/lib/fulfilment.js';
import { t } from '../../../browser/lib/i18n.js';
import { isUnpaid, unshippedUnits } from '../../../browser/lib/orders.js';
import { html } from '../../../browser/lib/ui.js';
import { useQuote } from '../../components/bill.js';
import { useWrite } from '../../components/edit.js';
import { Check, Stepper, Text } from '../../../browser/components/fields.js';
import { useDraft } from '../../components/form.js';
import { ItemLine } from '../../components/item-line.js';
import { ActionDialog } from '../../components/overlay.js';
import { Pairs } from '../../components/page.js';
import { PersonalisedHint } from './personalised.js';

/** @typedef {import('../../../browser/types').Order} Order */

/** @param {Order} order */
const chargesShipping = order => !!order.totals.shipping?.amount && !order.reductions?.some(one => one.shipping.amount);

/** An order that has received nothing and is not confirmed is edited instead. @param {Order} order */
export const isReducible = order =>
  !!order.amount_due?.amount &&
  !order.replaces &&
  !order.payments?.length &&
  !(isUnpaid(order) && order.payment_status === 'UNPAID') &&
  (chargesShipping(order) || order.lines.some(line => unshippedUnits(order, line)));

/** @param {{ order: Order, onClose: () => void }} props */
export function RemoveItems({ order, onClose }) {
  const path = `/orders/${order.order_no}/lines:remove`;
  const { busy, problem, run } = useWrite(onClose);
  const { values, field } = useDraft({ units: {}, shipping: false, reason: '' }, problem);
  const lines = chosenLines(values.units);
  const isEverything =
    order.fulfilment_status === 'UNFULFILLED' &&
    order.lines.every((line, at) => (values.units[at + 1] ?? 0) === unshippedUnits(order, line));
  const body = !isEverything && (lines.length > 0 || values.shipping) && { lines, shipping: values.shipping };
  const preview = useQuote(`${path}?dry_run=true`, body);
  const after = /** @type {Order | undefined} */ (/** @type {unknown} */ (preview.quote));
  const write = () => send('POST', path, { ...body, reason: values.reason.trim() || undefined });
  return html`
    <${ActionDialog}
      title=${t('Remove items')}
      note=${t('They are not shipped and not charged. The other items keep their prices.')}
      verb=${t('Remove')}
      ready=${!!after && !preview.busy}
      problem=${isEverything ? { words: t('To remove all items, cancel the order.') } : (problem ?? preview.error)}
      ...${{ busy, onClose }}
      onRun=${() => run(write, t('Items removed'))}>
      ${order.lines.map(
        (line, at) =>
          unshippedUnits(order, line) > 0 && html`
            <${ItemLine} key=${at} of=${line} note=${`${unshippedUnits(order, line)} × ${money(line.unit_price)}`}>
              <${Stepper}
                eager
                ...${field(`units/${at + 1}`, line.name)}
                value=${values.units[at + 1] ?? 0}
                max=${unshippedUnits(order, line)}
              />
            <//>
          `,
      )}
      <${PersonalisedHint} order=${order} units=${values.units} />
      ${chargesShipping(order) && html`<${Check} ...${field('shipping', t('Waive the shipping fee'))} />`}
      <${Text} ...${field('reason', t('Reason'))} help=${t('The buyer sees this.')} />
      <div aria-live="polite" aria-busy=${preview.busy}>
        <${Outcome} before=${order} after=${after ?? order} />
      </div>
    <//>
  `;
}

/** @param {{ before: Order, after: Order }} props */
function Outcome({ before, after }) {
  const reduction = after.reductions?.[before.reductions?.length ?? 0];
  const due = after.amount_due ?? { ...before.totals.grand_total, amount: 0 };
  return html`
    <${Pairs}
      end
      of=${[
        reduction && [t('No longer charged'), money(reduction.amount)],
        !!reduction &&
          reduction.withheld.amount > 0 && [t('Charged for a gift that is no longer earned'), money(reduction.withheld)],
        after.refunded && [t('To refund'), money(after.refunded)],
        [t('To be paid'), html`<b class="strong">${money(due)}</b>`],
      ]}
    />
  `;
}
