// The list of the nightly and the requested checks of the books.

import { send } from '../lib/api.js';
import { number, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { go, href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { checkStatuses } from '../lib/stock-control.js';
import { html } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { statusBadge } from '../../browser/components/basic.js';
import { useWrite } from '../components/edit.js';
import { Page } from '../components/page.js';
import { Empty, Reason } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { starter } from './books/check.js';

const PATH = '/ledger/checks';

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  { id: 'time', label: t('When'), phone: 'title', cell: check => time(check.created_at) },
  { id: 'by', label: t('Started by'), phone: 'sub', cell: starter },
  { id: 'status', label: t('Status'), phone: 'end', cell: check => statusBadge(checkStatuses(), check.status) },
  {
    id: 'differences',
    label: t('Differences'),
    end: true,
    cell: ({ result }) => (result ? number(result.difference_count) : '–'),
  },
  { id: 'orders', label: t('Orders'), end: true, cell: ({ result }) => (result ? number(result.checked.orders) : '–') },
];

export default function BooksChecks() {
  const { busy, problem, run } = useWrite(() => {});
  const start = () => run(async () => go(`/books/${(await send('POST', PATH, {})).id}`), t('Check of the books started'));
  return html`
    <${Page}
      title=${t('Book checks')}
      call=${{ path: PATH }}
      actions=${
        may('payments:write') && html`
          <${Button} icon="shield-check" kind="main" busy=${busy} onClick=${start}>
            ${t('Check the books')}
          <//>
        `
      }>
      <${Reason} of=${problem} />
      <${DataTable}
        id="books-checks"
        label=${t('Book checks')}
        path=${PATH}
        count=${false}
        link=${(/** @type {import('../../browser/types').BooksCheck} */ check) => href(`/books/${check.id}`)}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="shield-check" title=${t('Nothing compared yet')}>
            ${t('Every night, the shop compares all orders with stock, payments, coupons, invoices and the ledger.')}
          <//>`
        }
      />
    <//>
  `;
}
