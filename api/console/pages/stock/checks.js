// The list of stock checks.

import { send } from '../../lib/api.js';
import { number, time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { go, href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { checkStatuses } from '../../lib/stock-control.js';
import { html } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { statusBadge } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { Principal } from '../../components/payments.js';
import { Page } from '../../components/page.js';
import { Empty, Reason } from '../../components/state.js';
import { DataTable } from '../../components/table.js';

/** @typedef {import('../../../browser/types').StockCheck} StockCheck */

const PATH = '/stock/checks';

/** Returns a cell that is empty until the check has a result. @param {(check: StockCheck) => number} pick */
const result = pick => (/** @type {StockCheck} */ check) => (check.as_of_index ? number(pick(check)) : '–');

/** @returns {import('../../components/table.js').Column[]} */
const columns = () => [
  { id: 'time', label: t('When'), phone: 'title', cell: check => time(check.created_at) },
  { id: 'by', label: t('Started by'), phone: 'sub', cell: check => html`<${Principal} id=${check.started_by} />` },
  { id: 'status', label: t('Status'), phone: 'end', cell: check => statusBadge(checkStatuses(), check.status) },
  { id: 'differences', label: t('Differences'), end: true, cell: result(check => check.diff_count) },
  { id: 'movements', label: t('Stock movements'), end: true, cell: result(check => check.checked.movements) },
  { id: 'orders', label: t('Orders'), end: true, cell: result(check => check.checked.orders) },
];

export default function Checks() {
  const { busy, problem, run } = useWrite(() => {});
  const start = () => run(async () => go(`${PATH}/${(await send('POST', PATH, {})).id}`), t('Stock check started'));
  return html`
    <${Page}
      title=${t('Stock checks')}
      call=${{ path: PATH }}
      actions=${
        may('stock:write') && html`
          <${Button} icon="shield-check" kind="main" busy=${busy} onClick=${start}>
            ${t('Check stock')}
          <//>
        `
      }>
      <${Reason} of=${problem} />
      <${DataTable}
        id="stock-checks"
        label=${t('Stock checks')}
        path=${PATH}
        count=${false}
        link=${(/** @type {StockCheck} */ check) => href(`${PATH}/${check.id}`)}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="shield-check" title=${t('Nothing compared yet')}>
            ${t(
              'A check compares the stock with all movements, orders, reservations and transfers. The shop keeps selling meanwhile.',
            )}
          <//>`
        }
      />
    <//>
  `;
}
