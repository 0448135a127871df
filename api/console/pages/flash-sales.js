import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Money } from '../../browser/components/basic.js';
import { Page } from '../components/page.js';
import { NewRule, ruleColumns, Used } from '../components/rule.js';
import { useSkus } from '../components/skus.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';

export default function FlashSales() {
  return html`
    <${Page}
      title=${t('Flash sales')}
      call=${{ path: '/flash-sales' }}
      actions=${html`<${NewRule} to="/flash-sales/new">${t('New flash sale')}<//>`}>
      <${DataTable}
        id="flash-sales"
        label=${t('All flash sales')}
        path="/flash-sales"
        count=${false}
        limit=${25}
        link=${(/** @type {{ id: string }} */ one) => href(`/flash-sales/${one.id}`)}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="zap" title=${t('No flash sales yet')}>
            ${t('Sell a limited number of units at a special price. Not one more is sold at that price.')}
          <//>`
        }
      />
    <//>
  `;
}

/** @param {{ id: string }} props */
const SkuName = ({ id }) => useSkus([id])[id]?.name;

const columns = () =>
  ruleColumns(
    [
      { id: 'sku', label: t('Product'), cut: true, width: '32%', cell: one => html`<${SkuName} id=${one.sku_id} />` },
      {
        id: 'price',
        label: t('Price'),
        end: true,
        tight: true,
        phone: 'end',
        cell: one => html`<${Money} of=${{ amount: one.price_minor, currency: one.currency }} />`,
      },
      {
        id: 'sold',
        label: t('Sold'),
        end: true,
        tight: true,
        phone: 'sub',
        cell: one => html`<${Used} used=${one.usage.sold} max=${one.quota} />`,
      },
    ],
    one => one.usage.left === 0,
  );
