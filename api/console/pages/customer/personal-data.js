// Export and erasure of a customer's personal data.

import { get, send, useResource } from '../../lib/api.js';
import { download } from '../../../browser/lib/browser.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Time } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { Confirm } from '../../components/overlay.js';
import { Card } from '../../components/page.js';
import { customerName } from '../../components/past-orders.js';
import { Reason } from '../../components/state.js';

/** @typedef {import('../../../browser/types').Customer} Customer */

/** @param {{ customer: Customer }} props */
export function PersonalData({ customer }) {
  const [erasing, setErasing] = useState(false);
  const { busy, problem, run } = useWrite(() => {});
  const erasure = useResource(!!customer.erased_at && '/erasures', { customer_id: customer.id, limit: 1 }).data?.data[0];
  if (customer.kind === 'house' || !may('customers:write')) return null;
  const save = async () => {
    const { body } = await get(`/customers/${customer.id}/export`);
    download(new Blob([JSON.stringify(body, null, 2)], { type: 'application/json' }), `personal-data-${customer.id}.json`);
  };
  return html`
    <${Card} title=${t('Personal data')}>
      <div class="stack">
        ${erasure?.status === 'RUNNING' && html`<p>${t('The data is being erased. This waits for running imports.')}</p>`}
        ${erasure?.waits_for && html`
          <p>
            ${erasure.waits_for === 'DISPUTE_PERIOD'
              ? t('Card orders keep their address in case of a dispute. Erase again to remove it now.')
              : t('The erasure waits for open business. Erase again to see what to finish.')}
          </p>
        `}
        ${erasure?.completed_at && html`
          <p>
            ${t('Personal data erased')} · <${Time} at=${erasure.completed_at} />
          </p>
        `}
        ${erasure?.requested_by === 'timer' && html`<p class="small dim">${t('The time for keeping guests had passed.')}</p>`}
        ${erasure?.invoice_year && html`
          <p class="small dim">${t('Invoices still name the buyer.')}</p>
          <${Retention} />
        `}
        <div class="line" data-wrap>
          <button
            type="button"
            class="btn"
            aria-busy=${busy}
            onClick=${() => run(save, t('Check the internal notes before you pass the file on'))}>
            ${t('Download data')}
          </button>
          <button type="button" class="btn" onClick=${() => setErasing(true)}>
            ${customer.erased_at ? t('Erase again') : t('Erase customer')}
          </button>
        </div>
        <${Reason} of=${problem} />
      </div>
    <//>
    ${erasing && html`<${Erase} customer=${customer} onClose=${() => setErasing(false)} />`}
  `;
}

const Retention = () =>
  href('/settings/privacy') && html`
    <p>
      <a href=${href('/settings/privacy')}>${t('Data retention')}</a>
    </p>
  `;

/** @param {{ customer: Customer, onClose: () => void }} props */
function Erase({ customer, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const orderNo = problem?.body?.details?.order_no;
  return html`
    <${Confirm}
      title=${t('Erase customer')}
      note=${customerName(customer)}
      verb=${t('Erase permanently')}
      ...${{ busy, problem, onClose }}
      onConfirm=${() => run(() => send('POST', `/customers/${customer.id}/erase`, {}), t('Erasure requested'))}>
      <p>
        ${t(
          'Name, contact details, addresses, notes and photos are removed from the account, its orders and the history, also from guest orders with the same e-mail address. This cannot be undone.',
        )}
      </p>
      <p class="dim">${t('Amounts stay. Invoices name the buyer for the time that you have set.')}</p>
      <${Retention} />
      ${orderNo && html`
        <p>
          <a href=${href('/orders', { q: orderNo })}>${t('Go to the unfinished order')}</a>
        </p>
      `}
    <//>
  `;
}
