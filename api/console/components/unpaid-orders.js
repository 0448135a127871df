// Tells a person who changes a price how many orders can still be paid at the old one.

import { useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { IN_PRESALE, UNPAID } from '../../browser/lib/orders.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Banner } from './state.js';

/** @param {{ sku: string, name: string }} props */
export function UnpaidAtOldPrice({ sku, name }) {
  const filter = { sku_id: sku, status_in: `${UNPAID},CONFIRMED,${IN_PRESALE}` };
  const { data } = useResource(may('orders:read') && '/orders', { ...filter, limit: 1, count: 'estimated' });
  const n = data?.count?.value;
  return (
    n > 0 && html`
      <${Banner}
        tone="warn"
        text=${t('{n} unpaid order keeps its old price for {name}.|{n} unpaid orders keep their old price for {name}.', {
          n,
          name,
        })}>
        <a href=${href('/orders', filter)} target="_blank">
          ${t('Show orders')}
        </a>
      <//>
    `
  );
}
