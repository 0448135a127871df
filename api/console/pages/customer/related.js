// The other accounts with a customer's e-mail address.

import { useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Card } from '../../components/page.js';
import { customerName } from '../../components/past-orders.js';

/** @param {{ ids: string[] }} props */
export const Related = ({ ids }) => html`
  <${Card} title=${t('Same e-mail address')}>
    <div class="stack">
      ${ids.map(id => html`
        <${Account} key=${id} id=${id} />
      `)}
      <p class="small dim">${t('Anybody can order with an address, so this may be another person.')}</p>
    </div>
  <//>
`;

/** @param {{ id: string }} props */
function Account({ id }) {
  const { data: other } = useResource(`/customers/${id}`);
  if (!other) return null;

  const kind = other.registration === 'GUEST' ? t('Guest') : t('Registered');
  return html`
    <div class="line">
      <a class="two-lines" href=${href(`/customers/${id}`)}>
        <b>${customerName(other)}</b>
        <small class="faint">
          ${kind} · ${t('{n} order|{n} orders', { n: other.orders + (other.past_orders ?? 0) })}
        </small>
      </a>
      <span class="push strong nowrap">${money(other.spent)}</span>
    </div>
  `;
}
