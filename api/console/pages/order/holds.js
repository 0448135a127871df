// Why an order is on hold, and the decision about each of its open shortfalls.

import { send, useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { ActionButtons, Button } from '../../components/actions.js';
import { OrderNo } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Text } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';
import { shortfallText, useShortfalls } from '../../components/shortfalls.js';
import { Banner } from '../../components/state.js';
import { waysToDropRest } from './actions.js';

/** @typedef {import('../../../browser/types').Order} Order */
/** @typedef {import('../../../browser/types').Shortfall} Shortfall */

/** @returns {Record<NonNullable<Order['hold_reasons']>[number], string>} */
const reasonTexts = () => ({
  SHORTFALL: t('You may lose money on it. Decide below.'),
  DISPUTE: t('Its payment was disputed, or refunded at the provider.'),
  WITHDRAWAL: t('A withdrawal waits for your decision.'),
  AUTOMATION: t('An automation has stopped it for a review.'),
  FIRST_ORDER: t('It can’t leave together with its first order.'),
  STAFF: t('Somebody in your shop has stopped it.'),
  UNKNOWN: t('Its timeline may say why.'),
});

/** @param {{ order: Order }} props */
export function HoldNotices({ order }) {
  const open = useShortfalls({ order_no: order.order_no }).filter(one => one.status === 'OPEN');
  const reasons = order.hold_reasons?.map(reason => reasonTexts()[reason]);
  return html`
    ${reasons && html`
      <${Banner}
        tone="warn"
        text=${
          order.status === 'ON_HOLD' ? t('This order can’t be shipped yet.') : t('This order will be on hold once it is paid.')
        }
        detail=${reasons.join('\n')}
      />
    `}
    <${MissingUnits} order=${order} />
    ${open.map(one => html`
      <${OpenShortfall} key=${one.id} order=${order} shortfall=${one} />
    `)}
  `;
}

/** Any of the orders of an oversold variant can be the one to cancel, so none is held. @param {{ order: Order }} props */
function MissingUnits({ order }) {
  /** @type {{ sku_id: string }[]} */
  const missing = useResource(may('settings:read') && '/reports/tasks').data?.stock_shortfalls ?? [];
  const lines = order.lines.filter(line => line.unshipped_quantity !== 0 && missing.some(one => one.sku_id === line.sku_id));
  const hasEnded = ['CANCELLED', 'REFUNDING', 'REFUNDED'].includes(order.status);
  const isToShip = !hasEnded && ['UNFULFILLED', 'PARTIALLY_SHIPPED'].includes(order.fulfilment_status);
  return (
    isToShip &&
    lines.map(line => html`
      <${Banner}
        key=${line.line_id}
        tone="warn"
        text=${t('More of “{name}” is ordered than exists. Check that before you ship.', { name: line.name })}>
        <a class="nowrap" href=${href(`/stock/${line.sku_id}`)}>
          ${t('Stock')}
        </a>
      <//>
    `)
  );
}

/** @param {{ order: Order, shortfall: Shortfall }} props */
function OpenShortfall({ order, shortfall }) {
  const [isAccepting, setAccepting] = useState(false);
  const { cause, origin_order_no: origin } = shortfall;
  const stopsGoods = order.hold_reasons?.includes('SHORTFALL');
  return html`
    <${Card} title=${t('Possible loss')}>
      <div class="stack">
        <p>${shortfallText(shortfall)}</p>
        ${origin && html`
          <p class="small">
            <a href=${href(`/orders/${origin}`)}>
              ${cause === 'REWARD' ? t('Reward for order') : t('Gift card from order')} <${OrderNo} of=${origin} short />
            </a>
          </p>
        `}
        ${cause === 'GIFT_CARD' && html`<p class="small dim">${t('If that money comes back, this ends by itself.')}</p>`}
        ${!stopsGoods && html`
          <p class="small dim">${t('Nothing is left to ship. This stays among your tasks until you accept it.')}</p>
        `}
        ${!may('refunds:write') && html`<p class="small dim">${t('Only somebody who may give refunds can accept this.')}</p>`}
        <div class="btn-row">
          ${may('refunds:write') && html`
            <${Button} icon="check" onClick=${() => setAccepting(true)}>
              ${t('Let the buyer keep it')}
            <//>
          `}
          ${stopsGoods && html`<${ActionButtons} of=${waysToDropRest(order)} path=${`/orders/${order.order_no}`} needs="orders:write" />`}
        </div>
      </div>
    <//>
    ${isAccepting && html`<${AcceptDialog} shortfall=${shortfall} onClose=${() => setAccepting(false)} />`}
  `;
}

/** The general words for these codes speak of manual orders and versions. @param {{ code?: string }} fault */
function explain(fault) {
  if (fault.code === 'LIMIT_EXCEEDED')
    throw new Error(t('This is more than you may give away, at once or in one day. Ask an owner.'));
  if (fault.code === 'VERSION_MISMATCH') throw new Error(t('This has changed in the meantime. Check it and try again.'));
  throw fault;
}

/** @param {{ shortfall: Shortfall, onClose: () => void }} props */
function AcceptDialog({ shortfall, onClose }) {
  const { id, amount, version } = shortfall;
  /** @param {{ note?: string }} values */
  const write = values => send('POST', `/shortfalls/${id}/accept`, { ...values, expected_version: version }).catch(explain);
  return html`
    <${FormDialog}
      title=${t('Let the buyer keep it')}
      note=${t('The buyer pays nothing more, and this no longer stops the order. It cannot be undone.')}
      verb=${amount?.amount ? t('Accept a loss of {amount}', { amount: money(amount) }) : t('Accept')}
      done=${t('Loss accepted')}
      ...${{ write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        <${Text} autofocus ...${field('note', t('Note'))} help=${t('Only staff see this.')} />
      `}
    <//>
  `;
}
