// The dialog that starts a refund. Its figures are the server's dry run, and the refund is made at the
// amount on the button or not at all.

import { isTemporary, send, useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { chosenLines, isToNewCard, unitsOf, withoutGiftCards } from '../../../browser/lib/fulfilment.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { hasOpenCase, lineOf } from '../../../browser/lib/orders.js';
import { isManual } from '../../lib/payments.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { OrderNo } from '../../../browser/components/basic.js';
import { useQuote } from '../../components/bill.js';
import { useWrite } from '../../components/edit.js';
import { Amount, Check, Segments, Select, Stepper, Text } from '../../../browser/components/fields.js';
import { useDraft } from '../../components/form.js';
import { ItemLine } from '../../components/item-line.js';
import { ActionDialog } from '../../components/overlay.js';
import { Pairs } from '../../components/page.js';
import { methodName, RefundFigures, useOfOrder } from '../../components/payments.js';
import { Loading, Reason } from '../../components/state.js';
import { PersonalisedHint } from './personalised.js';

/** @typedef {import('../../../browser/types').Order} Order */
/** @typedef {import('../../../browser/types').Refund} Refund */

/** @param {object | false} body @param {unknown} attempt @returns {{ quote?: Refund, error?: any, busy: boolean }} */
const useDryRun = (body, attempt) => /** @type {any} */ (useQuote('/refunds?dry_run=true', body, attempt));

/** Returns the part of the request that says what is refunded, or false while nothing is chosen. @param {any} values */
function scopeOf({ by, units, shipping, amount, restock }) {
  if (by === 'amount') return amount.amount > 0 && { amount };
  const lines = chosenLines(units);
  return lines.length ? { lines, shipping, restock } : shipping && { shipping };
}

/** Returns the scope of all that can be refunded beside the open cases, if there is anything. @param {Order} order */
export function restOf(order) {
  if (!hasOpenCase(order)) return { all: true };

  const held = order.aftersales?.flatMap(one => (one.open ? one.lines : [])) ?? [];
  const lines = order.lines.flatMap((line, at) => {
    const line_id = line.line_id ?? at + 1;
    const inCases = unitsOf(held.filter(one => one.line_id === line_id));
    const quantity = line.quantity - (line.refunded_quantity ?? 0) - (line.removed_quantity ?? 0) - inCases;
    return quantity > 0 ? { line_id, quantity } : [];
  });
  const shipping = !!order.totals.shipping?.amount && !order.refunds;
  if (lines.length) return { lines, shipping };
  return shipping ? { shipping } : undefined;
}

/** @param {{ order: Order, onClose: () => void }} props */
export function RefundDialog({ order, onClose }) {
  const { order_no } = order;
  const { busy, problem, run } = useWrite(onClose);
  const amount = { currency: order.totals.grand_total.currency };
  const draft = useDraft(
    { by: 'items', units: {}, shipping: false, restock: false, amount, to: 'ORIGINAL', reason: '' },
    problem,
  );
  const { values, field } = draft;
  const isGuest = useResource(may('customers:read') && `/customers/${order.user_id}`).data?.registration === 'GUEST';
  const scope = scopeOf(values);
  const body = scope && { order_no, ...scope, to: values.to };
  // After an unknown outcome the request has to stay the same, so that it keeps its idempotency key.
  const rejection = problem && !isTemporary(problem) ? problem : null;
  const { quote: rest, error } = useDryRun({ order_no, ...restOf(order) }, rejection);
  const preview = useDryRun(body, rejection);
  const refund = preview.quote;
  const needsApproval = refund?.status === 'REQUESTED';
  const gifts = refund?.gifts_kept?.map(one => lineOf(order, one.line_id)?.name).join(comma());
  const shown = refund && { amount: money(refund.amount) };
  const write = () =>
    send('POST', '/refunds', { ...body, reason: values.reason.trim() || undefined, expected_amount: refund?.amount });
  return html`
    <${ActionDialog}
      size="l"
      title=${t('Refund')}
      note=${html`<${OrderNo} of=${order_no} />`}
      verb=${!shown ? t('Refund') : needsApproval ? t('Request {amount}', shown) : t('Refund {amount}', shown)}
      ready=${!!refund && !preview.busy && (!gifts || !!values.keeps_gifts)}
      problem=${problem ?? error}
      ...${{ busy, onClose }}
      onRun=${() => run(write, needsApproval ? t('Sent for approval') : t('Refund started'))}>
      ${rest ? html`
        <div class="split">
          <div class="stack">
            <${Scope} order=${order} rest=${rest} draft=${draft} />
            ${rest.payouts.some(one => !['balance', 'gift_card', 'mock'].includes(one.provider)) && html`
              <${Select}
                ...${field('to', t('Refund to'))}
                options=${[
                  ['ORIGINAL', t('The original payment')],
                  ...(isGuest ? [] : [['WALLET', t('The customer’s wallet')]]),
                  ['GIFT_CARD', t('A new gift card')],
                ]}
              />
            `}
            <${Text} ...${field('reason', t('Reason'))} help=${t('The buyer sees this.')} />
          </div>
          <section
            class="stack outcome"
            data-gap="s"
            aria-label=${t('What will happen')}
            aria-live="polite"
            aria-busy=${preview.busy}>
            <h3>${t('What will happen')}</h3>
            ${refund && html`<${Outcome} of=${refund} order=${order} />`}
            ${gifts && html`
              <${Check}
                ...${field('keeps_gifts', t('The buyer may keep {gifts} for free', { gifts }))}
                help=${t('To withhold its value instead, refund by item without it.')}
              />
            `}
            ${!body && html`
              <p class="small dim">${t('Choose what to refund. Up to {amount} is left.', { amount: money(rest.amount) })}</p>
            `}
            <${Reason}
              of=${
                preview.error?.code === 'PAYMENT_METHOD_UNAVAILABLE' && values.to === 'WALLET'
                  ? { words: t('Guests and demo payments can’t be refunded to a wallet.') }
                  : preview.error
              }
            />
          </section>
        </div>
      ` : (
        !error && html`<${Loading} rows=${7} />`
      )}
    <//>
  `;
}

/** @param {{ order: Order, rest: Refund, draft: ReturnType<typeof useDraft> }} props `rest`: everything that is left to refund. */
function Scope({ order, rest, draft: { values, field, set } }) {
  const lines = rest.lines.filter(line => line.quantity);
  const hasShipping = rest.shipping.amount.amount > 0;
  const selectAll = () =>
    set({ by: 'items', units: Object.fromEntries(lines.map(line => [line.line_id, line.quantity])), shipping: hasShipping });
  return html`
    <div class="line">
      <${Segments}
        ...${field('by', t('Refund'))}
        options=${[
          ['items', t('By item')],
          ['amount', t('By amount')],
        ]}
      />
      <button type="button" class="btn push" data-size="s" onClick=${selectAll}>
        ${t('Select all')}
      </button>
    </div>
    ${values.by === 'amount' ? html`
      <${Amount} ...${field('amount', t('Amount'))} help=${t('The buyer keeps the items.')} />
    ` : html`
      ${lines.map(({ line_id: id, quantity, amount }) => html`
        <${ItemLine}
          key=${id}
          of=${lineOf(order, id)}
          note=${t('{amount} for {n} unit|{amount} for {n} units', { amount: money(amount), n: quantity })}>
          <${Stepper}
            eager
            ...${field(`units/${id}`, lineOf(order, id)?.name ?? '')}
            value=${values.units[id] ?? 0}
            max=${quantity}
          />
        <//>
      `)}
      ${hasShipping && html`
        <${Check} ...${field('shipping', t('Refund shipping ({amount})', { amount: money(rest.shipping.amount) }))} />
      `}
      ${order.fulfilment_status !== 'UNFULFILLED' && html`<${Check} ...${field('restock', t('Put the items back in stock'))} />`}
      <${PersonalisedHint} order=${order} units=${values.units} />
    `}
  `;
}

/** @param {{ of: Refund, order: Order }} props */
function Outcome({ of: refund, order }) {
  const goods = withoutGiftCards(order, refund.lines);
  // A refund takes unshipped units first.
  const n =
    order.fulfilment_status === 'UNFULFILLED'
      ? unitsOf(goods)
      : goods.reduce((sum, line) => sum + Math.min(line.quantity, lineOf(order, line.line_id)?.unshipped_quantity ?? 0), 0);
  const ofCards = refund.lines.filter(line => !goods.includes(line));
  const taken = { ...refund.amount, amount: ofCards.reduce((sum, line) => sum + line.amount.amount, 0) };
  /** @type {Refund[]} */
  const earlier = useOfOrder('/refunds', order.reversal_ids && order.order_no) ?? [];
  const notes = [
    taken.amount > 0 && t('The gift cards that this order has sold lose {amount}.', { amount: money(taken) }),
    earlier.some(one => one.cause === 'CHARGEBACK' && one.status === 'SUCCEEDED') &&
      t('A lost dispute has already returned money to the buyer, so less is refunded.'),
    n > 0 && t('{n} unit will not be shipped.|{n} units will not be shipped.', { n }),
    refund.payouts.some(one => isManual(one.provider)) && t('Pay it back, then confirm the refund.'),
    refund.status === 'REQUESTED'
      ? t('Nothing is paid until a second person approves this refund.')
      : t('A refund cannot be undone.'),
  ];
  const destinationOf = (/** @type {Refund['payouts'][number]} */ payout) =>
    isToNewCard(payout, refund, order) ? t('A new gift card') : methodName(payout.provider);
  return html`
    <${RefundFigures} of=${refund} />
    <hr />
    <${Pairs} end of=${refund.payouts.map(one => [destinationOf(one), money(one.amount)])} />
    <p class="small dim">${notes.filter(Boolean).join(' ')}</p>
    ${refund.amount.amount > refund.shipping.amount.amount && html`<${Commissions} order=${order} />`}
  `;
}

/** Says what a refund of items does to the agents of the order. @param {{ order: Order }} props */
function Commissions({ order: { order_no, agents } }) {
  /** @type {import('../../../browser/types').Commission[]} */
  const all = useResource(!!agents?.length && may('agents:read') && '/commissions', { order_no }).data?.data ?? [];
  const left = all.filter(one => one.amount.amount > 0);
  const names = left.flatMap(one => (one.status === 'AVAILABLE' ? [one.agent_name] : [])).join(comma());
  const notes = [
    t('Agents lose their commission on what is refunded.'),
    names &&
      t('Released commissions come out of the balance of {names}. What the balance doesn’t cover becomes a debt.', { names }),
  ];
  return left.length > 0 && html`<p class=${names ? 'small warn' : 'small dim'}>${notes.filter(Boolean).join(' ')}</p>`;
}
