import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Icon, Money } from '../../browser/components/basic.js';
import { Page } from '../components/page.js';
import { NewRule, ruleColumns, Used } from '../components/rule.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { Conflicts } from './promotion/conflicts.js';
import { offerText, types } from './promotion/types.js';

export default function Promotions() {
  return html`
    <${Page}
      title=${t('Promotions')}
      call=${{ path: '/promotions' }}
      actions=${html`<${NewRule} to="/promotions/new">${t('New promotion')}<//>`}>
      <${Conflicts} />
      <${DataTable}
        id="promotions"
        label=${t('All promotions')}
        path="/promotions"
        count=${false}
        link=${(/** @type {{ id: string }} */ one) => href(`/promotions/${one.id}`)}
        filters=${[
          {
            id: 'status',
            label: t('Status'),
            options: [
              ['ACTIVE', t('Not paused')],
              ['PAUSED', t('Paused')],
            ],
          },
        ]}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="percent" title=${t('No promotions yet')}>
            ${t('Offer discounts, gifts or free shipping. You can try each one on a cart before you save it.')}
          <//>`
        }
      />
    <//>
  `;
}

const columns = () =>
  ruleColumns(
    [
      {
        id: 'offer',
        label: t('Offer'),
        cut: true,
        width: '36%',
        phone: 'sub',
        cell: one => html`
          <span class="branch">
            <${Icon} name=${types()[one.type].icon} size="s" />
            <span class="cut">${offerText(one)}</span>
            ${one.needs_coupon && html`<span class="tag">${t('Coupon')}</span>`}
          </span>
        `,
      },
      { id: 'priority', label: t('Priority'), end: true, tight: true, off: true, cell: one => one.priority },
      { id: 'uses', label: t('Orders'), end: true, tight: true, cell: one => html`<${Used} used=${one.usage.uses} max=${one.uses_max} />` },
      {
        id: 'spent',
        label: t('Discounts given'),
        end: true,
        tight: true,
        phone: 'end',
        cell: one => html`<${Money} of=${one.usage.spent} quiet />`,
      },
    ],
    ({ usage, uses_max }) => usage.left?.amount === 0 || usage.uses >= (uses_max ?? Infinity),
  );
