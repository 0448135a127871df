// The SKUs for which buyers have asked "Tell me when it is back".

import { number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Time } from '../../../browser/components/basic.js';
import { Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { StockPage } from './frame.js';

const PATH = '/stock/demand';

/** @returns {import('../../components/table.js').Column[]} */
const columns = () => [
  { id: 'name', label: t('Product'), cut: true, width: '50%', phone: 'title', cell: row => row.name },
  { id: 'code', label: t('SKU'), tight: true, phone: 'sub', cell: row => html`<span class="dim">${row.sku_code}</span>` },
  { id: 'since', label: t('First request'), tight: true, phone: 'state', cell: row => html`<${Time} at=${row.since} />` },
  { id: 'waiting', label: t('People waiting'), end: true, tight: true, phone: 'end', cell: row => number(row.waiting) },
];

export default function Demand() {
  return html`
    <${StockPage} call=${{ path: PATH }}>
      <${DataTable}
        id="stock-demand"
        label=${t('Most wanted')}
        path=${PATH}
        rowKey="sku_id"
        count=${false}
        limit=${200}
        link=${(/** @type {{ sku_id: string }} */ row) => href(`/stock/${row.sku_id}`)}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="bell" title=${t('Nobody is waiting')}>
            ${t('If the shop can send e-mail, buyers can ask to be told when a sold-out product is back.')}
          <//>`
        }
      />
    <//>
  `;
}
