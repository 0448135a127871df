// The carts that the shop's own limits keep from being ordered, each with a link to its limit.

import { useResource } from '../lib/api.js';
import { money } from '../../browser/lib/format.js';
import { comma, t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Empty } from '../components/state.js';

/** @param {string} reason */
function limitLink(reason) {
  const [text, path] = {
    CHECKOUT_RULE: [t('Checkout rules'), '/settings/rules'],
    HELD_UNPAID: [t('Unpaid orders hold the stock'), '/settings/checkout'],
    UNPAID_STOCK: [t('More units than unpaid orders may hold'), '/settings/checkout'],
    LINE_QUANTITY: [t('More units of one item than an order may have'), '/settings/checkout'],
    TOTAL_ABOVE: [t('Above the largest order by transfer or on delivery'), '/settings/payments'],
  }[reason] ?? [t('No payment method accepts this order'), '/settings/payments'];
  return html`
    <p class="small">
      <a href=${href(path)}>${text}</a>
    </p>
  `;
}

/** @param {import('../../browser/types').RefusedCart} cart */
const row = ({ id, total, lines, reasons }) => html`
  <li class="card-part" key=${id}>
    <b class="strong">${money(total)}</b>
    <p class="small dim">${lines.map(line => `${line.quantity} × ${line.name}`).join(comma())}</p>
    ${reasons.map(limitLink)}
  </li>
`;

export default function RefusedCarts() {
  const { data: page, error } = useResource('/carts/refused');
  return html`
    <${Page}
      width="narrow"
      back=${['/', t('Today')]}
      title=${t('Refused carts')}
      note=${t('Buyers filled these in the last seven days, and can’t order them. Raise the limit, or add a way to pay.')}
      call=${{ path: '/carts/refused' }}>
      ${page ? html`
        <${Card} flush label=${t('Refused carts')}>
          ${page.data.length ? html`<ul>${page.data.map(row)}</ul>` : html`<${Empty} icon="circle-check" title=${t('No refused carts')} />`}
        <//>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
    <//>
  `;
}
