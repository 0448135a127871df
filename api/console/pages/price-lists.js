import { comma, t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { labelOf, useLevels } from '../components/choices.js';
import { Export } from '../components/export.js';
import { Page } from '../components/page.js';
import { NewRule, ruleColumns } from '../components/rule.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';

/** @typedef {import('../../browser/types').PriceList} PriceList */

export default function PriceLists() {
  const levels = useLevels();
  const buyers = (/** @type {PriceList} */ list) =>
    [...list.customer_levels.map(code => labelOf(levels, code)), ...list.agent_tiers].join(comma()) || t('Everyone');
  return html`
    <${Page}
      title=${t('Price lists')}
      call=${{ path: '/price-lists' }}
      actions=${
        html`
          <${Export} table="prices" query=${() => ({ complete: '1' })} />
          <${NewRule} to="/price-lists/new" needs="catalog:write">
            ${t('New price list')}
          <//>
        `
      }>
      <${DataTable}
        id="price-lists"
        label=${t('All price lists')}
        path="/price-lists"
        count=${false}
        link=${(/** @type {PriceList} */ list) => href(`/price-lists/${list.id}`)}
        columns=${ruleColumns([
          { id: 'buyers', label: t('Buyers'), cut: true, width: '30%', phone: 'sub', cell: buyers },
          { id: 'currency', label: t('Currency'), tight: true, cell: list => list.currency },
          { id: 'prices', label: t('Prices'), end: true, tight: true, phone: 'end', cell: list => list.prices.length },
        ])}
        empty=${
          html`<${Empty} icon="receipt-text" title=${t('No price lists yet')}>
            ${t('Set prices for members, for larger quantities or in another currency.')}
          <//>`
        }
      />
    <//>
  `;
}
