// The orders about whose VAT id staff must decide.

import { useList } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { OrderNo, Time } from '../../browser/components/basic.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Empty } from '../components/state.js';
import { vatResultText } from './order/vat-check.js';

/** @param {import('../../browser/types').VatCheck} check */
function row({ id, order_id, result, checked_at, confirmed_by_hand, follow_up, country }) {
  const no = order_id?.replace('ord_', '');
  return html`
    <li class="card-part line" data-wrap key=${id}>
      <a href=${href(`/orders/${no}`)}>
        <${OrderNo} of=${no} short />
      </a>
      <span>${confirmed_by_hand ? t('Confirmed by hand') : vatResultText(result, country)}</span>
      ${follow_up === 'NAME' && html`<span class="warn">${t('Registered under another name')}</span>`}
      <span class="end dim">
        <${Time} at=${checked_at} />
      </span>
    </li>
  `;
}

export default function VatChecks() {
  const { data: page, error } = useList('/vat-checks');
  return html`
    <${Page}
      width="narrow"
      back=${['/', t('Today')]}
      title=${t('VAT to review')}
      note=${t('The VAT IDs of these orders could not be checked in time, or are registered under another name.')}
      call=${{ path: '/vat-checks' }}>
      ${page ? html`
        <${Card} flush label=${t('VAT to review')}>
          ${page.data.length ? html`<ul>${page.data.map(row)}</ul>` : html`<${Empty} icon="circle-check" title=${t('Nothing to review')} />`}
        <//>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
    <//>
  `;
}
