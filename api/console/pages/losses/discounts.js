// The orders that have saved the most at the sale.

import { useResource } from '../../lib/api.js';
import { money, number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href, route } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Money, Time } from '../../../browser/components/basic.js';
import { Figure } from '../../components/page.js';
import { Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { LossesFrame, chosenPeriod, orderColumns, unvaluedGoods } from './frame.js';

/** @typedef {import('../../../browser/types').DiscountedOrder} DiscountedOrder */

const PATH = '/reports/discounts';
const PAGE_ROWS = 50;

/** @param {DiscountedOrder} row */
const offers = row =>
  [
    ...row.price_lists.map(name => t('Price list: {name}', { name })),
    ...row.promotions,
    ...row.coupons.map(name => t('Coupon: {name}', { name })),
    ...(row.has_bundle ? [t('Bundle')] : []),
  ].join(' · ');

/** @returns {import('../../components/table.js').Column[]} */
const columns = () => [
  ...orderColumns('created_at'),
  { id: 'at', label: t('Placed'), tight: true, cell: row => html`<${Time} at=${row.created_at} exact />` },
  {
    id: 'offers',
    label: t('Offers applied'),
    width: '35%',
    phone: 'state',
    cell: row => html`<span class="offer-names">${offers(row)}</span>`,
  },
  { id: 'goods', label: t('Before discounts'), end: true, cell: row => html`<${Money} of=${row.goods} />` },
  {
    id: 'saved',
    label: t('Savings'),
    end: true,
    phone: 'end',
    cell: row => html`
      <span class="only-phone dim">${`${t('Savings')} `}</span>
      <b class="strong">${money(row.saved)}</b>
      <div class="only-phone dim">${`${t('Before discounts')} ${money(row.goods)}`}</div>
    `,
  },
];

export default function Discounts() {
  const [period, { cursor }] = [chosenPeriod(), route.value.query];
  /** The table makes the same request, so both share it. @type {import('../../../browser/types').DiscountReport | undefined} */
  const report = useResource(PATH, { limit: PAGE_ROWS, cursor, ...period }).data;
  return html`
    <${LossesFrame}
      path=${PATH}
      complete=${report?.complete}
      note=${t('Savings by price lists, promotions, coupons, gifts and bundles.')}>
      ${report?.totals.map(total => html`
        <div class="figures long-amounts" key=${total.currency}>
          <${Figure} name=${t('Savings')} value=${money(total.saved)} note=${unvaluedGoods(total)} />
          <${Figure} name=${t('Orders')} value=${number(total.orders)} />
        </div>
      `)}
      <${DataTable}
        id="discounts"
        label=${t('Orders')}
        path=${PATH}
        limit=${PAGE_ROWS}
        fixed=${period}
        count=${false}
        rowKey="order_no"
        link=${(/** @type {DiscountedOrder} */ row) => href(`/orders/${row.order_no}`)}
        columns=${columns()}
        empty=${html`<${Empty} title=${t('No discounts in this period')} />`}
      />
    <//>
  `;
}
