// Purchases that have lost money after the sale, or have kept a discount although units went back.

import { useResource } from '../lib/api.js';
import { money, number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Money, Time } from '../../browser/components/basic.js';
import { Figure } from '../components/page.js';
import { Banner, Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { LossesFrame, chosenPeriod, orderColumns } from './losses/frame.js';

/** @typedef {import('../../browser/types').PurchaseLoss} PurchaseLoss */

const PATH = '/reports/losses';
const PAGE_ROWS = 50;

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  ...orderColumns('changed_at'),
  { id: 'at', label: t('Last change'), tight: true, cell: row => html`<${Time} at=${row.changed_at} exact />` },
  { id: 'goods', label: t('Goods gone'), end: true, cell: row => html`<${Money} of=${row.goods} />` },
  {
    id: 'discount',
    label: t('Discount kept'),
    end: true,
    phone: 'state',
    cell: row => html`
      <span class=${row.discount.amount ? undefined : 'not-phone'}>
        <span class="only-phone">${`${t('Discount kept')} `}</span>
        <${Money} of=${row.discount} quiet />
      </span>
    `,
  },
  { id: 'paid', label: t('Paid'), end: true, cell: row => html`<${Money} of=${row.paid} />` },
  {
    id: 'loss',
    label: t('Loss'),
    end: true,
    phone: 'end',
    cell: row => html`
      <span class="only-phone dim">${`${t('Loss')} `}</span>
      <b class="strong">${money(row.loss)}</b>
    `,
  },
];

export default function Losses() {
  const [period, { cursor }] = [chosenPeriod(), route.value.query];
  /** The table makes the same request, so both share it. @type {import('../../browser/types').LossReport | undefined} */
  const report = useResource(PATH, { limit: PAGE_ROWS, cursor, ...period }).data;
  return html`
    <${LossesFrame} path=${PATH} complete=${report?.complete} note=${t('Goods that are gone, less their discount and what was paid.')}>
      ${report?.agent_debts?.map(({ agents, owed }) => html`
        <${Banner}
          key=${owed.currency}
          tone="warn"
          text=${t('{n} agent owes {amount} of withdrawn commission.|{n} agents owe {amount} of withdrawn commission.', {
            n: agents,
            amount: money(owed),
          })}>
          ${may('agents:read') && html`<a href=${href('/agents', { owing: 1 })}>${t('Details')}</a>`}
        <//>
      `)}
      ${report?.totals.map(total => html`
        <div class="figures long-amounts" key=${total.currency}>
          <${Figure}
            name=${t('Loss')}
            value=${money(total.loss)}
            note=${t('{n} of {total} purchases', { n: total.with_loss, total: number(total.purchases) })}
          />
          <${Figure} name=${t('Discount kept')} value=${money(total.discount)} />
          <${Figure} name=${t('Goods gone')} value=${money(total.goods)} />
          <${Figure} name=${t('Paid')} value=${money(total.paid)} />
        </div>
      `)}
      <${DataTable}
        id="losses"
        label=${t('Purchases')}
        path=${PATH}
        limit=${PAGE_ROWS}
        fixed=${period}
        count=${false}
        rowKey="order_no"
        link=${(/** @type {PurchaseLoss} */ row) => href(`/orders/${row.order_no}`)}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="circle-check" title=${t('No losses in this period')}>
            ${t('A purchase appears on the day of its last refund, case, reduction or dispute.')}
          <//>`
        }
      />
    <//>
  `;
}
