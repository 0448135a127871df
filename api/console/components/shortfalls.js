// Shortfalls in a merchant's words, and their list. The screen calls one a possible loss.

import { useList } from '../lib/api.js';
import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Badge, OrderNo } from '../../browser/components/basic.js';
import { Card } from './page.js';

/** @typedef {import('../../browser/types').Shortfall} Shortfall */

/** Returns the newest first. @param {Record<string, string> | false} query @returns {Shortfall[]} */
export const useShortfalls = query => useList(!!query && may('orders:read') && '/shortfalls', query || {}).data?.data ?? [];

/** @param {Shortfall} shortfall */
function priceText({ amount, broken_rule: rule }) {
  const sentences = [
    t('The buyer keeps only a part of the order.'),
    !amount && t('The shop can’t work out what it would have cost alone. Check its price.'),
    !!amount?.amount && t('Ordered alone, it would have cost {amount} more.', { amount: money(amount) }),
    rule && t('This checkout rule or shipping method would not have allowed it: “{rule}”', { rule }),
  ];
  return sentences.filter(Boolean).join(' ');
}

/** @param {Shortfall} shortfall */
export function shortfallText(shortfall) {
  if (shortfall.cause === 'PRICE') return priceText(shortfall);

  const cause = {
    REWARD: t('The buyer has used a coupon that was the reward for another order. That order no longer earns it.'),
    GIFT_CARD: t('A gift card has paid for this, and the money for that card is disputed or lost.'),
    NOT_NEW: t('The buyer has a discount for new customers, but has paid late and has another order by now.'),
  }[shortfall.cause];
  return shortfall.amount ? `${cause} ${t('That may cost you {amount}.', { amount: money(shortfall.amount) })}` : cause;
}

/** @param {{ of: Shortfall[] }} props */
export const ShortfallList = ({ of }) => html`
  <ul>
    ${of.map(one => html`
      <li class="card-part stack" data-gap="s" key=${one.id}>
        <div class="line">
          <a href=${href(`/orders/${one.order_no}`)}>
            <${OrderNo} of=${one.order_no} short />
          </a>
          ${one.status !== 'OPEN' && html`<${Badge}>${one.status === 'ACCEPTED' ? t('Accepted') : t('Ended')}<//>`}
        </div>
        <p class="small dim">${shortfallText(one)}</p>
      </li>
    `)}
  </ul>
`;

/** Names the orders that the rewards and gift cards of an order have left with a shortfall. @param {{ orderNo: string }} props */
export function AffectedOrders({ orderNo }) {
  const caused = useShortfalls({ origin_order_no: orderNo });
  if (!caused.length) return null;
  return html`
    <${Card} flush title=${t('Orders that used its reward or gift card')}>
      <${ShortfallList} of=${caused} />
    <//>
  `;
}
