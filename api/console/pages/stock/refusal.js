// Why a change of stock has failed. A count below the reserved units leads to the orders that hold them.

import { t } from '../../../browser/lib/i18n.js';
import { IN_PRESALE, TO_SHIP, UNPAID } from '../../../browser/lib/orders.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Banner } from '../../components/state.js';

/** @param {{ sku: string, name?: string, problem: any }} props */
export function StockRefusal({ sku, name, problem }) {
  if (!problem) return null;
  const isReserved = problem.code === 'QUANTITY_EXCEEDED' && 'reserved' in (problem.body.details ?? {});
  const orders = href('/orders', { sku_id: sku, status_in: `${UNPAID},${IN_PRESALE},${TO_SHIP},ON_HOLD` });
  return html`
    <${Banner} tone="bad" text=${[name, problem.words ?? t('Can’t reach the server')].filter(Boolean).join(': ')}>
      ${isReserved && may('orders:read') && html`
        <a class="nowrap" href=${orders} target="_blank">
          ${t('Show orders')}
        </a>
      `}
    <//>
  `;
}
